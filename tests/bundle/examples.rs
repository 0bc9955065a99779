//! Tests complete designs: the examples must produce the committed bundles, and reference designs
//! must compile without errors.

use aic::internal::design::FabricId;
use std::collections::BTreeMap;
use std::path::Path;

use crate::bundle::records::{BASES, Record};
use crate::common::{
    EXAMPLES, StringMap, assert_file, build_bundle, build_file, bundle_of, edited, example,
    numbers, some,
};

use aic::Compilation;
use aic::internal::base::Severity;
use aic::internal::lang::Options;
use aic::internal::project::Disk;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn compile(dir: &Path, entry: &str) -> Compilation {
    aic::compile(&Disk { root: dir.to_owned() }, entry, Options::default())
}

fn compile_text(text: &str) -> Compilation {
    aic::compile(
        &BTreeMap::from([("cluster.aic".to_owned(), text.to_owned())]),
        "cluster.aic",
        Options::default(),
    )
}

fn problems(c: &Compilation) -> Vec<String> {
    c.diagnostics
        .iter()
        .filter(|d| d.severity != Severity::Advice)
        .map(|d| format!("{} {}", d.code, d.message))
        .collect()
}

/// The example whose full bundle is committed for readers. The other examples have a file listing,
/// and a record in `tests/data/bundles`.
const COMMITTED_BUNDLE: &str = "layer";

