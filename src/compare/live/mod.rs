//! Drift detection for `aic diff --live`. Drift occurs if objects were changed manually or the
//! bundle was not applied. API server defaults and fields owned by controllers are ignored.

mod drift;
mod hosts;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use serde_json::Value;

use super::Side;
use super::differences::fields::{Field, KEYS, Path, Step, name};
use super::differences::objects::kind_of;
use super::impact::{self, Impact};
pub use super::live::drift::Drift;
use super::live::drift::is_managed_by_aic;
use crate::generate::lower::artifacts::owner;
use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::identity::ObjectId;
use crate::k8s::manifests::pods::quantity;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::{IntoMap as _, IntoSet as _, Order as _, set_of};

const APPLY: &str = "apply the bundle again";
const FORCE: &str =
    "apply the bundle again with `--force-conflicts`, because another field manager owns the field";
const REMAINS: &str = "remove the field manually, because applying the bundle does not remove it";
const RECREATE: &str = "the field is immutable, so delete the object and apply the bundle again";
const FOREIGN: &str =
    "is not managed by aic, so `install.sh` stops; add `namespaces` to `existing`";
const TAKEN: &str = "is not managed by aic, so `install.sh` stops; rename or remove \
    its declaration";
const OTHER: &str =
    "belongs to another design; rename its declaration, or follow `aic rollout` after a rename";
const DELETE: &str = "is no longer in the design; delete the object";

/// The field manager names of interactive tools. All other managers are treated as controllers,
/// whose changes are expected.
const INTERACTIVE_MANAGERS: [&str; 8] =
    ["kubectl", "k9s", "Lens", "Headlamp", "OpenLens", "Mozilla", "python-requests", "curl"];

/// Compares a bundle's objects with `dump`, the output of `kubectl get … -o json`. A kind that is
/// absent from the dump is assumed not to have been exported, so its objects are not reported as
/// missing.
///
/// # Errors
/// Fails if the dump is not a Kubernetes object or list.
pub fn compare(
    c: &crate::generate::Compilation,
    design: &Side,
    dump: &str,
) -> Result<Vec<Drift>, String> {
    compare_with_coverage(c, design, dump).map(|(drift, _)| drift)
}

/// Like [`compare`], and also states which objects were compared. Fails if there were none.
pub(crate) fn compare_with_coverage(
    c: &crate::generate::Compilation,
    design: &Side,
    dump: &str,
) -> Result<(Vec<Drift>, String), String> {
    let objects = &objects_of_dump(dump)?[..];
    let live = by_identity(objects);
    let kinds = set_of(live.keys().map(ObjectId::resource));
    let desired = objects_of_bundle(design)?;
    let design_name = owner::name(&c.design);

    // Missing objects are expected before the first bundle is applied.
    let is_first = live.keys().any(|id| id.is(crate::k8s::manifests::kinds::NAMESPACE))
        && !objects.iter().any(is_managed_by_aic)
        && !c.design.cluster.components_of_site().is_empty();

    let (mut out, mut unapplied) = (Vec::new(), Vec::new());
    for (id, object) in desired.iter().filter(|(id, _)| kinds.contains(&id.resource())) {
        let mut found = Vec::new();
        match live.get(id).filter(|deployed| is_of_other_design(deployed, &design_name)) {
            Some(other) => found.push(Drift::for_object(&id.to_string(), None, Some(other), OTHER)),
            None => {
                let deployed = live.get(id).map(|deployed| without_mark(deployed));
                compare_object(&id.to_string(), object, deployed.as_ref(), &mut found);
            }
        }

        // No field manager owns what the first bundle would add.
        let is_new = |drift: &mut Drift| {
            is_first
                && drift.design.is_some()
                && drift.by.is_none()
                && (drift.cluster.is_none() || id.kind == "Node")
        };
        if found.extract_if(.., is_new).count() > 0 {
            unapplied.push(id.to_string());
        }
        out.extend(
            found.into_iter().map(|drift| without_secrets(&object.file, &object.value, drift)),
        );
    }

    out.extend(orphaned_objects(&live, &desired, &design_name));
    out.extend(super::live::hosts::compare(c, objects));
    out.order_by(|a, b| a.object.cmp(&b.object));

    let compared = live
        .iter()
        .filter(|(name, object)| desired.contains_key(*name) || kind_of(object) == "Node")
        .count();
    let absent: BTreeSet<&str> =
        desired.keys().filter(|id| !kinds.contains(&id.resource())).map(|id| &*id.kind).into_set();
    let absent = Vec::from_iter(absent).join(", ");
    if compared == 0 && out.is_empty() {
        return Err(format!(
            "nothing was compared, because the dump has no object of this design; check the \
            kubectl context, and export these kinds: {absent}"
        ));
    }

    let mut coverage = format!(
        "Compared {compared} of the {} in the dump.",
        crate::support::base::names::count_of(objects.len(), "object")
    );
    if !unapplied.is_empty() {
        let names = crate::support::base::names::some_of(&unapplied);
        let _ = write!(coverage, " The bundle is not applied yet, and would add {names}.");
    }
    if !absent.is_empty() {
        let _ = write!(coverage, " Not checked, because the dump has no such objects: {absent}.");
    }

    let unsupported =
        objects.iter().filter_map(|node| super::live::hosts::unsupported_version(c, node));
    for version in set_of(unsupported) {
        let _ = write!(coverage, " Not checked: Kubernetes {version}, which aic does not support.");
    }
    Ok((out, coverage))
}

