//! Impact of changes to the identity and version of a Helm release.

use super::{Fact, Impact};

const HELM: &str = "https://helm.sh/docs/helm/helm_upgrade/";

const fn fact(impact: Impact, why: &'static str) -> Fact {
    Fact::new(&[], "", impact, why, HELM)
}

pub static IDENTITY: &Fact = &fact(
    Impact::Rebuild,
    "another chart or namespace does not take over the objects and volumes of the release",
);
pub static UPGRADE: &Fact = &fact(Impact::RollingRestart, "the installer upgrades the release");
/// The change of its version, if there is one, has a fact of its own.
pub static STAYS: &Fact = &fact(Impact::None, "the add-on stays, and gets its new settings");
pub static DOWNGRADE: &Fact =
    &fact(Impact::Unknown, "an older version may not read the data of the newer one");
pub static UNORDERED: &Fact =
    &fact(Impact::Unknown, "aic cannot tell whether this version is older or newer");
pub static SKIPPED: &Fact =
    &fact(Impact::Rebuild, "this add-on must be upgraded one minor version at a time");
pub static NETWORK_OPERATOR_SKIPPED: &Fact = &fact(
    Impact::Rebuild,
    "NVIDIA supports no upgrade that skips a release; first roll out `@allow(addon-override, \
    \"upgrade\") addon network_operator { version = \"26.7.1\" }`, and then remove that line",
);
pub static REMOVED: &Fact = &fact(Impact::Unknown, "uninstalling a release can delete its data");
pub static DRIVER_REMOVED: &Fact =
    &fact(Impact::Rebuild, "pods cannot mount the volumes of this driver without it");
