apiVersion: kueue.x-k8s.io/v1beta2
kind: Topology
metadata:
  name: training
  annotations:
    aic.local/description: The node image provides the GPU driver, the container toolkit and the HugePages for libfabric.
    aic.local/source: pool.training
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: train
spec:
  # Ordered from the widest level to the narrowest. This field is immutable, so a change requires a new Topology and ResourceFlavor.
  levels:
  - nodeLabel: topology.kubernetes.io/zone
  - nodeLabel: kubernetes.io/hostname
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ResourceFlavor
metadata:
  name: training
  annotations:
    aic.local/description: The node image provides the GPU driver, the container toolkit and the HugePages for libfabric.
    aic.local/source: pool.training
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: train
spec:
  topologyName: training
  nodeLabels:
    aic.local/pool: training
  # Set instead of nodeTaints, because Kueue reads the pod template before the RuntimeClass adds its tolerations.
  tolerations:
  - key: nvidia.com/gpu
    effect: NoSchedule
    operator: Equal
    value: training
