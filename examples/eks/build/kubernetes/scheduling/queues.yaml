apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata:
  name: research
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: train
spec:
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
    - hugepages-2Mi
    - memory
    - nvidia.com/gpu
    - vpc.amazonaws.com/efa
    # A resource that the design does not limit gets all that the nodes have.
    flavors:
    - name: training
      resources:
      - name: cpu
        nominalQuota: "1504"
      - name: ephemeral-storage
        nominalQuota: 3520Gi
      - name: hugepages-2Mi
        nominalQuota: 82048Mi
      - name: memory
        nominalQuota: 16315208Mi
      - name: nvidia.com/gpu
        nominalQuota: "64"
      - name: vpc.amazonaws.com/efa
        nominalQuota: "256"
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
    aic.local/design: train
spec:
  clusterQueue: research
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
    aic.local/design: train
spec:
  clusterQueue: research
