//! Implements `aic doc`, which generates offline HTML pages for the language, declaration kinds,
//! rules, standard library and the user's design.

pub(crate) mod guides;
mod markup;
mod overview;
#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "the browser has its own search"))]
pub(crate) mod search;

use std::collections::BTreeMap;

use crate::generate::Compilation;
use crate::language::design::catalog;
use crate::language::design::print;
use crate::language::lang::codes::LANGUAGE;
use crate::language::lang::stdlib;
use crate::language::syntax::ast::{Item, ItemKind};
use crate::rules::{self, Rule};
use crate::support::base::compact::{IntoMap as _, Order as _};
use crate::support::base::escape::markup;
use markup::{Links, html};

/// The content of a page, without the layout and menu.
struct Page {
    path: String,
    title: String,
    /// The menu section that lists the page.
    part: &'static str,
    /// The text shown in search results.
    summary: String,
    body: String,
    /// The source text, for the search index.
    markdown: String,
}

impl Page {
    fn new(part: &'static str, path: String, title: &str, text: &str, links: &Links) -> Self {
        let body = html(text, links, &path);
        Self {
            path,
            title: title.into(),
            part,
            summary: String::new(),
            body,
            markdown: text.to_owned(),
        }
    }

    /// Renders this page's menu entry as it appears on the page at `path`.
    fn menu_entry(&self, path: &str, root: &str) -> String {
        let here = if self.path == path { " aria-current=\"page\"" } else { "" };
        format!("<li><a href=\"{root}{}\"{here}>{}</a></li>", self.path, markup(&self.title))
    }
}

/// Returns all files of the documentation site, keyed by path. Includes pages for `design` if it is
/// given.
pub fn site(design: Option<&Compilation>) -> BTreeMap<String, String> {
    let kinds: Vec<&str> = catalog::KINDS.iter().map(|kind| kind.name).collect();
    let links = Links { kinds: &kinds };

    let mut pages = Vec::new();
    if let Some(compiled) = design {
        pages.extend(design_pages(compiled, &links));
        if !compiled.has_errors() {
            pages.push(overview::page(compiled, &links));
        }
    }

    pages.extend(guides::GUIDES.iter().chain(guides::UPGRADE_NOTES).map(|page| {
        Page::new(page.part(), format!("{}.html", page.name()), page.title(), page.text, &links)
    }));
    pages.extend(reference(&links));
    pages.extend(rules::all().map(|rule| rule_page(rule, &links)));
    pages.push(codes(&links));
    pages.extend(stdlib::FILES.iter().map(|(name, text)| library(name, text, &links)));

    let mut files = render_site(&pages);
    files.extend(guides::PICTURES.map(|(path, picture)| (path.to_owned(), picture.to_owned())));
    files
}

fn reference(links: &Links) -> Vec<Page> {
    print::markdown().split("\n## ").skip(1).map(|section| kind(section, links)).collect()
}

/// Creates the page for a declaration kind from its section in the reference.
fn kind(section: &str, links: &Links) -> Page {
    let name = section.lines().next().unwrap_or_default();
    let summary = catalog::kind(name).map_or("", |kind| kind.doc).to_owned();
    let (path, text) = (format!("kinds/{name}.html"), format!("# {section}"));
    Page { summary, ..Page::new("Kinds", path, name, &text, links) }
}

fn rule_page(rule: &Rule, links: &Links) -> Page {
    let title = format!("{} {}", rule.code, rule.name);
    let symptoms: Vec<&str> = rules::search::seen(rule.page).collect();
    let summary = format!("{}. {}", rule.summary, symptoms.join(" · "));
    let path = format!("rules/{}.html", rule.code);
    Page { summary, ..Page::new("Rules", path, &title, &rule.explanation(), links) }
}

fn codes(links: &Links) -> Page {
    let codes: String =
        LANGUAGE.iter().map(|(code, text)| format!("- **{code}** {text}\n")).collect();
    let title = "Language diagnostic codes";
    Page::new("Reference", "codes.html".into(), title, &format!("# {title}\n\n{codes}"), links)
}

/// Creates the page for a standard library file, with the source of each product.
fn library(name: &str, text: &str, links: &Links) -> Page {
    let title = name.trim_start_matches("std/").trim_end_matches(".aic");
    let body = format!("# Standard library: {title}\n\n{}", declarations_markdown(text));
    let path = format!("std/{title}.html");
    Page { summary: names(text), ..Page::new("Standard library", path, title, &body, links) }
}

/// Creates one page per user file, with its declarations and their doc comments.
fn design_pages(design: &Compilation, links: &Links) -> Vec<Page> {
    let files = design.sources.iter().map(|(_, source)| (source.name.as_str(), &*source.text));
    files
        .filter(|(name, _)| !name.starts_with("std/") && name.ends_with(".aic"))
        .map(|(name, text)| design_file_page(name, text, links))
        .collect()
}

fn design_file_page(name: &str, text: &str, links: &Links) -> Page {
    let body = format!("# {name}\n\n{}\n\n{}", intro(text), declarations_markdown(text));
    let path = format!("design/{}.html", name.trim_end_matches(".aic"));
    Page { summary: names(text), ..Page::new("This design", path, name, &body, links) }
}

/// The file's `//!` comments.
fn intro(text: &str) -> String {
    let lines = text.lines().filter_map(|line| line.strip_prefix("//!")).map(str::trim);
    lines.collect::<Vec<_>>().join("\n")
}

struct Declaration {
    name: String,
    docs: String,
    source: String,
}