#[test]
fn examples_match_their_records() {
    let mut differences = Vec::new();
    let mut check = |name: &str, earlier: &[Record]| {
        let files = bundle_of(name);
        assert_file(format!("examples/{name}/bundle.txt"), &bundle_listing(files));
        differences.extend(Record { name, files }.difference(earlier));
    };

    let mut earlier = Vec::new();
    for name in BASES {
        check(name, &[&earlier[..], &[Record::example(COMMITTED_BUNDLE)]].concat());
        earlier.push(Record::example(name));
    }
    for name in EXAMPLES.iter().filter(|name| !BASES.contains(name)) {
        if *name != COMMITTED_BUNDLE {
            check(name, &earlier);
        }
        earlier.push(Record::example(name));
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

/// To regenerate the bundle, run `.ci/record examples::`.
#[test]
fn the_committed_bundle_is_current() {
    let (folder, files) =
        (root().join("examples").join(COMMITTED_BUNDLE), bundle_of(COMMITTED_BUNDLE));
    if std::env::var("UPDATE_BUNDLES").is_ok() {
        let c = compile(&folder, "cluster.aic");
        let rendered = aic::internal::bundle::render(aic::internal::lower::lower(&c), &c);
        aic::internal::bundle::write(&folder.join("build"), &rendered, &c).unwrap();
    }

    let index = std::fs::read_to_string(folder.join("build/.aic-files")).unwrap();
    assert_eq!(Vec::from_iter(index.lines()), Vec::from_iter(files.keys()));

    // A clone lacks the files that the bundle tells Git to ignore.
    let ignored = std::fs::read_to_string(folder.join("build/.gitignore")).unwrap();
    for (path, text) in files {
        if !ignored.lines().any(|line| line.strip_prefix('/') == Some(path)) {
            assert_file(folder.join("build").join(path), text);
        }
    }
}

/// Lists the path and objects of each file in a bundle.
fn bundle_listing(files: &StringMap) -> String {
    let object_id = |document: &str| {
        let field = |start: &str| document.lines().find_map(|line| line.strip_prefix(start));
        Some(format!(" {}/{}", field("kind: ")?, field("  name: ").unwrap_or("-")))
    };
    let objects = |path: &str, text: &str| -> String {
        if path.ends_with(".yaml") {
            text.split("\n---\n").filter_map(object_id).collect()
        } else {
            String::new()
        }
    };
    files.iter().map(|(path, text)| format!("{path}{}\n", objects(path, text))).collect()
}

#[test]
fn spread_generates_topology_constraint() {
    let mut files = example("atlas");
    let text = edited(
        &files["cluster.aic"],
        "replicas = 2 cpu = 8",
        "replicas = 2, place { spread = rack }, cpu = 8",
    );
    files.insert("cluster.aic".to_owned(), text);
    let deployment = &build(&files)["kubernetes/workloads/gateway/deployment.yaml"];
    let constraint = deployment
        .split("- labelSelector")
        .find(|part| part.contains("topologyKey: topology.aic.local/rack"))
        .unwrap();
    assert!(constraint.contains("whenUnsatisfiable: DoNotSchedule"), "{constraint}");
}

/// The node network is IPv4, but a storage network can be IPv6.
#[test]
fn a_network_for_storage_may_be_ipv6() {
    let mut files = example("atlas");
    let text = edited(&files["cluster.aic"], "cidr = 10.20.0.0/22", "cidr = fd00:20::/64");
    let text = edited(&text, "distribution = kubeadm", "distribution = kubeadm, os = rhel_9");
    files.insert("cluster.aic".to_owned(), text);
    let bundle = build(&files);
    let hosts = &bundle["hosts/training/nmstate.yaml"];
    let interface = hosts.split("- name: ").find(|part| part.starts_with("bond0.20")).unwrap();
    let (ipv4, ipv6) = interface.split_once("ipv6:").unwrap();
    assert!(ipv4.contains("ipv4:\n    enabled: false"), "{interface}");
    assert!(ipv6.contains("enabled: true") && ipv6.contains("ip: fd00:20::1\n"), "{interface}");
    assert!(bundle["kubernetes/storage/ceph-cluster.yaml"].contains("ipFamily: IPv6"));
}

#[test]
fn a_pool_may_be_called_hosts() {
    let mut files = example("atlas");
    let text = files.get_mut("cluster.aic").unwrap();
    for (old, new) in [
        ("pool training", "pool hosts"),
        ("= training", "= hosts"),
        ("training.gpus", "hosts.gpus"),
    ] {
        *text = text.replace(old, new);
    }
    let bundle = build(&files);
    assert!(bundle.contains_key("hosts/hosts/lvm.sh"), "the pool was not renamed");

    let page = &bundle["hosts/README.md"];
    assert!(page.contains("| hosts/POOL/lvm.sh |"), "{page}");
}

/// A node group can be empty at some sites.
#[test]
fn a_node_group_without_hosts_is_left_out() {
    let mut files = example("eks");
    let text = edited(&files["cluster.aic"], "hosts = cpu, nodes", "hosts = [], nodes");
    files.insert("cluster.aic".to_owned(), text);
    let c = crate::common::checked_despite(&files, &["AIC1306"]);
    let cluster = &build_file(&c, "cluster/eksctl.yaml");
    assert!(cluster.contains("- name: training") && !cluster.contains("null"), "{cluster}");
}

/// Two API servers tolerate one failure. The three external etcd members are counted separately.
#[test]
fn alerts_count_the_members_of_etcd_where_they_run() {
    let mut files = example("atlas");
    let text = edited(&files["cluster.aic"], "hosts = infra.cp", "hosts = infra[0..2].cp");
    let text = edited(&text, "etcd {", "etcd { hosts = infra[0..3].cpu[0],");
    files.insert("cluster.aic".to_owned(), text);
    let bundle = build(&files);
    let rules = &bundle["kubernetes/observability/rules.yaml"];
    for (alert, counts, impact) in [
        ("ControlPlaneMemberDown", vec![2_u64, 1], "still runs"),
        ("EtcdMemberDown", vec![3], "one more failure"),
    ] {
        let (_, rule) = rules.split_once(&format!("alert: {alert}\n")).expect(alert);
        let summary = rule.lines().find(|line| line.contains("summary:")).unwrap();
        assert_eq!(numbers(summary), counts, "{summary}");
        assert!(summary.contains(impact), "{summary}");
    }
    let scraped = &bundle["install/kube-prometheus-stack/values.yaml"];
    let endpoints = |component: &str| {
        let (_, from) = scraped.split_once(&format!("{component}:\n")).unwrap();
        from.lines()
            .skip_while(|line| !line.contains("endpoints:"))
            .skip(1)
            .take_while(|line| line.starts_with("  - "))
            .count()
    };
    assert_eq!((endpoints("kubeEtcd"), endpoints("kubeScheduler")), (3, 2), "{scraped}");
}

fn build(sources: &StringMap) -> StringMap {
    let c = aic::compile(sources, "cluster.aic", Options::default());
    assert_eq!(problems(&c), Vec::<String>::new());
    build_bundle(&c)
}

fn changed_paths<'a>(old: &'a StringMap, new: &StringMap) -> Vec<&'a str> {
    old.iter()
        .filter(|(path, text)| new.get(*path).is_some_and(|t| t != *text))
        .map(|(path, _)| path.as_str())
        .collect()
}

