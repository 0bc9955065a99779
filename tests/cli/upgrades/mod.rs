//! Builds over the bundles that earlier releases wrote.

mod former_defaults;
mod guard;
mod locks;
mod losses;
mod released;
mod versions;

use std::process::Command;

use crate::common::{aic, directory, edited, releases, write_files};

const CURRENT_HEADER: &str = "aic-lock 4 aic 0.14";
const POOLS: &str = "build/kubernetes/rails/ippools.yaml";

struct Project(tempfile::TempDir);

impl Project {
    /// A locked project, with the bundle that its release built.
    fn released(release: &str, name: &str) -> Self {
        let project = Self(directory(&[]));
        for file in std::fs::read_dir(releases::designs(release).join(name)).unwrap().flatten() {
            std::fs::copy(file.path(), project.0.path().join(file.file_name())).unwrap();
        }
        project.add_bundle("build", release, name);
        project
    }

    fn add_bundle(&self, folder: &str, release: &str, name: &str) {
        write_files(&self.0.path().join(folder), &releases::bundles(release)[name]);
    }

    fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.0.path().join(file)).unwrap_or_default()
    }

    fn write(&self, file: &str, text: &str) {
        std::fs::write(self.0.path().join(file), text).unwrap();
    }

    fn edit(&self, file: &str, old: &str, new: &str) {
        self.write(file, &edited(&self.read(file), old, new));
    }

    fn remove(&self, path: &str) {
        let path = self.0.path().join(path);
        std::fs::remove_file(&path).or_else(|_| std::fs::remove_dir_all(&path)).unwrap();
    }

    fn header(&self) -> String {
        self.read("cluster.lock").lines().next().unwrap().to_owned()
    }

    /// Whether the command succeeded, and all that it printed.
    fn attempt(&self, command: &str) -> (bool, String) {
        let (code, out, errors) = aic(self.0.path(), &Vec::from_iter(command.split(' ')));
        (code == 0, out + &errors)
    }

    #[track_caller]
    fn run(&self, command: &str, succeeds: bool) -> String {
        let (has_succeeded, said) = self.attempt(command);
        assert_eq!(has_succeeded, succeeds, "aic {command}: {said}");
        said
    }

    /// Adds the printed lines to `aic.accept`, and returns what they accept.
    fn accept(&self, said: &str) -> Vec<String> {
        let lines = Vec::from_iter(said.lines().filter_map(|line| line.strip_suffix(" # REASON")));
        let added = String::from_iter(lines.iter().map(|line| format!("{line} # Reviewed.\n")));
        self.write("aic.accept", &(self.read("aic.accept") + &added));

        let subject = |line: &str| {
            let (_, rest) = line.split_once(": ").unwrap();
            rest.rsplit_once(" [").unwrap().0.to_owned()
        };
        lines.into_iter().map(subject).collect()
    }

    /// Builds, with every loss accepted.
    #[track_caller]
    fn upgrade(&self, command: &str) -> Vec<String> {
        let (has_succeeded, said) = self.attempt(command);
        if has_succeeded {
            return Vec::new();
        }

        let accepted = self.accept(&said);
        assert!(!accepted.is_empty(), "{said}");
        self.run(command, true);
        accepted
    }

    fn git(&self, command: &str) -> bool {
        let mut git = Command::new("git");
        git.current_dir(self.0.path());
        git.args(["-c", "user.name=test", "-c", "user.email=test@example.com"]);
        git.args(command.split(' ')).output().unwrap().status.success()
    }

    fn commit(&self) {
        assert!(
            self.git("init -b main")
                && self.git("add -- . :!build :!build.backup")
                && self.git("commit -m edit")
        );
    }
}