fn by_identity(objects: &[Value]) -> BTreeMap<ObjectId, &Value> {
    objects.iter().filter_map(|object| Some((ObjectId::of(object)?, object))).into_map()
}

fn without_secrets(file: &str, object: &Value, mut drift: Drift) -> Drift {
    for (value, side) in [(&mut drift.design, "design"), (&mut drift.cluster, "cluster")] {
        if let Some(value) = value {
            super::report::secrets::hide(file, object, &drift.field, value, side);
        }
    }
    drift
}

/// Reports objects from an earlier bundle that are no longer in the design.
fn orphaned_objects(
    live: &BTreeMap<ObjectId, &Value>,
    desired: &BTreeMap<ObjectId, Object>,
    design: &str,
) -> Vec<Drift> {
    let mut orphans = Vec::new();
    for (id, object) in live {
        let is_ours = is_managed_by_aic(object) && !is_of_other_design(object, design);
        if is_ours && !desired.contains_key(id) {
            // Its file is unknown, so it may have been a workload's.
            let drift = Drift::for_object(&id.to_string(), None, Some(object), DELETE);
            orphans.push(without_secrets("kubernetes/workloads/unknown/", object, drift));
        }
    }
    orphans
}

/// Adds the drift between a desired object and its `live` version.
fn compare_object(name: &str, object: &Object, live: Option<&Value>, out: &mut Vec<Drift>) {
    match live {
        Some(live)
            if kind_of(live) == "Namespace"
                && !is_managed_by_aic(live)
                && owner::of(live).is_none() =>
        {
            out.push(Drift::for_object(name, None, Some(live), FOREIGN))
        }
        Some(live) if kind_of(live).ends_with("Queue") && is_foreign(&object.value, live) => {
            out.push(Drift::for_object(name, None, Some(live), TAKEN))
        }
        Some(live) => Comparison::new(name, object, live, out).run(&object.value),
        // Bundles do not create Nodes. `hosts::compare` reports missing nodes.
        None if kind_of(&object.value) == "Node" => {}
        None => out.push(Drift::for_object(name, Some(&object.value), None, APPLY)),
    }
}

fn is_of_other_design(object: &Value, design: &str) -> bool {
    owner::of(object).is_some_and(|name| name != design)
}

