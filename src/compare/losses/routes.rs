//! Every route with its backend, its entry points, its clients and its authentication.
//!
//! Both revisions answer the same requests: one for each rule that either of them has.

use crate::compare::reading::List;
use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;
use serde_json::{Value, json};

use super::facts::{Backend, Facts, Guarantee};
use super::services::{self, intersection, ranges};
use super::world::{Object, World, entries, items, selects, text};
use crate::compare::reading::plan::Route;
use crate::language::design::Auth;
use crate::plan::flows::Reason;
use crate::support::base::compact::{Order as _, set_of};
use crate::support::base::names::{list_of, some_of};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Request {
    /// `*` for any host.
    host: String,
    path: String,
    is_prefix: bool,
    /// The required headers, method and query, or the port of a TCP route.
    conditions: String,
}

impl Request {
    fn covers(&self, other: &Self) -> bool {
        let is_below = other
            .path
            .strip_prefix(&self.path)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
        covers_host(&self.host, &other.host)
            && if self.is_prefix { is_below } else { !other.is_prefix && self.path == other.path }
            && (self.conditions.is_empty() || self.conditions == other.conditions)
    }

    /// Such as `route chat.example.com/v1/`.
    fn title(&self) -> String {
        let end = if self.is_prefix { "/" } else { "" };
        format!("route {}{}{end} {}", self.host, self.path, self.conditions).trim_end().to_owned()
    }

    /// A gateway uses the most specific rule.
    fn precedence(&self) -> impl Ord {
        (
            !self.host.starts_with('*'),
            self.host.len(),
            !self.is_prefix,
            self.path.len(),
            self.conditions.len(),
        )
    }
}

fn covers_host(pattern: &str, host: &str) -> bool {
    pattern == host || pattern.strip_prefix('*').is_some_and(|end| host.ends_with(end))
}

/// What stands between a client and a backend.
#[derive(Clone, Default)]
struct Guards {
    /// The Gateway, or the class of an Ingress.
    gateway: String,
    entry_points: BTreeSet<String>,
    allow_lists: Vec<Vec<IpNet>>,
    authentication: BTreeMap<String, String>,
}

impl Guards {
    /// Reads a policy, a Middleware or annotations. Their schemas differ, but name these settings
    /// alike.
    fn read(&mut self, settings: &Value) {
        for (key, value) in entries(settings) {
            let name = key.to_lowercase().replace('-', "");
            if (name.contains("sourcerange") || name == "authorization")
                && !ranges(value).is_empty()
            {
                self.allow_lists.push(ranges(value));
            } else if ["auth", "jwt", "oidc", "middlewares"].iter().any(|word| name.contains(word))
            {
                self.authentication.insert(key.clone(), value.to_string());
            } else {
                self.read(value);
            }
        }
    }

    fn read_filter(&mut self, world: &World, route: &Object, filter: &Value) {
        let Some(reference) = filter.get("extensionRef") else { return self.read(filter) };
        let (kind, name) = (text(&reference["kind"]), text(&reference["name"]));
        match world.get(kind, route.namespace(), name) {
            Some(extension) => self.read(&json!({ kind: extension.spec() })),
            // An extension that the bundle does not declare may authenticate.
            None => drop(self.authentication.insert(format!("{kind} {name}"), String::new())),
        }
    }

    fn read_policies(&mut self, world: &World, target: &Object) {
        for kind in world.kinds().filter(|kind| kind.ends_with("Policy")) {
            for policy in world.all_in(kind, target.namespace()) {
                let mut targets = items(&policy.spec()["targetRefs"])
                    .iter()
                    .chain(policy.spec().get("targetRef"));
                if targets.any(|reference| {
                    reference["kind"] == target.kind() && reference["name"] == target.name()
                }) {
                    self.read(&json!({ kind: policy.spec() }));
                }
            }
        }
    }
}

struct Rule<'a> {
    route: &'a Object,
    request: Request,
    backend: Backend,
    guards: Guards,
}

