use std::fmt::Display;
use std::net::IpAddr;

use rustc_hash::FxHashSet;

use crate::language::design::devices::identity::pci_address;
use crate::language::design::{AttachmentName, Cluster};
use crate::language::design::{
    Design, Mount, Nic, Pool, Queue, ServedPort, Storage, SystemRow, Workload,
};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests};
use crate::support::base::names::{Grammar, dns_label_fault};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1408",
    severity: Severity::Error,
    summary: "hostname, label, path or other string has an invalid format",
    check: Plain(check),
    in_yaml: By(&manifests::manifest_value::RULE),
    ..rule!("invalid-string-format")
};

fn check(cx: &Context, report: &mut Report) {
    if !cx.design.cluster.name.is_empty() {
        check_cluster(cx).for_each(|diagnostic| report.push(diagnostic));
    }
    let storages = cx.storages().filter_map(|(_, storage)| server(storage));
    storages.for_each(|diagnostic| report.push(diagnostic));
    for (_, workload, _) in cx.workloads() {
        check_workload(cx.design, workload).for_each(|diagnostic| report.push(diagnostic));
    }
}

fn invalid(at: Span, text: &str, why: impl Display, help: &str) -> Diagnostic {
    RULE.diagnostic(format!("`{text}` {why}")).at(at, "here").help(help)
}

fn check_cluster(cx: &Context) -> impl Iterator<Item = Diagnostic> {
    let hosts = host_names(cx.design).filter_map(|(text, at, help)| {
        let bad = hostname_error(text)?;
        Some(invalid(at, text, format!("is not a valid hostname: {bad}"), help))
    });
    hosts
        .chain(cx.queues().filter_map(|(_, queue)| cohort(queue)))
        .chain(systems(cx.design).flat_map(device_names))
        .chain(existing_names(&cx.design.cluster))
        .chain(cx.pools().flat_map(|(_, pool)| keys(pool)))
}

/// A hostname, its span, and help text with a valid example.
type HostName<'a> = (&'a str, Span, &'static str);

fn host_names(design: &Design) -> impl Iterator<Item = HostName<'_>> {
    let cluster = &design.cluster;
    let at = |field: &str| cluster.at.field(field);
    let ntp = (at("ntp"), "use a hostname or IP address, such as `ntp = [\"ntp.example.com\"]`");
    let domains = [
        (
            cluster.domain.as_str(),
            at("domain"),
            "use a DNS name, such as `domain = \"cluster.local\"`",
        ),
        (
            cluster.label_domain.as_str(),
            at("label_domain"),
            "use a DNS name, such as `label_domain = \"example.com\"`",
        ),
    ];
    let servers = cluster.ntp.iter().map(move |server| (server.as_str(), ntp.0, ntp.1));
    servers.chain(domains).chain(registry(design)).chain(endpoint(design)).chain(site_names(design))
}

fn site_names(design: &Design) -> impl Iterator<Item = HostName<'_>> {
    let domains = design.networks.iter().filter_map(|network| {
        Some((
            network.domain.as_deref()?,
            network.at.field("domain"),
            "use a DNS name, such as `domain = \"example.com\"`",
        ))
    });
    let hosts = design.hosts.iter().filter_map(|host| {
        Some((
            host.dns_name.as_deref()?,
            host.at.field("dns_name"),
            "use a DNS name, such as `\"gpu1.example.com\"`",
        ))
    });
    domains.chain(hosts)
}

/// Validates the names of objects that already exist in the cluster.
fn existing_names(cluster: &Cluster) -> impl Iterator<Item = Diagnostic> {
    let names = &cluster.names;
    let lists = [
        ("monitoring", std::slice::from_ref(&names.monitoring)),
        ("rdma_resources", &names.rdma_resources),
        ("rdma_networks", &names.rdma_networks),
        ("storage_classes", &names.storage_classes),
        ("git_source", names.git_source.as_slice()),
    ];
    let all =
        lists.into_iter().flat_map(|(field, list)| list.iter().map(move |name| (field, name)));

    all.chain(names.priority_classes.values().map(|name| ("priority_classes", name)))
        .filter(|(field, name)| match *field {
            "rdma_networks" => !is_attachment(name),
            _ => !is_key(name),
        })
        .map(|(field, name)| {
            let at = cluster.at.field(&format!("names.{field}"));
            invalid(
                at,
                name,
                "is not a valid Kubernetes name",
                "use the name that `kubectl get` prints",
            )
        })
}

