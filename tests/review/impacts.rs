//! Tests `aic diff` by applying and reverting edits to the examples. The snapshots contain the
//! Markdown report.

use std::collections::{BTreeMap, BTreeSet};

use super::round_trip::{Contents, apply_comparison};
use crate::common::{
    Cache, EXAMPLES, StringMap, bundle_of, edited, example, proptest_cases, sample, some,
};
use aic::internal::compare::fields::{Field, Path, Step};
use aic::internal::compare::objects::Objects;
use aic::internal::compare::report::markdown::markdown;
use aic::internal::compare::{Comparison, Impact, Side, compare};
use aic::internal::lang::Options;
use aic::internal::openapi::{Definitions, table};
use serde_json::Value;

/// The bundle of a design.
fn build(design: &StringMap) -> StringMap {
    let mut c = aic::compile(design, "cluster.aic", Options::default());
    // One pair taints the last open pool.
    c.diagnostics.retain(|diagnostic| diagnostic.code != "AIC1306");
    crate::common::build_bundle(&c)
}

fn side(texts: &StringMap) -> Side<'_> {
    Side { paths: texts.keys().cloned().collect(), texts }
}

fn compare_bundles(old: &StringMap, new: &StringMap) -> Comparison {
    compare(&side(old), &side(new)).unwrap()
}

