//! `aic why` traces a bundle field back to its design line. `aic trace` lists all output generated
//! from a declaration.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use clap::Args;
use serde_json::Value;

use super::options::{options, single_target};
use super::{CompileArgs, print_line};
use crate::compare::fields::pointed;
use crate::compare::objects::name_of;
use crate::compare::report::shown;
use crate::generate::lower::object::Document;
use crate::generate::lower::{self, Artifacts, Content};
use crate::generate::{Compilation, bundle};
use crate::language::syntax::lines;
use crate::support::base::Span;
use crate::support::base::compact::IntoSet as _;
use crate::support::base::names::{count_of, nearest};

#[derive(Args)]
pub struct Arguments {
    /// For `why`, a bundle field such as `Deployment/chat.spec.replicas` or
    /// `hosts/training/kubelet.yaml#cpuManagerPolicy`. For `trace`, a declaration such as
    /// `pool.training` or `training`.
    what: String,
    /// Entry file of the design [default: cluster.aic]
    #[arg(long, value_name = "FILE")]
    design: Option<PathBuf>,
    #[command(flatten)]
    common: CompileArgs,
}

/// Compiles the design and records name references. Returns the exit code if there are errors.
fn compile(arguments: &Arguments) -> Result<Result<Compilation, i32>, String> {
    let target = single_target(arguments.design.as_deref())?;
    let (common, options) = (&arguments.common, options(&target, &arguments.common)?);
    let compilation = super::options::compile_with(&target.disk, &target, common, options, true)?;
    if compilation.has_errors() {
        super::check::report(&[(target, compilation)], &arguments.common)?;
        return Ok(Err(1));
    }
    Ok(Ok(compilation))
}

/// Runs `aic why`.
pub fn why(arguments: &Arguments) -> Result<i32, String> {
    compile(arguments)?.map_or_else(Ok, |compilation| print_origins(&compilation, &arguments.what))
}

fn print_origins(c: &Compilation, query: &str) -> Result<i32, String> {
    let artifacts = lower::lower(c);
    let (object, field) = parse_query(query);
    let matches = documents_named(&artifacts, object);
    if matches.is_empty() {
        return no_object(&artifacts, object);
    }
    matches.into_iter().try_for_each(|(path, document)| print_origin(c, path, document, field))?;
    Ok(0)
}

/// Returns the documents whose object name or file path is `name`.
fn documents_named<'a>(artifacts: &'a Artifacts, name: &str) -> Vec<(&'a String, &'a Document)> {
    let all = documents(artifacts);
    all.filter(|(path, document)| *path == name || has_name(document, name)).collect()
}

/// The documents of a bundle with their files.
fn documents(artifacts: &Artifacts) -> impl Iterator<Item = (&String, &Document)> {
    artifacts.files.iter().flat_map(|(path, content)| {
        documents_of(content).iter().map(move |document| (path, document))
    })
}

fn documents_of(content: &Content) -> &[Document] {
    if let Content::Documents(documents) = content { documents } else { &[] }
}

/// Matches an object against `Kind/name` or `Kind/namespace/name`.
fn has_name(document: &Document, name: &str) -> bool {
    let value = &document.value;
    let long = name_of(value).unwrap_or_default().replace(' ', "/");
    let kind = value["kind"].as_str().unwrap_or("");
    let short = format!("{kind}/{}", value["metadata"]["name"].as_str().unwrap_or(""));
    long.eq_ignore_ascii_case(name) || short.eq_ignore_ascii_case(name)
}

/// Handles a name that matches no object in the bundle.
fn no_object(artifacts: &Artifacts, name: &str) -> Result<i32, String> {
    if artifacts.files.contains_key(name) {
        return print_line(&format!(
            "{name} is a text file without field-level source information: {}",
            origin_hint(name)
        ));
    }
    let objects = names(artifacts);
    if let Some(object) = objects.iter().rev().find(|object| object.ends_with(&format!("/{name}")))
    {
        return Err(format!(
            "`aic why` expects a generated object, such as {object}; run `aic trace {name}` to \
            list the objects"
        ));
    }
    let known = objects.iter().chain(artifacts.files.keys()).map(String::as_str);
    Err(format!("the bundle has no object or file named `{name}`{}", did_you_mean(name, known)))
}

