//! Compares two values field by field. List elements are matched by their Kubernetes merge keys
//! instead of their positions.

use std::collections::BTreeSet;
use std::fmt::{self, Display};

use rustc_hash::{FxHashMap, FxHashSet};
use serde::Serialize;
use serde_json::{Map, Value};

/// Candidate merge keys. A list uses the first key that is present and unique in all its elements.
/// tests/review/impacts.rs validates this table against the real schemas.
pub const KEYS: [&[&str]; 11] = [
    &["mountPath"],
    &["devicePath"],
    &["containerPort", "protocol"],
    &["port", "protocol"],
    &["name"],
    &["alert"],
    &["record"],
    &["topologyKey", "whenUnsatisfiable"],
    &["ip"],
    &["type"],
    &["key", "effect"],
];

/// One component of a field path.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Step {
    /// An object field.
    Key(String),
    /// A list element, as (merge keys, key value, index).
    Element(&'static [&'static str], String, usize),
    /// An element of a list without merge keys, by index.
    Place(usize),
    /// The order of a list.
    Order(&'static [&'static str]),
}

/// The path to a field.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Path(pub Vec<Step>);

impl Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, step) in self.0.iter().enumerate() {
            match step {
                Step::Key(key) if key.contains(['.', '/']) => write!(f, "[{key}]")?,
                Step::Key(key) => write!(f, "{}{key}", if i > 0 { "." } else { "" })?,
                Step::Element(_, name, _) => write!(f, "[{name}]")?,
                Step::Place(index) => write!(f, "[{index}]")?,
                Step::Order(_) => write!(f, " (order)")?,
            }
        }
        Ok(())
    }
}

impl Serialize for Path {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Escapes a key as a JSON pointer segment.
pub fn pointed(key: &str) -> String {
    format!("/{}", key.replace('~', "~0").replace('/', "~1"))
}

impl Path {
    /// Converts the path to a JSON pointer.
    pub fn pointer(&self) -> String {
        let step = |step: &Step| match step {
            Step::Key(key) => pointed(key),
            Step::Element(.., index) | Step::Place(index) => format!("/{index}"),
            Step::Order(_) => String::new(),
        };
        self.0.iter().map(step).collect()
    }

    /// Returns whether the path starts with `field`, such as `spec.template`. `*` matches any one
    /// step.
    pub fn starts_with(&self, field: &str) -> bool {
        let mut steps = self.0.iter();
        field.split('.').filter(|part| !part.is_empty()).all(|part| match steps.next() {
            Some(Step::Key(key)) => part == "*" || key.replace('.', "_") == part,
            Some(_) => part == "*",
            None => false,
        })
    }
}

/// A field that differs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Field {
    /// The field's path.
    pub path: Path,
    /// The old value, or `None` if the field was added.
    pub old: Option<Value>,
    /// The new value, or `None` if the field was removed.
    pub new: Option<Value>,
}

/// Returns all fields that differ.
pub fn compare(old: &Value, new: &Value) -> Vec<Field> {
    let mut walk = Walk { path: Path::default(), changed: Vec::new() };
    walk.values(old, new);
    walk.changed
}

/// The state of a recursive comparison.
struct Walk {
    /// The path of the current field.
    path: Path,
    changed: Vec<Field>,
}

impl Walk {
    fn values(&mut self, old: &Value, new: &Value) {
        match (old, new) {
            _ if old == new => {}
            (Value::Object(old), Value::Object(new)) => self.objects(old, new),
            (Value::Array(old), Value::Array(new)) if let Some(keys) = keys_of(old, new) => {
                self.named_elements(keys, old, new)
            }
            (Value::Array(old), Value::Array(new)) if have_same_shape(old, new) => {
                self.elements(old, new)
            }
            _ => self.add(Some(old.clone()), Some(new.clone())),
        }
    }

    fn objects(&mut self, old: &Map<String, Value>, new: &Map<String, Value>) {
        for key in old.keys().chain(new.keys().filter(|key| !old.contains_key(*key))) {
            self.step(Step::Key(key.clone()), old.get(key), new.get(key));
        }
    }

    fn elements(&mut self, old: &[Value], new: &[Value]) {
        for (index, (old, new)) in old.iter().zip(new).enumerate() {
            self.step(Step::Place(index), Some(old), Some(new));
        }
    }

    fn named_elements(&mut self, keys: &'static [&'static str], old: &[Value], new: &[Value]) {
        let (before, after) = (Names::new(old, keys), Names::new(new, keys));
        for (index, name) in before.names.iter().enumerate() {
            let new_index = after.index_of(name);
            let step = Step::Element(keys, name.clone(), new_index.unwrap_or(index));
            self.step(step, Some(&old[index]), new_index.map(|new_index| &new[new_index]));
        }
        for (index, name) in after.names.iter().enumerate().filter(|(_, name)| !before.has(name)) {
            self.step(Step::Element(keys, name.clone(), index), None, Some(&new[index]));
        }
        if !after.is_in_order(&before) {
            self.order(keys, before.names, after.names);
        }
    }

    /// Records that a list was reordered.
    fn order(&mut self, keys: &'static [&'static str], old: Vec<String>, new: Vec<String>) {
        self.path.0.push(Step::Order(keys));
        self.add(Some(old.into()), Some(new.into()));
        self.path.0.pop();
    }

    /// Compares a child value. A child that exists on only one side counts as a single change.
    fn step(&mut self, step: Step, old: Option<&Value>, new: Option<&Value>) {
        self.path.0.push(step);
        match (old, new) {
            (Some(old), Some(new)) => self.values(old, new),
            (old, new) => self.add(old.cloned(), new.cloned()),
        }
        self.path.0.pop();
    }

    fn add(&mut self, old: Option<Value>, new: Option<Value>) {
        self.changed.push(Field { path: self.path.clone(), old, new });
    }
}

