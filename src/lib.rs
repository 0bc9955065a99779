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

mod addons;
pub mod base;
pub mod bundle;
mod bundle_rules;
pub mod check;
#[cfg(not(target_arch = "wasm32"))]
pub mod cli;
pub mod compare;
mod compat;
mod compile;
pub mod design;
pub mod disk;
pub mod docgen;
mod elaborate;
pub mod evidence;
pub mod export;
mod flows;
pub mod format;
pub mod import;
#[cfg(not(target_arch = "wasm32"))]
mod inputs;
pub mod inventory;
pub mod lang;
pub mod lock;
pub mod lower;
pub mod lsp;
pub mod manifests;
pub mod nodes;
mod objects;
pub mod openapi;
mod pending;
pub mod picture;
pub mod project;
#[cfg(not(target_arch = "wasm32"))]
pub mod revision;
pub mod rules;
pub mod schema;
mod simulate;
pub mod syntax;
pub mod topology;
pub mod verify;
pub mod versions;

pub use check::{Checked, check};
pub use compile::{Compilation, choices, compile, compile_with_references};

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
    pub use crate::elaborate::{design, switch_models};
}
