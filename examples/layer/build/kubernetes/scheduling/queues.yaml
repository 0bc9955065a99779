apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata:
  name: research
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: lab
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
    - name: gpus
      resources:
      - name: cpu
        nominalQuota: "880"
      - name: ephemeral-storage
        nominalQuota: 6615000000Ki
      - name: hugepages-1Gi
        nominalQuota: 256Gi
      - name: memory
        nominalQuota: 7941904Mi
      - name: nvidia.com/gpu
        nominalQuota: "32"
      - name: nvidia.com/rail0
        nominalQuota: "4"
      - name: nvidia.com/rail1
        nominalQuota: "4"
      - name: nvidia.com/rail2
        nominalQuota: "4"
      - name: nvidia.com/rail3
        nominalQuota: "4"
      - name: nvidia.com/rail4
        nominalQuota: "4"
      - name: nvidia.com/rail5
        nominalQuota: "4"
      - name: nvidia.com/rail6
        nominalQuota: "4"
      - name: nvidia.com/rail7
        nominalQuota: "4"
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
    aic.local/design: lab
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
    aic.local/design: lab
spec:
  clusterQueue: research
