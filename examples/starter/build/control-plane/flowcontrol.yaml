apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata:
  name: aic-job-controllers
  labels:
    aic.local/design: starter
spec:
  limited:
    lendablePercent: 50
    limitResponse:
      queuing:
        handSize: 6
        # handSize × queueLengthLimit allows at least 10 requests per pod when 1 pods start at once.
        queueLengthLimit: 50
        queues: 64
      type: Queue
    nominalConcurrencyShares: 40
  type: Limited
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: aic-job-controllers
  labels:
    aic.local/design: starter
spec:
  distinguisherMethod:
    type: ByUser
  # Match after the built-in FlowSchemas for kubelets and leader election, and before the catch-all.
  matchingPrecedence: 1100
  priorityLevelConfiguration:
    name: aic-job-controllers
  rules:
  - resourceRules:
    - apiGroups:
      - "*"
      clusterScope: true
      namespaces:
      - "*"
      resources:
      - "*"
      verbs:
      - "*"
    # Match all ServiceAccounts in each namespace, because their names depend on the chart.
    subjects:
    - group:
        name: system:serviceaccounts:kueue-system
      kind: Group
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata:
  name: aic-node-agents
  labels:
    aic.local/design: starter
spec:
  limited:
    lendablePercent: 50
    limitResponse:
      queuing:
        handSize: 6
        # handSize × queueLengthLimit allows at least 10 requests per pod when 1 pods start at once.
        queueLengthLimit: 50
        queues: 64
      type: Queue
    nominalConcurrencyShares: 20
  type: Limited
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: aic-node-agents
  labels:
    aic.local/design: starter
spec:
  distinguisherMethod:
    type: ByUser
  # Match after the built-in FlowSchemas for kubelets and leader election, and before the catch-all.
  matchingPrecedence: 1200
  priorityLevelConfiguration:
    name: aic-node-agents
  rules:
  - resourceRules:
    - apiGroups:
      - "*"
      clusterScope: true
      namespaces:
      - "*"
      resources:
      - "*"
      verbs:
      - "*"
    # Match all ServiceAccounts in each namespace, because their names depend on the chart.
    subjects:
    - group:
        name: system:serviceaccounts:monitoring
      kind: Group
    - group:
        name: system:serviceaccounts:node-feature-discovery
      kind: Group
    - group:
        name: system:serviceaccounts:gpu-operator
      kind: Group
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata:
  name: aic-tenants
  labels:
    aic.local/design: starter
spec:
  limited:
    lendablePercent: 75
    limitResponse:
      queuing:
        handSize: 4
        # handSize × queueLengthLimit allows at least 10 requests per pod when 1 pods start at once.
        queueLengthLimit: 50
        queues: 16
      type: Queue
    nominalConcurrencyShares: 20
  type: Limited
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: aic-tenants
  labels:
    aic.local/design: starter
spec:
  distinguisherMethod:
    type: ByNamespace
  # Match after the built-in FlowSchemas for kubelets and leader election, and before the catch-all.
  matchingPrecedence: 1300
  priorityLevelConfiguration:
    name: aic-tenants
  rules:
  - resourceRules:
    - apiGroups:
      - "*"
      clusterScope: true
      namespaces:
      - "*"
      resources:
      - "*"
      verbs:
      - "*"
    # Match all ServiceAccounts in each namespace, because their names depend on the chart.
    subjects:
    - group:
        name: system:serviceaccounts:everyone
      kind: Group
    - group:
        name: system:serviceaccounts:notebook
      kind: Group
