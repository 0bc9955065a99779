//! Document structure: symbols, folding ranges, selection ranges and semantic tokens.

use std::ops::RangeInclusive;
use std::path::Path;
use std::rc::Rc;

use gen_lsp_types::{self as lsp, SemanticToken, SymbolKind};
use serde_json::Value;

use super::positions::{lines, offset, text_range, utf16};
use super::{Program, Server, add_new, document, uri};
use crate::language::syntax::ast::{Body, Expr, ExprKind, Item, ItemKind, Name};
use crate::language::syntax::lexer::{KEYWORDS, Kind, Token, tokens};
use crate::support::base::source::Source;
use crate::support::base::{FileId, Span};

/// The semantic token types, in legend order.
pub const LEGEND: [&str; 9] = [
    "keyword", "type", "property", "variable", "string", "number", "comment", "function",
    "operator",
];

/// Parses the items in a document, ignoring syntax errors.
pub fn items(text: &str) -> Rc<[Item]> {
    crate::language::syntax::parse(FileId::default(), text).0.items
}

/// Returns the items that contain an offset, outermost first.
pub fn items_around(items: &[Item], at: u32) -> Vec<&Item> {
    let Some(item) = items.iter().find(|item| contains(item.span, at)) else { return Vec::new() };
    let mut around = vec![item];
    if let Some(body) = bodies(item).into_iter().find(|body| contains(body.span, at)) {
        around.extend(items_around(&body.items, at));
    }
    around
}

fn contains(span: Span, at: u32) -> bool {
    span.start <= at && at <= span.end
}

/// The brace-delimited bodies of an item.
fn bodies(item: &Item) -> Vec<&Body> {
    match &item.kind {
        ItemKind::Block(block) => block.body.iter().collect(),
        ItemKind::If { then, otherwise, .. } => std::iter::once(then).chain(otherwise).collect(),
        ItemKind::For { body, .. } => vec![body],
        _ => Vec::new(),
    }
}

/// The span of a declaration's header in `file`.
pub fn head_of(item: &Item, file: FileId) -> Option<Span> {
    match &item.kind {
        ItemKind::Block(block) => Some(Span { file, ..block.head }),
        _ => None,
    }
}

/// The symbol that an item declares.
struct Declared<'a> {
    name: &'a Name,
    /// The declaration keyword.
    detail: &'a str,
    kind: SymbolKind,
}

/// The name that an item declares.
pub fn name_of(item: &Item) -> Option<&str> {
    declared(item).map(|declared| &*declared.name.text)
}

fn declared(item: &Item) -> Option<Declared<'_>> {
    let (name, detail, kind) = match &item.kind {
        ItemKind::Block(block) => {
            (block.label.as_ref().unwrap_or(&block.kind), &*block.kind.text, SymbolKind::Class)
        }
        ItemKind::Let { name, .. } => (name, "let", SymbolKind::Variable),
        ItemKind::Param { name, .. } => (name, "param", SymbolKind::Constant),
        ItemKind::Fn(function) => (&function.name, "fn", SymbolKind::Function),
        _ => return None,
    };
    Some(Declared { name, detail, kind })
}

/// Returns the declarations of a document as a tree.
pub fn symbols(server: &Server, params: &Value) -> Option<Vec<lsp::DocumentSymbol>> {
    let text = server.text(params)?;
    Some(symbol_tree(&items(&text), &text))
}

fn symbol_tree(items: &[Item], text: &str) -> Vec<lsp::DocumentSymbol> {
    items.iter().flat_map(|item| item_symbols(item, text)).collect()
}

/// The symbol of an item, or its children's symbols if the item declares nothing.
fn item_symbols(item: &Item, text: &str) -> Vec<lsp::DocumentSymbol> {
    let inner = bodies(item).into_iter().flat_map(|body| symbol_tree(&body.items, text)).collect();
    let Some(Declared { name, detail, kind }) = declared(item) else { return inner };
    vec![lsp::DocumentSymbol::new(
        name.text.to_string(),
        Some(detail.to_owned()),
        kind,
        None,
        None,
        text_range(text, item.span),
        text_range(text, name.span),
        Some(inner),
    )]
}

