//! All tests except `editor/memory.rs` share one binary, because each binary links the whole
//! compiler.
#![allow(clippy::disallowed_methods, reason = "tests read the repository and run the program")]

mod bundle;
mod cli;
mod common;
mod editor;
mod existing;
mod language;
mod manifests;
mod repository;
mod review;
mod rules;
mod topology;

/// The allocator of the `aic` binary, which is faster than that of the system.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
