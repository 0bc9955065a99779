//! Reads a project at a Git revision from a temporary checkout. The working tree is not modified.
#![allow(clippy::disallowed_methods, reason = "this module runs `git` to read the repository")]

mod checkout;

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::support::base::Sources;
use crate::support::disk::Disk;
use checkout::{Checkout, Tree};

/// The files of a directory at one Git revision.
pub struct Revision {
    repository: Repository,
    /// The ID of the commit or tree.
    tree: String,
    checkout: Checkout,
    /// The project directory in the checkout.
    pub(crate) disk: Disk,
}

impl Revision {
    /// Opens the directory `root` at the revision `name`.
    ///
    /// # Errors
    /// Fails if `git` is not installed, `root` is not in a repository, or the revision is unknown.
    pub fn open(root: &Path, name: &str) -> Result<Self, String> {
        let repository = Repository::discover(root)?;
        let tree = repository.object(name, "tree")?;
        repository.at(&tree)
    }

    /// Opens `root` at the merge base of `HEAD` and `name`, which is the base of a pull request
    /// diff.
    ///
    /// # Errors
    /// Fails like [`Revision::open`], or if there is no merge base, for example in a shallow clone.
    pub fn parted_from(root: &Path, name: &str) -> Result<Self, String> {
        let repository = Repository::discover(root)?;
        let commits = [repository.object("HEAD", "commit")?, repository.object(name, "commit")?];
        let base = repository.git(&["merge-base", &commits[0], &commits[1]]);
        let base = base.map_err(|_| {
            format!("HEAD and `{name}` have no common ancestor; fetch more of the history")
        })?;
        repository.at(base.trim_end())
    }
}

impl Revision {
    /// Reads this revision's version of a file that was named on the command line. The result is
    /// empty if the file is new. A file that Git cannot track is read from disk, with a note.
    pub(crate) fn read_argument(&self, file: &Path) -> Result<String, String> {
        let resolve = |path: &Path| {
            std::fs::canonicalize(path)
                .or_else(|_| std::path::absolute(path))
                .map_err(|error| error.to_string())
        };
        let top =
            resolve(self.repository.git(&["rev-parse", "--show-toplevel"])?.trim_end().as_ref())?;
        let absolute = resolve(file)?;
        let is_ignored =
            self.repository.git(&["check-ignore", &absolute.to_string_lossy()]).is_ok();
        let tracked = if is_ignored { None } else { absolute.strip_prefix(&top).ok() };
        let Some(path) = tracked else {
            notify!(
                "note: changes to {} are not compared, because it is not in Git",
                file.display()
            );
            return crate::support::disk::read(file);
        };
        // The file can be a link that had another target in this revision.
        let directory = resolve(Path::new(".").join(file).parent().unwrap_or(file))?;
        let named = directory.join(file.file_name().unwrap_or_default());
        let path = named.strip_prefix(&top).unwrap_or(path);
        self.checkout.add(path)?;

        let repository = Disk { root: self.checkout.root().to_owned() };
        repository.read_text(&path.to_string_lossy()).unwrap_or_else(|| {
            let former = self
                .former_name(&file.to_string_lossy())
                .and_then(|former| self.disk.read_text(&former));
            former.unwrap_or_else(|| {
                notify!(
                    "note: {} is new, so the old revision uses default parameters",
                    file.display()
                );
                Ok(String::new())
            })
        })
    }

    /// The path that a project file had in this revision, if Git detects that it was renamed.
    pub(crate) fn former_name(&self, path: &str) -> Option<String> {
        let renames = self
            .repository
            .git(&[
                "diff",
                "--relative",
                "-z",
                "-M30%",
                "--diff-filter=R",
                "--name-status",
                &self.tree,
            ])
            .ok()?;
        let fields: Vec<&str> = renames.split('\0').collect();
        let (renames, _) = fields.as_chunks();
        renames.iter().find_map(|&[_, old, new]| (new == path).then(|| old.to_owned()))
    }
}

impl Sources for Revision {
    fn bytes(&self, path: &str, limit: u64) -> Option<Vec<u8>> {
        self.disk.bytes(path, limit)
    }

    fn list(&self, directory: &str) -> Vec<String> {
        self.disk.list(directory)
    }

