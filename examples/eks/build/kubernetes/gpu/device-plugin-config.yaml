apiVersion: v1
kind: ConfigMap
metadata:
  name: device-plugin-config
  namespace: gpu-operator
  annotations:
    aic.local/source: pool.training.gpu
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: train
data:
  default: |
    version: v1
    flags:
      migStrategy: none
