apiVersion: v1
kind: Namespace
metadata:
  name: notebook
  annotations:
    aic.local/description: A notebook with one GPU.
    aic.local/source: workload.notebook
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    pod-security.kubernetes.io/enforce: baseline
    aic.local/design: starter
