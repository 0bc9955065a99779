//! The options that all compiling commands share.

use std::io::IsTerminal;
use std::path::PathBuf;

use clap::{Args, ValueEnum};

/// The output format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Human-readable text.
    #[default]
    Human,
    /// Machine-readable JSON.
    Json,
    /// SARIF 2.1.0, for code scanning.
    Sarif,
    /// GitHub Actions annotations.
    Github,
}

/// When colors are used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Color {
    /// Use colors if the output is a terminal.
    #[default]
    Auto,
    /// Always use colors.
    Always,
    /// Never use colors.
    Never,
}

/// Options shared by all commands that compile a design.
#[derive(Args, Clone, Debug, Default)]
pub struct CompileArgs {
    /// File or directory with CRDs (`kubectl get crd -o yaml`) to validate your manifests against.
    /// `aic build` also validates the generated objects.
    #[arg(long, value_name = "PATH")]
    pub schemas: Option<PathBuf>,
    /// Set a parameter as `name=value` or `module.name=value` (can be repeated).
    #[arg(long = "set", value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    /// Read parameters from a TOML file.
    #[arg(long, value_name = "FILE")]
    pub params: Vec<std::path::PathBuf>,
    /// Lock file for this environment [default: the lock file next to the entry file]
    #[arg(long, value_name = "FILE")]
    pub lock: Option<std::path::PathBuf>,
    /// Whether the command prints no advice.
    #[arg(skip)]
    pub hides_advice: bool,
    /// Output format for diagnostics.
    #[arg(long, value_enum, default_value_t)]
    pub format: Format,
    /// Fail if there are warnings.
    #[arg(long)]
    pub deny_warnings: bool,
    /// Report a rule as an error. RULE is a code, a name, a category such as `storage`, `warnings`
    /// or `advice` (can be repeated).
    #[arg(long, value_name = "RULE")]
    pub deny: Vec<String>,
    /// Report a rule as a warning (can be repeated).
    #[arg(long, value_name = "RULE")]
    pub warn: Vec<String>,
    /// Suppress a rule's diagnostics (can be repeated).
    #[arg(long, value_name = "RULE")]
    pub allow: Vec<String>,
    /// When to use colors.
    #[arg(long, value_enum, default_value_t)]
    pub color: Color,
    /// Print only errors.
    #[arg(long, short)]
    pub quiet: bool,
    /// Print compiler statistics, such as bytes parsed and rules run.
    #[arg(long)]
    pub timings: bool,
}

impl CompileArgs {
    /// Only the text for people leaves advice out.
    pub fn showing_advice(self, is_requested: bool) -> Self {
        Self { hides_advice: !is_requested && self.format == Format::Human, ..self }
    }

    pub fn shows_status(&self) -> bool {
        self.format == Format::Human && !self.quiet
    }
}

impl Color {
    /// Whether colors are used on a stream.
    pub fn is_on(self, stream: &impl IsTerminal) -> bool {
        match self {
            Color::Always => true,
            Color::Never => false,
            Color::Auto => stream.is_terminal() && std::env::var_os("NO_COLOR").is_none(),
        }
    }
}
