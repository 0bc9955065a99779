//! The table of everything that a bundle adds although the design does not ask for it.
//!
//! An addition is generated if `extras` allows it, or if the design states something that needs it.
//! Whatever is not in this table is stated or needed. tests/EVIDENCE.md lists both kinds.

use super::{Cluster, Component, Design, Extra, PodSecurity, Word as _, Workload};
use crate::support::versions::PROMETHEUS;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Addition {
    /// NetworkPolicies that deny what the design does not list, for a whole namespace.
    Isolation,

    /// The Pod Security labels of a workload's namespace.
    SecurityLevel,
    /// Dropped capabilities, a seccomp profile and no privilege escalation.
    HardenedPods,
    /// A ServiceAccount for each workload, and no token in its pods.
    OwnAccounts,
    /// No variables for the Services of the namespace.
    HiddenServiceLinks,

    /// The default request and limit for ephemeral storage, and the default size of `/dev/shm`.
    DiskLimits,
    /// The ResourceQuotas other than those for a queue's GPUs.
    Quotas,

    PodPriorities,
    /// Kueue's WorkloadPriorityClasses, and the labels that name them.
    JobPriorities,

    /// Prometheus, the exporters and their monitors.
    Metrics,
    /// Alert rules, dashboards, and the monitors that no autoscaler needs.
    Alerts,

    /// The variables of NCCL and Gloo without which a job also runs.
    Variables,
    /// The default spread, disruption budget and shutdown delay of a server.
    Availability,
    /// The annotation with which Kueue deletes a job's pod on a dead host.
    ReleasedPods,
    /// The affinity that gathers small servers on few hosts, in a pool whose pods fit without it.
    Packing,
    /// Values that Kubernetes defaults to, the pods' source annotation, and comments about them.
    WrittenDefaults,

    /// `acceptance/`.
    AcceptanceTests,

    /// The Roles of a queue's users, their policy for Secrets, and the login script.
    UserAccess,
    UserPages,
    /// The taint of a host with a failed GPU.
    GpuHealth,
}

impl Addition {
    fn extra(self) -> Extra {
        match self {
            Self::Isolation => Extra::NetworkPolicies,
            Self::SecurityLevel
            | Self::HardenedPods
            | Self::OwnAccounts
            | Self::HiddenServiceLinks => Extra::Hardening,
            Self::DiskLimits | Self::Quotas => Extra::Limits,
            Self::PodPriorities | Self::JobPriorities => Extra::Priorities,
            Self::Metrics | Self::Alerts => Extra::Monitoring,
            Self::Variables
            | Self::Availability
            | Self::ReleasedPods
            | Self::Packing
            | Self::WrittenDefaults => Extra::Tuning,
            Self::AcceptanceTests => Extra::Acceptance,
            Self::UserAccess | Self::UserPages => Extra::Users,
            Self::GpuHealth => Extra::Health,
        }
    }

    /// Whether the design states something that does not work without the addition.
    fn is_needed(self, design: &Design) -> bool {
        let cluster = &design.cluster;
        let is_stated = |field| cluster.at.set(field).is_some();
        let mut queues = design.queues.iter();

        match self {
            Self::SecurityLevel => is_stated("security.pod_security"),
            Self::HardenedPods => cluster.pod_security == PodSecurity::Restricted,
            Self::JobPriorities => {
                design.uses_priorities() || queues.any(|queue| queue.priority != 0)
            }
            Self::Metrics => {
                Self::Alerts.is_needed(design)
                    || design.workloads.iter().any(|workload| !workload.autoscale().is_empty())
            }
            Self::Alerts => {
                // Values for the chart ask for it, unless `extras` decides.
                let has_values = cluster.extras.is_none()
                    && design.addons.iter().any(|it| it.enabled && it.name == PROMETHEUS.name);

                is_stated("observability")
                    || has_values
                    || cluster.alerts.is_some()
                    || design.storages.iter().any(|storage| storage.holds_metrics)
            }
            Self::UserAccess => {
                cluster.login.is_some()
                    || queues.any(|queue| !queue.groups.is_empty() || !queue.users.is_empty())
            }
            _ => false,
        }
    }
}

