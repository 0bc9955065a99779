//! Running clusters: inventories, `aic import` and `aic verify`.

mod evidence;
mod exported;
pub mod import;
pub mod inventories;
mod own_outputs;
mod partial_evidence;
mod rails;
mod readers;
mod skipped_input;
pub mod verify;
mod workbook_formats;
