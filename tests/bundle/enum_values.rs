//! Checks that every enum value in the language schema is used by a test design. Each design must
//! build without errors, satisfy the upstream schemas and have no dangling references. Its record
//! in `tests/data/bundles` shows how its files change.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::bundle::install_sim::{self, simulate_install};
use crate::bundle::records::{self, Record};
use crate::common::bundle::Bundle;
use crate::common::schemas::Objects;
use crate::common::{EXAMPLES, StringMap, is_whole, some};
use aic::internal::base::parallel;
use aic::internal::design::catalog::{KINDS, PRODUCTS};
use aic::internal::lang::{Lang, Node, Options, Value};
use aic::internal::lower::Content;
use aic::internal::lower::object::Document;
use aic::internal::schema::{Group, Model, Models, Shape, Type};

/// The path of an example or test design, what the variant tests, and the edits that make it.
pub type Case = (&'static str, &'static str, &'static [(&'static str, &'static str)]);

const DISTRIBUTION: &str = "distribution = kubeadm";
const RAILS: &str = "topology : rail_optimized { unit = 32 }";

const UNIT: (&str, &str) = ("place     { within = unit }", "place     { prefer = rack }");
/// Raises the rack power limit for additional switches.
const POWER: (&str, &str) = ("power  = 20kW", "power  = 24kW");

const SERVED_OVER_DOMAINS: &str = "workload served : service { pool = training, image = \
    \"registry.example.com/a:1\", replicas = 2, cpu = 4, memory = 8GiB, place { spread = \
    nvlink_domain } }\nworkload moe";
const SERVED_OVER_UNITS: &str = "workload served : service { pool = training, image = \
    \"registry.example.com/a:1\", cpu = 4, memory = 8GiB, place { spread = unit } }\n\
    workload llama";

const SHARDED_JOBS: &str = "let job = { queue = everyone, image = \"registry.example.com/a:1\", \
    nodes = 1, gpus = 1, cpu = 2, memory = 32GiB }
    let small = { base = qwen3_0_6b, tokens = 4096 }
    workload a : training { ..job, model { ..small, sharding = none, offload = all } }
    workload b : training { ..job, model { ..small, sharding = zero1, offload = none } }
    workload c : training { ..job, model { ..small, sharding = zero2, offload = optimizer } }
    workload d : training { ..job, model { ..small, sharding = zero3, precision = fp8 } }
    workload e : training { ..job, model { ..small, sharding = fsdp } }
    storage node_disk";
const MOUNTED_NAS: &str = "storage site : mounted { path = \"/nas\" }\nstorage node_disk";
const ALL_OF_STD: (&str, &str) = ("use std.{cpu_1u, l40s_2u, sn5610, sn2201}", "use std");
const AGENTGATEWAY: (&str, &str) =
    ("gateway office {", "gateway office { controller = agentgateway, addresses = 192.168.1.200");
const ALL_EXISTS: &str = "distribution = kubeadm, existing = [kubernetes, gpu_operator, \
    network_operator, node_feature_discovery, prometheus, scheduler, jobset, storage_drivers, \
    namespaces, priority_classes], extras = [network_policies, hardening, limits, tuning]";
const DHCP: (&str, &str) =
    ("fabric = lab,", "fabric = lab, addresses = dhcp, domain = \"lab.example.com\",");

pub const CASES: &[Case] = &[
    ("examples/atlas", "plain", &[]),
    ("examples/starter", "plain", &[]),
    ("examples/inference", "plain", &[]),
    ("examples/amd", "plain", &[]),
    ("examples/nvl72", "plain", &[]),
    ("examples/nvl72", "fp4-experts",
        &[
            ("sn2201}", "sn2201, qwen3_30b_a3b}"),
            ("moe : training {", "moe : training {\n  model { base = qwen3_30b_a3b }"),
            ("= qwen3_30b_a3b", "= qwen3_30b_a3b, tokens = 1_048_576, precision = fp4"),
        ],
    ),
    ("examples/rke2", "plain", &[]),
    (
        "examples/talos",
        "stated-os",
        &[("distribution = talos", "distribution = talos, os = talos")],
    ),
    ("examples/openshift", "stated-os-and-cni",
        &[
            ("distribution = openshift", "distribution = openshift, os = rhcos"),
            ("pods     {", "pods     { cni = ovn_kubernetes,"),
        ],
    ),
    ("examples/eks", "plain", &[]),
    ("tests/data/vendors.aic", "plain", &[]),
    ("tests/data/planes.aic", "plain", &[]),
    ("tests/data/gke.aic", "plain", &[]),
    ("tests/data/aks.aic", "plain", &[]),
    ("tests/data/oci.aic", "plain", &[]),
    ("tests/data/words.aic", "plain", &[]),
    ("examples/addons", "baseline-keys",
        &[
            AGENTGATEWAY,
            ("\"1.36\"", "\"1.37\""),
            ("pool = apps", "pool = apps, pod_security = baseline"),
            ("auth = login", "auth = keys, protocol = http"),
        ],
    ),
    ("examples/addons", "privileged-own-auth",
        &[
            ("pool = apps", "pool = apps, pod_security = privileged"),
            ("auth = login", "auth = own, protocol = grpc"),
        ],
    ),
    ("examples/addons", "restricted-tcp",
        &[
            AGENTGATEWAY,
            ("\"1.36\"", "\"1.37\""),
            ("pool = apps", "pool = apps, pod_security = restricted"),
            (", host = \"registry.example.com\", auth = login", ", auth = none, protocol = tcp"),
        ],
    ),
    ("examples/starter", "debian-12-sglang",
        &[
            ALL_OF_STD,
            (
                DISTRIBUTION,
                "os = debian_12, alerts { receiver = slack, secret = \"slack\" }, models { hub = \
                modelscope }",
            ),
            (
                "storage node_disk",
                "workload chat : inference { pool = gpus, model = qwen3_4b, engine = sglang }\n\
                storage a : external { class = \"a\", nvme_of = tcp }\n\
                storage node_disk",
            ),
        ],
    ),
    ("examples/starter", "debian-13-vllm",
        &[
            ALL_OF_STD,
            (
                DISTRIBUTION,
                "os = debian_13, alerts { receiver = webhook, secret = \"hook\" }, models { hub = \
                huggingface }",
            ),
            (
                "storage node_disk",
                "workload chat : inference { pool = gpus, model = qwen3_4b, engine = vllm }\n\
                storage node_disk",
            ),
        ],
    ),
    ("examples/starter", "sharded-jobs", &[("storage node_disk", SHARDED_JOBS), ALL_OF_STD]),
    (
        "examples/starter",
        "ubuntu-26-04",
        &[(DISTRIBUTION, "os = ubuntu_26_04"), ("\"580\"", "\"595\"")],
    ),
    // Existing infrastructure.
    ("examples/existing", "plain", &[]),
    ("examples/atlas", "all-existing", &[(DISTRIBUTION, ALL_EXISTS)]),
    ("examples/ray", "existing-operators",
        &[(
            "distribution = rke2",
            "distribution = rke2, existing = [ray, kubeflow, cni, cert_manager]",
        )],
    ),
    ("examples/disaggregated", "existing-autoscaler",
        &[(
            DISTRIBUTION,
            "distribution = kubeadm, existing = [autoscaler, lws, prometheus], names { \
            monitoring = \"metrics\" }",
        )],
    ),
    ("examples/starter", "dhcp", &[DHCP]),
    (
        "examples/starter",
        "dhcp-flatcar",
        &[DHCP, (DISTRIBUTION, "distribution = kubeadm, os = flatcar")],
    ),
    (
        "examples/starter",
        "dhcp-rhel",
        &[DHCP, (DISTRIBUTION, "distribution = kubeadm, os = rhel_9")],
    ),
    ("examples/starter", "dhcp-talos", &[DHCP, (DISTRIBUTION, "distribution = talos")]),
    // The cluster.
    ("examples/atlas", "helmfile",
        &[(DISTRIBUTION, "distribution = kubeadm, gitops = helmfile, os = ubuntu_22_04")],
    ),
    ("examples/atlas", "argocd-rhel",
        &[(
            DISTRIBUTION,
            "distribution = kubeadm, gitops = argocd, os = rhel_9, topology_labels = topograph",
        )],
    ),
    ("examples/atlas", "k3s-rhel", &[(DISTRIBUTION, "distribution = k3s, os = rhel_10")]),
    ("examples/atlas", "flatcar-privileged",
        &[(
            DISTRIBUTION,
            "distribution = kubeadm, os = flatcar, dns = 192.0.2.53, \
             security { pod_security = privileged }",
        )],
    ),
    ("examples/atlas", "restricted-without-cni",
        &[
            (DISTRIBUTION, "distribution = kubeadm, security { pod_security = restricted }"),
            ("cni = cilium", "cni = none"),
        ],
    ),
    ("examples/atlas", "geneve", &[("cni = cilium", "cni = cilium, encapsulation = geneve")]),
    ("examples/atlas", "native-routing", &[("cni = cilium", "cni = cilium, encapsulation = none")]),
    ("examples/rke2", "calico", &[("cni = cilium", "cni = calico")]),
    (
        "examples/atlas",
        "keepalived",
        &[("endpoint = 10.10.0.10", "endpoint = 10.10.0.10, vip = keepalived")],
    ),
    ("examples/atlas", "external-vip-and-storage",
        &[
            ("endpoint = 10.10.0.10", "endpoint = 10.10.0.10, vip = external"),
            (
                "storage scratch",
                "storage a : external { class = \"a\", nvme_of = rdma, network = storage \
                    }\nstorage scratch",
            ),
        ],
    ),
    ("examples/atlas", "separate-etcd", &[("etcd {", "etcd { hosts = infra[0..3].cpu[0],")]),
    ("examples/atlas", "separate-etcd-k3s",
        &[("etcd {", "etcd { hosts = infra[0..3].cpu[0],"), (DISTRIBUTION, "distribution = k3s")],
    ),
    // The oldest and the newest Kubernetes.
    ("examples/atlas", "oldest-kubernetes", &[("\"1.36\"", "\"1.33\"")]),
    ("examples/nvl72", "newest-kubernetes", &[("\"1.36\"", "\"1.37\"")]),
    // Addresses of pods on the rails.
    ("examples/atlas", "whereabouts",
        &[("\"172.16.{index}.0/24\"", "\"172.16.{index}.0/24\", ipam = whereabouts")],
    ),
    (
        "examples/atlas",
        "dhcp-rails",
        &[("\"172.16.{index}.0/24\"", "\"172.16.{index}.0/24\", ipam = dhcp")],
    ),
    ("examples/atlas", "static-rails",
        &[
            ("\"172.16.{index}.0/24\"", "\"172.16.{index}.0/24\", ipam = static"),
            ("nodes     = 16", "nodes     = 1"),
            ("parallel  { tensor = 8, pipeline = 2, data = 8 }", "parallel  { tensor = 8 }"),
        ],
    ),
    // RDMA.
    ("examples/nvl72", "rdma-dra",
        &[("rdma : shared { fabric = compute, per_host = 4 }", "rdma : dra { fabric = compute }")],
    ),
    ("examples/atlas", "rdma-dra",
        &[("rdma : sriov { fabric = compute, vfs = 1 }", "rdma : dra { fabric = compute }")],
    ),
    ("examples/rke2", "shared-rdma",
        &[(
            "rdma : sriov { fabric = compute, vfs = 1 }",
            "rdma : shared { fabric = compute, per_host = 16 }",
        )],
    ),
    // Runtimes and GPU partitions.
    ("tests/data/vendors.aic", "gvisor",
        &[("hosts = r[3].c, runtime = kata", "hosts = r[3].c, runtime = gvisor")],
    ),
    ("tests/data/vendors.aic", "confidential",
        &[("driver = \"595\" }, runtime = kata", "driver = \"595\" }, runtime = confidential")],
    ),
    ("examples/amd", "dpx", &[("compute = spx", "compute = dpx")]),
    ("examples/amd", "qpx", &[("compute = spx", "compute = qpx")]),
    // Clouds.
    ("examples/eks", "self-managed-spot",
        &[
            ("group = managed, min = nodes", "group = self, min = nodes"),
            ("capacity = reserved", "capacity = spot"),
            ("nodes    = nodes\n", "nodes    = nodes\n  place { prefer = zone }\n"),
        ],
    ),
    // Training job forms, replicas and schedulers.
    ("examples/atlas", "trainjob",
        &[("workload llama : training {", "workload llama : training {\n  form = trainjob")],
    ),
    ("examples/atlas", "mpijob",
        &[("workload llama : training {", "workload llama : training {\n  form = mpijob")],
    ),
    ("examples/atlas", "pytorchjob-kai",
        &[
            ("workload llama : training {", "workload llama : training {\n  form = pytorchjob"),
            ("distribution = kubeadm", "distribution = kubeadm, scheduler = kai"),
        ],
    ),
    ("examples/atlas", "rayjob",
        &[
            ("workload llama : training {", "workload llama : training {\n  form = rayjob"),
            ("\"torchrun\"", "\"python\""),
        ],
    ),
    ("examples/atlas", "volcano",
        &[
            ("workload llama : training {", "workload llama : training {\n  form = volcano"),
            ("distribution = kubeadm", "distribution = kubeadm, scheduler = volcano"),
        ],
    ),
    ("examples/atlas", "kube-scheduler",
        &[
            ("nodes     = 16 ", "nodes = 4, replicas = 2"),
            ("keep = 50", "keep = 20"),
            ("data = 8 }", "data = 2 }"),
            ("distribution = kubeadm", "distribution = kubeadm, scheduler = kube"),
        ],
    ),
    // Gang slices, for each scheduler that supports them.
    ("examples/nvl72", "volcano",
        &[
            ("workload moe : training {", "workload moe : training {\n  form = volcano"),
            ("distribution = kubeadm", "distribution = kubeadm, scheduler = volcano"),
        ],
    ),
    ("examples/nvl72", "pytorchjob-kai",
        &[
            ("workload moe : training {", "workload moe : training {\n  form = pytorchjob"),
            ("distribution = kubeadm", "distribution = kubeadm, scheduler = kai"),
        ],
    ),
    // A queue that spans several pools and provides quota for inference.
    ("examples/inference", "queued-server",
        &[
            (
                "workload chat : inference {\n  pool     = small",
                "queue serving { pool = [small, large], gpus = 128, namespace = \"serving\" }\n\
                workload chat : inference {\n  queue = serving",
            ),
            ("workload giant : inference {", "workload giant : inference {\n  queue = serving"),
        ],
    ),
    // Roles and autoscaling.
    ("examples/disaggregated", "plain", &[]),
    ("examples/disaggregated", "hpa-tcp",
        &[("controller = keda", "controller = hpa"), ("network = rdma", "network = tcp")],
    ),
    // External storage, and disks without a provisioner.
    ("tests/data/storages.aic", "plain", &[]),
    ("tests/data/storages.aic", "argocd-static",
        &[
            ("gitops = flux", "gitops = argocd"),
            ("raid = raid0, provisioner = static", "raid = none, provisioner = static"),
        ],
    ),
    ("tests/data/storages.aic", "helmfile-topolvm",
        &[
            ("gitops = flux", "gitops = helmfile"),
            ("raid = raid0, provisioner = static", "raid = raid0, provisioner = topolvm"),
        ],
    ),
    // Switches that run SONiC: a routed fabric, and a pair that hosts see as one switch.
    ("examples/amd", "arista",
        &[
            ("control_plane_1u, sn5610", "control_plane_1u, arista_7060x6_64pe"),
            (
                "leaf = sn5610 spine = sn5610",
                "leaf = arista_7060x6_64pe, spine = arista_7060x6_64pe",
            ),
            ("leaf = sn5610 mtu", "leaf = arista_7060x6_64pe\n  mtu"),
        ],
    ),
    // A design without networks.
    ("tests/data/bare.aic", "plain", &[]),
    ("tests/data/bare.aic", "talos", &[("distribution = kubeadm", "distribution = talos")]),
    (
        "tests/data/bare.aic",
        "rke2-rhel",
        &[("distribution = kubeadm", "distribution = rke2, os = rhel_9")],
    ),
    // Fabrics.
    (
        "examples/atlas",
        "leaf-spine",
        &[(RAILS, "topology : leaf_spine, subnet_manager = ufm"), UNIT],
    ),
    ("examples/atlas", "rail-only",
        &[(RAILS, "topology : rail_only { unit = 32 }, subnet_manager = opensm"), UNIT],
    ),
    ("examples/atlas", "fat-tree",
        &[
            (
                RAILS,
                "topology : fat_tree { unit = 32, rails = true }, core = qm9700, subnet_manager = \
                switch",
            ),
            POWER,
            ("{ within = unit }", "{ prefer = unit }"),
        ],
    ),
    (
        "examples/atlas",
        "dragonfly",
        &[(RAILS, "topology : dragonfly_plus { groups = 2 }"), UNIT, POWER],
    ),
    ("examples/nvl72", "preferred-nvlink-domain",
        &[
            ("{ slice = 16, within = nvlink_domain }", "{ prefer = nvlink_domain }"),
            ("workload moe", "@allow(AIC1008, \"best effort\")\nworkload moe"),
        ],
    ),
    // Service replicas spread over NVLink domains and units.
    ("examples/nvl72", "spread-over-domains", &[("workload moe", SERVED_OVER_DOMAINS)]),
    ("examples/atlas", "spread-over-units", &[("workload llama", SERVED_OVER_UNITS)]),
    ("tests/data/planes.aic", "hardware-balancing",
        &[
            ("planes = 2,", "planes = 2, plane_balancing = hardware,"),
            ("network b[8]", "// "),
            ("network a[8] { fabric = compute, plane = 0,", "network a[8] { fabric = compute,"),
        ],
    ),
    ("examples/atlas", "evpn",
        &[(
            "topology : leaf_only { leaves = 2 }    // 64 cages",
            "topology : leaf_spine, spine = sn5610, redundancy = evpn, routed { loopbacks = \
            10.254.0.0/24, links = 10.253.0.0/20 } // 64 cages",
        )],
    ),
    ("examples/existing", "all-extras",
        &[(
            "extras       = []",
            "extras = [acceptance, hardening, limits, monitoring, network_policies, priorities, \
            tuning, users, health]",
        )],
    ),
    ("examples/existing", "ingress-policies",
        &[("extras       = []", "extras = [network_policies]"), (
            "queue everyone",
            "gateway web { controller = ingress, namespace = \"traefik\", certificate : existing }
            workload web : service { pool = gpus, image = \"a:1\", cpu = 1, memory = 1GiB
              port http { number = 80, expose = web, host = \"web.example.com\", auth = own } }
            queue everyone",
        )],
    ),
    ("examples/starter", "mounted-storage", &[("storage node_disk", MOUNTED_NAS)]),
];

/// Enum values that the schema accepts but a rule rejects.
const UNSUPPORTED: &[&str] = &[
    // Reported by AIC1106.
    "workload.autoscale.metric gpu_utilisation",
    // Reported by AIC1908.
    "workload.role.port.auth none",
];

/// Model choices and enum values, such as `pool.rdma : sriov` or `pool.gpu.allocation dra`.
type EnumValues = BTreeSet<String>;

/// Collects every enum value that the schema accepts in a shape and its groups.
fn schema_values(path: &str, shape: &Shape, out: &mut EnumValues) {
    let models = if let Models::Choice(models, _) = shape.models { models } else { &[] };
    out.extend(models.iter().map(|model| format!("{path} : {}", model.name)));
    let every = || std::iter::once(None).chain(models.iter().map(Some));
    for field in every().flat_map(|model| shape.fields_of(model)) {
        let mut ty = &field.ty;
        while let Type::List(element) = ty {
            ty = element;
        }
        if let Type::Word(variants) = ty {
            out.extend(variants.iter().map(|variant| format!("{path}.{} {variant}", field.name)));
        }
    }
    let groups: BTreeMap<&str, &Group> = every()
        .flat_map(|model: Option<&Model>| shape.groups_of(model))
        .map(|group| (group.shape.name, group))
        .collect();
    groups
        .values()
        .for_each(|group| schema_values(&format!("{path}.{}", group.shape.name), group.shape, out));
}

/// Collects the enum values that a declaration uses, including defaults.
fn used_values(lang: &Lang, path: &str, node: &Node, out: &mut EnumValues) {
    out.extend(node.model.map(|model| format!("{path} : {}", model.name)));
    for field in node.shape.fields_of(node.model) {
        let values = match lang.field(node, field.name) {
            Some(Value::List(list)) => list.to_vec(),
            other => other.into_iter().collect(),
        };
        for value in values {
            if let Value::Word(variant) = value {
                out.insert(format!("{path}.{} {variant}", field.name));
            }
        }
    }
    node.groups
        .iter()
        .for_each(|(name, group)| used_values(lang, &format!("{path}.{name}"), group, out));
}

/// Returns the kinds that lowering reads. Standard library products have a separate test.
fn kinds() -> impl Iterator<Item = &'static Shape> {
    KINDS.iter().copied().filter(|shape| !PRODUCTS.contains(&shape.name))
}

pub fn sources((base, _, edits): &Case) -> BTreeMap<String, String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(base);
    let files = if path.is_dir() {
        vec![
            ("cluster.aic", path.join("cluster.aic")),
            ("hardware.aic", path.join("hardware.aic")),
            ("rerank.yaml", path.join("rerank.yaml")),
            ("hosts.csv", path.join("hosts.csv")),
            ("mlflow.yaml", path.join("mlflow.yaml")),
        ]
    } else {
        vec![("cluster.aic", path)]
    };
    let read = |(name, path): (&str, std::path::PathBuf)| {
        Some((name.to_owned(), std::fs::read_to_string(path).ok()?))
    };
    let mut out: BTreeMap<String, String> = files.into_iter().filter_map(read).collect();
    let text = out.get_mut("cluster.aic").unwrap();
    for (old, new) in *edits {
        *text = crate::common::edited(text, old, new);
    }
    out
}

/// What a case uses and generates.
#[derive(Default)]
struct Built {
    failures: Vec<String>,
    values: EnumValues,
    objects: Objects,
    files: StringMap,
}

/// Returns the errors in a design and its bundle, and adds its objects and files to `built`.
fn check_case(sources: &BTreeMap<String, String>, case: &Case, built: &mut Built) -> Vec<String> {
    let c = aic::compile(sources, "cluster.aic", Options::default());
    if c.has_errors() {
        return c
            .diagnostics
            .iter()
            .filter(|d| d.severity == aic::internal::base::Severity::Error)
            .map(|d| format!("{} {}", d.code, d.message))
            .collect();
    }
    let artifacts = aic::internal::lower::lower(&c);
    let mut bundle = Bundle::from_artifacts(&c, &artifacts);
    for object in bundle.objects.iter().filter(|object| object["kind"].is_string()) {
        let kind = ["apiVersion", "kind"]
            .map(|field| object[field].as_str().unwrap_or("").to_owned())
            .into();
        built.objects.entry(kind).or_default().push((name_of(case), object.clone()));
    }
    bundle.objects.extend(crate::common::bundle::existing_objects(&c));
    let mut errors = bundle.errors();
    for content in artifacts.files.values() {
        let Content::Documents(documents) = content else { continue };
        for document in documents {
            errors.extend(unexplained(document));
        }
    }
    let files = aic::internal::bundle::texts(aic::internal::bundle::render(artifacts, &c), &c);
    errors.extend(crate::bundle::readers::validate(&files));
    errors.extend(simulate_install(&c, &install_sim::bundle::Bundle::read(&files)));
    built.files = files;
    errors
}

/// Finds explanatory comments that refer to a missing field, and alerts without a runbook.
fn unexplained(document: &Document) -> Vec<String> {
    let text = aic::internal::lower::yaml::document(document);
    let dangling = document.reasons.iter().filter(|(_, reason)| {
        !text.contains(&reason.split(' ').take(3).collect::<Vec<_>>().join(" "))
    });
    let mut errors: Vec<String> = dangling
        .map(|(pointer, _)| format!("{} has no {pointer} to explain", document.source))
        .collect();
    let rules = document.value["spec"]["groups"]
        .as_array()
        .into_iter()
        .flatten()
        .flat_map(|group| group["rules"].as_array().into_iter().flatten());
    let without_runbook =
        rules.filter(|rule| rule["alert"].is_string() && rule["annotations"]["runbook"].is_null());
    errors.extend(without_runbook.map(|rule| format!("alert {} has no runbook", rule["alert"])));
    errors
}

fn build(case: &Case) -> Built {
    let mut built = Built::default();
    let sources = sources(case);
    for error in check_case(&sources, case, &mut built) {
        built.failures.push(format!("{}: {error}", name_of(case)));
    }

    let lang = Lang::elaborate(&sources, "cluster.aic", Options::default(), false);
    for kind in kinds() {
        for object in lang.objects_of(kind.name).iter() {
            used_values(&lang, kind.name, &lang.node_of(object.id), &mut built.values);
        }
    }
    built
}

fn source_name(case: &Case) -> &'static str {
    case.0.trim_end_matches(".aic").rsplit('/').next().unwrap()
}

