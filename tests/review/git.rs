//! Git workflow tests: diff, impact gate, rollout, provenance, project tests, drift and pull
//! request comments.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::common::edited;
use serde_json::{Value, json};

fn aic(dir: &Path, arguments: &[&str]) -> (i32, String, String) {
    let out =
        Command::new(env!("CARGO_BIN_EXE_aic")).current_dir(dir).args(arguments).output().unwrap();
    (
        out.status.code().unwrap(),
        String::from_utf8(out.stdout).unwrap(),
        String::from_utf8(out.stderr).unwrap(),
    )
}

/// A Git repository with the `aic new` starter design in a subdirectory.
struct Project {
    folder: tempfile::TempDir,
}

impl Project {
    fn new() -> Self {
        let project = Self { folder: tempfile::tempdir().unwrap() };
        project.git(&["init", "--quiet", "--initial-branch=main"]);
        assert_eq!(aic(project.folder.path(), &["new", "lab"]).0, 0);
        project.commit("one");
        project
    }

    fn lab(&self) -> PathBuf {
        self.folder.path().join("lab")
    }

    /// Runs `git` with a fixed identity and without user or system configuration.
    fn git(&self, arguments: &[&str]) {
        let who =
            ["GIT_AUTHOR_NAME", "GIT_AUTHOR_EMAIL", "GIT_COMMITTER_NAME", "GIT_COMMITTER_EMAIL"]
                .map(|name| (name, "a@example.com"));
        let settings = [("GIT_CONFIG_GLOBAL", "/dev/null"), ("GIT_CONFIG_NOSYSTEM", "1")];
        let done = Command::new("git")
            .arg("-C")
            .arg(self.folder.path())
            .args(arguments)
            .envs(who)
            .envs(settings)
            .status();
        assert!(done.unwrap().success(), "git {arguments:?}");
    }

    fn commit(&self, message: &str) {
        self.git(&["add", "--all"]);
        self.git(&["commit", "--quiet", "--message", message]);
    }

    fn edit(&self, old: &str, new: &str) {
        let file = self.lab().join("cluster.aic");
        std::fs::write(&file, edited(&std::fs::read_to_string(&file).unwrap(), old, new)).unwrap();
    }
}

#[test]
fn diff_base_uses_merge_base() {
    let project = Project::new();
    let lab = project.lab();
    assert_eq!(aic(&lab, &["diff"]).1.trim(), "no difference");
    project.git(&["checkout", "--quiet", "-b", "smaller"]);
    project.edit("gpus = 8 }", "gpus = 7 }");
    project.commit("two");
    // Meanwhile, `main` gets an unrelated commit.
    project.git(&["checkout", "--quiet", "main"]);
    project.edit("\"1.36\"", "\"1.35\"");
    project.commit("three");
    project.git(&["checkout", "--quiet", "smaller"]);
    let (code, out, _) = aic(&lab, &["diff", "--base", "main"]);
    assert_eq!(code, 0);
    assert!(
        out.contains("queue everyone: GPUs  8 → 7  (-1)") && !out.contains("Kubernetes"),
        "{out}"
    );
    // Two revisions, without the working copy.
    assert!(aic(&lab, &["diff", "main", "smaller"]).1.contains("Kubernetes"));
    let (code, _, error) = aic(&lab, &["diff", "nowhere"]);
    assert!(code == 2 && error.contains("revision `nowhere`"), "{error}");
}

#[test]
fn diff_fails_on_rebuild_unless_allowed() {
    let project = Project::new();
    let lab = project.lab();
    project.edit("10.244.0.0/16", "10.245.0.0/16");
    let (code, out, error) = aic(&lab, &["diff", "--format", "json"]);
    assert_eq!(code, 1);
    assert!(error.contains("cluster.aic: rebuild:ClusterConfiguration"), "{error}");
    let value: Value = serde_json::from_str(&out).unwrap();
    let schema: Value = serde_json::from_str(include_str!("../../docs/diff.schema.json")).unwrap();
    let errors = aic::internal::openapi::refused(&schema, &value);
    assert!(errors.is_empty(), "{errors:#?}");
    assert_eq!(value["impact"], "rebuild");
    assert_eq!(aic(&lab, &["diff", "--allow", "rebuild"]).0, 0);
    let page = lab.join("diff.html");
    assert_eq!(aic(&lab, &["diff", "--allow", "rebuild", "--html", "diff.html"]).0, 0);
    assert!(std::fs::read_to_string(page).unwrap().contains("podSubnet"));
}