fn is_foreign(desired: &Value, live: &Value) -> bool {
    is_managed_by_aic(desired) && !is_managed_by_aic(live)
}

/// Reads the JSON or YAML output of `kubectl get`, or a list from the API server.
fn objects_of_dump(dump: &str) -> Result<Vec<Value>, String> {
    let mut sources = crate::support::base::SourceMap::default();
    let file = sources.add("dump", dump);
    let observed = crate::observe::evidence::Observed::read(&sources, &[file]);
    match observed.errors.first() {
        Some((at, error)) => {
            Err(format!("line {}: {error}", sources.position(file, at.start).line))
        }
        None if observed.formats.iter().all(|(_, format)| *format != "kubectl") => {
            Err("expected the output of `kubectl get -o json` or `-o yaml`".into())
        }
        None => Ok(observed.objects.iter().map(|object| object.json()).collect()),
    }
}

/// The objects that are applied to the cluster. Those with generated names cannot be matched.
fn without_mark(object: &Value) -> Value {
    let mut object = object.clone();
    owner::unmark(&mut object);
    object
}

fn objects_of_bundle(design: &Side) -> Result<BTreeMap<ObjectId, Object>, String> {
    let mut out = BTreeMap::new();
    for path in design.paths.iter().filter(|path| BundlePath(path).holds_objects()) {
        let mut objects = design.source(path)?.objects()?;
        // An object of an earlier release lacks the mark, so neither side is compared with it.
        for object in &mut objects {
            owner::unmark(std::sync::Arc::make_mut(&mut object.value));
        }
        out.extend(objects.into_iter().filter_map(|object| Some((object.id()?, object))));
    }
    Ok(out)
}

/// A field-by-field comparison of a desired object with its live version.
struct Comparison<'a> {
    name: &'a str,
    kind: &'a str,
    file: &'a str,
    live: &'a Value,
    /// The path of the field that is being compared.
    path: Path,
    out: &'a mut Vec<Drift>,
}

impl<'a> Comparison<'a> {
    fn new(name: &'a str, object: &'a Object, live: &'a Value, out: &'a mut Vec<Drift>) -> Self {
        let (kind, file) = (kind_of(&object.value), &*object.file);
        Self { name, kind, file, live, path: Path::default(), out }
    }

    fn run(&mut self, desired: &Value) {
        self.compare_values(desired, self.live);
        self.find_additions(desired);
    }

    /// Records the desired fields whose live values differ.
    fn compare_values(&mut self, desired: &Value, actual: &Value) {
        match (desired, actual) {
            (Value::Object(desired), Value::Object(actual)) => {
                for (key, value) in desired {
                    self.step(Step::Key(key.clone()), value, actual.get(key));
                }
            }
            (Value::Array(desired), Value::Array(actual)) if desired != actual => {
                self.compare_lists(desired, actual)
            }
            _ if is_same(desired, actual) => {}
            _ => self.add_difference(Some(desired), Some(actual)),
        }
    }

    fn compare_lists(&mut self, desired: &[Value], actual: &[Value]) {
        if let Some(keys) = common_keys(desired, actual) {
            self.compare_by_name(keys, desired, actual);
        } else if desired.len() == actual.len() && desired.iter().all(Value::is_object) {
            self.compare_by_position(desired, actual);
        } else {
            self.add_difference(Some(&desired.into()), Some(&actual.into()));
        }
    }

    fn compare_by_position(&mut self, desired: &[Value], actual: &[Value]) {
        for (index, (desired, actual)) in desired.iter().zip(actual).enumerate() {
            self.step(Step::Place(index), desired, Some(actual));
        }
    }