pub fn add(worlds: [&World; 2], facts: &mut [Facts; 2]) {
    let rules = worlds.map(rules);
    let requests = set_of(rules.iter().flatten().map(|rule| &rule.request));

    for request in requests {
        let is_new = rules[0].iter().all(|rule| rule.request != *request);
        let answers = rules.each_ref().map(|rules| answers(rules, request));
        // A route that only one gateway serves can move to another gateway.
        let has_several = answers.iter().any(|by_gateway| by_gateway.len() > 1);

        for (by_gateway, facts) in answers.iter().zip(&mut *facts) {
            for (gateway, rules) in by_gateway {
                // A new host is no part of an old wildcard. A new path must keep the old
                // authentication.
                if is_new && rules[0].request.host != request.host {
                    continue;
                }

                let mut route = request.title();
                if has_several {
                    route += &format!(" on {gateway}");
                }
                add_answer(&route, rules, is_new, facts);
            }
        }

        if answers[1].is_empty()
            && let Some(fact) = facts[0].get_mut(&request.title())
        {
            fact.remainder = remaining_paths(request, &rules);
        }
    }
}

/// The routes that are new, or that admit more clients.
pub fn opened(worlds: [&World; 2]) -> Vec<String> {
    let [old, new] = worlds.map(rules);
    let only_redirects = |rule: &Rule| {
        rule.route.kind() != "Ingress"
            && items(&rule.route.spec()["rules"])
                .iter()
                .all(|route_rule| route_rule["backendRefs"].is_null())
    };

    let names = client_names(worlds[1]);

    // The paths of one host that open in the same way share a line.
    let mut routes = BTreeMap::<(&str, String), BTreeSet<String>>::new();
    for rule in new.iter().filter(|rule| !only_redirects(rule)) {
        let before = Vec::from_iter(
            old.iter()
                .filter(|old_rule| old_rule.request == rule.request && !only_redirects(old_rule)),
        );
        let admitted = Vec::from_iter(
            before.iter().flat_map(|old_rule| intersection(&old_rule.guards.allow_lists)),
        );
        let gained = super::facts::lost_clients(&intersection(&rule.guards.allow_lists), &admitted);
        if gained.is_empty() {
            continue;
        }

        let news = if before.is_empty() { "is new, and admits" } else { "now admits" };
        let mut clients = Vec::new();
        for name in gained.iter().map(|range| names.get(range).unwrap_or(range)) {
            if !clients.contains(name) {
                clients.push(name.clone());
            }
        }
        clients.order_by_key(|name| name.starts_with("the "));

        let text = format!("{news} {}, {}", list_of(&clients, "and"), guard(worlds[1], rule));
        routes.entry((&rule.request.host, text)).or_default().insert(rule.request.title());
    }

    let mut lines = Vec::new();
    for ((host, text), titles) in routes {
        let titles = Vec::from_iter(titles);
        let prefix = format!("route {host}");
        let paths = Vec::from_iter(titles.iter().map(|title| title[prefix.len()..].to_owned()));

        lines.push(match &titles[..] {
            [only] => format!("{only} {text}"),
            _ => format!("{prefix} ({}) {text}", some_of(&paths)),
        });
    }
    lines
}

/// The design's terms for the ranges that stand for the cluster's own hosts and pods.
fn client_names(world: &World) -> BTreeMap<String, String> {
    let table = world.side.list(List::Flows);
    let labels =
        [(Reason::HOST_CLIENT, "the cluster's hosts"), (Reason::POD_CLIENT, "the cluster's pods")];

    let mut names = BTreeMap::new();
    for [source, reason] in table.columns(["source", "reason"]) {
        if let Some((_, name)) = labels.iter().find(|(known, _)| *known == reason) {
            let range = source.trim_start_matches("range ");
            names.insert(format!("clients in {range}"), (*name).to_owned());
        }
    }
    names.insert("clients in 0.0.0.0/0".into(), "any client".into());
    names.insert("clients in ::/0".into(), "any client".into());
    names
}

fn guard(world: &World, rule: &Rule) -> &'static str {
    if !rule.guards.authentication.is_empty() {
        return "with authentication at the gateway";
    }

    // The longest prefix decides which port of the design answers.
    let prefix =
        |route: &Route| route.path.as_deref().unwrap_or("").trim_end_matches('/').to_owned();
    let routes = world.plan.gateways.iter().flat_map(|gateway| &gateway.routes);
    let matching = routes.filter(|route| {
        route.host.as_deref().unwrap_or("*") == rule.request.host
            && rule.request.path.starts_with(&prefix(route))
    });

    match matching.max_by_key(|route| prefix(route).len()) {
        Some(route) if route.auth == Auth::Own.as_str() => {
            "with only the server's own authentication"
        }
        _ => "without authentication at the gateway",
    }
}

