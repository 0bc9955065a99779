//! Enforces the module layers of docs/architecture.md.

use regex::Regex;

/// A module may import modules from its own row and from earlier rows.
const LAYERS: &[&[&str]] = &[
    &["base"],
    &["versions", "disk", "revision"],
    &["syntax", "format", "openapi"],
    &["schema", "design"],
    &["lang"],
    &["elaborate"],
    &["topology", "lock", "manifests"],
    &["inventory", "inputs"],
    &["evidence"],
    &["nodes", "simulate"],
    &["objects"],
    &["addons"],
    &["flows"],
    &["rules"],
    &["compile", "Compilation", "choices", "compile_with_references"],
    &["picture", "lower"],
    &["bundle_rules", "pending"],
    &["check", "Checked", "bundle", "compare", "export", "docgen", "project", "import", "verify"],
    &["lsp", "cli"],
    &["compat", "lib", "main"],
];

fn layer(module: &str) -> usize {
    LAYERS
        .iter()
        .position(|row| row.contains(&module))
        .unwrap_or_else(|| panic!("add `{module}` to LAYERS"))
}

/// `path` is relative to `src`. Comments, unit tests and compatibility aliases are exempt.
fn upward_imports(path: &str, source: &str) -> Vec<String> {
    static PATTERNS: std::sync::LazyLock<[Regex; 2]> = std::sync::LazyLock::new(|| {
        [r"(?m)^ *//.*|#\[deprecated[^;]*;", r"(crate::|(?:super::)+)(\w+|\{[^;]*)"]
            .map(|pattern| Regex::new(pattern).unwrap())
    });
    let [exempt, import] = &*PATTERNS;
    let code = exempt.replace_all(source.split("#[cfg(test)]\nmod ").next().unwrap(), "");
    let module: Vec<&str> =
        path.trim_end_matches(".rs").trim_end_matches("/mod").split('/').collect();
    let from_root = import
        .captures_iter(&code)
        .filter(|found| &found[1] == "crate::" || found[1] == "super::".repeat(module.len()));
    let mut names = Vec::new();
    for found in from_root {
        let items =
            found[2].split(['{', '}', ',']).filter_map(|item| item.trim().split([':', ' ']).next());
        names.extend(items.filter(|name| LAYERS.concat().contains(name)).map(str::to_owned));
    }
    let limit = layer(module[0]);
    names.retain(|name| layer(name) > limit);
    names
}

#[test]
fn no_module_imports_a_later_layer() {
    let mut errors = Vec::new();
    for (path, source) in crate::repository::tidy::sources("src") {
        let path = path.to_str().unwrap().rsplit_once("src/").unwrap().1;
        errors.extend(upward_imports(path, &source).iter().map(|name| format!("{path}: {name}")));
    }
    assert!(errors.is_empty(), "{errors:#?}");
}

#[test]
fn each_form_of_upward_import_is_detected() {
    for source in ["use crate::lower::X;", "use crate::{base, lower};", "super::super::lower::f()"]
    {
        assert_eq!(upward_imports("rules/a.rs", source), ["lower"]);
    }
}