    fn compare_by_name(
        &mut self,
        keys: &'static [&'static str],
        desired: &[Value],
        actual: &[Value],
    ) {
        for (index, element) in desired.iter().enumerate() {
            let id = name(element, keys).unwrap_or_default();
            let other = actual.iter().find(|other| name(other, keys).as_ref() == Some(&id));
            self.step(Step::Element(keys, id, index), element, other);
        }
    }

    /// Compares a child of the current value.
    fn step(&mut self, step: Step, desired: &Value, actual: Option<&Value>) {
        self.path.0.push(step);
        match actual {
            Some(actual) => self.compare_values(desired, actual),
            // The API server does not store empty fields.
            None if is_empty(desired) => {}
            None => self.add_difference(Some(desired), None),
        }
        self.path.0.pop();
    }

    fn add_difference(&mut self, desired: Option<&Value>, actual: Option<&Value>) {
        let manager = manager(self.live, &self.path);
        if manager.as_ref().is_some_and(|(name, _)| is_controller(name)) {
            return;
        }
        let field = Field { path: self.path.clone(), old: actual.cloned(), new: desired.cloned() };
        let repair = self.repair(&field, manager.is_some());
        self.out.push(Drift {
            object: self.name.to_owned(),
            field: field.path,
            design: field.new,
            cluster: field.old,
            by: manager.map(|(name, time)| format!("{name}, {time}")),
            repair,
        });
    }

    /// Chooses the fix instructions for a field. `written` means that a field manager owns the
    /// field, so reapplying the bundle would conflict.
    fn repair(&self, field: &Field, written: bool) -> &'static str {
        let fact = impact::of_field(self.kind, self.file, field);
        if fact.is_some_and(|fact| fact.impact == Impact::Recreate) {
            RECREATE
        } else if written {
            FORCE
        } else {
            APPLY
        }
    }

    /// Records manually added fields that are not in the design.
    fn find_additions(&mut self, desired: &Value) {
        for entry in managers(self.live) {
            let name = entry["manager"].as_str().unwrap_or("");
            if !is_interactive(name) || entry["subresource"].is_string() {
                continue;
            }
            let by = format!("{name}, {}", time(entry));
            let mut owned = Vec::new();
            collect_owned_fields(&entry["fieldsV1"], &mut Path::default(), &mut owned);
            owned.into_iter().for_each(|path| self.check_addition(path, desired, &by));
        }
    }

    fn check_addition(&mut self, path: Path, desired: &Value, by: &str) {
        let Some(keys) = keys_of(&path) else { return };
        if let (None, Some(actual)) = (get_path(desired, &keys), get_path(self.live, &keys)) {
            self.out.push(Drift {
                object: self.name.to_owned(),
                field: path,
                design: None,
                cluster: Some(actual.clone()),
                by: Some(by.to_owned()),
                repair: REMAINS,
            });
        }
    }
}

/// Returns a path's keys if the field can count as manually added. List elements are excluded,
/// because `compare_lists` handles them.
fn keys_of(path: &Path) -> Option<Vec<&str>> {
    let keys: Vec<&str> = path.0.iter().map(key_of).collect::<Option<_>>()?;
    (!is_system_field(&keys)).then_some(keys)
}

fn key_of(step: &Step) -> Option<&str> {
    if let Step::Key(key) = step { Some(key) } else { None }
}

/// Returns whether a field is set automatically, even if an interactive tool owns it. For example,
/// `kubectl` adds annotations.
fn is_system_field(keys: &[&str]) -> bool {
    keys.first() == Some(&"status")
        || keys.last().is_some_and(|key| key.starts_with("kubectl.kubernetes.io/"))
}

fn get_path<'a>(value: &'a Value, keys: &[&str]) -> Option<&'a Value> {
    keys.iter().try_fold(value, |value, key| value.get(*key))
}

fn is_interactive(manager: &str) -> bool {
    INTERACTIVE_MANAGERS.iter().any(|name| manager.starts_with(name))
}

fn is_controller(manager: &str) -> bool {
    !is_interactive(manager) && !manager.starts_with("aic")
}

