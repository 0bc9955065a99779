apiVersion: ceph.rook.io/v1
kind: CephCluster
metadata:
  name: ceph
  namespace: rook-ceph
  annotations:
    aic.local/source: storage.ceph
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
  labels:
    app.kubernetes.io/managed-by: aic
    aic.local/design: atlas
  finalizers:
  - cephcluster.ceph.rook.io
spec:
  cephVersion:
    image: quay.io/ceph/ceph:v20.2.4
  dataDirHostPath: /var/lib/rook
  skipUpgradeChecks: false
  mon:
    count: 3
    allowMultiplePerNode: false
  mgr:
    count: 2
    allowMultiplePerNode: false
  # Host networking lets the OSDs use the storage fabric directly. The pod network would halve throughput.
  network:
    provider: host
    addressRanges:
      public:
      - 10.20.0.0/22
      cluster:
      - 10.20.0.0/22
    connections:
      requireMsgr2: true
  # Linux before 7.0 cannot mount with the default key type.
  security:
    cephx:
      csi:
        keyType: aes
        keyRotationPolicy: KeyGeneration
        keepPriorKeyCountMax: 1
  # Ceph would always warn about the key type above.
  healthCheck:
    muteHealthWarning:
      AUTH_INSECURE_CLIENT_KEY_TYPE:
        policy: mute
      AUTH_INSECURE_KEYS_ALLOWED:
        policy: mute
      AUTH_INSECURE_KEYS_CREATABLE:
        policy: mute
  # The kernel needs this option for the protocol of requireMsgr2.
  csi:
    cephfs:
      kernelMountOptions: ms_mode=prefer-crc
  cephConfig:
    mgr:
      mgr/balancer/upmap_max_deviation: "1"
    # Prioritizes client I/O, such as training jobs, over recovery, backfill and scrubbing.
    osd:
      osd_mclock_profile: high_client_ops
  dashboard:
    enabled: true
    ssl: true
  monitoring:
    enabled: true
  crashCollector:
    daysToRetain: 30
  placement:
    all:
      nodeAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          nodeSelectorTerms:
          - matchExpressions:
            - key: aic.local.node-restriction.kubernetes.io/pool
              operator: In
              values:
              - ceph
      tolerations:
      - key: aic.local/pool
        effect: NoSchedule
        operator: Equal
        value: ceph
    mgr:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchLabels:
              app: rook-ceph-mgr
          topologyKey: topology.rook.io/rack
    # Runs at most one monitor per rack.
    mon:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
        - labelSelector:
            matchLabels:
              app: rook-ceph-mon
          topologyKey: topology.rook.io/rack
  priorityClassNames:
    mgr: system-cluster-critical
    mon: system-node-critical
    osd: system-node-critical
  resources:
    mgr:
      limits:
        memory: 4Gi
      requests:
        cpu: "2"
        memory: 2Gi
    mon:
      limits:
        memory: 8Gi
      requests:
        cpu: "2"
        memory: 4Gi
    osd:
      limits:
        memory: 16Gi
      requests:
        cpu: "2"
        memory: 8Gi
  # Matches the names that osd-names.sh assigns to the `osd` disks, so Ceph never uses undeclared disks.
  storage:
    useAllNodes: false
    useAllDevices: false
    # Derived from `fill`. Above this ratio, Ceph warns that a disk is nearly full.
    nearFullRatio: 0.85
    backfillFullRatio: 0.9
    fullRatio: 0.95
    nodes:
    - name: infra-0-store-0
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-0-store-1
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-0-store-2
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-1-store-0
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-1-store-1
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-1-store-2
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-2-store-0
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-2-store-1
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-2-store-2
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-3-store-0
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-3-store-1
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
    - name: infra-3-store-2
      devices:
      - name: /dev/disk/by-aic/osd-0
      - name: /dev/disk/by-aic/osd-1
      - name: /dev/disk/by-aic/osd-2
      - name: /dev/disk/by-aic/osd-3
      - name: /dev/disk/by-aic/osd-4
      - name: /dev/disk/by-aic/osd-5
      - name: /dev/disk/by-aic/osd-6
      - name: /dev/disk/by-aic/osd-7
      - name: /dev/disk/by-aic/osd-8
      - name: /dev/disk/by-aic/osd-9
  disruptionManagement:
    managePodBudgets: true
  # An administrator must decide when to remove an OSD.
  removeOSDsIfOutAndSafeToRemove: false
