//! Every plug fits its cage, and every medium reaches. Only the CSV files and the table of parts
//! are read.

use proptest::prelude::*;
use proptest::sample::select;

use crate::common::{
    EXAMPLES, StringMap, build_bundle, bundle_of, checked, proptest_cases, reported,
};

fn rows(text: &str) -> Vec<StringMap> {
    csv::Reader::from_reader(text.as_bytes()).into_deserialize().map(Result::unwrap).collect()
}

fn number(row: &StringMap, column: &str) -> f64 {
    row[column].parse().unwrap()
}

fn fits(cage: &str, plug: &str) -> bool {
    let cages = rows(include_str!("../../src/plan/topology/links/cages.csv"));
    cage == plug
        || cages.iter().any(|row| {
            row["name"] == cage && row["also_accepts"].split(' ').any(|accepted| accepted == plug)
        })
}

fn check_kind(kind: &StringMap, bom: &str) {
    let media = rows(include_str!("../../src/plan/topology/links/media.csv"));
    let reaches = |row: &StringMap| {
        (&row["medium"], &row["name"]) == (&kind["medium"], &kind["standard"])
            && ["", &kind["speed_gbps"]].contains(&&*row["gbps"])
            && number(row, "reach_m") == number(kind, "reach_m")
    };
    assert!(
        media.iter().any(reaches) && number(kind, "longest_m") <= number(kind, "reach_m"),
        "{kind:?}"
    );

    for end in ["a", "b"] {
        let [cage, adapter, plug] =
            ["cage", "adapter", "plug"].map(|column| &*kind[&format!("{end}_{column}")]);
        match adapter {
            "" => assert!(fits(cage, plug), "{kind:?}"),
            _ => assert!(
                fits(cage, adapter) && fits("sfp28", plug) && bom.contains("(QSA)"),
                "{kind:?}"
            ),
        }

        match (&*kind["medium"], plug) {
            (_, "") | ("copper", "rj45") => {}
            (_, "rj45") => panic!("only twisted pair has RJ45 plugs: {kind:?}"),
            ("copper" | "fibre", _) => {
                assert!(bom.contains(&format!("transceiver,{plug}")), "{kind:?}")
            }
            _ => {}
        }
    }
}

/// Returns whether every link has a solution.
fn check(bundle: &StringMap) -> bool {
    let [kinds, cables] =
        ["links", "cables"].map(|name| rows(&bundle[&format!("network/{name}.csv")]));
    assert_eq!(kinds.iter().map(|kind| number(kind, "links")).sum::<f64>(), cables.len() as f64);
    for cable in &cables {
        let covers = |kind: &StringMap| {
            ["fabric", "speed_gbps", "medium"].iter().all(|key| kind[*key] == cable[*key])
                && number(cable, "length_m") <= number(kind, "longest_m")
        };
        assert!(kinds.iter().any(covers), "{cable:?}");
    }

    let solved = Vec::from_iter(kinds.iter().filter(|kind| !kind["standard"].is_empty()));
    for kind in &solved {
        check_kind(kind, &bundle["network/bom.csv"]);
    }
    solved.len() == kinds.len()
}

fn design([near, far]: [&str; 2], fabric: &str, column: u32) -> aic::Compilation {
    let text = format!(
        "use std\ncluster c {{ kubernetes = \"1.36\" }}\nsystem near : server_1u {{ \
            nic lan : {near} }}\nsystem far : server_1u {{ nic lan : {far} }}\nrack a {{ \
            height = 20U, host h[3] : near }}\nrack b {{ column = {column}, host h[2] : \
            far }}\nfabric lan : ethernet {{ racks = a, {fabric} }}\nnetwork lan {{ cidr = \
            10.0.0.0/24 }}\ncontrol_plane {{ hosts = a.h[0] }}\npool p {{ hosts = b.h }}\n"
    );
    checked(&[("cluster.aic".into(), text)].into())
}

#[test]
fn the_parts_of_every_example_connect() {
    let cabled = Vec::from_iter(
        EXAMPLES.iter().filter(|name| bundle_of(name).contains_key("network/cables.csv")),
    );
    assert!(cabled.len() > 10);
    for name in cabled {
        assert!(check(bundle_of(name)), "{name}");
    }
}

/// The expected parts are those of the vendors' data sheets.
#[test]
fn ports_and_length_decide_the_parts() {
    let spines = "leaf = switch_25g, spine = switch_100g, topology : leaf_spine { leaves = 2 }";
    for (nic, fabric, column, expected) in [
        ("ethernet_10g", "leaf = switch_25g", 1, ",30,rj45,,rj45,sfp28,,sfp_plus"),
        ("ethernet_10g", "leaf = switch_25g", 60, "host,10,copper,,"),
        ("ethernet_10g", "leaf = switch_100g", 1, "host,10,copper,,"),
        ("ethernet_25g", "leaf = switch_10g", 1, "sfp28,,sfp28,qsfp28,qsa,sfp28"),
        ("connectx_7", "leaf = sn5610", 40, "400,fibre,SR4,30,50"),
        ("connectx_7", "leaf = sn5610", 100, "400,fibre,DR4,70,100"),
        ("bluefield_3_b3220", spines, 1, "host,25,"),
        ("ethernet_25g", &format!("{spines}, link_rate = 25Gb/s"), 1, "leaf,100,"),
    ] {
        let bundle = build_bundle(&design([nic; 2], fabric, column));
        assert!(
            bundle["network/links.csv"].contains(expected),
            "{nic}: {}",
            bundle["network/links.csv"]
        );
    }
}

