//! Runs the examples of the manual. CONTRIBUTING.md describes the kinds of code blocks. Set `PAGE`
//! to test only the pages whose path contains it.

use std::path::PathBuf;

use aic::internal::rules::levels::Levels;
use pulldown_cmark::{Event, Parser, Tag};
use regex::Regex;

use crate::common::{StringMap, example, reported, write_files};

/// The state of one page, whose blocks run in order.
struct Reader {
    directory: PathBuf,
    /// The files that the page has shown so far.
    shown: StringMap,
}

fn words(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

impl Reader {
    fn block(&mut self, kind: &[&str], text: &str) -> Result<(), String> {
        match kind {
            ["aic", "in", name] => {
                let is_excerpt =
                    example(name).values().any(|file| words(file).contains(&words(text)));
                is_excerpt.then_some(()).ok_or(format!("this is no part of examples/{name}"))
            }
            [_, file] if file.contains('.') => {
                self.shown.insert((*file).into(), text.into());
                write_files(&self.directory, &[((*file).into(), text.into())].into());
                Ok(())
            }
            ["aic", options @ ..] => self.design(options, text),
            ["console"] => {
                format!("\n{text}").split("\n$ ").skip(1).try_for_each(|step| self.command(step))
            }
            _ => Ok(()),
        }
    }

    fn design(&self, options: &[&str], text: &str) -> Result<(), String> {
        let mut files = match options.first().and_then(|word| word.strip_prefix('+')) {
            Some("") => [(
                "cluster.aic".into(),
                std::fs::read_to_string(self.directory.join("cluster.aic")).unwrap(),
            )]
            .into(),
            Some(name) => example(name),
            None => StringMap::new(),
        };
        files.extend(self.shown.clone());
        *files.entry("cluster.aic".into()).or_default() += text;
        write_files(&self.directory, &files);

        let levels = Levels::default();
        let c = aic::check(&files, "cluster.aic", Default::default(), &levels).compilation;
        if !c.has_errors() && crate::common::is_nightly() {
            crate::review::revisions::assert_same_as_revision(&files);
        }
        (c.has_errors() == options.contains(&"fails"))
            .then_some(())
            .ok_or_else(|| format!("{:?}", reported(&c)))
    }

    /// A step is a command line and its output, in which `…` stands for anything.
    fn command(&mut self, step: &str) -> Result<(), String> {
        let (line, expected) = step.split_once('\n').unwrap_or((step, ""));
        if let Some(directory) = line.strip_prefix("cd ") {
            self.directory.push(directory);
            return Ok(());
        }

        let binaries = std::path::Path::new(env!("CARGO_BIN_EXE_aic")).parent().unwrap();
        let mut shell = std::process::Command::new("sh");
        shell.args(["-c", &format!("exec 2>&1; {line}")]).current_dir(&self.directory);
        shell.env("PATH", format!("{}:{}", binaries.display(), std::env::var("PATH").unwrap()));
        shell.env_remove("GITHUB_ACTIONS").env("NO_COLOR", "1");
        for role in ["AUTHOR", "COMMITTER"] {
            shell
                .env(format!("GIT_{role}_NAME"), "test")
                .env(format!("GIT_{role}_EMAIL"), "test@example.com");
        }
        let printed =
            String::from_utf8(shell.output().map_err(|error| error.to_string())?.stdout).unwrap();

        if line.ends_with(".svg")
            && let Some((_, picture)) = line.split_once(" -o ")
            && let Ok(shown) = std::fs::read(format!("docs/{picture}"))
            && std::fs::read(self.directory.join(picture)).unwrap() != shown
        {
            return Err(format!("`{line}` draws another picture than docs/{picture}"));
        }

        let parts = Vec::from_iter(expected.split('…').map(|part| regex::escape(&words(part))));
        let is_same =
            Regex::new(&format!("^{}$", parts.join(".*"))).unwrap().is_match(&words(&printed));
        is_same.then_some(()).ok_or(format!("`{line}` prints:\n{printed}"))
    }
}

fn pages() -> impl Iterator<Item = String> {
    let folders = ["docs", "docs/reference", "docs/contributing", "changelog", "."];
    let entries = folders.into_iter().flat_map(|folder| std::fs::read_dir(folder).unwrap());
    entries
        .map(|entry| entry.unwrap().path().display().to_string())
        .filter(|page| page.ends_with(".md"))
        .chain(["tests/EVIDENCE.md".to_owned()])
}

/// The anchors of a page, as GitHub derives them from its headings.
fn anchors(page: &std::path::Path) -> Vec<String> {
    let text = std::fs::read_to_string(page).unwrap().to_lowercase();
    let headings =
        text.lines().filter(|line| line.starts_with('#')).map(|line| line.trim_matches(['#', ' ']));
    headings
        .map(|heading| {
            heading
                .replace(' ', "-")
                .replace(|c: char| !c.is_alphanumeric() && !"-_".contains(c), "")
        })
        .collect()
}

#[test]
fn links_lead_to_a_file_and_a_heading() {
    let mut known = std::collections::BTreeMap::new();
    let (mut count, mut broken) = (0, Vec::new());
    for page in pages() {
        for event in Parser::new(&std::fs::read_to_string(&page).unwrap()) {
            let Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) = event
            else {
                continue;
            };
            let (name, anchor) = dest_url.split_once('#').unwrap_or((&dest_url, ""));
            let file = if name.is_empty() {
                PathBuf::from(&page)
            } else {
                PathBuf::from(&page).with_file_name(name)
            };
            let exists = file.exists()
                && (anchor.is_empty()
                    || known
                        .entry(file.clone())
                        .or_insert_with(|| anchors(&file))
                        .iter()
                        .any(|known| known == anchor));

            count += 1;
            if !dest_url.contains(':') && !exists {
                broken.push(format!("{page}: {dest_url}"));
            }
        }
    }
    assert!(count > 500 && broken.is_empty(), "{broken:#?}");
}

#[test]
fn examples_compile_and_print_what_the_manual_shows() {
    let fence = Regex::new(r"(?ms)^ *```([^\n]*)\n(.*?)^ *```$").unwrap();
    let wanted = std::env::var("PAGE").unwrap_or_default();

    let is_tested = |page: &String| match page.as_str() {
        // `rules::pages` tests the examples of the rules.
        "docs/reference/rules.md" => false,
        // Its searches compile hundreds of designs.
        "docs/planning.md" if wanted.is_empty() => crate::common::is_whole(),
        _ => page.contains(&wanted),
    };

    let mut faults = Vec::new();
    for page in pages().filter(is_tested) {
        let (text, root) = (std::fs::read_to_string(&page).unwrap(), tempfile::tempdir().unwrap());
        let mut reader = Reader { directory: root.path().into(), shown: StringMap::new() };

        for block in fence.captures_iter(&text) {
            if let Err(fault) =
                reader.block(&Vec::from_iter(block[1].split_whitespace()), &block[2])
            {
                let line = text[..block.get(0).unwrap().start()].lines().count() + 1;
                faults.push(format!("{page}:{line}: {fault}"));
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

/// The searches of this guide are slow, so only the English page runs them.
#[test]
fn the_chinese_planning_guide_has_the_tested_examples() {
    let fence = Regex::new(r"(?ms)^```[^\n]*\n(.*?)^```$").unwrap();
    let [english, chinese] = ["docs/planning.md", "docs/planning.zh-CN.md"].map(|page| {
        let text = std::fs::read_to_string(page).unwrap();
        Vec::from_iter(fence.captures_iter(&text).map(|block| block[1].to_owned()))
    });
    assert!(!english.is_empty());
    assert_eq!(chinese, english);
}
