//! `aic review --init`: creates the files that review a project's pull requests.

use crate::generate::bundle::Part;
use std::path::{Path, PathBuf};

use serde_json::json;

use super::source::Source;
use crate::app::cli::annotations::{in_repository, repository_of};
use crate::app::cli::{CompileArgs, options, print_line, test};
use crate::generate::bundle::write;
use crate::generate::project::{self, Target};

use crate::support::base::escape::shell_word;

/// A pull request can read only the caches of the default branch, so that branch compiles `aic`.
const COMPILING_EVENTS: &str = "[pull_request, push]";

pub fn run(source: &str, common: &CompileArgs) -> Result<i32, String> {
    let sites = project::targets(None)?;
    let root = &sites[0].disk.root;
    let repository = repository_of(root)
        .ok_or("the project is not in a Git repository; run `git init` first")?;
    let directory = in_repository(root);
    if [source, &directory].iter().any(|text| text.contains("${{") || text.contains('\n')) {
        return Err(
            "a workflow cannot contain a source or directory with `${{` or a line break".into()
        );
    }
    let suffix = if directory.is_empty() { String::new() } else { format!("-{directory}") };
    let name = format!("aic{}", suffix.replace(|c: char| !c.is_alphanumeric() && c != '_', "-"));
    let (events, source) = match Source::parse(source, &repository)? {
        Source::Git(url) => (COMPILING_EVENTS, url),
        Source::Archive(file) => ("pull_request", file),
    };

    let workflow = include_str!("workflow.yml")
        .replace("@NAME@", &quoted(&name))
        .replace("@DIRECTORY@", &quoted(if directory.is_empty() { "." } else { &directory }))
        .replace("@EVENTS@", events)
        .replace("@SOURCE@", &quoted(&source));
    let mut files = vec![
        (repository.join(format!(".github/workflows/{name}.yml")), workflow),
        (
            repository.join(".github/aic-comment.sh"),
            include_str!("../../../../integrations/comment").into(),
        ),
        (
            repository.join(".github/aic-install.sh"),
            include_str!("../../../../integrations/install").into(),
        ),
        (repository.join(".pre-commit-config.yaml"), hooks(&name, &directory, &sites)),
        (root.join(".gitattributes"), attributes(&sites)),
    ];
    let mut new_tests = Vec::new();
    for site in &sites {
        let (file, text) = first_test(site, common)?;
        new_tests.extend(
            (!file.exists()).then(|| format!("{}/{FIRST_CASE}", site.site.replace('/', "-"))),
        );
        files.push((file, text));
    }
    files.iter().try_for_each(|(file, text)| create(file, text))?;

    for name in new_tests {
        test::outcomes(Some(&name), None, true, None, common)?;
        print_line(&format!("created the snapshot of test `{name}`"))?;
    }
    Ok(0)
}

/// A string for YAML and TOML.
fn quoted(text: &str) -> String {
    json!(text).to_string()
}

fn hooks(name: &str, directory: &str, sites: &[Target]) -> String {
    let has_bundle = sites.iter().any(|site| write::has_bundle(&site.out));
    let (aic, files) = match directory {
        "" => ("aic".to_owned(), String::new()),
        _ => {
            (format!("aic -C {}", shell_word(directory)), format!("^{}/", regex::escape(directory)))
        }
    };
    let hook = |id: &str, entry: &str, files: &str| {
        let [entry, files] = [entry, files].map(quoted);
        format!(
            "      - id: {name}-{id}\n        name: {entry}\n        entry: {entry}\n        \
            language: system\n        files: {files}\n"
        )
    };
    let commands = [("check", "check"), ("test", "test"), ("bundle", "build --check")];
    let whole =
        commands.iter().filter(|(id, _)| has_bundle || *id != "bundle").map(|(id, command)| {
            hook(id, &format!("{aic} {command}"), &files) + "        pass_filenames: false\n"
        });
    let format = hook("fmt", "aic fmt", &format!("{files}.*\\.aic$"));
    format!("repos:\n  - repo: local\n    hooks:\n{format}{}", whole.collect::<String>())
}

fn attributes(sites: &[Target]) -> String {
    let bundles =
        sites.iter().map(|site| site.out.strip_prefix(&site.disk.root).unwrap_or(&site.out));
    let lines = bundles.chain([Path::new("tests/snapshots")]).map(|folder| {
        let pattern = folder.to_string_lossy().replace('\\', "/").replace(' ', "[[:space:]]");
        format!("{pattern}/** linguist-generated -text\n")
    });
    let comment = "# Pull requests collapse generated files, and Git keeps their line endings.\n";
    let acceptances = "# Branches add their lines without a conflict.\naic.accept merge=union\n";
    comment.to_owned() + &lines.collect::<String>() + acceptances
}

const FIRST_CASE: &str = "bundle";

const SNAPSHOT: [&str; 6] = [
    "kubernetes",
    "hosts/*/kubelet.yaml",
    "hosts/*/patch.yaml",
    "hosts/*/kernel-cmdline",
    "network/cables.csv",
    "storage/plan.md",
];

/// A snapshot of the objects, the node settings and the plans. The checks of the review judge the
/// warnings.
fn first_test(site: &Target, common: &CompileArgs) -> Result<(PathBuf, String), String> {
    let c = options::check(&site.disk, site, common)?.compilation;
    if c.has_errors() {
        return Err(format!("{} has errors; run `aic check`, and fix them first", site.entry));
    }

    // A pattern also covers the pools that the design gets later.
    let files = crate::generate::lower::lower(&c).files;
    let mut paths = Vec::new();
    for path in SNAPSHOT {
        if Part::new(&[path.to_owned()]).must_exist(files.keys().map(String::as_str)).is_ok() {
            paths.push(quoted(path));
        }
    }

    let text = format!(
        "design = {}\n\n[[case]]\nname = \"{FIRST_CASE}\"\nsnapshot = [{}]\nexpect = \"any\"\n",
        quoted(&site.entry),
        paths.join(", ")
    );
    Ok((site.disk.root.join(format!("tests/{}.toml", site.site.replace('/', "-"))), text))
}

fn create(file: &Path, text: &str) -> Result<(), String> {
    let message = match std::fs::symlink_metadata(file) {
        Err(_) => crate::support::disk::replace(file, text)
            .map(|()| format!("created {}", in_repository(file)))?,
        Ok(_) if crate::support::disk::read(file).is_ok_and(|old| old == text) => return Ok(()),
        Ok(_) if file.ends_with(".gitattributes") || file.ends_with(".pre-commit-config.yaml") => {
            let lines = text.trim_start_matches("repos:\n");
            format!("kept {}; add these lines if it lacks them:\n{lines}", in_repository(file))
        }
        Ok(_) => format!("kept {}; delete it to create it again", in_repository(file)),
    };
    print_line(&message).map(drop)
}
