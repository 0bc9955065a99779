use ipnet::IpNet;

use crate::k8s::manifests::Object;
use crate::k8s::manifests::kinds;
use crate::language::design::{Cluster, Cni, Component, Fabric, Network};
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule};
use crate::support::base::compact::Order as _;
use crate::support::base::endpoint::Endpoint;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0601",
    severity: Severity::Error,
    summary: "CIDR ranges overlap",
    check: Plain(check),
    opposite: Yes,
    on_manifests: &[Standalone, Conflict],
    ..rule!("cidr-overlap")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(check_manifests(cx));
    if !cx.has_design() {
        return;
    }

    let ranges = ranges(cx);
    let networks = Vec::from_iter(cx.networks().map(|(_, network)| network));
    for (n, range) in ranges.iter().enumerate() {
        for (earlier, other) in ranges[..n].iter().enumerate() {
            // The ranges of the networks come first. AIC0613 reports a link that is used twice.
            let is_shared =
                networks.get(n).is_some_and(|it| it.shares_links_with(networks[earlier]));
            if range.overlaps(other) && !is_shared {
                report.push(range.overlap_error(other));
            }
        }
    }
    for range in default_ranges(cx) {
        report.extend(
            ranges
                .iter()
                .filter(|other| range.overlaps(other))
                .map(|other| other.overlap_error(&range)),
        );
    }

    for range in external_ranges(cx) {
        report.extend(check_inside_pod_range(cx, &range).or_else(|| check_hidden(cx, &range)));
    }
    report.extend(site_addresses(cx).iter().filter_map(|range| check_hidden(cx, range)));
}

/// A CIDR range with its display name and source location.
struct Range {
    name: String,
    net: IpNet,
    at: Span,
}

fn ranges(cx: &Context) -> Vec<Range> {
    let networks = cx.networks().map(|(_, network)| network_range(network));
    let cluster = &cx.design.cluster;
    networks
        .chain(pod_range(cluster))
        .chain(service_range(cluster))
        .chain(cx.fabrics().flat_map(|(_, fabric)| fabric_ranges(fabric)).flatten())
        .collect()
}

/// The default k3s and RKE2 CIDRs, which apply if the design sets none.
fn default_ranges(cx: &Context) -> impl Iterator<Item = Range> {
    let cluster = &cx.design.cluster;
    let declared = [("pod", cluster.pods.is_some()), ("service", cluster.services.is_some())];
    cx.design.inner_ranges().into_iter().zip(declared).filter_map(
        move |(net, (kind, is_declared))| {
            if is_declared {
                return None;
            }

            Some(Range {
                name: format!("the default {} {kind} CIDR", cluster.distribution),
                net: net?,
                at: cluster.at.field("distribution"),
            })
        },
    )
}

/// External addresses that pods connect to.
fn external_ranges(cx: &Context) -> impl Iterator<Item = Range> {
    let workloads = cx.workloads().map(|(_, workload, _)| (&workload.reaches, &workload.at));
    let reached = workloads.chain(cx.queues().map(|(_, queue)| (&queue.reaches, &queue.at)));
    let reached = reached.flat_map(|(reaches, at)| {
        reaches
            .iter()
            .flat_map(|egress| &egress.networks)
            .map(|net| (*net, at.field("reaches.networks")))
    });

    let storages = cx
        .storages()
        .filter_map(|(_, storage)| Some((storage.address()?.into(), storage.at.field("server"))));
    let resolvers =
        cx.design.cluster.dns.iter().map(|ip| ((*ip).into(), cx.design.cluster.at.field("dns")));

    reached.chain(storages).chain(resolvers).map(|(net, at): (IpNet, Span)| Range {
        name: net.to_string().replace("/32", ""),
        net,
        at,
    })
}

fn check_inside_pod_range(cx: &Context, range: &Range) -> Option<Diagnostic> {
    let pods = cx.design.inner_ranges()[0].filter(|pods| {
        pods.contains(&range.net)
            && *pods != range.net
            && !cx.design.cluster.supplier(Component::HostNetwork).is_distribution()
    })?;
    let is_reported = cx.networks().any(|(_, network)| network.cidr.contains(&range.net));
    (!is_reported).then(|| {
        RULE.diagnostic_at(range.at, format!("{} is inside the pod CIDR {pods}", range.name))
            .why("packets for this destination never leave the cluster")
            .help("use a pod CIDR that does not overlap your existing networks")
    })
}

/// The clients and servers that `external_ranges` and the networks do not cover.
fn site_addresses(cx: &Context) -> Vec<Range> {
    let (design, cluster) = (cx.design, &cx.design.cluster);
    let mut all = Vec::new();
    let mut add =
        |net: IpNet, at| all.push(Range { name: net.to_string().replace("/32", ""), net, at });

    for gateway in design.gateways.iter().filter(|gateway| gateway.sound) {
        for net in &gateway.from {
            add(*net, gateway.at.field("from"));
        }
        for net in &gateway.checked_from {
            add(*net, gateway.at.field("checked_from"));
        }
        for (first, _) in &gateway.addresses {
            add((*first).into(), gateway.at.field("addresses"));
        }
    }
    for route in design.routes() {
        for net in &route.port.from {
            add(*net, route.at("from"));
        }
    }
    for (_, fabric) in cx.fabrics() {
        if let Some(net) = fabric.uplink.as_ref().and_then(|uplink| uplink.cidr) {
            add(net, fabric.at.field("uplink.cidr"));
        }
    }
    for address in cluster.proxy.iter().flat_map(|proxy| proxy.ips()) {
        add(address.into(), cluster.at.field("proxy"));
    }

    for (server, at) in site_servers(cx) {
        if let Some(address) = Endpoint::parse(server).and_then(Endpoint::address) {
            add(address.into(), at);
        }
    }
    all
}

