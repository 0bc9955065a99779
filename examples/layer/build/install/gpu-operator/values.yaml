driver:
  # The images of the workloads were checked against this driver.
  version: "580.196.11"
  kernelModuleType: open
  manager:
    # Another version of this image reinstalls the driver.
    version: v0.13.0
  # A driver upgrade deletes every GPU pod on the node, so start it by hand.
  upgradePolicy:
    autoUpgrade: false
gdrcopy:
  version: v2.6
  enabled: true
cdi:
  enabled: true
toolkit:
  env:
  - name: ACCEPT_NVIDIA_VISIBLE_DEVICES_ENVVAR_WHEN_UNPRIVILEGED
    value: "false"
  - name: RUNTIME_CONFIG_SOURCE
    value: file
  # With the chart's version, a GPU pod in a user namespace does not start.
  version: v1.20.3
migManager:
  enabled: false
# This chart runs Node Feature Discovery for all of the bundle's charts.
nfd:
  enabled: true
