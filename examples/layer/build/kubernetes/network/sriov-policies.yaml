apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata:
  name: rail0
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: pool.gpus.rdma
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # Pods request nvidia.com/rail0. Separate resources give each pod exactly one port per rail.
  resourceName: rail0
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: gpus
  nicSelector:
    vendor: 15b3
    deviceID: "1021"
    # Selects by PCI address, because device numbers do not follow rail order.
    rootDevices:
    - "0000:18:00.0"
  deviceType: netdevice
  linkType: IB
  isRdma: true
  numVfs: 1
  priority: 90
---
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata:
  name: rail1
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: pool.gpus.rdma
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # Pods request nvidia.com/rail1. Separate resources give each pod exactly one port per rail.
  resourceName: rail1
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: gpus
  nicSelector:
    vendor: 15b3
    deviceID: "1021"
    # Selects by PCI address, because device numbers do not follow rail order.
    rootDevices:
    - "0000:40:00.0"
  deviceType: netdevice
  linkType: IB
  isRdma: true
  numVfs: 1
  priority: 90
---
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata:
  name: rail2
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: pool.gpus.rdma
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # Pods request nvidia.com/rail2. Separate resources give each pod exactly one port per rail.
  resourceName: rail2
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: gpus
  nicSelector:
    vendor: 15b3
    deviceID: "1021"
    # Selects by PCI address, because device numbers do not follow rail order.
    rootDevices:
    - 0000:4f:00.0
  deviceType: netdevice
  linkType: IB
  isRdma: true
  numVfs: 1
  priority: 90
---
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata:
  name: rail3
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: pool.gpus.rdma
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # Pods request nvidia.com/rail3. Separate resources give each pod exactly one port per rail.
  resourceName: rail3
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: gpus
  nicSelector:
    vendor: 15b3
    deviceID: "1021"
    # Selects by PCI address, because device numbers do not follow rail order.
    rootDevices:
    - 0000:5e:00.0
  deviceType: netdevice
  linkType: IB
  isRdma: true
  numVfs: 1
  priority: 90
---
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata:
  name: rail4
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: pool.gpus.rdma
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # Pods request nvidia.com/rail4. Separate resources give each pod exactly one port per rail.
  resourceName: rail4
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: gpus
  nicSelector:
    vendor: 15b3
    deviceID: "1021"
    # Selects by PCI address, because device numbers do not follow rail order.
    rootDevices:
    - 0000:9a:00.0
  deviceType: netdevice
  linkType: IB
  isRdma: true
  numVfs: 1
  priority: 90
---
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata:
  name: rail5
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: pool.gpus.rdma
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # Pods request nvidia.com/rail5. Separate resources give each pod exactly one port per rail.
  resourceName: rail5
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: gpus
  nicSelector:
    vendor: 15b3
    deviceID: "1021"
    # Selects by PCI address, because device numbers do not follow rail order.
    rootDevices:
    - 0000:c0:00.0
  deviceType: netdevice
  linkType: IB
  isRdma: true
  numVfs: 1
  priority: 90
---
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata:
  name: rail6
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: pool.gpus.rdma
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # Pods request nvidia.com/rail6. Separate resources give each pod exactly one port per rail.
  resourceName: rail6
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: gpus
  nicSelector:
    vendor: 15b3
    deviceID: "1021"
    # Selects by PCI address, because device numbers do not follow rail order.
    rootDevices:
    - 0000:ce:00.0
  deviceType: netdevice
  linkType: IB
  isRdma: true
  numVfs: 1
  priority: 90
---
apiVersion: sriovnetwork.openshift.io/v1
kind: SriovNetworkNodePolicy
metadata:
  name: rail7
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: pool.gpus.rdma
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # Pods request nvidia.com/rail7. Separate resources give each pod exactly one port per rail.
  resourceName: rail7
  nodeSelector:
    aic.local.node-restriction.kubernetes.io/pool: gpus
  nicSelector:
    vendor: 15b3
    deviceID: "1021"
    # Selects by PCI address, because device numbers do not follow rail order.
    rootDevices:
    - 0000:dc:00.0
  deviceType: netdevice
  linkType: IB
  isRdma: true
  numVfs: 1
  priority: 90
