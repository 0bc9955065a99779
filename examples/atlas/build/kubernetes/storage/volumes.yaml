apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: checkpoints
  namespace: research
  annotations:
    aic.local/source: volume.checkpoints
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  accessModes:
  - ReadWriteMany
  resources:
    requests:
      storage: 60Ti
  storageClassName: ceph-shared
