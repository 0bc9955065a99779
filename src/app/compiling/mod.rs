//! Compiles a site with the options of a command line.
#![allow(clippy::disallowed_methods, reason = "options name files on disk")]

mod arguments;
pub mod options;
pub mod passed_strings;
pub mod progress;

pub use arguments::{Color, CompileArgs, Format};
