//! Supported Kubernetes versions and their features.

/// A minor version of Kubernetes.
#[derive(Debug)]
pub struct Kubernetes {
    /// The minor version, such as `1.36`.
    pub minor: &'static str,
    /// The latest known patch version.
    pub patch: &'static str,
}

/// The supported Kubernetes minor versions.
pub const KUBERNETES: &[Kubernetes] = &[
    Kubernetes { minor: "1.33", patch: "1.33.13" },
    Kubernetes { minor: "1.34", patch: "1.34.13" },
    Kubernetes { minor: "1.35", patch: "1.35.12" },
    Kubernetes { minor: "1.36", patch: "1.36.8" },
    Kubernetes { minor: "1.37", patch: "1.37.4" },
    Kubernetes { minor: "1.38", patch: "1.38.0" },
];

/// The day on which a minor version got its last fixes, if that was before this release of aic.
/// Source: kubernetes.io/releases.
pub(crate) fn end_of_life(version: &str) -> Option<&'static str> {
    match minor(version)? {
        33 => Some("2026-06-28"),
        34 => Some("2026-10-27"),
        _ => None,
    }
}

/// Whether only kubeadm and Talos are known to have this minor version. Sources: the tags of k3s
/// and RKE2, which are still release candidates; Talos 1.15.0, `DefaultKubernetesVersion`.
pub(crate) fn awaits_distributions(version: &str) -> bool {
    minor(version) == Some(38)
}

/// Looks up the supported minor version for a string such as `1.36` or `1.36.4`.
pub fn kubernetes(version: &str) -> Option<&'static Kubernetes> {
    let version = version.trim_start_matches('v');
    KUBERNETES.iter().find(|k| {
        version == k.minor
            || version.strip_prefix(k.minor).is_some_and(|rest| rest.starts_with('.'))
    })
}

/// Returns the full Kubernetes version to use in the bundle.
pub fn kubernetes_patch(version: &str) -> String {
    let version = version.trim_start_matches('v').split('+').next().unwrap_or_default();
    match kubernetes(version) {
        Some(k) if version == k.minor => format!("v{}", k.patch),
        None if is_newer_than_known(version) && version.split('.').count() == 2 => {
            format!("v{version}.0")
        }
        _ => format!("v{version}"),
    }
}

/// Whether a version has the form of a release, such as `1.36`, `1.36.4` or `1.37.0-rc.1`.
pub(crate) fn is_release(version: &str) -> bool {
    let numbers = version.split(['-', '+']).next().unwrap_or_default();
    let is_number = |text: &str| text.parse::<u32>().is_ok_and(|n| n.to_string() == text);

    let parts = Vec::from_iter(numbers.trim_start_matches('v').split('.'));
    matches!(parts.len(), 2 | 3) && parts.into_iter().all(is_number)
}

/// The supported Kubernetes version that is nearest to a minor number.
pub(crate) fn nearest_kubernetes(wanted: u32) -> &'static str {
    let distance = |known: &&Kubernetes| minor(known.minor).unwrap_or(0).abs_diff(wanted);
    KUBERNETES.iter().min_by_key(distance).map_or("", |known| known.minor)
}

/// The minor number of `1.36` or `v1.36.4`.
pub fn minor(version: &str) -> Option<u32> {
    version.trim_start_matches('v').split('.').nth(1)?.parse().ok()
}

/// A Kubernetes feature that a design or bundle may use, but that some supported versions lack.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Feature {
    /// Dynamic Resource Allocation (`resource.k8s.io/v1`) without a feature gate. Source:
    /// kubernetes.io, Dynamic Resource Allocation, "Feature state: stable [1.34]".
    Claims,
    /// The kubelet's PodResources `Get` API without a feature gate. Kata Containers uses it to find
    /// the GPUs to pass through to a VM. Source: docs.nvidia.com, "Confidential Containers",
    /// prerequisites.
    PodResourcesGet,
    /// Image volumes, enabled by default. Source: kubernetes.io, "Use an Image Volume With a Pod",
    /// feature state in 1.35.
    ImageVolumes,
    /// The CPU manager's `strict-cpu-reservation` option. Source: kubernetes.dev, KEP-4540, "Stable
    /// v1.35".
    StrictCpuReservation,
    /// MutatingAdmissionPolicy in `admissionregistration.k8s.io/v1`. Source: the OpenAPI document
    /// of Kubernetes 1.36.
    MutatingPolicies,
}

impl Feature {
    /// Returns the first minor version in which the feature is generally available.
    pub const fn since(self) -> u32 {
        match self {
            Self::Claims | Self::PodResourcesGet => 34,
            Self::ImageVolumes | Self::StrictCpuReservation => 35,
            Self::MutatingPolicies => 36,
        }
    }

    /// Whether a version such as `1.36` or `1.36.4` has the feature. Returns `true` for an invalid
    /// version, which another rule reports.
    pub fn is_in(self, version: &str) -> bool {
        minor(version).is_none_or(|minor| minor >= self.since())
    }
}

/// Whether this is a release of Kubernetes 1 after all of [`KUBERNETES`].
pub(crate) fn is_newer_than_known(version: &str) -> bool {
    let Some(version) = crate::support::base::version::Version::parse(version) else {
        return false;
    };
    version.major() == 1
        && KUBERNETES.iter().all(|known| minor(known.minor) < Some(version.minor()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn minors_lower_to_patches() {
        assert_eq!(kubernetes_patch("1.36"), "v1.36.8");
        assert_eq!(kubernetes_patch("1.36.2"), "v1.36.2");
        assert!(kubernetes("1.32").is_none() && kubernetes("1.360").is_none());
        assert!(Feature::Claims.is_in("1.34.2") && !Feature::Claims.is_in("v1.33"));
    }
}
