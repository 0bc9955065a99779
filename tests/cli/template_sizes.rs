//! Sizes the templates for seven buyers, and compares fabrics with vendors' parts lists.

use serde_json::Value;

use crate::common::briefs::Brief;
use crate::common::{
    aic, checked, directory, edited, example, items, numbers, reported, sample, some, with_edits,
};

fn answer(name: &str) {
    let Brief { command, start, design } = Brief::read(name);
    let project = directory(&[("cluster.aic", &design)]);
    let run = |line: &str| aic(project.path(), &Vec::from_iter(line.split_whitespace().skip(1)));

    let (code, out, error) = run(&format!("{command} {start} --format json"));
    assert_eq!(code, 0, "{out}{error}");
    let answer: Value = serde_json::from_str(&out).unwrap();

    let mut build =
        command.split(" --minimize").next().unwrap().replace("capacity", "build --deny-warnings");
    for parameter in items(&answer["parameters"]) {
        build += &format!(" --set {}={}", parameter["name"].as_str().unwrap(), parameter["value"]);
    }
    let (code, _, error) = run(&build);
    assert_eq!(code, 0, "{build}: {error}");

    let parts = std::fs::read_to_string(project.path().join("build/network/bom.csv")).unwrap();
    assert!(!parts.contains("no known part"), "{parts}");
    let parts = Vec::from_iter(parts.lines().filter(|row| !row.starts_with("cable,")));
    insta::assert_snapshot!(name, format!("{build}\n{}", parts.join("\n")));
}

#[test]
fn each_brief_gets_an_answer_that_builds() {
    let slow = if crate::common::is_nightly() { &["b300", "mixed", "nfs"][..] } else { &[] };
    for name in some(["xe9680", "l40s", "deepseek", "amd"].iter().chain(slow), 4) {
        answer(name);
    }
}

#[test]
fn the_search_stops_at_an_error_that_no_count_changes() {
    let Brief { command, design, .. } = Brief::read("deepseek");
    let design = edited(&design, ": inference {", ": inference { labels = { \"a b\" = \"c\" }");

    let arguments = Vec::from_iter(command.split_whitespace().skip(1));
    let (code, out, _) = aic(directory(&[("cluster.aic", &design)]).path(), &arguments);
    assert!(code == 1 && out.contains("stays the same") && !out.contains("grow"), "{out}");
}

/// The library's single hosts that have NVIDIA or AMD GPUs and a height.
fn gpu_servers() -> Vec<String> {
    let library = concat!(
        include_str!("../../stdlib/systems.aic"),
        include_str!("../../stdlib/common_systems.aic"),
        include_str!("../../stdlib/generic.aic"),
    );
    let has_gpus = regex::Regex::new(r"gpu\[\d+\] +:").unwrap();
    let desktops = ["dell_precision_7920", "dgx_spark", "dgx_station_gb300", "strix_halo"];

    let systems = library.split("\nsystem ").skip(1).filter(|text| has_gpus.is_match(text));
    let names = systems.filter_map(|text| text.split_whitespace().next());
    // Gaudi also needs a driver version and an image.
    let names = names.filter(|name| !name.starts_with("gaudi"));
    // The templates' assertions need a BF16 rate, which Rubin lacks.
    let names = names.filter(|name| *name != "vera_rubin_tray");
    names.filter(|name| !desktops.contains(name)).map(String::from).collect()
}

#[test]
fn every_gpu_server_works_in_the_production_template() {
    let (template, servers) = (example("production"), gpu_servers());
    assert!(servers.len() > 30, "{servers:?}");

    for server in some(servers, 6) {
        let edits = [
            ("hgx_h100_8u", server.as_str()),
            ("job_hosts : Int = 8", "job_hosts : Int = 2"),
            ("llama_3_1_70b", "llama_3_1_8b"),
            ("100_000_000_000", "1"),
        ];
        let mut found = reported(&checked(&with_edits(&template, &edits)));

        // Trays outside a rack-scale system get no IMEX channel.
        found.retain(|line| !(server.ends_with("_tray") && line.starts_with("AIC0807")));
        assert_eq!(found, [""; 0], "{server}");
    }
}

#[test]
fn every_gpu_server_works_in_the_serving_template() {
    let design = edited(&example("serving")["cluster.aic"], "qwen3_32b", "qwen3_8b");

    for server in sample(gpu_servers(), 3) {
        let project = directory(&[("cluster.aic", &design)]);
        let build = format!("build --deny-warnings --set server={server} --set token_time=1s");
        let (code, _, error) = aic(project.path(), &Vec::from_iter(build.split_whitespace()));
        assert_eq!(code, 0, "{server}: {error}");

        let parts = std::fs::read_to_string(project.path().join("build/network/bom.csv")).unwrap();
        assert!(!parts.contains("no known part"), "{server}: {parts}");
    }
}

/// Each design explains its differences of more than 15%.
#[test]
fn fabrics_agree_with_published_parts_lists() {
    let published = regex::Regex::new(r"Published for (\w+): (\d+) switches, (\d+) links").unwrap();
    let mut table = Vec::new();

    for vendor in ["celestica", "juniper", "nvidia"] {
        let design = std::fs::read_to_string(format!("tests/data/briefs/{vendor}.aic")).unwrap();
        let project = directory(&[("cluster.aic", &design)]);

        for row in published.captures_iter(&design) {
            let fabric = &row[1];
            let counts = format!(
                "[count({fabric}.switches), {fabric}.host_cables + {fabric}.leaf_spine_cables]"
            );
            let (_, out, error) = aic(project.path(), &["eval", &counts]);
            let (ours, theirs) = (numbers(&out), numbers(&row[0]));
            assert_eq!(ours.len(), 2, "{out}{error}");

            let is_close = ours.iter().zip(&theirs).all(|(a, b)| a.abs_diff(*b) * 100 <= 15 * b);
            let line = format!("{vendor} {fabric}: {ours:?}, published {theirs:?}");
            assert_ne!(is_close, design.contains(&format!("Difference in {fabric}:")), "{line}");
            table.push(line);
        }
    }
    insta::assert_snapshot!(table.join("\n"));
}
