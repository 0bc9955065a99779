//! Decides what the bundle may do to a namespace.

use super::Input;

/// Whether the namespace already exists and may contain unrelated pods.
pub fn namespace_exists(input: &Input, name: &str) -> bool {
    input.design().cluster.has_namespace(name)
}

/// Whether the bundle generates the Namespace only for queues and workloads, and can label it.
pub(super) fn is_tenant_only(input: &Input, name: &str) -> bool {
    let mut releases = input.compilation.addons.releases.iter();
    !namespace_exists(input, name)
        && !releases.any(|release| release.namespace() == name)
        && ![input.design().cluster.monitoring(), "kube-system"].contains(&name)
}
