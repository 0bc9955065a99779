//! The Pod Security Standards, for the rules and for the admission policy. Source:
//! k8s.io/pod-security-admission, `policy`. `.ci/e2e cluster` compares them with a real API server.

use super::templates::containers;
use super::tree::Tree;
use super::yaml::Node;
use crate::language::design::PodSecurity;
use crate::support::base::Span;

pub const CAPABILITIES: &str = "securityContext.capabilities.add.*";
pub const HOST_PORTS: &str = "ports.*.hostPort";
pub const APPARMOR: &str = "container.apparmor.security.beta.kubernetes.io/";
const SYSCTLS: &str = "securityContext.sysctls.*.name";
const PROC_MOUNT: &str = "securityContext.procMount";

pub const BASELINE_CAPABILITIES: &str = "AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD \
    NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT";

pub const SAFE_SYSCTLS: &str = "kernel.shm_rmid_forced net.ipv4.ip_local_port_range \
    net.ipv4.ip_unprivileged_port_start net.ipv4.tcp_syncookies net.ipv4.ping_group_range \
    net.ipv4.ip_local_reserved_ports net.ipv4.tcp_keepalive_time net.ipv4.tcp_fin_timeout \
    net.ipv4.tcp_keepalive_intvl net.ipv4.tcp_keepalive_probes net.ipv4.tcp_rmem net.ipv4.tcp_wmem";

pub const SELINUX_TYPES: &str = "container_t container_init_t container_kvm_t container_engine_t";

const RESTRICTED_VOLUMES: &str = "name configMap csi downwardAPI emptyDir ephemeral \
    persistentVolumeClaim projected secret image";

/// The minor versions of Kubernetes that first allowed a value.
const LATER_VALUES: [(&str, u32); 5] = [
    ("container_engine_t", 31),
    ("net.ipv4.tcp_rmem", 32),
    ("net.ipv4.tcp_wmem", 32),
    ("net.ipv4.tcp_slow_start_after_idle", 37),
    ("net.ipv4.tcp_notsent_lowat", 37),
];

/// The parts of a pod that have a field.
#[derive(Clone, Copy)]
pub enum Owner {
    Spec,
    Containers,
    Both,
}

/// A field that can be unset, or have one of some values.
pub struct Field {
    pub owner: Owner,
    pub path: String,
    pub values: &'static str,
    /// The first minor version of Kubernetes that restricts the field.
    minor: u32,
}

pub fn fields(level: PodSecurity) -> Vec<Field> {
    use Owner::{Both, Containers, Spec};

    let capabilities = match level {
        PodSecurity::Privileged => return Vec::new(),
        PodSecurity::Baseline => BASELINE_CAPABILITIES,
        PodSecurity::Restricted => "NET_BIND_SERVICE",
    };

    let field = Field::new;
    let mut fields = vec![
        field(Spec, "hostNetwork", "false"),
        field(Spec, "hostPID", "false"),
        field(Spec, "hostIPC", "false"),
        field(Spec, SYSCTLS, SAFE_SYSCTLS),
        field(Containers, "securityContext.privileged", "false"),
        field(Containers, CAPABILITIES, capabilities),
        field(Containers, PROC_MOUNT, "Default"),
        field(Containers, HOST_PORTS, "0"),
        field(Both, "securityContext.windowsOptions.hostProcess", "false"),
        field(Both, "securityContext.appArmorProfile.type", "RuntimeDefault Localhost"),
        field(Both, "securityContext.seccompProfile.type", "RuntimeDefault Localhost"),
        field(Both, "securityContext.seLinuxOptions.type", SELINUX_TYPES),
        field(Both, "securityContext.seLinuxOptions.user", ""),
        field(Both, "securityContext.seLinuxOptions.role", ""),
    ];

    for handler in [
        "livenessProbe",
        "readinessProbe",
        "startupProbe",
        "lifecycle.postStart",
        "lifecycle.preStop",
    ] {
        for action in ["httpGet", "tcpSocket"] {
            fields.push(Field {
                minor: 34,
                ..field(Containers, &format!("{handler}.{action}.host"), "")
            });
        }
    }
    fields
}

