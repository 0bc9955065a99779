apiVersion: v1
kind: ConfigMap
metadata:
  name: device-plugin-config
  namespace: gpu-operator
  annotations:
    aic.local/source: pool.inference.gpu.sharing
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
data:
  default: |
    version: v1
    flags:
      migStrategy: none
  inference: |
    version: v1
    flags:
      migStrategy: none
    sharing:
      timeSlicing:
        renameByDefault: true
        failRequestsGreaterThanOne: true
        resources:
        - name: nvidia.com/gpu
          replicas: 4
