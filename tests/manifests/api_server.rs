//! User manifests get API server validation, and valid manifests produce no diagnostics.

use std::collections::BTreeSet;
use std::path::Path;

use aic::internal::base::{Severity, parallel};
use aic::internal::openapi::{Fault, is_custom};
use serde_json::{Value, json};

use crate::common::schemas::{folder, load_crds, yaml_files};
use crate::common::{StringMap, aic, checked, example, reported, some, with_file, write_files};
use crate::language::diagnostics::assert_mentions;

/// Returns the design with one manifest file added.
pub fn with_manifest(design: &str, yaml: &str) -> StringMap {
    let design = format!("{design}\nworkload own : manifest {{ file = \"own.yaml\" }}\n");
    with_file(&with_file(&StringMap::new(), "cluster.aic", design), "own.yaml", yaml)
}

/// Reads `data/verdicts.jsonl`. Each line has a valid `object` or mutates the previous object: the
/// value `at` a JSON pointer is set `to` a new value, renamed `as` another key, or deleted.
/// `refused` is the kube-apiserver verdict. `differs` explains why aic disagrees, if it does.
fn verdicts() -> Vec<(Value, Value)> {
    let mut good = Value::Null;
    let read = |line: &str| {
        let line: Value = serde_json::from_str(line).unwrap();
        good = line.get("object").unwrap_or(&good).clone();
        (mutated(good.clone(), &line), line)
    };
    include_str!("../data/verdicts.jsonl").lines().map(read).collect()
}

fn mutated(mut object: Value, line: &Value) -> Value {
    let Some((parent, key)) = line["at"].as_str().and_then(|at| at.rsplit_once('/')) else {
        return object;
    };
    let key = key.replace("~1", "/").replace("~0", "~");
    match (object.pointer_mut(parent).unwrap(), line.get("to")) {
        (Value::Array(list), Some(to)) => list[key.parse::<usize>().unwrap()] = to.clone(),
        (map, Some(to)) => map[&key] = to.clone(),
        (map, None) => {
            let old = map.as_object_mut().unwrap().remove(&key).unwrap();
            line["as"].as_str().into_iter().for_each(|new| map[new] = old.clone());
        }
    }
    object
}

/// Returns, per object, whether `aic check` predicts that the API server rejects it.
fn rejected(objects: &[(Value, Value)]) -> Vec<bool> {
    let text: String = objects.iter().map(|(object, _)| format!("--- {object}\n")).collect();
    let c = checked(&with_manifest(include_str!("../../examples/starter/cluster.aic"), &text));
    let is_refusal = |code| ["AIC1601", "AIC1602", "AIC1610", "AIC1616", "AIC1618"].contains(&code);
    let errors =
        c.diagnostics.iter().filter(|d| d.severity == Severity::Error && is_refusal(d.code));
    // The mutations of an object keep its name.
    let errors = errors.filter(|d| !d.message.ends_with("is defined twice"));
    let lines: BTreeSet<usize> = errors
        .filter_map(|d| d.span())
        .map(|at| c.sources.position(at.file, at.start).line)
        .collect();
    (1..=objects.len()).map(|line| lines.contains(&line)).collect()
}

#[test]
fn validation_matches_api_server_verdicts() {
    let all = some(verdicts(), 25);
    let actual =
        parallel::each(&all.chunks(100).collect::<Vec<_>>(), 2, |part| rejected(part)).concat();
    let is_wrong = |(actual, line): &(&bool, &Value)| {
        (**actual != (line["refused"] == true)) != line["differs"].is_string()
    };
    let both = actual.iter().zip(all.iter().map(|(_, line)| line));
    let mismatches: Vec<String> = both
        .zip(1..)
        .filter(|(pair, _)| is_wrong(pair))
        .map(|((_, line), n)| format!("{n}: {line}"))
        .collect();
    assert!(
        mismatches.is_empty(),
        "{} of {}:\n{}",
        mismatches.len(),
        all.len(),
        mismatches.join("\n")
    );
}

