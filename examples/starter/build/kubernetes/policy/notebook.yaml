apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: default-deny
  namespace: notebook
  annotations:
    aic.local/description: A notebook with one GPU.
    aic.local/source: workload.notebook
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
  namespace: notebook
  annotations:
    aic.local/description: A notebook with one GPU.
    aic.local/source: workload.notebook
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
  namespace: notebook
  annotations:
    aic.local/description: A notebook with one GPU.
    aic.local/source: workload.notebook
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
  namespace: notebook
  annotations:
    aic.local/description: A notebook with one GPU.
    aic.local/source: workload.notebook
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  # Allows egress to external addresses, such as package, model and Git servers or object stores.
  # Excludes link-local addresses, on which cloud providers serve node credentials.
  # Excludes the cluster's own address ranges only as far as the design knows them.
  egress:
  - to:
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
  name: allow-ports
  namespace: notebook
  annotations:
    aic.local/description: A notebook with one GPU.
    aic.local/source: workload.notebook
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  egress:
  - to:
    - namespaceSelector: {}
      podSelector:
        matchLabels:
          aic.local/callable: "true"
  podSelector: {}
  policyTypes:
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: notebook-http
  namespace: notebook
  annotations:
    aic.local/source: workload.notebook.port.http
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: notebook
  policyTypes:
  - Ingress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: notebook-http.gateway
  namespace: notebook
  annotations:
    aic.local/source: workload.notebook.port.http
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: starter
spec:
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: aic-gateways
      podSelector:
        matchLabels:
          gateway.networking.k8s.io/gateway-name: office
    ports:
    - port: 8888
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/name: notebook
  policyTypes:
  - Ingress
