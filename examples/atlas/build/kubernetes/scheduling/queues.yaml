apiVersion: kueue.x-k8s.io/v1beta2
kind: Cohort
metadata:
  name: gpu
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec: {}
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata:
  name: research
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  cohortName: gpu
  namespaceSelector:
    matchLabels:
      kubernetes.io/metadata.name: research
  queueingStrategy: BestEffortFIFO
  preemption:
    withinClusterQueue: LowerPriority
    reclaimWithinCohort: Any
  resourceGroups:
  # Lists every resource that pods can request. Kueue does not admit jobs that request other resources.
  - coveredResources:
    - cpu
    - ephemeral-storage
    - hugepages-1Gi
    - memory
    - nvidia.com/gpu
    - nvidia.com/rail0
    - nvidia.com/rail1
    - nvidia.com/rail2
    - nvidia.com/rail3
    - nvidia.com/rail4
    - nvidia.com/rail5
    - nvidia.com/rail6
    - nvidia.com/rail7
    # A resource that the design does not limit gets all that the nodes have.
    flavors:
    - name: training
      resources:
      - name: cpu
        nominalQuota: "6656"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: ephemeral-storage
        nominalQuota: 52920000000Ki
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: hugepages-1Gi
        nominalQuota: 512Gi
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: memory
        nominalQuota: 63142016Mi
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/gpu
        nominalQuota: "192"
        borrowingLimit: "64"
        lendingLimit: "192"
      - name: nvidia.com/rail0
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail1
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail2
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail3
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail4
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail5
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail6
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail7
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata:
  name: production
  annotations:
    aic.local/source: queue.production
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  cohortName: gpu
  namespaceSelector:
    matchLabels:
      kubernetes.io/metadata.name: production
  queueingStrategy: BestEffortFIFO
  preemption:
    withinClusterQueue: LowerPriority
    reclaimWithinCohort: Any
  resourceGroups:
  # Lists every resource that pods can request. Kueue does not admit jobs that request other resources.
  - coveredResources:
    - cpu
    - ephemeral-storage
    - hugepages-1Gi
    - memory
    - nvidia.com/gpu
    - nvidia.com/rail0
    - nvidia.com/rail1
    - nvidia.com/rail2
    - nvidia.com/rail3
    - nvidia.com/rail4
    - nvidia.com/rail5
    - nvidia.com/rail6
    - nvidia.com/rail7
    # A resource that the design does not limit gets all that the nodes have.
    flavors:
    - name: training
      resources:
      - name: cpu
        nominalQuota: "6656"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: ephemeral-storage
        nominalQuota: 52920000000Ki
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: hugepages-1Gi
        nominalQuota: 512Gi
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: memory
        nominalQuota: 63142016Mi
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/gpu
        nominalQuota: "64"
        borrowingLimit: "0"
        lendingLimit: "64"
      - name: nvidia.com/rail0
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail1
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail2
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail3
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail4
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail5
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail6
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
      - name: nvidia.com/rail7
        nominalQuota: "32"
        borrowingLimit: "0"
        lendingLimit: "0"
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata:
  name: research
  namespace: research
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  clusterQueue: research
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata:
  name: production
  namespace: production
  annotations:
    aic.local/source: queue.production
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  clusterQueue: production
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata:
  # Kueue submits jobs and pods that name no queue here.
  name: default
  namespace: production
  annotations:
    aic.local/source: queue.production
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  clusterQueue: production
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata:
  # Kueue submits jobs and pods that name no queue here.
  name: default
  namespace: research
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  clusterQueue: research
