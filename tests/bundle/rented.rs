//! Rented, managed and imported clusters. The expected values come from the providers' manuals and
//! from the hardware that each input describes.

use serde_json::{Value, json};

use super::combinations::generator::Dice;
use crate::common::{
    StringMap, aic, build_bundle, checked, commands, compared, documents, example, findings, items,
    project, reported, site, some, with_edits, with_file,
};

fn path(name: &str) -> String {
    format!("{}/tests/data/rented/{name}", env!("CARGO_MANIFEST_DIR"))
}

fn case(name: &str, edits: &[(&str, &str)]) -> StringMap {
    with_edits(&project(&std::fs::read_to_string(path(&format!("{name}.aic"))).unwrap()), edits)
}

fn built(files: &StringMap) -> StringMap {
    build_bundle(&checked(files))
}

fn messages(files: &StringMap) -> String {
    reported(&checked(files)).join("\n")
}

fn job_resources(bundle: &StringMap) -> Value {
    let job = &documents(bundle, "kubernetes/workloads/sft/jobset.yaml")[0];
    job.pointer("/spec/replicatedJobs/0/template/spec/template/spec/containers/0/resources")
        .unwrap()
        .clone()
}

#[test]
fn a_job_requests_one_unit_of_the_providers_rdma_resource() {
    let without_fabric =
        case("one-rdma-name", &[("fabric ib : infiniband { existing = true }", "")]);
    for (files, count) in
        [(site("coreweave"), "any"), (without_fabric, "any"), (case("rdma-ignored", &[]), "64")]
    {
        let bundle = built(&files);
        assert_eq!(job_resources(&bundle)["limits"]["rdma/ib"], "1");
        assert!(bundle["kubernetes/workloads/sft/jobset.yaml"].contains("IPC_LOCK"));
        assert!(bundle["install/ready.sh"].contains(&format!("rdma/ib={count}")));
        assert!(bundle.values().all(|text| !text.contains("rdma/rail")));
    }
}

#[test]
fn a_provider_without_a_fabric_has_networks_and_exclusive_ports() {
    let files = with_edits(
        &site("coreweave"),
        &[
            ("fabric ib : infiniband { attach = gpu.rail, existing = true }", ""),
            (
                "[\"rdma/ib\"]",
                "[\"nvidia.com/hostdev\"], rdma_networks = [\"a@fabric0\", \"net/b\"]",
            ),
            ("rdma : shared", "rdma : host_device"),
        ],
    );
    let bundle = built(&files);
    assert_eq!(job_resources(&bundle)["limits"]["nvidia.com/hostdev"], "8");
    assert!(bundle["kubernetes/workloads/sft/jobset.yaml"].contains("default/a@fabric0, net/b"));
}

#[test]
fn an_imported_cable_list_keeps_interfaces_and_lengths() {
    let cables = "a_device,a_port,b_device,b_port,type,length\n\
        gpu01,ens1f0,leaf01,swp1,dac,3\ngpu01,ens1f1,leaf01,swp2,aoc,10\n";
    let dir = crate::common::directory(&[("cables.csv", cables)]);
    assert_eq!(aic(dir.path(), &["import", "cables.csv", "-o", "o"]).0, 0);

    let read = |file| std::fs::read_to_string(dir.path().join(file)).unwrap();
    assert!(read("o/cluster.aic").contains("\"ens1f1\"") && read("o/lan.csv").contains("aoc,10"));
}

#[test]
fn rdma_that_cannot_work_is_reported() {
    let short = case("one-rdma-name", &[("[\"rdma/ib\"]", "[\"rdma/a\", \"rdma/b\"]")]);
    assert!(messages(&short).contains("has 2 names, but pool `gpus` has 8 rails"));
    assert!(
        messages(&case("rdma-ignored", &[("rdma/ib", "example.com/fuse")]))
            .contains("gets no RDMA device")
    );
}

