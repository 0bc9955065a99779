use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use super::super::kubernetes::invalid_string_format::is_key;
use super::{Case, gateways};
use crate::language::design::{
    Auth, Component, GATEWAYS, Gateway, GatewayController, Issuer, Protocol, Proxy, ServedPort,
    Workload,
};
use crate::rules::checks::named_checks;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests};
use crate::support::base::names::dns_label_fault;
use crate::support::base::{Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1912",
    severity: Severity::Error,
    summary: "port, gateway or proxy field is invalid or has no effect",
    check: Plain(check),
    checks: CHECKS,
    in_yaml: By(&manifests::manifest_value::RULE),
    ..rule!("invalid-ingress-egress-field")
};

named_checks! {
    IGNORED_PORT_FIELD = "ignored-port-field",
        "port sets a field that has no effect";
    INVALID_PORT_VALUE = "invalid-port-value",
        "port has an invalid host, path, name or limit";
    RESERVED_PORT_SETTING = "reserved-port-setting",
        "port uses a number, name or feature that is not available to it";
    CONFLICTING_PORT = "conflicting-port",
        "port conflicts with another port or allows no clients";
    INVALID_GATEWAY_VALUE = "invalid-gateway-value",
        "gateway has an invalid field value";
    INVALID_EGRESS_NAME = "invalid-egress-name",
        "egress destination is not a DNS name";
    INVALID_PROXY_VALUE = "invalid-proxy-value",
        "proxy has an invalid URL or exception";
}

fn check(cx: &Context, report: &mut Report) {
    report.extend(login(cx));
    let mut names = Names::default();
    for workload in
        cx.workloads().map(|(_, workload, _)| workload).chain(cx.design.addon_backends())
    {
        for (service, port) in workload.all_ports() {
            let at = |field: &str| workload.at.field(&format!("{}.{field}", port.key));
            let subject = format!("port `{}` of `{service}`", port.name);
            IGNORED_PORT_FIELD.report_first(&subject, at, &ignored_cases(workload, &port), report);
            INVALID_PORT_VALUE.report_first(&subject, at, &value_cases(&port), report);
            RESERVED_PORT_SETTING.report_first(
                &subject,
                at,
                &reserved_cases(cx, workload, &port),
                report,
            );
            let conflicts = conflict_cases(workload, &service, &port, &mut names);
            CONFLICTING_PORT.report_first(&subject, at, &conflicts, report);
        }
    }
    for gateway in gateways(cx) {
        INVALID_GATEWAY_VALUE.report_first(
            &format!("gateway `{}`", gateway.name),
            |field| gateway.at.field(field),
            &gateway_cases(gateway),
            report,
        );
    }
    check_egress(cx, report);
    check_proxy(cx, report);
}

fn check_egress(cx: &Context, report: &mut Report) {
    for source in cx.design.reachers() {
        if source.reaches.names.iter().all(|name| is_destination(name)) {
            continue;
        }

        let kind = if source.workload.is_some() { "workload" } else { "queue" };
        let message =
            format!("{kind} `{}` has an invalid DNS name in `reaches.names`", source.name);
        let diagnostic = RULE.diagnostic(message).at(source.at.field("reaches.names"), "here").help(
            "use a name such as `\"hub.example.com\"` or `\"*.example.com\"`; put IP addresses in \
            `networks`",
        );
        report.push(INVALID_EGRESS_NAME.tag(diagnostic));
    }
}

/// A DNS name, which can start with `*.` for one label, or with `**.` for several.
fn is_destination(text: &str) -> bool {
    let name = text.strip_prefix("**.").or(text.strip_prefix("*."));
    is_name(name.unwrap_or(text))
}

fn check_proxy(cx: &Context, report: &mut Report) {
    let cluster = &cx.design.cluster;
    // The fields of an invalid declaration have placeholder values.
    if let Some(proxy) = &cluster.proxy
        && cluster.sound
    {
        let at = |field: &str| cluster.at.field(field);
        INVALID_PROXY_VALUE.report_first("the proxy", at, &proxy_cases(proxy), report);
    }
}