/// A test case: name, example, replacements, and the worst impact of applying and of reverting
/// them.
pub type Pair =
    (&'static str, &'static str, &'static [(&'static str, &'static str)], Impact, Impact);

pub const PAIRS: [Pair; 31] = [
    ("hugepages", "atlas", &[("count = 16 }", "count = 32 }")], Impact::Reboot, Impact::Reboot),
    (
        "job_image",
        "atlas",
        &[("train/llama:2026.11", "train/llama:2026.12")],
        Impact::JobRestart,
        Impact::JobRestart,
    ),
    (
        "service_image",
        "atlas",
        &[("serve/chat:1.4", "serve/chat:1.5")],
        Impact::RollingRestart,
        Impact::RollingRestart,
    ),
    ("replicas", "atlas", &[("replicas = 6", "replicas = 4")], Impact::None, Impact::None),
    (
        "smaller_queue",
        "atlas",
        &[("gpus = 192, borrow = 64", "gpus = 96, borrow = 64")],
        Impact::JobRestart,
        Impact::None,
    ),
    (
        "kubernetes_version",
        "atlas",
        &[(r#"kubernetes = "1.36""#, r#"kubernetes = "1.35""#)],
        Impact::Rebuild,
        Impact::Drain,
    ),
    (
        "service_addresses",
        "atlas",
        &[("10.96.0.0/16", "10.97.0.0/16")],
        Impact::Rebuild,
        Impact::Rebuild,
    ),
    (
        "pod_addresses",
        "atlas",
        &[("10.244.0.0/14", "10.248.0.0/14")],
        Impact::Rebuild,
        Impact::Rebuild,
    ),
    (
        "driver",
        "atlas",
        &[(r#"driver = "580", allocation"#, r#"driver = "575", allocation"#)],
        Impact::Drain,
        Impact::Drain,
    ),
    (
        "reserved_cores",
        "atlas",
        &[("reserved_cores = 8", "reserved_cores = 16")],
        Impact::Drain,
        Impact::Drain,
    ),
    (
        "copies",
        "atlas",
        &[("filesystem shared { replicas = 3", "filesystem shared { replicas = 2")],
        Impact::Rebuild,
        Impact::Rebuild,
    ),
    ("volume_size", "atlas", &[("size = 60TiB", "size = 57TiB")], Impact::DataLoss, Impact::None),
    (
        "failure_domain",
        "atlas",
        &[("replicas = 3, failure_domain = rack", "replicas = 3, failure_domain = host")],
        Impact::Rebuild,
        Impact::Rebuild,
    ),
    (
        "erasure_code",
        "atlas",
        &[("erasure { data = 4, parity = 2 }", "erasure { data = 6, parity = 2 }")],
        Impact::DataLoss,
        Impact::DataLoss,
    ),
    ("virtual_functions", "atlas", &[("vfs = 1", "vfs = 2")], Impact::Reboot, Impact::Drain),
    (
        "sharing",
        "atlas",
        &[("replicas = 4, rename", "replicas = 3, rename")],
        Impact::None,
        Impact::None,
    ),
    (
        "storage_addresses",
        "atlas",
        &[("10.20.0.0/22", "10.24.0.0/22")],
        Impact::Rebuild,
        Impact::Rebuild,
    ),
    (
        "namespace",
        "atlas",
        &[(
            r#"cohort = "gpu", namespace = "research""#,
            r#"cohort = "gpu", namespace = "science""#,
        )],
        Impact::DataLoss,
        Impact::DataLoss,
    ),
    (
        "service_gone",
        "atlas",
        &[(
            "workload gateway : service { pool = services image = \
            \"registry.example.com/gateway:3.5\" replicas = 2 cpu = 8 memory = 32GiB port http { \
            number = 8080 } }",
            "",
        )],
        Impact::RollingRestart,
        Impact::None,
    ),
    (
        "mig",
        "inference",
        &[(r#"layout = ["3g.40gb", "2g.20gb", "1g.10gb"]"#, r#"layout = ["3g.40gb", "3g.40gb"]"#)],
        Impact::Drain,
        Impact::Drain,
    ),
    (
        "filer",
        "volcano",
        &[("filer.example.com:/runs", "nas.example.com:/runs")],
        Impact::Recreate,
        Impact::Recreate,
    ),
    (
        "lustre_server",
        "lustre",
        &[("mgs.example.com@o2ib:/scratch", "mgs2.example.com@o2ib:/scratch")],
        Impact::Recreate,
        Impact::Recreate,
    ),
    (
        "talos_hugepages",
        "talos",
        &[("count = 32 }", "count = 16 }")],
        Impact::Reboot,
        Impact::Reboot,
    ),
    (
        "openshift_hugepages",
        "openshift",
        &[("count = 32 }", "count = 16 }")],
        Impact::Reboot,
        Impact::Reboot,
    ),
    (
        "rke2_pod_addresses",
        "rke2",
        &[("10.42.0.0/16", "10.44.0.0/16")],
        Impact::Rebuild,
        Impact::Rebuild,
    ),
    (
        "network_plugin",
        "starter",
        &[("cni = cilium", "cni = calico")],
        Impact::Rebuild,
        Impact::Rebuild,
    ),
    ("queue_weight", "ray", &[("weight = 2", "weight = 3")], Impact::None, Impact::None),
    (
        "nfs_options",
        "lustre",
        &[(r#""nconnect=16""#, r#""nconnect=8""#)],
        Impact::None,
        Impact::None,
    ),
    (
        "taint",
        "starter",
        &[("taint = false", "taint = true")],
        Impact::RollingRestart,
        Impact::RollingRestart,
    ),
    (
        "service_memory",
        "atlas",
        &[(
            "replicas = 2 cpu = 8 memory = 32GiB",
            "replicas = 2
  cpu = 8
  memory = 16GiB",
        )],
        Impact::RollingRestart,
        Impact::RollingRestart,
    ),
    ("pool_name", "talos", &[("pool services", "pool helpers")], Impact::None, Impact::None),
];

/// Returns the cached bundle of the edited design.
fn changed_bundle((name, base, edits, ..): &Pair) -> &'static StringMap {
    static CHANGED: Cache<StringMap> = Cache::new();
    CHANGED.get(name, || {
        let mut design = example(base);
        let text = design.get_mut("cluster.aic").unwrap();
        edits.iter().for_each(|(from, to)| *text = edited(text, from, to));
        build(&design)
    })
}

#[test]
fn edits_report_expected_impact() {
    let mut seen: BTreeMap<Impact, usize> = BTreeMap::new();
    let mut failures = Vec::new();
    for pair in some(&PAIRS, 30) {
        let (name, base, _, forward, back) = pair;
        let (old, new) = (bundle_of(base), changed_bundle(pair));
        for (direction, old, new, expected) in
            [("there", old, new, forward), ("back", new, old, back)]
        {
            let comparison = compare_bundles(old, new);
            *seen.entry(comparison.worst()).or_default() += 1;
            if comparison.worst() != *expected {
                failures.push(format!(
                    "{name} {direction}: got {:?}, expected {expected:?}",
                    comparison.worst()
                ));
            }
            for change in comparison.changes.iter().filter(|change| change.impact > Impact::None) {
                assert!(change.source.is_some(), "{name}: {} has no source", change.file);
            }
            insta::assert_snapshot!(
                format!("{name}_{direction}"),
                markdown(&comparison, &format!("{base}: {name}"))
            );
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
    let rare: Vec<&str> = Impact::ALL
        .into_iter()
        .filter(|impact| seen.get(impact).is_none_or(|count| *count < 3))
        .map(Impact::as_str)
        .collect();
    assert!(rare.is_empty() || !crate::common::is_whole(), "fewer than three pairs: {rare:?}");
}

/// Returns the objects and non-YAML files of a bundle, except the source map.
fn contents(texts: &StringMap) -> (BTreeMap<String, Value>, StringMap) {
    let mut objects = Objects::default();
    let mut rest = StringMap::new();
    for (path, text) in texts.iter().filter(|(path, _)| *path != "aic.map.json") {
        if path.ends_with(".yaml") && !path.starts_with("acceptance/") {
            objects.extend(aic::internal::compare::objects::read(path, text, "").unwrap())
        } else {
            drop(rest.insert(path.clone(), text.clone()))
        }
    }
    (objects.0, rest)
}

/// The objects of an example's bundle, read once.
fn objects_of(example: &str) -> &'static BTreeMap<String, Value> {
    static OBJECTS: Cache<BTreeMap<String, Value>> = Cache::new();
    OBJECTS.get(example, || contents(bundle_of(example)).0)
}

#[test]
fn a_k3s_server_is_judged_by_its_merged_settings() {
    let design = r#"use std
        cluster lab { kubernetes = "1.36", distribution = k3s }
        host head : server_1u
        host box : server_2u { gpu = l40s, gpus = 2 }
        fabric lan : ethernet { attach = all, existing = true }
        network lan { cidr = 192.168.1.0/24 }
        control_plane { hosts = head }
        pool gpus { hosts = box }
    "#;
    let patched = |directory: &str, body: &str| {
        let patch = format!("patch more {{ target = \"{directory}/config.yaml\", {body} }}");
        build(&crate::common::project(&format!("{design}{patch}")))
    };
    let plain = build(&crate::common::project(design));

    let range = r#"merge { "service-cidr" = "10.44.0.0/16" }"#;
    let [of_servers, of_pool, of_workers] =
        ["control-plane", "hosts/control-plane", "hosts/gpus"].map(|path| patched(path, range));
    assert_eq!(compare_bundles(&plain, &of_servers).worst(), Impact::Rebuild);
    assert_eq!(compare_bundles(&plain, &of_pool).worst(), Impact::Rebuild);
    assert_eq!(compare_bundles(&of_pool, &plain).worst(), Impact::Rebuild);
    assert_eq!(compare_bundles(&plain, &of_workers).worst(), Impact::RollingRestart);
    assert_eq!(compare_bundles(&of_pool, &of_servers).worst(), Impact::RollingRestart);

    let disabled = patched("hosts/control-plane", r#"merge { "disable+" = ["coredns"] }"#);
    let report = markdown(&compare_bundles(&plain, &disabled), "lab");
    assert!(report.contains("A packaged component such as Traefik is uninstalled"), "{report}");
}

#[test]
fn applying_diff_reproduces_new_bundle() {
    for pair in sample(PAIRS.iter().collect(), 4) {
        assert_diff_applies(pair.0, bundle_of(pair.1), changed_bundle(pair));
    }
}

/// Asserts that applying the reported changes to the old bundle produces the new bundle.
fn assert_diff_applies(name: &str, old: &StringMap, new: &StringMap) {
    let [mut made, wanted] =
        [old, new].map(contents).map(|(objects, texts)| Contents { objects, texts });
    apply_comparison(&compare_bundles(old, new), &mut made, &wanted);

    let (Contents { objects, texts }, expected, expected_texts) =
        (made, wanted.objects, wanted.texts);
    assert!(
        objects.keys().eq(expected.keys()),
        "{name}: {:?}",
        objects
            .keys()
            .collect::<BTreeSet<_>>()
            .symmetric_difference(&expected.keys().collect())
            .collect::<Vec<_>>()
    );
    expected.iter().for_each(|(key, value)| assert_eq!(&objects[key], value, "{name}: {key}"));
    assert!(
        texts == expected_texts,
        "{name}: {:?}",
        expected_texts
            .iter()
            .filter(|(path, text)| texts.get(*path) != Some(text))
            .map(|(path, _)| path)
            .collect::<Vec<_>>()
    );
}

proptest::proptest! {
    #![proptest_config(proptest_cases(5))]

    /// Replaces random numbers in an example. Designs with errors are skipped.
    #[test]
    fn diff_of_random_edits_is_complete(
        which in 0..4_usize,
        mutations in proptest::collection::vec((0..1000_usize, 1..20_u32), 1..4),
    ) {
        let base = ["starter", "inference", "volcano", "rke2"][which];
        let design = example(base);
        let text = &design["cluster.aic"];
        let numbers: Vec<_> = regex::Regex::new(r"\b[0-9]+\b")
            .unwrap()
            .find_iter(text)
            .map(|matched| matched.range())
            .collect();
        let edits: BTreeMap<usize, u32> =
            mutations.iter().map(|(index, value)| (index % numbers.len(), *value)).collect();
        let mut new = text.clone();
        edits.iter().rev().for_each(|(index, value)| {
            new.replace_range(numbers[*index].clone(), &value.to_string())
        });
        let changed =
            StringMap::from_iter(design.clone().into_iter().chain([("cluster.aic".to_owned(),
                new)]));
        proptest::prop_assume!(
            !aic::compile(&changed, "cluster.aic", Options::default()).has_errors()
        );
        let (old, new) = (bundle_of(base), build(&changed));
        assert_diff_applies(base, old, &new);
        assert_diff_applies(base, &new, old);
    }
}

#[test]
fn an_unreadable_file_is_not_reported_as_removed() {
    struct Unreadable;
    impl aic::internal::base::Sources for Unreadable {
        fn read(&self, _: &str) -> Option<String> {
            None
        }

        fn fault(&self, path: &str) -> Option<String> {
            Some(format!("{path}: I/O error"))
        }
    }
    let old = StringMap::from([("a.yaml".to_owned(), "kind: A\n".to_owned())]);
    let new = Side { paths: side(&old).paths, texts: &Unreadable };
    assert_eq!(compare(&side(&old), &new).unwrap_err(), "a.yaml: I/O error");
}

#[test]
fn diff_ignores_comments_and_layout() {
    let design = example("atlas");
    let mut changed = design.clone();
    let text = changed.get_mut("cluster.aic").unwrap();
    *text = format!(
        "// Another comment.\n{}\n",
        text.replace("  height = 48U\n", "\n  // As high as the door.\n  height =    48U\n")
    );
    let comparison = compare_bundles(bundle_of("atlas"), &build(&changed));
    assert!(
        comparison.changes.is_empty() && comparison.cluster.is_empty(),
        "{:#?}",
        comparison.changes
    );
    // Declaration order affects only the order of addresses and objects.
    let mut moved = design.clone();
    let text = moved.get_mut("cluster.aic").unwrap();
    let services = "pool services { hosts = infra.cpu }\n";
    *text = format!("{}\n{services}", text.replace(services, ""));
    let comparison = compare_bundles(bundle_of("atlas"), &build(&moved));
    assert!(
        comparison.cluster.is_empty() && comparison.worst() == Impact::None,
        "{:#?}",
        comparison.changes
    );
}

/// Visits every field of a schema with its path.
fn walk_schema(
    schema: &Value,
    segments: &mut Vec<String>,
    visit: &mut impl FnMut(&[String], &Value),
) {
    let schema = table().resolved(schema);
    visit(segments, schema);
    for (name, inner) in schema["properties"].as_object().into_iter().flatten() {
        segments.push(name.clone());
        walk_schema(inner, segments, visit);
        segments.pop();
    }
    if schema["items"].is_object() {
        segments.push("*".into());
        walk_schema(&schema["items"], segments, visit);
        segments.pop();
    }
}

/// The key that identifies list elements in a diff must be one of the API's list map keys.
#[test]
fn lists_are_merged_by_the_keys_of_the_api() {
    let mut keys: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (_, known) in table().kinds() {
        walk_schema(known.schema, &mut Vec::new(), &mut |segments, schema| {
            let api_keys = schema["x-kubernetes-list-map-keys"].as_array().into_iter().flatten();
            let api_keys: Vec<String> =
                api_keys.filter_map(Value::as_str).map(str::to_owned).collect();
            if let (Some(name), false) = (segments.last(), api_keys.is_empty()) {
                keys.entry(name.clone()).or_default().extend(api_keys);
            }
        });
    }
    // Rook's list of disks has no keys in its CRD, and only shares its name with DRA's list.
    keys.remove("devices");

    let mut seen = 0;
    for (name, object) in EXAMPLES.iter().flat_map(|name| objects_of(name)) {
        walk_lists(object, "", &mut |field, list| {
            let known = aic::internal::compare::fields::keys_of(list, list);
            if let (Some(api_keys), Some(known)) = (keys.get(field), known) {
                seen += 1;
                assert!(
                    api_keys.contains(known[0]),
                    "{name}: {field} is merged by {api_keys:?}, not by {known:?}"
                );
            }
        });
    }
    assert!(seen > 300, "{seen}");
}

fn walk_lists(value: &Value, name: &str, visit: &mut impl FnMut(&str, &[Value])) {
    match value {
        Value::Array(list) => {
            visit(name, list);
            list.iter().for_each(|value| walk_lists(value, "", visit));
        }
        Value::Object(map) => map.iter().for_each(|(name, value)| walk_lists(value, name, visit)),
        _ => {}
    }
}

/// Every immutable CRD field that a bundle sets must have a disruptive impact.
#[test]
fn immutable_crd_fields_have_impact() {
    let mut seen = BTreeSet::new();
    for object in EXAMPLES.iter().flat_map(|name| objects_of(name).values()) {
        let kind = object["kind"].as_str().unwrap_or("").to_owned();
        for (_, known) in table().kinds().filter(|(name, _)| name.rsplit('/').next() == Some(&kind))
        {
            walk_schema(known.schema, &mut Vec::new(), &mut |segments, schema| {
                let is_immutable = schema["x-kubernetes-validations"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .any(|rule| rule["rule"] == "self == oldSelf");
                let set = segments
                    .iter()
                    .take_while(|part| *part != "*")
                    .try_fold(object, |value, part| value.get(part))
                    .is_some();
                if is_immutable && set && !segments.is_empty() {
                    let path =
                        Path(
                            segments
                                .iter()
                                .map(|part| {
                                    if part == "*" {
                                        Step::Place(0)
                                    } else {
                                        Step::Key(part.clone())
                                    }
                                })
                                .collect(),
                        );
                    let field = Field { path, old: Some("a".into()), new: Some("b".into()) };
                    let fact = aic::internal::compare::impact::of_field(
                        &kind,
                        "kubernetes/x/y.yaml",
                        &field,
                    );
                    assert!(
                        fact.is_some_and(|fact| fact.impact >= Impact::JobRestart),
                        "{kind}.{} is immutable, but has no disruptive impact",
                        segments.join(".")
                    );
                    seen.insert(format!("{kind}.{}", segments.join(".")));
                }
            });
        }
    }
    assert!(seen.len() > 5, "{seen:?}");
}

/// The reverse: a field that the table calls immutable has such a rule in its pinned CRD.
#[test]
fn fields_that_need_a_new_object_are_immutable_in_their_crds() {
    let exceptions = [
        // The pinned Kueue allows most updates, and the analysis asks for its version first.
        "ResourceFlavor",
        "Topology",
        // The API server accepts the update, but the controller may not follow it.
        "Gateway",
        "GatewayClass",
        "CiliumGatewayClassConfig",
    ];

    let mut tested = 0;
    let facts = aic::internal::compare::impact::facts();
    for fact in facts.filter(|fact| fact.impact == Impact::Recreate && !fact.field.is_empty()) {
        for kind in fact.of.iter().filter(|kind| !exceptions.contains(kind)) {
            // Built-in kinds have no CRD, and their rules are in the API server's code.
            let is_custom = |name: &str| name.split('/').next().is_some_and(|it| it.contains('.'));
            let mut kinds = table().kinds().filter(|(name, _)| name.ends_with(&format!("/{kind}")));
            let Some((name, known)) = kinds.find(|(name, _)| is_custom(name)) else { continue };
            if name.contains(".k8s.io/") && !name.contains("x-k8s.io/") {
                continue;
            }

            let mut has_rule = false;
            walk_schema(known.schema, &mut Vec::new(), &mut |segments, schema| {
                let rules = schema["x-kubernetes-validations"].to_string();
                has_rule |= segments.join(".") == fact.field && rules.contains("oldSelf");
            });
            assert!(has_rule, "{name} has no rule for {}", fact.field);
            tested += 1;
        }
    }
    assert!(tested > 0);
}

#[test]
fn every_impact_fact_cites_source() {
    for fact in aic::internal::compare::impact::facts() {
        let cited = fact.source.starts_with("https://")
            || fact.source.contains(": `")
            || fact.source.starts_with("docs/");
        assert!(cited && !fact.why.is_empty() && !fact.why.ends_with('.'), "{fact:?}");
    }
}
