# Helm values for `addon mlflow`.
resources:
  requests: { cpu: "1", memory: 4Gi }

backendStore:
  databaseMigration: true
  postgres: { enabled: true, host: postgres, database: mlflow }
  existingDatabaseSecret: { name: mlflow-db }

serverAllowedHosts: [mlflow.example.com, mlflow.mlflow.svc]
corsAllowedOrigins: ["https://mlflow.example.com"]

# Jobs upload artifacts through the server, which stores them on a ReadWriteOnce volume.
artifactRoot:
  proxiedArtifactStorage: true
  defaultArtifactRoot: "mlflow-artifacts:/"
  defaultArtifactsDestination: /artifacts
strategy: { type: Recreate }
extraVolumeMounts:
  - { name: artifacts, mountPath: /artifacts }
extraVolumes:
  - { name: artifacts, persistentVolumeClaim: { claimName: artifacts } }
extraDeploy:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: artifacts }
    spec:
      storageClassName: disks
      accessModes: [ReadWriteOnce]
      resources:
        requests: { storage: 100Gi }
