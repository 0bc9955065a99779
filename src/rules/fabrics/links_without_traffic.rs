//! Reports Ethernet and RoCE configurations in which links or hosts carry no traffic.

use crate::language::design::{
    Distribution, Edit, Fabric, FabricId, Network, NetworkId, Pool, Rdma, ShapeWord, Suggest as _,
    SwitchOs,
};
use crate::plan::topology::analysis::{Group, groups};
use crate::plan::topology::bonds::has_bonds;
use crate::plan::topology::forwarding::{idle_host_links, lacp_system};
use crate::plan::topology::graph::site_exits;
use crate::plan::topology::nics::configures_hosts;
use crate::plan::topology::{Tier, ports};
use crate::rules::addresses::{routed_help, spans_leaves};
use crate::rules::checks::named_checks;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, report_all};
use crate::support::base::compact::IntoSet as _;
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0515",
    severity: Severity::Error,
    summary: "Ethernet or RoCE links cannot carry traffic as configured",
    check: Plain(check),
    checks: CHECKS,
    in_yaml: Open("a network attachment whose subnet, VLAN or ARP settings do not suit its rail"),
    reads_only_plan: true,
    ..rule!("links-without-traffic")
};

named_checks! {
    BLOCKED_LINKS = "blocked-links", "spanning tree blocks links between switches";
    SONIC_LOOP = "sonic-loop", "the links between SONiC switches form a loop";
    MISSING_PEER_LINK = "missing-peer-link", "a host bond ends on leaves that are not a pair";
    IGNORED_REDUNDANCY = "ignored-redundancy", "`redundancy` is set, but a bond ends on one leaf";
    IGNORED_INTER_LEAF = "ignored-inter-leaf", "`inter_leaf` is set on a fabric with spines";
    VXLAN_MTU = "vxlan-mtu", "the MTU leaves no space for the VXLAN headers";
    SONIC_EVPN = "sonic-evpn-spine", "a spine or core switch of an EVPN fabric runs SONiC";
    UPLINK_LOOP = "evpn-uplink-loop", "the uplinks of an EVPN fabric form a loop";
    ROUTED_NODES = "routed-node-network", "the node network is on a routed fabric without EVPN";
    ROUTING_MISMATCH = "routing-mismatch", "`routed` and `host_prefix = 31` are not set together";
    UNTAGGED_RAIL = "unsupported-vlan", "the ports of a network cannot use its VLAN tag";
    RAIL_ARP = "rail-arp", "bridged rails answer ARP requests for each other";
    MANUAL_QOS = "manual-roce-qos", "the bundle cannot configure PFC and ECN on a NIC";
}

fn check(cx: &Context, report: &mut Report) {
    for (id, fabric) in cx
        .fabrics()
        .filter(|(id, fabric)| fabric.is_ethernet() && cx.topology.fabrics[*id].fault.is_none())
    {
        report.extend(ignored_redundancy(cx, id, fabric));
        if fabric.is_configured() {
            report_all(
                report,
                [
                    blocked_links(cx, id, fabric).or_else(|| loop_through_site(cx, id, fabric)),
                    missing_peer_link(cx, id, fabric),
                    ignored_inter_leaf(fabric),
                ],
            );
            if fabric.is_overlaid() {
                report_all(
                    report,
                    [vxlan_mtu(fabric), sonic_spine(fabric), uplink_loop(cx, id, fabric)],
                );
            }
            let networks = cx.networks().filter(|(_, network)| network.fabric == id);
            report.extend(networks.filter_map(|(id, network)| addressing(cx, id, network, fabric)));
        }
        for (_, pool) in cx.pools() {
            let Some(rdma) = pool.rdma.as_ref().filter(|rdma| rdma.fabrics.contains(&id)) else {
                continue;
            };
            report_all(report, [pod_rails(cx, id, pool, rdma.mode), manual_qos(cx, id, pool)]);
        }
    }
}

