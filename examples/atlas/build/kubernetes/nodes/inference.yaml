apiVersion: v1
kind: Node
metadata:
  name: infra-0-l40s-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: inference
    nvidia.com/device-plugin.config: inference
    topology.aic.local/rack: infra-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-0-l40s-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: inference
    nvidia.com/device-plugin.config: inference
    topology.aic.local/rack: infra-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-1-l40s-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: inference
    nvidia.com/device-plugin.config: inference
    topology.aic.local/rack: infra-1
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-1-l40s-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: inference
    nvidia.com/device-plugin.config: inference
    topology.aic.local/rack: infra-1
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-2-l40s-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: inference
    nvidia.com/device-plugin.config: inference
    topology.aic.local/rack: infra-2
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-2-l40s-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: inference
    nvidia.com/device-plugin.config: inference
    topology.aic.local/rack: infra-2
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-3-l40s-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: inference
    nvidia.com/device-plugin.config: inference
    topology.aic.local/rack: infra-3
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: infra-3-l40s-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: inference
    nvidia.com/device-plugin.config: inference
    topology.aic.local/rack: infra-3
    aic.local/design: atlas