/// The declarations of a file, in source order.
fn declarations(text: &str) -> Vec<Declaration> {
    let (file, _) = crate::language::syntax::parse(crate::support::base::FileId::default(), text);
    let declared = |item: &Item| {
        Some(Declaration {
            name: name_of(item)?.trim().to_owned(),
            docs: item.docs.join("\n"),
            source: text[item.span.start as usize..item.span.end as usize].to_owned(),
        })
    };
    file.items.iter().filter_map(declared).collect()
}

fn name_of(item: &Item) -> Option<String> {
    match &item.kind {
        ItemKind::Block(block) => {
            let label = block.label.as_ref().map_or("", |label| &label.text);
            Some(format!("{} {label}", block.kind.text))
        }
        ItemKind::Let { name, .. } => Some(format!("let {}", name.text)),
        ItemKind::Param { name, .. } => Some(format!("param {}", name.text)),
        ItemKind::Fn(function) => Some(format!("fn {}", function.name.text)),
        _ => None,
    }
}

fn declarations_markdown(text: &str) -> String {
    declarations(text)
        .iter()
        .map(|d| format!("## {}\n\n{}\n\n```aic\n{}\n```\n\n", d.name, d.docs, d.source))
        .collect()
}

/// The declared names in a file, used as search terms.
fn names(text: &str) -> String {
    let names: Vec<String> = declarations(text).into_iter().map(|declared| declared.name).collect();
    names.join(" ")
}

/// Renders the pages with their menu, the front page and the search index.
fn render_site(pages: &[Page]) -> BTreeMap<String, String> {
    let menu = Menu::new(pages);
    let framed = pages
        .iter()
        .map(|page| (page.path.clone(), menu.frame(&page.path, &page.title, &page.body)));
    let mut out: BTreeMap<String, String> = framed.into_map();
    out.insert("index.html".into(), menu.frame("index.html", "aic", &menu.front_page()));
    out.insert("search.js".into(), search_script(pages));
    out.insert("style.css".into(), include_str!("style.css").into());
    // docs/review.md links to this file.
    out.insert("diff.schema.json".into(), include_str!("../../../docs/diff.schema.json").into());
    out
}

/// Renders the search index as a script, because pages opened from disk cannot fetch data files.
fn search_script(pages: &[Page]) -> String {
    let mut index = Vec::new();
    for Page { path, title, part, summary, markdown, .. } in pages {
        if *part == guides::UPGRADE_PART {
            continue;
        }

        let Some(guide) =
            guides::find(path.trim_end_matches(".html")).filter(|guide| guide.part() == *part)
        else {
            index.push(serde_json::json!([
                path,
                title,
                format!("{part}: {summary}"),
                markdown,
                0.8
            ]));
            continue;
        };
        for (heading, text) in guides::sections(markdown) {
            let link = format!("{path}#{}", guides::anchor(heading));
            index.push(serde_json::json!([link, heading, title, text, guide.importance()]));
        }
    }
    let index = serde_json::to_string(&index).unwrap_or_default();
    let fillers = Vec::from_iter(search::FILLERS.split(' '));
    format!(
        "const pages = {index};\nconst fillers = new Set({fillers:?});\n{}",
        include_str!("search.js")
    )
}

/// All pages, grouped by menu section.
struct Menu<'a> {
    pages: &'a [Page],
    parts: Vec<&'static str>,
}

impl<'a> Menu<'a> {
    fn new(pages: &'a [Page]) -> Self {
        let mut parts: Vec<&str> = pages.iter().map(|page| page.part).collect();
        parts.dedup();
        parts.order_by_key(|part| pages.iter().position(|page| page.part == *part));
        parts.dedup();
        Self { pages, parts }
    }

    fn pages_of(&self, part: &str) -> impl Iterator<Item = &'a Page> {
        self.pages.iter().filter(move |page| page.part == part)
    }

    /// Wraps a page body in the layout and menu.
    fn frame(&self, path: &str, title: &str, body: &str) -> String {
        let root = "../".repeat(path.matches('/').count());
        let menu: String = self.parts.iter().map(|part| self.part(part, path, &root)).collect();
        include_str!("page.html")
            .replace("{up}", &root)
            .replace("{title}", &markup(title))
            .replace("{menu}", &menu)
            .replace("{body}", body)
    }

    /// Renders a menu section as it appears on the page at `path`.
    fn part(&self, part: &str, path: &str, root: &str) -> String {
        let items: String = self.pages_of(part).map(|page| page.menu_entry(path, root)).collect();
        let open = if self.pages_of(part).any(|page| page.path == path) { " open" } else { "" };
        format!("<details{open}><summary>{part}</summary><ul>{items}</ul></details>")
    }

    fn front_page(&self) -> String {
        // The index has the guides and the reference. Its pages for contributors need the source.
        let index = guides::INDEX.split("\n## Contribute").next().unwrap_or_default();
        let mut out = html(index, &Links { kinds: &[] }, "index.html");
        out.extend(
            self.parts
                .iter()
                .filter(|part| !["Guides", "Reference"].contains(part))
                .map(|part| self.tile(part)),
        );
        out
    }

    /// Renders links to all pages in a menu section.
    fn tile(&self, part: &str) -> String {
        let link = |page: &Page| format!("<a href=\"{}\">{}</a>", page.path, markup(&page.title));
        let links = Vec::from_iter(self.pages_of(part).map(link)).join(" · ");
        format!("<h2 id=\"{}\">{part}</h2><p>{links}</p>", guides::anchor(part))
    }
}

/// The table of everything that a bundle can change on a host, as Markdown.
#[doc(hidden)]
pub fn host_effects() -> String {
    crate::generate::lower::pages::hosts::effects::reference()
}
