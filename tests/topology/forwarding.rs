//! The switch, host and pod settings that traffic depends on. `.ci/e2e network` sends the traffic.

use aic::Compilation;
use serde_json::{Value, json};

use crate::common::{
    StringMap, build_bundle, build_file, bundle_of, checked, with_edits, with_file,
};

fn compile(name: &str, edits: &[(&str, &str)]) -> Compilation {
    let path = format!("{}/tests/e2e/network/designs/{name}.aic", env!("CARGO_MANIFEST_DIR"));
    checked(&with_edits(
        &with_file(&StringMap::new(), "cluster.aic", std::fs::read_to_string(path).unwrap()),
        edits,
    ))
}

fn switch(c: &Compilation, file: &str) -> Value {
    serde_saphyr::from_str(&build_bundle(c)[&format!("network/switches/{file}")]).unwrap()
}

fn checks(c: &Compilation) -> Vec<&str> {
    c.diagnostics.iter().filter_map(|diagnostic| diagnostic.check).collect()
}

#[test]
fn configurations_without_traffic_are_reported() {
    for (name, edits, check) in [
        ("routed-flat", &[][..], "routing-mismatch"),
        ("front-pairs", &[], "routed-node-network"),
        ("one-switch", &[("rail = index,", "rail = index, host_prefix = 31,")], "routing-mismatch"),
        ("routed", &[("= evpn", "= evpn, mtu = 9200")], "vxlan-mtu"),
        ("routed", &[("= evpn", "= evpn, inter_leaf = 2")], "ignored-inter-leaf"),
        (
            "front-mlag",
            &[("front : ethernet {", "front : ethernet { redundancy = mlag, inter_leaf = 0")],
            "missing-peer-link",
        ),
    ] {
        assert!(checks(&compile(name, edits)).contains(&check), "{name}: {check}");
    }
    assert_eq!(checks(&compile("front-mlag", &[])), [""; 0]);
}

#[test]
fn evpn_carries_full_and_untagged_frames() {
    let leaf = &switch(&compile("evpn-untagged", &[]), "front-leaf-0.nvue.yaml")[0]["set"];
    assert_eq!(leaf["bridge"]["domain"]["br_default"]["vlan"]["1"]["vni"], json!({ "10001": {} }));
    assert_eq!(leaf["interface"]["swp63"]["link"]["mtu"], 9216);
    assert_eq!(leaf["interface"]["swp1"]["link"]["breakout"], json!({ "2x": {} }));
    assert_eq!(leaf["interface"]["swp1s0"]["link"]["speed"], "400G");
}

#[test]
fn sonic_announces_hosts_and_marks_congestion() {
    let leaf = switch(&compile("sonic-routed", &[]), "compute-leaf-0.config_db.json");
    assert!(leaf["ROUTE_REDISTRIBUTE"]["default|connected|bgp|ipv4"].is_object());
    assert_eq!(leaf["BGP_GLOBALS"]["default"]["holdtime"], "9");
    assert_eq!(leaf["WRED_PROFILE"]["ROCE"]["wred_green_enable"], "true");
    assert_eq!(leaf["DSCP_TO_TC_MAP"]["ROCE"]["48"], "6");
}

#[test]
fn adaptive_routing_gets_400g_links() {
    let enable = ("ecn = true }", "adaptive_routing = true }");
    let is_reported = |edits: &[_]| {
        compile("routed", edits).diagnostics.iter().any(|diagnostic| diagnostic.code == "AIC0510")
    };
    assert!(!is_reported(&[enable]));
    assert!(is_reported(&[enable, ("compute : roce {", "compute : roce { link_rate = 800Gb/s")]));
}

#[test]
fn spectrum_x_settings_name_the_platform() {
    let files = with_file(&StringMap::new(), "cluster.aic", include_str!("../data/spectrum-x.aic"));
    let templates = build_file(&checked(&files), "kubernetes/rails/nic-templates.yaml");
    assert!(templates.contains("version: RA2.4\n      platformType: h100\n"), "{templates}");
}

#[test]
fn unbonded_ports_give_no_redundancy() {
    let plan: Value =
        serde_json::from_str(&build_file(&compile("spare-port", &[]), "plan.json")).unwrap();
    assert_eq!(plan["fabrics"][1]["loss_of_a_switch"][0]["hosts_cut_off"], 7);
}

#[test]
fn point_to_point_links_skip_reserved_addresses() {
    let c = compile("front-pairs", &[]);
    let addresses = c
        .topology
        .addresses
        .iter()
        .filter(|address| c.design.networks[address.network].name == "front");
    assert_eq!(addresses.map(|address| address.address).min().unwrap().to_string(), "10.10.0.33");
}

#[test]
fn each_infiniband_subnet_has_roots_and_a_manager() {
    assert_eq!(
        bundle_of("atlas")["network/switches/compute-roots.txt"].matches("spine").count(),
        4
    );
    assert!(
        build_file(&compile("ib-rail-only", &[]), "network/switches/compute-managers.csv")
            .contains("\n7,")
    );
}

#[test]
fn the_roots_of_a_dragonfly_are_the_spines_of_one_group() {
    let bundle = build_bundle(&compile("ib-dragonfly", &[]));

    // The 16 spines are in four groups.
    assert_eq!(
        Vec::from_iter(bundle["network/switches/compute-roots.txt"].lines()),
        ["compute-spine-0", "compute-spine-1", "compute-spine-2", "compute-spine-3"]
    );
}
