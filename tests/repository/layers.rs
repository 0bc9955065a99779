//! Enforces the module layers of docs/contributing/architecture.md.

use regex::Regex;

/// The parts and their modules. A module may import those before it.
const PARTS: [(&str, &str); 9] = [
    ("support", "base versions disk transaction"),
    ("language", "syntax format schema design lang elaborate"),
    ("k8s", "openapi manifests"),
    ("plan", "topology lock inventory nodes simulate objects namespaces addons flows pods choices"),
    ("rules", ""),
    ("generate", "compile view picture lower bundle_rules check project bundle export"),
    ("observe", "evidence verify import pending"),
    ("compare", "reading differences impact losses rollout report live"),
    ("app", "inputs revision docgen lsp compiling sites cli"),
];

/// The stages of `generate::lower`. A module may import its own stage and those before it.
const STAGES: [&str; 7] = [
    "artifacts Artifacts Content FolderSettings Stream kinds metrics object proxy yaml",
    "acceptance control_plane distributions hosts install kubernetes network provision users",
    "passes images",
    "choices effects needs recoveries settings",
    "ready",
    "pages",
    "existing job plan",
];

/// The same for the modules of `generate::lower::kubernetes`. Their driver comes last.
const KUBERNETES_STAGES: [&str; 6] = [
    "input API_POLICY Input Namespaced explain_first",
    "node_selection pods policy_objects tenants",
    "dashboards gateways gpu nodes rdma scheduling storage",
    "observability workloads",
    "admission constraints",
    "namespaces policy",
];

/// `None` for a path outside that module.
fn kubernetes_stage(path: &[&str]) -> Option<usize> {
    let inside = path.strip_prefix(&["generate", "lower", "kubernetes"])?;
    let has_module = |stage: &&str| stage.split(' ').any(|name| inside.first() == Some(&name));
    Some(KUBERNETES_STAGES.iter().position(has_module).unwrap_or(KUBERNETES_STAGES.len()))
}

#[derive(PartialEq, PartialOrd)]
struct Position {
    part: usize,
    /// `None` for the part itself and for its items.
    module: Option<usize>,
    /// `None` outside `generate::lower`. Its other items are the driver, which comes last.
    stage: Option<usize>,
}

/// `None` for a path that does not start with a part.
fn position(path: &[&str]) -> Option<Position> {
    let part = PARTS.iter().position(|(name, _)| path.first() == Some(name))?;
    let module = PARTS[part].1.split_whitespace().position(|name| path.get(1) == Some(&name));

    let stage = path.strip_prefix(&["generate", "lower"]).map(|inside| {
        let listed = inside.first().and_then(|name| stage_of(name));
        listed.unwrap_or(STAGES.len() - 1)
    });
    Some(Position { part, module, stage })
}

fn stage_of(name: &str) -> Option<usize> {
    STAGES.iter().position(|stage| stage.split(' ').any(|listed| listed == name))
}

/// `path` is relative to `src`. Comments, visibilities and unit tests are exempt.
fn upward_imports(path: &str, source: &str) -> Vec<String> {
    static PATTERNS: std::sync::LazyLock<[Regex; 2]> = std::sync::LazyLock::new(|| {
        let exempt = r"(?m)^ *//.*|pub\(in [\w:]*\)";
        [exempt, r"(crate|super)::[\w:]*(\{[^;]*)?"].map(|pattern| Regex::new(pattern).unwrap())
    });
    let [exempt, import] = &*PATTERNS;
    let code = exempt.replace_all(source.split("#[cfg(test)]\nmod ").next().unwrap(), "");

    let module = Vec::from_iter(path.trim_end_matches(".rs").trim_end_matches("/mod").split('/'));
    let is_listed = |place: &Position| {
        place.module.is_some() || module.len() == 1 || PARTS[place.part].1.is_empty()
    };
    let limit =
        position(&module).filter(is_listed).unwrap_or_else(|| panic!("add {path} to PARTS"));

    if let ["generate", "lower", name, ..] = module[..] {
        assert!(stage_of(name).is_some(), "add {path} to STAGES");
    }
    let stage = kubernetes_stage(&module);
    let is_driver = stage == Some(KUBERNETES_STAGES.len());
    assert!(!is_driver || module.len() == 3, "add {path} to KUBERNETES_STAGES");

    let mut upward = Vec::new();
    for found in import.find_iter(&code) {
        let (prefix, items) = found.as_str().split_once('{').unwrap_or((found.as_str(), ""));
        for item in items.split(',') {
            let written = format!("{prefix}{}", item.trim().split([' ', '}']).next().unwrap());
            let target = resolve(&module, &written);
            let is_later_stage = stage.is_some() && kubernetes_stage(&target) > stage;
            if is_later_stage || position(&target).is_none_or(|imported| imported > limit) {
                upward.push(target.join("::"));
            }
        }
    }
    upward
}

