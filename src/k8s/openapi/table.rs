//! The built-in schemas: `schemas/*.txt`, generated from published schemas by
//! `tests/bundle/openapi/generate`.
//!
//! Lines that start with `#` name the sources. Every other line is either a kind,
//! `apiVersion/kind<TAB>flags<TAB>schema`, or a shared sub-schema, `name<TAB>schema`. Each schema
//! is parsed on first use.

use std::sync::{LazyLock, OnceLock};

use serde_json::Value;

use super::Fault;
use super::definitions::Definitions;
use super::fault::{Cause, Violation, without_causes};
use super::judge::{split_api_version, validate};
use super::patterns::Patterns;
use super::texts::TEXTS;

/// Schemas of the built-in Kubernetes kinds and of the CRDs that AI clusters use.
pub struct Table<'a> {
    /// Sorted by name.
    lines: Vec<Line<'a>>,
    /// The Kubernetes minor versions that the table covers. 36 means 1.36.
    minors: Vec<u32>,
    patterns: Patterns,
}

struct Line<'a> {
    name: &'a str,
    flags: &'a str,
    text: &'a str,
    schema: OnceLock<Value>,
}

/// One version of a kind.
#[derive(Clone, Copy)]
pub struct Known<'a> {
    /// The structural schema. Use [`Definitions::resolved`] to follow its references.
    pub schema: &'a Value,
    /// The scope (`Namespaced`, `Cluster` or `File`), followed by optional flags: `stored`,
    /// `unserved`, `deprecated`.
    pub about: &'a str,
}

/// Returns the built-in schema table.
pub fn table() -> &'static Table<'static> {
    static TABLE: LazyLock<Table> = LazyLock::new(|| Table::read(TEXTS.iter().copied()));
    &TABLE
}

impl<'a> Table<'a> {
    /// Indexes the lines of the given schema files.
    pub fn read(texts: impl IntoIterator<Item = &'a str>) -> Self {
        let mut out = Self { lines: Vec::new(), minors: Vec::new(), patterns: Patterns::default() };
        for text in texts.into_iter().flat_map(str::lines) {
            match text.strip_prefix("# ") {
                Some(source) => out.minors.extend(minor_of(source)),
                None => out.lines.extend(Line::read(text)),
            }
        }
        out.lines.sort_by_key(|line| line.name);
        out
    }

    /// Looks up a kind for a Kubernetes minor version, or for the nearest version in the table.
    pub fn kind(&self, api: &str, kind: &str, minor: u32) -> Option<Known<'_>> {
        let mut lines = self.lines_named(&format!("{api}/{kind}")).iter();
        lines.find(|line| self.applies_to(line, minor)).map(Line::known)
    }

    /// The names of all kinds, each as `apiVersion/kind`.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.lines.iter().filter(|line| !line.flags.is_empty()).map(|line| line.name)
    }

    /// All kinds, each as `apiVersion/kind`.
    pub fn kinds(&self) -> impl Iterator<Item = (&str, Known<'_>)> {
        let kinds = self.lines.iter().filter(|line| !line.flags.is_empty());
        kinds.map(|line| (line.name, line.known()))
    }

    /// Validates an object for a Kubernetes minor version. Returns [`Fault::Unknown`] if the kind
    /// is not in the table.
    pub fn validate(&self, object: &Value, minor: u32) -> Vec<Fault> {
        without_causes(self.violations(object, minor))
    }

    pub(crate) fn violations(&self, object: &Value, minor: u32) -> Vec<Violation> {
        let (api, kind) =
            (object["apiVersion"].as_str().unwrap_or(""), object["kind"].as_str().unwrap_or(""));
        match self.kind(api, kind, minor).filter(|known| is_served(known.about)) {
            Some(known) => validate(self, &self.patterns, known.schema, object),
            None => vec![(self.not_served(api, kind, minor), Cause::Other)],
        }
    }

    fn not_served(&self, api: &str, kind: &str, minor: u32) -> Fault {
        let served = self.served(api, kind, minor);
        if served.is_empty() { Fault::Unknown } else { Fault::NotServed(served) }
    }

    /// The versions in which a kind is served.
    fn served(&self, api: &str, kind: &str, minor: u32) -> Vec<String> {
        let lines =
            self.lines.iter().filter(|line| self.applies_to(line, minor) && is_served(line.flags));
        let kinds = lines.filter_map(|line| line.name.rsplit_once('/'));
        let same_kind = kinds.filter(|(_, name)| *name == kind);
        same_kind
            .filter_map(|(served_api, _)| version(served_api, api))
            .map(str::to_owned)
            .collect()
    }

    fn lines_named(&self, name: &str) -> &[Line<'a>] {
        let from = self.lines.partition_point(|line| line.name < name);
        let count = self.lines[from..].partition_point(|line| line.name == name);
        &self.lines[from..from + count]
    }

    /// Whether a line applies to this minor version. A line without a version applies to all.
    fn applies_to(&self, line: &Line, minor: u32) -> bool {
        let mut listed = line.flags.split(' ').filter_map(self::minor).peekable();
        listed.peek().is_none() || listed.any(|listed| Some(&listed) == self.nearest(minor))
    }

    fn nearest(&self, minor: u32) -> Option<&u32> {
        self.minors.iter().min_by_key(|known| known.abs_diff(minor))
    }
}