/// The new paths below a request that is no longer answered as a whole.
fn remaining_paths(request: &Request, [old, new]: &[Vec<Rule>; 2]) -> Vec<String> {
    let mut paths = Vec::new();
    for Rule { request: part, .. } in new {
        let is_new = request.covers(part) && old.iter().all(|rule| rule.request != *part);
        if is_new && part.path != request.path && !paths.contains(&part.path) {
            paths.push(part.path.clone());
        }
    }
    paths
}

/// The most specific rules for a request, by gateway.
fn answers<'r, 'a>(
    rules: &'r [Rule<'a>],
    request: &Request,
) -> BTreeMap<&'r str, Vec<&'r Rule<'a>>> {
    let matching = || rules.iter().filter(|rule| rule.request.covers(request));
    let mut by_gateway = BTreeMap::<&str, Vec<&Rule>>::new();
    let Some(best) = matching().max_by_key(|rule| rule.request.precedence()) else {
        return by_gateway;
    };

    for rule in matching().filter(|rule| rule.request == best.request) {
        by_gateway.entry(&rule.guards.gateway).or_default().push(rule);
    }
    by_gateway
}

/// `rules` answer the same request on one gateway, through different listeners.
fn add_answer(route: &str, rules: &[&Rule], is_new: bool, facts: &mut Facts) {
    let Some(rule) = rules.last() else { return };
    let entry_points = rules.iter().flat_map(|rule| rule.guards.entry_points.clone());
    facts
        .add(
            format!("the authentication of {route}"),
            Guarantee::Entries(rule.guards.authentication.clone()),
            rule.route,
        )
        .below(route);
    if is_new {
        return;
    }

    facts.add(route, Guarantee::Backend(rule.backend.clone()), rule.route);
    facts
        .add(format!("the gateway of {route}"), Guarantee::names(entry_points), rule.route)
        .below(route);

    let clients = intersection(&rule.guards.allow_lists);
    let is_limited = rule.guards.allow_lists.iter().any(|list| !list.is_empty());
    facts
        .add(format!("the allow list of {route}"), Guarantee::Clients(clients), rule.route)
        .below(route);

    // An open route that states `0.0.0.0/0` is deliberate, unlike a deleted line.
    let limit = Guarantee::Has("its limit on client addresses", is_limited);
    facts.add(format!("the protection of {route}"), limit, rule.route).below(route);
}

fn rules<'a>(world: &World<'a>) -> Vec<Rule<'a>> {
    let mut rules = Vec::new();
    for route in ["HTTPRoute", "GRPCRoute", "TCPRoute", "TLSRoute", "UDPRoute"]
        .into_iter()
        .flat_map(|kind| world.all(kind))
    {
        for parent in items(&route.spec()["parentRefs"]) {
            for (host, guards) in attachments(world, route, parent) {
                add_route(world, route, &host, &guards, &mut rules);
            }
        }
    }
    for ingress in world.all("Ingress") {
        add_ingress(world, ingress, &mut rules);
    }
    rules
}

