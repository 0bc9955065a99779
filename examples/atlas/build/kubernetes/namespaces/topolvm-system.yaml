apiVersion: v1
kind: Namespace
metadata:
  name: topolvm-system
  annotations:
    aic.local/source: storage.scratch
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/warn: privileged
    pod-security.kubernetes.io/audit: privileged
    # Lets the TopoLVM pods start before the TopoLVM webhook is running.
    topolvm.io/webhook: ignore
    aic.local/design: atlas