impl Extra {
    /// What the extra adds, for a message.
    pub(crate) fn summary(self) -> &'static str {
        match self {
            Self::NetworkPolicies => "NetworkPolicies that deny unlisted traffic",
            Self::Hardening => "Pod Security levels, ServiceAccounts and dropped capabilities",
            Self::Limits => "ResourceQuotas, and limits for each pod's disk and shared memory",
            Self::Priorities => "PriorityClasses",
            Self::Monitoring => "Prometheus, alert rules and dashboards",
            Self::Tuning => "NCCL variables, disruption budgets and spread constraints",
            Self::Acceptance => "acceptance tests",
            Self::Health => "a taint for each host with a failed GPU",
            Self::Users => "Roles and pages for the users of queues",
        }
    }

    /// Whether pods or users can do more without it.
    pub(crate) fn is_protective(self) -> bool {
        matches!(self, Self::NetworkPolicies | Self::Hardening | Self::Limits)
    }
}

impl Cluster {
    /// Whether `extras` lists the extra, or else whether it is a default.
    fn has_extra(&self, extra: Extra) -> bool {
        if let Some(stated) = &self.extras {
            return stated.contains(&extra);
        }

        match extra {
            // These concern only the bundle's own pods and namespaces.
            Extra::NetworkPolicies | Extra::Hardening | Extra::Limits | Extra::Tuning => true,
            // These act on the whole cluster, or grant access to it.
            Extra::Priorities | Extra::Acceptance | Extra::Users => {
                self.supplier(Component::Kubernetes).is_bundle()
            }
            Extra::Health => self.supports_health(),
            Extra::Monitoring => false,
        }
    }

    /// The stated extras, or else the default ones.
    pub(crate) fn allowed_extras(&self) -> Vec<Extra> {
        Extra::ALL.iter().copied().filter(|extra| self.has_extra(*extra)).collect()
    }

    pub(super) fn allows(&self, addition: Addition) -> bool {
        let is_cluster_wide = matches!(
            addition,
            Addition::PodPriorities | Addition::JobPriorities | Addition::AcceptanceTests
        );
        let installs_prometheus = matches!(addition, Addition::Metrics | Addition::Alerts)
            && self.supplier(Component::Prometheus).is_bundle();
        if self.is_of_tenant() && (is_cluster_wide || installs_prometheus) {
            return false;
        }

        self.has_extra(addition.extra())
    }
}

impl Design {
    /// Whether the bundle has an addition, wherever it applies.
    pub(crate) fn adds(&self, addition: Addition) -> bool {
        self.cluster.allows(addition) || addition.is_needed(self)
    }

    /// The allowed extras, without those that this kind of cluster never gets.
    pub(crate) fn available_extras(&self) -> Vec<Extra> {
        let mut extras = self.cluster.allowed_extras();
        extras.retain(|extra| match extra {
            Extra::Health => self.cluster.supports_health(),
            Extra::Priorities => self.cluster.allows(Addition::PodPriorities),
            Extra::Acceptance => self.cluster.allows(Addition::AcceptanceTests),
            Extra::Monitoring => self.cluster.allows(Addition::Metrics),
            _ => true,
        });
        extras
    }

    /// Whether the namespace of a queue has a protective addition. A Role needs all of them,
    /// because it lets people into the namespace whom the administrator does not trust.
    pub(crate) fn adds_to_queues(&self, addition: Addition) -> bool {
        self.adds(addition) || self.adds(Addition::UserAccess)
    }

    /// Whether a queue is a guest in the namespace, and `extras` does not ask for NetworkPolicies.
    /// Their allow rules would add to those of the owner.
    pub(crate) fn has_only_stated_policies(&self, namespace: &str) -> bool {
        self.cluster.extras.is_none()
            && self.has_queue_in(namespace)
            && self.is_left_to_owner(namespace)
    }

    /// Whether etcd and the CNI serve their metrics. An autoscaler must not restart them for that.
    pub(crate) fn monitors_platform(&self) -> bool {
        self.cluster.observability && self.adds(Addition::Alerts)
    }

    /// Whether the bundle puts alert rules and dashboards into the namespace of Prometheus.
    pub(crate) fn has_alert_rules(&self) -> bool {
        let cluster = &self.cluster;
        cluster.observability
            && self.adds(Addition::Alerts)
            && cluster.may_write_to(cluster.monitoring())
    }

    /// Some programs take a Service's variable, such as `VLLM_PORT`, for their own setting.
    pub(crate) fn hides_service_links(&self, workload: &Workload) -> bool {
        if let Some(stated) = workload.pod_field("enableServiceLinks") {
            return *stated == false;
        }

        let mut words =
            [&workload.image].into_iter().chain(&workload.command).chain(&workload.args);
        self.adds(Addition::HiddenServiceLinks)
            || workload.inference().is_some()
            || words.any(|word| PORT_READERS.iter().any(|program| word.contains(program)))
    }
}

/// The programs that read `NAME_PORT` as a number.
pub(crate) const PORT_READERS: [&str; 3] = ["vllm", "sglang", "jupyter"];
