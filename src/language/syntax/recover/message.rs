//! Converts pest errors into syntax diagnostics.

use pest::error::{Error, ErrorVariant, InputLocation};

use super::pieces::{open_bracket, unbalanced};
use super::{Part, Recovery};
use crate::language::syntax::{Rule, lines};
use crate::support::base::Fix;
use crate::support::base::{Diagnostic, Span, names};

/// Syntax help for each item keyword.
const FORMS: &[(&str, &str)] = &[
    ("use", "write `use std.{l40s}`, or `use hardware.{node}` to import from a project file"),
    ("param", "write a name, a type and an optional default: `param racks : Int = 8`"),
    ("let", "write `let racks = 8`, or `let racks : Int = 8` to declare the type"),
    ("fn", "write `fn twice(x : Int) : Int = 2 * x`, with a type for each parameter"),
    ("assert", "write `assert training.gpus >= 64 : \"the run needs 64\"`"),
    ("if", "write `if big { … } else { … }`"),
    ("for", "write `for i in 0..4 { … }`"),
    ("link", "write `link cpu[0] -- gpu[0] : pcie { … }`"),
];

/// Describes the end of an item in messages.
const LINE_END: &str = "the end of the line";

/// The position of a syntax error in a piece of source text.
struct ErrorSite<'a> {
    recovery: &'a Recovery<'a>,
    part: Part,
    at: usize,
    /// The next token on the same line.
    found: &'a str,
    /// The start offset of `found`.
    start: usize,
}

impl Recovery<'_> {
    pub(super) fn describe(&self, part: Part, error: &Error<Rule>) -> Diagnostic {
        let site = ErrorSite::new(self, part, error);
        site.brace_in_string()
            .or_else(|| site.bad_escape())
            .or_else(|| site.incomplete_allow())
            .unwrap_or_else(|| site.unexpected(error))
    }
}

impl<'a> ErrorSite<'a> {
    fn new(recovery: &'a Recovery<'a>, part: Part, error: &Error<Rule>) -> Self {
        let at = (part.from + offset(error)).min(part.to);
        let rest = recovery.text.get(at..part.to).unwrap_or("");
        let after = rest.trim_start_matches([' ', '\t']);
        let start = at + rest.len() - after.len();
        Self { recovery, part, at, found: first_token(after), start }
    }