/// The embedded schemas give the same verdicts as the CRDs that they are generated from.
#[test]
#[ignore = "needs the upstream CRDs in the directory AIC_SCHEMAS"]
fn embedded_schemas_agree_with_full_crds() {
    let folder = folder().expect("AIC_SCHEMAS is set");
    let all: Vec<Value> =
        verdicts().into_iter().map(|(object, _)| object).filter(is_custom).collect();
    let text = |value: &Value| value.as_str().unwrap_or("").to_owned();
    let full = load_crds(
        &folder,
        &all.iter().map(|object| (text(&object["apiVersion"]), text(&object["kind"]))).collect(),
    );
    let rejects =
        |errors: Vec<Fault>| errors.iter().any(|error| matches!(error, Fault::Refused(..)));
    for object in &all {
        assert_eq!(
            rejects(aic::internal::openapi::table().validate(object, 36)),
            rejects(full.validate(object)),
            "{object}"
        );
    }
}

/// Checks each file against the design in its directory, and files in `all` against every design.
#[test]
fn correct_files_raise_nothing() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/correct");
    let mut pairs = Vec::new();
    for cluster in ["small", "training", "claims"] {
        let mut paths = Vec::new();
        [cluster, "all"].iter().for_each(|folder| yaml_files(&root.join(folder), &mut paths));
        pairs.extend(paths.into_iter().map(|path| (root.join(cluster).join("cluster.aic"), path)));
    }
    assert!(pairs.len() >= 90);
    let read = |path: &Path| std::fs::read_to_string(path).unwrap();
    let raised = parallel::each(&some(pairs, 20), 2, |(design, file)| {
        let c = checked(&with_manifest(&read(design), &read(file)));
        // Some advice also applies to valid files: tensor ranks lack NVLink, an object has no
        // schema, and /dev/shm outlives a crash. The designs have no metrics-server.
        let true_findings = ["AIC1008", "AIC1612", "AIC1615", "AIC1031"];
        let diagnostics = c.diagnostics.iter().filter(|d| !true_findings.contains(&d.code));
        diagnostics
            .map(|d| format!("{}: {} {}\n", file.display(), d.code, d.message))
            .collect::<String>()
    });
    assert!(raised.concat().is_empty(), "{}", raised.concat());
}

#[test]
fn custom_kind_is_validated_only_with_its_crd() {
    let widget =
        "apiVersion: example.com/v1\nkind: Widget\nmetadata: { name: w }\nspec: { size: 3 }\n";
    let rule = json!({ "rule": "self % 2 == 0", "message": "is odd" });
    let size = json!({ "type": "integer", "x-kubernetes-validations": [rule] });
    let spec = json!({ "type": "object", "properties": { "size": size } });
    let schema = json!({ "openAPIV3Schema": { "type": "object", "properties": { "spec": spec } } });
    let definition = json!({ "kind": "CustomResourceDefinition", "spec": {
        "group": "example.com", "names": { "kind": "Widget" },
        "versions": [{ "name": "v1", "schema": schema }]
    } });
    let dir = tempfile::tempdir().unwrap();
    write_files(
        dir.path(),
        &with_file(
            &with_file(&example("starter"), "w.yaml", widget),
            "crd.json",
            definition.to_string(),
        ),
    );
    let (code, out, _) = aic(dir.path(), &["check", "w.yaml", "--deny-warnings"]);
    assert!(code == 0 && out.ends_with("1 of 1 object was not checked\n"), "{out}");
    let (code, _, errors) = aic(dir.path(), &["check", "w.yaml", "--schemas", "crd.json"]);
    assert_eq!(code, 1, "{errors}");
    assert_mentions(&errors, &["AIC1602", "spec.size", "Widget `w`", "is odd"]);
}

#[test]
#[ignore = "slow"]
fn document_count_and_alias_expansion_are_limited() {
    let anchors: String = (1..30).map(|n| format!("a{n}: &a{n} [*a{0}, *a{0}]\n", n - 1)).collect();
    for (text, expected) in
        [("a: 1\n---\n".repeat(250_001), "250,000"), (format!("a0: &a0 x\n{anchors}"), "3 MiB")]
    {
        let messages = reported(&checked(&with_manifest(
            include_str!("../../examples/starter/cluster.aic"),
            &text,
        )));
        assert!(matches!(&messages[..], [message] if message.contains(expected)), "{messages:?}");
    }
}
