//! Keeps the methods that read the design language away from other files.
//!
//! Editors also attach the server to YAML and TOML files, for diagnostics and navigation.

use crate::generate::project::FileKind;

pub(super) fn applies_to(method: &str, kind: impl FnOnce() -> FileKind) -> bool {
    match method.strip_prefix("textDocument/").and_then(|rest| rest.split('/').next()) {
        Some("formatting" | "rangeFormatting" | "onTypeFormatting") => kind().is_design(),
        Some(
            "documentSymbol" | "foldingRange" | "selectionRange" | "semanticTokens"
            | "signatureHelp",
        ) => kind() != FileKind::Other,
        _ => true,
    }
}