#[test]
fn diff_counts_new_warnings() {
    let project = Project::new();
    project.edit("queue everyone", "let spare = 1\nqueue everyone");
    let (code, _, errors) = aic(&project.lab(), &["diff"]);
    assert!(code == 0 && errors.contains("cluster.aic has 1 new warning;"), "{errors}");
    project.commit("two");
    assert_eq!(aic(&project.lab(), &["diff"]).2, "");
}

#[test]
fn rollout_limits_workload_disruption() {
    let folder = tempfile::tempdir().unwrap();
    let design = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/atlas");
    for name in ["cluster.aic", "hardware.aic"] {
        std::fs::copy(design.join(name), folder.path().join(name)).unwrap();
    }
    let text = std::fs::read_to_string(design.join("cluster.aic")).unwrap();
    std::fs::write(
        folder.path().join("cluster.aic"),
        edited(&edited(&text, "count = 16 }", "count = 32 }"), "llama:2026.11", "llama:2026.12"),
    )
    .unwrap();
    let old = design.join("cluster.aic");
    let (code, out, _) = aic(folder.path(), &["rollout", old.to_str().unwrap(), "cluster.aic"]);
    assert_eq!(code, 0);
    insta::assert_snapshot!(out.split_once('\n').unwrap().1);
}

#[test]
fn build_check_detects_stale_bundle() {
    let project = Project::new();
    let lab = project.lab();
    assert_eq!(aic(&lab, &["build"]).0, 0);
    assert_eq!(aic(&lab, &["build", "--check"]).0, 0);
    project.edit("gpus = 8 }", "gpus = 7 }");
    let (code, out, _) = aic(&lab, &["build", "--check"]);
    assert_eq!(code, 1);
    assert!(out.contains("out of date") && out.contains("8 → 7"), "{out}");
    // Simulate merge conflict markers in the bundle.
    for file in [".aic-files", "plan.json", "kubernetes/scheduling/queues.yaml"] {
        let path = lab.join("build").join(file);
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, format!("<<<<<<< HEAD\n{text}=======\n{text}>>>>>>> other\n"))
            .unwrap();
    }
    assert_eq!(aic(&lab, &["build"]).0, 0);
    assert_eq!(aic(&lab, &["build", "--check"]).0, 0);
    // A manually edited file makes the bundle stale.
    let readme = lab.join("build/README.md");
    std::fs::write(&readme, "mine\n").unwrap();
    assert_eq!(aic(&lab, &["build", "--check"]).0, 1);
}

#[test]
fn why_and_trace_link_fields_to_source() {
    let atlas = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/atlas");
    let run = |arguments: &[&str]| {
        let (code, out, error) = aic(&atlas, arguments);
        format!("$ aic {}\n{}{error}[{code}]\n", arguments.join(" "), out)
    };
    let answers = [
        run(&["why", "Deployment/chat.spec.replicas"]),
        run(&["why", "hosts/training/kubelet.yaml#reservedSystemCPUs"]),
        run(&["why", "JobSet/llama.spec.replicatedJobs[worker].template.spec.completions"]),
        run(&["why", "Deployment/chatt"]),
        run(&["trace", "pool.training"]),
        run(&["trace", "compute"]),
        run(&["trace", "queue.researh"]),
    ];
    insta::assert_snapshot!(answers.join("\n"));
}

#[test]
fn why_lists_variable_definitions() {
    let project = Project::new();
    let lab = project.lab();
    let text = std::fs::read_to_string(lab.join("cluster.aic")).unwrap();
    std::fs::write(
        lab.join("images.aic"),
        "let registry = \"registry.example.com\"\nlet jupyter = \"{registry}/jupyter:2026.11\"\n",
    )
    .unwrap();
    let text = edited(&text, "\"quay.io/jupyter/pytorch-notebook:cuda12-2026-07-20\"", "jupyter");
    std::fs::write(lab.join("cluster.aic"), format!("use images.{{jupyter}}\n{text}")).unwrap();
    let (_, out, _) =
        aic(&lab, &["why", "Deployment/notebook.spec.template.spec.containers[notebook].image"]);
    let files: Vec<&str> = out
        .lines()
        .skip(1)
        .map(|line| line.split_whitespace().next().unwrap().split(':').next().unwrap())
        .collect();
    assert_eq!(files, ["cluster.aic", "images.aic", "images.aic"], "{out}");
}

