apiVersion: v1
kind: Namespace
metadata:
  name: aic-gateways
  annotations:
    aic.local/description: Ingress from the office network.
    aic.local/source: gateway.office
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    pod-security.kubernetes.io/enforce: baseline
    aic.local/design: starter
