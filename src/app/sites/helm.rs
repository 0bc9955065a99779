//! Renders the releases of a bundle with the user's `helm`.
#![allow(clippy::disallowed_methods, reason = "this module runs the user's tools")]

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use clap::Args;

use crate::compare::Side;
use crate::compare::reading::charts::local_files;
use crate::compare::reading::releases::Release;
use crate::support::disk::path_error;

#[derive(Args, Default)]
pub struct Helm {
    /// Judge changed Helm releases by their rendered objects. Needs `helm`.
    #[arg(long)]
    pub render: bool,
    /// Directory with the remote charts as `NAME-VERSION.tgz`. Missing charts are downloaded into
    /// it.
    #[arg(long, value_name = "DIR", requires = "render")]
    charts: Option<PathBuf>,
}

impl Helm {
    pub fn template(&self, side: &Side, name: &str, release: &Release) -> Result<String, String> {
        let work =
            tempfile::tempdir().map_err(|error| format!("no temporary directory: {error}"))?;
        let values = work.path().join("values.yaml");
        crate::support::disk::replace(&values, &release.values)?;

        let files = local_files(side, name);
        let chart =
            if files.is_empty() { self.archive(release)? } else { work.path().join("chart") };
        for (path, text) in files {
            if path.split(['/', '\\']).any(|part| part == ".." || part.is_empty()) {
                return Err(format!("`{path}` is outside the chart"));
            }
            crate::support::disk::replace(&chart.join(path), &text)?;
        }

        let mut command = Command::new("helm");
        command
            .args(["template", "--no-hooks", "--namespace", &release.namespace, "--values"])
            .arg(values);
        command.args(side.kubernetes_version().map(|version| format!("--kube-version={version}")));
        run(command.args(["--", name]).arg(chart))
    }

    fn archive(&self, release: &Release) -> Result<PathBuf, String> {
        let Release { chart, version, repository, .. } = release;
        let directory = Path::new(".").join(
            self.charts
                .as_ref()
                .ok_or("its chart is remote; pass `--charts DIR` to download it")?,
        );
        let supplied = directory.join(format!("{chart}-{version}.tgz"));
        if supplied.is_file() {
            return Ok(supplied);
        }

        // Two repositories can have a chart with the same name and version.
        let source = format!("{}/{chart}", repository.trim_end_matches('/'));
        let chart_folder = directory.join(format!(
            "{:016x}",
            xxhash_rust::xxh3::xxh3_64(format!("{source} {version}").as_bytes())
        ));
        let downloaded = || {
            chart_folder
                .read_dir()
                .ok()?
                .flatten()
                .map(|entry| entry.path())
                .find(|path| path.extension().is_some_and(|end| end == "tgz"))
        };
        if let Some(archive) = downloaded() {
            return Ok(archive);
        }

        std::fs::create_dir_all(&chart_folder)
            .map_err(|error| path_error(&chart_folder, &error))?;
        let mut command = Command::new("helm");
        command.args(["pull", "--version", version, "--destination"]).arg(&chart_folder);
        if repository.starts_with("oci://") {
            command.args(["--", &source]);
        } else {
            command.args(["--repo", repository, "--", chart]);
        }
        run(&mut command)?;
        downloaded().ok_or_else(|| format!("`helm pull` did not download {source}"))
    }
}

/// Helm's errors can quote values, so they go to the log and not into a comment.
fn run(command: &mut Command) -> Result<String, String> {
    let output = command
        .stdin(Stdio::null())
        .output()
        .map_err(|error| format!("cannot run `helm`: {error}"))?;
    if !output.status.success() {
        _ = write!(std::io::stderr(), "{}", String::from_utf8_lossy(&output.stderr));
        return Err("`helm` failed, and the log has its message".into());
    }
    crate::support::base::text::decode(&output.stdout).map(|(text, _)| text)
}
