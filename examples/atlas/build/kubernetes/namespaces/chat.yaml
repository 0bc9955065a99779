apiVersion: v1
kind: Namespace
metadata:
  name: chat
  annotations:
    aic.local/source: workload.chat
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    pod-security.kubernetes.io/enforce: baseline
    aic.local/design: atlas