/// Returns the declarations in all files whose names contain the query.
pub fn workspace_symbols(server: &Server, params: &Value) -> Vec<lsp::SymbolInformation> {
    let query = params["query"].as_str().unwrap_or("").to_lowercase();
    let mut out = Vec::new();
    for (path, source) in server.programs.iter().flat_map(Program::user_files) {
        let symbols = matching_symbols(&query, &path, source).into_iter();
        symbols.for_each(|symbol| add_new(&mut out, symbol));
    }
    out
}

/// The declarations in one file whose names contain the query.
fn matching_symbols(query: &str, path: &Path, source: &Source) -> Vec<lsp::SymbolInformation> {
    let items = items(&source.text);
    let declared = items.iter().filter_map(declared);
    let named = declared.filter(|decl| decl.name.text.to_lowercase().contains(query));
    named.map(|decl| symbol(decl, path, &source.text)).collect()
}

/// Builds a workspace symbol.
fn symbol(
    Declared { name, detail, kind }: Declared,
    path: &Path,
    text: &str,
) -> lsp::SymbolInformation {
    let location = lsp::Location::new(uri(path), text_range(text, name.span));
    let symbol =
        lsp::BaseSymbolInformation::new(name.text.to_string(), kind, None, Some(detail.to_owned()));
    lsp::SymbolInformation::new(None, location, symbol)
}

/// Returns folding ranges for multi-line bodies, lists and comment blocks.
pub fn folds(server: &Server, params: &Value) -> Option<Vec<lsp::FoldingRange>> {
    let text = server.text(params)?;
    let mut folds = Folds::default();
    tokens(&text).into_iter().for_each(|token| folds.advance(token));
    folds.end_comment();
    Some(folds.ranges)
}

/// Collects folding ranges from a token stream.
#[derive(Default)]
struct Folds {
    line: usize,
    /// The line of each open bracket.
    open: Vec<usize>,
    /// The first and last lines of the current comment block.
    comment: Option<(usize, usize)>,
    ranges: Vec<lsp::FoldingRange>,
}

impl Folds {
    fn advance(&mut self, token: Token) {
        match (token.kind, token.text) {
            (Kind::Comment, _) => self.extend_comment(),
            (Kind::Sign, "{" | "[" | "(") => self.open.push(self.line),
            (Kind::Sign, "}" | "]" | ")") => self.close(),
            _ => {}
        }
        self.line += token.text.matches('\n').count();
    }

    fn close(&mut self) {
        if let Some(first) = self.open.pop().filter(|first| self.line > first + 1) {
            self.ranges.push(fold(first, self.line - 1, None));
        }
    }

    fn extend_comment(&mut self) {
        match &mut self.comment {
            Some((_, last)) if *last + 1 == self.line => *last = self.line,
            _ => {
                self.end_comment();
                self.comment = Some((self.line, self.line));
            }
        }
    }

    fn end_comment(&mut self) {
        if let Some((first, last)) = self.comment.take().filter(|(first, last)| last > first) {
            self.ranges.push(fold(first, last, Some(lsp::FoldingRangeKind::Comment)));
        }
    }
}

fn fold(first: usize, last: usize, kind: Option<lsp::FoldingRangeKind>) -> lsp::FoldingRange {
    lsp::FoldingRange {
        start_line: first as u32,
        end_line: last as u32,
        kind,
        ..Default::default()
    }
}

/// Returns selection ranges that expand from a word to its value, item and enclosing blocks.
pub fn selections(server: &Server, params: &Value) -> Option<Vec<lsp::SelectionRange>> {
    let text = server.text(params)?;
    let items = items(&text);
    let positions = params["positions"].as_array().into_iter().flatten();
    Some(positions.map(|position| selection(&text, &items, offset(&text, position))).collect())
}

/// Builds the chain of nested ranges that contain an offset.
fn selection(text: &str, items: &[Item], at: u32) -> lsp::SelectionRange {
    let mut spans = vec![Span { file: FileId::default(), start: 0, end: text.len() as u32 }];
    collect_item_spans(items, at, &mut spans);
    spans.dedup();
    let ranges = spans.into_iter().map(|span| text_range(text, span));
    ranges
        .fold(None, |parent, range| Some(lsp::SelectionRange::new(range, parent.map(Box::new))))
        .unwrap_or_default()
}

