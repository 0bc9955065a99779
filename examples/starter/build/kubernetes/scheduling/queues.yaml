apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata:
  name: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  namespaceSelector:
    matchLabels:
      kubernetes.io/metadata.name: everyone
  queueingStrategy: BestEffortFIFO
  preemption:
    withinClusterQueue: LowerPriority
    reclaimWithinCohort: Any
  resourceGroups:
  # Lists every resource that pods can request. Kueue does not admit jobs that request other resources.
  - coveredResources:
    - cpu
    - ephemeral-storage
    - memory
    - nvidia.com/gpu
    # A resource that the design does not limit gets all that the nodes have.
    flavors:
    - name: gpus
      resources:
      - name: cpu
        nominalQuota: "184"
      - name: ephemeral-storage
        nominalQuota: 3307500000Ki
      - name: memory
        nominalQuota: 1019212Mi
      - name: nvidia.com/gpu
        nominalQuota: "8"
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata:
  name: everyone
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  clusterQueue: everyone
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata:
  # Kueue submits jobs and pods that name no queue here.
  name: default
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  clusterQueue: everyone
