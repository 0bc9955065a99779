apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: notebooks
  namespace: notebook
  annotations:
    aic.local/source: volume.notebooks
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  accessModes:
  - ReadWriteOnce
  resources:
    requests:
      storage: 97656250Ki
  storageClassName: node-disk
