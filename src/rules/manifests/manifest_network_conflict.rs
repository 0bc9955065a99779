use std::collections::BTreeSet;
use std::net::IpAddr;

use ipnet::IpNet;
use serde_json::Value;

use crate::k8s::manifests::kinds;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, Pods};
use crate::language::design::{Capability, Design, HostId, Network};
use crate::rules::checks::named_checks;
use crate::rules::manifest_query::ManifestPods;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule, addresses};
use crate::support::base::compact::IntoSet as _;
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1625",
    severity: Severity::Error,
    summary: "network or IP address range in a manifest conflicts with the design",
    check: Plain(check),
    checks: CHECKS,
    in_design: By(&addresses::address_conflict::RULE),
    on_manifests: &[Competes, Standalone],
    ..rule!("manifest-network-conflict")
};

named_checks! {
    ADDRESS_RANGE_IN_USE = "address-range-in-use",
        "address range includes an address that is already assigned";
    INVALID_CNI_JSON = "invalid-cni-json",
        "CNI configuration is not valid JSON";
    ATTACHMENT_MTU = "attachment-mtu",
        "network attachment has a larger MTU than every fabric";
    SMALL_IPAM_RANGE = "small-ipam-range",
        "IPAM configuration has too few addresses for its pods";
    INVALID_VIRTUAL_FUNCTIONS = "invalid-virtual-functions",
        "SriovNetworkNodePolicy has an unusable virtual function count";
    TOO_FEW_IP_BLOCKS = "too-few-ip-blocks",
        "IPPool has fewer blocks than nodes";
    EXCLUDED_IP_BLOCK = "excluded-ip-block",
        "IPPool excludes every address of a block";
}

/// An inclusive range of IP addresses.
type Range = (IpAddr, IpAddr);

fn check(cx: &Context, report: &mut Report) {
    for object in cx.of_kind(&[
        kinds::NETWORK_ATTACHMENT_DEFINITION,
        kinds::SRIOV_NETWORK,
        kinds::SRIOV_IB_NETWORK,
        kinds::MACVLAN_NETWORK,
        kinds::HOST_DEVICE_NETWORK,
        kinds::IPOIB_NETWORK,
    ]) {
        report.extend(check_attachment(cx, object));
    }
    for object in
        cx.of_kind(&[kinds::IP_ADDRESS_POOL, kinds::CILIUM_LOAD_BALANCER_IP_POOL, kinds::SERVICE])
    {
        report.extend(
            claimed_ranges(object)
                .into_iter()
                .filter_map(|(range, at)| range_in_use(cx, object, at, range, &[])),
        );
    }
    report.extend(
        cx.of_kind(&[kinds::SRIOV_NETWORK_NODE_POLICY]).filter_map(|policy| check_vfs(cx, policy)),
    );
    report.extend(cx.of_kind(&[kinds::IP_POOL]).filter_map(|pool| check_ip_pool(cx, pool)));
}

/// Parses a CIDR (`10.0.0.0/24`), a range (`10.0.0.1-10.0.0.9`) with an optional prefix length, or
/// a single address.
fn parse_range(text: &str) -> Option<Range> {
    if let Ok(net) = text.trim().parse::<IpNet>() {
        return Some((net.network(), net.broadcast()));
    }
    let mut ends = text.split('/').next()?.split('-').map(|end| end.trim().parse().ok());
    let first = ends.next()??;
    Some((first, ends.next().unwrap_or(Some(first))?))
}

fn to_bits(ip: IpAddr) -> u128 {
    match ip {
        IpAddr::V4(v4) => v4.to_bits().into(),
        IpAddr::V6(v6) => v6.to_bits(),
    }
}

fn claimed_ranges(object: &Object) -> Vec<(Range, Span)> {
    let root = &object.root;
    let requested = ["metallb.io/loadBalancerIPs", "lbipam.cilium.io/ips"]
        .into_iter()
        .filter_map(|key| root.annotation(key));
    let values = ["spec.addresses.*", "spec.blocks.*.cidr", "spec.loadBalancerIP"]
        .into_iter()
        .flat_map(|path| root.all(path))
        .chain(requested);
    let blocks = root
        .all("spec.blocks.*")
        .map(|block| (format!("{}-{}", block.str("start"), block.str("stop")), block.span));

    values
        .flat_map(|value| value.as_str().split(',').map(|text| (text.to_owned(), value.span)))
        .chain(blocks)
        .filter_map(|(text, at)| Some((parse_range(&text)?, at)))
        .collect()
}

