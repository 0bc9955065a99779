//! Every Service port that leads to a server, and its outside addresses.

use ipnet::IpNet;
use serde_json::Value;

use super::facts::{Backend, Facts, Guarantee};
use super::world::{Object, World, entries, has_labels, items, text};
use crate::compare::impact::unquoted;

pub fn add(world: &World, facts: &mut Facts) {
    for service in world.all("Service").filter(|service| !is_of_job(world, service)) {
        for port in items(&service.spec()["ports"]) {
            let protocol = port["protocol"].as_str().unwrap_or("TCP");
            let subject = format!("{protocol} port {} of {}", port["port"], service.title());
            facts.add(&subject, Guarantee::Backend(backend(world, service, port)), service);

            let outside = format!("the outside access to {subject}");
            facts
                .add(&outside, Guarantee::names(addresses(service.spec(), port)), service)
                .below(&subject);
            if service.spec()["type"] == "LoadBalancer" {
                let clients = intersection(&[ranges(&service.spec()["loadBalancerSourceRanges"])]);
                facts
                    .add(
                        format!("the allow list of {subject}"),
                        Guarantee::Clients(clients),
                        service,
                    )
                    .below(&outside);
            }
        }
    }
}

/// Whether a Service only lets the pods of a job find each other.
fn is_of_job(world: &World, service: &Object) -> bool {
    let selector = &service.spec()["selector"];
    let mut selected = world.candidates(service.namespace(), selector);
    selected.retain(|pods| has_labels(selector, pods.labels));
    selector.is_object() && !selected.is_empty() && !selected.iter().any(|pods| pods.are_servers())
}

fn addresses(spec: &Value, port: &Value) -> Vec<String> {
    let mut all = match text(&spec["type"]) {
        "LoadBalancer" => vec!["its load balancer".to_owned(), "its node port".to_owned()],
        "NodePort" => vec!["its node port".to_owned()],
        _ => Vec::new(),
    };
    all.extend(port["nodePort"].as_u64().map(|number| format!("node port {number}")));
    let fixed = items(&spec["externalIPs"]).iter().chain(spec.get("loadBalancerIP"));
    all.extend(fixed.filter_map(Value::as_str).map(|address| format!("the address {address}")));
    all
}

pub fn backend(world: &World, service: &Object, port: &Value) -> Backend {
    let spec = service.spec();
    selected(
        world,
        service.namespace(),
        &spec["selector"],
        port.get("targetPort").unwrap_or(&port["port"]),
        &spec["externalName"],
    )
}

/// The backend behind a selector and a target port. `other` is what else determines it.
pub fn selected(
    world: &World,
    namespace: &str,
    selector: &Value,
    target: &Value,
    other: &Value,
) -> Backend {
    let has_selector = entries(selector).next().is_some();
    let mut servers = world.candidates(namespace, selector);
    servers.retain(|pods| {
        has_selector && pods.are_running_servers() && may_have_labels(selector, pods)
    });
    if servers.is_empty() {
        // An operator or a chart may create the pods.
        return Backend { is_certain: false, identity: format!("{selector} {target} {other}") };
    }

    let number = servers.iter().find_map(|pods| pods.port(target));
    let is_certain = number.is_some()
        && servers
            .iter()
            .flat_map(|pods| pods.ports())
            .any(|port| port["containerPort"].as_u64() == number);

    // A container can listen on a port without declaring it.
    servers.retain(|pods| pods.ports().next().is_some());
    let state = if is_certain || servers.is_empty() { "open" } else { "undeclared" };
    Backend {
        is_certain,
        identity: format!(
            "{state} {}",
            number.map_or(unquoted(target), |number| number.to_string())
        ),
    }
}

/// The controllers of StatefulSets and LeaderWorkerSets add labels to their pods.
fn may_have_labels(selector: &Value, pods: &super::world::Pods) -> bool {
    let prefix = format!("{}.", pods.owner.kind().to_lowercase());
    let is_added = |key: &str, value: &Value| {
        key.starts_with(&prefix)
            && (!key.ends_with("name") || text(value).starts_with(pods.owner.name()))
    };
    entries(selector).all(|(key, value)| pods.labels[key] == *value || is_added(key, value))
}

/// The CIDRs and addresses anywhere in a value.
pub fn ranges(value: &Value) -> Vec<IpNet> {
    let mut all = ranges_in(text(value));
    for child in entries(value).map(|(_, child)| child).chain(items(value)) {
        all.extend(ranges(child));
    }
    all
}

/// An annotation or a flag can list several, with any separator.
fn ranges_in(text: &str) -> Vec<IpNet> {
    let words = text.split(|c: char| !c.is_ascii_hexdigit() && !".:/".contains(c));
    let address = |word: &str| word.parse::<std::net::IpAddr>().ok().map(IpNet::from);
    words.filter_map(|word| word.parse().ok().or_else(|| address(word))).collect()
}

/// The clients that all allow lists admit. An empty list admits everyone.
pub fn intersection(lists: &[Vec<IpNet>]) -> Vec<IpNet> {
    let mut clients = vec![IpNet::V4(Default::default()), IpNet::V6(Default::default())];
    for list in lists.iter().filter(|list| !list.is_empty()) {
        let mut common = Vec::new();
        for (a, b) in clients.iter().flat_map(|a| list.iter().map(move |b| (a, b))) {
            if a.contains(b) {
                common.push(*b);
            } else if b.contains(a) {
                common.push(*a);
            }
        }
        clients = common;
    }
    clients
}
