//! Validates the example bundles against upstream schemas for built-in kinds, custom resources and
//! kubelet configurations.

mod generate;

use std::collections::BTreeMap;
use std::sync::OnceLock;

use aic::internal::openapi::{Definitions, table};
use serde_json::Value;

use crate::common::schemas::{Objects, objects, validate_objects};
use crate::common::{EXAMPLES, build_bundle, bundle_of};

/// Returns the objects of all examples and `data/planes.aic` with their files, grouped by kind.
/// Skips `install/`, because Helm values are not API objects.
fn example_objects() -> &'static Objects {
    static OBJECTS: OnceLock<Objects> = OnceLock::new();
    OBJECTS.get_or_init(|| {
        let planes = BTreeMap::from([(
            "cluster.aic".to_owned(),
            include_str!("../data/planes.aic").to_owned(),
        )]);
        let planes = build_bundle(&aic::compile(
            &planes,
            "cluster.aic",
            aic::internal::lang::Options::default(),
        ));
        let applied = |path: &str| {
            ["kubernetes/", "hosts/", "control-plane/"]
                .iter()
                .any(|folder| path.starts_with(folder))
                && path.ends_with(".yaml")
        };
        let bundles =
            EXAMPLES.iter().map(|name| (*name, bundle_of(name))).chain([("planes", &planes)]);
        let texts = bundles.flat_map(|(name, bundle)| {
            let texts = bundle.iter().filter(|(path, _)| applied(path));
            texts.map(move |(path, text)| (format!("{name}/{path}"), text.clone()))
        });
        let out = objects(texts);
        assert!(out.len() > 30, "the examples have {} kinds", out.len());
        out
    })
}

#[test]
fn objects_satisfy_their_published_schemas() {
    let (errors, kinds) = validate_objects(example_objects());
    assert_eq!(errors, Vec::<String>::new());
    assert!(kinds >= 60, "{kinds} kinds");
}

#[test]
fn each_kubernetes_version_has_its_own_schemas() {
    let pod = serde_json::json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": { "name": "a" },
        "spec": {
            "containers": [{ "name": "a", "image": "a" }],
            "volumes": [{ "name": "a", "emptyDir": { "mode": 448 } }]
        }
    });
    let accepted = [36, 37, 38].map(|minor| table().validate(&pod, minor).is_empty());
    assert_eq!(accepted, [false, true, true]);
}

/// Checks the kubelet validation rules that apply to a single document.
#[test]
fn kubelet_configurations_satisfy_the_kubelet() {
    let (mut errors, mut checked) = (Vec::new(), 0);
    for (file, object) in example_objects()
        .iter()
        .filter(|((_, kind), _)| kind == "KubeletConfiguration")
        .flat_map(|(_, objects)| objects)
    {
        checked += 1;
        let policy = object["cpuManagerPolicy"] == "static";
        if policy
            && object["reservedSystemCPUs"].is_null()
            && object["systemReserved"]["cpu"].is_null()
            && object["kubeReserved"]["cpu"].is_null()
        {
            errors.push(format!("{file}: static CPU manager without a reservation"));
        }
        if object["reservedMemory"].is_array() && object["memoryManagerPolicy"] != "Static" {
            errors.push(format!("{file}: reservedMemory without the Static policy"));
        }
    }
    assert_eq!(errors, Vec::<String>::new());
    assert!(checked >= 10, "{checked} kubelet configurations");
}

/// AIC1610 rejects unknown fields, so it must accept every field that Kubernetes defines.
#[test]
fn fields_of_pods_are_those_of_the_published_openapi() {
    let pod = table().kind("v1", "Pod", 36).unwrap().schema;
    // Returns the schema of a field, or of its items if the field is a list.
    let child = |schema: &'static Value, name: &str| {
        let field = table().field(schema, name).unwrap();
        field.get("items").map_or(field, |items| table().resolved(items))
    };
    let spec = child(pod, "spec");
    let container = child(spec, "containers");
    let fields = |schema: &Value, given: &[&str]| -> String {
        let fields = schema["properties"].as_object().unwrap();
        fields
            .keys()
            .filter(|field| !given.contains(&field.as_str()))
            .map(|field| format!("{field}: null, "))
            .collect()
    };
    let (pod, container, mount) = (
        fields(spec, &["containers"]),
        fields(container, &["volumeMounts"]),
        fields(child(container, "volumeMounts"), &[]),
    );
    let manifest = |wrong: &str| {
        let container = format!("{{ {container}volumeMounts: [{{ {mount}{wrong} }}], {wrong} }}");
        format!(
            "apiVersion: v1\nkind: Pod\nmetadata: {{ name: all }}\n\
            spec: {{ {pod}containers: [{container}], {wrong} }}\n"
        )
    };
    let unknown = |wrong: &str| {
        let design = include_str!("../../examples/starter/cluster.aic").to_owned()
            + "workload all : manifest { file = \"all.yaml\" }\n";
        let files = BTreeMap::from([
            ("cluster.aic".to_owned(), design),
            ("all.yaml".to_owned(), manifest(wrong)),
        ]);
        let c = aic::compile(&files, "cluster.aic", aic::internal::lang::Options::default());
        assert!(!c.manifests.is_empty());
        c.diagnostics
            .into_iter()
            .filter(|d| d.code == "AIC1610")
            .map(|d| d.message)
            .collect::<Vec<_>>()
    };
    assert_eq!(unknown(""), Vec::<String>::new());
    assert_eq!(unknown("volumemounts: null").len(), 3);
}
