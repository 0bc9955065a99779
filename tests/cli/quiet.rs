//! Commands print little, and lead to the rest.

use crate::common::{aic, directory};

const DESIGN: &str = "use std\ncluster lab { kubernetes = \"1.36\" }\nhost node : l40s_2u\n\
    control_plane { hosts = node }\npool gpus { hosts = node }\nassert 0x7Ff == 2047\n";

#[test]
fn advice_is_counted_until_it_is_requested() {
    let project = directory(&[("cluster.aic", DESIGN)]);
    let (code, summary, messages) = aic(project.path(), &["check"]);
    assert!(code == 0 && summary.contains("(see `--advice`)"), "{summary}{messages}");
    assert!(!messages.contains("advice["), "{messages}");

    assert!(aic(project.path(), &["check", "--advice"]).2.contains("advice["));
    assert!(aic(project.path(), &["check", "--format", "json"]).1.contains("\"advice\""));
}

#[test]
fn a_search_finds_fields() {
    let (_, found, _) = aic(directory(&[]).path(), &["explain", "--search", "partition key"]);
    assert!(found.contains("\nnetwork.pkey  Partition key"), "{found}");
}

#[test]
fn a_second_plan_is_made_only_if_its_result_matters() {
    let design = "use std\ncluster lab { kubernetes = \"1.36\", distribution = k3s }\n\
        rack room { height = 48U, power = 30kW, host cp : cpu_1u, host web[2] : cpu_1u }\n\
        control_plane { hosts = room.cp }\npool web { hosts = room.web }\n\
        network lan { cidr = 192.168.1.0/24 }\n\
        fabric lan : ethernet { attach = all, topology : leaf_spine, leaf = sn5610, \
        spine = sn5610, racks = room }\n";
    let leaves = (0..4).map(|n| format!("lan.leaf[{n}] name=lan-leaf-{n} rack=room\n"));
    let lock = format!(
        "aic-lock 4 aic 0.14\n{}room.cp name=room-cp to.data/0=lan-leaf-2:swp1s0#1 \
        to.data/1=lan-leaf-3:swp1s0#2\n",
        String::from_iter(leaves)
    );
    let check = |design: &str, options: &[&str]| {
        let project = directory(&[("cluster.aic", design), ("cluster.lock", &lock)]);
        let (code, summary, messages) = aic(project.path(), &[&["check"], options].concat());
        (code, summary + &messages)
    };

    for options in [&["--advice"][..], &["--format", "json"], &["--warn", "advice"]] {
        assert!(check(design, options).1.contains("AIC1704"), "{options:?}");
    }
    assert_eq!(check(design, &["--deny", "AIC1704"]).0, 1);

    let allowed = design.replace("fabric lan", "@allow(AIC1704, \"grown\")\nfabric lan");
    assert_eq!(check(&allowed, &["--deny-warnings"]).0, 0);
    assert_eq!(check(&allowed, &[]), check(design, &[]));
}
