//! Locked cables whose racks move apart.

use crate::common::{aic, directory, example, with_edits};

#[test]
fn a_locked_cable_can_be_too_long() {
    let files = directory(&[("cluster.aic", &example("training")["cluster.aic"])]);
    assert_eq!(aic(files.path(), &["lock"]).0, 0);
    assert!(!aic(files.path(), &["check"]).2.contains("AIC0407"));

    let path = files.path().join("cluster.lock");
    let lock = std::fs::read_to_string(&path).unwrap();
    std::fs::write(path, lock.replacen("dac,3m", "dac,10m", 1)).unwrap();

    let (code, _, errors) = aic(files.path(), &["build"]);
    assert!(code == 0 && errors.contains("warning[AIC0407]"), "{errors}");
    let parts = std::fs::read_to_string(files.path().join("build/network/bom.csv")).unwrap();
    assert!(parts.contains("no known part"), "{parts}");
}

#[test]
fn a_distant_rack_changes_the_installed_transceivers() {
    let design = |racks: usize, last_column: usize| {
        let rack = format!("rack gpu[{racks}] {{ column = [1, 2, {last_column}][index],");
        let edits = [("rack gpu[2] {", &*rack), ("rack infra  {", "rack infra { column = 0,")];
        with_edits(&example("training"), &edits)["cluster.aic"].clone()
    };

    for (column, standard) in [(30, "SR4"), (100, "DR4")] {
        let files = directory(&[("cluster.aic", &design(2, column))]);
        assert_eq!(aic(files.path(), &["lock"]).0, 0);
        std::fs::write(files.path().join("cluster.aic"), design(3, column)).unwrap();

        let (code, _, errors) = aic(files.path(), &["build"]);
        assert_eq!(code, 0, "{errors}");
        let links = std::fs::read_to_string(files.path().join("build/network/links.csv")).unwrap();
        assert!(links.contains(&format!("compute,host,400,fibre,{standard},")), "{links}");

        let is_reported = errors.contains("SR4 for 50m becomes DR4 for 100m on 32 links");
        assert_eq!(is_reported, standard == "DR4", "{errors}");
        assert_eq!(errors.contains("AIC0407"), is_reported, "{errors}");
        assert!(!aic(files.path(), &["check"]).2.contains("AIC0407"));
    }
}
