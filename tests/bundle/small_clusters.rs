//! Tests for small clusters and first-time use.

use crate::bundle::enum_values::{Case, sources};
use crate::common::{
    StringMap, aic, build_bundle, build_file, bundle_of, checked, example, reported, with_edits,
    with_file, write_files,
};
use crate::language::diagnostics::assert_mentions;

const LONGHORN: &str = "longhorn { hosts = ws, capacity = 1TB }";
const CAMERAS: [(&str, &str); 2] = [
    ("control_plane {", "network cameras { vlan = 30, cidr = 192.168.30.0/24 }\ncontrol_plane {"),
    (
        "port http",
        "startup = 30min, interface { network = cameras, address = 192.168.30.9 }\nport http",
    ),
];
const EOS: Case = (
    "examples/training",
    "eos",
    &[
        (
            "attach = all, leaf = sn4600c",
            "attach = all, topology : leaf_only { leaves = 2 }, leaf = box",
        ),
        ("use std", "use std\nswitch box : switch_100g { os = eos }"),
    ],
);

/// Additional designs for `enum_values.rs`.
pub const CASES: &[Case] = &[
    EOS,
    ("examples/sparks", "plain", &[]),
    ("examples/server", "plain", &[]),
    (
        "examples/server",
        "second-interface",
        &[
            CAMERAS[0],
            CAMERAS[1],
            ("\"1.36\"", "\"1.36\", pods { network = lan, cidr = 10.244.0.0/16 }"),
        ],
    ),
    (
        "examples/workstations",
        "pod-on-lan",
        &[("port http", "interface { network = lan, address = 192.168.1.9 }\nport http")],
    ),
    (
        "examples/workstations",
        "talos",
        &[
            ("= k3s", "= talos"),
            ("gateway office {", "gateway office { addresses = 192.168.1.9,"),
            ("rtx_4090", "v100_pcie_32"),
            (
                "quay.io/jupyter/pytorch-notebook:cuda12-2026-07-20",
                "registry.example.com/notebook:1",
            ),
        ],
    ),
    ("examples/workstations", "openebs", &[(LONGHORN, "openebs")]),
    ("examples/workstations", "local-path", &[(LONGHORN, "local_path")]),
    (
        "examples/workstations",
        "smb",
        &[
            (LONGHORN, "smb { server = \"//192.168.1.5/home\", capacity = 4TB }"),
            ("storage disks", "@allow(unkept-mounts, \"it needs a password\")\nstorage disks"),
        ],
    ),
    ("examples/workstations", "gigabit-switch", &[("existing = true", "leaf = switch_1g")]),
];

fn check_example(name: &str, edits: &[(&str, &str)]) -> aic::Compilation {
    checked(&with_edits(&example(name), edits))
}

#[test]
fn each_shape_of_new_builds() {
    for shape in ["workstations", "training", "inference", "cloud"] {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(aic(dir.path(), &["new", ".", "--like", shape]).0, 0);
        assert_eq!(aic(dir.path(), &["build", "--deny-warnings"]).0, 0, "{shape}");
        assert!(!aic(dir.path(), &["images"]).1.contains("example.com"), "{shape}");
    }
}

#[test]
fn a_pool_may_have_unequal_hosts() {
    let hosts =
        ("gpu = rtx_4090, gpus = 2", "gpu = [rtx_3090, l4, rtx_4090][index], gpus = index + 1");
    let unequal = check_example("workstations", &[hosts]);
    let found = unequal.diagnostics.iter().find(|found| found.code == "AIC0708").unwrap();
    assert!(found.fixes[0].title.contains("mixed = true"), "{found:?}");

    let c = check_example(
        "workstations",
        &[hosts, ("pool gpus {", "pool gpus { mixed = true,"), ("gpus = 1", "gpus = 3")],
    );
    assert_eq!(reported(&c), [""; 0]);
    let watts: Vec<i128> = c.design.hosts.iter().map(|host| host.power.unwrap().whole()).collect();
    assert_eq!(watts, [400 + 350, 400 + 2 * 72, 400 + 3 * 450]);
    assert_eq!(
        c.design.hosts[c.nodes.pods.iter().flatten().next().unwrap().placed[0]].name,
        "ws-2"
    );
}

#[test]
fn a_mixed_pool_with_two_drivers_is_not_told_to_set_mixed() {
    let hosts = ("gpu = rtx_4090", "gpu = [rtx_3090, mi210, rtx_4090][index]");
    let c = check_example("workstations", &[hosts, ("pool gpus {", "pool gpus { mixed = true,")]);

    let found = c.diagnostics.iter().find(|found| found.code == "AIC0708").unwrap();
    assert!(format!("{:?}", found.help).contains("`mixed` needs the same"), "{found:?}");
}