impl Definitions for Table<'_> {
    fn definition(&self, name: &str) -> Option<&Value> {
        self.lines_named(name).first().map(Line::schema)
    }
}

impl<'a> Line<'a> {
    fn read(text: &'a str) -> Option<Self> {
        let (name, rest) = text.split_once('\t')?;
        let (flags, text) = rest.split_once('\t').unwrap_or(("", rest));
        Some(Self { name, flags, text, schema: OnceLock::new() })
    }

    fn known(&self) -> Known<'_> {
        Known { schema: self.schema(), about: self.flags }
    }

    fn schema(&self) -> &Value {
        self.schema.get_or_init(|| serde_json::from_str(self.text).unwrap_or_default())
    }
}

/// Returns the version of `api` if it is in the requested group. Returns all of `api` if Kubernetes
/// moved the requested group's kinds there.
fn version<'a>(api: &'a str, requested: &str) -> Option<&'a str> {
    match (split_api_version(api), split_api_version(requested).0) {
        ((api_group, version), requested) if api_group == requested => Some(version),
        (("apps" | "networking.k8s.io", _), "extensions") => Some(api),
        _ => None,
    }
}

fn is_served(flags: &str) -> bool {
    !flags.split(' ').any(|flag| flag == "unserved")
}

/// Extracts the Kubernetes minor version from a source line.
fn minor_of(source: &str) -> Option<u32> {
    source.strip_prefix("https://github.com/kubernetes/kubernetes ").and_then(minor)
}

/// Parses the leading minor version: `1.36 (OpenAPI)` gives 36.
fn minor(text: &str) -> Option<u32> {
    text.strip_prefix("1.")?.split(' ').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const TEXT: &str = "# https://github.com/kubernetes/kubernetes 1.35 (OpenAPI)\n\
        # https://github.com/kubernetes/kubernetes 1.36 (OpenAPI)\n\
        # https://github.com/kubernetes/kubernetes 1.37 (OpenAPI)\n\
        a.io/v1/A\tNamespaced stored\t{\"type\":\"object\",\
        \"x-kubernetes-embedded-resource\":true,\"properties\":{\"spec\":{\"$ref\":\"spec-1\"}}}\n\
        a.io/v1beta1/A\tNamespaced unserved\t{}\n\
        spec-1\t{\"type\":\"object\",\"properties\":{\"name\":{\"type\":\"string\"}}}\n\
        v1/B\tCluster 1.35\t{\"type\":\"object\"}\n\
        v1/B\tCluster 1.36 1.37\t{}\n\
        apps/v1/C\tNamespaced\t{}\n";

    #[test]
    fn kinds_are_found_by_version_and_minor() {
        let table = Table::read([TEXT]);
        assert_eq!(table.kind("v1", "B", 36).unwrap().schema, &json!({}));
        assert_eq!(table.kind("v1", "B", 37).unwrap().schema, &json!({}));
        assert_eq!(table.kind("v1", "B", 30).unwrap().schema, &json!({ "type": "object" }));
        let object = |api: &str, kind: &str| json!({ "apiVersion": api, "kind": kind });
        assert_eq!(
            table.validate(&object("a.io/v1beta1", "A"), 36),
            [Fault::NotServed(vec!["v1".into()])]
        );
        assert_eq!(table.validate(&object("b.io/v1", "A"), 36), [Fault::Unknown]);
        assert_eq!(
            table.validate(&object("extensions/v1beta1", "C"), 36),
            [Fault::NotServed(vec!["apps/v1".into()])]
        );
    }

    #[test]
    fn refs_resolve_to_named_schemas() {
        let table = Table::read([TEXT]);
        let object = json!({ "apiVersion": "a.io/v1", "kind": "A", "spec": { "nmae": "x" } });
        assert_eq!(
            table.validate(&object, 36),
            [Fault::Refused(
                "/spec/nmae".into(),
                "unknown field \"nmae\"; did you mean \"name\"?".into()
            )]
        );
    }

    /// Collects all values of a schema keyword, at any depth.
    fn collect_values<'a>(schema: &'a Value, keyword: &str, out: &mut Vec<&'a Value>) {
        match schema {
            Value::Object(map) => map.iter().for_each(|(key, value)| {
                if key == keyword { out.push(value) } else { collect_values(value, keyword, out) }
            }),
            Value::Array(list) => list.iter().for_each(|value| collect_values(value, keyword, out)),
            _ => {}
        }
    }

    #[test]
    fn embedded_table_has_valid_patterns_and_refs() {
        let (mut patterns, mut names) = (Vec::new(), Vec::new());
        for line in &table().lines {
            assert!(line.schema().is_object(), "{} has no schema", line.name);
            collect_values(line.schema(), "pattern", &mut patterns);
            collect_values(line.schema(), "$ref", &mut names);
        }
        for pattern in patterns.into_iter().filter_map(Value::as_str) {
            assert_eq!(table().patterns.matches(pattern, "").err(), None, "{pattern}");
        }
        for name in names.into_iter().filter_map(Value::as_str) {
            assert!(table().definition(name).is_some(), "no schema is named {name}");
        }
    }
}
