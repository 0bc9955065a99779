apiVersion: kueue.x-k8s.io/v1beta2
kind: Topology
metadata:
  name: gpus
  annotations:
    aic.local/source: pool.gpus
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # Ordered from the widest level to the narrowest. This field is immutable, so a change requires a new Topology and ResourceFlavor.
  levels:
  - nodeLabel: topology.aic.local/rack
  - nodeLabel: kubernetes.io/hostname
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata:
  name: gpus
  annotations:
    aic.local/source: pool.gpus
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  topologyName: gpus
  nodeLabels:
    aic.local.node-restriction.kubernetes.io/pool: gpus
  # Set instead of nodeTaints, because Kueue reads the pod template before the RuntimeClass adds its tolerations.
  tolerations:
  - key: nvidia.com/gpu
    effect: NoSchedule
    operator: Equal
    value: gpus