/// `[NAMESPACE/ or ./]NAME[@INTERFACE]`.
fn is_attachment(text: &str) -> bool {
    let relative = text.strip_prefix(AttachmentName::RELATIVE).filter(|name| !name.contains('/'));
    let name = relative.unwrap_or(text);
    match name.split_once('@') {
        Some((network, interface)) => is_key(network) && is_key(interface),
        None => is_key(name),
    }
}

fn registry(design: &Design) -> Option<HostName<'_>> {
    let host = design.cluster.mirror.as_ref()?.split('/').next().unwrap_or("");
    let at = design.cluster.at.field("images.mirror");
    Some((
        host,
        at,
        "use a registry and optional path, such as `mirror = \"registry.example.com/mirror\"`",
    ))
}

fn endpoint(design: &Design) -> Option<HostName<'_>> {
    let control_plane = design.control_plane.as_ref()?;
    let endpoint = control_plane.endpoint.as_deref()?;
    Some((
        endpoint,
        control_plane.at.field("endpoint"),
        "use a hostname or IP address, such as `endpoint = 10.10.0.10`",
    ))
}

/// Returns an error unless `text` is an IP address, or a hostname with an optional port.
fn hostname_error(text: &str) -> Option<String> {
    if text.parse::<IpAddr>().is_ok() {
        return None;
    }

    let (name, port) = match text.split_once(':') {
        Some((name, port)) => (name, Some(port)),
        None => (text, None),
    };
    if let Some(fault) = name.split('.').find_map(|part| dns_label_fault(part, 63)) {
        return Some(fault);
    }

    let bad_port = port.filter(|port| port.parse::<u16>().is_err())?;
    Some(format!("`{bad_port}` is not a valid port"))
}

fn cohort(queue: &Queue) -> Option<Diagnostic> {
    let cohort = queue.cohort.as_ref()?;
    let bad = cohort.split('/').find_map(|part| dns_label_fault(part, 63))?;
    let why = format!("is not a valid cohort name: {bad}");
    Some(invalid(
        queue.at.field("cohort"),
        cohort,
        why,
        "use DNS labels separated by `/`, such as `cohort = \"lab/vision\"`",
    ))
}

fn systems(design: &Design) -> impl Iterator<Item = &SystemRow> {
    let mut known = FxHashSet::default();
    design.hosts.iter().map(|host| &host.system).filter(move |system| known.insert(system.id))
}

fn device_names(system: &SystemRow) -> impl Iterator<Item = Diagnostic> {
    system.nics().filter_map(move |(.., nic)| {
        if bad_device_name(nic).is_none() {
            let address = nic.address.iter().find(|text| pci_address(text).is_none())?;
            let help = "write the address as `lspci -D` prints it, such as `0000:1a:00.0`";
            return Some(invalid(system.span, address, "is not a PCI address", help));
        }

        let why = "is not a valid interface or device name: it must start with a letter and \
            contain at most 15 letters, digits, `-`, `_` or `.`";
        Some(invalid(
            system.span,
            bad_device_name(nic)?,
            why,
            "use the Linux name, such as \
            `interfaces = [\"eth0\"]`",
        ))
    })
}

fn bad_device_name(nic: &Nic) -> Option<&String> {
    nic.interfaces.iter().chain(&nic.devices).find(|name| !is_device_name(name))
}

fn is_device_name(name: &str) -> bool {
    (1..16).contains(&name.len())
        && name.starts_with(|c: char| c.is_ascii_alphabetic())
        && is_plain(name)
}

/// Whether `text` contains only letters, digits, `-`, `_` and `.`.
fn is_plain(text: &str) -> bool {
    text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
}

/// Validates the keys and values of a pool's labels, selector and taints.
fn keys(pool: &Pool) -> impl Iterator<Item = Diagnostic> {
    let (labels, taints) = (pool.at.field("labels"), pool.at.field("taints"));
    let of_labels = pool.labels.iter().map(move |(key, value)| (key, Some(value), labels));
    let of_taints = pool.taints.iter().map(move |taint| (&taint.key, taint.value.as_ref(), taints));
    let selected =
        pool.selector.iter().map(|(key, value)| (key, Some(value), pool.at.field("selector")));
    of_labels.chain(selected).chain(of_taints).filter_map(|(key, value, at)| {
        if is_key(key) { label_value(at, value?) } else { Some(label_key(at, key)) }
    })
}

pub fn is_key(key: &str) -> bool {
    let (domain, name) =
        key.split_once('/').map_or((None, key), |(domain, name)| (Some(domain), name));
    let mut parts = domain.into_iter().flat_map(|domain| domain.split('.'));
    is_label_part(name) && parts.all(|part| dns_label_fault(part, 63).is_none())
}

fn is_label_part(text: &str) -> bool {
    !text.is_empty() && Grammar::Value.holds(text)
}

