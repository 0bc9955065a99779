//! `aic topo`.

use crate::common::{aic, directory, example};

#[test]
fn topo_finds_a_system_that_no_host_uses() {
    let design = example("chat")["cluster.aic"].clone() + "system spare : dgx_h100 {}\n";
    let files = directory(&[("cluster.aic", &design)]);
    assert!(aic(files.path(), &["topo", "spare"]).1.contains("GPU7"));
    assert_eq!(aic(files.path(), &["topo", "absent"]).0, 2);
}