/// The servers that the design names, each with its field.
fn site_servers<'a>(cx: &'a Context) -> Vec<(&'a str, Span)> {
    let cluster = &cx.design.cluster;
    let mut servers = Vec::new();
    for server in &cluster.ntp {
        servers.push((&**server, cluster.at.field("ntp")));
    }

    let image_mirrors = cluster.mirror.iter().chain(cluster.registry_mirrors.values());
    for mirror in image_mirrors.chain(cluster.chart_mirrors.values()) {
        servers.push((&**mirror, cluster.at.field("images")));
    }
    if let Some(url) = cluster.model_mirror.as_deref() {
        servers.push((url, cluster.at.field("models.mirror")));
    }

    if let Some((url, _)) = cluster.issuer() {
        servers.push((url, cluster.at.field("login.issuer")));
    }
    if let Some(plane) = &cx.design.control_plane
        && let Some(endpoint) = plane.endpoint.as_deref()
    {
        servers.push((endpoint, plane.at.field("endpoint")));
    }
    servers
}

/// A design that states its ranges can mean the pods or Services in them, but a default is a guess.
fn check_hidden(cx: &Context, range: &Range) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    let is_reported = cx.networks().any(|(_, network)| network.cidr.contains(&range.net));
    if is_reported || !cx.design.installs_cluster() {
        return None;
    }

    for (inner, group) in cx.design.inner_ranges().into_iter().zip(["pods", "services"]) {
        let Some(inner) = inner else { continue };
        if inner.contains(&range.net) && cluster.at.set(&format!("{group}.cidr")).is_none() {
            let message =
                format!("{} is inside {inner}, the default CIDR of the {group}", range.name);
            return Some(
                RULE.diagnostic_at(range.at, message)
                    .with_severity(Severity::Warning)
                    .why("packets for this destination never leave the cluster")
                    .help(format!("set another `cidr` in the cluster's `{group}` block")),
            );
        }
    }
    None
}

fn network_range(network: &Network) -> Range {
    let name = format!("network `{}`", network.name);
    Range { name, net: network.cidr, at: network.at.field("cidr") }
}

/// Returns `None` for cloud CNIs, which allocate pod addresses from the VPC.
fn pod_range(cluster: &Cluster) -> Option<Range> {
    let pods = cluster.pods.as_ref().filter(|pods| !matches!(pods.cni, Cni::AwsVpc | Cni::Gke))?;
    Some(Range { name: "the pod CIDR".into(), net: pods.cidr, at: cluster.at.field("pods.cidr") })
}

fn service_range(cluster: &Cluster) -> Option<Range> {
    let at = cluster.at.field("services.cidr");
    cluster.services.map(|net| Range { name: "the service CIDR".into(), net, at })
}

fn fabric_ranges(fabric: &Fabric) -> Option<[Range; 2]> {
    let routed = fabric.routed()?;
    let links = routed_range(fabric, "links", routed.links);
    Some([routed_range(fabric, "loopbacks", routed.loopbacks), links])
}

/// The `links` or `loopbacks` range of a routed fabric.
fn routed_range(fabric: &Fabric, part: &str, net: IpNet) -> Range {
    let at = fabric.at.field(&format!("routed.{part}"));
    Range { name: format!("`{part}` of fabric `{}`", fabric.name), net, at }
}

impl Range {
    fn overlaps(&self, other: &Range) -> bool {
        self.net.contains(&other.net.network()) || other.net.contains(&self.net.network())
    }

    fn overlap_error(&self, other: &Range) -> Diagnostic {
        let (net, taken) = (self.net, other.net);
        RULE.diagnostic(format!("{} ({net}) overlaps {} ({taken})", self.name, other.name))
            .at(self.at, net.to_string())
            .at(other.at, taken.to_string())
            .why("packets leave through the wrong interface, so pods cannot reach some hosts")
            .help("change one of the ranges so that they do not overlap")
    }
}

/// Checks for overlapping IP address pools in user manifests.
fn check_manifests(cx: &Context) -> Option<Diagnostic> {
    let mut all: Vec<Range> = cx
        .of_kind(&[
            kinds::IP_ADDRESS_POOL,
            kinds::CILIUM_LOAD_BALANCER_IP_POOL,
            kinds::IP_POOL,
            kinds::CIDR_POOL,
        ])
        .flat_map(pool_ranges)
        .collect();
    all.order_by_key(|range| range.net.trunc());
    all.windows(2)
        .find(|pair| pair[0].overlaps(&pair[1]))
        .map(|pair| pair[1].overlap_error(&pair[0]))
}

fn pool_ranges(pool: &Object) -> impl Iterator<Item = Range> {
    let paths: &[&str] = if pool.root.has("spec.exclusions") {
        &[]
    } else {
        &["spec.addresses.*", "spec.blocks.*.cidr", "spec.subnet", "spec.cidr"]
    };
    paths.iter().copied().flat_map(|path| pool.root.all(path)).filter_map(|cidr| {
        Some(Range { name: pool.to_string(), net: cidr.as_str().parse().ok()?, at: cidr.span })
    })
}
