//! Generates the NicClusterPolicy, which has the NVIDIA Network Operator settings for all pools.

use k8s_openapi::api::core::v1::NodeAffinity;

use super::super::super::kinds::network_operator::{
    IbKubernetes, Image, NicClusterPolicy, NicClusterPolicySpec, NicConfigurationOperator, NvIpam,
    SecondaryNetwork, Setting,
};
use super::super::super::kinds::pool_affinity;
use super::super::super::object::Document;
use super::{Files, Input, firmware, image, shared};
use crate::language::design::devices::{Agent, Ports};
use crate::language::design::{Capability, Design, Ipam, Pool, PoolId};

/// The GUID range that ib-kubernetes assigns to pod ports. It is locally administered, so it cannot
/// conflict with adapter GUIDs.
const GUIDS: [&str; 2] = ["02:00:00:00:00:00:00:00", "02:FF:FF:FF:FF:FF:FF:FF"];
/// The Secret that contains the UFM credentials for ib-kubernetes.
const UFM_SECRET: &str = "ufm-secret";

/// Generates the policy if any pool uses the Network Operator. The files already in `files`
/// determine which components are enabled.
pub(super) fn lower(input: &Input, partitioned: bool, files: &mut Files) {
    let pools: Vec<_> =
        input.rdma_pools().filter(|(_, pool)| uses_network_operator(pool)).collect();
    if !pools.is_empty() {
        let needs = Needs::of(partitioned, files);
        files.insert("nicclusterpolicy.yaml", vec![policy(input, &pools, &needs)]);
    }
}

fn uses_network_operator(pool: &Pool) -> bool {
    pool.rdma.as_ref().is_some_and(|rdma| rdma.mode.by_network_operator())
}

/// The optional Network Operator components that a design needs.
struct Needs {
    /// IPoIB networks on the hosts' InfiniBand ports.
    ipoib: bool,
    /// InfiniBand partitions for pod ports.
    partitions: bool,
    /// NIC firmware configuration.
    firmware: bool,
}

impl Needs {
    fn of(partitions: bool, files: &Files) -> Self {
        Self {
            ipoib: files.contains_key(shared::INFINIBAND_NETWORKS),
            partitions,
            firmware: files.contains_key(firmware::TEMPLATES),
        }
    }
}

fn policy(input: &Input, pools: &[(PoolId, &Pool)], needs: &Needs) -> Document {
    let object = NicClusterPolicy { spec: spec(input, needs), ..Default::default() };
    let document = input.maker.cluster((&pools[0].1.at, "rdma"), "nic-cluster-policy", object);
    explain(document.because("", driver_reason(input.design())))
}

/// Adds the comments for optional components.
fn explain(policy: Document) -> Document {
    policy
        .because_if_set(
            "/spec/nvIpam",
            "Assigns pod IP addresses on the rails from the pools in \
            kubernetes/rails.",
        )
        .because_if_set(
            "/spec/ibKubernetes",
            format!(
                "Adds pod ports to their InfiniBand partitions through UFM.\nCreate Secret \
                {UFM_SECRET} in the operator's namespace with the keys UFM_USERNAME, UFM_PASSWORD \
                and UFM_ADDRESS."
            ),
        )
        .because_if_set("/spec/deploymentNodeAffinity", "Keeps the controllers off the GPU nodes.")
}

fn spec(input: &Input, needs: &Needs) -> NicClusterPolicySpec {
    let design = input.design();
    NicClusterPolicySpec {
        ib_kubernetes: needs.partitions.then(ib_kubernetes),
        nic_configuration_operator: needs.firmware.then(|| configuration_operator(design)),
        ofed_driver: design.installs_nic_driver().then(|| driver(design)),
        nv_ipam: nv_ipam(design),
        secondary_network: secondary_network(design, needs.ipoib),
        ..placement(input)
    }
}

/// The affinity and tolerations of the operator's agents and controllers.
fn placement(input: &Input) -> NicClusterPolicySpec {
    let design = input.design();
    let pools = Vec::from_iter(Agent::Multus.pools(design));
    let mut tolerations = Vec::new();
    for toleration in pools.iter().flat_map(|(id, _)| input.agent_tolerations(*id)) {
        if !tolerations.contains(&toleration) {
            tolerations.push(toleration);
        }
    }

    NicClusterPolicySpec {
        node_affinity: pool_affinity(design, pools.iter().map(|(_, pool)| *pool)),
        tolerations,
        deployment_node_affinity: controller_affinity(input),
        ..Default::default()
    }
}

fn controller_affinity(input: &Input) -> Option<NodeAffinity> {
    let mut untainted = Vec::new();
    for (id, pool) in input.design().pools.with_ids() {
        if input.taints(id).is_empty() && pool.gpu.is_none() {
            untainted.push(pool);
        }
    }
    (!untainted.is_empty()).then(|| pool_affinity(input.design(), untainted))
}

/// The nv-ipam component, if any rail network uses it.
fn nv_ipam(design: &Design) -> Option<NvIpam> {
    let is_used = design.networks.iter().any(|n| n.rail.is_some() && n.ipam == Ipam::NvIpam);
    is_used.then(|| NvIpam { image: image("nvidia-k8s-ipam"), enable_webhook: false })
}

fn driver(design: &Design) -> Image {
    let (repository, image, version) = design.nic_driver_image();
    Image { repository, image, version: version.to_owned(), image_pull_secrets: Vec::new() }
}

fn driver_reason(design: &Design) -> &'static str {
    if design.installs_nic_driver() {
        "Gives pods access to InfiniBand. Installs secondary network support and the driver, which \
        the AKS node image lacks."
    } else {
        "ofedDriver is not set, because the host OS image includes the driver.\nIf the host's \
        Ethernet ports use the same driver, reloading it disconnects the node."
    }
}

fn ib_kubernetes() -> IbKubernetes {
    IbKubernetes {
        image: image("ib-kubernetes"),
        first_guid: GUIDS[0],
        last_guid: GUIDS[1],
        periodic_update_seconds: 5,
        ufm_secret: UFM_SECRET,
    }
}

fn configuration_operator(design: &Design) -> NicConfigurationOperator {
    let resets =
        Ports::all(design).any(|ports| ports.has_nic_operator() && ports.needs_firmware_reset());
    NicConfigurationOperator {
        operator: image("nic-configuration-operator"),
        configuration_daemon: image("nic-configuration-operator-daemon"),
        env: resets.then(|| vec![Setting { name: "FW_RESET_AFTER_CONFIG_UPDATE", value: "true" }]),
    }
}

/// Multus and the CNI plugins for secondary networks. OpenShift already runs Multus, and a second
/// instance would write to the same host directory.
fn secondary_network(design: &Design, ipoib: bool) -> Option<SecondaryNetwork> {
    let needs_multus = !design.cluster.distribution.has(Capability::Multus);
    (needs_multus || ipoib).then(|| SecondaryNetwork {
        cni_plugins: needs_multus.then(|| image("plugins")),
        multus: needs_multus.then(|| image("multus-cni")),
        ipoib: ipoib.then(|| image("ipoib-cni")),
    })
}