fn is_among(words: &str, value: &str) -> bool {
    words.split(' ').any(|word| word == value)
}

impl Field {
    pub fn new(owner: Owner, path: &str, values: &'static str) -> Self {
        Self { owner, path: path.into(), values, minor: 0 }
    }

    fn values_in<'a, T: Tree>(&self, spec: &'a T) -> Vec<&'a T> {
        let owners = match self.owner {
            Owner::Spec => vec![spec],
            Owner::Containers => containers(spec),
            Owner::Both => [containers(spec), vec![spec]].concat(),
        };
        owners.into_iter().flat_map(|owner| owner.find(&self.path)).collect()
    }

    fn allows(&self, value: &str) -> bool {
        value.is_empty() || is_among(self.values, value)
    }

    /// The values that a minor version of Kubernetes allows.
    pub fn values_at(&self, minor: u32) -> Vec<&'static str> {
        let mut values = Vec::from_iter(self.values.split_whitespace());
        if self.path == SYSCTLS {
            for (value, first) in LATER_VALUES {
                if value.starts_with("net.") && first <= minor && !values.contains(&value) {
                    values.push(value);
                }
            }
        }
        values
    }

    pub fn offenders<'a, T: Tree>(&self, spec: &'a T) -> Vec<&'a T> {
        let mut all = self.values_in(spec);
        all.retain(|value| !self.allows(&value.scalar()));
        all
    }

    fn violations(&self, spec: &Node, minor: u32) -> Vec<Violation> {
        let mut found = Vec::new();
        for node in self.values_in(spec) {
            let value = node.scalar();
            let is_forbidden = match LATER_VALUES.iter().find(|(later, _)| *later == value) {
                Some((_, first)) => minor < *first,
                None => minor >= self.minor && !self.allows(&value),
            };
            if is_forbidden {
                found.push(Violation::new(self.describe(&value), node.span));
            }
        }
        found
    }

    fn describe(&self, value: &str) -> String {
        match (&*self.path, self.owner) {
            (SYSCTLS, _) => format!("sysctl `{value}`"),
            (HOST_PORTS, _) => "`hostPort`".into(),
            (flag, Owner::Spec) => format!("`{flag}`"),
            (path, _) => format!(
                "`{}: {value}`",
                path.trim_start_matches("securityContext.").trim_end_matches(".*")
            ),
        }
    }
}

/// A setting that the level `restricted` demands of every container.
#[derive(Clone, Copy, PartialEq)]
pub enum Demand {
    NoEscalation,
    NoCapabilities,
    NoRoot,
    Seccomp,
}

impl Demand {
    pub const ALL: [Self; 4] =
        [Self::NoEscalation, Self::NoCapabilities, Self::NoRoot, Self::Seccomp];

    pub fn name(self) -> &'static str {
        match self {
            Self::NoEscalation => "allowPrivilegeEscalation",
            Self::NoCapabilities => "capabilities.drop",
            Self::NoRoot => "runAsNonRoot",
            Self::Seccomp => "seccompProfile",
        }
    }

    pub fn is_met<T: Tree>(self, container: &T, spec: &T) -> bool {
        let either = |path, value| container.holds(path, value) || spec.holds(path, value);
        match self {
            Self::NoEscalation => {
                container.holds("securityContext.allowPrivilegeEscalation", "false")
            }
            Self::NoCapabilities => container.holds("securityContext.capabilities.drop.*", "ALL"),
            Self::NoRoot => {
                either("securityContext.runAsNonRoot", "true")
                    && root_setting(container, spec).is_none()
            }
            Self::Seccomp => [container, spec]
                .iter()
                .any(|owner| !owner.find("securityContext.seccompProfile").is_empty()),
        }
    }

    fn violation(self, container: &Node, spec: &Node) -> Violation {
        let setting = match self {
            Self::NoEscalation => "allowPrivilegeEscalation: false",
            Self::NoCapabilities => "capabilities.drop: [ALL]",
            Self::Seccomp => "seccompProfile.type: RuntimeDefault",
            Self::NoRoot => match root_setting(container, spec) {
                Some((name, value)) => {
                    return Violation::new(format!("`{name}: {}`", value.scalar()), value.span);
                }
                None => "runAsNonRoot: true",
            },
        };
        Violation::new(
            format!("a container without `{setting}`"),
            container.span_at("securityContext"),
        )
    }
}