/// Returns whether two lists without merge keys can be compared by position.
fn have_same_shape(old: &[Value], new: &[Value]) -> bool {
    let is_nested = |element: &Value| element.is_object() || element.is_array();
    if old.len() != new.len() || !old.iter().chain(new).all(is_nested) {
        return false;
    }

    // After a removal and an addition, the elements between them have other positions.
    let changed = || old.iter().zip(new).filter(|(old, new)| old != new);
    let added = FxHashSet::from_iter(changed().map(|(_, new)| new));
    let moved = changed().filter(|(old, _)| added.contains(old)).count();
    moved < 3 || moved == changed().count()
}

/// The names of a list's elements.
struct Names {
    names: Vec<String>,
    indices: FxHashMap<String, usize>,
}

impl Names {
    fn new(list: &[Value], keys: &[&str]) -> Self {
        let names: Vec<String> = list.iter().filter_map(|element| name(element, keys)).collect();
        let indices = names.iter().cloned().zip(0..).collect();
        Self { names, indices }
    }

    fn index_of(&self, name: &str) -> Option<usize> {
        self.indices.get(name).copied()
    }

    fn has(&self, name: &str) -> bool {
        self.indices.contains_key(name)
    }

    /// Returns whether the old elements kept their order and all new elements were appended.
    fn is_in_order(&self, old: &Self) -> bool {
        let kept = old.names.iter().filter(|name| self.has(name));
        kept.chain(self.names.iter().filter(|name| !old.has(name))).eq(&self.names)
    }
}

/// Returns the merge keys that uniquely identify the elements of both lists.
pub fn keys_of(old: &[Value], new: &[Value]) -> Option<&'static [&'static str]> {
    if old.is_empty() && new.is_empty() {
        return None;
    }

    // Service ports are keyed by port number, but Gateway listeners are keyed by name.
    let is_listener =
        |item: &Value| item["protocol"] == "HTTP" || item["allowedRoutes"].is_object();
    KEYS.into_iter()
        .filter(|keys| keys[0] != "port" || !old.iter().chain(new).any(is_listener))
        .find(|keys| is_unique_key(keys, old) && is_unique_key(keys, new))
}

fn is_unique_key(keys: &[&str], list: &[Value]) -> bool {
    let names: Option<BTreeSet<String>> = list.iter().map(|element| name(element, keys)).collect();
    names.is_some_and(|names| names.len() == list.len())
}

/// Returns an element's key value, such as `main` or `8080/TCP`. Only the first key is required,
/// because the other keys have defaults.
pub fn name(element: &Value, keys: &[&str]) -> Option<String> {
    let text = |key: &&str| match element.get(*key)? {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    };
    let first = text(keys.first()?)?;
    Some(keys[1..].iter().filter_map(text).fold(first, |name, more| format!("{name}/{more}")))
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use serde_json::json;

    fn paths(old: &Value, new: &Value) -> Vec<String> {
        compare(old, new).iter().map(|field| field.path.to_string()).collect()
    }

    #[test]
    fn list_elements_are_matched_by_key() {
        let old = json!({
            "env": [{ "name": "A", "value": "1" }, { "name": "B", "value": "2" }],
            "args": ["a", "b"]
        });
        let new = json!({
            "env": [
                {
                    "name": "C", "value": "0"
                }, { "name": "A", "value": "1" }, { "name": "B", "value": "3" }
            ],
            "args": ["a"]
        });
        assert_eq!(paths(&old, &new), ["env[B].value", "env[C]", "env (order)", "args"]);
        let old = json!({
            "ports": [{ "port": 80 }, { "port": 443, "protocol": "TCP" }],
            "labels": { "nvidia.com/gpu": "a" }
        });
        let new = json!({
            "ports": [{ "port": 443, "protocol": "TCP", "name": "x" }],
            "labels": { "nvidia.com/gpu": "b" }
        });
        assert_eq!(
            paths(&old, &new),
            ["ports[80]", "ports[443/TCP].name", "labels[nvidia.com/gpu]"]
        );
    }

    pub fn any_value() -> impl proptest::strategy::Strategy<Value = Value> {
        use proptest::prelude::*;
        let leaf = prop_oneof![
            Just(Value::Null),
            any::<bool>().prop_map(Value::from),
            (0..4).prop_map(Value::from),
            "[a-c]{0,2}".prop_map(Value::from)
        ];
        leaf.prop_recursive(4, 40, 5, |inner| {
            let named = (proptest::collection::btree_set("[a-e]", 0..5), inner.clone()).prop_map(
                |(names, value)| {
                    names
                        .into_iter()
                        .map(|name| json!({ "name": name, "value": value }))
                        .collect::<Vec<_>>()
                },
            );
            prop_oneof![
                proptest::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
                named.prop_shuffle().prop_map(Value::from),
                proptest::collection::btree_map("[a-d]", inner, 0..4)
                    .prop_map(|map| map.into_iter().collect::<serde_json::Map<_, _>>().into()),
            ]
        })
    }

    #[test]
    fn path_matches_field_prefix() {
        let path =
            Path(vec![Step::Key("spec".into()), Step::Key("template".into()), Step::Place(0)]);
        assert!(
            path.starts_with("")
                && path.starts_with("spec")
                && path.starts_with("spec.template.*")
                && !path.starts_with("spec.selector")
        );
        assert_eq!(path.pointer(), "/spec/template/0");
    }
}