#[test]
fn a_workload_sets_extended_resources_and_limits() {
    let with = |fields, pool| {
        case("rdma-ignored", &[("rdma = true", fields), ("\"rdma/ib\" = 64 }", pool)])
    };
    let fuse = "\"example.com/fuse\" = 4 }";
    let files =
        with("resources = { \"example.com/fuse\" = 2 }, limits { cpu = 80, memory = 1TiB }", fuse);
    assert_eq!(messages(&files), "");

    let resources = job_resources(&built(&files));
    let row = |kind: &str| {
        json!(["cpu", "memory", "example.com/fuse"].map(|name| &resources[kind][name]))
    };
    assert_eq!(
        [row("requests"), row("limits")],
        [json!(["64", "900Gi", "2"]), json!(["80", "1Ti", "2"])]
    );

    for (fields, pool, expected) in [
        ("resources = { \"example.com/fuse\" = 5 }", fuse, "requests 5 × example.com/fuse"),
        ("resources = { cpu = 5 }", fuse, "cannot be in `resources`"),
        ("limits { cpu = 8 }", fuse, "below its request"),
        ("limits { cpu = 80 }", "}, cpu { manager = static }", "no pinned CPUs"),
    ] {
        assert!(messages(&with(fields, pool)).contains(expected), "{fields}");
    }
}

#[test]
fn a_borrower_reaches_every_pool_or_is_told() {
    let files = case("borrow-pools", &[("gpu_operator]", "gpu_operator], extras = [users]")]);
    let bundle = built(&files);
    let flavors = documents(&bundle, "kubernetes/scheduling/topology.yaml");
    assert_eq!(
        (flavors.len(), &flavors[1]["spec"]["nodeLabels"]),
        (2, &json!({ "kubernetes.io/os": "linux" }))
    );
    assert!(!bundle.contains_key("kubernetes/nodes/apply.sh"));
    assert!(
        bundle["users/one/README.md"].contains("12 GPUs of those that pool `a100s` or `h100s`")
    );
}

#[test]
fn eks_starts_one_gpu_node_and_can_add_three() {
    assert_eq!(messages(&site("eks")), "");
    let bundle = built(&site("eks"));
    let config = &documents(&bundle, "cluster/eksctl.yaml")[0];
    let group =
        items(&config["managedNodeGroups"]).iter().find(|group| group["name"] == "gpus").unwrap();
    assert_eq!(["minSize", "desiredCapacity", "maxSize"].map(|key| group[key].clone()), [1, 1, 4]);

    let values = &documents(&bundle, "install/node-autoscaler/values.yaml")[0];
    assert_eq!(
        values["rbac"]["serviceAccount"]["name"],
        config["iam"]["podIdentityAssociations"][0]["serviceAccountName"]
    );
    assert!(values["image"]["tag"].as_str().unwrap().starts_with("v1.35."));
    assert!(bundle["kubernetes/storage/storageclasses.yaml"].contains("type: gp3"));

    assert!(
        messages(&case("eks-scale", &[("max = 4, metric", "max = 5, metric")]))
            .contains("capacity for 4")
    );
}

#[test]
fn a_queued_job_can_grow_its_pool_and_keeps_its_nodes() {
    let job = "queue q {}\nworkload sft : training { image = \"a.example/b:1\", nodes = 3, \
        cpu = 2, memory = 8GiB }\nworkload llm";
    let bundle = built(&case("eks-scale", &[("workload llm", job)]));
    assert!(!bundle["kubernetes/scheduling/topology.yaml"].contains("topologyName"));
    assert!(bundle["kubernetes/workloads/sft/jobset.yaml"].contains("safe-to-evict: \"false\""));
    assert!(!bundle["kubernetes/workloads/llm/deployment.yaml"].contains("safe-to-evict"));
}

#[test]
fn growth_uses_the_providers_commands() {
    let rollout = |name, edit| commands(&compared(&case(name, &[]), &case(name, &[edit])));

    let eks = rollout("eks-scale", ("min = 1, max = 4 }", "min = 1, max = 8 }"));
    assert!(
        eks.contains(
            "eksctl scale nodegroup --cluster c --region us-west-2 --name gpus \
        --nodes-min 1 --nodes-max 8"
        ),
        "{eks}"
    );
    assert!(!eks.contains("--nodes ") && !eks.contains("By hand"), "{eks}");

    let rented = rollout("one-rdma-name", ("gpu[4]", "gpu[6]"));
    assert!(rented.contains("from 4 to 6 nodes") && !rented.contains("gpu-4"), "{rented}");
}

