//! Hover, go to definition and highlights.

use crate::support::base::names::count_of;
use std::path::PathBuf;

use gen_lsp_types as lsp;
use serde_json::Value;

use super::{Program, Server, embedded, hints, markdown, outline, uri};
use crate::language::lang::Reference;
use crate::language::lang::builtins::BUILTINS;
use crate::language::syntax::ast::{Item, ItemKind, Name};
use crate::language::syntax::is_word_char;
use crate::support::base::{FileId, Span};

fn reference(program: &Program, file: FileId, at: u32) -> Option<&Reference> {
    program
        .compilation
        .references
        .iter()
        .filter(|r| r.span.touches(file, at))
        .min_by_key(|r| r.span.end - r.span.start)
}

/// Returns the type, unit, value and documentation of the symbol at the cursor.
pub fn hover(server: &Server, params: &Value) -> Option<lsp::Hover> {
    let (program, file, at) = server.cursor(params)?;
    let (text, span) = match reference(program, file, at) {
        Some(symbol) => (hover_text(program, symbol), symbol.span),
        None => {
            declaration_hover(program, file, at).or_else(|| builtin_hover(program, file, at))?
        }
    };
    Some(lsp::Hover::new(markdown(text).into(), Some(program.range(span))))
}

/// Describes a symbol. A declaration also shows totals, such as a pool's hosts and GPUs or a
/// fabric's switches.
fn hover_text(program: &Program, symbol: &Reference) -> String {
    let target = symbol.target.unwrap_or(symbol.span);
    let mut totals = hints::totals(program, target.file).into_iter();
    let enclosing = totals.find(|(head, _)| head.start <= target.start && target.end <= head.end);
    let details = match enclosing {
        Some((head, total)) => {
            Some(total + &hints::memory_steps(&program.compilation, head, target))
        }
        None => host_summary(program, [symbol.span, target]).or(queue_summary(program, target)),
    };

    let mut text = symbol.meaning.text();
    if let Some(details) = details {
        text += &format!("\n\n{details}");
    }
    text + &addresses(program, target)
}

/// The addresses of the workload or the port that is declared at `target`.
fn addresses(program: &Program, target: Span) -> String {
    let has_target = |span: Span| span.touches(target.file, target.start);
    let workloads = &program.compilation.design.workloads;
    let Some(workload) = workloads.iter().find(|workload| has_target(workload.at.whole)) else {
        return String::new();
    };

    let shows_all_ports = has_target(workload.at.head);
    let mut text = String::new();
    for port in workload.addresses().iter() {
        if shows_all_ports || has_target(workload.at.field(&port.key)) {
            text += &format!("\n\n`hostname`: `{}`, `url`: `{}`", port.hostname, port.url);
        }
    }
    text
}

/// The hover for the name in a declaration's header.
fn declaration_hover(program: &Program, file: FileId, at: u32) -> Option<(String, Span)> {
    let items = outline::items(program.text(file));
    let item = *outline::items_around(&items, at).last()?;
    let ItemKind::Block(block) = &item.kind else { return None };
    let span = Some(Span { file, ..block.label.as_ref()?.span })
        .filter(|label| label.touches(file, at))?;
    let head = &program.text(file)[block.head.start as usize..block.head.end as usize];
    let text = crate::language::lang::Meaning::Text(format!(
        "```aic\n{head}\n```\n\n{}",
        item.docs.join("\n")
    ));
    Some((hover_text(program, &Reference { span, target: None, meaning: text }), span))
}

/// Summarizes the hardware of the host whose header has the symbol, or of the host or system that
/// the symbol refers to.
fn host_summary(program: &Program, [symbol, target]: [Span; 2]) -> Option<String> {
    let hosts = || program.compilation.design.hosts.iter();
    let has = |head: Span, span: Span| head.touches(span.file, span.start);
    let host = hosts().find(|host| has(host.at.head, symbol)).or_else(|| {
        hosts().find(|host| has(host.at.head, target) || has(host.system.span, target))
    })?;

    let system = &host.system;
    let gpus = system.gpu_model().map(|gpu| format!("{} × {}", system.gpus().count(), gpu.name));

    let mut nics: Vec<String> = system
        .nics()
        .filter_map(|(_, device, nic)| {
            Some(format!("`{}` {}", device.name, nic.ports.first()?.rate))
        })
        .collect();
    nics.dedup();

    let mut parts = Vec::from_iter(gpus);
    parts.push(format!("{} threads", system.threads()));
    parts.extend(system.memory.map(|memory| memory.to_string()));
    parts.extend(host.power.map(|power| power.to_string()));
    parts.extend(host.height.map(|units| format!("{units}U")));
    parts.extend(nics);
    Some(parts.join(", "))
}