/// Whether `text` is a DNS name that is short enough to be part of an object name.
fn is_name(text: &str) -> bool {
    text.len() <= 180 && text.parse::<IpAddr>().is_err() && text.split('.').all(is_label)
}

fn is_label(text: &str) -> bool {
    dns_label_fault(text, 63).is_none()
}

fn are_patterns(names: &[String]) -> bool {
    names.iter().all(|name| is_name(name.strip_prefix("*.").unwrap_or(name)))
}

/// Whether `text` has 1 to 253 characters, all alphanumeric or listed in `extra`.
fn is_alphanumeric_or(text: &str, extra: &str) -> bool {
    (1..=253).contains(&text.len())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || extra.contains(c))
}

/// Fields that have no effect.
fn ignored_cases(workload: &Workload, port: &ServedPort) -> Vec<Case> {
    let is_set = |field: &str| workload.at.set(&format!("{}.{field}", port.key)).is_some();
    let needs_auth = matches!(port.auth, Auth::Keys | Auth::Login);
    let gateway_fields = ["host", "path", "listen", "auth", "secret", "from", "max_body", "models"];

    let mut all = gateway_fields
        .map(|field| {
            (
                is_set(field) && !is_set("expose"),
                field,
                "sets a field that applies only to exposed ports",
                "set `expose` to a gateway, or remove the field",
            )
        })
        .to_vec();

    all.extend(["path", "timeout", "max_body", "models"].map(|field| {
        (
            is_set(field) && port.protocol != Protocol::Http,
            field,
            "sets a field that applies only to HTTP",
            "remove the field",
        )
    }));

    all.extend([
        (
            needs_auth && port.protocol == Protocol::Tcp,
            "auth",
            "uses TCP, so the gateway cannot check API keys or passwords",
            "set `auth = own` and authenticate clients in the application",
        ),
        (
            port.listen.is_some() && port.protocol != Protocol::Tcp,
            "listen",
            "sets `listen`, but HTTP and gRPC are always exposed on port 80 or 443",
            "remove `listen`, or set `protocol = tcp`",
        ),
        (
            port.secret.is_some() && !needs_auth,
            "secret",
            "sets `secret`, but its `auth` mode does not use a Secret",
            "set `auth` to `keys` or `login`",
        ),
    ]);
    all
}

fn value_cases(port: &ServedPort) -> [Case; 6] {
    let is_path = port.paths().all(|path| {
        path.starts_with('/')
            && is_alphanumeric_or(path, "/-_.~")
            && !path.contains("//")
            && path.split('/').all(|part| part != "." && part != "..")
    });
    [
        (
            !port.host.as_deref().is_none_or(is_name),
            "host",
            "has a `host` that is not a valid DNS name",
            "use a lowercase name without a scheme, port or path, such as `\"chat.example.com\"`",
        ),
        (
            !is_path,
            "path",
            "has an invalid `path`",
            "start with `/`, and use only letters, digits and `-_.~` between slashes, with no \
            empty, `.` or `..` segment, as in `\"/chat\"`",
        ),
        (
            !port.secret.as_deref().is_none_or(is_name),
            "secret",
            "has an invalid Secret name",
            "set `secret` to the name of a Secret, never to the key itself",
        ),
        (
            !port.namespaces.iter().all(|name| is_label(name)),
            "namespaces",
            "has an invalid namespace name",
            "use up to 63 lowercase letters and digits, with `-` allowed between them",
        ),
        (
            port.models.len() > 64
                || !port.models.iter().all(|name| is_alphanumeric_or(name, "/-_.:@")),
            "models",
            "has invalid or too many names in `models`",
            "list at most 64 names that contain only letters, digits and `/-_.:@`",
        ),
        (
            port.max_body.is_some_and(|size| !(1..1 << 31).contains(&size.whole())),
            "max_body",
            "has a `max_body` outside the range that a gateway can buffer",
            "use a positive size below 2GiB, or remove `max_body`",
        ),
    ]
}