/// Returns all object names in query syntax.
fn names(artifacts: &Artifacts) -> Vec<String> {
    let names = documents(artifacts).filter_map(|(_, document)| name_of(&document.value));
    names.map(|name| name.replace(' ', "/")).collect()
}

/// Infers the origin of a text file from its path.
fn origin_hint(path: &str) -> String {
    let parts: Vec<&str> = path.split('/').collect();
    if let ["hosts", pool, _] = parts[..] {
        format!("run `aic trace {pool}` to find its declaration")
    } else {
        "it is generated from the whole design".into()
    }
}

/// Suggests a similar known name, or returns an empty string.
fn did_you_mean<'a>(word: &str, known: impl Iterator<Item = &'a str>) -> String {
    nearest(word, known).map_or(String::new(), |near| format!("; did you mean {near}?"))
}

/// Prints a field, its source lines and the reason for its value.
fn print_origin(
    c: &Compilation,
    path: &str,
    document: &Document,
    field: &str,
) -> Result<(), String> {
    let mut object = document.value.clone();
    crate::compare::hide(path, &document.value, &Default::default(), &mut object, "secret");

    let Some((pointer, value)) = get_field(&object, field) else {
        return Err(format!("{path} has no field `{field}`"));
    };
    print_line(&format!("{}  ({path})", heading(path, &document.value, field, value)))?;
    let written = if field.is_empty() { None } else { source_span(document, &pointer) };
    if written.is_none() && !field.is_empty() {
        print_line("  generated from this declaration:")?;
    }
    let mut seen = BTreeSet::new();
    print_chain(c, written.unwrap_or(document.span), 1, &mut seen)?;
    for (_, entry) in c.entries.iter().filter(|(path, _)| is_part(&document.source, path)) {
        print_chain(c, *entry, 2, &mut seen)?;
    }
    if let Some(reason) = reason(document, &pointer) {
        print_line(&format!("  reason: {reason}"))?;
    }
    Ok(())
}

/// Formats a heading such as `Deployment chat spec.replicas = 2`. The field is optional.
fn heading(path: &str, object: &Value, field: &str, value: &Value) -> String {
    let name = name_of(object).unwrap_or_else(|| path.to_owned());
    if field.is_empty() { name } else { format!("{name} {field} = {}", shown(Some(value))) }
}

/// Returns the span that sets a field, or its closest parent or child field.
fn source_span(document: &Document, pointer: &str) -> Option<Span> {
    let fields = document.fields.iter().filter(|(at, _)| overlaps(at, pointer));
    fields.max_by_key(|(at, _)| at.len()).map(|(_, span)| *span)
}

/// Returns whether one JSON pointer is a prefix of the other.
fn overlaps(field: &str, pointer: &str) -> bool {
    pointer.starts_with(field) || !field.is_empty() && field.starts_with(pointer)
}

/// Returns the generated comment for a field or its parent.
fn reason<'a>(document: &'a Document, pointer: &str) -> Option<&'a str> {
    let group = pointer.rsplit_once('/').map_or("", |(group, _)| group);
    let mut reasons = document.reasons.iter();
    reasons
        .find(|(other, _)| !other.is_empty() && (other == pointer || other == group))
        .map(|(_, reason)| reason.as_str())
}

/// Splits a query into the object or file name and the field.
fn parse_query(query: &str) -> (&str, &str) {
    if let Some(both) = query.split_once('#') {
        return both;
    }
    field_start(query).map_or((query, ""), |dot| (&query[..dot], &query[dot + 1..]))
}

/// Prefixes that start the field part of a query. Earlier dots are part of the object name.
const FIELDS: [&str; 7] =
    [".spec", ".metadata", ".data", ".status", ".value", ".handler", ".parameters"];

/// Returns the offset of the field in a query, or `None` if the query is a file path.
fn field_start(query: &str) -> Option<usize> {
    if query.contains(".yaml") {
        return None;
    }

    FIELDS.iter().filter_map(|field| query.find(field)).min()
}

/// Looks up a field by JSON pointer or by a path such as
/// `spec.template.spec.containers[main].image`.
fn get_field<'a>(value: &'a Value, field: &str) -> Option<(String, &'a Value)> {
    if field.starts_with('/') {
        return Some((field.to_owned(), value.pointer(field)?));
    }
    find_field(value, &Vec::from_iter(parts_of(field)))
}

