//! Renders an HTML report with old and new diagrams, highlighting the elements that differ.

use pulldown_cmark::html::push_html;
use pulldown_cmark::{Options, Parser};

use super::markdown::markdown;
use crate::compare::{Change, ChangeKind, Comparison, Side};
use crate::support::base::compact::set_of;
use crate::support::base::escape::markup;

/// Renders the comparison as an HTML page.
pub fn html(comparison: &Comparison, old: &Side, new: &Side, title: &str) -> String {
    let title = markup(title);
    let (pictures, body) = (pictures(comparison, old, new), body(comparison, &title));
    format!(
        "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><meta name=\"viewport\" \
        content=\"width=device-width\"><title>{title}</title><style>\n\
        :root {{ color-scheme: light dark; }} body {{ font: 15px/1.5 ui-sans-serif, system-ui, \
        sans-serif; margin: 2rem auto; max-width: 90rem; padding: 0 1rem; }}\n\
        table {{ border-collapse: collapse; }} td, th {{ border: 1px solid #8c959f; padding: .2rem \
        .6rem; text-align: left; overflow-wrap: anywhere; }}\n\
        li strong {{ color: #e5484d; }}\n\
        pre, code {{ font: 13px ui-monospace, monospace; }} pre {{ overflow-x: auto; }}\n\
        .pair {{ display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 32rem), \
        1fr)); gap: 1rem; }} figure {{ margin: 0; }} svg {{ max-width: 100%; height: auto; }}\n\
        </style></head><body>\n<h1>{title}</h1>\n{body}\n{pictures}</body></html>\n"
    )
}

/// Converts the Markdown report to HTML without its title, because the page already has a heading.
fn body(comparison: &Comparison, title: &str) -> String {
    let text = markdown(comparison, title);
    let text = text.split_once("\n\n").map_or(text.as_str(), |(_, rest)| rest);
    let mut body = String::new();
    push_html(&mut body, Parser::new_ext(text, Options::ENABLE_TABLES));
    body
}

fn pictures(comparison: &Comparison, old: &Side, new: &Side) -> String {
    let drawn = comparison.changes.iter().filter(|change| is_picture(change));
    drawn.map(|change| pair(&change.file, old, new)).collect()
}

fn is_picture(change: &Change) -> bool {
    change.file.ends_with(".svg")
        && matches!(
            change.what,
            ChangeKind::Derived | ChangeKind::Added { .. } | ChangeKind::Removed
        )
}

/// Renders the old and new version of a diagram side by side.
fn pair(path: &str, old: &Side, new: &Side) -> String {
    let [before, after] = [old, new].map(|side| side.picture(path));
    let name = path.rsplit('/').next().unwrap_or(path).trim_end_matches(".svg");
    format!(
        "<h2>{name}</h2><div class=\"pair\"><figure><figcaption>before</figcaption>{}\
        </figure><figure><figcaption>after</figcaption>{}</figure></div>\n",
        framed(&before, &after, "#cf222e"),
        framed(&after, &before, "#1a7f37")
    )
}

/// Pairs each line with what it shows, wherever that is drawn: the tooltip of its box, or its text.
/// Relies on the SVG having one element per line.
fn subjects(picture: &str) -> impl Iterator<Item = (&str, Option<&str>)> {
    picture.lines().scan(None, |title, line| {
        if let Some(tooltip) = line.strip_prefix("<g><title>") {
            *title = Some(tooltip);
        } else if line == "</g>" {
            *title = None;
        }

        let text = line.strip_prefix("<text").and_then(|rest| rest.split_once('>'));
        Some((line, title.or(text.map(|(_, text)| text))))
    })
}

/// Outlines the boxes and colours the text that `other` does not contain.
fn framed(picture: &str, other: &str, colour: &str) -> String {
    let known = set_of(subjects(other).filter_map(|(_, subject)| subject));
    let draw = |(line, subject): (&str, Option<&str>)| match subject {
        Some(subject) if !other.is_empty() && !known.contains(subject) => marked(line, colour),
        _ => format!("{line}\n"),
    };
    subjects(picture).map(draw).collect()
}

/// Highlights one SVG element.
fn marked(line: &str, colour: &str) -> String {
    if line.starts_with("<text") {
        return line.replacen("<text", &format!("<text style=\"fill:{colour}\""), 1) + "\n";
    }
    let ground = line.contains("class=\"ground\"") || line.contains("class=\"none\"");
    if !line.starts_with("<rect") || ground {
        return format!("{line}\n");
    }
    let style = format!("<rect style=\"fill:none;stroke:{colour};stroke-width:3\"");
    format!("{line}\n{}\n", line.replacen("<rect", &style, 1))
}

/// Adds the body of `page` to `document`, which is empty or another page.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn append(document: &mut String, page: &str) {
    match document.rfind("</body>").zip(page.split_once("<body>")) {
        Some((end, (_, body))) => document.replace_range(end.., body),
        None => document.push_str(page),
    }
}