    /// Returns the text of the piece before the error.
    fn before(&self) -> &'a str {
        &self.recovery.text[self.part.from..self.at]
    }

    fn piece(&self) -> &'a str {
        &self.recovery.text[self.part.from..self.part.to]
    }

    /// Returns the entry of `FORMS` for the keyword that starts the piece, if any.
    fn form(&self) -> Option<(&'static str, &'static str)> {
        let first = first_token(self.piece().trim_start());
        FORMS.iter().copied().find(|(keyword, _)| *keyword == first)
    }

    fn incomplete_allow(&self) -> Option<Diagnostic> {
        let text = &self.recovery.text;
        let line_start = text[..self.start].rfind('\n').map_or(0, |end| end + 1);
        let line = text[line_start..].lines().next()?.trim_start();
        let arguments = line.strip_prefix("@allow")?.split(')').next()?;
        if arguments.contains(',') && arguments.contains('"') {
            return None;
        }

        let diagnostic =
            Diagnostic::error("AIC0001", "`@allow` needs a rule and a reason in quotes");
        let help = "write `@allow(AIC0509, \"one switch is enough for the lab\")`";
        Some(diagnostic.at(self.span(), "here").help(help))
    }

    /// Reports JSON or a shell variable in a string, where `{` starts an expression.
    fn brace_in_string(&self) -> Option<Diagnostic> {
        let line = self.before().rsplit('\n').next()?.replace("\\\\", "").replace("\\\"", "");
        let is_in_string = line.matches('"').count() % 2 == 1;
        if !is_in_string {
            return None;
        }

        let text = line.rsplit('"').next()?;
        let is_open = text.replace("{{", "").rfind('{') > text.replace("{{", "").rfind('}');

        is_open.then(|| {
            Diagnostic::error(
                "AIC0001",
                "a `{` in a string must be followed by an expression and `}`",
            )
            .at(self.span(), "here")
            .help("write `{{` and `}}` for literal braces, as in `\"${{HOME}}\"`")
        })
    }

    /// The help for a value such as `ReadWriteMany`.
    fn capital_help(&self) -> Option<String> {
        let word = self.without_capitals()?;
        Some(format!("write `{word}` for a name or a choice, or `\"{}\"` for a string", self.found))
    }

    fn without_capitals(&self) -> Option<String> {
        let is_value = self.before().trim_end().ends_with('=')
            && self.found.starts_with(|c: char| c.is_ascii_uppercase());
        if !is_value || self.foreign_syntax_help().is_some() {
            return None;
        }

        let (mut word, mut previous) = (String::new(), ' ');
        for letter in self.found.chars() {
            word.extend((letter.is_uppercase() && previous.is_lowercase()).then_some('_'));
            word.push(letter.to_ascii_lowercase());
            previous = letter;
        }
        Some(word)
    }

    fn bad_escape(&self) -> Option<Diagnostic> {
        let rest = &self.recovery.text[self.at..self.part.to];
        let length = rest.chars().take(2).map(char::len_utf8).sum::<usize>();
        let span = self.recovery.span(self.at, self.at + length);
        rest.starts_with('\\').then(|| unknown_escape(&rest[..length], span))
    }

    fn unexpected(&self, error: &Error<Rule>) -> Diagnostic {
        let diagnostic = match self.form() {
            // The grammar does not report which token is missing after a keyword.
            Some((keyword, _)) if self.found == keyword => self.unreadable(keyword),
            _ => self.mismatch(&self.expected(error)),
        };
        let mut diagnostic = match self.part.parent {
            Some(parent) => diagnostic.at(parent, "in this block"),
            None => diagnostic,
        };

        if let Some(word) = self.without_capitals() {
            for text in [word, format!("\"{}\"", self.found)] {
                diagnostic
                    .fixes
                    .push(Fix::suggested(format!("write `{text}`"), vec![(self.span(), text)]));
            }
        }
        if let Some((span, name)) = self.product_name() {
            let help = format!("write `{name}`, because a model's name has only a-z, 0-9 and `_`");
            return diagnostic.help(help).fix(span, name);
        }
        diagnostic.help(self.capital_help().unwrap_or_else(|| self.help().into()))
    }

    /// A model that is written as on its data sheet, such as `DGX-H200`, and its name.
    fn product_name(&self) -> Option<(Span, String)> {
        let is_model = self.before().trim_end().ends_with(':') && !self.before().contains('=');
        let rest = &self.recovery.text[self.start..self.part.to];
        let written = rest.split(['{', '}', ',', '\n', '/']).next()?.trim_end();

        let name = written.trim_matches('"').to_lowercase().replace(['-', ' '], "_");
        let is_name = name.starts_with(|c: char| c.is_ascii_lowercase())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        let span = self.recovery.span(self.start, self.start + written.len());
        (is_model && is_name && name != written && self.foreign_syntax_help().is_none())
            .then_some((span, name))
    }

    fn unreadable(&self, keyword: &str) -> Diagnostic {
        let line = self.recovery.text[self.start..self.part.to].lines().next().unwrap_or("");
        let span = self.recovery.span(self.start, self.start + line.trim_end().len());
        Diagnostic::error("AIC0001", format!("invalid `{keyword}` syntax")).at(span, "here")
    }

    fn mismatch(&self, expected: &str) -> Diagnostic {
        let actual = match self.found {
            "" => "the end of the line".to_owned(),
            found => format!("`{found}`"),
        };
        Diagnostic::error("AIC0001", format!("expected {expected}, found {actual}"))
            .at(self.span(), format!("expected {expected}"))
    }

    /// Returns the span of the unexpected token, or of the last character if the line ends early.
    fn span(&self) -> Span {
        if !self.found.is_empty() {
            return self.recovery.span(self.start, self.start + self.found.len());
        }
        let last = self.before().trim_end().char_indices().next_back().map_or(0, |(at, _)| at);
        self.recovery.span(self.part.from + last, self.at.max(self.part.from + 1))
    }

    fn expected(&self, error: &Error<Rule>) -> String {
        let expected = expectations(error);
        if expected != LINE_END {
            return expected;
        }
        match open_bracket(self.before()) {
            Some(closer) => format!("`{closer}`"),
            None if self.part.parent.is_some() && !self.found.is_empty() => {
                format!("`,` or {LINE_END}")
            }
            None => expected,
        }
    }

    fn help(&self) -> &'static str {
        let form = || self.form().map(|(_, form)| form);
        let help = self
            .symbol_help()
            .or_else(|| self.foreign_syntax_help())
            .or_else(|| self.incomplete_help())
            .or_else(form)
            .or_else(|| self.separator_help());
        help.unwrap_or(if self.found.starts_with('=') {
            "write declarations without `=`: `rack row { … }`"
        } else {
            "write one of `key = value`, `kind name { … }`, `kind : type { … }`, `let`, `if`, \
            `for`, `assert` or `..record`"
        })
    }

    fn symbol_help(&self) -> Option<&'static str> {
        if self.found.starts_with(';') {
            Some("end the item with a newline instead of a semicolon")
        } else if self.found.starts_with('=') && self.before().trim_end().ends_with('=') {
            Some("use `=` to set a field and `==` to compare values")
        } else if self.found.starts_with("///") {
            Some("use `//` here; a `///` comment must precede the item that it documents")
        } else {
            None
        }
    }

    /// Returns help for syntax borrowed from Terraform, YAML or Python.
    fn foreign_syntax_help(&self) -> Option<&'static str> {
        let (before, found) = (self.before().trim(), self.found);
        let after = self.recovery.text.get(self.start + found.len()..).unwrap_or("").trim_start();
        let choice = "write a conditional value as `if big then 8 else 4`";
        let line = self
            .piece()
            .lines()
            .map(str::trim)
            .find(|line| !line.is_empty() && !line.starts_with("//"))?;
        Some(match (first_token(line), found) {
            (_, "True" | "False") => "write `true` and `false` in lowercase",
            (_, "None") => "omit the field",
            (_, "?" | "if") if before.contains('=') => choice,
            (_, "{") if before.contains("= if ") => choice,
            (_, "#") => "start comments with `//`",
            (_, "*]") => "remove `[*]`; an array without an index selects all elements",
            ("import" | "from" | "include", _) => FORMS[0].1,
            ("resource", _) => "start a declaration with its kind and name: `pool training { … }`",
            ("def", _) => FORMS[3].1,
            ("{", _) => "move `{` to the end of the previous line",
            _ if before.ends_with(" f") && found.starts_with('"') => {
                "remove the `f`; every string can contain `{name}`"
            }
            _ if line.contains("= (") && line.contains("\", ") => {
                "write a list in brackets: `[\"a\", \"b\"]`"
            }
            ("-", _) => "write a list as `args = [\"a\", \"b\"]`",
            _ if before.ends_with("\":") => {
                "use `=` between a key and its value: `{ \"KEY\" = \"value\" }`"
            }
            (_, "") if before.ends_with(':') && !before.contains(' ') => {
                "write a list as `args = […]` or a block as `gpu { … }`"
            }
            _ if found.starts_with(|c: char| c.is_ascii_uppercase())
                && after.starts_with(['=', ':']) =>
            {
                "use `=` between a key and its value: `env { NCCL_DEBUG = \"INFO\" }`"
            }
            _ => return None,
        })
    }

    fn has_open_string(&self) -> bool {
        let text = self.recovery.text;
        let line = &text[lines::start(text, self.at)..lines::end(text, self.at)];
        line.replace("\\\\", "").replace("\\\"", "").matches('"').count() % 2 == 1
    }

    /// The help for a second value or field, directly after a complete one.
    fn separator_help(&self) -> Option<&'static str> {
        let starts_item = self.found.starts_with(|c| is_unicode_word_char(c) || c == '"');
        let after = self.recovery.text.get(self.start + self.found.len()..)?.trim_start();
        let is_next = open_bracket(self.before()).is_some() || after.starts_with(['=', '{']);
        (starts_item && is_next && self.before().contains('=')).then_some("add `,` before it")
    }

    fn incomplete_help(&self) -> Option<&'static str> {
        if self.piece().trim_end().ends_with('=') {
            Some("add a value after `=`")
        } else if self.has_open_string() {
            Some("add the closing `\"`")
        } else if unbalanced(self.piece()) {
            Some("add the missing closing bracket")
        } else {
            None
        }
    }
}

