apiVersion: nv-ipam.nvidia.com/v1alpha1
kind: IPPool
metadata:
  name: rail0
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: network.rail[0]
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  subnet: 172.16.0.0/24
  # The subnet has blocks for 31 hosts. Stop all attached pods before this size changes.
  perNodeBlockSize: 8
  nodeSelector:
    nodeSelectorTerms:
    - matchExpressions:
      - key: aic.local.node-restriction.kubernetes.io/pool
        operator: In
        values:
        - gpus
---
apiVersion: nv-ipam.nvidia.com/v1alpha1
kind: IPPool
metadata:
  name: rail1
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: network.rail[1]
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  subnet: 172.16.1.0/24
  # The subnet has blocks for 31 hosts. Stop all attached pods before this size changes.
  perNodeBlockSize: 8
  nodeSelector:
    nodeSelectorTerms:
    - matchExpressions:
      - key: aic.local.node-restriction.kubernetes.io/pool
        operator: In
        values:
        - gpus
---
apiVersion: nv-ipam.nvidia.com/v1alpha1
kind: IPPool
metadata:
  name: rail2
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: network.rail[2]
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  subnet: 172.16.2.0/24
  # The subnet has blocks for 31 hosts. Stop all attached pods before this size changes.
  perNodeBlockSize: 8
  nodeSelector:
    nodeSelectorTerms:
    - matchExpressions:
      - key: aic.local.node-restriction.kubernetes.io/pool
        operator: In
        values:
        - gpus
---
apiVersion: nv-ipam.nvidia.com/v1alpha1
kind: IPPool
metadata:
  name: rail3
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: network.rail[3]
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  subnet: 172.16.3.0/24
  # The subnet has blocks for 31 hosts. Stop all attached pods before this size changes.
  perNodeBlockSize: 8
  nodeSelector:
    nodeSelectorTerms:
    - matchExpressions:
      - key: aic.local.node-restriction.kubernetes.io/pool
        operator: In
        values:
        - gpus
---
apiVersion: nv-ipam.nvidia.com/v1alpha1
kind: IPPool
metadata:
  name: rail4
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: network.rail[4]
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  subnet: 172.16.4.0/24
  # The subnet has blocks for 31 hosts. Stop all attached pods before this size changes.
  perNodeBlockSize: 8
  nodeSelector:
    nodeSelectorTerms:
    - matchExpressions:
      - key: aic.local.node-restriction.kubernetes.io/pool
        operator: In
        values:
        - gpus
---
apiVersion: nv-ipam.nvidia.com/v1alpha1
kind: IPPool
metadata:
  name: rail5
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: network.rail[5]
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  subnet: 172.16.5.0/24
  # The subnet has blocks for 31 hosts. Stop all attached pods before this size changes.
  perNodeBlockSize: 8
  nodeSelector:
    nodeSelectorTerms:
    - matchExpressions:
      - key: aic.local.node-restriction.kubernetes.io/pool
        operator: In
        values:
        - gpus
---
apiVersion: nv-ipam.nvidia.com/v1alpha1
kind: IPPool
metadata:
  name: rail6
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: network.rail[6]
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  subnet: 172.16.6.0/24
  # The subnet has blocks for 31 hosts. Stop all attached pods before this size changes.
  perNodeBlockSize: 8
  nodeSelector:
    nodeSelectorTerms:
    - matchExpressions:
      - key: aic.local.node-restriction.kubernetes.io/pool
        operator: In
        values:
        - gpus
---
apiVersion: nv-ipam.nvidia.com/v1alpha1
kind: IPPool
metadata:
  name: rail7
  namespace: nvidia-network-operator
  annotations:
    aic.local/source: network.rail[7]
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
spec:
  subnet: 172.16.7.0/24
  # The subnet has blocks for 31 hosts. Stop all attached pods before this size changes.
  perNodeBlockSize: 8
  nodeSelector:
    nodeSelectorTerms:
    - matchExpressions:
      - key: aic.local.node-restriction.kubernetes.io/pool
        operator: In
        values:
        - gpus