#[test]
fn any_system_may_have_fewer_gpus() {
    for system in ["dgx_h100", "hgx_h100_8u", "dgx_a100", "l40s_2u"] {
        let c = check_example(
            "workstations",
            &[("workstation { gpu = rtx_4090,", &format!("{system} {{"))],
        );
        assert!(!c.has_errors(), "{system}: {:?}", reported(&c));
        assert!(c.design.hosts.iter().all(|host| host.system.gpus().count() == 2));
    }
}

#[test]
fn spark_pair_has_direct_cable_and_unified_memory() {
    let cables = &bundle_of("sparks")["network/cables.csv"];
    assert!(
        cables.lines().count() == 2 && cables.contains("spark-0") && cables.contains("spark-1")
    );
    assert!(reported(&check_example("sparks", &[("64GiB", "110GiB")]))[0].starts_with("AIC1004"));
    let locked = crate::topology::lock::locked(&example("sparks"));
    assert_eq!(build_file(&checked(&locked), "network/cables.csv"), *cables);
}

#[test]
fn volta_ends_with_580_and_has_the_closed_modules() {
    let volta = ("rtx_4090", "v100_pcie_32");
    assert!(
        build_bundle(&crate::common::checked_despite(
            &crate::common::with_edits(&crate::common::example("workstations"), &[volta]),
            &["AIC0809"]
        ))
        .values()
        .any(|text| text.contains("kernelModuleType: proprietary"))
    );
    let newer = ("pool gpus {", "pool gpus { gpu { driver = \"595\" },");
    assert!(reported(&check_example("workstations", &[volta, newer]))[0].starts_with("AIC0808"));
}

#[test]
fn mig_profile_limits_gpu_memory() {
    let sliced = |taken: &str| {
        let pool = "pool gpus { gpu { driver = \"580\", mig { strategy = mixed, layout = \
            [\"1g.6gb\"] } },";
        let slice = format!("gpu {{ mig = \"1g.6gb\", memory = {taken} }}");
        check_example(
            "workstations",
            &[("rtx_4090", "a30"), ("pool gpus {", pool), ("gpus = 1", &slice)],
        )
        .has_errors()
    };
    assert_eq!((sliced("5GiB"), sliced("7GiB")), (false, true));
}

#[test]
fn no_switch_gets_the_file_of_another_vendor() {
    let eos = sources(&EOS);
    insta::assert_snapshot!(build_file(&checked(&eos), "network/switches/lan-leaf-0.eos.cfg"));
    for (os, port) in [("eos", ",Ethernet2/1,"), ("junos", ",et-0/0/1,"), ("nxos", ",Ethernet1/2,")]
    {
        let texts = with_edits(&eos, &[("os = eos", &format!("os = {os}"))]);
        let bundle = build_bundle(&checked(&texts));
        assert!(bundle["network/cables.csv"].contains(port), "{os}");
        assert_eq!(bundle.keys().any(|path| path.contains("/lan-leaf")), os == "eos");
        assert_eq!(bundle["network/README.md"].contains("Configure lan-leaf"), os != "eos");
        assert_eq!(
            build_file(&checked(&crate::topology::lock::locked(&texts)), "network/cables.csv"),
            bundle["network/cables.csv"]
        );
    }
}

#[test]
fn an_eos_leaf_bonds_its_uplinks_and_peers_with_gateway_hosts() {
    let gateway = "gateway way { addresses = 10.50.0.1, bgp { peers = [10.10.0.2, 10.10.0.3] } }\n\
        control_plane {";
    let edits = [("uplink { links = 1 }", "uplink { links = 2 }"), ("control_plane {", gateway)];
    let bundle = build_bundle(&checked(&with_edits(&sources(&EOS), &edits)));
    assert_mentions(
        &bundle["network/switches/lan-leaf-0.eos.cfg"],
        &[
            // Another number would recreate the bond on running switches.
            "\ninterface Port-Channel1140\n   description site\n",
            "\ninterface Vlan1\n   ip address 10.10.0.2/24\n",
            "\n   neighbor 10.10.0.10 remote-as 65100\n",
        ],
    );
}