/// Returns a merge key that all elements of both lists have, such as `name` for containers.
fn common_keys(desired: &[Value], actual: &[Value]) -> Option<&'static [&'static str]> {
    let mut keys = KEYS.into_iter().map(|keys| &keys[..1]);
    keys.find(|keys| desired.iter().chain(actual).all(|item| name(item, keys).is_some()))
}

/// Returns whether two values are equivalent to the API server, which drops empty values and
/// normalizes quantities.
fn is_same(a: &Value, b: &Value) -> bool {
    a == b || is_empty(a) && is_empty(b) || same_amount(a, b)
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Array(list) => list.is_empty(),
        Value::Object(map) => map.is_empty(),
        Value::String(text) => text.is_empty(),
        Value::Bool(set) => !set,
        Value::Number(_) => false,
    }
}

/// Returns whether two quantities are equal, such as `1000m` and `1`, or `64Gi` and `65536Mi`.
fn same_amount(a: &Value, b: &Value) -> bool {
    let [a, b] = [a, b].map(|value| quantity(&impact::unquoted(value)));
    a.is_some() && a == b
}

/// Returns the entries of `managedFields`.
fn managers(live: &Value) -> impl Iterator<Item = &Value> {
    live["metadata"]["managedFields"].as_array().into_iter().flatten()
}

/// Returns the manager that last wrote a field, and the time of that update.
fn manager(live: &Value, path: &Path) -> Option<(String, String)> {
    let last = managers(live)
        .filter(|entry| path.0.iter().try_fold(&entry["fieldsV1"], owned_below).is_some())
        .max_by_key(|entry| time(entry))?;
    Some((last["manager"].as_str()?.to_owned(), time(last).to_owned()))
}

fn time(entry: &Value) -> &str {
    entry["time"].as_str().unwrap_or("")
}

/// Returns the `fieldsV1` subtree at `step`, or `None` if the manager owns nothing there.
fn owned_below<'a>(fields: &'a Value, step: &Step) -> Option<&'a Value> {
    match step {
        Step::Key(key) => fields.get(format!("f:{key}")),
        Step::Element(keys, id, _) => {
            let mut elements = fields.as_object()?.iter();
            elements.find(|(name, _)| is_element(name, keys[0], id)).map(|(_, fields)| fields)
        }
        // A list without merge keys is atomic and has a single manager.
        Step::Place(_) | Step::Order(_) => Some(fields),
    }
}

/// Returns whether a `fieldsV1` key, such as `k:{"name":"main"}`, selects the element whose `key`
/// equals `id`.
fn is_element(name: &str, key: &str, id: &str) -> bool {
    let keys = name.strip_prefix("k:").and_then(|keys| serde_json::from_str::<Value>(keys).ok());
    keys.is_some_and(|keys| keys[key].to_string().trim_matches('"') == id)
}

/// Converts a `fieldsV1` key to a step. Keys such as `f:replicas` are fields, and all other keys
/// are list elements.
fn step_of(key: &str) -> Step {
    match key.strip_prefix("f:") {
        Some(key) => Step::Key(key.to_owned()),
        None => Step::Place(0),
    }
}

/// Collects the paths of all fields that a manager owns: the leaves of its `fieldsV1`.
fn collect_owned_fields(fields: &Value, path: &mut Path, out: &mut Vec<Path>) {
    let inner = fields.as_object().into_iter().flatten().filter(|(key, _)| *key != ".");
    let mut any = false;
    for (key, value) in inner {
        any = true;
        path.0.push(step_of(key));
        collect_owned_fields(value, path, out);
        path.0.pop();
    }
    if !any {
        out.push(path.clone());
    }
}

/// Formats the drift as text, grouped by object.
pub fn text(drift: &[Drift]) -> String {
    if drift.is_empty() {
        return "the compared objects match the design".into();
    }
    let mut out = String::new();
    let mut last = "";
    for entry in drift {
        if entry.object != last {
            let _ = writeln!(out, "{}", entry.object);
            last = &entry.object;
        }
        let _ = writeln!(out, "  {}", entry.line());
    }
    out
}
