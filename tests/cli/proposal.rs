//! `aic capacity --html` compares the sites of a project. The lab `proposal` checks every figure.

use crate::common::{aic, directory};

const BASE: &str = r#"use std
param hosts : Int

/// Lab <b>& co
cluster lab { kubernetes = "1.36" }
host head : server_1u
host node[hosts] : hgx_h100_8u
control_plane { hosts = head }
pool gpus { hosts = node }

/// Enough <i>GPUs
assert gpus.gpus >= 24
"#;

/// The exit code, the page and the messages.
fn propose(prices: &str) -> (i32, String, String) {
    let dir = directory(&[
        ("aic.toml", "[project]\nsites = [\"small.aic\", \"large.aic\"]\n"),
        ("base.aic", BASE),
        ("small.aic", "use base { hosts = 2 }\n"),
        ("large.aic", "use base { hosts = 3 }\n"),
        ("prices.csv", prices),
    ]);
    let arguments = ["capacity", "--html", "page.html", "--prices", "prices.csv"];
    let (code, _, errors) = aic(dir.path(), &arguments);
    (code, std::fs::read_to_string(dir.path().join("page.html")).unwrap_or_default(), errors)
}

const PRICES: &str = "model,price\nhgx_h100_8u,250000.10\nserver_1u,5000\n";

#[test]
fn an_option_that_misses_a_requirement_is_shown_in_the_order_of_the_sites() {
    let (code, page, errors) = propose(PRICES);
    assert_eq!(code, 1, "{errors}");
    for text in ["Option A misses 1 requirement.", "Only option B meets", "at least 24"] {
        assert!(page.contains(text), "{text}: {page}");
    }
}

#[test]
fn user_text_stays_text() {
    let (_, page, _) = propose(PRICES);
    assert!(page.contains("Lab &lt;b&gt;&amp; co") && page.contains("Enough &lt;i&gt;GPUs"));
    assert!(!page.contains("<script"));
}

#[test]
fn either_decimal_mark_gives_the_exact_total() {
    let german = "\u{feff}model;price\r\nhgx_h100_8u;250.000,10\r\nserver_1u;5.000,00\r\n";
    for prices in [PRICES, german] {
        let (_, page, errors) = propose(prices);
        assert!(page.contains("505,000.20") && page.contains("755,000.30"), "{errors}");
    }
}

#[test]
fn a_faulty_price_list_is_reported() {
    for (rows, message, is_written) in [
        ("hgx_h100_8u,\"250,000\"\n", "250,000", false),
        ("hgx_h100_8u,1\nhgx_h100_8u,2\n", "hgx_h100_8u", false),
        ("hgx_h100_8u,1\nsn5610,2\n", "matching no part: line 3", true),
    ] {
        let (_, page, errors) = propose(&format!("model,price\n{rows}"));
        assert!(errors.contains(message), "{rows}: {errors}");
        assert_eq!(!page.is_empty(), is_written, "{rows}: {errors}");
    }
}

#[test]
fn every_amount_has_the_same_decimals() {
    let (_, page, _) = propose(PRICES);
    assert!(page.contains(">5,000.00<") && !page.contains(">5,000<"), "{page}");

    let (_, page, _) = propose("model,price\nhgx_h100_8u,250000\nserver_1u,5000\n");
    assert!(page.contains(">5,000<") && !page.contains(".00<"), "{page}");
}

#[test]
fn the_demand_has_the_parameters_of_the_requirements() {
    let design = std::fs::read_to_string("examples/serving/cluster.aic").unwrap();
    let dir = directory(&[("cluster.aic", &design)]);
    aic(dir.path(), &["capacity", "--html", "page.html", "--set", "concurrent=59"]);

    let page = std::fs::read_to_string(dir.path().join("page.html")).unwrap();
    assert!(page.contains("serves 59 requests at once") && page.contains("token time: 40ms"));
    assert!(!page.contains("model hosts"));
}

#[test]
fn a_plain_design_states_its_gpus_and_names_its_own_models() {
    let design = r#"use std
        cluster lab { kubernetes = "1.36" }
        host head : server_1u
        host big[2] : server_4u { gpu = l40s, gpus = 4 }
        fabric lan : ethernet { attach = all, existing = true }
        network lan { cidr = 10.1.0.0/24 }
        control_plane { hosts = head }
        pool gpus { hosts = big }
        workload job : batch { pool = gpus, image = "app:1", gpus = 3, cpu = 1, memory = 8GiB }"#;
    let dir = directory(&[("cluster.aic", design)]);
    aic(dir.path(), &["capacity", "--html", "proposal.html"]);

    let page = std::fs::read_to_string(dir.path().join("proposal.html")).unwrap();
    assert!(page.contains("the workloads request 3 GPUs"), "{page}");
    assert!(page.contains("maximum power of server_4u"), "{page}");
}
