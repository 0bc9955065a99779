//! What the administrator of a file server must allow, as prerequisites in `install/README.md`.

use std::collections::BTreeSet;
use std::net::IpAddr;

use ipnet::IpNet;

use crate::generate::Compilation;
use crate::language::design::drivers::{NFS_VOLUMES, NewVolume};
use crate::language::design::{
    Access, Design, HostId, Storage, StorageKind, Volume, VolumeId, split_server,
};
use crate::support::base::compact::{IntoSet as _, set_of};
use crate::support::base::escape::code;

/// A line of `/etc/exports` with more clients is no longer readable.
const MOST_CLIENTS: usize = 16;

fn volumes<'a>(
    design: &'a Design,
    storage: &'a Storage,
) -> impl Iterator<Item = (VolumeId, &'a Volume)> {
    design
        .volumes
        .with_ids()
        .filter(|(_, volume)| design.storages[volume.storage].name == storage.name)
}

/// The least access that the design needs.
fn options(design: &Design, storage: &Storage) -> &'static str {
    if !design.has_only_existing_data(storage) {
        return "rw,no_root_squash";
    }

    let mounts = |id| design.workloads_mounting(id).flat_map(|workload| &workload.mounts);
    let is_written = volumes(design, storage).any(|(id, volume)| {
        !volume.namespaces.is_empty() && volume.access != Access::ReadOnlyMany
            || mounts(id).any(|mount| mount.volume == id && design.is_writable(mount))
    });
    if is_written { "rw" } else { "ro" }
}

/// The nodes that can mount the storage. A driver's controller and a user's pod can run anywhere.
fn clients(design: &Design, storage: &Storage) -> BTreeSet<HostId> {
    let is_known = design.has_only_existing_data(storage)
        && volumes(design, storage).all(|(_, volume)| volume.namespaces.is_empty());
    let exported = set_of(volumes(design, storage).map(|(id, _)| id));
    let users = design.workloads.iter().filter(|workload| {
        let mut mounted = workload
            .mounts
            .iter()
            .flat_map(|mount| [Some(mount.volume), design.volumes[mount.volume].filled_from]);
        mounted.any(|id| id.is_some_and(|id| exported.contains(&id)))
    });
    let used = set_of(users.filter_map(|workload| design.pool_of(workload)));

    let pools =
        design.pools.with_ids().filter(|(id, _)| !is_known || used.is_empty() || used.contains(id));
    pools.flat_map(|(_, pool)| pool.hosts.iter().copied()).into_set()
}

/// The address from which each client mounts the storage, if the plan knows it.
fn addresses(c: &Compilation, storage: &Storage) -> impl Iterator<Item = Option<IpAddr>> {
    let network = c.design.storage_network(storage);
    clients(&c.design, storage).into_iter().map(move |node| {
        let direct = network.and_then(|network| c.topology.address_on(node, network));
        direct.map(|assigned| assigned.address).or_else(|| c.topology.node_address(&c.design, node))
    })
}

/// The export as a value, which a rollout compares.
pub(crate) fn nfs_value(c: &Compilation, storage: &Storage) -> Option<String> {
    let StorageKind::Nfs(server) = &storage.kind else { return None };
    let clients = Vec::from_iter(addresses(c, storage).flatten().map(IpNet::from));
    let ranges = Vec::from_iter(IpNet::aggregate(&clients).iter().map(IpNet::to_string));

    Some(format!("{} {}({})", server.server, ranges.join(","), options(&c.design, storage)))
}

/// The export of an NFS server. The playbooks do not configure it, even on a host of the design.
pub(crate) fn nfs_export(c: &Compilation, storage: &Storage) -> Option<String> {
    let design = &c.design;
    let StorageKind::Nfs(server) = &storage.kind else { return None };
    let (host, path) = split_server(&server.server);
    let options = options(design, storage);
    let Some(id) = c.topology.host_of_server(design, storage) else {
        let access = if options == "ro" { " read-only" } else { "" };
        return Some(format!(
            "The NFS server {}, which exports {}{access} to the nodes",
            code(host),
            code(&format!("/{path}"))
        ));
    };

    let entry = |client: String| format!("{client}({options},no_subtree_check)");
    let addresses: Option<Vec<String>> =
        addresses(c, storage).map(|address| Some(address?.to_string())).collect();
    let line = match addresses.filter(|all| all.len() <= MOST_CLIENTS) {
        Some(all) => {
            code(&format!("/{path} {}", Vec::from_iter(all.into_iter().map(entry)).join(" ")))
        }
        None => {
            code(&format!("/{path} {}", entry("ADDRESS".into())))
                + ", for the address of each node,"
        }
    };
    Some(format!(
        "An NFS server on host `{}`, which the playbooks do not set up. Give the host the address \
        `{host}`, install an NFS server, allow TCP port 2049, create the directory, and add \
        {line} to `/etc/exports`",
        design.hosts[id].name,
    ))
}

/// What pods need to write to new volumes.
pub(crate) fn write_access(design: &Design, storage: &Storage) -> Option<String> {
    if let StorageKind::Nfs(_) = storage.kind {
        let text = format!(
            "An export in which root on the nodes can create the directory `{NFS_VOLUMES}`: use \
            `no_root_squash`, or create it for the user that root is mapped to"
        );
        return (!design.has_only_existing_data(storage)).then_some(text);
    }

    let server = storage.file_server()?;
    let new_volume = (storage.driver().new_volume)(storage, Access::ReadWriteMany);
    matches!(new_volume, NewVolume::Foreign { .. }).then(|| {
        format!(
            "Write access for the images' users to each volume's directory in {}",
            code(&server.server)
        )
    })
}
