apiVersion: v1
kind: Node
metadata:
  name: shelf-gpu-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: gpus
    topology.aic.local/rack: shelf
    aic.local/design: starter
---
apiVersion: v1
kind: Node
metadata:
  name: shelf-gpu-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: gpus
    topology.aic.local/rack: shelf
    aic.local/design: starter
