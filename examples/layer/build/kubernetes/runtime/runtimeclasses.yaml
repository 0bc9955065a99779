apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata:
  name: nvidia-gpus
  annotations:
    aic.local/source: pool.gpus.gpu
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
handler: nvidia
# Pods that use this RuntimeClass run only in this pool. They do not need to set a node selector or tolerations.
scheduling:
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: gpus
  tolerations:
  - key: nvidia.com/gpu
    effect: NoSchedule
    operator: Equal
    value: gpus
