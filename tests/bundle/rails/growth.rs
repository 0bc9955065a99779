//! A locked cluster keeps its address blocks and its names.

use std::collections::BTreeSet;

use super::addresses::POOLS;
use super::{bundle, case, with_code};
use crate::common::{
    StringMap, aic, assert_findings, commands, compared, directory, documents, some, with_edits,
    with_file, write_files,
};
use crate::topology::lock::locked;

fn block_size(files: &StringMap) -> u64 {
    documents(&bundle(files), POOLS)[0]["spec"]["perNodeBlockSize"].as_u64().unwrap()
}

/// The design with the lock file that version 0.5 wrote.
fn locked_before_rails(files: &StringMap) -> StringMap {
    let lock = &locked(files)["cluster.lock"];
    let devices = lock
        .lines()
        .skip(1)
        .filter(|line| !line.starts_with("network:") && !line.starts_with("pool:"));
    let lines = Vec::from_iter(devices).join("\n");
    with_file(files, "cluster.lock", format!("aic-lock 4 aic 0.5\n{lines}\n"))
}

fn grown(files: &StringMap) -> StringMap {
    with_edits(files, &[("gpu[2]", "gpu[4]")])
}

/// The kinds and names of the network objects, which must be unique.
fn names(files: &StringMap) -> BTreeSet<String> {
    let bundle = bundle(files);
    let mut names = BTreeSet::new();
    for path in
        bundle.keys().filter(|path| path.starts_with("kubernetes/network/") || *path == POOLS)
    {
        for object in documents(&bundle, path) {
            // Each kind of secondary network becomes a NetworkAttachmentDefinition.
            let kind = if path.ends_with("-networks.yaml") {
                &"attachment".into()
            } else {
                &object["kind"]
            };
            assert!(names.insert(format!("{kind} {}", object["metadata"]["name"])), "{object}");
        }
    }
    names
}

#[test]
fn a_new_cluster_can_double() {
    let files = locked(&case("grow", &[]));
    assert_eq!(block_size(&grown(&files)), block_size(&files));
    assert_findings(&with_code(&grown(&files), "AIC0603"), &[]);
}

#[test]
fn an_older_lock_keeps_its_blocks() {
    let files = locked_before_rails(&case("grow", &[]));
    assert_eq!(block_size(&files), 127);
    assert_findings(&with_code(&files, "AIC0603"), &[]);
    assert_findings(&with_code(&grown(&files), "AIC0603"), &["locked to 2 blocks of 127"]);
}

#[test]
fn commands_keep_the_blocks_until_they_are_replanned() {
    let files = locked_before_rails(&case("grow", &[]));
    let dir = directory(&[]);
    let lock = dir.path().join("cluster.lock");
    let text = || std::fs::read_to_string(&lock).unwrap();
    let run = |command: &str| {
        let (code, out, errors) = aic(dir.path(), &Vec::from_iter(command.split(' ')));
        assert_eq!(code, 0, "{command}: {out}{errors}");
        out
    };
    write_files(dir.path(), &files);

    run("lock --defaults");
    run("build");
    let recorded = text();
    assert!(recorded.contains("\nnetwork:rail[0] ippool=rail0 block=127 "));

    std::fs::remove_file(&lock).unwrap();
    assert!(aic(dir.path(), &["build"]).2.contains("Nothing was written"));
    run("lock --from build");
    assert_eq!(text(), recorded);

    run("mv network.rail network.lane");
    assert!(text().contains("network:lane[7] ippool=rail7 block=127"));
    run("mv network.lane network.rail");

    std::fs::write(dir.path().join("cluster.aic"), &grown(&files)["cluster.aic"]).unwrap();
    assert!(run("replan rail --dry-run").contains("rail[0]: 127 → 31"));
    assert_eq!(text(), recorded);
    run("replan rail");

    let steps = run("rollout build");
    let (_, rest) =
        steps.split_once("detach gpu-0-node gpu-1-node gpu-2-node gpu-3-node").expect(&steps);
    let (apply, rest) = rest.split_once("operate.sh blocks").unwrap();
    assert!(apply.contains("kubernetes/rails") || apply.contains("install.sh"), "{steps}");
    assert!(rest.contains("operate.sh uncordon gpu-0-node"));
}

#[test]
fn additions_rename_nothing() {
    let hosts = "rack more { power = 40kW, host node : dgx_h100 }\n";
    let attached = ("attach = gpu.node.rail", "attach = [gpu.node.rail, more.node.rail]");
    let second_fabric = format!(
        "{hosts}fabric second : infiniband {{ attach = more.node.rail, leaf = qm9700 }}
        network other[8] {{ fabric = second, rail = index, cidr = \"172.18.{{index}}.0/24\" }}
        pool extra {{ hosts = more.node, rdma : sriov {{ fabric = second }} }}\npool gpus"
    );
    let pool =
        |mode| format!("{hosts}pool extra {{ hosts = more.node, rdma : {mode} }}\npool gpus");
    let model = format!("{hosts}pool gpus {{ hosts = [more.node, gpu.node]");

    for mode in some(
        ["rdma : sriov { fabric = compute }", "rdma : shared { fabric = compute, per_host = 4 }"],
        16,
    ) {
        let design = case("gateway", &[("rdma : sriov", mode)]);
        for files in [locked(&design), locked_before_rails(&design)] {
            let before = names(&files);
            for edits in [
                &[("pool gpus", &*second_fabric)][..],
                &[attached, ("pool gpus", &pool("host_device"))],
                &[attached, ("pool gpus", &pool("sriov"))],
                &[attached, ("pool gpus { hosts = gpu.node", &model)],
            ] {
                let changed = with_edits(&files, edits);
                assert!(names(&changed).is_superset(&before), "{mode} {edits:?}");
                assert!(bundle(&changed) == bundle(&locked(&changed)), "{mode} {edits:?}");
            }
        }
    }
}

#[test]
fn damaged_rail_entries_are_reported() {
    let files = locked(&case("grow", &[]));
    for (line, message) in [
        ("network:rail[9] block=0", "`block=0` is not valid"),
        ("network:rail[9] ippool=a\"b", "is not valid"),
        ("network:rail[0] block=5", "conflicts with an earlier line"),
    ] {
        let damaged =
            with_file(&files, "cluster.lock", format!("{}{line}\n", files["cluster.lock"]));
        assert_findings(&with_code(&damaged, "AIC17"), &[message]);
    }
}

#[test]
fn another_server_model_leaves_the_deployed_hosts_alone() {
    let without =
        [("rack more", "// rack more"), (", more.node.rail]", "]"), (", more.node]", "]")];
    let files = locked(&case("two-servers", &without));
    let mut grown = files.clone();
    grown.extend(case("two-servers", &[]));

    let comparison = compared(&files, &grown);
    for change in comparison.changes {
        assert_eq!(change.touches.hosts, 0, "{change:?}");
    }
}

#[test]
fn pods_stop_before_a_routed_rail_becomes_bridged() {
    let files = locked(&case("supernet", &[]));
    let steps = commands(&compared(
        &files,
        &with_edits(&files, &[("rdma : sriov", "rdma : sriov { vfs = 2 }")]),
    ));
    assert!(steps.contains("operate.sh detach gpu-0-node gpu-1-node"), "{steps}");
}