/// Names, port numbers and features that the bundle reserves.
fn reserved_cases(cx: &Context, workload: &Workload, port: &ServedPort) -> [Case; 4] {
    let (has_models, is_exposed) = (!port.models.is_empty(), port.expose.is_some());
    let is_picked = workload.inference().is_some() && workload.picked_port() == Some(port);
    let is_named = |other: &Workload| {
        other.namespace == workload.namespace
            && other.parts().iter().any(|part| part.name == workload.picker())
    };
    let is_reserved = [80, 15_000, 15_020, 15_021].contains(&port.listen.unwrap_or(port.number));
    [
        (
            has_models && is_exposed && !is_picked,
            "models",
            "sets `models`, which is allowed on only one port of an `inference` workload and not \
            inside a role",
            "move or remove `models`",
        ),
        (
            has_models && cx.design.workloads.iter().any(is_named),
            "models",
            "needs the name `…-picker` for its endpoint picker, but a workload or role already \
            uses it",
            "rename that workload or role",
        ),
        (
            is_exposed && port.protocol == Protocol::Tcp && is_reserved,
            "listen",
            "would listen on a port that the gateway reserves",
            "choose a different port with `listen = …`",
        ),
        (
            is_exposed && workload.namespace == GATEWAYS,
            "expose",
            "is exposed from the namespace that is reserved for gateways",
            "use a different `namespace`",
        ),
    ]
}

/// The object names, port numbers and Secrets used by earlier ports, by namespace.
#[derive(Default)]
struct Names {
    objects: BTreeSet<(String, String)>,
    numbers: BTreeMap<(String, String), Vec<i64>>,
    secrets: BTreeMap<(String, String), Auth>,
}

fn conflict_cases(
    workload: &Workload,
    service: &str,
    port: &ServedPort,
    names: &mut Names,
) -> [Case; 4] {
    let key = |name: &str| (workload.namespace.clone(), name.to_owned());
    let numbers = names.numbers.entry(key(service)).or_default();
    let (is_duplicate, has_objects) =
        (numbers.contains(&port.number), numbers.is_empty() || port.expose.is_some());
    numbers.push(port.number);
    let name = format!("{service}-{}", port.name);
    let is_taken = has_objects
        && (!names.objects.insert(key(&name))
            || ["allow-dns", "allow-outside", "default-deny"].contains(&&*name));
    let mixes_auth = port
        .secret
        .as_ref()
        .is_some_and(|secret| *names.secrets.entry(key(secret)).or_insert(port.auth) != port.auth);
    let is_set = |field: &str| workload.at.set(&format!("{}.{field}", port.key)).is_some();
    [
        (
            is_duplicate,
            "number",
            "has the same number as another port",
            "merge the two ports into one",
        ),
        (
            is_taken,
            "",
            "would generate objects whose names are already used in the namespace",
            "rename the port",
        ),
        (
            mixes_auth,
            "secret",
            "uses the same Secret for API keys and passwords",
            "use a separate Secret for each `auth` mode",
        ),
        (
            is_set("from") && port.from.is_empty(),
            "from",
            "has an empty `from`, which blocks all clients",
            "add a source range; to keep the port inside the cluster, set only its `number`",
        ),
    ]
}

