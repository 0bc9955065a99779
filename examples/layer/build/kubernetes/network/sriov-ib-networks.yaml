apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: rail0
  namespace: default
  annotations:
    aic.local/source: network.rail[0]
    k8s.v1.cni.cncf.io/resourceName: nvidia.com/rail0
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # rdmaIsolation moves the RDMA device into the pod together with its interface.
  config: |
    {
      "cniVersion": "0.3.1",
      "name": "rail0",
      "plugins": [
        {
          "type": "ib-sriov",
          "link_state": "enable",
          "rdmaIsolation": true,
          "ipam": {
            "type": "nv-ipam",
            "poolName": "rail0",
            "poolType": "ippool"
          }
        }
      ]
    }
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: rail1
  namespace: default
  annotations:
    aic.local/source: network.rail[1]
    k8s.v1.cni.cncf.io/resourceName: nvidia.com/rail1
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # rdmaIsolation moves the RDMA device into the pod together with its interface.
  config: |
    {
      "cniVersion": "0.3.1",
      "name": "rail1",
      "plugins": [
        {
          "type": "ib-sriov",
          "link_state": "enable",
          "rdmaIsolation": true,
          "ipam": {
            "type": "nv-ipam",
            "poolName": "rail1",
            "poolType": "ippool"
          }
        }
      ]
    }
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: rail2
  namespace: default
  annotations:
    aic.local/source: network.rail[2]
    k8s.v1.cni.cncf.io/resourceName: nvidia.com/rail2
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # rdmaIsolation moves the RDMA device into the pod together with its interface.
  config: |
    {
      "cniVersion": "0.3.1",
      "name": "rail2",
      "plugins": [
        {
          "type": "ib-sriov",
          "link_state": "enable",
          "rdmaIsolation": true,
          "ipam": {
            "type": "nv-ipam",
            "poolName": "rail2",
            "poolType": "ippool"
          }
        }
      ]
    }
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: rail3
  namespace: default
  annotations:
    aic.local/source: network.rail[3]
    k8s.v1.cni.cncf.io/resourceName: nvidia.com/rail3
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # rdmaIsolation moves the RDMA device into the pod together with its interface.
  config: |
    {
      "cniVersion": "0.3.1",
      "name": "rail3",
      "plugins": [
        {
          "type": "ib-sriov",
          "link_state": "enable",
          "rdmaIsolation": true,
          "ipam": {
            "type": "nv-ipam",
            "poolName": "rail3",
            "poolType": "ippool"
          }
        }
      ]
    }
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: rail4
  namespace: default
  annotations:
    aic.local/source: network.rail[4]
    k8s.v1.cni.cncf.io/resourceName: nvidia.com/rail4
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # rdmaIsolation moves the RDMA device into the pod together with its interface.
  config: |
    {
      "cniVersion": "0.3.1",
      "name": "rail4",
      "plugins": [
        {
          "type": "ib-sriov",
          "link_state": "enable",
          "rdmaIsolation": true,
          "ipam": {
            "type": "nv-ipam",
            "poolName": "rail4",
            "poolType": "ippool"
          }
        }
      ]
    }
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: rail5
  namespace: default
  annotations:
    aic.local/source: network.rail[5]
    k8s.v1.cni.cncf.io/resourceName: nvidia.com/rail5
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # rdmaIsolation moves the RDMA device into the pod together with its interface.
  config: |
    {
      "cniVersion": "0.3.1",
      "name": "rail5",
      "plugins": [
        {
          "type": "ib-sriov",
          "link_state": "enable",
          "rdmaIsolation": true,
          "ipam": {
            "type": "nv-ipam",
            "poolName": "rail5",
            "poolType": "ippool"
          }
        }
      ]
    }
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: rail6
  namespace: default
  annotations:
    aic.local/source: network.rail[6]
    k8s.v1.cni.cncf.io/resourceName: nvidia.com/rail6
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # rdmaIsolation moves the RDMA device into the pod together with its interface.
  config: |
    {
      "cniVersion": "0.3.1",
      "name": "rail6",
      "plugins": [
        {
          "type": "ib-sriov",
          "link_state": "enable",
          "rdmaIsolation": true,
          "ipam": {
            "type": "nv-ipam",
            "poolName": "rail6",
            "poolType": "ippool"
          }
        }
      ]
    }
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: rail7
  namespace: default
  annotations:
    aic.local/source: network.rail[7]
    k8s.v1.cni.cncf.io/resourceName: nvidia.com/rail7
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  # rdmaIsolation moves the RDMA device into the pod together with its interface.
  config: |
    {
      "cniVersion": "0.3.1",
      "name": "rail7",
      "plugins": [
        {
          "type": "ib-sriov",
          "link_state": "enable",
          "rdmaIsolation": true,
          "ipam": {
            "type": "nv-ipam",
            "poolName": "rail7",
            "poolType": "ippool"
          }
        }
      ]
    }