/// Adds the spans that contain an offset, outermost first.
fn collect_item_spans(items: &[Item], at: u32, out: &mut Vec<Span>) {
    let Some(item) = items.iter().find(|item| contains(item.span, at)) else { return };
    out.push(item.span);
    for body in bodies(item).into_iter().filter(|body| contains(body.span, at)) {
        out.push(body.span);
        collect_item_spans(&body.items, at, out);
    }
    if let ItemKind::Field { value, .. } | ItemKind::Let { value, .. } = &item.kind {
        collect_expr_spans(value, at, out);
    }
}

fn collect_expr_spans(value: &Expr, at: u32, out: &mut Vec<Span>) {
    if !contains(value.span, at) {
        return;
    }
    out.push(value.span);
    match &*value.kind {
        ExprKind::Record(body) => collect_item_spans(&body.items, at, out),
        other => {
            subexpressions(other).into_iter().for_each(|part| collect_expr_spans(part, at, out))
        }
    }
}

/// The child expressions that a selection can descend into.
fn subexpressions(value: &ExprKind) -> Vec<&Expr> {
    match value {
        ExprKind::Member(a, _) | ExprKind::Group(a) | ExprKind::Unary(_, a) => vec![a],
        ExprKind::Index(a, b) | ExprKind::Binary(_, a, b, _) => vec![a, b],
        ExprKind::Choose(a, b, c) => vec![a, b, c],
        ExprKind::Call(_, arguments) => arguments.iter().collect(),
        ExprKind::List(elements) => elements.iter().map(|(_, element)| element).collect(),
        _ => Vec::new(),
    }
}

/// Returns the semantic tokens of a document or range.
pub fn semantic_tokens(server: &Server, params: &Value) -> Option<lsp::SemanticTokens> {
    let text = server.text(params)?;
    let wanted = params["range"].as_object().map(|_| lines(&params["range"]));
    let all = tokens(&text);
    let mut encoder = TokenEncoder::new(&text, wanted);
    all.iter().enumerate().for_each(|(i, token)| encoder.advance(token.text, class(&all, i)));
    Some(lsp::SemanticTokens::new(None, encoder.data))
}

/// Encodes semantic tokens in LSP format, each relative to the previous token.
struct TokenEncoder<'a> {
    text: &'a str,
    /// The requested lines, or `None` for all lines.
    wanted: Option<RangeInclusive<usize>>,
    line: usize,
    /// The byte offset of the current line.
    line_start: usize,
    data: Vec<SemanticToken>,
    /// The line and column of the previous token.
    last: (usize, usize),
}

impl<'a> TokenEncoder<'a> {
    fn new(text: &'a str, wanted: Option<RangeInclusive<usize>>) -> Self {
        Self { text, wanted, line: 0, line_start: 0, data: Vec::new(), last: (0, 0) }
    }

    /// Advances past a token and encodes it if it has a class.
    fn advance(&mut self, piece: &str, class: Option<usize>) {
        let start = piece.as_ptr() as usize - self.text.as_ptr() as usize;
        if let Some(class) = class {
            self.add(piece, utf16(&self.text[self.line_start..start]), class);
        }
        if let Some(newline) = piece.rfind('\n') {
            self.line += piece.matches('\n').count();
            self.line_start = start + newline + 1;
        }
    }

    /// Encodes a token. A multi-line string becomes one token per line.
    fn add(&mut self, text: &str, column: usize, class: usize) {
        for (n, part) in text.split('\n').enumerate() {
            let position = (self.line + n, if n == 0 { column } else { 0 });
            let is_wanted = self.wanted.as_ref().is_none_or(|wanted| wanted.contains(&position.0));
            if !part.is_empty() && is_wanted {
                self.push(position, utf16(part), class);
            }
        }
    }

    fn push(&mut self, (line, column): (usize, usize), length: usize, class: usize) {
        let before = if line == self.last.0 { self.last.1 } else { 0 };
        self.data.push(SemanticToken {
            delta_line: (line - self.last.0) as u32,
            delta_start: (column - before) as u32,
            length: length as u32,
            token_type: class as u32,
            token_modifiers_bitset: 0,
        });
        self.last = (line, column);
    }
}

/// Returns all semantic tokens, with a result ID for later [`token_changes`] requests.
pub fn all_tokens(server: &Server, params: &Value) -> Option<lsp::SemanticTokens> {
    let data = semantic_tokens(server, params)?.data;
    let mut last = server.tokens.borrow_mut();
    *last = (params["textDocument"]["uri"].clone(), last.1 + 1, data.clone());
    Some(lsp::SemanticTokens::new(Some(last.1.to_string()), data))
}