fn offset(error: &Error<Rule>) -> usize {
    let (InputLocation::Pos(offset) | InputLocation::Span((offset, _))) = error.location;
    offset
}

fn unknown_escape(escape: &str, span: Span) -> Diagnostic {
    Diagnostic::error("AIC0004", format!("unknown escape sequence `{escape}`"))
        .at(span, "here")
        .help("use `\\\"`, `\\n`, `\\t` or `\\u{hex}`, or write `\\\\` for a literal backslash")
}

/// Returns the first word, string or symbol, for quoting in a message.
fn first_token(text: &str) -> &str {
    &text[..text.len().min(token_end(text).unwrap_or(text.len()))]
}

fn token_end(text: &str) -> Option<usize> {
    match text.chars().next() {
        Some(first) if is_unicode_word_char(first) => {
            text.find(|c| !is_unicode_word_char(c) && c != '.')
        }
        Some('"') => text[1..].find(['"', '\n']).map(|end| end + 2).filter(|end| *end < 24),
        Some(',' | '}' | ']' | ')') => Some(1),
        _ => text.find(|c: char| c.is_whitespace() || is_unicode_word_char(c) || c == '"'),
    }
}

fn is_unicode_word_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// Describes the tokens that pest expected.
fn expectations(error: &Error<Rule>) -> String {
    let ErrorVariant::ParsingError { positives, .. } = &error.variant else {
        return "a less deeply nested expression".into();
    };
    let labels = distinct(positives.iter().filter_map(describe_rule));
    // If only operators or postfixes could follow, it is clearer to expect the end of the item.
    if labels.is_empty() { LINE_END.to_owned() } else { names::list_of(&labels, "or") }
}

