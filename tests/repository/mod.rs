//! Checks on the source code, and tools for `.ci`.

pub mod inputs;
pub mod layers;
mod manual;
mod manual_size;
mod reference;
mod renovate;
pub mod tidy;
