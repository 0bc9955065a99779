apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: default-deny
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  podSelector: {}
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-dns
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  egress:
  - ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
    to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: kube-system
      podSelector:
        matchLabels:
          k8s-app: kube-dns
  podSelector: {}
  policyTypes:
  - Egress
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-kube-apiserver
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  endpointSelector: {}
  # With Cilium, an ipBlock does not match cluster nodes, so this rule uses the kube-apiserver entity.
  egress:
  - toEntities:
    - kube-apiserver
    toPorts:
    - ports:
      - port: "6443"
        protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-outside
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  # Allows egress to external addresses, such as package, model and Git servers or object stores.
  # Excludes link-local addresses, on which cloud providers serve node credentials.
  # Excludes the cluster's own address ranges only as far as the design knows them.
  egress:
  # All ports except those of file protocols, so that a member can use a file server only through a mount.
  - ports:
    - endPort: 79
      port: 1
      protocol: TCP
    - endPort: 110
      port: 80
      protocol: TCP
    - endPort: 138
      port: 112
      protocol: TCP
    - endPort: 442
      port: 140
      protocol: TCP
    - endPort: 444
      port: 443
      protocol: TCP
    - endPort: 987
      port: 446
      protocol: TCP
    - endPort: 2048
      port: 989
      protocol: TCP
    - endPort: 20047
      port: 2050
      protocol: TCP
    - endPort: 65535
      port: 20050
      protocol: TCP
    - endPort: 110
      port: 1
      protocol: UDP
    - endPort: 2048
      port: 112
      protocol: UDP
    - endPort: 20047
      port: 2050
      protocol: UDP
    - endPort: 65535
      port: 20050
      protocol: UDP
    to:
    - ipBlock:
        cidr: 0.0.0.0/0
        except:
        - 10.10.0.0/24
        - 10.30.0.0/24
        - 10.96.0.0/16
        - 10.244.0.0/16
        - 169.254.0.0/16
  podSelector: {}
  policyTypes:
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-namespace
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
# The pods of a job connect to each other for rendezvous and NCCL bootstrap.
# A NetworkPolicy cannot select "pods of the same job", so this policy covers the namespace.
spec:
  egress:
  - to:
    - podSelector: {}
  ingress:
  - from:
    - podSelector: {}
  podSelector: {}
  policyTypes:
  - Ingress
  - Egress
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: gpus
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  # Only Kueue limits GPUs, because a limit here would also count waiting pods.
  hard: {}
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: system-priorities
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  # A job with one of these classes could preempt every other pod.
  hard:
    pods: "0"
  scopeSelector:
    matchExpressions:
    - operator: In
      scopeName: PriorityClass
      values:
      - system-node-critical
      - system-cluster-critical
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: everyone-user
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
# Users cannot create pods directly. They must submit jobs through the queue.
rules:
- apiGroups:
  - jobset.x-k8s.io
  resources:
  - jobsets
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
- apiGroups:
  - batch
  resources:
  - jobs
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - localqueues
  - workloads
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - pods
  - pods/log
  - events
  - persistentvolumeclaims
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - pods/exec
  - pods/portforward
  verbs:
  - get
  - create
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: everyone-admin
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
# Admins can also suspend and resume jobs, delete pods and manage Secrets.
rules:
- apiGroups:
  - jobset.x-k8s.io
  resources:
  - jobsets
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
- apiGroups:
  - batch
  resources:
  - jobs
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - localqueues
  - workloads
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - pods
  - pods/log
  - events
  - persistentvolumeclaims
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resources:
  - pods/exec
  - pods/portforward
  verbs:
  - get
  - create
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - localqueues
  - workloads
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
- apiGroups:
  - ""
  resources:
  - pods
  verbs:
  - delete
- apiGroups:
  - ""
  resources:
  - secrets
  - persistentvolumeclaims
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - patch
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: everyone-user
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
roleRef:
  name: everyone-user
  apiGroup: rbac.authorization.k8s.io
  kind: Role
# This group must exist in your identity provider.
subjects:
- name: everyone
  apiGroup: rbac.authorization.k8s.io
  kind: Group
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: everyone-admin
  namespace: everyone
  annotations:
    aic.local/source: queue.everyone
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
roleRef:
  name: everyone-admin
  apiGroup: rbac.authorization.k8s.io
  kind: Role
# This group must exist in your identity provider.
subjects:
- name: everyone-admins
  apiGroup: rbac.authorization.k8s.io
  kind: Group
