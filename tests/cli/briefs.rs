//! Sizes the template for seven buyers.

use serde_json::Value;

use crate::common::briefs::Brief;
use crate::common::{aic, directory, edited, items};

fn answer(name: &str) {
    let Brief { command, design } = Brief::read(name);
    let project = directory(&[("cluster.aic", &design)]);
    let run = |line: &str| aic(project.path(), &Vec::from_iter(line.split_whitespace().skip(1)));

    let (code, out, error) = run(&format!("{command} --format json"));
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
    let parts = Vec::from_iter(parts.lines().filter(|row| !row.starts_with("cable,")));
    insta::assert_snapshot!(name, format!("{build}\n{}", parts.join("\n")));
}

macro_rules! briefs {
    ($($name:ident)*) => {$(
        #[test]
        fn $name() {
            answer(&stringify!($name).replace('_', "-"));
        }
    )*};
}

briefs!(roce amd racks_17kw small experts_b200 nfs serving);

#[test]
fn the_search_stops_at_an_error_that_no_count_changes() {
    let Brief { command, design } = Brief::read("small");
    let design = edited(&design, ": training {", ": training { labels = { \"a b\" = \"c\" }");

    let arguments = Vec::from_iter(command.split_whitespace().skip(1));
    let (code, out, _) = aic(directory(&[("cluster.aic", &design)]).path(), &arguments);
    assert!(code == 1 && out.contains("no count changes this") && !out.contains("grow"), "{out}");
}
