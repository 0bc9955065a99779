//! Decides which files of a chart Helm leaves out. Source: helm.sh, "The .helmignore file".

use regex::Regex;

/// Helm's own default, and the files of Git and of file managers.
const DEFAULTS: [&str; 3] = ["templates/.?*", ".git", ".DS_Store"];

/// Each pattern, and whether it ignores or keeps a path. A directory's path ends with `/`.
pub struct Rules(Vec<(Regex, bool)>);

impl Rules {
    pub fn parse(text: &str) -> Self {
        let lines = text.lines().map(str::trim).filter(|l| !l.is_empty() && !l.starts_with('#'));
        let rule = |line: &str| {
            let pattern = line.strip_prefix('!').unwrap_or(line);
            let (pattern, end) = pattern.strip_suffix('/').map_or((pattern, "/?"), |p| (p, "/"));
            let start = if pattern.contains('/') { "" } else { "(.*/)?" };
            let body = translate(pattern.trim_start_matches('/'));
            Some((Regex::new(&format!("^{start}{body}{end}$")).ok()?, !line.starts_with('!')))
        };
        Self(lines.chain(DEFAULTS).filter_map(rule).collect())
    }

    /// Whether the file or one of its directories is ignored. The last matching rule counts.
    pub fn ignore(&self, file: &str) -> bool {
        let directories = file.match_indices('/').map(|(at, _)| &file[..=at]);
        directories.chain([file]).any(|path| {
            self.0.iter().rfind(|(pattern, _)| pattern.is_match(path)).is_some_and(|rule| rule.1)
        })
    }
}

fn translate(glob: &str) -> String {
    let (mut out, mut in_class, mut chars) = (String::new(), false, glob.chars());
    while let Some(c) = chars.next() {
        match c {
            '*' if !in_class => out += "[^/]*",
            '?' if !in_class => out += "[^/]",
            '[' | ']' if in_class == (c == ']') => (in_class, _) = (c == '[', out.push(c)),
            '-' | '^' if in_class => out.push(c),
            '\\' => out += &regex::escape(&String::from_iter(chars.next())),
            _ => out += &regex::escape(&c.to_string()),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    #[test]
    fn patterns_match_as_in_helm() {
        let rules = super::Rules::parse("# a\n*.sw[op]\n/top\nci/\nfiles/*.txt\n!files/b.txt\n");
        for file in ["x/a.swp", "top", "top/a", "x/ci/a", "files/a.txt", "templates/.a"] {
            assert!(rules.ignore(file), "{file}");
        }
        for file in ["a.swx", "x/top", "ci", "files/b.txt", "files/x/a.txt", "files/.env"] {
            assert!(!rules.ignore(file), "{file}");
        }
    }
}
