//! Switches stand where they fit, and nothing is ordered in silence.

use std::collections::BTreeSet;

use crate::common::{aic, assert_findings, checked, directory, edited, findings, project};

/// The rack of each switch, in the order of the plan.
fn racks_of_switches(design: &str) -> Vec<String> {
    let c = checked(&project(design));
    let racks = c.topology.switches.iter().map(|switch| &c.design.racks[switch.rack.unwrap()]);
    racks.map(|rack| rack.name.clone()).collect()
}

#[test]
fn a_switch_avoids_a_rack_without_power() {
    let racks = racks_of_switches(
        r#"use std
        cluster site { kubernetes = "1.36" }
        rack train[16] { power = 40kW, host gpu[2] : dgx_b300 }
        rack old { power = 6kW, host head : control_plane_1u }
        rack net[4] { power = 40kW }
        fabric compute : infiniband {
          attach = train.gpu.rail, leaf = q3400_ra, topology : rail_optimized { unit = 72 }
        }"#,
    );
    assert!(racks.iter().all(|rack| rack.starts_with("net")), "{racks:?}");
}

#[test]
fn leaves_stand_near_their_hosts_and_spines_apart() {
    let racks = racks_of_switches(
        r#"use std
        cluster site { kubernetes = "1.36" }
        rack train[2] { row = 10 * index, column = 0, host gpu[4] : dgx_h100 }
        rack net[2] { row = 10 - 10 * index, column = 1 }
        fabric compute : infiniband {
          attach = train.gpu.rail, leaf = qm9700, topology : rail_optimized { unit = 4, spines = 2 }
        }"#,
    );
    assert_eq!(racks[..8], ["net-1"; 8]);
    assert_eq!(racks[8..16], ["net-0"; 8]);
    assert_ne!(racks[16], racks[17]);
}

#[test]
fn leaves_do_not_take_the_power_that_keeps_the_spines_apart() {
    let racks = racks_of_switches(
        r#"use std
        cluster site { kubernetes = "1.36" }
        rack train { host gpu[4] : dgx_h100 }
        rack net[2] { power = 3.5kW }
        fabric compute : infiniband {
          attach = train.gpu.rail, leaf = qm9700, topology : leaf_spine { leaves = 2, spines = 2 }
        }"#,
    );
    assert_ne!(racks[2], racks[3]);
}

#[test]
fn the_leaves_of_a_bond_get_different_racks() {
    let racks = racks_of_switches(
        r#"use std
        cluster site { kubernetes = "1.36" }
        rack near { host node[4] : server_1u }
        rack far { column = 20 }
        fabric lan : ethernet { attach = near.node.lan, leaf = switch_10g
          fewest_switches = true }"#,
    );
    assert_eq!(BTreeSet::from_iter(racks).len(), 2);
}

const DRAFT: &str = r#"use std
cluster site { kubernetes = "1.36" }
rack train[8] { power = 45kW, host gpu[3] : dgx_h100 }
rack net[2] { power = 40kW }
fabric compute : infiniband {
  attach = train.gpu.rail, leaf = qm9700, topology : rail_optimized { unit = 32, spines = 8 }
}
"#;

#[test]
fn the_help_for_reserved_ports_works_before_and_after_a_build() {
    for is_recorded in [false, true] {
        let dir = directory(&[("cluster.aic", DRAFT)]);
        let run = |words: &[&str]| {
            let (code, out, errors) = aic(dir.path(), words);
            assert_eq!(code, 0, "{words:?}: {errors}");
            out + &errors
        };
        run(&["lock"]);
        let spread = edited(&edited(DRAFT, "train[8]", "train[16]"), "gpu[3]", "gpu[2]");
        std::fs::write(dir.path().join("cluster.aic"), spread).unwrap();
        if is_recorded {
            assert!(run(&["build"]).contains("reserved or empty ports add 12 switches"));
        }

        let found = findings(dir.path(), &["check"]);
        assert_findings(&found, &["warning AIC1705 the ports of 8 removed hosts add 8 switches"]);
        assert!(run(&["check"]).contains("--fresh"));
        run(&["lock", "--prune"]);
        if is_recorded {
            run(&["replan", "compute", "--fresh"]);
        }
        assert!(run(&["build"]).contains("16 switches"));
        assert_findings(&findings(dir.path(), &["check"]), &[]);
    }
}

