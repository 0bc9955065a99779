//! `aic review`, the set-up that it creates, and the examples of docs/review.md.

use std::fs::{read_to_string, write};

use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::common::{aic, directory, edited, example, sample, write_files};

/// Runs a shell command with `aic` on the path and with a fixed Git identity.
pub fn sh(dir: &Path, command: &str, variables: &[(&str, String)]) -> (bool, String) {
    let program = Path::new(env!("CARGO_BIN_EXE_aic")).parent().unwrap().display();
    let out = Command::new("sh")
        .args(["-ec", command])
        .current_dir(dir)
        .env("PATH", format!("{program}:{}", std::env::var("PATH").unwrap()))
        .envs(
            ["GIT_AUTHOR_NAME", "GIT_AUTHOR_EMAIL", "GIT_COMMITTER_NAME", "GIT_COMMITTER_EMAIL"]
                .map(|name| (name, "a@example.com")),
        )
        .envs([("GIT_CONFIG_GLOBAL", "/dev/null"), ("no_proxy", "127.0.0.1")])
        .envs(variables.iter().cloned())
        .output()
        .unwrap();
    (out.status.success(), String::from_utf8([out.stdout, out.stderr].concat()).unwrap())
}

#[track_caller]
pub fn run(dir: &Path, command: &str) -> String {
    let (passed, out) = sh(dir, command, &[]);
    assert!(passed, "{command}: {out}");
    out
}

pub fn edit(file: &Path, old: &str, new: &str) {
    write(file, edited(&read_to_string(file).unwrap(), old, new)).unwrap();
}

pub const COMMIT: &str = "git init -q -b main; git add -A; git commit -qm one";

#[test]
#[ignore = "slow"]
fn the_comment_has_one_verdict_for_every_site_test_and_bundle() {
    let repository = directory(&[]);
    let project = repository.path().join("infra");
    write_files(&project, &example("environments"));
    run(
        repository.path(),
        &format!(
            "git init -q -b main; aic -C infra build; aic -C infra review --init \
                file:///aic.git; {COMMIT}"
        ),
    );
    let review = |options: &str| {
        let command = format!("aic review main --comment ../c.md --sarif ../c.sarif {options}");
        (sh(&project, &command, &[]).0, read_to_string(repository.path().join("c.md")).unwrap())
    };
    let (passed, comment) = review("");
    assert!(passed && comment.starts_with("<!-- aic diff: \"infra\" -->\n"), "{comment}");
    edit(&project.join("params/production.toml"), "= 4", "= 3");
    edit(&project.join("params/staging.toml"), "100GB", "50GB");
    run(&project, "echo 'let unread = 1' >> staging.aic");
    let (passed, comment) = review("");
    assert!(!passed);
    insta::assert_snapshot!(comment.split("|\n\n### ").next().unwrap());
    assert!(
        comment.contains("infra/staging.aic:") && comment.contains("differs from the snapshot"),
        "{comment}"
    );
    let sarif: Value =
        serde_json::from_str(&read_to_string(repository.path().join("c.sarif")).unwrap()).unwrap();
    assert!(sarif["runs"][0]["results"].to_string().contains("\"infra/staging.aic\""));
    edit(&project.join("params/staging.toml"), "= 1", "= true");
    let (_, out, _) = aic(&project, &["diff", "--format", "sarif"]);
    assert!(serde_json::from_str::<Value>(&out).is_ok());
    assert!(review("").1.contains("infra/params/staging.toml:2: error"));
    edit(&project.join("aic.toml"), "sites", "sights");
    assert!(review("").1.contains("sights"));
}

#[test]
#[ignore = "slow"]
fn the_comment_of_many_sites_fits() {
    let variables: String =
        (0..19).map(|i| format!("\"NCCL_V{i}\" = \"@{}\"\n", "x".repeat(390))).collect();
    let design = format!(
        "use std\ncluster c {{ kubernetes = \"1.36\", existing = [kubernetes] }}\nhost h : \
            cpu_1u\npool p {{ hosts = h }}\n\
        workload w : service {{ image = \"example.com/a:1\", cpu = 1, memory = 1GiB, env \
        {{\n{variables}}} }}\n"
    );
    let project = directory(&[("aic.toml", "[project]\nsites = [\"*.aic\"]\n")]);
    let write_all = |text: &str| {
        (0..6).for_each(|i| {
            write(
                project.path().join(format!("s{i}.aic")),
                text.replace("workload w", &format!("workload w{i}")),
            )
            .unwrap()
        })
    };
    write_all(&design);
    run(project.path(), COMMIT);
    write_all(&(0..19).fold(design, |text, i| text.replacen('@', &i.to_string(), 1)));
    run(project.path(), "aic review --comment c.md");
    let comment = read_to_string(project.path().join("c.md")).unwrap();
    assert!(comment.len() < 65_536 && comment.contains("(in `s5.aic`)"), "{}", comment.len());
    assert!(comment.contains("more lines; see the job log"), "{comment}");
}

