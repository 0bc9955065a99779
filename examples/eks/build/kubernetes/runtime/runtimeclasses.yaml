apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata:
  name: nvidia-training
  annotations:
    aic.local/source: pool.training.gpu
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: train
handler: nvidia
# Pods that use this RuntimeClass run only in this pool. They do not need to set a node selector or tolerations.
scheduling:
  nodeSelector:
    aic.local/pool: training
  tolerations:
  - key: nvidia.com/gpu
    effect: NoSchedule
    operator: Equal
    value: training