fn blocked_links(cx: &Context, id: FabricId, fabric: &Fabric) -> Option<Diagnostic> {
    let plan = Some(&cx.topology.fabrics[id]).filter(|plan| plan.blocked_links > 0)?;
    let all = cx.topology.links_of(plan).iter().filter(|link| link.a.switch().is_some()).count();
    // With a single leaf on each side of a cut, the bisection can hide that few links are left.
    let links = cx.topology.links_of(plan).iter().filter(|link| link.a.switch().is_some());
    let slowest = links.map(|link| link.rate).min().unwrap_or_default();
    let total =
        i128::from(slowest / 1000) * all.saturating_sub(plan.blocked_links as usize) as i128;
    let bisection = plan.bisection.map(|bytes| (bytes * 8).to_integer() / 1_000_000_000);
    let bandwidth = match bisection.filter(|gigabits| *gigabits <= total) {
        Some(gigabits) => format!(", so its bisection bandwidth is {gigabits}Gb/s"),
        None => format!(", so the other links carry only {total}Gb/s"),
    };
    let small_rail = cx.design.networks.iter().find(|network| {
        network.fabric == id && network.rail.is_some() && !network.has_pairs_for(fabric)
    });
    let message = format!(
        "spanning tree blocks {} of the {all} links between the switches of fabric \
        `{}`{bandwidth}",
        plan.blocked_links, fabric.name
    );
    let at = fabric.at.field("topology");
    let diagnostic = if has_sonic(fabric) {
        let message =
            format!("the links between the SONiC switches of fabric `{}` form a loop", fabric.name);
        SONIC_LOOP.diagnostic(at, message).why(NO_SPANNING_TREE)
    } else {
        BLOCKED_LINKS.diagnostic(at, message).with_severity(Severity::Warning)
    };

    Some(match fabric.is_training() {
        true if needs_bridge(cx, id, fabric) => diagnostic.help(
            "use `leaf_only` with two leaves or a single spine, or set `existing = true` and \
            configure EVPN yourself; aic cannot route bonds or host networks on a RoCE fabric",
        ),
        true if let Some(network) = small_rail => diagnostic.help(format!(
            "give network `{}` a larger `cidr`, because a routed fabric needs two addresses \
            per host",
            network.at.path()
        )),
        true => diagnostic.help(
            "aic routes the fabric by itself if each pool has one pod per port (`rdma : \
            sriov` or `dra`) and the rails have no VLAN; otherwise, add `routed { \
            loopbacks = 100.64.0.0/22, links = 100.65.0.0/16 }` and set `host_prefix = 31` \
            on each rail",
        ),
        false if can_overlay(fabric) => diagnostic.suggest(overlay_edit(fabric)),
        false if fits_one_spine(cx, id, fabric) => {
            diagnostic.suggest(single_spine(fabric)).or(USE_EVPN_SWITCHES)
        }
        false => diagnostic
            .help(USE_EVPN_SWITCHES)
            .or("raise `oversubscription` until the uplinks fit a single spine"),
    })
}

const NO_SPANNING_TREE: &str =
    "their files enable no spanning tree, so a broadcast circles until the links are full";

fn has_sonic(fabric: &Fabric) -> bool {
    fabric.switch_models().any(|model| model.operating_system() == SwitchOs::Sonic)
}

/// The uplinks of a bridged fabric all reach its gateway, so the site joins them too.
fn loop_through_site(cx: &Context, id: FabricId, fabric: &Fabric) -> Option<Diagnostic> {
    if !has_sonic(fabric) || fabric.routed().is_some() {
        return None;
    }

    let exits = site_exits(cx.design, cx.topology, id);
    let bonds = exits.iter().map(|exit| lacp_system(cx.design, cx.topology, exit.leaf)).into_set();
    let mut links = cx.topology.links_of(&cx.topology.fabrics[id]).iter();
    if bonds.len() < 2 || !links.any(|link| link.a.switch().is_some()) {
        return None;
    }

    let message = format!(
        "the SONiC switches of fabric `{}` form a loop with your site, through {} uplink bonds",
        fabric.name,
        bonds.len()
    );
    let found = SONIC_LOOP.diagnostic(fabric.at.field("uplink"), message).why(NO_SPANNING_TREE);
    Some(found.help("use one leaf, or one pair with `redundancy = mlag`").or(USE_EVPN_SWITCHES))
}

/// Otherwise, `spines = 1` is an error whose help leads back to the loop.
fn fits_one_spine(cx: &Context, id: FabricId, fabric: &Fabric) -> bool {
    let Some(spine) = &fabric.spine else { return false };
    let mut capacity = 0;
    for cages in &spine.cages {
        capacity += cages.count * cages.links * i64::from(cages.rate.map_or(0, ports::mbps));
    }

    let mut load = 0;
    for link in cx.topology.links_of(&cx.topology.fabrics[id]) {
        if link.b.switch().is_some_and(|upper| cx.topology.switches[upper].tier == Tier::Spine) {
            load += i64::from(link.rate);
        }
    }
    load <= capacity
}

