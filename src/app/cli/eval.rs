//! `aic eval`: prints the value of an expression, such as `training.gpus`, in a design and its
//! plan. The expression is an argument, a line of standard input, or typed at a prompt.

use std::io::Write as _;
use std::io::{BufRead as _, IsTerminal as _, Read as _};
use std::path::{Path, PathBuf};

use clap::Args;
use rustyline::completion::Completer;
use rustyline::error::ReadlineError;
use rustyline::history::FileHistory;
use rustyline::{Context, Editor, Helper, Highlighter, Hinter, Validator};

use super::options::{options, single_target};
use super::{CompileArgs, render};
use crate::generate::Compilation;
use crate::generate::project::Target;
use crate::language::lang::choices::CURSOR;
use crate::language::syntax::is_word_char;
use crate::support::base::limits::Kind;
use crate::support::base::{Diagnostic, Severity};

#[derive(Args)]
pub struct Arguments {
    /// Expression to evaluate, such as `training.gpus` or `compute.bisection` [default: read one
    /// expression per line from standard input]
    expression: Option<String>,
    /// Entry file of the design [default: cluster.aic]
    #[arg(long, value_name = "FILE")]
    design: Option<PathBuf>,
    #[command(flatten)]
    common: CompileArgs,
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let target = single_target(arguments.design.as_deref())?;
    match &arguments.expression {
        Some(expression) => evaluate(&target, &arguments.common, expression),
        None if std::io::stdin().is_terminal() => run_repl(&target, &arguments.common),
        None => eval_stdin(&target, &arguments.common),
    }
}

/// Evaluates each line of standard input and returns the highest exit code.
fn eval_stdin(target: &Target, common: &CompileArgs) -> Result<i32, String> {
    let mut code = 0;
    // Each answer precedes the reading of the next line, so that a program can converse.
    loop {
        let mut line = String::new();
        let read = std::io::stdin().lock().take(Kind::Design.bytes() + 1).read_line(&mut line);
        match read.map_err(|error| format!("cannot read standard input: {error}"))? as u64 {
            0 => break,
            length if length > Kind::Design.bytes() => {
                return Err(format!("a line of standard input {}", Kind::Design.refusal()));
            }
            _ => {}
        }

        if !line.trim().is_empty() {
            code = code.max(evaluate(target, common, line.trim())?);
        }
    }
    Ok(code)
}

type Terminal<'a> = Editor<Completion<'a>, FileHistory>;

/// Runs an interactive prompt with persistent history and tab completion.
fn run_repl(target: &Target, common: &CompileArgs) -> Result<i32, String> {
    let mut editor: Terminal = Editor::new().map_err(terminal_error)?;
    editor.set_helper(Some(Completion { target, common }));
    let history = std::env::home_dir().map(|home| home.join(".local/state/aic/history"));
    if let Some(history) = &history {
        // The history file does not exist on the first run.
        let _ = editor.load_history(history);
    }
    eval_loop(&mut editor, target, common)?;
    if let Some(history) = &history {
        save_history(&mut editor, history).map_err(|e| format!("{}: {e}", history.display()))?;
    }
    Ok(0)
}

/// Evaluates input lines until Ctrl-C or Ctrl-D.
fn eval_loop(editor: &mut Terminal, target: &Target, common: &CompileArgs) -> Result<(), String> {
    while let Some(line) = read_line(editor, &target.entry)? {
        if !line.trim().is_empty() {
            editor.add_history_entry(line.trim()).map_err(terminal_error)?;
            evaluate(target, common, line.trim())?;
        }
    }
    Ok(())
}

fn terminal_error(error: ReadlineError) -> String {
    format!("cannot read the terminal: {error}")
}

/// Reads the next line. Returns `None` on Ctrl-C or Ctrl-D.
fn read_line(editor: &mut Terminal, entry: &str) -> Result<Option<String>, String> {
    match editor.readline(&format!("{entry}> ")) {
        Ok(line) => Ok(Some(line)),
        Err(ReadlineError::Eof | ReadlineError::Interrupted) => Ok(None),
        Err(error) => Err(terminal_error(error)),
    }
}

