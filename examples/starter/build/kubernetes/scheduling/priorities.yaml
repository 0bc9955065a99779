apiVersion: kueue.x-k8s.io/v1beta2
kind: WorkloadPriorityClass
metadata:
  name: aic-p0
  annotations:
    aic.local/description: A single-host job. Try it first, then add hosts.
    aic.local/source: workload.tune
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
value: 0
description: Priority 0.
---
apiVersion: kueue.x-k8s.io/v1beta2
kind: WorkloadPriorityClass
metadata:
  # Applies to jobs without a priority label, instead of the PriorityClass of their pods.
  name: default
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
value: 0
description: Priority 0.
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: aic-default
  annotations:
    aic.local/source: cluster.starter
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
description: Pods that name no class.
globalDefault: true
# kube-scheduler would preempt individual pods of a gang. Kueue preempts whole workloads instead.
preemptionPolicy: Never
value: 0
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: aic-batch
  annotations:
    aic.local/source: cluster.starter
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
description: Pods of batch workloads.
globalDefault: false
# kube-scheduler would preempt individual pods of a gang. Kueue preempts whole workloads instead.
preemptionPolicy: Never
value: 500
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: aic-service
  annotations:
    aic.local/source: cluster.starter
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
description: Pods of service workloads.
globalDefault: false
# kube-scheduler would preempt individual pods of a gang. Kueue preempts whole workloads instead.
preemptionPolicy: Never
value: 2000