/// A key such as `nvidia.com/gpu` takes several parts.
fn find_field<'a>(value: &'a Value, parts: &[&str]) -> Option<(String, &'a Value)> {
    if parts.is_empty() {
        return Some((String::new(), value));
    }

    (1..=parts.len()).find_map(|length| {
        let (key, inner) = step(value, &parts[..length].join("."))?;
        let (rest, found) = find_field(inner, &parts[length..])?;
        Some((pointed(&key) + &rest, found))
    })
}

/// Splits a path into keys, indexes and element names.
fn parts_of(path: &str) -> impl Iterator<Item = &str> {
    let parts = path.split(['.', '[']).map(|part| part.trim_end_matches(']'));
    parts.filter(|part| !part.is_empty())
}

/// Looks up an object field, or a list element by index or name. Returns the key and the value.
fn step<'a>(value: &'a Value, part: &str) -> Option<(String, &'a Value)> {
    let Value::Array(list) = value else { return Some((part.to_owned(), value.get(part)?)) };
    let named = || list.iter().position(|element| element["name"] == part);
    let index: usize = part.parse().ok().or_else(named)?;
    Some((index.to_string(), list.get(index)?))
}

/// Prints a source line and, recursively, the definitions of the names on that line.
fn print_chain(
    c: &Compilation,
    span: Span,
    depth: usize,
    seen: &mut BTreeSet<Span>,
) -> Result<(), String> {
    /// Longer chains are easier to follow in an editor.
    const MAX_DEPTH: usize = 6;
    if span == Span::default() || depth > MAX_DEPTH || !seen.insert(span) {
        return Ok(());
    }
    let line = line_of(c, span);
    let (location, text) = (c.sources.location(span), c.sources.text(line).trim());
    print_line(&format!("{}{location}  {text}", "  ".repeat(depth)))?;
    referenced_spans(c, line)
        .into_iter()
        .try_for_each(|target| print_chain(c, target, depth + 1, seen))
}

/// Returns the whole line that contains the start of `span`.
fn line_of(c: &Compilation, span: Span) -> Span {
    let text = &c.sources.get(span.file).text;
    let start = lines::start(text, span.start as usize);
    Span { file: span.file, start: start as u32, end: lines::end(text, start) as u32 }
}

/// Returns the definitions of the names on `line` that are elsewhere in the user's files.
fn referenced_spans(c: &Compilation, line: Span) -> BTreeSet<Span> {
    let names = c.references.iter().filter(|name| is_within(name.span, line));
    let targets = names.filter_map(|name| name.target);
    targets.filter(|target| !is_within(*target, line) && is_user_source(*target, c)).into_set()
}

fn is_within(span: Span, line: Span) -> bool {
    span.file == line.file && line.start <= span.start && span.end <= line.end
}

/// Returns whether `span` is outside the standard library, which users cannot edit.
fn is_user_source(span: Span, c: &Compilation) -> bool {
    !c.sources.get(span.file).name.starts_with("std/")
}

/// Runs `aic trace`.
pub fn trace(arguments: &Arguments) -> Result<i32, String> {
    compile(arguments)?.map_or_else(Ok, |compilation| print_trace(&compilation, &arguments.what))
}

fn print_trace(c: &Compilation, query: &str) -> Result<i32, String> {
    let artifacts = lower::lower(c);
    let known = declarations(&artifacts);
    let is_declaration = known.iter().any(|declaration| is_part(declaration, query));
    let host = if is_declaration { None } else { c.design.host_called(query) };
    let query = host.map_or(query, |host| &host.at.source);

    let lines = trace_lines(query, artifacts, c);
    if lines.is_empty() {
        let near = did_you_mean(query, known.iter().map(String::as_str));
        return Err(format!("nothing in the bundle is generated from `{query}`{near}"));
    }
    print_line(&lines.join("\n"))
}

/// Returns the declarations that generate at least one document.
fn declarations(artifacts: &Artifacts) -> BTreeSet<String> {
    documents(artifacts).map(|(_, document)| document.source.clone()).into_set()
}

