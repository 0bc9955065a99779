//! The parts of pods that workloads and agents share.

use k8s_openapi::api::core::v1::{
    Capabilities, Container, HostPathVolumeSource, SeccompProfile, SecurityContext, Volume,
    VolumeMount,
};

use super::strings;

/// A hostPath volume. `kind` is the hostPath type, such as `DirectoryOrCreate`.
pub fn host_path_volume(name: &str, path: &str, kind: Option<&str>) -> Volume {
    let source = HostPathVolumeSource { path: path.to_owned(), type_: kind.map(str::to_owned) };
    Volume { name: name.to_owned(), host_path: Some(source), ..Default::default() }
}

/// Mounts `volume` at `path` in a container.
pub fn mount(volume: &str, path: &str) -> VolumeMount {
    VolumeMount { name: volume.to_owned(), mount_path: path.to_owned(), ..Default::default() }
}

/// A container that meets every Pod Security level.
pub fn unprivileged(name: &str, image: &str) -> Container {
    let security_context = Some(SecurityContext {
        allow_privilege_escalation: Some(false),
        run_as_non_root: Some(true),
        capabilities: Some(Capabilities { drop: Some(strings(["ALL"])), add: None }),
        seccomp_profile: Some(SeccompProfile {
            type_: "RuntimeDefault".into(),
            localhost_profile: None,
        }),
        ..Default::default()
    });
    Container {
        name: name.into(),
        image: Some(image.into()),
        security_context,
        ..Default::default()
    }
}
