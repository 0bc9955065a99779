# This must be the only ClusterPolicy, because the operator ignores additional ones.
# The Helm values in install/ set clusterPolicy.deployCR=false, so this file specifies every image that the chart would set.
apiVersion: nvidia.com/v1
kind: ClusterPolicy
metadata:
  name: cluster-policy
  annotations:
    aic.local/source: pool.training.gpu
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: train
spec:
  operator:
    # The operator manages this RuntimeClass. The RuntimeClasses for pools are in runtime/.
    runtimeClass: nvidia
  daemonsets:
    priorityClassName: system-node-critical
    # Tolerates any taint value, so that the operands run in every GPU pool.
    tolerations:
    - key: nvidia.com/gpu
      effect: NoSchedule
      operator: Exists
  cdi:
    enabled: true
  validator:
    repository: nvcr.io/nvidia
    image: gpu-operator
    version: v26.7.0
  driver:
    # The hosts provide the driver.
    enabled: false
    repository: nvcr.io/nvidia
    image: driver
    # The latest driver in branch 580 known to this version of aic.
    version: "580.173.02"
    # DMA-BUF requires the open kernel modules.
    kernelModuleType: open
    usePrecompiled: false
    useNvidiaDriverCRD: false
    # GPUDirect RDMA uses DMA-BUF, so it needs neither nvidia-peermem nor the OFED peer memory API.
    rdma:
      enabled: false
    manager:
      repository: nvcr.io/nvidia/cloud-native
      image: k8s-driver-manager
      version: v0.12.0
    upgradePolicy:
      # A driver upgrade deletes every GPU pod on the node. Start upgrades manually in a maintenance window.
      autoUpgrade: false
  gdrcopy:
    enabled: false
  # No storage backend in the design uses GPUDirect Storage.
  gds:
    enabled: false
  toolkit:
    enabled: false
    repository: nvcr.io/nvidia/k8s
    image: container-toolkit
    version: v1.20.0
    # A container gets only the GPUs that it requests.
    env:
    - name: ACCEPT_NVIDIA_VISIBLE_DEVICES_ENVVAR_WHEN_UNPRIVILEGED
      value: "false"
  devicePlugin:
    enabled: true
    repository: nvcr.io/nvidia
    image: k8s-device-plugin
    version: v0.20.0
    config:
      name: device-plugin-config
      default: default
  gfd:
    enabled: true
    repository: nvcr.io/nvidia
    image: k8s-device-plugin
    version: v0.20.0
  migManager:
    enabled: false
  # The DCGM exporter uses its embedded host engine.
  dcgm:
    enabled: false
  dcgmExporter:
    enabled: true
    repository: nvcr.io/nvidia/k8s
    image: dcgm-exporter
    version: 4.6.0-4.8.3-distroless
    serviceMonitor:
      enabled: false
      interval: 15s
  nodeStatusExporter:
    enabled: false
