//! Compares the locked designs of the last release with the bundles that the release built.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use aic::base::names::matches;
use aic::compare::{Impact, Side, compare};
use aic::project::Disk;

use crate::common::{StringMap, build_bundle};

const DESIGNS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released/0.5.0");
const BUNDLES: &[u8] = include_bytes!("../data/bundles-0.5.0.tar.xz");
const SECTION: &str = "## Upgrade from 0.5 to 0.6\n";

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Correction {
    heading: &'static str,
    files: &'static str,
    design: &'static str,
}

fn corrections() -> Vec<Correction> {
    let mut all = Vec::new();
    for line in
        include_str!("../data/corrections.txt").lines().filter(|line| !line.starts_with('#'))
    {
        let [heading, files, designs] = Vec::from_iter(line.split(" | "))[..] else {
            panic!("`{line}` does not have three columns");
        };
        all.extend(designs.split(' ').map(|design| Correction { heading, files, design }));
    }
    all
}

fn released_bundles() -> BTreeMap<String, StringMap> {
    let mut archive = Vec::new();
    lzma_rs::xz_decompress(&mut &*BUNDLES, &mut archive).unwrap();

    let mut bundles: BTreeMap<String, StringMap> = BTreeMap::new();
    for entry in tar::Archive::new(&archive[..]).entries().unwrap() {
        let entry = entry.unwrap();
        let path = String::from_utf8(entry.path_bytes().into()).unwrap();
        let (design, file) = path.split_once("/build/").unwrap();
        if entry.header().entry_type().is_file() && !file.starts_with(".aic-") {
            let text = std::io::read_to_string(entry).unwrap();
            bundles.entry(design.into()).or_default().insert(file.into(), text);
        }
    }
    bundles
}

#[test]
fn only_listed_corrections_disturb_a_locked_cluster() {
    let corrections = corrections();
    let mut unused = BTreeSet::from_iter(&corrections);
    let mut unlisted = BTreeSet::new();

    let bundles = released_bundles();
    assert_eq!(bundles.len(), std::fs::read_dir(DESIGNS).unwrap().count());
    for (design, old) in &bundles {
        let files = Disk { root: Path::new(DESIGNS).join(design) };
        let c =
            aic::check(&files, "cluster.aic", Default::default(), &Default::default()).compilation;
        assert!(c.design.lock.exists, "{design} has no lock file");

        let new = build_bundle(&c);
        let [old, new] =
            [old, &new].map(|texts| Side { paths: texts.keys().cloned().collect(), texts });
        let comparison = compare(&old, &new).unwrap();
        assert!(comparison.losses.is_empty(), "{design}: {:?}", comparison.losses);

        for change in comparison.changes.iter().filter(|change| change.impact != Impact::None) {
            let covers =
                |own: &&Correction| own.design == design && matches(own.files, &change.file);
            match corrections.iter().find(covers) {
                Some(correction) => unused.remove(correction),
                None => unlisted.insert(format!(
                    "{design}: {} ({})",
                    change.file,
                    change.impact.as_str()
                )),
            };
        }
    }

    assert!(unlisted.is_empty(), "add a default or list a correction: {unlisted:#?}");
    assert!(unused.is_empty(), "these corrections change nothing: {unused:#?}");
}

#[test]
fn each_correction_has_an_upgrade_note() {
    let (_, notes) = include_str!("../../docs/upgrading.md").split_once(SECTION).unwrap();
    let (notes, _) = notes.split_once("\n## ").unwrap();
    for Correction { heading, .. } in corrections() {
        assert!(notes.contains(&format!("\n### {heading}\n")), "no section `{heading}`");
    }
}
