apiVersion: kueue.x-k8s.io/v1beta2
kind: WorkloadPriorityClass
metadata:
  name: aic-p0
  annotations:
    aic.local/description: 70B-parameter pre-training.
    aic.local/source: workload.llama
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
value: 0
description: Priority 0.
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: WorkloadPriorityClass
metadata:
  # Applies to jobs without a priority label, instead of the PriorityClass of their pods.
  name: default
  annotations:
    aic.local/source: queue.research
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
value: 0
description: Priority 0.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: aic-default
  annotations:
    aic.local/source: cluster.atlas
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
description: Pods that name no class.
globalDefault: true
# kube-scheduler would preempt individual pods of a gang. Kueue preempts whole workloads instead.
preemptionPolicy: Never
value: 0
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: aic-training
  annotations:
    aic.local/source: cluster.atlas
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
description: Pods of training workloads.
globalDefault: false
# kube-scheduler would preempt individual pods of a gang. Kueue preempts whole workloads instead.
preemptionPolicy: Never
value: 1000
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: aic-service
  annotations:
    aic.local/source: cluster.atlas
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
description: Pods of service workloads.
globalDefault: false
# kube-scheduler would preempt individual pods of a gang. Kueue preempts whole workloads instead.
preemptionPolicy: Never
value: 2000
