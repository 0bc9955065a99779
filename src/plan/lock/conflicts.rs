//! Resolves Git's conflict markers in a lock file.
//!
//! Both sides count, except for what one side has removed or changed on purpose. The base shows
//! that if the markers contain it, and otherwise the merged design does.

use std::borrow::Cow;

use crate::support::base::{FileId, Span};

pub(super) struct Line<'a> {
    pub text: Cow<'a, str>,
    pub at: Span,
}

impl Line<'_> {
    /// The path of a device, or a subject such as `network:rail[0]`.
    fn subject(&self) -> &str {
        self.text.split_whitespace().next().unwrap_or_default()
    }

    fn pairs(&self) -> impl Iterator<Item = &str> {
        self.text.split_whitespace().skip(1)
    }

    fn has(&self, pair: &str) -> bool {
        self.pairs().any(|known| known == pair)
    }

    /// The pair with the device's name, which `aic mv` keeps.
    fn name(&self) -> Option<&str> {
        self.pairs().find(|pair| pair.starts_with("name="))
    }
}

/// Says whether the design has the subject of a line.
pub(crate) type IsDeclared<'a> = &'a dyn Fn(&str) -> bool;

/// The lines between markers, of all conflicts together. A renamed line can move far.
#[derive(Default)]
struct Conflict<'a> {
    ours: Vec<Line<'a>>,
    base: Vec<Line<'a>>,
    theirs: Vec<Line<'a>>,
    has_base: bool,
}

/// The lines that count, in their order, without blank lines and markers.
pub(super) fn resolve<'a>(
    file: FileId,
    text: &'a str,
    is_declared: IsDeclared<'_>,
) -> Vec<Line<'a>> {
    let (mut lines, mut conflict) = (Vec::new(), Conflict::default());
    let (mut start, mut part) = (0, &mut lines);
    for line in text.split_inclusive('\n') {
        let at = Span { file, start, end: start + line.trim_end().len() as u32 };
        start += line.len() as u32;

        match line.trim().get(..7) {
            Some("<<<<<<<") => part = &mut conflict.ours,
            Some("|||||||") => (part, conflict.has_base) = (&mut conflict.base, true),
            Some("=======") => part = &mut conflict.theirs,
            Some(">>>>>>>") => part = &mut lines,
            _ if line.trim().is_empty() => {}
            _ => part.push(Line { text: line.trim().into(), at }),
        }
    }
    if conflict.ours.is_empty() && conflict.theirs.is_empty() {
        return lines;
    }

    let base = Index::of(conflict.base.iter());
    let mut kept = Vec::new();
    for (side, other) in [(&conflict.ours, &conflict.theirs), (&conflict.theirs, &conflict.ours)] {
        let merge = Merge {
            base: conflict.has_base.then_some(&base),
            other: Index::of(lines.iter().chain(other)),
            is_declared,
        };
        kept.extend(
            side.iter()
                .filter_map(|line| Some(Line { text: merge.keep(line)?.into(), at: line.at })),
        );
    }

    lines.extend(kept);
    lines.sort_unstable_by_key(|line| line.at.start);
    lines
}

/// Lines by their subject, and by their pair `name=…`.
struct Index<'l>(rustc_hash::FxHashMap<&'l str, &'l Line<'l>>);

impl<'l> Index<'l> {
    fn of(lines: impl Iterator<Item = &'l Line<'l>>) -> Self {
        let keyed = |line: &'l Line<'l>| {
            [line.subject()].into_iter().chain(line.name()).map(move |key| (key, line))
        };
        Self(lines.flat_map(keyed).collect())
    }

    /// The line of the same device, also under another path.
    fn counterpart(&self, line: &Line) -> Option<&'l Line<'l>> {
        self.0.get(line.subject()).or_else(|| self.0.get(line.name()?)).copied()
    }
}

struct Merge<'l> {
    base: Option<&'l Index<'l>>,
    other: Index<'l>,
    is_declared: IsDeclared<'l>,
}

impl Merge<'_> {
    /// What remains of one side's line.
    fn keep(&self, line: &Line) -> Option<String> {
        if line.subject() == "aic-lock" {
            return Some(line.text.to_string());
        }

        let base = self.base.and_then(|base| base.counterpart(line));
        let is_new = self.base.is_some() && base.is_none();
        // No declaration shows whether a version is in use. The next build drops an unused one.
        let is_version = super::versions::is_entry(line.subject());
        let is_gone = !is_new && !is_version && !(self.is_declared)(line.subject());
        let Some(other) = self.other.counterpart(line) else {
            return (!is_gone).then(|| line.text.to_string());
        };

        // What this side has added to a device follows it to its new path.
        let mut text = if is_gone { other.subject() } else { line.subject() }.to_owned();
        let mut pairs =
            line.pairs().filter(|pair| other.has(pair) || !self.is_replaced(pair, base)).peekable();
        pairs.peek()?;
        pairs.for_each(|pair| text.extend([" ", pair]));
        Some(text)
    }

    /// Whether the other side lacks a pair because it has removed or changed it.
    fn is_replaced(&self, pair: &str, base: Option<&Line>) -> bool {
        if self.base.is_some() {
            return base.is_some_and(|base| base.has(pair));
        }

        let owner = match pair.split_once('=') {
            Some(("rack", rack)) if rack != "-" => format!("rack:{rack}"),
            Some((key, _)) if let Some(network) = key.strip_prefix("ip.") => {
                format!("network:{}", crate::language::design::LockedDevice::network(network))
            }
            Some((key, _)) if let Some(fabric) = key.strip_prefix("bond.") => {
                format!("fabric:{fabric}")
            }
            _ => return false,
        };
        !(self.is_declared)(&owner)
    }
}
