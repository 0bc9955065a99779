apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: default-deny
  namespace: gateway
  annotations:
    aic.local/source: workload.gateway
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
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
  namespace: gateway
  annotations:
    aic.local/source: workload.gateway
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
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
  namespace: gateway
  annotations:
    aic.local/source: workload.gateway
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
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
  namespace: gateway
  annotations:
    aic.local/source: workload.gateway
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  # Allows egress to external addresses, such as package, model and Git servers or object stores.
  # Excludes link-local addresses, on which cloud providers serve node credentials.
  # Excludes the cluster's own address ranges only as far as the design knows them.
  egress:
  - to:
    - ipBlock:
        cidr: 0.0.0.0/0
        except:
        - 10.10.0.0/22
        - 10.20.0.0/22
        - 10.30.0.0/24
        - 10.96.0.0/16
        - 10.244.0.0/14
        - 169.254.0.0/16
        - 172.16.0.0/24
        - 172.16.1.0/24
        - 172.16.2.0/24
        - 172.16.3.0/24
        - 172.16.4.0/24
        - 172.16.5.0/24
        - 172.16.6.0/24
        - 172.16.7.0/24
  podSelector: {}
  policyTypes:
  - Egress
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-ports
  namespace: gateway
  annotations:
    aic.local/source: workload.gateway
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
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
  name: gateway-http
  namespace: gateway
  annotations:
    aic.local/source: workload.gateway.port.http
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  ingress:
  - ports:
    - port: http
      protocol: TCP
  podSelector:
    matchLabels:
      app.kubernetes.io/name: gateway
  policyTypes:
  - Ingress
