//! What a real cluster says about itself.
//!
//! - In: the saved output of tools such as `kubectl` and `nvidia-smi`.
//! - Out: its differences from a design, or a new design.
//! - Not here: connecting to a cluster.

pub mod evidence;
pub mod import;
pub mod verify;
