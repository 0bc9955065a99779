//! Generates the ingress and egress section of the network plan: traffic flows, required DNS
//! records and firewall rules, and verification commands.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::Value;

use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::needs::connectivity::{addresses, gateway_target, joined};
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::{
    Addition, Auth, Design, Gateway, IssuerWord, Protocol, Route, Workload, WorkloadId,
};
use crate::plan::flows::{Peer, Reason};
use crate::support::base::escape::shell_word;

pub(crate) fn is_configured(design: &Design) -> bool {
    !design.gateways.is_empty()
        || design.cluster.proxy.is_some()
        || design.reachers().next().is_some()
}

/// Renders the section, or returns `None` if the design configures no ingress or egress.
pub(super) fn section(c: &Compilation, artifacts: &Artifacts) -> Option<String> {
    let d = &c.design;
    if !is_configured(d) {
        return None;
    }

    let routes = d.routes();
    let mut out = String::from(
        "\n## Ingress and egress\n\n| Source | Destination | DNS record to create | Allow in the \
        firewall | Authentication |\n|---|---|---|---|---|\n",
    );
    out.extend(routes.iter().map(|route| ingress_row(c, route)));
    out.extend(d.gateways.iter().flat_map(|gateway| other_caller_rows(c, gateway)));
    for (id, workload) in d.workloads.with_ids() {
        out += &egress_row(c, id, workload);
        out += &namespace_rows(c, id, workload);
    }
    if let Some(proxy) = &d.cluster.proxy {
        out += &row(["hosts, operators", "the proxy", "", &proxy.url, ""]);
    }

    if d.adds(Addition::Isolation) {
        out += "\n`network/flows.csv` lists every allowed connection with its reason.\n";
    }
    let objects = FinalObjects::of(artifacts);
    for route in &routes {
        out.extend(objects.entrance(route).map(|entrance| verify_commands(c, route, &entrance)));
    }

    let forwarded = String::from_iter(d.workloads.iter().map(|it| port_forwards(it, &objects)));
    if !forwarded.is_empty() {
        out += &format!(
            "\nUse port forwarding to reach the ports that no gateway exposes:\n\n```sh\n\
            {forwarded}```\n"
        );
    }
    Some(out)
}

fn row(cells: [&str; 5]) -> String {
    format!("| {} |\n", cells.map(|cell| if cell.is_empty() { "–" } else { cell }).join(" | "))
}

fn ingress_row(c: &Compilation, route: &Route) -> String {
    let target = gateway_target(c, route.gateway);
    let name = route.port.host.as_ref().map(|host| format!("`{host}` → {target}"));
    let auth = match route.port.auth {
        Auth::None => "",
        Auth::Keys => "API key",
        Auth::Login => "password",
        Auth::Own => "handled by the application",
    };
    let (backend, open) = (
        format!("{}, port {}", route.service, route.port.name),
        format!("{target}, TCP {}", route.outer_port()),
    );
    let clients = joined(c.flows().route_clients(route), "any client");
    row([&clients, &backend, &name.unwrap_or_default(), &open, auth])
}

/// Table rows for ACME challenges and health checks.
fn other_caller_rows(c: &Compilation, gateway: &Gateway) -> impl Iterator<Item = String> {
    let (label, target) = (format!("gateway {}", gateway.name), gateway_target(c, gateway));
    let acme = (gateway.issuer() == Some(IssuerWord::Acme))
        .then(|| row(["the ACME server", &label, "", &format!("{target}, TCP 80"), ""]));
    let checks = gateway
        .checked_from
        .iter()
        .map(move |range| row([&format!("health checks from {range}"), &label, "", &target, ""]));
    acme.into_iter().chain(checks)
}