#[test]
fn build_is_reproducible() {
    let dir = root().join("examples/atlas");
    let once = build_bundle(&compile(&dir, "cluster.aic"));
    assert!(once == build_bundle(&compile(&dir, "cluster.aic")));
    assert!(once == *bundle_of("atlas"), "the bundle depends on the source directory");
}

#[test]
fn a_comment_changes_no_manifest() {
    let old = example("atlas");
    let mut new = old.clone();
    let text = &new["cluster.aic"];
    let commented = format!(
        "// an extra line\n{}",
        text.replacen("\nworkload ", "\n// another comment\n\nworkload ", 1)
    );
    new.insert("cluster.aic".to_owned(), commented);
    assert_eq!(changed_paths(bundle_of("atlas"), &build(&new)), ["aic.map.json"]);
}

#[test]
fn removing_workload_removes_only_its_files() {
    let old = example("atlas");
    let mut new = old.clone();
    let text = &new["cluster.aic"];
    let start = text.find("workload chat").unwrap();
    let end = start + text[start..].find("\n}\n").unwrap() + 3;
    new.insert("cluster.aic".to_owned(), format!("{}{}", &text[..start], &text[end..]));
    let (old, new) = (bundle_of("atlas"), build(&new));
    let gone: Vec<&str> =
        old.keys().filter(|p| !new.contains_key(*p)).map(String::as_str).collect();
    insta::assert_debug_snapshot!((gone, changed_paths(old, &new)));
    assert!(new.keys().all(|p| old.contains_key(p)));
}

#[test]
fn every_pod_of_the_examples_has_a_host() {
    for name in some(EXAMPLES, 4) {
        let c = compile(&root().join("examples").join(name), "cluster.aic");
        for (workload, pods) in c.design.workloads.iter().zip(&c.nodes.pods) {
            for shape in pods {
                assert_eq!(shape.placed.len(), shape.count, "{name}: {}", workload.name);
                assert!(shape.placed.iter().all(|h| shape.candidates.contains(h)));
            }
        }
        let atlas_job = c.design.workloads.position(|w| w.name == "llama");
        if let Some(job) = atlas_job {
            let units: std::collections::BTreeSet<_> = c.nodes.pods[job][0]
                .placed
                .iter()
                .map(|h| c.topology.unit_of(FabricId::new(0), *h))
                .collect();
            assert_eq!(units.len(), 1, "`within = unit`");
        }
    }
}

/// Counters detect performance changes without timing noise. A design may parse at most 42 KB of
/// the standard library.
#[test]
fn example_work_counters_are_stable() {
    let mut counted = BTreeMap::new();
    for name in some(EXAMPLES, 10) {
        let c = compile(&root().join("examples").join(name), "cluster.aic");
        assert!(c.counters.std_bytes <= 42_000, "{name}: {}", c.counters.std_bytes);
        let documents = aic::internal::lower::lower(&c).documents();
        counted.insert(name, (c.counters, documents));
    }
    if !crate::common::is_whole() {
        let snapshot = include_str!(
            "snapshots/suite__bundle__examples__example_work_counters_are_stable.snap"
        );
        return crate::common::assert_part_of(snapshot, &format!("{counted:#?}"));
    }
    insta::assert_debug_snapshot!(counted);
}