/// The hosts on which a parent serves a route.
fn attachments(world: &World, route: &Object, parent: &Value) -> Vec<(String, Guards)> {
    let (namespace, name) =
        (parent["namespace"].as_str().unwrap_or(route.namespace()), text(&parent["name"]));
    let mut hosts = Vec::from_iter(items(&route.spec()["hostnames"]).iter().map(text));
    if hosts.is_empty() {
        hosts.push("*");
    }

    let mut guards = Guards { gateway: format!("Gateway {namespace}/{name}"), ..Guards::default() };
    guards.read_policies(world, route);
    let Some(gateway) = world.get("Gateway", namespace, name) else {
        guards.entry_points.insert(
            format!("Gateway {namespace}/{name} {}", text(&parent["sectionName"]))
                .trim_end()
                .into(),
        );
        return hosts.into_iter().map(|host| (host.to_owned(), guards.clone())).collect();
    };
    read_gateway(world, gateway, &mut guards);

    let mut attached = Vec::new();
    for listener in items(&gateway.spec()["listeners"])
        .iter()
        .filter(|listener| admits(world, gateway, listener, route, parent))
    {
        let mut guards = guards.clone();
        guards.entry_points.insert(format!(
            "{} port {}",
            text(&listener["protocol"]),
            listener["port"]
        ));

        let listener_host = listener["hostname"].as_str().unwrap_or("*");
        for host in &hosts {
            let narrower = if covers_host(listener_host, host) {
                host
            } else if covers_host(host, listener_host) {
                listener_host
            } else {
                continue;
            };
            let has_hosts = !["TCP", "UDP"].contains(&text(&listener["protocol"]));
            attached.push((
                if has_hosts {
                    narrower.to_owned()
                } else {
                    format!("{name}:{}", listener["port"])
                },
                guards.clone(),
            ));
        }
    }
    attached
}

fn read_gateway(world: &World, gateway: &Object, guards: &mut Guards) {
    let spec = gateway.spec();
    guards.read_policies(world, gateway);
    guards.entry_points.insert(format!("the class {}", text(&spec["gatewayClassName"])));

    let reference = &spec["infrastructure"]["parametersRef"];
    if let Some(parameters) =
        world.get(text(&reference["kind"]), gateway.namespace(), text(&reference["name"]))
    {
        guards.read(parameters.spec());
    } else if !reference.is_null() {
        // The parameters may have an allow list, and a controller refuses a Gateway without them.
        guards.entry_points = [format!("the parameters {}", text(&reference["name"]))].into();
    }

    // Load balancers also take the address from an annotation, and Traefik from its chart.
    let mut addresses =
        [ranges(&spec["addresses"]), ranges(&spec["infrastructure"]["annotations"])].concat();
    if let Some(chart) =
        world.get("HelmChartConfig", "kube-system", text(&spec["gatewayClassName"]))
    {
        let values: Value =
            serde_saphyr::from_str(text(&chart.spec()["valuesContent"])).unwrap_or_default();
        addresses.extend(ranges(&values["service"]));
    }
    guards
        .entry_points
        .extend(addresses.iter().map(|address| format!("the address {}", address.addr())));
}

fn admits(
    world: &World,
    gateway: &Object,
    listener: &Value,
    route: &Object,
    parent: &Value,
) -> bool {
    let namespaces = &listener["allowedRoutes"]["namespaces"];
    let is_allowed = match text(&namespaces["from"]) {
        "All" => true,
        "Selector" => selects(&namespaces["selector"], &world.namespace_labels(route.namespace())),
        _ => gateway.namespace() == route.namespace(),
    };
    is_allowed
        && parent.get("sectionName").is_none_or(|name| *name == listener["name"])
        && parent.get("port").is_none_or(|port| *port == listener["port"])
}

fn add_route<'a>(
    world: &World,
    route: &'a Object,
    host: &str,
    guards: &Guards,
    rules: &mut Vec<Rule<'a>>,
) {
    for rule in items(&route.spec()["rules"]) {
        let references =
            items(&rule["backendRefs"]).iter().filter(|reference| reference["weight"] != 0);
        let backends = Vec::from_iter(references.map(|reference| backend(world, route, reference)));
        if backends.is_empty() {
            continue;
        }
        let backend = Backend {
            is_certain: backends.iter().all(|backend| backend.is_certain),
            identity: backends.iter().map(|backend| &*backend.identity).collect(),
        };

        let mut guards = guards.clone();
        for filter in items(&rule["filters"]) {
            guards.read_filter(world, route, filter);
        }

        let matches = items(&rule["matches"]);
        for matcher in if matches.is_empty() { &[Value::Null][..] } else { matches } {
            rules.push(Rule {
                route,
                request: request(host, matcher),
                backend: backend.clone(),
                guards: guards.clone(),
            });
        }
    }
}

/// A header or a query parameter can carry a credential, unless it selects a model.
fn condition(pair: &Value) -> String {
    let (name, value) = (text(&pair["name"]), text(&pair["value"]));
    match name.to_lowercase().contains("model") {
        true => format!("{name}={value}"),
        false => format!("{name}=({})", super::checksum(value)),
    }
}

