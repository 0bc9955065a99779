//! Network settings for collective libraries: NCCL on NVIDIA GPUs, RCCL (with the same variable
//! names) on AMD GPUs, and HCCL on Gaudi. Generated pods use these settings, and rules compare user
//! settings with them.

use super::fabric_variables::{self, Library, Setting};
use crate::language::design::{Design, Fabric, FabricId, FabricWord, Pool, Rdma, ShapeWord};
use crate::plan::nodes::resources::RailPort;

/// An environment variable and its value.
pub type Variable = (&'static str, String);

/// The environment variables for a pod that uses these RDMA ports.
pub fn environment(design: &Design, pool: &Pool, ports: &[RailPort]) -> Vec<Variable> {
    // A pool without GPUs gets the variables too, because Gloo and UCX read some of them.
    if design.vendor_facts(pool).is_none_or(|vendor| vendor.uses_nccl) {
        return nccl(design, pool, ports);
    }
    vec![("HCCL_SOCKET_IFNAME", "eth0".into()), ("GLOO_SOCKET_IFNAME", "eth0".into())]
}

/// The RDMA fabrics of a pool.
fn fabrics<'a>(design: &'a Design, pool: &'a Pool) -> impl Iterator<Item = &'a Fabric> {
    pool.rdma.iter().flat_map(|r| &r.fabrics).map(|f| &design.fabrics[*f])
}

/// Whether any RDMA fabric of the pool uses in-network reduction (SHARP).
pub fn reduces(design: &Design, pool: &Pool) -> bool {
    fabrics(design, pool).any(Fabric::reduces)
}

/// Why traffic cannot pass from one rail to another.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Separation {
    RailOnly,
    Subnets,
}

/// `None` if the rails of a pool reach each other.
pub(crate) fn separation_of_rails(design: &Design, pool: &Pool) -> Option<Separation> {
    if fabrics(design, pool).any(|fabric| fabric.topology.word() == ShapeWord::RailOnly) {
        return Some(Separation::RailOnly);
    }
    has_separate_subnets(design, pool).then_some(Separation::Subnets)
}

/// Whether each rail is a subnet. Even with gateways, the switches need not route between them.
fn has_separate_subnets(design: &Design, pool: &Pool) -> bool {
    let is_own = |id| {
        pool.rdma.iter().any(|rdma| rdma.fabrics.contains(id)) && design.fabrics[*id].is_ethernet()
    };
    let rails = design.networks.iter().filter(|network| {
        network.rail.is_some() && !network.has_links() && is_own(&network.fabric)
    });
    rails.count() > 1
}

/// The P_Key index of the pods' partition on a port that belongs to all partitions. It follows the
/// default partition. If UFM assigns a partition to each pod's port, that partition comes first,
/// which is NCCL's default.
fn pkey_index(design: &Design, pool: &Pool) -> Option<usize> {
    let rdma = pool.rdma.as_ref()?;
    let shared = |fabric: &FabricId| {
        !design.partitions(*fabric).is_empty() && !rdma.mode.partitioned(&design.fabrics[*fabric])
    };
    rdma.fabrics.iter().any(shared).then_some(1)
}

fn nccl(design: &Design, pool: &Pool, ports: &[RailPort]) -> Vec<Variable> {
    match pool.rdma.as_ref().map(|rdma| rdma.mode) {
        // The image's aws-ofi-nccl plugin selects the transport automatically.
        Some(Rdma::Efa) => [("FI_PROVIDER", "efa".into())].into_iter().chain(sockets()).collect(),
        Some(Rdma::Gke) => gib().chain(sockets()).collect(),
        // The provider's manual has the settings of its fabric, and may name a network plugin.
        None if pool.offers_rdma() => sockets().into(),
        _ => verbs_env(design, pool, ports),
    }
}

/// Settings that let a job's processes bootstrap over the pod network.
fn sockets() -> [Variable; 3] {
    [
        ("NCCL_SOCKET_IFNAME", "=eth0".to_owned()),
        ("GLOO_SOCKET_IFNAME", "eth0".into()),
        ("NCCL_DEBUG", "WARN".into()),
    ]
}

