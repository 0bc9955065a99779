apiVersion: v1
kind: Namespace
metadata:
  name: research
  annotations:
    aic.local/source: queue.research
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    # RDMA pods need IPC_LOCK, which the other levels forbid. admission.policy.yaml enforces the rest.
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/warn: privileged
    pod-security.kubernetes.io/audit: privileged
    aic.local/admission: aic-tenants
    aic.local/queued: "true"
    aic.local/design: lab