fn queue_summary(program: &Program, target: Span) -> Option<String> {
    let design = &program.compilation.design;
    let queue = design.queues.iter().find(|it| it.at.head.touches(target.file, target.start))?;

    let mut parts = Vec::from_iter(queue.gpus.map(|gpus| count_of(gpus as usize, "GPU")));
    parts.extend(queue.pools.iter().map(|id| format!("pool `{}`", design.pools[*id].name)));
    parts.extend(queue.namespaces.iter().map(|name| format!("namespace `{name}`")));
    Some(parts.join(", "))
}

/// The reference documentation for a kind, function or keyword.
fn builtin_hover(program: &Program, file: FileId, at: u32) -> Option<(String, Span)> {
    let text = program.text(file);
    let at = (at as usize).min(text.len());
    let start = text.get(..at)?.trim_end_matches(is_word_char).len();
    let end = text.len() - text.get(at..)?.trim_start_matches(is_word_char).len();
    let (form, doc) = builtin_docs(text.get(start..end)?)?;
    let span = Span { file, start: start as u32, end: end as u32 };
    Some((format!("```aic\n{form}\n```\n\n{doc}"), span))
}

/// The syntax and description of a built-in name.
fn builtin_docs(word: &str) -> Option<(&str, &str)> {
    match crate::language::design::catalog::kind(word) {
        Some(kind) => Some((word, kind.doc)),
        None => {
            let known = BUILTINS.iter().find(|(name, ..)| *name == word);
            known.map(|(_, form, doc)| (*form, *doc))
        }
    }
}

/// Returns the declaration of the name at the cursor.
pub fn definition(server: &Server, params: &Value) -> Option<lsp::Location> {
    let (program, file, at) = server.cursor(params)?;
    location(program, reference(program, file, at)?.target?)
}

/// Returns the declaration of an item's model, such as a host's system or a switch's product.
pub fn type_definition(server: &Server, params: &Value) -> Option<lsp::Location> {
    let (program, file, at) = server.cursor(params)?;
    location(program, model_at(program, file, at)?)
}

fn model_at(program: &Program, file: FileId, at: u32) -> Option<Span> {
    let (target, _) = occurrences(program, file, at)?;
    let items = outline::items(program.text(target.file));
    let around = outline::items_around(&items, target.start);
    let model = around.into_iter().rev().find_map(model_of)?;
    reference(program, target.file, model.span.start)?.target
}

/// The name of an item's model, without the module.
fn model_of(item: &Item) -> Option<&Name> {
    match &item.kind {
        ItemKind::Block(block) => block.model.as_ref()?.last(),
        _ => None,
    }
}

/// Converts a span to an LSP location if an editor can open its file.
fn location(program: &Program, target: Span) -> Option<lsp::Location> {
    let path = editor_path(program, target.file)?;
    Some(lsp::Location::new(uri(&path), program.range(target)))
}

fn editor_path(program: &Program, file: FileId) -> Option<PathBuf> {
    let source = program.compilation.sources.get(file);
    program.path(file).or_else(|| embedded::extract(&source.name, &source.text))
}

/// Returns the declaration and all occurrences of the symbol at the cursor.
pub fn occurrences(program: &Program, file: FileId, at: u32) -> Option<(Span, Vec<Span>)> {
    let all = &program.compilation.references;
    let declared = all.iter().filter_map(|r| r.target).find(|target| target.touches(file, at));
    let unreferenced = || declaration_hover(program, file, at).map(|(_, label)| label);
    let referenced = reference(program, file, at).and_then(|symbol| symbol.target);
    let target = referenced.or(declared).or_else(unreferenced)?;

    let mut spans: Vec<Span> =
        all.iter().filter(|r| r.target == Some(target)).map(|r| r.span).collect();
    spans.push(target);
    spans.sort_unstable();
    spans.dedup();
    Some((target, spans))
}

/// Returns the occurrences of the symbol at the cursor in the current file.
pub fn highlights(server: &Server, params: &Value) -> Option<Vec<lsp::DocumentHighlight>> {
    let (program, file, at) = server.cursor(params)?;
    let (target, spans) = occurrences(program, file, at)?;
    let here = spans.into_iter().filter(|span| span.file == file);
    Some(here.map(|span| highlight(program, span, target)).collect())
}

/// Highlights the declaration as a write and other occurrences as reads.
fn highlight(program: &Program, span: Span, target: Span) -> lsp::DocumentHighlight {
    use lsp::DocumentHighlightKind::{Read, Write};
    lsp::DocumentHighlight::new(
        program.range(span),
        Some(if span == target { Write } else { Read }),
    )
}
