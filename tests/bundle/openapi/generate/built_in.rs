//! Reads the built-in kinds from the Kubernetes OpenAPI documents. The oldest minor version uses
//! OpenAPI v3, which also includes defaults. The later minor versions use v2.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Map, Value, json};

use super::{Kind, fields_of, object, strip_annotations};

const OLDEST: &str = "1.35";
const LATER: [&str; 3] = ["1.36", "1.37", "1.38"];

/// The sources of the OpenAPI documents.
pub const SOURCES: [&str; 4] = [
    "https://github.com/kubernetes/kubernetes 1.38 (OpenAPI v2 of v1.38.0, in k3s-io/kubernetes \
    at bc998a1c03da)",
    "https://github.com/kubernetes/kubernetes 1.37 (OpenAPI v2 of v1.37.4, in k3s-io/kubernetes \
    at f1f5c455cad3)",
    "https://github.com/kubernetes/kubernetes 1.36 (OpenAPI v2 of release-1.36, in \
    kubernetes-client/javascript at 072811b3615b)",
    "https://github.com/kubernetes/kubernetes 1.35 (OpenAPI v3, in \
    kubernetes-sigs/kubectl-validate at a97ccfaca20b)",
];

/// All schemas of a Kubernetes minor version, by name.
pub type Definitions = Map<String, Value>;

fn read(path: &Path) -> Value {
    serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
}

/// The scope of each group and kind.
type Scopes = BTreeMap<(String, String), &'static str>;

/// The OpenAPI document of a minor version.
struct Release {
    minor: &'static str,
    definitions: Definitions,
    scopes: Scopes,
}

/// A schema that some minor versions share.
struct Variant {
    scope: &'static str,
    minors: BTreeSet<&'static str>,
    schema: Value,
}

/// Returns the kinds of all minor versions, and the schemas of the newest version.
pub fn kinds(dir: &Path) -> (Vec<Kind>, Definitions) {
    let mut oldest = Definitions::new();
    let mut oldest_apis = BTreeSet::new();
    for entry in std::fs::read_dir(dir.join(format!("v3-{OLDEST}"))).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_string_lossy().into_owned();
        oldest_apis.insert(
            name.trim_start_matches("apis__").trim_start_matches("api__").replace("__", "/"),
        );
        oldest.extend(read(&path)["components"]["schemas"].as_object().unwrap().clone());
    }

    let mut releases = Vec::from(LATER.map(|minor| read_release(dir, minor, &oldest)));
    let scopes = releases[0].scopes.clone();
    releases.insert(0, Release { minor: OLDEST, definitions: oldest, scopes });

    let mut variants = BTreeMap::new();
    for release in &mut releases {
        add_validation(&mut release.definitions);
        add_variants(release, &oldest_apis, &mut variants);
    }

    let mut kinds = Vec::new();
    for (name, all) in variants {
        for Variant { scope, minors, schema } in all {
            let mut about = vec![scope];
            if minors.len() < releases.len() {
                about.extend(minors);
            }
            let (project, name) = ("kubernetes".into(), name.clone());
            kinds.push(Kind { project, name, about: about.join(" "), schema });
        }
    }
    (kinds, releases.pop().unwrap().definitions)
}

fn read_release(dir: &Path, minor: &'static str, oldest: &Definitions) -> Release {
    let swagger = read(&dir.join(format!("swagger-{minor}.json")));
    let mut definitions = swagger["definitions"].as_object().unwrap().clone();
    take_defaults(oldest, &mut definitions);
    Release { minor, definitions, scopes: scopes(&swagger["paths"]) }
}

/// Adds the schemas of a release to `variants`, by `apiVersion/kind`.
fn add_variants(
    release: &Release,
    oldest_apis: &BTreeSet<String>,
    variants: &mut BTreeMap<String, Vec<Variant>>,
) {
    for definition in release.definitions.values() {
        for id in definition["x-kubernetes-group-version-kind"].as_array().into_iter().flatten() {
            let text = |name: &str| id[name].as_str().unwrap();
            let api = format!("{}/{}", text("group"), text("version"));
            let api = api.trim_start_matches('/');

            // Skip kinds without an API path, such as lists and options.
            let key = (text("group").to_owned(), text("kind").to_owned());
            let Some(&scope) = release.scopes.get(&key) else { continue };

            // The files of the oldest minor version omit some stable API versions.
            let mut minors = BTreeSet::from([release.minor]);
            let is_stable = !api.contains("alpha") && !api.contains("beta");
            if release.minor == LATER[0] && is_stable && !oldest_apis.contains(api) {
                minors.insert(OLDEST);
            }

            let schema = object(strip_annotations(&structural(&release.definitions, definition)));
            let all = variants.entry(format!("{api}/{}", text("kind"))).or_default();
            match all.iter_mut().find(|known| known.schema == schema) {
                Some(known) => known.minors.extend(minors),
                None => all.push(Variant { scope, minors, schema }),
            }
        }
    }
}

