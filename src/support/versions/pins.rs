//! The pinned versions whose change drains or reboots a node. A lock file records them, so that
//! they do not follow the release of `aic`.

use crate::support::base::version::Version;

/// A program whose version a lock file records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pin {
    /// The patch release of Kubernetes.
    Kubernetes,
    /// The containerd of kubeadm hosts.
    Containerd,
    /// The runc of kubeadm hosts.
    Runc,
    /// The GPU driver. Each pool has its own entry.
    GpuDriver,
    /// The image that prepares a node for NVIDIA's driver.
    DriverManager,
    /// The image of the GDRCopy kernel module.
    Gdrcopy,
    /// The image of the GPUDirect Storage kernel module.
    Gds,
    /// The DOCA driver, which the Network Operator installs.
    NicDriver,
}

impl Pin {
    /// All pins, in the order of a lock file.
    pub const ALL: [Self; 8] = [
        Self::Kubernetes,
        Self::Containerd,
        Self::Runc,
        Self::GpuDriver,
        Self::DriverManager,
        Self::Gdrcopy,
        Self::Gds,
        Self::NicDriver,
    ];

    /// The name in lock files, in `plan.json` and on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Kubernetes => "kubernetes",
            Self::Containerd => "containerd",
            Self::Runc => "runc",
            Self::GpuDriver => "gpu-driver",
            Self::DriverManager => "driver-manager",
            Self::Gdrcopy => "gdrcopy",
            Self::Gds => "gds",
            Self::NicDriver => "nic-driver",
        }
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|pin| pin.name() == name)
    }

    /// Reads a version as this program writes it. The text becomes a part of commands, URLs and
    /// image tags, so nothing else is accepted.
    pub(crate) fn parse(self, text: &str) -> Option<Version> {
        let is_plain = text.chars().all(|c| c.is_ascii_alphanumeric() || c == '.' || c == '-');
        let (prefix, fewest_numbers) = match self {
            Self::Kubernetes | Self::Containerd | Self::Runc | Self::Gds => ("", 3),
            // AMD's driver has versions such as 7.0.
            Self::GpuDriver => ("", 2),
            Self::DriverManager => ("v", 3),
            Self::Gdrcopy => ("v", 2),
            Self::NicDriver => ("doca", 3),
        };

        let version = text.strip_prefix(prefix)?;
        let numbers = version.split('-').next()?;
        let is_complete = numbers.split('.').count() >= fewest_numbers;
        if !is_plain || !is_complete || version.starts_with('v') {
            return None;
        }
        Version::parse(version)
    }

    /// Whether `version` precedes `other`. A text that is no version has no order.
    pub(crate) fn is_before(self, version: &str, other: &str) -> bool {
        self.parse(version).zip(self.parse(other)).is_some_and(|(version, other)| version < other)
    }

    /// The newest security fix that a raise from `locked` to `update` brings.
    pub(crate) fn security_fix(self, locked: &str, update: &str) -> Option<&'static SecurityFix> {
        SECURITY_FIXES.iter().rfind(|fix| {
            fix.pin == self
                && self.is_before(locked, fix.version)
                && !self.is_before(update, fix.version)
        })
    }
}

/// A release of a pinned program that fixes a vulnerability.
pub(crate) struct SecurityFix {
    pin: Pin,
    pub version: &'static str,
    pub advisories: &'static str,
}

/// Sorted by version within each pin. Kubernetes and NVIDIA's driver need one row for each minor
/// version or branch. Sources: containerd/containerd, releases/; opencontainers/runc, CHANGELOG.md.
const SECURITY_FIXES: &[SecurityFix] = &[
    SecurityFix {
        pin: Pin::Containerd,
        version: "2.3.9",
        advisories: "CVE-2026-53490, CVE-2026-156993 and CVE-2026-156994",
    },
    SecurityFix {
        pin: Pin::Runc,
        version: "1.5.4",
        advisories: "CVE-2026-151720 and CVE-2026-135844",
    },
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_complete_and_plain_versions_are_read() {
        assert!(Pin::Kubernetes.parse("1.37.0-rc.1").is_some());
        assert!(Pin::NicDriver.is_before("doca3.4.0-26.04-0.8.6.0-0", "doca3.6.1-26.10-016000-0"));
        for text in ["1.36", "v1.36.4", "1.36.4-$(id)", "1.36.4+k3s1", "latest", ""] {
            assert!(Pin::Kubernetes.parse(text).is_none(), "{text}");
        }
    }

    #[test]
    fn a_fix_counts_only_if_the_update_brings_it() {
        assert!(Pin::Runc.security_fix("1.4.3", "1.5.4").is_some());
        assert!(Pin::Runc.security_fix("1.4.3", "1.5.3").is_none());
        assert!(Pin::Runc.security_fix("1.5.4", "1.5.5").is_none());
    }
}
