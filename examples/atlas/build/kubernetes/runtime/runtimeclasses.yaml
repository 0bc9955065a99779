apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata:
  name: nvidia-inference
  annotations:
    aic.local/source: pool.inference.gpu
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
handler: nvidia
# Pods that use this RuntimeClass run only in this pool. They do not need to set a node selector or tolerations.
scheduling:
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: inference
  tolerations:
  - key: nvidia.com/gpu
    effect: NoSchedule
    operator: Equal
    value: inference
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata:
  name: nvidia-training
  annotations:
    aic.local/source: pool.training.gpu
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
handler: nvidia
# Pods that use this RuntimeClass run only in this pool. They do not need to set a node selector or tolerations.
scheduling:
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: training
  tolerations:
  - key: nvidia.com/gpu
    effect: NoSchedule
    operator: Equal
    value: training
