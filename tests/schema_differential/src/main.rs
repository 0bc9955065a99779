//! Holds the judge of objects in `src/k8s/openapi` against the crate `jsonschema`: on the
//! objects of the examples' bundles, and on each of them with one thing changed, thousands of
//! times. What JSON Schema cannot say (formats, keys of lists, what every object has) is left out
//! on both sides.
//!
//! `cargo run --manifest-path tests/schema_differential/Cargo.toml --target-dir target/referee
//! [SEED]`

mod mutation;
mod plain;

#[allow(dead_code, unused_imports, reason = "the compiler uses the rest")]
#[path = "../../../src/support"]
mod support {
    pub mod base {
        pub mod escape;
        pub mod names;
    }
}

#[allow(dead_code, reason = "the compiler uses the rest")]
#[path = "../../../src/k8s/openapi"]
mod schemas {
    pub mod definitions;
    pub mod fault;
    mod formats;
    mod judge;
    pub mod patterns;
    mod rules;
    mod structural;
    pub mod table;
    mod texts;
    mod values;

    pub use fault::Fault;

    /// What the schema alone refuses.
    pub fn refused(
        patterns: &patterns::Patterns,
        schema: &serde_json::Value,
        object: &serde_json::Value,
    ) -> Vec<Fault> {
        let violations = structural::validate(&(), patterns, schema, object);
        violations
            .into_iter()
            .map(|(fault, _)| fault)
            .filter(|fault| matches!(fault, Fault::Refused(..)))
            .collect()
    }
}

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;

use serde_json::Value;

use mutation::Dice;
use schemas::patterns::Patterns;
use schemas::table::table;

/// How often each object is changed.
const TIMES: usize = 200;

/// The objects of YAML files below a folder, by kind.
#[allow(clippy::disallowed_methods, reason = "this test program is not the compiler")]
fn objects(dir: &Path, out: &mut BTreeMap<(String, String), Vec<Value>>) {
    for entry in std::fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() {
            objects(&path, out);
        } else if path.extension().is_some_and(|e| e == "yaml") {
            let text = std::fs::read_to_string(&path).unwrap_or_default();
            for object in serde_saphyr::from_multiple::<Value>(&text).unwrap_or_default() {
                if let (Some(api), Some(kind)) =
                    (object["apiVersion"].as_str(), object["kind"].as_str())
                {
                    out.entry((api.to_owned(), kind.to_owned())).or_default().push(object);
                }
            }
        }
    }
}

fn main() -> ExitCode {
    let seed = std::env::args().nth(1).and_then(|seed| seed.parse().ok()).unwrap_or(1);
    let (mut dice, patterns) = (Dice::new(seed), Patterns::default());
    let mut known = BTreeMap::new();
    objects(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../examples"), &mut known);
    let (mut asked, mut refused, mut apart) = (0, 0, 0);
    for ((api, kind), objects) in known {
        let Some(definition) = table().kind(&api, &kind, 36) else { continue };
        let schema = plain::whole(table(), definition.schema);
        let validator = match jsonschema::validator_for(&plain::json_schema(&schema)) {
            Ok(validator) => validator,
            Err(e) => {
                println!("{api} {kind}: no JSON Schema: {e}");
                continue;
            }
        };
        for object in objects {
            for changed in
                std::iter::once(object.clone()).chain((0..TIMES).map(|_| dice.changed(&object)))
            {
                let ours = schemas::refused(&patterns, &schema, &changed);
                let read = plain::read(&schema, &changed);
                let theirs = validator.iter_errors(&read).next();
                asked += 1;
                refused += usize::from(!ours.is_empty());
                if ours.is_empty() != theirs.is_none() {
                    apart += 1;
                    if apart <= 20 {
                        let theirs = theirs.map(|e| {
                            format!("{}: {e}", e.instance_path())
                                .chars()
                                .take(300)
                                .collect::<String>()
                        });
                        println!("{api} {kind}: ours {ours:?}, theirs {theirs:?}");
                    }
                }
            }
        }
    }
    println!(
        "{asked} objects, {refused} refused, {apart} judged otherwise by jsonschema (seed {seed})"
    );
    ExitCode::from(u8::from(apart > 0 || refused == 0))
}