#[test]
fn a_rollout_runs_only_files_of_its_bundle() {
    let cloud = |distribution, cni| {
        case("eks-scale", &[("distribution = eks", distribution), ("cni = aws_vpc,", cni)])
    };
    let mut designs = Vec::from(
        ["starter", "workstations", "rke2", "talos", "openshift", "existing"].map(example),
    );
    designs.extend([
        site("coreweave"),
        site("eks"),
        cloud("distribution = gke", ""),
        cloud("distribution = aks", ""),
    ]);

    let number = regex::Regex::new(r#"(?:\[|= |"1\.)(\d+)[\]\s,"G]"#).unwrap();
    let file = regex::Regex::new(
        r"(?m)(?:(ansible-playbook) (\S+yml)|[ \
        \
        \
        \
        =]((?:kubernetes|install|hosts|cluster|control-plane|network|acceptance)/[\w./-]*))",
    )
    .unwrap();
    let mut dice = Dice::new(7);
    for files in some(designs, 10) {
        let (text, old) = (&files["cluster.aic"], built(&files));
        let mut numbers =
            Vec::from_iter(number.captures_iter(text).map(|found| found.get(1).unwrap()));
        dice.shuffle(&mut numbers);

        let edits = numbers.into_iter().map(|found| {
            let value =
                found.as_str().parse::<i64>().unwrap() + if dice.chance(50) { 1 } else { -1 };
            checked(&with_file(
                &files,
                "cluster.aic",
                format!("{}{value}{}", &text[..found.start()], &text[found.end()..]),
            ))
        });
        for c in
            edits.filter(|c| !c.has_errors()).take(if crate::common::is_nightly() { 20 } else { 1 })
        {
            let new = build_bundle(&c);
            let script = commands(&crate::review::field_sweep::diff(&old, &new));
            for found in script
                .lines()
                .filter(|line| !line.starts_with('#'))
                .flat_map(|line| file.captures_iter(line))
            {
                let path = found.get(2).map_or_else(
                    || found[3].to_owned(),
                    |name| format!("ansible/{}", name.as_str()),
                );
                assert!(new.keys().any(|file| file.starts_with(&path)), "no {path} for:\n{script}");
            }
        }
    }
}

#[test]
fn stating_a_fact_removes_its_assumption() {
    let item = "The router of 10.10.0.0/24 is 10.10.0.1. | `gateway` in `network lab`";
    assert!(crate::common::bundle_of("starter")["README.md"].contains(item));

    let stated =
        with_edits(&example("starter"), &[("fabric = lab,", "fabric = lab, gateway = 10.10.0.1,")]);
    assert!(!built(&stated)["README.md"].contains(item));
}

#[test]
fn an_import_keeps_the_stated_hardware_and_verify_agrees() {
    for (input, facts) in some(
        [
            ("amd.txt", &["gpu[2] : mi300x"][..]),
            ("long-name.txt", &["gpu[1] : rtx_6000_ada"]),
            ("two-models.txt", &["[1] : rtx_4090", "[1] : rtx_3060"]),
            ("arm.txt", &["cores = 20, threads_per_core = 1, architecture = arm64"]),
            ("cables.csv", &["nic lan_nic[1] : ethernet_1g", "leaf = switch_1g"]),
        ],
        6,
    ) {
        let dir = tempfile::tempdir().unwrap();
        let (code, _, notes) = aic(dir.path(), &["import", &path(input), "-o", "out"]);
        assert_eq!(code, 0, "{notes}");

        let design = std::fs::read_to_string(dir.path().join("out/cluster.aic")).unwrap();
        let design = Vec::from_iter(design.split_whitespace()).join(" ");
        assert!(
            facts.iter().all(|fact| design.contains(fact)) && !design.contains("Not imported"),
            "{design}"
        );

        let found = findings(dir.path(), &["verify", "out/cluster.aic", &path(input)]);
        assert!(found.iter().all(|line| !line.starts_with("error")), "{input}: {found:?}");
    }
}

#[test]
fn verify_claims_no_more_than_the_evidence() {
    let arguments = [
        "verify",
        "examples/sparks/cluster.aic",
        &path("all-gather.txt"),
        &path("spark-0-dmesg.txt"),
    ];
    let (_, out, errors) = aic(std::path::Path::new("."), &arguments);
    let text = out + &errors;
    assert!(
        text.contains("ollective")
            && !text.contains("cannot reach")
            && !text.contains("not installed"),
        "{text}"
    );
}
