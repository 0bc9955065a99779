//! The locked examples of each release, and their deployed bundles.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::{Cache, StringMap};

pub const RELEASES: [&str; 13] = [
    "0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0",
    "0.11.0", "0.12.0", "0.13.0",
];

pub fn designs(release: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(release)
}

/// The rules that report real mistakes in the released designs.
pub const MISTAKES: [&str; 11] = [
    "AIC0907",
    "AIC1117",
    "AIC1203",
    "AIC1221",
    "AIC1222",
    "AIC1406",
    "AIC1424",
    "AIC1409",
    "AIC1420",
    "AIC1911",
    "unkept-checkpoint",
];

pub fn levels() -> aic::internal::rules::levels::Levels {
    let mut levels = aic::internal::rules::levels::Levels::default();
    MISTAKES
        .iter()
        .for_each(|rule| levels.set(aic::internal::rules::levels::Level::Warn, rule).unwrap());
    levels
}

/// The files of each bundle, by the name of its design.
pub fn bundles(release: &str) -> &'static BTreeMap<String, StringMap> {
    static BUNDLES: Cache<BTreeMap<String, StringMap>> = Cache::new();
    BUNDLES.get(release, || unpack(release))
}

fn unpack(release: &str) -> BTreeMap<String, StringMap> {
    let path = format!("{}/tests/data/bundles-{release}.tar.xz", env!("CARGO_MANIFEST_DIR"));
    let mut archive = Vec::new();
    lzma_rs::xz_decompress(&mut &*std::fs::read(path).unwrap(), &mut archive).unwrap();

    let mut bundles: BTreeMap<String, StringMap> = BTreeMap::new();
    for entry in tar::Archive::new(&archive[..]).entries().unwrap() {
        let entry = entry.unwrap();
        let path = String::from_utf8(entry.path_bytes().into()).unwrap();
        let (design, file) = path.split_once("/build/").unwrap();
        if entry.header().entry_type().is_file() {
            let text = std::io::read_to_string(entry).unwrap();
            bundles.entry(design.into()).or_default().insert(file.into(), text);
        }
    }
    bundles
}
