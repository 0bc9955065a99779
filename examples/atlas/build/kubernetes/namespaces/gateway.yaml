apiVersion: v1
kind: Namespace
metadata:
  name: gateway
  annotations:
    aic.local/source: workload.gateway
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    pod-security.kubernetes.io/enforce: baseline
    aic.local/design: atlas
