nfd:
  # Node Feature Discovery is installed as a separate release.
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
    disablePlugins:
    - mellanox
operator:
  tolerations:
  - key: node-role.kubernetes.io/control-plane
    operator: Exists
    effect: NoSchedule
