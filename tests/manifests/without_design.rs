//! What a design does not influence must not depend on having one.

use std::collections::BTreeSet;

use crate::common::cases::wrong_manifests;
use crate::common::{directory, findings, some};

const DESIGNS: [(&str, &str); 2] = [
    (
        "a.aic",
        "use std\ncluster a { kubernetes = \"1.36\", existing = [kubernetes] }
        host x[2] : dgx_h100\npool p { hosts = x }",
    ),
    (
        "b.aic",
        "use std\ncluster b { kubernetes = \"1.36\", existing = [kubernetes] }
        host y[5] : l40s_2u\npool q { hosts = y }",
    ),
];

/// These findings say what a cluster lacks, what its bundle manages, or how pods spread over its
/// nodes. Any two designs can agree on that, but the files alone do not tell.
const ABOUT_THE_CLUSTER: [&str; 8] = [
    "AIC1406",
    "AIC1603",
    "AIC1604",
    "AIC1607",
    "AIC1620",
    "AIC1623",
    "AIC1624",
    "assigns the same addresses on every node",
];

#[test]
fn a_finding_with_two_unrelated_designs_also_appears_with_none() {
    let mut missed = BTreeSet::new();
    for manifest in some(wrong_manifests(), 6) {
        let dir = directory(&[DESIGNS[0], DESIGNS[1], ("m.yaml", &manifest)]);
        let [first, second, alone] =
            [&["--design", "a.aic"][..], &["--design", "b.aic"], &["--no-design"]].map(|options| {
                BTreeSet::from_iter(findings(dir.path(), &[&["check", "m.yaml"], options].concat()))
            });

        for finding in first.intersection(&second) {
            let is_exempt = ABOUT_THE_CLUSTER.iter().any(|code| finding.contains(code));
            if !is_exempt && !alone.contains(finding) {
                missed.insert(finding.clone());
            }
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
}
