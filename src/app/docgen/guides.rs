//! The guides in `docs/`.

/// A Markdown page in `docs/`.
pub(crate) struct Guide {
    /// The path below `docs/`, without its extension.
    pub path: &'static str,
    pub text: &'static str,
}

macro_rules! guides {
    ($($name:literal),*) => {
        &[$(Guide { path: $name, text: include_str!(concat!("../../../docs/", $name, ".md")) }),*]
    };
}

/// All guides, in menu order.
pub(crate) const GUIDES: &[Guide] = guides![
    "setup",
    "tour",
    "concepts",
    "variables",
    "before-you-deploy",
    "planning",
    "small",
    "hardware",
    "gpu-pools",
    "host-networks",
    "fabrics",
    "rdma",
    "storage",
    "failures",
    "existing",
    "rented",
    "workloads",
    "training",
    "models",
    "gateways",
    "queues",
    "users",
    "customizing",
    "yaml",
    "install",
    "air-gap",
    "gitops",
    "verify",
    "monitoring",
    "hosts",
    "growth",
    "operations",
    "backup",
    "troubleshooting",
    "upgrading",
    "review",
    "tests",
    "policies",
    "editor",
    "reference/commands",
    "reference/language",
    "reference/expressions",
    "reference/configuration",
    "reference/library",
    "reference/versions",
    "reference/methods",
    "reference/hardware-model",
    "reference/networks",
    "reference/failure-model",
    "reference/import",
    "reference/storage-drivers",
    "reference/extras",
    "reference/pods",
    "reference/model-servers",
    "reference/gateway-controllers",
    "reference/schedulers",
    "reference/patches",
    "reference/manifests",
    "reference/bundle",
    "reference/ownership",
    "reference/preflight",
    "reference/host-changes",
    "reference/review-rules",
    "reference/rollouts",
    "reference/evidence",
    "reference/formats",
    "reference/plan",
    "reference/security",
    "reference/limits",
    "reference/support",
    "reference/performance",
    "upgrading/defaults",
    "upgrading/0.9",
    "upgrading/0.8",
    "upgrading/0.7",
    "upgrading/0.6",
    "upgrading/0.5",
    "upgrading/0.4",
    "upgrading/0.3",
    "upgrading/0.2"
];

pub(super) const PICTURES: [(&str, &str); 3] = [
    ("compute.svg", include_str!("../../../docs/compute.svg")),
    ("racks.svg", include_str!("../../../docs/racks.svg")),
    ("system.svg", include_str!("../../../docs/system.svg")),
];

/// The manual's table of contents.
pub(super) const INDEX: &str = include_str!("../../../docs/README.md");

/// Finds a page by its path or its name. The directory is ignored, because pages have moved.
pub(crate) fn find(path: &str) -> Option<&'static Guide> {
    let name = match path.rsplit('/').next()?.trim_end_matches(".md") {
        // Version 0.5 has a separate page for the options.
        "options" => "commands",
        name => name,
    };
    GUIDES.iter().find(|guide| guide.name() == name)
}

impl Guide {
    /// The file name without its extension.
    pub fn name(&self) -> &'static str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    /// A search prefers the pages that explain a task.
    pub fn importance(&self) -> f64 {
        match self.part() {
            "Guides" => 1.0,
            "Reference" => 0.8,
            _ => 0.5,
        }
    }

    /// The section of the menu.
    pub fn part(&self) -> &'static str {
        match self.path.split_once('/') {
            None => "Guides",
            Some(("upgrading", _)) => "Upgrade notes",
            Some(_) => "Reference",
        }
    }

    pub fn title(&self) -> &'static str {
        self.text.lines().next().unwrap_or_default().trim_start_matches("# ")
    }
}

/// Splits Markdown into headings, each with the text up to the next heading.
pub(super) fn sections(markdown: &str) -> Vec<(&str, String)> {
    let (mut sections, mut in_code) = (Vec::<(&str, String)>::new(), false);
    for line in markdown.lines() {
        if line.starts_with("```") {
            in_code = !in_code;
        } else if line.starts_with('#') && !in_code {
            sections.push((line.trim_matches(['#', ' ']), String::new()));
        } else if let Some((_, text)) = sections.last_mut() {
            text.extend([line, " "]);
        }
    }
    sections
}

/// The URL fragment of a heading, as GitHub derives it.
pub(super) fn anchor(heading: &str) -> String {
    let kept = heading.chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}
