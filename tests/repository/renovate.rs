//! Renovate finds the pins with regular expressions, which a change of their layout can break.

use std::collections::BTreeSet;

use aic::internal::versions::{CHARTS, DRIVERS, KUBERNETES};
use regex::Regex;
use serde_json::Value;

/// The versions that Renovate's expressions find in a file.
fn found_versions(path: &str) -> BTreeSet<String> {
    let config = std::fs::read_to_string(".github/renovate.json").unwrap();
    let config: Value = serde_json::from_str(&config).unwrap();
    let text = std::fs::read_to_string(path).unwrap();

    let mut found = BTreeSet::new();
    for manager in config["customManagers"].as_array().unwrap() {
        if !manager["managerFilePatterns"].as_array().unwrap().contains(&path.into()) {
            continue;
        }
        for pattern in manager["matchStrings"].as_array().unwrap() {
            let pattern = Regex::new(pattern.as_str().unwrap()).unwrap();
            let versions = pattern.captures_iter(&text).filter_map(|all| all.name("currentValue"));
            found.extend(versions.map(|version| version.as_str().to_owned()));
        }
    }
    found
}

#[test]
fn renovate_finds_the_charts_drivers_and_kubernetes_versions() {
    let found = found_versions("src/support/versions/mod.rs");
    for chart in CHARTS {
        assert!(found.contains(chart.version), "{}", chart.name);
    }
    for (_, version) in DRIVERS {
        assert!(found.contains(*version), "{version}");
    }

    let found = found_versions("src/support/versions/kubernetes.rs");
    for version in KUBERNETES {
        assert!(found.contains(version.patch), "{}", version.patch);
    }
}