/// The destinations of a workload, apart from DNS, the API server and its storage.
fn egress_row(c: &Compilation, id: WorkloadId, workload: &Workload) -> String {
    let has_default_policies = c.design.adds(Addition::Isolation)
        && !c.design.has_only_stated_policies(&workload.namespace);
    if !has_default_policies && !c.flows().limits_egress(workload) {
        return row([&workload.name, "not restricted by the bundle", "", "", ""]);
    }

    let mut outside = BTreeSet::new();
    let mut inside = BTreeSet::new();
    for flow in c.flows().leaving(workload) {
        for destination in &flow.destinations {
            match (&flow.reason, destination) {
                (Reason::Internet, _) => outside.insert("the internet".to_owned()),
                (Reason::Proxy, _) => outside.insert("the proxy".to_owned()),
                (Reason::Reaches(_), Peer::Range { cidr, .. }) => outside.insert(cidr.to_string()),
                (_, Peer::Name(name)) => outside.insert(format!("`{name}`")),
                (_, Peer::Server(server)) if server.workload != id => {
                    inside.insert(server.name.clone())
                }
                (Reason::Queue | Reason::Reaches(_), Peer::Pods(pods)) => inside.insert(match pods
                    .home()
                {
                    Some(namespace) if pods.is_whole_namespace() => format!("pods in {namespace}"),
                    _ => "the gateway".to_owned(),
                }),
                _ => continue,
            };
        }
    }

    let firewall = if outside.is_empty() { "" } else { "outbound from the workload's nodes" };
    row([&workload.name, &joined(outside.iter().chain(&inside), "none"), "", firewall, ""])
}

/// Table rows for the namespaces that a workload's ports list.
fn namespace_rows(c: &Compilation, id: WorkloadId, workload: &Workload) -> String {
    let mut rows = String::new();
    for flow in c.flows().touching(&workload.namespace) {
        if flow.reason == Reason::PortNamespaces
            && let Some(server) = flow.server().filter(|server| server.workload == id)
        {
            let source = format!("pods in {}", flow.source.home().unwrap_or_default());
            let ports = joined(flow.ports.iter().flat_map(|port| &port.name), "");
            rows += &row([&source, &format!("{}, port {ports}", server.name), "", "", ""]);
        }
    }
    rows
}

/// The Services and routes of the workloads after the patches, by kind, namespace and name.
struct FinalObjects<'a>(BTreeMap<[&'a str; 3], &'a Value>);

/// Where a route's final object accepts requests.
struct Entrance<'a> {
    host: Option<&'a str>,
    paths: Vec<&'a str>,
}

impl<'a> FinalObjects<'a> {
    const ROUTES: [&'static str; 4] = ["HTTPRoute", "Ingress", "GRPCRoute", "TCPRoute"];

    fn of(artifacts: &'a Artifacts) -> Self {
        let mut all = BTreeMap::new();
        for object in artifacts.of_kinds(&[&["Service"][..], &Self::ROUTES].concat()) {
            let (kind, metadata) = (object.string_of("kind"), &object["metadata"]);
            all.insert([kind, metadata.string_of("namespace"), metadata.string_of("name")], object);
        }
        Self(all)
    }

    /// `None` if a patch has deleted the route.
    fn entrance(&self, route: &Route) -> Option<Entrance<'a>> {
        let (namespace, name) = (route.workload.namespace.as_str(), route.name());
        let object = Self::ROUTES.iter().find_map(|kind| self.0.get(&[kind, namespace, &name]))?;
        let spec = &object["spec"];

        let mut paths = Vec::new();
        for rule in spec["rules"].as_array().into_iter().flatten() {
            let matches = rule["matches"].as_array().or(rule["http"]["paths"].as_array());
            for path in matches.into_iter().flatten().map(|entry| &entry["path"]) {
                paths.extend(path.as_str().or(path["value"].as_str()));
            }
        }
        let host = spec["hostnames"][0].as_str().or(spec["rules"][0]["host"].as_str());
        Some(Entrance { host, paths })
    }
}

impl Entrance<'_> {
    fn forwards(&self, path: &str) -> bool {
        self.paths.iter().any(|prefix| Path::new(path).starts_with(prefix))
    }
}

/// The commands that verify a route step by step.
fn verify_commands(c: &Compilation, route: &Route, entrance: &Entrance) -> String {
    let known = addresses(c, route.gateway).into_iter().next();
    let lookup = if known.is_none() { address_lookup(route) } else { String::new() };
    let address = known.as_deref().unwrap_or("$ADDRESS");
    let url = route.url(address);
    let credentials = match route.port.auth {
        Auth::Keys => "-H \"Authorization: Bearer $KEY\" ",
        Auth::Login => "-H \"Authorization: Basic $(printf %s \"$USER:$PASSWORD\" | base64)\" ",
        Auth::None | Auth::Own => "",
    };
    let lines = match route.port.protocol {
        Protocol::Http => curl_commands(route, entrance, address),
        Protocol::Tcp => format!("curl -v --max-time 3 telnet://{url}\n"),
        Protocol::Grpc => format!(
            "# A server without reflection answers with an error.\ngrpcurl \
                {credentials}{}{url} list\n",
            if route.outer_port() == 80 { "-plaintext " } else { "" }
        ),
    };
    format!(
        "\nVerify access to `{}`, port `{}`:\n\n```sh\n{lookup}{lines}```\n",
        route.service, route.port.name
    )
}