fn request(host: &str, matcher: &Value) -> Request {
    let pairs = items(&matcher["headers"]).iter().chain(items(&matcher["queryParams"]));
    let mut conditions = Vec::from_iter(pairs.map(condition));
    conditions.extend(matcher.get("method").map(Value::to_string));

    let path = &matcher["path"];
    let is_prefix = !["Exact", "RegularExpression"].contains(&text(&path["type"]));
    Request {
        host: host.into(),
        path: text(&path["value"]).trim_end_matches('/').into(),
        is_prefix,
        conditions: conditions.join(" "),
    }
}

fn backend(world: &World, route: &Object, reference: &Value) -> Backend {
    let (kind, name) = (reference["kind"].as_str().unwrap_or("Service"), text(&reference["name"]));
    let namespace = reference["namespace"].as_str().unwrap_or(route.namespace());
    let unknown = |state: &str| Backend {
        is_certain: false,
        identity: format!("{state} {kind} {namespace}/{name} {}", reference["port"]),
    };
    let target = [text(&reference["group"]), kind, namespace, name];
    if namespace != route.namespace() && !is_granted(world, route, target) {
        return unknown("without a ReferenceGrant");
    }
    let Some(target) = world.get(kind, namespace, name) else { return unknown("undeclared") };

    let spec = target.spec();
    if kind == "InferencePool" {
        if world.get("Service", namespace, text(&spec["endpointPickerRef"]["name"])).is_none() {
            return unknown(&spec.to_string());
        }
        return services::selected(
            world,
            namespace,
            &spec["selector"]["matchLabels"],
            &spec["targetPorts"][0]["number"],
            &Value::Null,
        );
    }
    let port = items(&spec["ports"])
        .iter()
        .find(|port| [&port["port"], &port["name"]].contains(&&reference["port"]));
    port.map_or_else(|| unknown("declared"), |port| services::backend(world, target, port))
}

/// Whether a route may refer to an object in another namespace.
fn is_granted(world: &World, route: &Object, [group, kind, namespace, name]: [&str; 4]) -> bool {
    let is_route = |from: &Value| {
        from["group"] == "gateway.networking.k8s.io"
            && from["kind"] == route.kind()
            && from["namespace"] == route.namespace()
    };
    let is_target = |to: &Value| {
        to["group"] == group && to["kind"] == kind && to.get("name").is_none_or(|it| it == name)
    };

    world.all_in("ReferenceGrant", namespace).map(Object::spec).any(|grant| {
        items(&grant["from"]).iter().any(is_route) && items(&grant["to"]).iter().any(is_target)
    })
}

fn add_ingress<'a>(world: &World, route: &'a Object, rules: &mut Vec<Rule<'a>>) {
    let (spec, annotations) = (route.spec(), &route.value["metadata"]["annotations"]);
    let mut guards = Guards::default();
    guards.read(annotations);
    let class =
        spec["ingressClassName"].as_str().or(annotations["kubernetes.io/ingress.class"].as_str());
    guards.gateway = format!("the Ingress class {}", class.unwrap_or("default"));
    guards.entry_points.extend(class.map(|class| format!("the class {class}")));

    let fallback = spec
        .get("defaultBackend")
        .map(|backend| json!({ "http": { "paths": [{ "backend": backend }] } }));
    for rule in items(&spec["rules"]).iter().chain(&fallback) {
        let host = rule["host"].as_str().unwrap_or("*");
        let mut guards = guards.clone();
        if items(&spec["tls"])
            .iter()
            .flat_map(|tls| items(&tls["hosts"]))
            .any(|name| covers_host(text(name), host))
        {
            guards.entry_points.insert("HTTPS port 443".into());
        }

        for path in items(&rule["http"]["paths"]) {
            let service = &path["backend"]["service"];
            let port = service["port"].get("number").unwrap_or(&service["port"]["name"]);
            let backend = backend(world, route, &json!({ "name": service["name"], "port": port }));
            let matcher = json!({ "path": { "type": path["pathType"], "value": path["path"] } });
            rules.push(Rule {
                route,
                request: request(host, &matcher),
                backend,
                guards: guards.clone(),
            });
        }
    }
}