/// Runs the steps and hooks of a new repository. Its archive has a stub for `aic`.
fn passes_its_own_review(template: &str, folder: &str) {
    let (repository, runner) = (directory(&[]), directory(&[("release/aic", "#!/bin/sh\n")]));
    let (root, temp) = (repository.path(), runner.path().display());
    run(root, &format!("tar -czf aic.tar.gz -C {temp} release"));
    let init = format!("aic -C {folder} review --init {}", root.join("aic.tar.gz").display());
    run(
        root,
        &format!("git init -q -b main; aic new {folder} --like {template}; {init}; {COMMIT}"),
    );
    assert_eq!(run(root, &format!("{init}; git status --short")), "");
    run(root, "git -c user.name=t -c user.email=t@example.com commit -q --allow-empty -m merge");

    let yaml = |pattern: &str| {
        serde_saphyr::from_str::<Value>(&run(root, &format!("cat {pattern}"))).unwrap()
    };
    let workflow = yaml(".github/workflows/*.yml");
    assert_eq!(workflow["permissions"]["pull-requests"], "write");
    let steps = workflow["jobs"]["review"]["steps"].as_array().unwrap();
    for step in steps.iter().filter(|step| step["run"].is_string()) {
        // No API is configured, so the comment fails.
        let variables = [
            ("RUNNER_TEMP", temp.to_string()),
            ("GITHUB_PATH", format!("{temp}/path")),
            ("GITHUB_STEP_SUMMARY", format!("{temp}/summary")),
            ("GITHUB_REPOSITORY", String::new()),
            ("GITHUB_OUTPUT", format!("{temp}/output")),
            (
                "AIC_SOURCE",
                workflow["jobs"]["review"]["env"]["AIC_SOURCE"].as_str().unwrap().into(),
            ),
        ];
        let dir = root.join(step["working-directory"].as_str().unwrap_or("."));
        let command = format!("unset GITLAB_TOKEN;  {}", step["run"].as_str().unwrap());
        let (passed, out) = sh(&dir, &command, &variables);
        assert!(
            passed && (step["name"] != "Comment" || out.contains("::warning::")),
            "{template}: {out}"
        );
    }
    assert!(read_to_string(runner.path().join("summary")).unwrap().contains("| Tests | passed |"));
    for hook in yaml(".pre-commit-config.yaml")["repos"][0]["hooks"].as_array().unwrap() {
        let file = if hook["pass_filenames"] == false {
            String::new()
        } else {
            format!("{folder}/cluster.aic")
        };
        run(root, &format!("{} {file}; git diff --exit-code", hook["entry"].as_str().unwrap()));
    }
}

#[test]
fn each_template_passes_its_generated_workflow_and_hooks() {
    let templates = ["starter", "workstations", "training", "inference", "cloud", "existing"];
    let cases =
        Vec::from_iter(templates.into_iter().flat_map(|name| [(name, "."), (name, "infra/lab")]));
    sample(cases, 12)
        .into_iter()
        .for_each(|(template, folder)| passes_its_own_review(template, folder));
}

#[test]
fn the_set_up_overwrites_nothing_and_invents_no_source() {
    let project = directory(&[(".pre-commit-config.yaml", "repos: []\n")]);
    run(project.path(), &format!("aic new .; {COMMIT}; git tag -am one v1"));
    let url = format!("file://{}", project.path().display());
    let commit = run(project.path(), "git rev-parse HEAD");

    for source in [
        &format!("{url}#v2"),
        "file:///aic.tar.gz",
        "aic",
        "missing.whl",
        "https://user:word@example.com/aic.git",
    ] {
        assert_eq!(aic(project.path(), &["review", "--init", source]).0, 2);
        assert!(!project.path().join(".github").exists());
    }
    let out = run(
        project.path(),
        "aic review --init \"file://$PWD#v1\"; cat .pre-commit-config.yaml \
            .github/workflows/aic.yml",
    );
    assert!(
        ["kept .pre-commit-config.yaml", "repos: []\nname:", commit.trim()]
            .iter()
            .all(|text| out.contains(text)),
        "{out}"
    );
}

#[test]
fn the_examples_of_the_test_guide_pass() {
    let block = |language: &str| {
        include_str!("../../docs/review.md")
            .split(&format!("```{language}\n"))
            .nth(1)
            .unwrap()
            .split("```")
            .next()
            .unwrap()
    };
    let project = directory(&[]);
    write_files(project.path(), &example("environments"));
    write_files(
        project.path(),
        &[("tests/power.aic", block("aic tests/power.aic")), ("tests/sizes.toml", block("toml"))]
            .map(|(a, b)| (a.into(), b.into()))
            .into(),
    );
    run(project.path(), &format!("aic test --accept; {COMMIT}\n{}", block("sh")));
    let saved = run(project.path(), "cat tests/snapshots/sizes/*/.aic-files");
    assert!(saved.lines().all(|path| path.starts_with("kubernetes/")), "{saved}");
    let (design, cases) =
        (project.path().join("common.aic"), project.path().join("tests/sizes.toml"));
    edit(&cases, "[\"kubernetes/scheduling\", \"kubernetes/storage\"]", "true");
    run(project.path(), &format!("aic test --accept; {COMMIT}"));
    write(&design, format!("// A comment.\n\n{}", read_to_string(&design).unwrap())).unwrap();
    run(project.path(), "aic test; aic test --accept; git diff --exit-code tests");
    edit(&cases, "name = \"", "name = \"now ");
    assert_eq!(
        run(project.path(), "aic test --accept >/dev/null; ls tests/snapshots/sizes")
            .lines()
            .count(),
        1
    );
}