fn label_key(at: Span, key: &str) -> Diagnostic {
    let why = "is not a valid label key: it must contain at most 63 letters, digits, `-`, `_` or \
        `.`, after an optional `domain/` prefix";
    invalid(at, key, why, "use a key such as `\"example.com/team\"`")
}

fn label_value(at: Span, value: &str) -> Option<Diagnostic> {
    let why =
        "is not a valid label value: it must contain at most 63 letters, digits, `-`, `_` or `.`";
    (!value.is_empty() && !is_label_part(value))
        .then(|| invalid(at, value, why, "shorten the value, or remove the invalid characters"))
}

fn server(storage: &Storage) -> Option<Diagnostic> {
    let server = &storage.file_server()?.server;
    let help = "add the path, as in `server = \"files.example.com:/export\"`";
    (!server.contains(['/', ':']))
        .then(|| invalid(storage.at.field("server"), server, "has no export path", help))
}

fn check_workload(design: &Design, workload: &Workload) -> impl Iterator<Item = Diagnostic> {
    let mounts = (0..workload.mounts.len()).filter_map(move |n| mount(design, workload, n));
    let ports =
        workload.all_ports().into_iter().flat_map(move |(_, port)| served_port(workload, &port));
    let variables = workload.env.iter().flat_map(move |(name, value)| {
        variable(name, value, workload.at.field(&format!("env.{name}")))
    });
    mounts.chain(ports.chain(variables).flatten())
}

fn mount(design: &Design, workload: &Workload, n: usize) -> Option<Diagnostic> {
    let path = &workload.mounts[n].path;
    let at = |field: &str| workload.at.field(field);
    let at = if n == 0 { at("mount.path") } else { at(&format!("mount[{n}].path")) };
    if !is_container_path(path) {
        let why =
            "is not a valid mount path: it must start with `/` and must not contain `:` or `..`";
        return Some(invalid(at, path, why, "use an absolute path, such as `path = \"/data\"`"));
    }
    let other = mounted_at(&workload.mounts[..n], path)?;
    let why =
        format!("is already the mount path of volume `{}`", design.volumes[other.volume].name);
    Some(invalid(at, path, why, "use a different path for each volume"))
}

fn is_container_path(path: &str) -> bool {
    path.starts_with('/') && !path.contains(':') && path.split('/').all(|part| part != "..")
}

fn mounted_at<'a>(mounts: &'a [Mount], path: &str) -> Option<&'a Mount> {
    let path = path.trim_end_matches('/');
    mounts.iter().find(|mount| mount.path.trim_end_matches('/') == path)
}

fn served_port(workload: &Workload, port: &ServedPort) -> [Option<Diagnostic>; 2] {
    let at = |field: &str| workload.at.field(&format!("{}.{field}", port.key));
    let name = port_name_error(&port.name).map(|bad| {
        let why = format!("is not a valid port name: {bad}");
        invalid(at("number"), &port.name, why, "use a short name, such as `port http { … }`")
    });
    let health = port.health.as_ref().filter(|path| !path.starts_with('/')).map(|path| {
        invalid(
            at("health"),
            path,
            "is not a valid HTTP path: it must start with `/`",
            "use a path such as `health = \"/health\"`",
        )
    });
    [name, health]
}

/// Validates an RFC 6335 service name: at most 15 characters, including at least one letter.
fn port_name_error(name: &str) -> Option<String> {
    let no_letter = !name.contains(|c: char| c.is_ascii_lowercase());
    dns_label_fault(name, 15).or_else(|| no_letter.then(|| "it must contain a letter".into()))
}

/// The variables that PyTorch, torchrun and vLLM read as a port number.
const PORT_VARIABLES: [&str; 3] = ["MASTER_PORT", "PET_MASTER_PORT", "VLLM_PORT"];

fn variable(name: &str, value: &str, at: Span) -> [Option<Diagnostic>; 2] {
    let unnamed = name.is_empty() || name.contains(['=', '\0']);
    [
        unnamed.then(|| {
            invalid(
                at,
                name,
                "is not a valid environment variable name",
                "use a non-empty name without `=`",
            )
        }),
        is_invalid_port(name, value).then(|| {
            let why = format!("is not a valid port for `{name}`: it must be from 1 to 65535");
            invalid(at, value, why, "use a port number such as `29500`")
        }),
    ]
}

fn is_invalid_port(name: &str, value: &str) -> bool {
    PORT_VARIABLES.contains(&name)
        && value.starts_with(|c: char| c.is_ascii_digit())
        && value.parse::<u16>().map_or(true, |port| port == 0)
}
