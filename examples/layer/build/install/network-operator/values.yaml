nfd:
  # The GPU Operator brings Node Feature Discovery.
  enabled: false
  deployNodeFeatureRules: true
upgradeCRDs: true
sriovNetworkOperator:
  enabled: true
maintenanceOperator:
  enabled: false
sriov-network-operator:
  operator:
    resourcePrefix: nvidia.com
    admissionControllers:
      enabled: false
  sriovOperatorConfig:
    deploy: true
    # The nodes use the host's NIC driver, so there is no driver container to wait for.
    configDaemonNodeSelector:
      network.nvidia.com/operator.mofed.wait: "false"
      aic.local.node-restriction.kubernetes.io/pool: gpus
    disablePlugins:
    - mellanox
operator:
  tolerations:
  - key: node-role.kubernetes.io/control-plane
    operator: Exists
    effect: NoSchedule
