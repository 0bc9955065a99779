apiVersion: v1
kind: Node
metadata:
  name: infra-0-store-0
  annotations:
    network.rook.io/mon-ip: "10.20.0.36"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-0
    topology.rook.io/rack: infra-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-0-store-1
  annotations:
    network.rook.io/mon-ip: "10.20.0.37"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-0
    topology.rook.io/rack: infra-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-0-store-2
  annotations:
    network.rook.io/mon-ip: "10.20.0.38"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-0
    topology.rook.io/rack: infra-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-1-store-0
  annotations:
    network.rook.io/mon-ip: "10.20.0.44"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-1
    topology.rook.io/rack: infra-1
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-1-store-1
  annotations:
    network.rook.io/mon-ip: "10.20.0.45"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-1
    topology.rook.io/rack: infra-1
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-1-store-2
  annotations:
    network.rook.io/mon-ip: "10.20.0.46"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-1
    topology.rook.io/rack: infra-1
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-2-store-0
  annotations:
    network.rook.io/mon-ip: "10.20.0.52"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-2
    topology.rook.io/rack: infra-2
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-2-store-1
  annotations:
    network.rook.io/mon-ip: "10.20.0.53"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-2
    topology.rook.io/rack: infra-2
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-2-store-2
  annotations:
    network.rook.io/mon-ip: "10.20.0.54"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-2
    topology.rook.io/rack: infra-2
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-3-store-0
  annotations:
    network.rook.io/mon-ip: "10.20.0.59"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-3
    topology.rook.io/rack: infra-3
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-3-store-1
  annotations:
    network.rook.io/mon-ip: "10.20.0.60"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-3
    topology.rook.io/rack: infra-3
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-3-store-2
  annotations:
    network.rook.io/mon-ip: "10.20.0.61"
  labels:
    aic.local.node-restriction.kubernetes.io/pool: ceph
    topology.aic.local/rack: infra-3
    topology.rook.io/rack: infra-3
    aic.local/design: atlas