/// Derives the scope of each group and kind from the API path that creates it.
fn scopes(paths: &Value) -> Scopes {
    let mut out = BTreeMap::new();
    for (path, methods) in paths.as_object().unwrap() {
        let id = &methods["post"]["x-kubernetes-group-version-kind"];
        if id.is_object() && !path.contains("{name}") {
            let scope = if path.contains("{namespace}") { "Namespaced" } else { "Cluster" };
            out.insert(
                (id["group"].as_str().unwrap().into(), id["kind"].as_str().unwrap().into()),
                scope,
            );
        }
    }
    out
}

/// Copies field defaults from the older schemas to the newer schemas.
fn take_defaults(older: &Definitions, newer: &mut Definitions) {
    for (name, definition) in newer {
        for (field, schema) in fields_of(definition) {
            let preset = &older.get(name).unwrap_or(&Value::Null)["properties"][field]["default"];
            if !is_zero(preset) {
                schema["default"] = preset.clone();
            }
        }
    }
}

/// Adds API server validation that the OpenAPI documents omit.
fn add_validation(definitions: &mut Definitions) {
    let patches: Value =
        serde_json::from_str(include_str!("../../../data/validation.json")).unwrap();
    for (name, definition) in definitions {
        let Some(mut patch) = patches.get(name).cloned() else { continue };
        if let Some(fields) = patch.get_mut("properties").and_then(Value::as_object_mut) {
            fields.retain(|field, _| definition["properties"].get(field).is_some());
        }
        merge(definition, &patch);
    }
}

/// Applies a JSON merge patch (RFC 7386).
fn merge(into: &mut Value, patch: &Value) {
    let Some(entries) = patch.as_object() else { return *into = patch.clone() };
    if !into.is_object() {
        *into = json!({});
    }
    for (key, value) in entries {
        match value {
            Value::Null => drop(into.as_object_mut().unwrap().shift_remove(key)),
            _ => merge(&mut into[key], value),
        }
    }
}

/// Detects Go zero values, which OpenAPI v3 lists as defaults.
fn is_zero(value: &Value) -> bool {
    matches!(value, Value::Null | Value::Bool(false))
        || *value == json!({})
        || value == ""
        || *value == json!(0)
}

/// Types whose fields are not validated. The last three contain themselves, so they cannot be
/// inlined.
const OPAQUE: [&str; 5] = [
    "RawExtension",
    "FieldsV1",
    "JSONSchemaProps",
    "CompositePodGroupTemplate",
    "ConditionsAwareDecision",
];

/// Converts an OpenAPI definition to a structural schema and inlines its references.
pub fn structural(definitions: &Definitions, schema: &Value) -> Value {
    if let Some(name) = schema["$ref"].as_str().or_else(|| schema["allOf"][0]["$ref"].as_str()) {
        let name = name.rsplit('/').next().unwrap();
        let mut named = match name.rsplit('.').next().unwrap() {
            "IntOrString" => json!({ "x-kubernetes-int-or-string": true }),
            "Quantity" => quantity(),
            short if OPAQUE.contains(&short) => {
                json!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true })
            }
            "JSON" => json!({ "x-kubernetes-preserve-unknown-fields": true }),
            _ => structural(definitions, &definitions[name]),
        };
        let mut siblings = schema.as_object().unwrap().clone();
        siblings.retain(|key, _| !["$ref", "allOf", "default"].contains(&&**key));
        merge(&mut named, &siblings.into());
        return named;
    }
    let Value::Object(map) = schema else { return schema.clone() };
    let mut out = Map::new();
    for (key, value) in map {
        let value = match key.as_str() {
            "default" if is_zero(value) => continue,
            "properties" => value
                .as_object()
                .unwrap()
                .iter()
                .map(|(name, schema)| (name.clone(), field(definitions, name, schema)))
                .collect(),
            "items" | "additionalProperties" => structural(definitions, value),
            _ => value.clone(),
        };
        out.insert(key.clone(), value);
    }
    Value::Object(out)
}

fn field(definitions: &Definitions, name: &str, schema: &Value) -> Value {
    let mut out = structural(definitions, schema);
    add_enum_values(name, schema["description"].as_str().unwrap_or(""), &mut out);
    out
}