fn needs_bridge(cx: &Context, id: FabricId, fabric: &Fabric) -> bool {
    has_bonds(fabric)
        || cx.design.node_network().is_some_and(|nodes| cx.design.networks[nodes].fabric == id)
}

const USE_EVPN_SWITCHES: &str =
    "use switches that run Cumulus Linux or EOS, on which aic routes the fabric with EVPN";

fn can_overlay(fabric: &Fabric) -> bool {
    fabric.spine.is_some() && fabric.has_evpn_switches() && !fabric.is_training()
}

fn overlay_edit(fabric: &Fabric) -> Edit<'_> {
    fabric.at.edit("redundancy", "evpn")
}

/// One spine leaves no loop. Unless the leaves are MLAG pairs, no host can bond across them.
fn single_spine(fabric: &Fabric) -> Option<Edit<'_>> {
    let at = &fabric.at;
    let spines = match fabric.topology.word() {
        ShapeWord::LeafSpine if at.set("topology").is_some() => at.edit("topology.spines", 1),
        ShapeWord::LeafSpine => at.edit_group("topology", ": leaf_spine { spines = 1 }"),
        _ => return None,
    };
    let is_unpaired = has_bonds(fabric) && !fabric.has_peers_below_spines();
    let unbonded = is_unpaired.then(|| at.edit("redundancy", "none"));
    Some(spines.and(unbonded).noting(if is_unpaired {
        "no switch is redundant"
    } else {
        "it is not redundant"
    }))
}

fn missing_peer_link(cx: &Context, id: FabricId, fabric: &Fabric) -> Option<Diagnostic> {
    // AIC1803 reports a cable list whose leaves are not connected.
    let mut links = cx.topology.links_of(&cx.topology.fabrics[id]).iter();
    if fabric.cabling.is_some() && !links.any(|link| link.a.switch().is_some()) {
        return None;
    }
    if !has_bonds(fabric) {
        return None;
    }

    let host = idle_host_links(cx.design, cx.topology, id).into_values().next()?;
    let message = format!(
        "host `{}` bonds ports on two leaves of fabric `{}` that have no MLAG peer link",
        cx.host(host).name,
        fabric.name
    );
    let diagnostic = MISSING_PEER_LINK
        .diagnostic(fabric.at.field("redundancy"), message)
        .with_severity(Severity::Warning)
        .why("LACP sees two partners, and uses the ports of only one");
    let unbond = fabric.at.edit("redundancy", "none");
    Some(if can_overlay(fabric) {
        diagnostic.suggest(overlay_edit(fabric)).suggest(unbond)
    } else if fabric.is_training() {
        diagnostic.help("use `leaf_only` with two leaves that hold all hosts")
    } else {
        diagnostic
            .suggest(unbond)
            .or(USE_EVPN_SWITCHES)
            .note("MLAG needs `leaf_only` with two leaves that hold all hosts")
    })
}

fn ignored_redundancy(cx: &Context, id: FabricId, fabric: &Fabric) -> Option<Diagnostic> {
    let span = fabric.at.set("redundancy")?;
    if !has_bonds(fabric) {
        return None;
    }

    let is_on_one_leaf = |group: &&Group| matches!(group.leaves[..], [(_, 2..)]);
    let groups = groups(cx.topology, id);
    let group = groups.iter().find(is_on_one_leaf)?;

    let message = format!(
        "fabric `{}` sets `redundancy = {}`, but all ports of host `{}` end on leaf `{}`",
        fabric.name,
        fabric.redundancy(),
        cx.host(group.hosts[0]).name,
        cx.topology.switches[group.leaves[0].0].name
    );
    let help = if fabric.cabling.is_some() {
        "move one of the host's cables to a second leaf"
    } else if cx.design.lock.switches(fabric.at.path()).next().is_some() {
        "plan at least two leaves, and remove the host's cables from the lock file"
    } else {
        "use `leaf_only` with two leaves, or `leaf_spine` with an even number of leaves"
    };
    let diagnostic = IGNORED_REDUNDANCY.diagnostic(span, message);
    Some(diagnostic.with_severity(Severity::Warning).help(help))
}