/// The command that looks up the address assigned by the load balancer.
fn address_lookup(route: &Route) -> String {
    let (namespace, name) = route.gateway.parent();
    let (object, field) = if route.gateway.controller.reads_ingresses() {
        (
            format!("ingress {} -n {}", route.name(), route.workload.namespace),
            "loadBalancer.ingress[0]['ip','hostname']",
        )
    } else {
        (format!("gateway {name} -n {namespace}"), "addresses[0].value")
    };
    format!("ADDRESS=$(kubectl get {object} -o jsonpath=\"{{.status.{field}}}\")\n")
}

fn curl_commands(route: &Route, entrance: &Entrance, address: &str) -> String {
    let address = if address.contains(':') { format!("[{address}]") } else { address.to_owned() };
    let scheme = if route.gateway.certificate.is_some() { "https" } else { "http" };
    let origin = format!("{scheme}://{}", entrance.host.unwrap_or(&address));

    // At any other path, the server's own error also shows that it responds.
    let (path, body) = request(route);
    let (request, options) = match entrance.paths.first() {
        Some(first) if !entrance.forwards(&path) => (origin + &shell_word(first), "-isS"),
        _ => (format!("{origin}{}{body}", shell_word(&path)), "-fsS"),
    };

    let auth = route.guarding_engine().map_or(route.port.auth, |_| Auth::Keys);
    let (credentials, second) = match auth {
        Auth::Keys => ("-H \"Authorization: Bearer $KEY\" ", " (expect 401 without an API key)"),
        Auth::Login => ("-u \"$USER\" ", " (expect 401 without a password)"),
        Auth::None | Auth::Own => ("", ""),
    };
    let status = "curl -sS -o /dev/null -w '%{http_code}\\n'";
    format!(
        "# Check that the IP address responds (any status is fine).\n{status} -k \
        --connect-to \"::{address}:\" {request}\n# Check the URL that clients use{second}.\n\
        {status} {request}\n# Check that a pod responds.\ncurl {options} {credentials}{request}\n"
    )
}

/// A path at which the server succeeds, and curl's arguments for a minimal completion request.
fn request(route: &Route) -> (String, String) {
    let prefix = route.prefix();
    let root = prefix.split_once("/v1").map_or(prefix, |(root, _)| root);
    if let Some(model) = route.port.models.first() {
        let body = serde_json::json!({ "model": model, "prompt": "Hi", "max_tokens": 1 });
        let arguments = format!(" --json {}", shell_word(&body.to_string()));
        return (format!("{root}/v1/completions"), arguments);
    }
    if route.guarding_engine().is_some() || route.engine().is_some() && !prefix.is_empty() {
        return (format!("{root}/v1/models"), String::new());
    }

    let health = route.port.health.as_ref().filter(|path| Path::new(path).starts_with(prefix));
    (health.cloned().unwrap_or(format!("{prefix}/")), String::new())
}

fn port_forwards(workload: &Workload, objects: &FinalObjects) -> String {
    let (namespace, mut out) = (workload.namespace.as_str(), String::new());
    for (service, port) in workload.all_ports() {
        let Some(object) = objects.0.get(&["Service", namespace, &service]) else { continue };
        let mut ports = object["spec"]["ports"].as_array().into_iter().flatten();
        let number = ports.find(|entry| entry["name"] == *port.name).map(|entry| &entry["port"]);
        let (Some(number), None) = (number.and_then(Value::as_i64), port.expose) else { continue };

        // Binding a port below 1024 requires root.
        let local = if number < 1024 { number + 8000 } else { number };
        out += &format!("kubectl port-forward -n {namespace} service/{service} {local}:{number}\n");
    }
    out
}
