//! Checks and pins the source from which a workflow installs `aic`.

use std::path::Path;
use std::process::Command;

use crate::app::cli::annotations::{in_repository, repository_of};
use crate::support::base::text::regex;

/// The endings that `integrations/install` unpacks.
const ARCHIVES: [&str; 4] = [".whl", ".tar.gz", ".tgz", ".zip"];

pub enum Source {
    Git(String),
    Archive(String),
}

fn is_hex(text: &str, digits: usize) -> bool {
    text.len() == digits && text.chars().all(|c| c.is_ascii_hexdigit())
}

impl Source {
    pub fn parse(source: &str, repository: &Path) -> Result<Self, String> {
        let (place, pin) = source.split_once('#').unwrap_or((source, ""));
        let address = if place.contains("://") { url::Url::parse(place).ok() } else { None };
        if address.as_ref().is_some_and(|address| address.password().is_some()) {
            return Err("the source contains a password; put it into the secret AIC_TOKEN".into());
        }

        let is_archive = ARCHIVES.iter().any(|end| place.ends_with(end));
        let name = place.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
        if name.ends_with(".whl")
            && !(name.ends_with("-any.whl") || name.contains("linux") && name.contains("x86_64"))
        {
            return Err(format!("the workflow runs on Linux for x86_64, but `{name}` does not"));
        }
        match address.as_ref().map(url::Url::scheme) {
            None if is_archive => committed_archive(place, repository).map(Self::Archive),
            Some("https" | "http" | "file") if is_archive => {
                remote_archive(place, pin).map(Self::Archive)
            }
            Some("https" | "http" | "file" | "ssh" | "git") if !is_archive => {
                notify!(
                    "note: a private repository needs the secret AIC_TOKEN, or AIC_SSH_KEY for SSH"
                );
                Ok(Self::Git(format!("{place}#{}", commit_of(place, pin)?)))
            }
            _ => Err(format!(
                "cannot install `{source}`; use a Git URL that starts with `https://` or `ssh://`, \
                or a file that ends in {}",
                ARCHIVES.join(", ")
            )),
        }
    }
}

fn committed_archive(path: &str, repository: &Path) -> Result<String, String> {
    if !Path::new(path).is_file() || repository_of(path.as_ref()).as_deref() != Some(repository) {
        return Err(format!("the workflow cannot read `{path}`; commit it here, or pass its URL"));
    }

    let start = crate::support::disk::read_start(path.as_ref(), 2).unwrap_or_default();
    if start[..] != *b"PK" && start[..] != [0x1f, 0x8b] {
        return Err(format!("`{path}` is neither a ZIP nor a gzip file"));
    }
    if Command::new("git")
        .args(["check-ignore", "-q", "--", path])
        .status()
        .is_ok_and(|status| status.success())
    {
        return Err(format!("Git ignores `{path}`, so the workflow cannot read it"));
    }

    // A ZIP file has its names in plain text, each before the entry's next field.
    let names = match start[..] == *b"PK" {
        true => crate::support::disk::read_bytes(
            path.as_ref(),
            crate::support::base::limits::Kind::Bundle,
        )
        .ok(),
        false => Command::new("tar").args(["-tzf", path]).output().ok().map(|out| out.stdout),
    };
    let names = String::from_utf8_lossy(names.as_deref().unwrap_or(b"aic\n")).into_owned();
    if names.contains("Cargo.toml\n") || !regex(r"(?:^|[/\n\x00])aic[^-_./a-t0-9]").is_match(&names)
    {
        return Err(format!(
            "`{path}` does not contain the program; use a release archive or a wheel"
        ));
    }
    Ok(format!("./{}", in_repository(path.as_ref())))
}

fn remote_archive(url: &str, pin: &str) -> Result<String, String> {
    let checksum = pin.trim_start_matches("sha256=");
    if is_hex(checksum, 64) {
        return Ok(format!("{url}#{}", checksum.to_lowercase()));
    }

    Err(format!("add the SHA-256 checksum of the file, as in `{url}#CHECKSUM`"))
}

/// A moving branch would compile again, and outdate a committed bundle.
fn commit_of(url: &str, reference: &str) -> Result<String, String> {
    if is_hex(reference, 40) {
        return Ok(reference.to_lowercase());
    }

    let reference = if reference.is_empty() { "HEAD" } else { reference };
    // A bare name would also match `team/NAME`.
    let is_full = reference == "HEAD" || reference.starts_with("refs/");
    let mut git = Command::new("git");
    git.env("GIT_TERMINAL_PROMPT", "0").args(["ls-remote", "--", url]);
    for prefix in if is_full { &[""][..] } else { &["refs/heads/", "refs/tags/"] } {
        git.args([format!("{prefix}{reference}"), format!("{prefix}{reference}^{{}}")]);
    }

    let Some(out) = git.output().ok().filter(|out| out.status.success()) else {
        if Path::new(url).extension().is_some_and(|extension| extension != "git") {
            return Err(format!("{url} is no readable Git repository, archive or wheel"));
        }
        if reference.len() >= 7 && is_hex(reference, reference.len()) {
            return Err(format!("write all 40 digits of the commit `{reference}`"));
        }
        notify!("warning: cannot read {url} from here, so it is neither checked nor pinned");
        return Ok(reference.into());
    };

    let listed = String::from_utf8_lossy(&out.stdout);
    let commit = listed.lines().last().and_then(|line| line.split('\t').next());
    commit.map(str::to_owned).ok_or_else(|| {
        format!("{url} has no branch or tag `{reference}`; a commit needs all 40 digits")
    })
}
