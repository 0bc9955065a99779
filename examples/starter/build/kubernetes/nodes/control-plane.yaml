apiVersion: v1
kind: Node
metadata:
  name: shelf-cp
  labels:
    aic.local.node-restriction.kubernetes.io/pool: control-plane
    topology.aic.local/rack: shelf
    aic.local/design: starter
