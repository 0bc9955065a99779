//! A raised chart or image is visible in the comparison, and gets a rollout step.

use std::collections::BTreeSet;

use aic::internal::compare::{Impact, Side, compare};
use aic::internal::versions::{CHARTS, KUBERNETES};

use super::field_sweep::diff;
use crate::common::{
    EXAMPLES, StringMap, build_bundle, bundle_of, checked, commands, example, is_whole, project,
    some, with_file,
};

/// Whether a change from `edit(bundle)` to the bundle shows `earlier` and has a command.
fn is_rolled_out(bundle: &StringMap, earlier: &str, edit: impl Fn(&str) -> String) -> bool {
    let old = StringMap::from_iter(bundle.iter().map(|(path, text)| (path.clone(), edit(text))));
    let [old, new] =
        [&old, bundle].map(|texts| Side { paths: texts.keys().cloned().collect(), texts });
    let comparison = compare(&old, &new).unwrap();

    let is_shown = comparison.changes.iter().any(|change| {
        change.why.is_some() && serde_json::to_string(change).unwrap().contains(earlier)
    });
    is_shown && !commands(&comparison).is_empty()
}

fn with_installer(name: &str, installer: &str) -> StringMap {
    let mut files = example(name);
    let design = files.get_mut("cluster.aic").unwrap();
    let [setting, header] = [r"\bgitops *= *\w+,?", r"(?m)^cluster \w+ \{"]
        .map(|pattern| regex::Regex::new(pattern).unwrap());

    *design = header.replace(&setting.replace(design, ""), format!("$0 {installer}\n")).into();
    build_bundle(&checked(&files))
}

#[test]
fn every_chart_is_compared_under_every_installer() {
    let (mut seen, mut missed) = (BTreeSet::new(), Vec::new());
    for name in some(EXAMPLES.iter().rev(), 23) {
        let readme = bundle_of(name).get("install/README.md").map_or("", String::as_str);
        let mut charts = CHARTS.to_vec();
        charts.retain(|chart| {
            readme.lines().any(|line| line.contains(chart.name) && line.contains(chart.version))
                && seen.insert(chart.name)
        });
        if charts.is_empty() {
            continue;
        }

        let mut installers = vec!["", "gitops = flux", "gitops = argocd", "gitops = helmfile"];
        installers.rotate_left(seen.len() % 4);
        for installer in crate::common::sample(installers, 4) {
            let bundle = with_installer(name, installer);
            for chart in &charts {
                let earlier = format!("{}-rc.1", chart.version);
                let is_used = bundle["install/README.md"].contains(chart.version);
                if is_used
                    && !is_rolled_out(&bundle, &earlier, |text| {
                        text.replace(chart.version, &earlier)
                    })
                {
                    missed.push(format!("{} in {name} with `{installer}`", chart.name));
                }
            }
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
    assert!(seen.len() >= if is_whole() { 25 } else { 1 }, "{seen:?}");
}

#[test]
fn every_installed_image_is_diff() {
    let pattern = regex::Regex::new(r#"image: "?([\w./-]+:[\w.-]+)"#).unwrap();
    let (mut seen, mut missed) = (BTreeSet::new(), Vec::new());
    for name in some(EXAMPLES.iter().rev(), 6) {
        let bundle = bundle_of(name);
        // Acceptance tests and job templates run on demand, so they have no rollout.
        let installed = bundle.iter().filter(|(path, _)| {
            ["kubernetes/", "install/", "control-plane/", "hosts/"]
                .iter()
                .any(|folder| path.starts_with(folder))
                && !path.ends_with(".md")
        });
        for found in installed.flat_map(|(_, text)| pattern.captures_iter(text)) {
            let (image, earlier) = (&found[1], format!("{}-rc.1", &found[1]));
            if seen.insert(image.to_owned())
                && !is_rolled_out(bundle, &earlier, |text| text.replace(image, &earlier))
            {
                missed.push(format!("{image} in {name}"));
            }
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
    assert!(seen.len() >= if is_whole() { 10 } else { 1 }, "{seen:?}");
}

/// Each text in the tables of pins that looks like a version or an image tag.
fn pinned_texts() -> BTreeSet<String> {
    let literal = regex::Regex::new(r#"[":]((?:v|doca)?[0-9]+\.[0-9]+[\w.-]*)""#).unwrap();
    let mut texts = BTreeSet::new();
    for file in ["mod", "clouds", "packages"] {
        let source = std::fs::read_to_string(format!("src/support/versions/{file}.rs")).unwrap();
        texts.extend(literal.captures_iter(&source).map(|found| found[1].to_owned()));
    }
    texts.extend(KUBERNETES.iter().map(|version| version.patch.to_owned()));
    texts
}

#[test]
fn no_pin_outside_the_lock_file_drains_or_reboots_a_node() {
    let aks = build_bundle(&checked(&project(include_str!("../data/aks.aic"))));
    let bundles = EXAMPLES.iter().map(|name| (*name, bundle_of(name))).chain([("aks", &aks)]);

    for (name, bundle) in some(bundles, 9) {
        let plan: serde_json::Value = serde_json::from_str(&bundle["plan.json"]).unwrap();
        let locked = Vec::from_iter(plan["versions"].as_object().unwrap().values());
        let is_locked = |text: &String| {
            let bare = text.trim_start_matches('v');
            locked.iter().any(|version| version.as_str().unwrap().trim_start_matches('v') == bare)
        };

        // A pin counts only where it is a whole word, and not a part of an address or a version.
        let pins = pinned_texts().into_iter().filter(|text| !is_locked(text));
        let choices = Vec::from_iter(pins.map(|text| regex::escape(&text))).join("|");
        let pattern =
            regex::Regex::new(&format!(r#"(?m)([\s":v/])({choices})([\s"/+]|$)"#)).unwrap();
        let earlier = |text: &String| pattern.replace_all(text, "$1$2-rc.1$3").into_owned();
        let old =
            StringMap::from_iter(bundle.iter().map(|(path, text)| (path.clone(), earlier(text))));

        let changes = diff(&old, bundle).changes;
        assert!(changes.iter().any(|change| change.why.is_some()), "{name}");
        for change in changes {
            let drains = matches!(change.impact, Impact::Drain | Impact::Reboot);
            assert!(!drains, "{name}: {}", serde_json::to_string(&change).unwrap());
        }
    }
}

#[test]
fn a_new_image_in_the_drivers_pod_restarts_the_driver() {
    let bundle = bundle_of("lustre");
    for image in ["v0.13.0", "v2.6", "2.29.4"] {
        let file = "kubernetes/gpu/clusterpolicy.yaml";
        let old = with_file(bundle, file, bundle[file].replace(image, &format!("{image}-rc.1")));
        let comparison = diff(&old, bundle);
        assert_eq!(comparison.worst(), Impact::Drain, "{image}");
        assert!(commands(&comparison).contains("operate.sh driver "), "{image}");
    }
}

#[test]
fn only_a_new_minor_version_of_the_gpu_operator_leaves_a_driver_restart_pending() {
    for name in ["starter", "layer"] {
        for (version, is_pending) in [("v26.3.3", true), ("v26.7.1", false)] {
            let mut files = example(name);
            let pin = format!("\naddon gpu_operator {{ version = \"{version}\" }}\n");
            files.get_mut("cluster.aic").unwrap().push_str(&pin);

            let comparison = diff(&build_bundle(&checked(&files)), bundle_of(name));
            let said = commands(&comparison);
            assert_eq!(said.contains("GPU driver is pending"), is_pending, "{name}: {said}");
        }
    }
}