#[test]
fn test_command_runs_project_tests() {
    let project = Project::new();
    let lab = project.lab();
    let tests = lab.join("tests");
    std::fs::create_dir(&tests).unwrap();
    std::fs::write(
        tests.join("heavy.aic"),
        "cluster c { kubernetes = \"1.36\", distribution = k3s }\nlet unread = 4 //~ AIC0107\n\
        let other = 5\n",
    )
    .unwrap();
    let table = "[[case]]\nname = \"as it is\"\nassert = [\"gpus.gpus == 8\", \"gpus.gpus == 9\"]\n\
        snapshot = true\n";
    std::fs::write(tests.join("sizes.toml"), table).unwrap();
    let (code, out, _) = aic(&lab, &["test", "--junit", "results.xml"]);
    assert_eq!(code, 1);
    assert!(
        out.contains("line 3: AIC0107")
            && !out.contains("line 2")
            && out.contains("gpus.gpus == 9 is false")
            && out.contains("no snapshot"),
        "{out}"
    );
    assert!(
        std::fs::read_to_string(lab.join("results.xml"))
            .unwrap()
            .contains("tests=\"2\" failures=\"2\"")
    );
    std::fs::write(
        tests.join("heavy.aic"),
        "cluster c { kubernetes = \"1.36\", distribution = k3s }\n",
    )
    .unwrap();
    std::fs::write(tests.join("sizes.toml"), table.replace(", \"gpus.gpus == 9\"", "")).unwrap();
    assert_eq!(aic(&lab, &["test", "--accept"]).0, 0);
    assert_eq!(aic(&lab, &["test"]).0, 0);
    project.edit("gpus = 8 }", "gpus = 7 }");
    let (code, out, _) = aic(&lab, &["test", "sizes"]);
    assert_eq!(code, 1);
    assert!(out.contains("8 → 7") && out.contains("1 test, 1 failed"), "{out}");
}

#[test]
fn only_drift_is_shown_of_a_cluster() {
    let project = Project::new();
    let lab = project.lab();
    assert_eq!(aic(&lab, &["build"]).0, 0);
    let mut objects: Vec<Value> = Vec::new();
    for file in ["scheduling/queues.yaml", "workloads/notebook/deployment.yaml"] {
        let text = std::fs::read_to_string(lab.join("build/kubernetes").join(file)).unwrap();
        objects.extend(serde_saphyr::from_multiple::<Value>(&text).unwrap());
    }
    // A kind that is entirely absent from the dump is not reported as drift.
    objects.retain(|object| object["kind"] != "ServiceAccount");
    let dump = |objects: &[Value]| {
        std::fs::write(
            lab.join("dump.json"),
            json!({ "kind": "List", "items": objects }).to_string(),
        )
        .unwrap();
        let (code, out, error) = aic(&lab, &["diff", "--live", "dump.json"]);
        (code, out + &error)
    };
    // Add fields that the API server and controllers set.
    for object in &mut objects {
        object["metadata"]["uid"] = "1".into();
        object["status"] = json!({ "observedGeneration": 1 });
        if object["kind"] == "Deployment" {
            object["spec"]["revisionHistoryLimit"] = 10.into();
            object["spec"]["template"]["spec"]["containers"][0]["terminationMessagePath"] =
                "/dev/termination-log".into();
        }
    }
    let (code, out) = dump(&objects);
    assert_eq!(code, 0, "{out}");
    assert!(out.starts_with(&aic::internal::compare::live::text(&[])), "{out}");
    // Simulate changes by users and controllers.
    let managed = |manager: &str, fields: Value| {
        json!({
            "manager": manager, "operation": "Update", "time": "2026-12-01T08:00:00Z",
            "fieldsV1": fields
        })
    };
    for object in &mut objects {
        if object["kind"] == "Deployment" {
            object["spec"]["replicas"] = 5.into();
            object["spec"]["paused"] = true.into();
            object["spec"]["template"]["spec"]["containers"][0]["image"] =
                "registry.example.com/mine:1".into();
            object["metadata"]["managedFields"] = json!([
                managed("kube-controller-manager", json!({ "f:spec": { "f:replicas": {} } })),
                managed(
                    "kubectl-edit",
                    json!({
                        "f:spec": {
                            "f:paused": {},
                            "f:template": {
                                "f:spec": {
                                    "f:containers": {
                                        "k:{\"name\":\"notebook\"}": { "f:image": {} }
                                    }
                                }
                            }
                        }
                    })
                ),
            ]);
        }
    }
    objects.retain(|object| object["kind"] != "LocalQueue");
    objects.push(json!({
        "kind": "ClusterQueue", "metadata": {
            "name": "old", "labels": { "app.kubernetes.io/managed-by": "aic" }
        }
    }));
    let (code, out) = dump(&objects);
    assert_eq!(code, 1);
    insta::assert_snapshot!(out);
}

