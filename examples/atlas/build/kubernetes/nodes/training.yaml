apiVersion: v1
kind: Node
metadata:
  name: train-0-h100-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-0
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-0-h100-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-0
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-0-h100-2
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-0
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-0-h100-3
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-0
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-1-h100-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-1
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-1-h100-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-1
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-1-h100-2
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-1
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-1-h100-3
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-1
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-2-h100-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-2
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-2-h100-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-2
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-2-h100-2
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-2
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-2-h100-3
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-2
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-3-h100-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-3
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-3-h100-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-3
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-3-h100-2
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-3
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-3-h100-3
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-3
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-4-h100-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-4
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-4-h100-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-4
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-4-h100-2
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-4
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-4-h100-3
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-4
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-5-h100-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-5
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-5-h100-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-5
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-5-h100-2
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-5
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-5-h100-3
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-5
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-6-h100-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-6
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-6-h100-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-6
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-6-h100-2
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-6
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-6-h100-3
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-6
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-7-h100-0
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-7
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-7-h100-1
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-7
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-7-h100-2
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-7
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
---
apiVersion: v1
kind: Node
metadata:
  name: train-7-h100-3
  labels:
    aic.local.node-restriction.kubernetes.io/pool: training
    topology.aic.local/rack: train-7
    topology.aic.local/unit: compute-0
    aic.local/design: atlas