/// Returns the token changes since the previous response as one edit.
pub fn token_changes(server: &Server, params: &Value) -> Option<lsp::SemanticTokensDeltaResponse> {
    let (uri, id, old) = server.tokens.borrow().clone();
    let new = all_tokens(server, params)?;
    if params["previousResultId"] != id.to_string().as_str() || params["textDocument"]["uri"] != uri
    {
        return Some(new.into());
    }
    let edits = (old != new.data).then(|| change(&numbers(&old), &numbers(&new.data)));
    Some(lsp::SemanticTokensDelta::new(new.result_id, edits.into_iter().collect()).into())
}

/// Edits refer to the wire format, which has five numbers per token.
fn numbers(tokens: &[SemanticToken]) -> Vec<u32> {
    let fields = |t: &SemanticToken| {
        [t.delta_line, t.delta_start, t.length, t.token_type, t.token_modifiers_bitset]
    };
    tokens.iter().flat_map(fields).collect()
}

/// Builds one edit that turns the old token data into the new data.
fn change(old: &[u32], new: &[u32]) -> lsp::SemanticTokensEdit {
    let start = old.iter().zip(new).take_while(|(a, b)| a == b).count();
    let ends = old[start..].iter().rev().zip(new[start..].iter().rev());
    let end = ends.take_while(|(a, b)| a == b).count();
    let data = new[start..new.len() - end].to_vec();
    lsp::SemanticTokensEdit::new(start as u32, (old.len() - end - start) as u32, Some(data))
}

/// The index of a token's type in the legend.
fn class(all: &[Token], i: usize) -> Option<usize> {
    let token = all[i];
    let name = match token.kind {
        Kind::Comment => "comment",
        Kind::Text => "string",
        Kind::Newline => return None,
        Kind::Sign if is_operator(token.text) => "operator",
        Kind::Sign => return None,
        Kind::Word if token.text.starts_with(|c: char| c.is_ascii_digit()) => "number",
        Kind::Word if KEYWORDS.contains(&token.text) || matches!(token.text, "true" | "false") => {
            "keyword"
        }
        Kind::Word => class_of_name(i.checked_sub(1).map(|i| all[i]), all.get(i + 1).copied()),
    };
    LEGEND.iter().position(|known| *known == name)
}

fn is_operator(sign: &str) -> bool {
    matches!(sign, "+" | "*" | "/" | "==" | "!=" | "<" | "<=" | ">" | ">=")
}

/// Classifies a name by the adjacent tokens.
fn class_of_name(before: Option<Token>, next: Option<Token>) -> &'static str {
    match next {
        Some(next) if begins_item(before) && next.text == "=" => "property",
        Some(next) if begins_item(before) && continues_declaration(next) => "type",
        Some(next) if next.text == "(" => "function",
        _ if before.is_some_and(|before| before.text == ":") => "type",
        _ => "variable",
    }
}

/// Whether an item can start after this token.
fn begins_item(before: Option<Token>) -> bool {
    before
        .is_none_or(|before| before.kind == Kind::Newline || matches!(before.text, "{" | "," | "}"))
}

/// Whether this token indicates that the previous token is a declaration kind.
fn continues_declaration(next: Token) -> bool {
    matches!(next.kind, Kind::Word | Kind::Text) || matches!(next.text, "{" | ":" | "[")
}

/// Returns document links. For example, `use hardware.{…}` links to `hardware.aic`.
pub fn links(server: &Server, params: &Value) -> Option<Vec<lsp::DocumentLink>> {
    let (text, path) = server.text(params).zip(document(params))?;
    let mut roots = server.programs.iter().map(|program| &program.root);
    let root = roots.find(|root| path.starts_with(root))?;
    Some(items(&text).iter().filter_map(|item| link(item, &text, root)).collect())
}

/// Links a `use` to its file, if the file exists.
fn link(item: &Item, text: &str, root: &Path) -> Option<lsp::DocumentLink> {
    let ItemKind::Use { module, .. } = &item.kind else { return None };
    let segments: Vec<&str> = module.iter().map(|name| &*name.text).collect();
    let file = root.join(format!("{}.aic", segments.join("/")));
    let span = module.first()?.span.to(module.last()?.span);
    file.is_file()
        .then(|| lsp::DocumentLink::new(text_range(text, span), Some(uri(&file)), None, None))
}
