apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- nicclusterpolicy.yaml
- sriov-ib-networks.yaml
- sriov-policies.yaml
- sriov-pool.yaml