fn resolve<'a>(module: &[&'a str], written: &'a str) -> Vec<&'a str> {
    let mut path = module.to_vec();
    for step in written.split("::") {
        match step {
            "crate" => path.clear(),
            "super" => drop(path.pop()),
            name => path.push(name),
        }
    }
    path
}

#[test]
fn no_module_imports_a_later_layer() {
    let mut errors = Vec::new();
    for (path, source) in crate::repository::tidy::sources("src") {
        let path = path.to_str().unwrap().rsplit_once("src/").unwrap().1;
        if matches!(path, "lib.rs" | "main.rs" | "internal.rs") {
            continue;
        }
        errors.extend(upward_imports(path, &source).iter().map(|name| format!("{path}: {name}")));
    }
    assert!(errors.is_empty(), "{errors:#?}");
}

#[test]
fn each_form_of_upward_import_is_detected() {
    for (source, expected) in [
        ("use crate::rules::X;", "rules::X"),
        ("use crate::plan::{lock, simulate};", "plan::simulate"),
        ("super::super::flows::f()", "plan::flows::f"),
        ("use crate::base::Span;", "base::Span"),
    ] {
        assert_eq!(upward_imports("plan/nodes/a.rs", source), [expected]);
    }
}

#[test]
fn generators_import_no_later_stage() {
    let generator = "generate/lower/network/a.rs";
    for name in ["passes::patches", "needs::Need", "ready::lower", "pages::table", "unmirrored"] {
        let target = format!("generate::lower::{name}");
        let source = format!("use crate::{target};");
        assert_eq!(upward_imports(generator, &source), [target]);
    }
    assert!(upward_imports(generator, "use super::super::{Artifacts, hosts};").is_empty());
}

#[test]
fn kubernetes_generators_import_no_later_stage() {
    let generator = "generate/lower/kubernetes/workloads/a.rs";
    for name in ["admission::label", "namespaces::Tenancy", "lower"] {
        let source = format!("use super::super::{name};");
        assert_eq!(upward_imports(generator, &source).len(), 1, "{name}");
    }
    assert!(upward_imports(generator, "use super::super::{Input, scheduling};").is_empty());
}

#[test]
fn the_comparison_of_sites_imports_no_later_module() {
    let sources = crate::repository::tidy::sources("src/app/sites");
    let name = |path: &std::path::Path| {
        let inside = path.to_str().unwrap().rsplit_once("sites/").unwrap().1;
        inside.split(['/', '.']).next().unwrap().to_owned()
    };
    let (_, declarations) = sources.iter().find(|(path, _)| name(path) == "mod").unwrap();
    let position = |module: &str| declarations.find(&format!("mod {module};")).expect(module);

    let import = Regex::new(r"super::(\w+)").unwrap();
    for (path, source) in sources.iter().filter(|(path, _)| name(path) != "mod") {
        for found in import.captures_iter(source) {
            assert!(position(&found[1]) < position(&name(path)), "{path:?}: {}", &found[0]);
        }
    }
}