pub fn name_of(case: &Case) -> String {
    format!("{}-{}", source_name(case), case.1)
}

/// Compares each bundle with its record, which can refer to the earlier variants of its design.
fn record_differences(cases: &[(usize, &Case)], results: &[Built]) -> Vec<String> {
    let names = Vec::from_iter(cases.iter().map(|(_, case)| name_of(case)));
    let record = |id: usize| Record { name: &names[id], files: &results[id].files };
    assert_eq!(BTreeSet::from_iter(&names).len(), names.len(), "two cases have the same name");

    let mut differences = records::unused(&names);
    for (id, case) in cases {
        let source = source_name(case);
        let mut earlier =
            Vec::from_iter(EXAMPLES.contains(&source).then(|| Record::example(source)));
        let variants = cases[..*id].iter().filter(|(_, other)| other.0 == case.0);
        earlier.extend(variants.map(|(id, _)| record(*id)));
        if earlier.is_empty() {
            earlier.extend(["starter"].iter().chain(EXAMPLES).map(|name| Record::example(name)));
        } else {
            earlier.extend(records::BASES.map(Record::example));
        }
        differences.extend(record(*id).difference(&earlier));
    }
    differences
}

#[test]
fn every_enum_value_is_built() {
    let (mut failures, mut built, mut objects) = (Vec::new(), EnumValues::new(), Objects::new());
    let cases: Vec<(usize, &Case)> = CASES
        .iter()
        .chain(crate::bundle::connectivity::CASES)
        .chain(crate::bundle::small_clusters::CASES)
        .enumerate()
        .collect();

    let cases = some(cases, 40);

    let results = parallel::each(&cases, 2, |(_, case)| build(case));
    // A record omits what the earlier records contain.
    if is_whole() {
        failures.extend(record_differences(&cases, &results));
    }
    for result in results {
        failures.extend(result.failures);
        built.extend(result.values);
        for (kind, items) in result.objects {
            objects.entry(kind).or_default().extend(items);
        }
    }

    failures.extend(crate::common::schemas::validate_objects(&objects).0);
    assert!(failures.is_empty(), "{}", failures.join("\n"));

    if !is_whole() {
        return;
    }

    let mut all = EnumValues::new();
    kinds().for_each(|kind| schema_values(kind.name, kind, &mut all));

    // A pool takes the values of `cluster.os`, and `host_changes` builds a mixed cluster.
    all.retain(|variant| !variant.starts_with("pool.os.release"));
    let refused =
        |variant: &&String| UNSUPPORTED.iter().any(|refused| variant.starts_with(refused));
    let missing: Vec<&String> =
        all.difference(&built).filter(|variant| !refused(variant)).collect();
    assert!(missing.is_empty(), "enum values not used by any design: {missing:#?}");
    for refused in UNSUPPORTED {
        assert!(
            all.iter().any(|variant| variant.starts_with(refused)),
            "the schema has no `{refused}`"
        );
    }
}