fn ignored_inter_leaf(fabric: &Fabric) -> Option<Diagnostic> {
    if fabric.has_peers_below_spines() {
        return None;
    }

    let span = fabric.at.set("inter_leaf")?;
    if fabric.topology.word() == ShapeWord::LeafOnly || fabric.inter_leaf <= Some(0) {
        return None;
    }

    let message = format!(
        "`inter_leaf` has no effect on fabric `{}`, because only `leaf_only` and MLAG connect \
        leaves directly",
        fabric.name
    );
    Some(
        IGNORED_INTER_LEAF
            .diagnostic(span, message)
            .with_severity(Severity::Warning)
            .suggest(fabric.at.removal("inter_leaf")),
    )
}

fn vxlan_mtu(fabric: &Fabric) -> Option<Diagnostic> {
    let limit = fabric.underlay_mtu() - 50;
    (fabric.mtu > limit).then(|| {
        VXLAN_MTU
            .diagnostic(
                fabric.at.field("mtu"),
                format!(
                    "EVPN fabric `{}` has MTU {}, but VXLAN can carry at most {limit} bytes",
                    fabric.name, fabric.mtu
                ),
            )
            .suggest(fabric.at.edit("mtu", 9000))
    })
}

fn sonic_spine(fabric: &Fabric) -> Option<Diagnostic> {
    // AIC0510 reports SONiC leaves.
    let mut tiers =
        [("leaf", &fabric.leaf), ("spine", &fabric.spine), ("core", &fabric.core)].into_iter();
    let (tier, _) = tiers
        .find(|(_, model)| model.iter().any(|model| model.operating_system() == SwitchOs::Sonic))
        .filter(|(tier, _)| *tier != "leaf")?;
    let message = format!(
        "the {tier} switches of EVPN fabric `{}` run SONiC, for which aic writes no EVPN \
        configuration",
        fabric.name
    );
    Some(
        SONIC_EVPN
            .diagnostic(fabric.at.field(tier), message)
            .help("use a switch that runs Cumulus Linux or EOS"),
    )
}

fn uplink_loop(cx: &Context, id: FabricId, fabric: &Fabric) -> Option<Diagnostic> {
    let leaves = cx.topology.fabrics[id].count(crate::plan::topology::Tier::Leaf);
    let (_, source) = cx.fabrics().find(|(other, source)| {
        source.uplink.as_ref().is_some_and(|uplink| {
            let (is_outgoing, is_incoming) = (*other == id, uplink.fabric == Some(id));
            leaves > 2
                && (is_outgoing && uplink.fabric.is_some() || is_incoming && uplink.links > 2)
        })
    })?;
    let message = format!(
        "the uplinks of fabric `{}` form a loop through the EVPN overlay of fabric `{}`",
        source.name, fabric.name
    );
    let help = "connect to your existing network instead: remove `fabric` from `uplink`";
    Some(UPLINK_LOOP.diagnostic(source.at.field("uplink"), message).help(help))
}

fn addressing(
    cx: &Context,
    id: NetworkId,
    network: &Network,
    fabric: &Fabric,
) -> Option<Diagnostic> {
    let (name, routes_ports) =
        (network.written_name(), fabric.routed().is_some() && !fabric.is_overlaid());
    let span = network.at.field("host_prefix");
    Some(match (routes_ports, network.has_links()) {
        (true, true) if cx.design.node_network() == Some(id) => ROUTED_NODES
            .diagnostic(
                span,
                format!("node network `{name}` consists of links on fabric `{}`", fabric.name),
            )
            .why(
                "nodes have no route to your site, the virtual API address is unreachable, and \
                each node depends on one link",
            )
            .help("remove `host_prefix`, and use an `ethernet` fabric with `redundancy = evpn`"),
        (true, true) if network.vlan.is_some() => UNTAGGED_RAIL
            .diagnostic(
                network.at.field("vlan"),
                format!("network `{name}` has a VLAN tag, but routed switch ports are untagged"),
            )
            .suggest(network.at.removal("vlan")),
        (true, false) if !spans_leaves(cx, network) => ROUTING_MISMATCH
            .diagnostic(
                span,
                format!(
                    "network `{name}` is one subnet, but routed fabric `{}` does not bridge its \
                    ports",
                    fabric.name
                ),
            )
            .help(routed_help(fabric)),
        // AIC0510 reports the bonds that keep the fabric from routing its ports.
        (false, true) if fabric.is_training() && fabric.routed().is_some() => return None,
        (false, true) if fabric.is_overlaid() => ROUTING_MISMATCH
            .diagnostic(
                span,
                format!(
                    "network `{name}` consists of routed links, but fabric `{}` bridges its ports \
                    with EVPN, so the gateways do not exist",
                    fabric.name
                ),
            )
            .suggest(network.at.removal("host_prefix")),
        (false, true) => ROUTING_MISMATCH
            .diagnostic(
                span,
                format!(
                    "network `{name}` consists of routed links, but fabric `{}` bridges its ports, \
                    so the gateways do not exist",
                    fabric.name
                ),
            )
            .suggest(network.at.removal("host_prefix"))
            .or("add `routed { loopbacks = …, links = … }` to a `roce` fabric"),
        _ => return None,
    })
}

