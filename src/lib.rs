//! `aic` compiles the design of an AI cluster into Kubernetes manifests, host configuration, and
//! network and storage plans.
//!
//! Use [`compile()`] to inspect a design, [`check()`] to get the diagnostics that `aic check`
//! prints, and [`bundle`] to write the output. The items on this page are the whole API.
//!
//! ```
//! use std::collections::BTreeMap;
//!
//! let design = r#"
//!     use std
//!     cluster lab { kubernetes = "1.36" }
//!     host cp : cpu_1u
//!     host gpu[2] : l40s_2u
//!     fabric lan : ethernet { attach = [cp.data, gpu.data], existing = true }
//!     network nodes { cidr = 10.10.0.0/24 }
//!     control_plane { hosts = cp }
//!     pool gpus { hosts = gpu }
//! "#;
//! let sources = BTreeMap::from([("cluster.aic".to_owned(), design.to_owned())]);
//!
//! let compilation = aic::compile(&sources, "cluster.aic", Default::default());
//! assert_eq!(compilation.design.hosts.len(), 3);
//!
//! let checked = aic::check(&sources, "cluster.aic", Default::default(), &Default::default());
//! let compilation = checked.compilation;
//! assert!(!compilation.has_errors(), "{:?}", compilation.diagnostics);
//!
//! let files = aic::bundle::render(aic::lower::lower(&compilation), &compilation);
//! let out = tempfile::tempdir()?;
//! aic::bundle::write(out.path(), &files, &compilation)?;
//! assert!(out.path().join("plan.json").is_file());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
#![cfg_attr(
    target_arch = "wasm32",
    allow(dead_code, unused_imports, reason = "the playground has no command line")
)]
#![deny(missing_docs)]
#![forbid(unsafe_code)]
#![warn(clippy::print_stderr, reason = "it panics on a closed pipe; use `notify!`")]

/// Prints a line to standard error. If nobody reads it any more, the command still does its work.
macro_rules! notify {
    ($($argument:tt)*) => {{
        use std::io::Write as _;
        let _ = writeln!(std::io::stderr(), $($argument)*);
    }};
}

// The parts, in order. Each imports only the parts above it. The blank lines stop rustfmt from
// sorting them.
mod support;

mod language;

mod k8s;

mod plan;

mod rules;

mod generate;

mod observe;

mod compare;

mod app;

#[doc(hidden)]
pub mod internal;

pub use generate::{Checked, Compilation, check, compile};
pub use language::lang::Options;
pub use rules::levels::{Level, Levels};
pub use support::base::{Diagnostic, Severity, Sources};

/// Turns artifacts into files, and writes them to a directory.
pub mod bundle {
    pub use crate::generate::bundle::{render, write};
}

/// Generates the artifacts of a design.
pub mod lower {
    pub use crate::generate::lower::lower;
}

/// The language server, without a transport.
pub mod lsp {
    pub use crate::app::lsp::{Server, capabilities};
}
