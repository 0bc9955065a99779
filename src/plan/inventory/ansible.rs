//! Converts Ansible INI and YAML inventories to a table with one row per host and one column per
//! variable. Group variables are ignored because they are not specific to a host.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex::Regex;

use super::File;
use crate::k8s::manifests::yaml::{self, Node, Value};
use crate::language::design::RowFault;
use crate::support::base::sheet::{Cell, Place, Row, key};
use crate::support::base::{FileId, Span};

/// The column names and the rows.
type Table = (Vec<String>, Vec<Row>);

/// Reads an Ansible inventory. Returns `None` if the file has another format.
pub fn read(file: &File) -> Option<Result<Table, RowFault>> {
    let extension =
        file.path.rsplit_once('.').map_or("", |(_, extension)| extension).to_lowercase();
    let is_ini = |line: &str| line.starts_with('[') || line.contains(" ansible_");
    let mut hosts = Hosts { header: vec!["hostname".into()], ..Hosts::default() };
    let read = match &*extension {
        "csv" | "tsv" => return None,
        "yml" | "yaml" | "json" => hosts.read_yaml(file),
        _ if extension == "ini" || file.text.lines().any(is_ini) => hosts.read_ini(file),
        _ => return None,
    };
    Some(read.map(|()| (hosts.header, hosts.rows)))
}

/// The hosts read so far. A host has one row, even if it is in several groups.
#[derive(Default)]
struct Hosts {
    header: Vec<String>,
    rows: Vec<Row>,
    row_by_name: BTreeMap<String, usize>,
}

/// The maximum number of hosts and of variables. Both exceed any real inventory.
const LIMITS: (usize, usize) = (200_000, 200);

impl Hosts {
    fn read_ini(&mut self, file: &File) -> Result<(), RowFault> {
        let (mut file_cursor, mut has_hosts) = (Place::new(file.id, &file.text), true);
        for line in file.text.lines().map(str::trim) {
            let cursor = file_cursor.part(line);
            match line.strip_prefix('[') {
                Some(group) => has_hosts = !group.split(']').next().unwrap_or("").contains(':'),
                None if has_hosts && !line.starts_with(';') => self.read_line(line, cursor)?,
                None => {}
            }
        }
        Ok(())
    }

    fn read_line(&mut self, line: &str, mut cursor: Place) -> Result<(), RowFault> {
        let unclosed = || {
            RowFault::new(
                cursor.clone().find(line),
                "this line has an unclosed quote",
                "add the closing quote",
            )
        };
        let words = shlex::split(line).ok_or_else(unclosed)?;
        let Some((name, variables)) = words.split_first() else { return Ok(()) };
        let mut cell = |text: &str| Cell { text: text.to_owned(), at: cursor.find(text) };
        let name = cell(name);
        let pairs = variables.iter().filter_map(|word| word.split_once('='));
        self.add(
            &name,
            &pairs.map(|(name, value)| (cell(name).text, cell(value))).collect::<Vec<_>>(),
        )
    }

    fn read_yaml(&mut self, file: &File) -> Result<(), RowFault> {
        let (documents, error) = yaml::parse(file.id, &file.text);
        if let Some((at, message)) = error {
            return Err(RowFault::new(
                at,
                message,
                "fix the file so that `ansible-inventory --list` can read it",
            ));
        }
        documents.iter().try_for_each(|groups| self.read_groups(groups))
    }

    fn read_groups(&mut self, groups: &Node) -> Result<(), RowFault> {
        for (_, group) in groups.entries() {
            // `ansible-inventory --list` puts host variables in `_meta.hostvars`.
            let hosts = group.get("hosts").or_else(|| group.get("hostvars"));
            if let Some(Value::Map(hosts, _)) = hosts.map(|hosts| &hosts.value) {
                hosts.iter().try_for_each(|(name, vars)| self.read_host(name, vars))?;
            }
            group.get("children").map_or(Ok(()), |children| self.read_groups(children))?;
        }
        Ok(())
    }

    fn read_host(&mut self, name: &Node, vars: &Node) -> Result<(), RowFault> {
        let cell = |node: &Node| Some(Cell { text: node.text()?.to_owned(), at: node.span });
        let variables = vars.entries().into_iter().filter(|(_, value)| !value.is_null());
        let variables: Vec<_> =
            variables.filter_map(|(name, value)| Some((name.to_owned(), cell(value)?))).collect();
        cell(name).map_or(Ok(()), |name| self.add(&name, &variables))
    }