/// The IP addresses that an object claims.
struct ClaimedRange<'a> {
    range: Range,
    except: &'a [Range],
}

impl ClaimedRange<'_> {
    fn contains(&self, ip: &IpAddr) -> bool {
        is_within(ip, self.range) && !self.except.iter().any(|gap| is_within(ip, *gap))
    }

    fn overlaps(&self, &(from, to): &Range) -> bool {
        let (first, last) = self.range;
        from <= last
            && first <= to
            && (self.contains(&first.max(from)) || self.contains(&last.min(to)))
    }

    /// Describes an address in the range that is already in use.
    fn conflict(&self, cx: &Context) -> Option<String> {
        self.host_conflict(cx)
            .or_else(|| {
                cx.design.networks.iter().find_map(|network| self.network_conflict(network))
            })
            .or_else(|| self.endpoint_conflict(cx.design))
            .or_else(|| self.cluster_cidr_conflict(cx.design))
    }

    /// A single-node cluster may reuse the node's address.
    fn host_conflict(&self, cx: &Context) -> Option<String> {
        let assigned =
            cx.topology.addresses.iter().find(|assigned| self.contains(&assigned.address))?;
        let owner = assigned.owner.name(cx.design, cx.topology);
        (cx.node_count() > 1)
            .then(|| format!("{}, which is assigned to `{owner}`", assigned.address))
    }

    fn network_conflict(&self, network: &Network) -> Option<String> {
        let owner = if network.gateway.iter().any(|ip| self.contains(ip)) {
            "the router"
        } else if network.leases.iter().any(|leased| self.overlaps(leased)) {
            "DHCP"
        } else {
            network.kept.iter().any(|kept| self.overlaps(kept)).then_some("a gateway or a pod")?
        };
        Some(format!("an address that {owner} uses in network `{}`", network.name))
    }

    fn endpoint_conflict(&self, design: &Design) -> Option<String> {
        let ip = design.control_plane.as_ref()?.api_address()?;
        self.contains(&ip).then(|| format!("{ip}, which is the API server endpoint"))
    }

    fn cluster_cidr_conflict(&self, design: &Design) -> Option<String> {
        let mut inner = design.inner_ranges().into_iter().flatten();
        let net = inner.find(|net| self.overlaps(&(net.network(), net.broadcast())))?;
        Some(format!("addresses in the cluster-internal range {net}"))
    }
}

fn is_within(ip: &IpAddr, (first, last): Range) -> bool {
    (first..=last).contains(ip)
}

fn range_in_use(
    cx: &Context,
    object: &Object,
    at: Span,
    range: Range,
    except: &[Range],
) -> Option<Diagnostic> {
    // Without a design, the ranges of the cluster are only defaults.
    if !cx.has_design() {
        return None;
    }

    let holder = ClaimedRange { range, except }.conflict(cx)?;
    Some(
        ADDRESS_RANGE_IN_USE
            .diagnostic(at, format!("{object} claims {holder}"))
            .why("two devices respond to the same IP address")
            .help("use unassigned addresses, such as the `reserved` addresses of a network"),
    )
}

fn check_attachment(cx: &Context, object: &Object) -> Option<Diagnostic> {
    let text = configuration(object)?;
    let config: Value = match serde_json::from_str(text.as_str()) {
        Ok(config) => config,
        Err(error) => return Some(invalid_json(object, text.span, &error)),
    };
    let plugin = config.pointer("/plugins/0").unwrap_or(&config);
    let ipam = external_ipam(plugin)?;
    let except = excluded_by_ipam(ipam);
    check_mtu(cx, object, text.span, plugin["mtu"].as_i64())
        .or_else(|| range_in_use(cx, object, text.span, ipam_range(ipam)?, &except))
        .or_else(|| too_few_addresses(cx, object, text.span, ipam))
}

