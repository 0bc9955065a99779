apiVersion: ceph.rook.io/v1
kind: CephFilesystem
metadata:
  name: shared
  namespace: rook-ceph
  annotations:
    aic.local/source: storage.ceph.filesystem.shared
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
  finalizers:
  - cephfilesystem.ceph.rook.io
spec:
  metadataPool:
    failureDomain: rack
    replicated:
      size: 3
      requireSafeReplicaSize: true
    parameters:
      min_size: "2"
    enableCrushUpdates: true
  dataPools:
  - name: data0
    failureDomain: rack
    replicated:
      size: 3
      requireSafeReplicaSize: true
    parameters:
      bulk: "true"
      min_size: "2"
    enableCrushUpdates: true
  # Keeps the data if this object is deleted.
  preserveFilesystemOnDelete: true
  metadataServer:
    activeCount: 1
    activeStandby: true
    placement:
      nodeAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          nodeSelectorTerms:
          - matchExpressions:
            - key: aic.local.node-restriction.kubernetes.io/pool
              operator: In
              values:
              - ceph
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchLabels:
              app: rook-ceph-mds
              rook_file_system: shared
          topologyKey: topology.rook.io/rack
      tolerations:
      - key: aic.local/pool
        effect: NoSchedule
        operator: Equal
        value: ceph
    priorityClassName: system-cluster-critical
    resources:
      limits:
        memory: 32Gi
      requests:
        cpu: "4"
        memory: 16Gi
---
apiVersion: ceph.rook.io/v1
kind: CephFilesystemSubVolumeGroup
metadata:
  name: shared-csi
  namespace: rook-ceph
  annotations:
    aic.local/source: storage.ceph.filesystem.shared
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
spec:
  name: csi
  filesystemName: shared