/// Source: Kubernetes API, `Quantity`.
pub fn quantity() -> Value {
    json!({
        "type": ["number", "string"],
        "pattern": r"^[+-]?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d+)?$"
    })
}

/// Enum values that field descriptions give only in prose. Source: the constants of k8s.io/api,
/// core/v1, batch/v1, apps/v1 and storage/v1.
const PROSE_ENUMS: &[(&str, &[&str])] = &[
    ("accessModes", &["ReadWriteOnce", "ReadOnlyMany", "ReadWriteMany", "ReadWriteOncePod"]),
    ("completionMode", &["NonIndexed", "Indexed"]),
    ("externalTrafficPolicy", &["Cluster", "Local"]),
    ("internalTrafficPolicy", &["Cluster", "Local"]),
    ("mountPropagation", &["None", "HostToContainer", "Bidirectional"]),
    ("nodeAffinityPolicy", &["Honor", "Ignore"]),
    ("nodeTaintsPolicy", &["Honor", "Ignore"]),
    ("persistentVolumeReclaimPolicy", &["Retain", "Delete", "Recycle"]),
    ("podManagementPolicy", &["OrderedReady", "Parallel"]),
    ("scheme", &["HTTP", "HTTPS"]),
    ("terminationMessagePolicy", &["File", "FallbackToLogsOnError"]),
    ("volumeBindingMode", &["Immediate", "WaitForFirstConsumer"]),
    ("volumeMode", &["Block", "Filesystem"]),
    ("whenUnsatisfiable", &["DoNotSchedule", "ScheduleAnyway"]),
];

/// Adds the enum values of a field. An empty string means unset.
fn add_enum_values(name: &str, description: &str, field: &mut Value) {
    let field = if field["type"] == "array" { &mut field["items"] } else { field };
    let prose = PROSE_ENUMS
        .iter()
        .find(|(known, _)| *known == name)
        .map(|(_, values)| values.iter().map(ToString::to_string).collect());
    // The description of node address types is incomplete.
    let is_string = field["type"] == "string"
        && field["format"].is_null()
        && field["enum"].is_null()
        && !description.to_lowercase().contains("node address type");
    if is_string && let Some(values) = prose.or_else(|| parse_enum_values(description)) {
        field["enum"] = values.into_iter().chain([String::new()]).collect();
    }
}

/// Extracts enum values from a sentence or list in a description.
fn parse_enum_values(description: &str) -> Option<Vec<String>> {
    static SENTENCE: LazyLock<Regex> = LazyLock::new(|| {
        let value = r#"["'`]?[A-Z*][A-Za-z0-9]*["'`]?"#;
        let begin = concat!(
            r"[Oo]ne of:?|[Mm]ust be|[Cc]an be|[Ss]upports|",
            r"(?:[Vv]alid|[Aa]llowed|[Pp]ossible|[Ss]upported) ",
            r"(?:values|options|operators|policies)(?: for \w+)? are:?"
        );
        Regex::new(&format!("(?:{begin}) ({value}(?:(?:,? (?:and|or) |, ){value})+)")).unwrap()
    });
    static LIST: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(
            r"(?s)(?:[Vv]alid|[Pp]ossible|[Ss]upported|[Aa]llowed) (?:values|options) are:\s(.*)",
        )
        .unwrap()
    });
    static ENTRY: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"(?m)(?:^|\s)- ["'`]?([A-Z]\w*)["'`]?(?::| \(| means)|^([A-Z]\w*) - "#)
            .unwrap()
    });
    // The description of node selector operators has a period in place of a comma.
    let text = description.replace("DoesNotExist. Gt", "DoesNotExist, Gt");
    if let Some(matched) = SENTENCE.captures(&text).and_then(|captures| captures.get(1)) {
        // "One of `name` or `selector` must be set" lists fields, not enum values.
        let names_fields =
            [" must", " can"].iter().any(|verb| text[matched.end()..].starts_with(verb));
        let list = matched.as_str().replace(" and ", ", ").replace(" or ", ", ");
        let values = list
            .split(", ")
            .map(|value| value.trim_matches(['"', '\'', '`', ',', ' ']).to_owned())
            .filter(|value| !value.is_empty());
        return (!names_fields).then(|| values.collect());
    }
    let list = LIST.captures(&text)?;
    let values: Vec<String> = ENTRY
        .captures_iter(&list[1])
        .filter_map(|entry| entry.get(1).or(entry.get(2)))
        .map(|value| value.as_str().to_owned())
        .collect();
    (values.len() > 1).then_some(values)
}