#[test]
fn a_pod_cannot_take_the_address_of_a_host() {
    let hosts =
        ("gpus = 2", "gpus = 2, address = [192.168.1.60, 192.168.1.61, 192.168.1.62][index]");
    for (address, expected) in [("192.168.1.61", 1), ("192.168.1.63", 0)] {
        let interface = format!("interface {{ network = lan, address = {address} }}\nport http");
        let found = reported(&check_example("workstations", &[hosts, ("port http", &interface)]));
        let is_right = found.len() == expected && found.iter().all(|line| line.contains("AIC0614"));
        assert!(is_right, "{address}: {found:?}");
    }
}

#[test]
fn foreign_syntax_gets_help_message() {
    let typed = [
        ("\"580\"", "580", "`\"580\"`"),
        (": l40s_2u", ": l40s", "gpu = l40s"),
        ("= false", "= False", "lowercase"),
        ("= false", "= no", "`false`"),
        ("cpu = 8", "cpu = if true { 3 } else { 4 }", "then"),
        ("cpu = 8", "cpu = true ? 3 : 4", "then"),
        ("cpu = 8", "cpu = 3 if true else 4", "then"),
        ("cpu = 8", "cpu = var.n", "param"),
        ("cpu = 8", "cpu = 8 # n", "`//`"),
        ("gpus = 1", "gpu = 1", "`gpus = …`"),
        ("topology :", "topology =", "colon"),
        ("use std", "import std", "`use std"),
        (": cpu_1u", ": cpu_1u { count = 2 }", "name[4]"),
        ("pool gpus {", "resource \"pool\" \"gpus\" {", "write `pool gpus`"),
    ];
    for (right, wrong, help) in typed {
        let diagnostics = check_example("starter", &[(right, wrong)]).diagnostics;
        assert!(
            diagnostics.iter().any(|d| d.help.as_ref().is_some_and(|text| text.contains(help))),
            "{wrong}"
        );
    }
}

#[test]
fn a_rack_and_a_pool_may_have_one_name() {
    assert_eq!(reported(&check_example("training", &[("pool gpus", "pool gpu")])), [""; 0]);
}

#[test]
fn fix_never_substitutes_other_hardware() {
    let first = |gpu| check_example("workstations", &[("rtx_4090", gpu)]).diagnostics.remove(0);
    let other = first("rtx_2070");
    assert!(other.fixes.is_empty() && other.help.unwrap().contains("declare `gpu rtx_2070"));
    assert!(!first("rtx4090").fixes.is_empty());
}

#[test]
fn bom_excludes_virtual_hosts() {
    let machine = ("host ws[3]", "host pve : server_4u { gpu = rtx_4090, gpus = 6 }\nhost ws[3]");
    let inside = ("gpus = 2 }", "gpus = 2, memory = 64GiB, machine = pve }");
    let bundle = build_bundle(&check_example(
        "workstations",
        &[machine, inside, ("1TB", "1TB, replicas = 1")],
    ));
    let (_, bill) = bundle.iter().find(|(path, _)| path.ends_with("bom.csv")).unwrap();
    assert!(bill.contains("server_4u") && !bill.contains("workstation"), "{bill}");
}

#[test]
fn a_shared_port_is_up() {
    let netplan = &bundle_of("sparks")["hosts/gpus/netplan.yaml"];
    assert_eq!(netplan.matches("mtu: 9000").count(), 2);
}

#[test]
fn second_network_keeps_default_route() {
    let second = "network cameras { vlan = 30, cidr = 192.168.30.0/24 }\ncontrol_plane {";
    let bundle = build_bundle(&check_example("workstations", &[("control_plane {", second)]));
    assert_eq!(bundle["hosts/gpus/netplan.yaml"].matches("via: \"192.168.1.1\"").count(), 3);
}

