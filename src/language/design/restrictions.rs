//! What the members of a queue may do, beyond their quota.

use super::{Access, Addition, Cluster, Design, Queue, Volume};
use crate::support::base::compact::set_of;

impl Design {
    /// Whether the bundle gives people a Role, or a way to log in.
    pub(crate) fn has_users(&self) -> bool {
        self.cluster.login.is_some() || !self.queues.is_empty() && self.adds(Addition::UserAccess)
    }

    /// Whether the admission policy restricts the jobs that users submit to queues.
    pub(crate) fn restricts_users(&self) -> bool {
        self.has_users() || self.queues.iter().any(|queue| queue.time_limit.is_some())
    }

    /// The prefix of the users and groups in the identity provider's tokens.
    pub(crate) fn provider_prefix(&self) -> &'static str {
        self.cluster.issuer().map_or("", |_| Cluster::OIDC_PREFIX)
    }

    /// Whether an administrator can give out certificates for a queue.
    pub(crate) fn has_certificates(&self) -> bool {
        self.cluster.login.is_some() || self.adds(Addition::UserAccess)
    }

    /// The prefixes with which the groups `QUEUE` and `QUEUE-admins` get access. The certificates
    /// of `login.sh` have no prefix.
    pub(crate) fn default_group_prefixes(&self, queue: &Queue) -> Vec<&'static str> {
        let is_replaced = !queue.groups.is_empty();
        if is_replaced {
            return if self.has_certificates() { vec![""] } else { Vec::new() };
        }

        let mut prefixes = vec!["", self.provider_prefix()];
        prefixes.dedup();
        prefixes
    }

    /// The volumes that have a PVC in a namespace.
    pub(crate) fn claims_in<'a>(&'a self, namespace: &'a str) -> impl Iterator<Item = &'a Volume> {
        let workloads = self.workloads.iter().filter(|other| other.namespace == namespace);
        let mounted = set_of(workloads.flat_map(|it| &it.mounts).map(|mount| mount.volume));

        let volumes =
            self.volumes.with_ids().filter(|(_, volume)| volume.sound && !volume.per_host);
        let claimed = volumes.filter(move |(id, volume)| {
            volume.namespaces.iter().any(|name| name == namespace) || mounted.contains(id)
        });
        claimed.map(|(_, volume)| volume)
    }

    pub(crate) fn has_read_only_volumes(&self) -> bool {
        self.volumes.iter().any(|volume| volume.access == Access::ReadOnlyMany)
    }

    /// The PVCs of a namespace that the admission policy keeps read-only. Neither the access mode
    /// nor `readOnly` in a PersistentVolume stops a writer: the kubelet reads only the pod's flag.
    pub(crate) fn guarded_claims<'a>(&'a self, namespace: &'a str) -> Vec<&'a str> {
        let is_guarded = self.has_read_only_volumes()
            && !self.is_foreign_namespace(namespace)
            && self.has_queue_in(namespace)
            && self.restricts_users();
        if !is_guarded {
            return Vec::new();
        }

        let mut claims = Vec::new();
        for volume in self.claims_in(namespace) {
            if volume.access == Access::ReadOnlyMany {
                claims.push(self.existing_claim(volume).unwrap_or(&volume.name));
            }
        }
        claims
    }
}
