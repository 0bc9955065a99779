apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkPoolConfig
metadata:
  name: gpus
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: pool.gpus.rdma
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  nodeSelector:
    matchLabels:
      aic.local.node-restriction.kubernetes.io/pool: gpus
  # The operator drains one eighth of the pool at a time, and at least one node.
  maxUnavailable: 1
  # Each pod sees only its own RDMA devices, which the CNI plugins move into the pod.
  rdmaMode: exclusive