fn configuration(network: &Object) -> Option<&Node> {
    let text: &Node =
        network.root.get_path("spec.config").or(network.root.get_path("spec.ipam"))?;
    (!text.as_str().trim().is_empty()).then_some(text)
}

fn invalid_json(object: &Object, at: Span, error: &serde_json::Error) -> Diagnostic {
    INVALID_CNI_JSON
        .diagnostic(at, format!("the CNI configuration of {object} is not valid JSON: {error}"))
        .help("fix the JSON; the API server accepts it, but pods fail to start")
}

fn external_ipam(plugin: &Value) -> Option<&Value> {
    let is_host_local = ["bridge", "ptp"].iter().any(|kind| plugin["type"] == *kind);
    (!is_host_local).then(|| plugin.get("ipam").unwrap_or(plugin))
}

fn excluded_by_ipam(ipam: &Value) -> Vec<Range> {
    let texts = ipam["exclude"].as_array().into_iter().flatten();
    texts.filter_map(|text| parse_range(text.as_str()?)).collect()
}

fn ipam_range(ipam: &Value) -> Option<Range> {
    let config = ipam.pointer("/ranges/0/0").unwrap_or(ipam);
    let declared = |keys: [&str; 2]| keys.iter().find_map(|key| parse_range(config[key].as_str()?));
    let net =
        ["range", "subnet"].iter().find_map(|key| config[key].as_str()?.parse::<IpNet>().ok());
    let all = net.and_then(usable).or_else(|| declared(["range", "subnet"]))?;

    let (first, _) = declared(["range_start", "rangeStart"]).unwrap_or(all);
    let (_, last) = declared(["range_end", "rangeEnd"]).unwrap_or(all);
    Some((first, last))
}

/// Returns the host addresses of a subnet, without the network and broadcast addresses.
fn usable(net: IpNet) -> Option<Range> {
    net.hosts().next().zip(net.hosts().next_back())
}

fn check_mtu(cx: &Context, object: &Object, at: Span, mtu: Option<i64>) -> Option<Diagnostic> {
    let max_mtu = cx.fabrics().map(|(_, fabric)| fabric.mtu).max()?;
    let mtu = mtu.filter(|mtu| *mtu > max_mtu)?;
    Some(
        ATTACHMENT_MTU
            .diagnostic(
                at,
                format!("{object} has an MTU of {mtu}, but the largest fabric MTU is {max_mtu}"),
            )
            .help(format!("set `mtu` to {max_mtu} or less")),
    )
}

/// Reports an IPAM configuration that gives pods duplicate addresses or no address.
fn too_few_addresses(cx: &Context, network: &Object, at: Span, ipam: &Value) -> Option<Diagnostic> {
    let users: Vec<ManifestPods> =
        cx.manifest_pods().filter(|user| uses_ipam_of(user.pods, network)).collect();
    let pods: usize = users.iter().map(pod_count).sum();
    let hosts = hosts_of(&users).len();
    let size = ipam_range(ipam).map(address_count);
    let problem = match ipam["type"].as_str()? {
        "host-local" if pods > 1 && hosts > 1 => {
            "assigns the same addresses on every node".to_owned()
        }
        "static" if pods > 1 => "has only one address".to_owned(),
        _ => {
            let size = size.filter(|size| *size < pods as u128)?;
            format!("has only {}", count_of(size as usize, "address"))
        }
    };
    Some(
        SMALL_IPAM_RANGE
            .diagnostic(
                at,
                format!("{network} {problem}, but is used by {}", count_of(pods, "pod")),
            )
            .help("use `whereabouts` or `nv-ipam` with at least one address per pod"),
    )
}

fn uses_ipam_of(pods: &Pods, network: &Object) -> bool {
    pods.networks().is_some_and(|(names, list)| {
        !list.as_str().contains("\"ips\"")
            && names.iter().any(|name| name.rsplit('/').next() == Some(&network.name))
    })
}

fn pod_count(user: &ManifestPods) -> usize {
    if user.object.is(kinds::DAEMON_SET) { user.shape.candidates.len() } else { user.shape.count }
}

fn hosts_of(users: &[ManifestPods]) -> BTreeSet<HostId> {
    users.iter().flat_map(|user| user.shape.candidates.iter().copied()).into_set()
}

