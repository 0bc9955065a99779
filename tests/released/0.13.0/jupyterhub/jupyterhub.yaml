hub:
  config:
    JupyterHub:
      authenticator_class: github
    GitHubOAuthenticator:
      oauth_callback_url: https://hub.example.com/hub/oauth_callback
      allowed_organizations: [example-lab]
      scope: [read:org]
  extraEnv:
    OAUTH_CLIENT_ID:
      valueFrom: { secretKeyRef: { name: github-oauth, key: client-id } }
    OAUTH_CLIENT_SECRET:
      valueFrom: { secretKeyRef: { name: github-oauth, key: client-secret } }
  db:
    # SQLite needs file locks, so the database is not on NFS.
    pvc: { storageClassName: disk }
  resources:
    requests: { cpu: 250m, memory: 512Mi }

proxy:
  # The gateway terminates TLS.
  service: { type: ClusterIP }
  chp:
    resources:
      requests: { cpu: 250m, memory: 512Mi }

scheduling:
  userScheduler: { enabled: false }

prePuller:
  # Helm would wait for this hook during the whole download of the images.
  hook: { enabled: false }

singleuser:
  image: { name: registry.example.com/notebook, tag: "1" }
  # The level `baseline` refuses the privileged container of this option.
  cloudMetadata: { blockWithIptables: false }
  nodeSelector: { example.com/notebooks: "true" }
  startTimeout: 900
  cpu: { guarantee: 2, limit: 8 }
  memory: { guarantee: 8G, limit: 32G }
  storage:
    capacity: 50Gi
    extraVolumes:
      - { name: shm, emptyDir: { medium: Memory, sizeLimit: 4Gi } }
    extraVolumeMounts:
      - { name: shm, mountPath: /dev/shm }
  profileList:
    - display_name: No GPU
      default: true
    - display_name: One GPU
      kubespawner_override:
        extra_resource_limits: { nvidia.com/gpu: "1" }
        extra_pod_config: { runtimeClassName: nvidia-gpus }