/// Starts a mock GitHub or GitLab API that stores comments and records requests.
pub fn mock_forge(requests: usize) -> (String, std::thread::JoinHandle<Vec<(String, Value)>>) {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let server = std::thread::spawn(move || {
        let mut comments = vec![json!({ "id": 1, "body": "Looks good." })];
        let mut seen = Vec::new();
        for _ in 0..requests {
            let (stream, _) = listener.accept().unwrap();
            let mut reader = BufReader::new(stream);
            let (mut first, mut length) = (String::new(), 0);
            reader.read_line(&mut first).unwrap();
            loop {
                let mut line = String::new();
                reader.read_line(&mut line).unwrap();
                if let Some(n) = line.to_lowercase().strip_prefix("content-length:") {
                    length = n.trim().parse().unwrap();
                }
                if line.trim().is_empty() {
                    break;
                }
            }
            let mut body = vec![0; length];
            reader.read_exact(&mut body).unwrap();
            let body: Value = serde_json::from_slice(&body).unwrap_or_default();
            let answer = if first.starts_with("GET") { json!(comments) } else { json!({}) };
            if first.starts_with("POST") {
                comments.push(json!({ "id": 7, "body": body["body"] }));
            }
            seen.push((first.split(" HTTP").next().unwrap().to_owned(), body));
            let text = answer.to_string();
            write!(
                reader.get_mut(),
                "HTTP/1.1 200 OK\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{text}",
                text.len()
            )
            .unwrap();
        }
        seen
    });
    (address, server)
}

#[test]
#[ignore = "needs curl and jq"]
fn review_comment_is_posted_then_updated() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let project = Project::new();
    project.edit("gpus = 8 }", "gpus = 7 }");
    let (_, text, _) = aic(&project.lab(), &["diff", "--markdown"]);
    let file = project.folder.path().join("aic-diff.md");
    std::fs::write(&file, &text).unwrap();
    for (variables, list, change) in [
        (
            vec![("GITHUB_REPOSITORY", "o/r"), ("PULL_REQUEST", "3"), ("GITHUB_TOKEN", "t")],
            "/repos/o/r/issues/3/comments",
            "PATCH /repos/o/r/issues/comments/7",
        ),
        (
            vec![
                ("CI_MERGE_REQUEST_PROJECT_ID", "5"),
                ("CI_MERGE_REQUEST_IID", "3"),
                ("GITLAB_TOKEN", "t"),
            ],
            "/projects/5/merge_requests/3/notes",
            "PUT /projects/5/merge_requests/3/notes/7",
        ),
    ] {
        let (address, server) = mock_forge(4);
        for _ in 0..2 {
            let mut command = Command::new("sh");
            command
                .arg(root.join("integrations/comment"))
                .arg(&file)
                .env_remove("GITHUB_REPOSITORY")
                .env_remove("CI_API_V4_URL");
            command
                .envs(variables.iter().copied())
                .env("GITHUB_API_URL", &address)
                .env("CI_API_V4_URL", &address)
                .envs([("CI_PROJECT_ID", "9"), ("CI_COMMIT_SHA", "abc123"), ("COMMIT", "abc123")])
                .env_remove("CI_MERGE_REQUEST_SOURCE_BRANCH_SHA")
                .env("no_proxy", "127.0.0.1");
            let out = command.output().unwrap();
            assert!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
        }
        let seen = server.join().unwrap();
        let requests: Vec<&str> = seen.iter().map(|(request, _)| request.as_str()).collect();
        let get = format!("GET {list}?per_page=100&page=1");
        assert_eq!(requests, [&get, &format!("POST {list}"), &get, change]);
        assert_eq!(seen[1].1["body"], format!("{text}\nReviewed commit: abc123\n"));
    }
}

#[test]
#[ignore = "slow"]
fn a_pull_request_is_reviewed() {
    let project = Project::new();
    let lab = project.lab();
    project.git(&["checkout", "--quiet", "-b", "change"]);
    assert_eq!(aic(&lab, &["build"]).0, 0);
    project.edit("gpus = 8 }", "gpus = 7 }");
    project.commit("two");
    let program = Path::new(env!("CARGO_BIN_EXE_aic")).parent().unwrap();
    let path = format!("{}:{}", program.display(), std::env::var("PATH").unwrap());
    let review = || {
        let out = Command::new("sh")
            .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("integrations/review"))
            .arg("main")
            .current_dir(&lab)
            .env("PATH", &path)
            .output()
            .unwrap();
        (out.status.code().unwrap(), String::from_utf8(out.stdout).unwrap())
    };
    // The bundle was built before the edit.
    let (code, out) = review();
    assert!(code == 1 && out.contains("out of date"), "{out}");
    assert_eq!(aic(&lab, &["build"]).0, 0);
    assert_eq!(review().0, 0);
    assert!(
        std::fs::read_to_string(lab.join("aic-diff.md"))
            .unwrap()
            .starts_with("<!-- aic diff: \"lab\" -->")
    );
}