fn address_count((first, last): Range) -> u128 {
    to_bits(last).saturating_sub(to_bits(first)).saturating_add(1)
}

fn check_vfs(cx: &Context, policy: &Object) -> Option<Diagnostic> {
    let spec = policy.root.get_path("spec")?;
    let count = spec.int("numVfs")?;
    let last = spec.all("nicSelector.pfNames.*").filter_map(|port| last_vf_index(port)).max();
    let (problem, help) = match spec.str("nicSelector.vendor") {
        _ if cx.design.cluster.distribution.has(Capability::ImmutableHosts) => (
            "on Talos, where the operator cannot write to the host",
            "use `rdma : shared` or `rdma : host_device` in the pool",
        ),
        "15b3" | "" if count > 127 => {
            ("per port, but ConnectX NICs support at most 127", "set `numVfs` to 127 or less")
        }
        _ if last >= Some(count) => (
            "but selects an out-of-range index in `pfNames`",
            "use indexes below `numVfs`; the first index is 0",
        ),
        _ if spec.is_on("isRdma") && spec.str("deviceType") == "vfio-pci" => (
            "for RDMA, but `vfio-pci` unbinds them from the kernel driver",
            "set `deviceType: netdevice`",
        ),
        _ => return check_mtu(cx, policy, spec.span_at("mtu"), spec.int("mtu")),
    };
    Some(
        INVALID_VIRTUAL_FUNCTIONS
            .diagnostic(
                spec.span_at("numVfs"),
                format!("{policy} creates {count} virtual functions {problem}"),
            )
            .help(help),
    )
}

/// Returns the last index of a range, for example 7 for `ens1f0#0-7`.
fn last_vf_index(port: &Node) -> Option<i64> {
    let (_, functions) = port.as_str().split_once('#')?;
    functions.rsplit('-').next()?.parse().ok()
}

/// NV-IPAM assigns one block of an IPPool to each node, in order.
fn check_ip_pool(cx: &Context, pool: &Object) -> Option<Diagnostic> {
    let spec = pool.root.get_path("spec")?;
    let (first, last) = parse_range(spec.str("subnet"))?;
    let size = u128::try_from(spec.int("perNodeBlockSize")?).ok()?;
    let blocks = to_bits(last).saturating_sub(to_bits(first)).checked_div(size)?;
    if !spec.has("nodeSelector") && blocks < cx.node_count() as u128 {
        return Some(too_few_blocks(pool, spec, blocks, cx.node_count()));
    }
    let except = excluded_by_pool(spec);
    let is_excluded = except.iter().any(|gap| covers_first_block(*gap, to_bits(first), size));
    range_in_use(cx, pool, spec.span_at("subnet"), (first, last), &except)
        .or_else(|| is_excluded.then(|| excluded_block(pool, spec)))
}

fn excluded_by_pool(spec: &Node) -> Vec<Range> {
    spec.all("exclusions.*")
        .filter_map(|gap| parse_range(&format!("{}-{}", gap.str("startIP"), gap.str("endIP"))))
        .collect()
}

fn covers_first_block((from, to): Range, subnet: u128, size: u128) -> bool {
    to_bits(from) <= subnet.saturating_add(1) && subnet.saturating_add(size) <= to_bits(to)
}

fn too_few_blocks(pool: &Object, spec: &Node, blocks: u128, hosts: usize) -> Diagnostic {
    TOO_FEW_IP_BLOCKS
        .diagnostic(
            spec.span_at("subnet"),
            format!(
                "{pool} has only {} for {}",
                count_of(blocks as usize, "block"),
                count_of(hosts, "node")
            ),
        )
        .help("use a larger `subnet`, reduce `perNodeBlockSize`, or add a `nodeSelector`")
}

fn excluded_block(pool: &Object, spec: &Node) -> Diagnostic {
    let message = format!(
        "{pool} excludes its entire first block, but the block can still be assigned to a node"
    );
    EXCLUDED_IP_BLOCK
        .diagnostic(spec.span_at("exclusions"), message)
        .with_severity(Severity::Warning)
        .help("set `subnet` to a range of free addresses")
}
