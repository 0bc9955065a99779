//! Tells the reader of a planned value that a patch changes an object behind it.

use crate::generate::lower::settings::Settings;
use crate::support::base::escape::code;
use crate::support::base::names::some_of;

/// Each entry is a part of the name of a kind.
pub(super) const STORES: &[&str] = &["StorageClass", "Ceph"];
pub(super) const STORAGE: &[&str] = &["StorageClass", "Ceph", "PersistentVolume"];
pub(super) const NETWORK: &[&str] =
    &["Network", "IPPool", "CIDRPool", "Gateway", "Route", "Ingress"];
pub(super) const SERVERS_AND_NAMES: &[&str] =
    &["StorageClass", "PersistentVolume", "Gateway", "Route", "Ingress"];

/// A paragraph, or nothing if no patch changes an object of these kinds.
pub(super) fn note(settings: &Settings, kinds: &[&str], values: &str) -> String {
    let mut objects = Vec::new();
    for [kind, _, name] in &settings.reconfigured {
        let title = format!("{kind} {}", code(name));
        if kinds.iter().any(|part| kind.contains(part)) && !objects.contains(&title) {
            objects.push(title);
        }
    }
    if objects.is_empty() {
        return String::new();
    }

    format!(
        "\n**{values} follow the design, and are not checked against the patches** of {}.\n",
        some_of(&objects)
    )
}
