//! Creates the CephFS directories that several namespaces share.
//!
//! A CephFilesystemSubVolumeGroup has no mode, and Rook resets the directory to root and 0755 at
//! each of its restarts. Source: rook v1.20.6, pkg/daemon/ceph/client/subvolumegroup.go.

use k8s_openapi::api::batch::v1::{Job, JobSpec};
use k8s_openapi::api::core::v1::{
    ConfigMapVolumeSource, Container, EmptyDirVolumeSource, EnvVar, EnvVarSource, KeyToPath,
    PodSpec, PodTemplateSpec, ResourceRequirements, SecretKeySelector, SecretVolumeSource,
    Toleration, Volume, VolumeMount,
};

use super::super::super::kinds::{amounts, strings};
use crate::support::versions::ROOK;

/// The arguments are the directories. The file system may not exist yet.
const SCRIPT: &str = "for group; do
  until toolbox.sh --skip-watch &&
    ceph --connect-timeout 10 fs subvolumegroup create @ARGUMENTS@; do
    sleep 10
  done
done
";

/// `pool` is the data pool, unless it is the default of the file system.
pub(super) fn job(
    file_system: &str,
    pool: Option<&str>,
    groups: &[&str],
    tolerations: Option<Vec<Toleration>>,
) -> Job {
    let layout = pool.map(|pool| format!(" --pool_layout {pool}")).unwrap_or_default();
    let script =
        SCRIPT.replace("@ARGUMENTS@", &format!("{file_system} \"$group\" --mode 0777{layout}"));

    let pod = PodSpec {
        containers: vec![container(&script, groups)],
        volumes: Some(volumes()),
        restart_policy: Some("OnFailure".into()),
        automount_service_account_token: Some(false),
        tolerations,
        ..Default::default()
    };
    let template = PodTemplateSpec { spec: Some(pod), metadata: None };
    Job { spec: Some(JobSpec { template, ..Default::default() }), ..Default::default() }
}

/// Rook's `toolbox.sh` expects the variable and these paths. Source: its toolbox-job.yaml.
fn container(script: &str, groups: &[&str]) -> Container {
    let user = SecretKeySelector {
        name: "rook-ceph-mon".into(),
        key: "ceph-username".into(),
        optional: None,
    };
    let user = EnvVar {
        name: "ROOK_CEPH_USERNAME".into(),
        value_from: Some(EnvVarSource { secret_key_ref: Some(user), ..Default::default() }),
        value: None,
    };

    let paths =
        [("settings", "/etc/ceph"), ("monitors", "/etc/rook"), ("key", "/var/lib/rook-ceph-mon")];
    let mounts = paths.map(|(name, path)| VolumeMount {
        name: name.into(),
        mount_path: path.into(),
        ..Default::default()
    });

    Container {
        name: "create".into(),
        image: Some(format!("docker.io/rook/ceph:{}", ROOK.version)),
        command: Some(strings(["sh", "-c", script, "create"])),
        args: Some(groups.iter().map(ToString::to_string).collect()),
        env: Some(vec![user]),
        volume_mounts: Some(mounts.into()),
        resources: Some(ResourceRequirements {
            requests: Some(amounts([("cpu", "100m"), ("memory", "128Mi")])),
            limits: Some(amounts([("memory", "512Mi")])),
            claims: None,
        }),
        ..Default::default()
    }
}

fn volumes() -> Vec<Volume> {
    let named = |name: &str| Volume { name: name.into(), ..Default::default() };
    let item = |key: &str, path: &str| {
        Some(vec![KeyToPath { key: key.into(), path: path.into(), ..Default::default() }])
    };

    let monitors = ConfigMapVolumeSource {
        name: "rook-ceph-mon-endpoints".into(),
        items: item("data", "mon-endpoints"),
        ..Default::default()
    };
    let key = SecretVolumeSource {
        secret_name: Some("rook-ceph-mon".into()),
        items: item("ceph-secret", "secret.keyring"),
        ..Default::default()
    };
    vec![
        Volume { empty_dir: Some(EmptyDirVolumeSource::default()), ..named("settings") },
        Volume { config_map: Some(monitors), ..named("monitors") },
        Volume { secret: Some(key), ..named("key") },
    ]
}