    fn read(&self, path: &str) -> Option<String> {
        self.disk.read(path)
    }

    fn fault(&self, path: &str) -> Option<String> {
        self.disk.fault(path)
    }
}

/// Compares when two lines entered a file on the default branch, which is the deployed one. Each
/// line is given by its start. `None` if the history does not tell.
pub(crate) fn order_of_lines(
    root: &Path,
    file: &str,
    starts: [&str; 2],
) -> Option<std::cmp::Ordering> {
    let repository = Repository::discover(root).ok()?;
    let commits_before = |branch: &str, start: &str| {
        let search = format!("-S\n{start}");
        let commit = repository
            .git(&["log", "--first-parent", "-1", "-s", "--format=%H", &search, branch, "--", file])
            .ok()?;
        let count =
            repository.git(&["rev-list", "--first-parent", "--count", commit.trim()]).ok()?;
        count.trim().parse::<u64>().ok()
    };

    for branch in ["origin/HEAD", "origin/main", "origin/master", "main", "master", "HEAD"] {
        let [first, second] = starts.map(|start| commits_before(branch, start).unwrap_or(u64::MAX));
        if first != second {
            return Some(first.cmp(&second));
        }
    }
    None
}

/// The Git repository that contains a project.
struct Repository {
    /// The project directory, in which `git` runs.
    root: PathBuf,
    /// The project directory relative to the repository root, with a trailing slash. Empty at the
    /// root.
    prefix: String,
}

impl Repository {
    fn discover(root: &Path) -> Result<Self, String> {
        let name = root.display();
        let mut repository = Self { root: Path::new(".").join(root), prefix: String::new() };
        // Pass other Git errors through, such as a directory owned by another user.
        let explained = |error: String| {
            if error.contains("not a git repository") {
                format!(
                    "`{name}` is not in a Git repository; run `git init` and commit the design, or \
                    compare two files with `aic diff old.aic cluster.aic`"
                )
            } else {
                error
            }
        };
        let prefix = repository.git(&["rev-parse", "--show-prefix"]).map_err(explained)?;
        prefix.trim_end().clone_into(&mut repository.prefix);
        Ok(repository)
    }

    fn at(self, object: &str) -> Result<Revision, String> {
        let path = |option| {
            self.git(&["rev-parse", option]).map(|text| PathBuf::from(text.trim_end_matches('\n')))
        };
        let checkout = Checkout::new(Tree {
            git_dir: path("--absolute-git-dir")?,
            work_tree: path("--show-toplevel")?,
            id: object.to_owned(),
        })?;
        checkout.add(Path::new(&self.prefix))?;

        let disk = Disk { root: checkout.root().join(&self.prefix) };
        Ok(Revision { repository: self, tree: object.to_owned(), checkout, disk })
    }

    /// Resolves a revision to the ID of a Git object of type `kind`.
    fn object(&self, name: &str, kind: &str) -> Result<String, String> {
        let unknown = match name {
            "HEAD" => "the Git repository has no commits; commit the design first".to_owned(),
            _ if name.starts_with("deployed") => format!(
                "unknown Git revision `{name}`; fetch that tag, or give it to the commit that the \
                cluster runs"
            ),
            _ => format!("unknown Git revision `{name}`"),
        };
        if name.starts_with('-') {
            return Err(unknown);
        }
        let id = self
            .git(&["rev-parse", "--verify", "--quiet", &format!("{name}^{{{kind}}}")])
            .map_err(|_| unknown)?;
        Ok(id.trim_end().to_owned())
    }

    /// Runs `git` and returns its stdout as a string.
    fn git(&self, arguments: &[&str]) -> Result<String, String> {
        String::from_utf8(output_of(Command::new("git").arg("-C").arg(&self.root).args(arguments))?)
            .map_err(|_| "the output of `git` is not valid UTF-8".to_owned())
    }
}

/// Runs `git` and returns its stdout.
fn output_of(git: &mut Command) -> Result<Vec<u8>, String> {
    let out = git.env("LC_ALL", "C").output().map_err(|error| {
        format!(
            "cannot run `git` to read the revision ({error}); install Git, or compare two \
            directories instead"
        )
    })?;
    if !out.status.success() {
        return Err(String::from_utf8_lossy(&out.stderr).trim().to_owned());
    }
    Ok(out.stdout)
}
