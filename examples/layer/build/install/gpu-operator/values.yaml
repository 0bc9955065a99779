driver:
  # The images of the workloads were checked against this driver.
  version: "580.196.11"
  kernelModuleType: open
  # A driver upgrade deletes every GPU pod on the node, so start it by hand.
  upgradePolicy:
    autoUpgrade: false
cdi:
  enabled: true
toolkit:
  env:
  - name: ACCEPT_NVIDIA_VISIBLE_DEVICES_ENVVAR_WHEN_UNPRIVILEGED
    value: "false"
  - name: RUNTIME_CONFIG_SOURCE
    value: file
migManager:
  enabled: false
gdrcopy:
  enabled: true