fn pod_rails(cx: &Context, id: FabricId, pool: &Pool, mode: Rdma) -> Option<Diagnostic> {
    let (fabric, is_sriov) = (&cx.design.fabrics[id], matches!(mode, Rdma::Sriov { .. }));
    let rails: Vec<&Network> = cx
        .networks()
        .map(|(_, network)| network)
        .filter(|network| {
            network.fabric == id
                && network.rail.is_some()
                && !network.has_links()
                && mode.by_network_operator()
        })
        .collect();

    // With `shared`, the host files create the VLAN interface.
    let can_tag = is_sriov || matches!(mode, Rdma::Shared { .. }) && configures_hosts(cx.design);
    if let Some(tagged) = rails.iter().find(|network| network.vlan.is_some() && !can_tag) {
        let message = format!(
            "network `{}` has a VLAN tag, but pods of pool `{}` send untagged frames",
            tagged.written_name(),
            pool.name
        );
        return Some(
            UNTAGGED_RAIL
                .diagnostic(tagged.at.field("vlan"), message)
                .suggest(tagged.at.removal("vlan"))
                .suggest(pool.at.edit_model("rdma", "sriov")),
        );
    }
    let share_vlan = rails.windows(2).any(|pair| pair[0].vlan == pair[1].vlan)
        && fabric.is_configured()
        && fabric.routed().is_none()
        && fabric.topology.word() != ShapeWord::RailOnly;
    if !share_vlan || cx.design.cluster.distribution != Distribution::Openshift {
        return None;
    }

    let help = "add `routed { … }` to the fabric and `host_prefix = 31` to each rail, because \
                OpenShift does not let pods set `arp_ignore`";
    let message = format!(
        "the {} of pool `{}` share a VLAN and answer ARP requests for each other",
        count_of(rails.len(), "rail"),
        pool.name
    );
    Some(
        RAIL_ARP
            .diagnostic(pool.at.field("rdma"), message)
            .with_severity(Severity::Warning)
            .why("RDMA packets that arrive at the wrong NIC are dropped")
            .help(help),
    )
}

fn manual_qos(cx: &Context, id: FabricId, pool: &Pool) -> Option<Diagnostic> {
    let congestion = cx.design.fabrics[id].congestion()?;
    let rails = cx.design.layouts.of(pool).iter().flat_map(|layout| &layout.rails);
    let mut nics = rails.filter(|rail| rail.fabric == id).filter_map(|rail| rail.nic(cx.design));
    let nic = nics.find(|nic| !nic.has_nvidia_tools())?;
    let message = format!(
        "the bundle does not configure RoCE QoS on the `{}` NICs of pool `{}`",
        nic.name, pool.name
    );
    let ecn = if congestion.ecn { " and ECN" } else { "" };
    let help = format!(
        "use the vendor's tool to map DSCP {} to priority {}, enable PFC{ecn} for that priority, \
        and set RDMA traffic class {}; then write `@allow(manual-roce-qos, \"REASON\")` above the \
        pool",
        congestion.dscp,
        congestion.pfc_priority,
        congestion.traffic_class()
    );
    Some(
        MANUAL_QOS
            .diagnostic(pool.at.field("rdma.fabric"), message)
            .with_severity(Severity::Warning)
            .help(help),
    )
}
