apiVersion: v1
kind: Node
metadata:
  name: train-0-node-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: gpus
    topology.aic.local/rack: train-0
    aic.local/design: lab
---
apiVersion: v1
kind: Node
metadata:
  name: train-0-node-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: gpus
    topology.aic.local/rack: train-0
    aic.local/design: lab
---
apiVersion: v1
kind: Node
metadata:
  name: train-1-node-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: gpus
    topology.aic.local/rack: train-1
    aic.local/design: lab
---
apiVersion: v1
kind: Node
metadata:
  name: train-1-node-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: gpus
    topology.aic.local/rack: train-1
    aic.local/design: lab
