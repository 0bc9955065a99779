//! Compares diagnostics with the `//~ RULE` comments of a test design.

use super::Mismatches;
use crate::generate::Compilation;
use crate::language::lang::codes::language_code;
use crate::language::syntax::lexer::tokens;
use crate::rules;
use crate::support::base::names::nearest;

/// One expected diagnostic.
struct Mark<'a> {
    file: &'a str,
    line: usize,
    rule: String,
}

/// The rule, check or code that an expectation names, as diagnostics spell it.
pub(super) fn selector(word: &str) -> Result<String, String> {
    let is_known = |name: &String| rules::resolve(name).is_some() || language_code(name).is_some();
    let known = [word.to_uppercase(), word.to_owned()].into_iter().find(is_known);
    known.ok_or_else(|| format!("`{word}` is not a rule; run `aic explain` to list all rules"))
}

/// Returns the unexpected and the missing diagnostics.
pub(super) fn check<'a>(c: &'a Compilation, design: &str) -> Mismatches<'a> {
    let place = |file: &str, line| {
        if file == design { format!("line {line}") } else { format!("{file}:{line}") }
    };
    let (mut marks, mut failures) = (Vec::new(), Vec::new());

    let is_marked =
        |name: &str| name == design || name.starts_with("tests/") && name.ends_with(".aic");
    for (_, source) in c.sources.iter().filter(|(_, source)| is_marked(&source.name)) {
        for (line, comment) in comments(&source.text) {
            for rule in expected_rules(comment) {
                match rule {
                    Ok(rule) => marks.push(Mark { file: &source.name, line, rule }),
                    Err(reason) => {
                        failures.push(format!("{}: {reason}", place(&source.name, line)))
                    }
                }
            }
        }
    }

    let mut unexpected = Vec::new();
    for diagnostic in &c.diagnostics {
        let (file, line) = diagnostic.span().map_or((design, 0), |at| {
            (&c.sources.get(at.file).name, c.sources.position(at.file, at.start).line)
        });
        let expects = |mark: &Mark| {
            (mark.file, mark.line) == (file, line) && rules::selects(&mark.rule, diagnostic)
        };
        match marks.iter().position(expects) {
            Some(index) => drop(marks.remove(index)),
            None => {
                let (code, message) = (diagnostic.code, &diagnostic.message);
                unexpected.push((diagnostic, format!("{}: {code} {message}", place(file, line))));
            }
        }
    }

    for Mark { file, line, rule } in marks {
        failures.push(format!("{}: expected {rule}, but it was not reported", place(file, line)));
    }
    Mismatches { unexpected, others: failures }
}

/// The comments of a design with their line numbers.
fn comments(text: &str) -> Vec<(usize, &str)> {
    let mut found = Vec::new();
    for token in tokens(text).into_iter().filter(|token| token.text.contains('~')) {
        // A test can leave a string open on purpose, which then takes the rest of its line.
        if token.text.starts_with("//") || !token.text.ends_with('"') {
            let offset = token.text.as_ptr().addr() - text.as_ptr().addr();
            found.push((text[..offset].matches('\n').count() + 1, token.text));
        }
    }
    found
}

/// Whether a word is a code, or a code or a rule's name with a slip.
fn is_like_rule(word: &str) -> bool {
    let digits = word.trim_start_matches(char::is_alphabetic);
    let prefix = word[..word.len() - digits.len()].to_uppercase();
    let is_like_code = prefix.starts_with("AIC") && word.len() > 3
        || digits.len() >= 3 && nearest(&prefix, ["AIC"]).is_some();

    let names = || rules::all().map(|rule| rule.name).filter(|name| name.contains('-'));
    is_like_code || word.len() > 8 && nearest(word, names()).is_some()
}

/// The rules in a comment. Words after the first rule can also be an explanation.
fn expected_rules(comment: &str) -> Vec<Result<String, String>> {
    let mut rules = Vec::new();
    for part in comment.split("//").skip(1) {
        let Some(list) = part.trim_start_matches([' ', '\t', '/']).strip_prefix('~') else {
            continue;
        };
        // `// ~40 kW` is an ordinary comment.
        if !part.starts_with('~') && !list.trim_start().starts_with(char::is_alphabetic) {
            continue;
        }

        let mut words = list.split([' ', '\t', ',', ':']).filter(|word| !word.is_empty());
        let missing = || Err("`//~` needs a rule, such as `//~ AIC0401`".to_owned());
        rules.push(words.next().map_or_else(missing, selector));

        let mut is_explanation = false;
        for word in words {
            let is_name = word.contains('-') && word.starts_with(char::is_alphabetic);
            if is_like_rule(word) || is_name && !is_explanation {
                rules.push(selector(word));
            } else {
                is_explanation = true;
            }
        }
    }
    rules
}
