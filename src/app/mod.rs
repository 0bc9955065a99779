//! The programs that people use.
//!
//! - In: arguments, standard input, Git revisions and the requests of editors.
//! - Out: terminal output, exit codes, editor responses and the offline manual.
//! - Not here: facts about clusters, which belong in an earlier part.

#[cfg(not(target_arch = "wasm32"))]
pub mod cli;
#[cfg(not(target_arch = "wasm32"))]
mod compiling;
pub mod docgen;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod inputs;
pub mod lsp;
#[cfg(not(target_arch = "wasm32"))]
pub mod revision;
#[cfg(not(target_arch = "wasm32"))]
mod sites;
