//! Reads how many pods of a server may be missing or extra, in a drain and in an update.

use super::tree::Tree;

/// A number of pods, or a percentage of all of them.
#[derive(Clone, Copy, Debug)]
enum PodCount {
    Pods(i64),
    Percent(i64),
}

impl PodCount {
    /// `None` for a placeholder, or anything else that the API server refuses.
    fn read(value: &impl Tree) -> Option<Self> {
        let text = value.scalar();
        match text.strip_suffix('%') {
            Some(percent) => Some(Self::Percent(percent.parse::<i32>().ok()?.into())),
            None => Some(Self::Pods(text.parse::<i32>().ok()?.into())),
        }
    }

    fn rounded_down(self, total: i64) -> i64 {
        match self {
            Self::Pods(pods) => pods,
            Self::Percent(percent) => percent.saturating_mul(total) / 100,
        }
    }

    fn rounded_up(self, total: i64) -> i64 {
        match self {
            Self::Pods(pods) => pods,
            Self::Percent(percent) => percent.saturating_mul(total).saturating_add(99) / 100,
        }
    }
}

/// The limit of a PodDisruptionBudget.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Budget {
    /// The field of `spec` that states it.
    pub field: &'static str,
    count: PodCount,
}

impl Budget {
    const MINIMUM: &str = "minAvailable";
    const MAXIMUM: &str = "maxUnavailable";

    /// `None` if the object states no limit that we can read.
    pub fn read(object: &impl Tree) -> Option<Self> {
        let spec = object.field("spec")?;
        let field = if spec.field(Self::MINIMUM).is_some() { Self::MINIMUM } else { Self::MAXIMUM };
        Some(Self { field, count: PodCount::read(spec.field(field)?)? })
    }

    /// How many of the pods may be evicted at once. Kubernetes rounds both percentages up.
    pub fn allowed_evictions(self, pods: i64) -> i64 {
        let count = self.count.rounded_up(pods);
        if self.field == Self::MINIMUM { (pods - count).max(0) } else { count }
    }
}

/// What happens to a server's pods in an update.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Update {
    /// All old pods stop before a new pod is ready.
    StopsAll,
    /// An old pod stops only when an extra pod is ready.
    NeedsSurge,
    Rolls,
}

/// The update strategy of a Deployment, a StatefulSet or a LeaderWorkerSet, for its replicas.
pub(crate) struct Strategy {
    /// The pods that start before any old pod stops.
    pub surge: i64,
    unavailable: i64,
    replicas: i64,
    is_deployment: bool,
}

impl Strategy {
    /// `None` if a limit is a placeholder.
    pub fn read(object: &impl Tree, replicas: i64) -> Option<Self> {
        let is_deployment = object.string_of("kind") == "Deployment";
        if is_deployment && object.holds("spec.strategy.type", "Recreate") {
            return Some(Self { surge: 0, unavailable: replicas, replicas, is_deployment });
        }

        let (path, default_surge, default_unavailable) = if is_deployment {
            ("spec.strategy.rollingUpdate", PodCount::Percent(25), PodCount::Percent(25))
        } else {
            (
                "spec.rolloutStrategy.rollingUpdateConfiguration",
                PodCount::Pods(0),
                PodCount::Pods(1),
            )
        };
        let limit = |field: &str, default| match object.find(&format!("{path}.{field}")).pop() {
            Some(stated) => PodCount::read(stated),
            None => Some(default),
        };

        Some(Self {
            surge: limit("maxSurge", default_surge)?.rounded_up(replicas),
            unavailable: limit("maxUnavailable", default_unavailable)?.rounded_down(replicas),
            replicas,
            is_deployment,
        })
    }

    pub fn update(&self) -> Update {
        // Without a surge, the controller stops at least one pod.
        let stopped = if self.surge == 0 { self.unavailable.max(1) } else { self.unavailable };

        if self.replicas == 0 {
            Update::Rolls
        } else if stopped == 0 {
            Update::NeedsSurge
        } else if stopped < self.replicas || self.surge > 0 && !self.is_deployment {
            Update::Rolls
        } else {
            Update::StopsAll
        }
    }
}