fn gateway_cases(gateway: &Gateway) -> [Case; 9] {
    let is_access_control = |key: &String| {
        ["-source-range", "/auth-type", "/auth-secret", "/satisfy"]
            .iter()
            .any(|end| key.ends_with(end))
    };
    let parts = if gateway.controller == GatewayController::Site { 2 } else { 1 };
    let is_class = |class: &str| class.split('/').count() == parts && class.split('/').all(is_name);
    let is_issuer = |issuer: &Issuer| match issuer {
        Issuer::Acme { server, .. } => server.starts_with("https://"),
        Issuer::Ca { secret } | Issuer::Secret { secret } => is_name(secret),
        Issuer::Existing => true,
    };
    [
        (
            gateway.listener.as_deref().is_some_and(|name| !is_name(name)),
            "listener",
            "has an invalid listener name",
            "use the `name` of an entry in the Gateway's `spec.listeners`",
        ),
        (
            gateway.at.set("from").is_some() && gateway.from.is_empty(),
            "from",
            "has an empty `from`, which blocks all clients",
            "add a source range, or remove `from` to allow all clients",
        ),
        (
            gateway.controller == GatewayController::Nginx
                && gateway.annotations.keys().any(is_access_control),
            "annotations",
            "has an annotation that would override the access control of its ports",
            "use `from` and `auth` instead of the annotation",
        ),
        (
            gateway.addresses.iter().any(|(a, b)| a > b || a.is_ipv4() != b.is_ipv4()),
            "addresses",
            "has an address range that is reversed or mixes IPv4 and IPv6",
            "put the lower address first, and use one IP family",
        ),
        (
            !gateway.class.as_deref().is_none_or(is_class),
            "class",
            "has an invalid `class`",
            "use a class name such as `\"nginx\"`, or `\"namespace/name\"` with `controller = \
            site`",
        ),
        (
            !gateway.namespace.as_deref().is_none_or(is_label),
            "namespace",
            "has an invalid namespace name",
            "use up to 63 lowercase letters and digits, with `-` allowed between them",
        ),
        (
            !gateway.annotations.keys().all(|key| is_key(key)),
            "annotations",
            "has an invalid annotation key",
            "use a key such as `\"example.com/key\"`",
        ),
        (
            gateway.certificate.iter().any(|cert| !are_patterns(&cert.names)),
            "certificate.names",
            "has an invalid DNS name in `certificate.names`",
            "use a name such as `\"chat.example.com\"` or `\"*.example.com\"`",
        ),
        (
            gateway.certificate.iter().any(|cert| !is_issuer(&cert.issuer)),
            "certificate",
            "has a certificate with an invalid `secret` or `server`",
            "use a valid Secret name, or an `https://` URL for the ACME server",
        ),
    ]
}

fn proxy_cases(proxy: &Proxy) -> [Case; 3] {
    let is_url = proxy
        .host_and_port()
        .is_some_and(|(host, _)| is_name(host) || host.parse::<IpAddr>().is_ok());
    [
        (
            proxy.url.contains('@'),
            "proxy.url",
            "URL contains credentials, which would be copied into generated files and pods",
            "remove the credentials, and configure the proxy to allow the hosts' IP addresses",
        ),
        (
            !is_url,
            "proxy.url",
            "URL must consist of a scheme, host and port",
            "use a URL such as `\"http://proxy.example.com:3128\"`",
        ),
        (
            !proxy.except.iter().all(|text| is_alphanumeric_or(text, "/-_.:")),
            "proxy.except",
            "has an `except` entry that is not valid in `NO_PROXY`",
            "put one name or CIDR in each string; use `\".example.com\"` to match all subdomains",
        ),
    ]
}

fn login(cx: &Context) -> Option<crate::support::base::Diagnostic> {
    use crate::language::design::Distribution::*;
    let cluster = &cx.design.cluster;
    let (issuer, login) = cluster.issuer()?;
    let at = cluster.at.field("login.issuer");

    let is_url = url::Url::parse(issuer).is_ok_and(|url| {
        url.scheme() == "https"
            && url.query().is_none()
            && url.fragment().is_none()
            && url.username().is_empty()
    });
    let texts = [issuer, &login.client, &login.user_claim, &login.groups_claim];
    let is_separator = |c: char| c.is_whitespace() || c == ',';
    if !is_url || texts.iter().any(|text| text.is_empty() || text.contains(is_separator)) {
        let at = if is_url { cluster.at.field("login") } else { at };
        let error = RULE.diagnostic("the API server would refuse the OIDC settings").at(at, "here");
        return Some(error.help(if is_url {
            "give each field of `login` a value that is not empty and has no spaces or commas"
        } else {
            "use an `https` issuer without a user name, a query or a fragment"
        }));
    }

    let is_generated = matches!(cluster.distribution, Kubeadm | K3s | Rke2)
        && cluster.supplier(Component::Kubernetes).is_bundle();
    (!is_generated).then(|| {
        RULE.diagnostic("the bundle does not configure OIDC on this cluster's API server")
            .with_severity(Severity::Warning)
            .at(at, "used only for the kubeconfig and the RoleBindings")
            .help(
                "add the issuer to the cluster yourself, with the prefix `oidc:` for users and \
                groups",
            )
    })
}
