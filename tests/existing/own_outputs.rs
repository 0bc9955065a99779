//! An imported host passes `aic verify` against the outputs from which it was imported.

use std::fmt::Write as _;

use proptest::prelude::*;

use crate::common::{aic, directory, findings, proptest_cases};

/// Returns the design, and what the import printed.
fn import_and_verify(files: &[(&str, &str)]) -> [String; 2] {
    let dir = directory(files);
    let (code, out, errors) = aic(dir.path(), &["import", "in", "-o", "new"]);
    assert_eq!(code, 0, "{out}{errors}");

    let design = std::fs::read_to_string(dir.path().join("new/cluster.aic")).unwrap();
    let mut found = findings(dir.path(), &["verify", "new/cluster.aic", "in"]);
    found.retain(|finding| finding.starts_with("error") || finding.starts_with("warning"));
    assert_eq!(found, [""; 0], "{design}\n{files:?}");
    [design, out + &errors]
}

fn matrix(gpus: usize, links: usize) -> String {
    let mut text: String = (0..gpus).map(|gpu| format!("\tGPU{gpu}")).collect();
    text += "\tCPU Affinity\tNUMA Affinity\tGPU NUMA ID\n";
    for row in 0..gpus {
        write!(text, "GPU{row}").unwrap();
        for column in 0..gpus {
            text += &if row == column { "\t X ".into() } else { format!("\tNV{links}") };
        }
        text += "\t0-71\t0\t\tN/A\n";
    }
    text + "\nLegend:\n\n  X    = Self\n"
}

fn link_status(name: &str, gpus: usize, links: usize, rate: f64) -> String {
    let mut text = String::new();
    for gpu in 0..gpus {
        writeln!(text, "GPU {gpu}: {name} (UUID: GPU-0000000{gpu}-0000-0000-0000-000000000000)")
            .unwrap();
        (0..links).for_each(|link| writeln!(text, "\t Link {link}: {rate} GB/s").unwrap());
    }
    text
}

proptest! {
    #![proptest_config(proptest_cases(12))]

    #[test]
    fn a_host_with_unknown_gpus_passes(
        gpus in prop::sample::select(&[2, 3, 4, 8][..]),
        links in prop::sample::select(&[2, 4, 6, 12, 18][..]),
        has_switch: bool,
        rate in prop::sample::select(&[20.0, 26.562, 53.125][..]),
    ) {
        let per_gpu = if has_switch || gpus > 4 { links } else { links * (gpus - 1) };
        let status = link_status("NVIDIA X9", gpus, per_gpu, rate);
        let files = [("in/a/topo.txt", &*matrix(gpus, links)), ("in/a/links.txt", &status)];

        let [design, _] = import_and_verify(&files);
        assert!(design.contains(&format!("{{ links = {per_gpu}, rate")), "{design}");
    }
}

#[test]
fn four_gpus_have_a_switch_unless_their_model_has_enough_links() {
    let host = |name, pair_links, rate| {
        let files = [
            ("in/a/topo.txt", matrix(4, pair_links)),
            ("in/a/l.txt", link_status(name, 4, 18, rate)),
        ];
        let [design, _] = import_and_verify(&files.each_ref().map(|(path, text)| (*path, &**text)));
        design
    };
    assert!(host("NVIDIA GB300", 18, 53.125).contains("nvswitch[1]"));
    assert!(!host("NVIDIA H100 80GB HBM3", 6, 26.562).contains("nvswitch"));

    let [design, _] = import_and_verify(&[("in/a/topo.txt", &matrix(4, 18))]);
    assert!(design.contains("Assumed: an NVSwitch") && !design.contains("links = 54"), "{design}");
}

#[test]
fn only_a_doubt_about_identity_stops_an_import() {
    let import = |row: &str| {
        let report = format!("index, name, memory.total [MiB], retired_pages.pending\n{row}\n");
        let dir = directory(&[("gpu0.csv", &report)]);
        let (code, out, errors) = aic(dir.path(), &["import", "gpu0.csv", "-o", "new"]);
        (code, out + &errors)
    };

    let (code, text) = import("0, NVIDIA H200, 143771 MiB, Perhaps");
    assert!(code == 0 && text.contains("is not understood"), "{text}");
    let (code, text) = import("0, NVIDIA H200, much, No");
    assert!(code == 2 && text.contains("is not understood"), "{text}");
}

#[test]
fn cards_with_one_firmware_prefix_may_differ() {
    let card = |index: usize, chip: &str, firmware: &str| {
        format!(
            "CA 'mlx5_{index}'\n\tCA type: MT{chip}\n\tNumber of ports: 1\n\
            \tFirmware version: {firmware}\n\tPort 1:\n\t\tState: Active\n\
            \t\tPhysical state: LinkUp\n\t\tRate: 400\n\t\tLink layer: InfiniBand\n"
        )
    };
    let differs = |second_chip: &str| {
        let report = card(0, "4133", "82.48.1000") + &card(1, second_chip, "82.49.1000");
        let design = "use std\ncluster c { kubernetes = \"1.36\" }\nhost a : dgx_h100";
        let dir = directory(&[("cluster.aic", design), ("in/a/ibstat.txt", &report)]);
        let found = findings(dir.path(), &["verify", "cluster.aic", "in"]);
        found.iter().any(|finding| finding.contains("AIC2006"))
    };
    assert!(differs("4133") && !differs("41695"));
}

#[test]
fn a_card_with_more_memory_than_its_model_passes() {
    let name = "NVIDIA GeForce RTX 4090";
    let list = format!("GPU 0: {name} (UUID: GPU-00000000-0000-0000-0000-000000000000)\n");
    let query = format!("index, name, memory.total [MiB]\n0, {name}, 49140 MiB\n");
    for [first, second] in [[&list, &query], [&query, &list]] {
        let [design, _] = import_and_verify(&[("in/a/1.txt", first), ("in/a/2.txt", second)]);
        assert!(design.contains("49140MiB"), "{design}");
    }
}
