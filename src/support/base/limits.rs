//! The largest input of each kind. docs/reference/limits.md has the same table.
//!
//! Each limit is above what a design with 100,000 GPUs needs, and low enough that a file of
//! that size can be processed in 2 GB of memory.

/// The cells of a table that is kept in memory.
pub(crate) const MOST_CELLS: usize = 2_000_000;

/// The bytes in a row of an inventory or a cable list.
pub(crate) const LONGEST_ROW: usize = 1 << 20;
pub(crate) const TOO_LONG_ROW: &str = "exceeds the limit of 1 MiB for a row";

/// The rows of a cable list, whose cells are not stored.
pub(crate) const MOST_ROWS: usize = 500_000;
pub(crate) const TOO_MANY_ROWS: &str = "exceeds the limit of 500,000 rows";

/// A kind of input file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Design,
    /// `aic.toml`, `aic.accept` and parameters.
    Settings,
    /// `.gitignore` and `.ignore`.
    Patterns,
    Manifest,
    Table,
    Lock,
    /// Any other file of a project.
    Other,
    /// The output of a tool, or the objects of a cluster.
    Evidence,
    /// A YAML file that `aic build` wrote. Its objects need more memory than rows of that size.
    BundleYaml,
    /// Any other file that `aic build` wrote.
    Bundle,
}

impl Kind {
    /// The kind of a project's file, by its name.
    pub fn of(path: &str) -> Self {
        match &*path.rsplit('.').next().unwrap_or_default().to_lowercase() {
            "aic" => Self::Design,
            "gitignore" | "ignore" => Self::Patterns,
            "toml" | "accept" => Self::Settings,
            "yaml" | "yml" | "json" => Self::Manifest,
            "csv" | "tsv" | "xlsx" => Self::Table,
            "lock" => Self::Lock,
            _ => Self::Other,
        }
    }

    pub const fn bytes(self) -> u64 {
        let mebibytes = match self {
            Self::Patterns => 1,
            Self::Design | Self::Settings => 4,
            Self::Manifest | Self::Other => 16,
            Self::Lock | Self::BundleYaml => 32,
            Self::Table | Self::Bundle => 96,
            Self::Evidence => 128,
        };
        mebibytes << 20
    }

    /// The reason for refusing a longer file.
    pub fn refusal(self) -> String {
        let name = match self {
            Self::Design => "a design file",
            Self::Settings => "a settings file",
            Self::Patterns => "a list of ignored paths",
            Self::Manifest => "a YAML or JSON file",
            Self::Table => "a table",
            Self::Lock => "a lock file",
            Self::Other => "a file of a project",
            Self::Evidence => "a file with evidence",
            Self::BundleYaml => "a YAML file of a bundle",
            Self::Bundle => "a file of a bundle",
        };
        format!("exceeds the limit of {} MiB for {name}", self.bytes() >> 20)
    }
}

/// The reason for refusing a table with more than [`MOST_CELLS`].
pub(crate) const TOO_MANY_CELLS: &str =
    "exceeds the limit of two million cells; delete the unused columns and rows";