const PAIR: &str = "use std
cluster pair { kubernetes = \"1.36\", distribution = k3s }
host node[2] : server_2u { gpu = l40s, gpus = 2, sockets = 1, cores = 16
  nic = connectx_7, nics = 2 }
fabric lan : ethernet { ‹attach = all,› existing = true }
fabric wire : roce { ‹attach = node.rail,› topology : direct }
network lan { cidr = 192.168.1.0/24 }
network rail[2] { ‹fabric = wire, rail = index,› cidr = \"172.16.{index}.0/24\" }
control_plane { hosts = node[0] }
pool gpus { hosts = node, rdma : shared }
queue everyone { ‹gpus = 4› }
workload fit : training {
  image = \"registry.example.com/fit:1\", nodes = 2, cpu = 4, memory = 64GiB
  parallel { ‹data = 4,› tensor = 1 }
}
assert count(node[0].cpu) == 1 and node[0].cpu[0].cores == 16
";

#[test]
fn omitted_fields_match_explicit_defaults() {
    let plan = |text: String| {
        let c = checked(&with_file(&StringMap::new(), "cluster.aic", text));
        assert_eq!(reported(&c), [""; 0]);
        build_bundle(&c).remove("plan.json")
    };
    assert_eq!(
        plan(PAIR.replace(['‹', '›'], "")),
        plan(PAIR.split(['‹', '›']).step_by(2).collect())
    );
}

#[test]
fn one_mistake_about_a_gpu_is_one_message() {
    assert_eq!(reported(&check_example("workstations", &[("rtx_4090", "rtx_4091")])).len(), 1);
    let foreign = reported(&check_example("amd", &[("\"6.4\"", "\"580\"")]));
    assert_eq!(foreign.len(), 1, "{foreign:?}");
    assert_mentions(&foreign[0], &["AIC0804", "580", "NVIDIA driver"]);
}

#[test]
fn a_part_with_a_comma_is_quoted_once() {
    let switch = "use std\nswitch box : sn4600c { part = \"leaf, 2U\" }";
    let bundle = build_bundle(&check_example(
        "training",
        &[("leaf = sn4600c", "leaf = box"), ("use std", switch)],
    ));
    assert!(bundle["network/bom.csv"].contains(",\"leaf, 2U\","), "{}", bundle["network/bom.csv"]);
}

#[test]
fn commands_report_missing_inputs() {
    let dir = tempfile::tempdir().unwrap();
    write_files(dir.path(), &example("starter"));
    let cases: [(&[&str], &str); 4] = [
        (&["eval", "sum(all.racks.draw)"], "power draw of sn2201"),
        (&["why", "notebook"], "aic trace notebook"),
        (&["capacity", "--without", "shelf.gpu[0]"], "failed hosts       shelf-gpu-0"),
        (&["test"], "no tests"),
    ];
    for (command, expected) in cases {
        let (_, out, errors) = aic(dir.path(), command);
        assert!(format!("{out}{errors}").contains(expected), "{command:?}: {out}{errors}");
    }
}

#[test]
fn the_tutorial_has_the_design_of_both_readmes() {
    fn design(page: &str) -> &str {
        let (_, rest) = page.split_once("```aic\n").unwrap();
        rest.split_once("```").unwrap().0
    }

    let tutorial = design(include_str!("../../docs/tour.md"));
    assert_eq!(design(include_str!("../../README.md")), tutorial);
    assert_eq!(design(include_str!("../../README.zh-CN.md")), tutorial);

    let c = checked(&with_file(&StringMap::new(), "cluster.aic", tutorial));
    assert_eq!(reported(&c), [""; 0]);
    build_bundle(&c);
}

/// Runs the `sh` blocks of each README. A shell function replaces Cargo.
#[cfg(unix)]
#[test]
fn readme_commands_succeed() {
    const FUNCTIONS: &str = r#"
aic() { "$AIC" "$@"; }
cargo() { if [ "$1" = run ]; then shift 2 && aic "$@"; fi; }
mkdir examples && cp -R "$EXAMPLES/training" examples
"#;
    for page in [include_str!("../../README.md"), include_str!("../../README.zh-CN.md")] {
        let blocks = page.split("```sh\n").skip(1).filter_map(|block| block.split("```").next());
        let script: String = std::iter::once(FUNCTIONS).chain(blocks).collect();
        let dir = tempfile::tempdir().unwrap();
        let out = std::process::Command::new("sh")
            .args(["-exc", script.as_str()])
            .env("AIC", env!("CARGO_BIN_EXE_aic"))
            .env("EXAMPLES", concat!(env!("CARGO_MANIFEST_DIR"), "/examples"))
            .current_dir(dir.path())
            .output()
            .unwrap();
        assert!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
        assert!(dir.path().join("build/README.md").is_file());
        assert!(dir.path().join("lab/build/README.md").is_file());
    }
}

#[test]
fn the_alert_of_a_mixed_pool_counts_the_gpus_of_each_host() {
    let design = r#"use std
cluster lab { kubernetes = "1.36" }
host head : server_1u
host small : workstation { gpu = rtx_a6000, gpus = 2 }
host large : server_4u { gpu = rtx_a6000, gpus = 4 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = head }
pool gpus { hosts = [small, large], mixed = true }
storage disk : local_path { metrics = true }
"#;
    let bundle =
        crate::common::build_bundle(&crate::common::checked(&crate::common::project(design)));
    assert!(bundle.values().any(|text| text.contains("than the 6 in the design")));
}
