//! `aic new`.

use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};

use super::path_error;

const IGNORED: &str =
    "# `aic build` writes the bundle again. With GitOps, remove this entry.\n/build/\n";

/// Whether Git still ignores the bundle, as in a new project.
pub(super) fn ignores_bundle(root: &Path) -> bool {
    let text = crate::support::disk::read(&root.join(".gitignore")).unwrap_or_default();
    text.lines().any(|line| line == "/build/")
}

#[derive(Args)]
pub struct Arguments {
    /// Directory to create the design in.
    dir: PathBuf,
    /// Template to start from.
    #[arg(long, value_enum, default_value = "starter")]
    like: Template,
}

/// The examples that are available as templates.
#[derive(Clone, Copy, ValueEnum)]
enum Template {
    /// Racks, GPUs, a fabric, a queue and a job, for a cluster that you install yourself.
    Layer,
    /// Three servers in a rack, on kubeadm.
    Starter,
    /// Three workstations on an office switch, with k3s and a notebook.
    Workstations,
    /// Four servers on InfiniBand, with a distributed training job.
    Training,
    /// One server that serves a model.
    Inference,
    /// Two GPU instances on EKS.
    Cloud,
    /// Queues and workloads for an existing cluster.
    Existing,
    /// A lab with unequal hosts, a shared model, and students from a CSV file.
    University,
    /// A control plane, GPU and CPU pools and Ceph on four networks, sized by assertions.
    Production,
    /// GPU servers for one model, without RDMA or Ceph, sized by its load.
    Serving,
}

/// Embeds an example's files as (name, contents) pairs.
macro_rules! files {
    ($example:literal: $($name:literal),*) => {
        &[$(($name, include_str!(concat!("../../../examples/", $example, "/", $name)))),*]
    };
}

impl Template {
    /// The limits of a small cluster that the template accepts: a declaration, a rule and the
    /// reason.
    fn accepted_limits(self) -> &'static [[&'static str; 3]] {
        const SHARED: [&str; 3] =
            ["control_plane", "AIC1301", "there is no separate control plane host"];

        match self {
            Self::Starter => &[["fabric lab", "AIC0509", "the lab has one switch"]],
            Self::Workstations => {
                &[SHARED, ["control_plane", "AIC1305", "etcd has no dedicated disk"]]
            }
            Self::Training => &[
                ["fabric lan", "AIC0509", "the node network has one switch"],
                ["workload hello", "AIC1501", "this job takes seconds"],
                ["workload hello", "AIC1018", "this job tests every host"],
            ],
            Self::Inference => &[SHARED],
            Self::Layer
            | Self::Cloud
            | Self::Existing
            | Self::University
            | Self::Serving
            | Self::Production => &[],
        }
    }

    fn with_limits(self, design: &str) -> String {
        self.accepted_limits().iter().fold(
            design.to_owned(),
            |design, [declaration, code, reason]| {
                let rule = crate::rules::find(code).map_or(*code, |rule| rule.name);
                design.replacen(
                    &format!("\n{declaration} "),
                    &format!("\n@allow({rule}, \"{reason}\")\n{declaration} "),
                    1,
                )
            },
        )
    }

    fn files(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Layer => files!("layer": "cluster.aic", "README.md"),
            Self::Starter => files!("starter": "cluster.aic"),
            Self::Workstations => files!("workstations": "cluster.aic", "README.md"),
            Self::Training => files!("training": "cluster.aic", "README.md"),
            Self::Inference => files!("server": "cluster.aic", "README.md"),
            Self::Production => files!("production": "cluster.aic", "README.md"),
            Self::Serving => files!("serving": "cluster.aic", "README.md"),
            Self::Cloud => files!("cloud": "cluster.aic", "README.md"),
            Self::Existing => files!("existing": "cluster.aic", "hosts.csv", "README.md"),
            Self::University => files!("university": "cluster.aic", "students.csv", "README.md"),
        }
    }
}

/// The `aic.toml` that enforces all rules of this version, unless `dir` is already in a project.
pub(super) fn project_file(dir: &Path) -> Option<(PathBuf, String)> {
    let absolute = std::path::absolute(dir).ok()?;
    let text = concat!("[project]\naic = \">=", env!("CARGO_PKG_VERSION"), "\"\n");
    let is_in_project = absolute.ancestors().any(|parent| parent.join("aic.toml").exists());
    (!is_in_project).then(|| (dir.join("aic.toml"), text.into()))
}

/// Writes all of the new files, or leaves nothing behind.
fn create(dir: &Path, files: &[(PathBuf, String)]) -> Result<(), String> {
    let is_new = |path: &&Path| !path.as_os_str().is_empty() && !path.exists();
    let new_directories = Vec::from_iter(dir.ancestors().take_while(is_new));

    let written = std::fs::create_dir_all(dir).map_err(path_error(dir)).and_then(|()| {
        files.iter().try_for_each(|(file, text)| crate::support::disk::replace(file, text))
    });
    if written.is_err() {
        files.iter().for_each(|(file, _)| _ = std::fs::remove_file(file));
        new_directories.iter().for_each(|path| _ = std::fs::remove_dir(path));
    }
    written
}

/// Runs the command.
pub fn run(Arguments { dir, like }: &Arguments) -> Result<i32, String> {
    let files = like.files().iter().map(|(name, text)| {
        (
            dir.join(name),
            if *name == "cluster.aic" { like.with_limits(text) } else { (*text).into() },
        )
    });

    // No template uses GitOps. An existing README or list of ignored files stays.
    let mut files = Vec::from_iter(files.chain([(dir.join(".gitignore"), IGNORED.to_owned())]));
    files.retain(|(file, _)| {
        !(file.ends_with("README.md") || file.ends_with(".gitignore")) || !file.exists()
    });
    files.extend(project_file(dir));
    if let Some((file, _)) = files.iter().find(|(file, _)| file.exists()) {
        return Err(format!("{} already exists", file.display()));
    }
    create(dir, &files)?;

    let has_guide = files.iter().any(|(file, _)| file.ends_with("README.md"));
    let next = if has_guide { "follow its README.md, starting with" } else { "start with" };
    super::print_line(&format!(
        "created {}; {next}: cd {} && aic check",
        files[0].0.display(),
        dir.display()
    ))
}