fn save_history(editor: &mut Terminal, history: &Path) -> Result<(), ReadlineError> {
    history.parent().map_or(Ok(()), std::fs::create_dir_all)?;
    editor.save_history(history)
}

/// Provides tab completion by asking the compiler which names are valid at the cursor.
#[derive(Helper, Highlighter, Hinter, Validator)]
struct Completion<'a> {
    target: &'a Target,
    common: &'a CompileArgs,
}

impl Completer for Completion<'_> {
    type Candidate = String;

    fn complete(
        &self,
        line: &str,
        at: usize,
        _: &Context,
    ) -> rustyline::Result<(usize, Vec<String>)> {
        let start = word_start(&line[..at]);
        Ok((start, self.candidates(&line[..start], &line[start..at])))
    }
}

impl Completion<'_> {
    /// Returns the completions that can follow `before` and start with `prefix`.
    fn candidates(&self, before: &str, prefix: &str) -> Vec<String> {
        let Ok(mut options) = options(self.target, self.common) else { return Vec::new() };
        options.ask.push(expression_at_cursor(before));
        let choices =
            crate::generate::choices(&self.target.disk, &self.target.entry, options, None);
        let words = choices.into_iter().map(|choice| choice.word);
        words.filter(|word| word.starts_with(prefix)).collect()
    }
}

/// Returns the offset of the last word in `text`.
fn word_start(text: &str) -> usize {
    text.trim_end_matches(is_word_char).len()
}

/// Appends a cursor marker and closes open brackets, so that `text` parses as an expression.
fn expression_at_cursor(text: &str) -> String {
    let open = text.matches(['(', '[']).count().saturating_sub(text.matches([')', ']']).count());
    let bracket = if text.rfind('[') > text.rfind('(') { "]" } else { ")" };
    format!("{text}{CURSOR}{}", bracket.repeat(open))
}

fn evaluate(target: &Target, common: &CompileArgs, expression: &str) -> Result<i32, String> {
    let mut options = options(target, common)?;
    options.ask.push(expression.to_owned());
    let compilation = super::options::compile_with(&target.disk, target, common, options, false)?;
    let Some(Some(answer)) = compilation.answers.first() else {
        print_diagnostics(&relevant_errors(&compilation), &compilation);
        return Ok(1);
    };

    // An expression can have a value despite a diagnostic.
    let all = compilation.diagnostics.iter();
    let found = Vec::from_iter(all.filter(|diagnostic| is_in_expression(diagnostic, &compilation)));
    print_diagnostics(&found, &compilation);
    if found.iter().any(|diagnostic| diagnostic.severity == Severity::Error) {
        return Ok(1);
    }
    super::print_line(answer)
}

fn print_diagnostics(found: &[&Diagnostic], c: &Compilation) {
    let color = std::io::stderr().is_terminal();
    for diagnostic in found {
        _ = write!(std::io::stderr(), "{}", render::human(diagnostic, &c.sources, color, true));
    }
}

/// Returns the errors in the expression. If there are none, returns the design errors that
/// prevented evaluation. Other design errors are left to `aic check`.
fn relevant_errors(c: &Compilation) -> Vec<&Diagnostic> {
    let errors: Vec<&Diagnostic> =
        c.diagnostics.iter().filter(|d| d.severity == Severity::Error).collect();
    let in_expression: Vec<&Diagnostic> =
        errors.iter().copied().filter(|d| is_in_expression(d, c)).collect();
    if in_expression.is_empty() { errors } else { in_expression }
}

fn is_in_expression(diagnostic: &Diagnostic, c: &Compilation) -> bool {
    diagnostic.span().is_some_and(|span| {
        c.sources.get(span.file).name == crate::language::lang::EXPRESSION_SOURCE
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn word_start_handles_multibyte_characters() {
        assert_eq!(word_start("a + “ra"), "a + “".len());
        assert_eq!(word_start("ra"), 0);
    }
}
