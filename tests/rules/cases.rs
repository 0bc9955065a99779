//! Compares the cases with the catalogue of mistakes. `tests/case_runner.rs` runs them.

use std::collections::BTreeSet;

use crate::common::cases::cases;

/// The catalogue IDs, which are not consecutive.
const CATALOGUE: &str = "1 2 4-6 8-11 13 14 16 17 19 20 22-27 29-36 38-40 42-48 50-57 59-67 69-72 \
    74-79 81-88 90-93 95-108 110-115 117-123 125-127 129-133 135-137 139-141 143-147 149-153 155 \
    157-162 164-170 172-176 178-181 183-185";

#[test]
fn cases_cover_whole_catalogue() {
    let range = |part: &str| -> Vec<u32> {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        (first.parse().unwrap()..=last.parse().unwrap()).collect()
    };
    let all: BTreeSet<u32> = CATALOGUE.split_whitespace().flat_map(range).collect();
    assert_eq!(all.len(), 155);
    let covered: BTreeSet<u32> = cases().iter().flat_map(|case| case.ids.clone()).collect();
    assert_eq!(covered, all);
}