    /// Adds the hosts that a pattern expands to. Templated values are ignored.
    fn add(&mut self, pattern: &Cell, variables: &[(String, Cell)]) -> Result<(), RowFault> {
        let invalid = || {
            RowFault::new(
                pattern.at,
                format!("`{}` is not a valid host range", pattern.text),
                "write a range such as `gpu[01:16]`",
            )
        };
        let names = expand(without_port(&pattern.text)).ok_or_else(invalid)?;
        if names.len() + self.rows.len() > LIMITS.0 {
            let message = format!("the inventory exceeds the limit of {} hosts", LIMITS.0);
            return Err(RowFault::new(pattern.at, message, "split it, or shorten this range"));
        }

        for text in names {
            let row = self.row(Cell { text, at: pattern.at });
            let known = variables.iter().filter(|(_, value)| !value.text.contains("{{"));
            known.for_each(|(name, value)| self.set(row, key(name), value));
        }
        Ok(())
    }

    fn row(&mut self, name: Cell) -> usize {
        *self.row_by_name.entry(name.text.clone()).or_insert_with(|| {
            self.rows.push(Row { at: name.at, cells: vec![name] });
            self.rows.len() - 1
        })
    }

    fn set(&mut self, row: usize, name: String, value: &Cell) {
        if !self.header.contains(&name) && self.header.len() < LIMITS.1 {
            self.header.push(name.clone());
        }
        if let Some(column) = self.header.iter().position(|known| *known == name) {
            let cells = &mut self.rows[row].cells;
            cells.resize(cells.len().max(column + 1), Cell::default());
            cells[column] = value.clone();
        }
    }
}

/// Strips the port, so `gpu1:2222` becomes `gpu1`.
fn without_port(name: &str) -> &str {
    if name.parse::<std::net::IpAddr>().is_ok() {
        return name;
    }

    match name.rsplit_once(':') {
        Some((host, port)) if port.parse::<u16>().is_ok() => host,
        _ => name,
    }
}

/// Expands a pattern such as `r[a:b]-gpu[01:16:2]` into host names.
fn expand(pattern: &str) -> Option<Vec<String>> {
    let mut parts = pattern.split('[');
    let first = vec![parts.next()?.to_owned()];
    parts.try_fold(first, |names, part| {
        let (ends, rest) = part.split_once(']')?;
        let values = range(ends).filter(|values| values.len() * names.len() <= LIMITS.0)?;
        Some(
            names
                .iter()
                .flat_map(|name| values.iter().map(move |n| format!("{name}{n}{rest}")))
                .collect(),
        )
    })
}

fn range(ends: &str) -> Option<Vec<String>> {
    let (first, rest) = ends.split_once(':')?;
    let (last, step) = rest.split_once(':').unwrap_or((rest, "1"));
    let (step, width) = (step.parse().ok().filter(|step| *step > 0)?, first.len());
    let all: Vec<String> = match first.parse::<u16>().ok().zip(last.parse().ok()) {
        Some((first, last)) => {
            (first..=last).step_by(step).map(|n| format!("{n:0width$}")).collect()
        }
        None => (first.parse::<char>().ok()?..=last.parse().ok()?)
            .step_by(step)
            .map(Into::into)
            .collect(),
    };
    Some(all).filter(|all| !all.is_empty())
}

/// Returns the name and value span of each variable, for masking. The span excludes the first
/// character, because it may be a quote and because a leading `*` is a YAML alias.
pub fn values(text: &str) -> impl Iterator<Item = (&str, Span)> {
    static VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"(\w+)"?(?:=|: +)(?:"([^"\n]*)"|'([^'\n]*)'|[^\s!|>]([^\s,}]*))"#)
            .expect("the regex is valid")
    });
    VARIABLE.captures_iter(text).filter_map(|captures| {
        let value = captures.iter().skip(2).flatten().next()?;
        Some((
            captures.get(1)?.as_str(),
            Span { file: FileId(0), start: value.start() as u32, end: value.end() as u32 },
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_ranges_expand_like_ansible() {
        let names = |pattern| expand(without_port(pattern)).map(|all| all.join(" "));
        assert_eq!(names("a[08:10]").unwrap(), "a08 a09 a10");
        assert_eq!(names("b[1:5:2]:2222").unwrap(), "b1 b3 b5");
        assert_eq!(names("r[a:b]-n[1:2]").unwrap(), "ra-n1 ra-n2 rb-n1 rb-n2");
        assert_eq!(
            [names("a[3:1]"), names("a[1:"), names("a[0:9999][0:9999]")],
            [None, None, None]
        );
    }
}