/// The standard of the fibres between a port and a leaf's cages. It is empty if none fits.
fn host_standard(port: &str, cage: &str, planes: u32) -> String {
    let text = format!(
        "use std\ncluster c {{ kubernetes = \"1.36\" }}\n\
        nic card {{ port[1] {{ connectors = [osfp], {port} }} }}\n\
        switch box {{ link_type = ethernet, cage[64] {{ connector = osfp, {cage} }} }}\n\
        system node : server_1u {{ nic rail[1] : card }}\nrack a {{ host h[2] : node }}\n\
        fabric f : roce {{ attach = a.h.rail, leaf = box, planes = {planes}, congestion {{}}, \
        cables {{ prefer = [fibre] }} }}\n"
    );
    let bundle = build_bundle(&checked(&[("cluster.aic".into(), text)].into()));
    let kinds = rows(&bundle["network/links.csv"]);
    kinds.iter().find(|kind| kind["a_tier"] == "host").unwrap()["standard"].clone()
}

#[test]
fn the_lane_rate_decides_the_optics() {
    let unstated = "rate = 800Gb/s";
    let four_lanes = "rate = 800Gb/s, lane_rate = 200Gb/s";
    let eight_lanes = "rate = 800Gb/s, lane_rate = 100Gb/s";
    let half_as_fast = "rate = 400Gb/s, lane_rate = 100Gb/s";
    let lanes_of_100 = "rate = 800Gb/s";
    let lanes_of_200 = "links = 2, rate = 800Gb/s, \
        breakout = [{ links = 4, rate = 400Gb/s }, { links = 8, rate = 200Gb/s }]";

    for (port, cage, planes, expected) in [
        (unstated, lanes_of_100, 1, "2×SR4"),
        (eight_lanes, lanes_of_100, 1, "2×SR4"),
        (four_lanes, lanes_of_100, 1, ""),
        (four_lanes, lanes_of_200, 1, "DR4"),
        (four_lanes, lanes_of_200, 2, "DR2"),
        (four_lanes, lanes_of_200, 4, "DR1"),
        (eight_lanes, lanes_of_200, 1, ""),
        // No module has the sixteen fibre pairs of four DR4 links.
        (half_as_fast, lanes_of_200, 1, ""),
    ] {
        assert_eq!(host_standard(port, cage, planes), expected, "{port}; {cage}; {planes}");
    }
}

#[test]
fn a_vera_rubin_rack_has_parts_for_four_planes() {
    let text = "use std\ncluster c { kubernetes = \"1.36\" }\n\
        rack nvl : vera_rubin_nvl72 { height = 48U }\nrack net { height = 48U }\n\
        fabric f : roce { attach = nvl.tray.rail, leaf = sn6600, planes = 4, congestion {}, \
        racks = net, cables { prefer = [fibre] } }\n";
    let bundle = build_bundle(&checked(&[("cluster.aic".into(), text.to_owned())].into()));
    let kinds = rows(&bundle["network/links.csv"]);
    let hosts = kinds.iter().find(|kind| kind["a_tier"] == "host").unwrap();

    // Each of the 18 trays has eight NICs.
    assert_eq!(number(hosts, "links"), f64::from(18 * 8 * 4));
    assert_eq!(hosts["standard"], "DR1");
}

#[test]
fn a_vera_rubin_pool_gets_a_driver_that_knows_its_gpus() {
    let design = |gpu: &str| {
        let text = format!(
            "use std\ncluster c {{ kubernetes = \"1.36\" }}\n\
            rack nvl : vera_rubin_nvl72 {{ height = 48U }}\npool gpus {{ hosts = nvl.tray{gpu} }}\n"
        );
        checked(&[("cluster.aic".into(), text)].into())
    };
    let is_outdated = |gpu| design(gpu).diagnostics.iter().any(|found| found.code == "AIC0808");

    assert!(build_bundle(&design(""))["install/gpu-operator/values.yaml"].contains("620.70.10"));
    assert!(!is_outdated(""));
    assert!(is_outdated(", gpu { driver = \"595\" }"));
}

#[test]
fn capability_11_does_not_need_the_driver_of_rubin() {
    let text = "use std\ncluster c { kubernetes = \"1.36\" }\n\
        gpu own : l40s { compute_capability = \"11.0\" }\nsystem s : l40s_2u { gpu[4] : own }\n\
        host h : s\npool p { hosts = h }\n";
    let bundle = build_bundle(&checked(&[("cluster.aic".into(), text.to_owned())].into()));
    assert!(bundle["install/gpu-operator/values.yaml"].contains("version: \"580."));
}

const NICS: &[&str] = &[
    "ethernet_1g_dual",
    "ethernet_10g",
    "ethernet_25g",
    "connectx_6_dx",
    "bluefield_3_b3220",
    "connectx_7",
];
const LEAVES: &[&str] = &["switch_10g", "switch_25g", "switch_100g", "sn4600", "sn4700", "sn5610"];

proptest! {
    #![proptest_config(proptest_cases(80))]

    #[test]
    fn a_link_has_parts_that_connect_or_a_diagnostic(
        nics in [select(NICS), select(NICS)],
        [leaf, spine] in [select(LEAVES), select(&LEAVES[2..])],
        prefer in select(&["dac, fibre", "fibre", "dac, acc, aoc, fibre"][..]),
        column in select(&[1, 2, 30, 100, 400][..]),
    ) {
        let switches = format!("leaf = {leaf}, spine = {spine}, oversubscription = 8:1");
        let c = design(nics, &format!("{switches}, cables {{ prefer = [{prefer}] }}"), column);
        prop_assume!(!c.has_errors());

        let is_reported = c.diagnostics.iter().any(|found| found.code == "AIC0412");
        assert_eq!(check(&build_bundle(&c)), !is_reported, "{:?}", reported(&c));
    }
}