/// The designs of every release compile, apart from mistakes that later rules have found.
#[test]
fn designs_of_older_releases_have_no_errors() {
    let mut failures = Vec::new();
    for release in crate::common::releases::RELEASES {
        let designs = std::fs::read_dir(crate::common::releases::designs(release)).unwrap();
        let mut folders = Vec::from_iter(designs.map(|entry| entry.unwrap().path()));
        folders.sort();
        folders.reverse();
        for folder in some(crate::common::sample(folders, 3), 3) {
            let checked = aic::check(
                &Disk { root: folder.clone() },
                "cluster.aic",
                Options::default(),
                &crate::common::releases::levels(),
            );
            let errors = checked
                .compilation
                .diagnostics
                .iter()
                .filter(|diagnostic| diagnostic.severity == Severity::Error);
            failures.extend(errors.map(|diagnostic| {
                format!("{}: {} {}", folder.display(), diagnostic.code, diagnostic.message)
            }));
            assert!(!aic::internal::lower::lower(&checked.compilation).files.is_empty());
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Real clusters and published reference designs, from two GPUs to 100,000.
#[test]
fn reference_designs_have_no_errors() {
    let designs = root().join("tests/designs");
    let entries = [
        ("atlas", "cluster.aic"),
        ("lab", "cluster.aic"),
        ("eks_p5", "cluster.aic"),
        ("inference", "cluster.aic"),
        ("mi300x_roce", "cluster.aic"),
        ("nvl72", "cluster.aic"),
        ("scale_100k", "cluster.aic"),
        ("superpod_b300_spectrumx", "cluster.aic"),
        ("superpod_b300_xdr", "cluster.aic"),
        ("superpod_h100_4su", "cluster.aic"),
        ("imbue-h100", "cluster.aic"),
        ("institute-workstations", "cluster.aic"),
        ("org", "sites/osaka.aic"),
        ("org", "sites/oslo.aic"),
    ];
    let mut report = String::new();
    for (dir, entry) in some(entries, 16) {
        let c = compile(&designs.join(dir), entry);
        // The scale designs have no floor plan, so their racks stand in one row.
        let mut found = problems(&c);
        found.retain(|line| !(dir.starts_with("scale") && line.contains("m, but needs")));
        // These designs put HDR cards on ports whose lanes are too fast for them.
        found.retain(|line| !(line.starts_with("AIC0412") && line.contains("`management_server`")));
        assert_eq!(found, Vec::<String>::new(), "{dir}/{entry}");
        report += &advice(&format!("{dir}/{entry}"), &c);
    }
    if !crate::common::is_whole() {
        let snapshot = include_str!(
            "snapshots/suite__bundle__examples__reference_designs_have_no_errors.snap"
        );
        return crate::common::assert_part_of(snapshot, &report);
    }
    insta::assert_snapshot!(report);
}

/// Formats the number of diagnostics of a valid design, followed by each diagnostic.
fn advice(name: &str, c: &Compilation) -> String {
    let pieces: String =
        c.diagnostics.iter().map(|d| format!("  {} {}\n", d.code, d.message)).collect();
    format!("{name}: {}\n{pieces}", c.diagnostics.len())
}

#[test]
fn examples_report_expected_advice() {
    let report: String = EXAMPLES
        .iter()
        .map(|name| advice(name, &compile(&root().join("examples").join(name), "cluster.aic")))
        .collect();
    insta::assert_snapshot!(report);
}

#[test]
fn every_stdlib_system_is_valid() {
    let systems: Vec<&str> = aic::internal::lang::stdlib::names()
        .filter(|n| aic::internal::lang::stdlib::is_kind(n, "system"))
        .collect();
    for system in systems {
        let text = format!(
            "use std.{{{system}}}\ncluster one {{ kubernetes = \"1.36\", distribution = k3s }}\n\
            host h : {system}\n"
        );
        let text = if system == "gb200_nvl72" {
            text.replace("host h :", "rack h :")
                .replace("gb200_nvl72\n", "gb200_nvl72 { height = 48U }\n")
        } else {
            text
        };
        let c = compile_text(&text);
        assert!(!c.has_errors(), "{system}: {:?}", problems(&c));
        assert!(!c.design.hosts.is_empty(), "{system}");
        for host in &c.design.hosts {
            let graph = c.topology.graph(&host.system).unwrap();
            for (gpu, _) in host.system.gpus() {
                assert!(graph.numa(gpu).is_some(), "{system}: a GPU is not connected to a CPU");
            }
        }
    }
}

#[test]
fn dgx_h100_topology_matches_nvidia_smi() {
    use aic::internal::topology::host::Path;
    let c = compile_text(
        "use std.{dgx_h100}\ncluster one { kubernetes = \"1.36\", distribution = k3s }\n\
        host h : dgx_h100\n",
    );
    let system = &c.design.hosts.rows()[0].system;
    let graph = c.topology.graph(system).unwrap();
    let device = |name: &str, i: u16| {
        system.devices.iter().position(|d| d.name == name && d.index == Some(i)).unwrap() as u16
    };
    assert_eq!(graph.path(device("gpu", 0), device("gpu", 7)), Path::Nv(18));
    assert_eq!(graph.path(device("gpu", 3), device("rail", 3)), Path::Pxb);
    assert_eq!(graph.path(device("gpu", 0), device("rail", 1)), Path::Node);
    assert_eq!(graph.path(device("gpu", 0), device("rail", 7)), Path::Sys);
    assert_eq!(graph.nvlink_domain, 8);
}

/// Source: github.com/NVIDIA/nccl, issue 1505: NUMA affinity 3, 1, 7, 5 by pairs of GPUs, SYS
/// between quadrants of one socket.
#[test]
fn a_dgx_a100_has_eight_numa_nodes() {
    use aic::internal::topology::host::Path;
    let c = compile_text(
        "use std.{dgx_a100}\ncluster one { kubernetes = \"1.36\", distribution = k3s }\n\
        host h : dgx_a100\n",
    );
    let system = &c.design.hosts.rows()[0].system;
    let graph = c.topology.graph(system).unwrap();
    let device = |name: &str, i: u16| {
        system.devices.iter().position(|d| d.name == name && d.index == Some(i)).unwrap() as u16
    };
    let numa: Vec<_> = (0..8).map(|i| graph.numa(device("gpu", i)).unwrap()).collect();
    assert_eq!(numa, [3, 3, 1, 1, 7, 7, 5, 5]);
    assert_eq!((0..8).map(|i| graph.numa(device("rail", i)).unwrap()).collect::<Vec<_>>(), numa);
    assert_eq!(graph.path(device("gpu", 0), device("rail", 1)), Path::Pxb);
    assert_eq!(graph.path(device("gpu", 0), device("rail", 2)), Path::Sys);
    let wrong = compile_text(
        "use std.{epyc_7742, a100_40_sxm}\nsystem s { memory = 1GiB, cpu : epyc_7742, gpu : \
        a100_40_sxm, link cpu -- gpu : pcie { numa = 4 } }\n\
        cluster one { kubernetes = \"1.36\", distribution = k3s }\nhost h : s\n",
    );
    assert!(
        problems(&wrong).iter().any(|p| p.starts_with("AIC0210") && p.contains("only 4")),
        "{:?}",
        problems(&wrong)
    );
}

/// With a mirror, all image references use it, and `images.csv` lists the images to copy.
#[test]
fn images_go_through_the_mirror() {
    for (distribution, file) in
        [("kubeadm", "hosts/training/hosts.toml"), ("rke2", "control-plane/registries.yaml")]
    {
        let mut files = example("atlas");
        let text = files["cluster.aic"].replacen(
            "distribution = kubeadm",
            &format!(
                "distribution = {distribution}\n  images {{ mirror = \"mirror.example/all\" }}"
            ),
            1,
        );
        files.insert("cluster.aic".to_owned(), text);
        let bundle = build(&files);
        assert!(bundle[file].contains("mirror.example"), "{}", bundle[file]);
        let images = &bundle["images.csv"];
        assert!(
            images.contains("-ubuntu24.04,mirror.example/all/nvidia/driver:580.196.11-ubuntu24.04"),
            "{images}"
        );
        assert!(images.contains("helm template"), "{images}");
        for (path, text) in bundle.iter().filter(|(path, _)| path.ends_with(".yaml")) {
            for line in text
                .lines()
                .map(str::trim_start)
                .filter(|line| line.starts_with("image: ") || line.starts_with("repository: "))
            {
                assert!(
                    !line.contains('/') || line.contains("mirror.example/all/"),
                    "{path}: {line}"
                );
            }
        }
    }
}

/// A metric that no exporter provides would cause an empty panel or an alert that never fires.
#[test]
fn queries_name_documented_metrics() {
    let text = std::fs::read_to_string(root().join("tests/data/metrics.txt")).unwrap();
    let known: std::collections::BTreeSet<&str> = text
        .lines()
        .filter(|line| !line.starts_with('#'))
        .flat_map(str::split_whitespace)
        .collect();
    let is_metric = |word: &&str| {
        [
            "DCGM_",
            "gpu_",
            "node_infiniband",
            "kube_",
            "kubelet_",
            "apiserver_",
            "etcd_",
            "ceph_",
            "kueue_",
        ]
        .iter()
        .any(|start| word.starts_with(start))
    };
    for name in EXAMPLES {
        for file in ["dashboards.yaml", "rules.yaml"] {
            let Some(text) = bundle_of(name).get(&format!("kubernetes/observability/{file}"))
            else {
                continue;
            };
            let queries =
                text.lines().filter_map(|line| line.split_once("expr").map(|(_, query)| query));
            for query in queries {
                let words =
                    query.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').filter(is_metric);
                let unknown: Vec<&str> = words
                    .filter(|word| {
                        !known.contains(word) && !["gpu_id", "kube_pod_info"].contains(word)
                    })
                    .collect();
                assert!(unknown.is_empty(), "{name}: {unknown:?} in {query}");
            }
        }
    }
}
