//! `aic` compiles the design of an AI cluster into Kubernetes manifests, host configuration, and
//! network and storage plans.
//!
//! Use [`compile()`] to inspect a design, [`check()`] to get the diagnostics that `aic check`
//! prints, and [`bundle`] to write the output. The other modules are the stages of the compiler.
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
#![deny(missing_docs)]
#![forbid(unsafe_code)]

// The parts, in order. Each imports only the parts above it. The blank lines stop rustfmt from
// sorting them.
mod support;

mod language;

mod k8s;

mod plan;

pub mod rules;

mod generate;

mod observe;

pub mod compare;

mod app;

// The released paths. Code in this crate uses the paths of the parts.
#[cfg(not(target_arch = "wasm32"))]
pub use app::{cli, revision};
pub use app::{docgen, lsp};
pub use generate::compile::{Compilation, choices, compile, compile_with_references};
pub use generate::{Checked, bundle, check, export, lower, picture, project};
pub use k8s::{manifests, openapi};
pub use language::{design, format, lang, schema, syntax};
pub use observe::{evidence, import, verify};
pub use plan::{inventory, lock, nodes, topology};
pub use support::{base, disk, versions};

#[doc(hidden)]
#[deprecated(since = "0.3.0", note = "use `openapi`")]
pub use openapi as schemas;

#[doc(hidden)]
#[deprecated(since = "0.3.0", note = "use `inventory`")]
pub use inventory as lists;

#[doc(hidden)]
#[deprecated(since = "0.3.0", note = "use `docgen`")]
pub use docgen as site;

#[doc(hidden)]
pub mod build {
    pub use crate::language::elaborate::{design, switch_models};
}