/// The field with which a container or its pod asks for the root user.
fn root_setting<'a, T: Tree>(container: &'a T, spec: &'a T) -> Option<(&'a str, &'a T)> {
    let contexts = [container, spec].into_iter().filter_map(|owner| owner.field("securityContext"));
    contexts.flat_map(Tree::fields).find(|(name, value)| {
        matches!((*name, &*value.scalar()), ("runAsUser", "0") | ("runAsNonRoot", "false"))
    })
}

/// A forbidden setting.
pub struct Violation {
    pub setting: String,
    pub at: Span,
}

impl Violation {
    pub fn new(setting: impl Into<String>, at: Span) -> Self {
        Self { setting: setting.into(), at }
    }
}

/// The settings of a pod template that a level forbids in a minor version of Kubernetes.
pub fn violations(pod: &Node, level: PodSecurity, minor: u32) -> Vec<Violation> {
    if level == PodSecurity::Privileged {
        return Vec::new();
    }

    let Some(spec) = pod.field("spec") else { return Vec::new() };
    let is_restricted = level == PodSecurity::Restricted;
    let has_own_users = minor >= 35 && spec.holds("hostUsers", "false");

    let mut found = Vec::new();
    for field in fields(level) {
        if field.path != PROC_MOUNT || !has_own_users || is_restricted {
            found.extend(field.violations(spec, minor));
        }
    }
    found.extend(apparmor_annotations(pod));

    for (key, source) in spec.all("volumes.*").flat_map(|volume| volume.pairs()) {
        let kind = key.as_str();
        if !source.is_null()
            && (kind == "hostPath" || is_restricted && !is_among(RESTRICTED_VOLUMES, kind))
        {
            found.push(Violation::new(format!("a `{kind}` volume"), key.span));
        }
    }

    if !is_restricted {
        return found;
    }

    for container in containers(spec) {
        for demand in Demand::ALL {
            let is_exempt = if demand == Demand::NoRoot {
                has_own_users
            } else {
                spec.holds("os.name", "windows")
            };
            if !is_exempt && !demand.is_met(container, spec) {
                found.push(demand.violation(container, spec));
            }
        }
    }
    found
}

fn apparmor_annotations(pod: &Node) -> Vec<Violation> {
    let mut found = Vec::new();
    for (key, value) in pod.find("metadata.annotations").into_iter().flat_map(Tree::fields) {
        let profile = value.as_str();
        let is_confined =
            ["", "runtime/default"].contains(&profile) || profile.starts_with("localhost/");
        if key.starts_with(APPARMOR) && !is_confined {
            found.push(Violation {
                setting: format!("the AppArmor profile `{profile}`"),
                at: value.span,
            });
        }
    }
    found
}

/// The first sysctl that a kubelet refuses unless it is in `allowedUnsafeSysctls`.
pub fn unsafe_sysctl(spec: &Node, minor: u32) -> Option<Violation> {
    let field = Field::new(Owner::Spec, SYSCTLS, SAFE_SYSCTLS);

    // Unlike the admission, the kubelet also accepts slashes.
    let has_slashes = |at| {
        spec.all(SYSCTLS).any(|name| {
            name.span == at
                && name.as_str().contains('/')
                && field.allows(&name.as_str().replace('/', "."))
        })
    };
    field.violations(spec, minor).into_iter().find(|found| !has_slashes(found.at))
}