#[test]
fn the_edit_for_empty_ports_saves_what_the_summary_says() {
    let design = edited(&edited(DRAFT, "train[8]", "train[4]"), ", spines = 8", "");
    let dir = directory(&[("cluster.aic", &design)]);
    let summary = || {
        let (_, out, errors) = aic(dir.path(), &["build"]);
        out + &errors
    };
    let text = "add 2 switches and 160 links; to avoid that, set `switch_links { per_leaf = 12 }`";
    assert!(summary().contains("12 switches, 352 links") && summary().contains(text));
    let plan = std::fs::read_to_string(dir.path().join("build/network/README.md")).unwrap();
    assert!(plan.contains(text));

    let lean = edited(&design, "qm9700,", "qm9700, switch_links { per_leaf = 12 },");
    std::fs::write(dir.path().join("cluster.aic"), lean).unwrap();
    assert!(summary().contains("10 switches, 192 links") && !summary().contains("reserved"));
}

#[test]
fn the_racks_take_hosts_by_their_units_and_power() {
    // Each rack has 18U and 14.4 kW left, and a DGX H100 needs 8U and 10.2 kW.
    let dir = directory(&[("cluster.aic", DRAFT)]);
    let (_, out, _) = aic(dir.path(), &["capacity"]);
    assert!(
        out.contains("racks train: 8 like train-0-gpu-0; by the power; the units take 16"),
        "{out}"
    );
}

#[test]
fn a_workload_does_not_fit_in_an_empty_pool() {
    let design = r#"use std
        param count : Int = 2
        cluster site { kubernetes = "1.36", existing = [kubernetes] }
        host app : cpu_1u
        host node[count] : l40s_2u
        pool apps { hosts = app }
        pool gpus { hosts = node }
        workload chat : service {
          pool = gpus, image = "example.com/chat:1", gpus = 1, cpu = 8, memory = 16GiB
        }"#;
    let dir = directory(&[("cluster.aic", design)]);

    let (_, out, _) = aic(dir.path(), &["capacity", "--minimize", "count"]);
    assert!(out.contains("--set count=1"), "{out}");

    let (status, out, errors) = aic(dir.path(), &["build", "--set", "count=0"]);
    assert!(status == 1 && (out + &errors).contains("AIC0722"), "{errors}");

    let (status, out, _) = aic(dir.path(), &["capacity", "--set", "count=0", "--warn", "AIC0722"]);
    assert!(status == 1 && out.contains("the pool of `chat` has no hosts"), "{out}");
    assert_eq!(aic(dir.path(), &["capacity", "--set", "count=1"]).0, 0);
}

#[test]
fn the_search_trades_a_large_count_for_a_small_one() {
    let design = r#"use std
        param many : Int = 200
        param few : Int = 1
        cluster site { kubernetes = "1.36" }
        host head : server_1u
        control_plane { hosts = head }
        assert few >= 1 and many >= 40 and (many >= 200 or few >= 2)"#;
    let dir = directory(&[("cluster.aic", design)]);
    let (_, out, _) = aic(dir.path(), &["capacity", "--minimize", "many", "few"]);
    assert!(out.contains("--set many=40 --set few=2"), "{out}");
}

#[test]
fn the_search_survives_an_unknown_assertion() {
    let design = r#"use std
        param hosts : Int = 2
        cluster site { kubernetes = "1.36" }
        host head : server_1u
        host gpu[hosts] : dgx_h100
        control_plane { hosts = head }
        pool gpus { hosts = gpu }
        workload chat : inference {
          model = qwen3_32b, gpus = 2, load { requests = 8, input = 2000, output = 500 }
        }
        assert chat.time_per_token <= 80ms"#;
    let dir = directory(&[("cluster.aic", design)]);
    let (code, out, _) = aic(dir.path(), &["capacity", "--minimize", "hosts"]);
    assert!(code == 0 && out.contains("hosts = 1\n"), "{out}");
    assert!(out.contains("the counts rest on the estimated speed"), "{out}");
}

#[test]
fn a_gb300_rack_has_its_published_power_and_its_trays_are_managed() {
    let c = checked(&project(
        r#"use std
        cluster site { kubernetes = "1.36" }
        rack nvl : gb300_nvl72 { height = 48U, power = 142kW }
        rack net { }
        fabric oob : ethernet { attach = all.management, leaf = sn2201, uplink { links = 2 } }"#,
    ));
    let cables = crate::common::build_file(&c, "network/cables.csv");
    assert_eq!(cables.lines().filter(|row| row.contains("nvlink")).count(), 9 * 3);
}

#[test]
fn a_planning_value_is_not_called_stated() {
    let c = checked(&project(
        r#"use std
        cluster site { kubernetes = "1.36" }
        rack a { host guess : hgx_h100_8u, host sheet : dgx_h100 }
        rack b { host quoted : cpu_1u { power = 1kW } }"#,
    ));
    let parts = crate::common::build_file(&c, "network/bom.csv");
    for (model, basis) in
        [("hgx_h100_8u", "planning"), ("dgx_h100", "stated"), ("cpu_1u", "stated")]
    {
        assert!(parts.lines().any(|row| row.contains(model) && row.contains(basis)), "{parts}");
    }
}