/// Settings for Google's gIB plugin, from its release notes.
fn gib() -> impl Iterator<Item = Variable> {
    let variables = [
        ("LD_LIBRARY_PATH", "/usr/local/gib/lib64:/usr/local/nvidia/lib64"),
        ("NCCL_NET", "gIB"),
        ("NCCL_CROSS_NIC", "0"),
        ("NCCL_NET_GDR_LEVEL", "PIX"),
        ("NCCL_P2P_NET_CHUNKSIZE", "131072"),
        ("NCCL_NVLS_CHUNKSIZE", "524288"),
        ("NCCL_IB_ADAPTIVE_ROUTING", "1"),
        ("NCCL_IB_QPS_PER_CONNECTION", "4"),
        ("NCCL_IB_TC", "52"),
        ("NCCL_IB_FIFO_TC", "84"),
    ];
    variables.into_iter().map(|(name, value)| (name, value.to_owned()))
}

/// Settings for NCCL's built-in InfiniBand and RoCE transport.
fn verbs_env(design: &Design, pool: &Pool, ports: &[RailPort]) -> Vec<Variable> {
    let net = if reduces(design, pool) { ("NCCL_COLLNET_ENABLE", "1") } else { ("NCCL_NET", "IB") };
    // Planes do not connect to each other either.
    let has_planes =
        fabrics(design, pool).any(|fabric| fabric.device_planes() > 1 || fabric.has_port_per_plane);
    let is_separated = has_planes || separation_of_rails(design, pool).is_some();
    let cross = if is_separated { "0" } else { "2" };

    let mut env: Vec<Variable> = vec![(net.0, net.1.into()), ("NCCL_CROSS_NIC", cross.into())];
    env.extend(pkey_index(design, pool).map(|index| ("NCCL_IB_PKEY", index.to_string())));

    env.extend(sockets());
    if fabrics(design, pool).any(|fabric| fabric.word() == FabricWord::Roce) {
        env.extend(roce(design, pool));
    }

    // A queue pair uses one port of a bond. Source: NVIDIA/nccl, issue 1015.
    if ports.iter().any(|rail| design.port_roles.is_bonded_rail(design, rail.port)) {
        env.push(("NCCL_IB_QPS_PER_CONNECTION", "2".into()));
    }
    env
}

/// Selects RoCE v2, the address family of the rails, and the traffic class that the switches
/// expect.
fn roce(design: &Design, pool: &Pool) -> Vec<Variable> {
    let rails = design.layouts.of(pool).iter().flat_map(|layout| &layout.rails);
    let networks = Vec::from_iter(rails.filter_map(|rail| rail.network));
    let is_ipv6 = !networks.is_empty()
        && networks.iter().all(|id| design.networks[*id].cidr.addr().is_ipv6());
    let family = if is_ipv6 { "AF_INET6" } else { "AF_INET" };

    let variables =
        [("NCCL_IB_ROCE_VERSION_NUM", "2".into()), ("NCCL_IB_ADDR_FAMILY", family.into())];
    let mut variables = Vec::from(variables);

    for variable in fabric_variables::ALL {
        let is_read = match variable.library {
            // NVSHMEM's queue pairs ignore the host's default class.
            Library::Nvshmem => design.vendor_facts(pool).is_none_or(|vendor| vendor.has_nvshmem),
            Library::NcclGin => false,
            Library::Nccl | Library::Gloo | Library::Ucx => true,
        };
        if variable.setting == Setting::TrafficClass && is_read {
            variables.extend(traffic_class(design, pool).map(|n| (variable.name, n.to_string())));
        }
    }
    variables
}

/// The traffic class that the switches of a RoCE fabric expect.
pub(crate) fn traffic_class(design: &Design, pool: &Pool) -> Option<i64> {
    let is_roce = fabrics(design, pool).any(|fabric| fabric.word() == FabricWord::Roce);
    let mark = fabrics(design, pool).find_map(Fabric::congestion)?;
    is_roce.then(|| mark.traffic_class())
}