/// Lists all bundle output generated from a declaration.
fn trace_lines(query: &str, artifacts: Artifacts, c: &Compilation) -> Vec<String> {
    let mut lines = objects_of(&artifacts, query);
    if lines.is_empty() {
        lines = objects_of(&artifacts, &query.replace('-', "_"));
    }
    let name = query.rsplit('.').next().unwrap_or(query);
    let texts = bundle::texts(bundle::render(artifacts, c), c);
    lines.extend(texts.iter().filter_map(|(path, text)| trace_text_file(path, text, name)));

    let networks = c.design.networks.iter().filter(|network| is_part(&network.at.source, query));
    let ranges = Vec::from_iter(networks.map(|network| network.cidr));
    for (path, text) in &texts {
        let is_listed = || lines.iter().any(|line| line.split(':').next() == Some(path));
        if !ranges.is_empty() && has_address(text, &ranges) && !is_listed() {
            lines.push(format!("{path}: addresses of the network"));
        }
    }
    lines
}

/// A network reaches the files of hosts and other declarations through its addresses.
fn has_address(text: &str, ranges: &[ipnet::IpNet]) -> bool {
    let words = text.split(|c: char| !c.is_ascii_hexdigit() && c != '.' && c != ':');
    let mut addresses = words.filter_map(|word| {
        word.parse::<std::net::IpAddr>().ok().or_else(|| word.split_once(':')?.0.parse().ok())
    });
    addresses.any(|address| ranges.iter().any(|range| range.contains(&address)))
}

/// Lists the objects generated from a declaration, with one line per file and kind.
fn objects_of(artifacts: &Artifacts, query: &str) -> Vec<String> {
    let mut objects: BTreeMap<(&String, &String, &str), Vec<&str>> = BTreeMap::new();
    let parts = documents(artifacts).filter(|(_, document)| is_part(&document.source, query));
    for (path, Document { source, value, .. }) in parts {
        let (kind, name) = kind_and_name(value);
        objects.entry((path, source, kind)).or_default().push(name);
    }
    let lines = objects.iter().map(|((path, source, kind), names)| {
        format!("{path}: {}, from {source}", counted(kind, names))
    });
    lines.collect()
}

fn kind_and_name(object: &Value) -> (&str, &str) {
    let name = object["metadata"]["name"].as_str();
    (object["kind"].as_str().unwrap_or("file"), name.unwrap_or(""))
}

/// Formats one object as `Deployment chat` and several as `32 × Node`.
fn counted(kind: &str, names: &[&str]) -> String {
    match names {
        [name] => format!("{kind} {name}").trim_end().to_owned(),
        _ => format!("{} × {kind}", names.len()),
    }
}

/// Returns whether `source` belongs to `query`. For example, `pool.training.gpus` belongs to both
/// `pool.training` and `training`.
fn is_part(source: &str, query: &str) -> bool {
    source == query
        || source.strip_prefix(query).is_some_and(|rest| rest.starts_with('.'))
        || source.split('.').nth(1) == Some(query)
}

/// Describes a text file that relates to a declaration. Text files have no provenance, so they are
/// matched by the names in their paths and rows.
fn trace_text_file(path: &str, text: &str, name: &str) -> Option<String> {
    let rows = if path.ends_with(".csv") { count_rows(text, name) } else { 0 };
    if rows > 0 {
        return Some(format!("{path}: {}", count_of(rows, "row")));
    }
    (is_named_after(path, name) && !path.ends_with(".yaml")).then(|| path.to_owned())
}

/// Counts the CSV rows that mention a declaration.
fn count_rows(table: &str, name: &str) -> usize {
    let is_match = |row: &&str| row.split(',').any(|cell| refers_to(cell, name));
    table.lines().skip(1).filter(is_match).count()
}

fn is_named_after(path: &str, name: &str) -> bool {
    let parts = path.split('/').flat_map(|part| [Some(part), part.strip_prefix("fabric-")]);
    parts.flatten().any(|part| refers_to(part, name))
}

/// Returns whether `word` is `name` with an optional suffix: `training-0` refers to `training`.
fn refers_to(word: &str, name: &str) -> bool {
    word == name || word.strip_prefix(name).is_some_and(|rest| rest.starts_with(['-', '.']))
}
