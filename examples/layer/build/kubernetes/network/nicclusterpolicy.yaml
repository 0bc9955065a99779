# ofedDriver is not set, because the host OS image includes the driver.
# If the host's Ethernet ports use the same driver, reloading it disconnects the node.
apiVersion: mellanox.com/v1alpha1
kind: NicClusterPolicy
metadata:
  name: nic-cluster-policy
  annotations:
    aic.local/source: pool.gpus.rdma
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms:
      - matchExpressions:
        - key: aic.local.node-restriction.kubernetes.io/pool
          operator: In
          values:
          - gpus
  tolerations:
  - key: nvidia.com/gpu
    effect: NoSchedule
    operator: Equal
    value: gpus
  # Assigns pod IP addresses on the rails from the pools in kubernetes/rails.
  nvIpam:
    repository: nvcr.io/nvidia/mellanox
    image: nvidia-k8s-ipam
    version: network-operator-v26.10.1
    imagePullSecrets: []
    enableWebhook: false
  secondaryNetwork:
    cniPlugins:
      repository: nvcr.io/nvidia/mellanox
      image: plugins
      version: network-operator-v26.10.1
      imagePullSecrets: []
    multus:
      repository: nvcr.io/nvidia/mellanox
      image: multus-cni
      version: network-operator-v26.10.1
      imagePullSecrets: []
