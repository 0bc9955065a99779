//! Finds the nodes of an existing cluster by their pool's `selector`, if the design has no names for
//! them.

use serde_json::Value;

use super::super::Artifacts;
use crate::generate::Compilation;
use crate::language::design::{Defaults, Pool};
use crate::support::base::escape::shell_word;

const SELECT: &str = include_str!("select.sh");

/// The part of `apply.sh` that gives the Node objects the names of the real nodes.
pub(super) fn script(c: &Compilation, artifacts: &Artifacts) -> Option<String> {
    let mut calls = String::new();
    for pool in c.design.pools.iter().filter(|pool| labels_by_selector(c, pool, artifacts)) {
        calls += &format!("select_nodes {}", shell_word(&selector(pool)));
        for host in pool.hosts.iter().filter(|host| c.design.is_unnamed(pool, **host)) {
            calls += &format!(" {}", shell_word(&c.design.hosts[*host].name));
        }
        calls.push('\n');
    }

    (!calls.is_empty()).then(|| SELECT.replacen("# SELECTIONS\n", &calls, 1))
}

/// The selector in the syntax of kubectl.
pub(crate) fn selector(pool: &Pool) -> String {
    Vec::from_iter(pool.selector.iter().map(|(key, value)| format!("{key}={value}"))).join(",")
}

/// Whether `apply.sh` labels every node that matches the pool's selector.
pub(crate) fn labels_by_selector(c: &Compilation, pool: &Pool, artifacts: &Artifacts) -> bool {
    c.design.lock.has(Defaults::LABELS_BY_SELECTOR)
        && pool.nodes.is_none()
        && pool.hosts.iter().any(|host| c.design.is_unnamed(pool, *host))
        && has_equal_objects(pool, artifacts)
        && !selects_other_hosts(c, pool)
}

/// Only its name can tell which node gets a label that differs between hosts, such as the rack.
fn has_equal_objects(pool: &Pool, artifacts: &Artifacts) -> bool {
    fn settings(node: &Value) -> [&Value; 3] {
        [&node["metadata"]["labels"], &node["metadata"]["annotations"], &node["spec"]]
    }

    let nodes = artifacts.documents_under(&format!("kubernetes/nodes/{}.yaml", pool.name));
    nodes.len() == pool.hosts.len()
        && nodes.iter().all(|(_, node)| settings(&node.value) == settings(&nodes[0].1.value))
}

fn selects_other_hosts(c: &Compilation, pool: &Pool) -> bool {
    let others = c.design.pools.iter().filter(|other| other.name != pool.name);
    others.flat_map(|other| &other.hosts).any(|host| {
        let labels = &c.nodes.labels[*host];
        pool.selector.iter().all(|(key, value)| labels.get(key) == Some(value))
    })
}