fn distinct(labels: impl Iterator<Item = &'static str>) -> Vec<String> {
    let mut out = Vec::new();
    for label in labels.map(str::to_owned) {
        if !out.contains(&label) {
            out.push(label);
        }
    }
    out
}

fn describe_rule(rule: &Rule) -> Option<&'static str> {
    Some(match rule {
        Rule::expr
        | Rule::operand
        | Rule::primary
        | Rule::literal
        | Rule::prefix
        | Rule::not
        | Rule::neg
        | Rule::list
        | Rule::record => "a value",
        Rule::choose
        | Rule::boolean
        | Rule::string
        | Rule::text
        | Rule::int
        | Rule::float
        | Rule::quantity
        | Rule::ratio => "a value",
        Rule::ip4 | Rule::ip6 | Rule::element => "a value",
        Rule::name | Rule::label | Rule::key | Rule::identifier | Rule::module | Rule::arg => {
            "a name"
        }
        Rule::type_ | Rule::type_name | Rule::choice => "a type (such as `Int` or `a | b`)",
        Rule::body => "`{`",
        Rule::close => "`,` or `}`",
        Rule::block_type => "`: type`",
        Rule::count => "`[count]`",
        Rule::value => "`=`",
        Rule::block => "`{`",
        Rule::item | Rule::member | Rule::spread => "a field, a declaration or `}`",
        Rule::ends | Rule::path => "a device",
        Rule::escape | Rule::chunk | Rule::text_chunk | Rule::brace | Rule::hole => {
            "the end of the string"
        }
        Rule::kw_then => "`then`",
        Rule::kw_else => "`else`",
        Rule::kw_in => "`in`",
        Rule::code => "a rule code such as AIC0401",
        Rule::EOI | Rule::nl => LINE_END,
        _ => return None,
    })
}
