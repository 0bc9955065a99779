apiVersion: v1
kind: ConfigMap
metadata:
  name: device-plugin-config
  namespace: gpu-operator
  annotations:
    aic.local/source: pool.gpus.gpu
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
data:
  default: |
    version: v1
    flags:
      migStrategy: none
