use crate::k8s::manifests::kinds;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, selectors};
use crate::language::design::{Component, Workload};
use crate::plan::objects::metrics::is_unscraped_server;
use crate::rules::checks::named_checks;
use crate::rules::manifest_query::ManifestPods;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1624",
    severity: Severity::Warning,
    summary: "Kubernetes object depends on a missing object or setting",
    check: Plain(check),
    checks: CHECKS,
    in_design: Unwritable("selector"),
    opposite: By(&super::manifest_reference::RULE),
    on_manifests: &[Standalone],
    ..rule!("missing-companion-object")
};

named_checks! {
    UNADVERTISED_ADDRESS_POOL = "unadvertised-address-pool",
        "MetalLB IPAddressPool has no L2Advertisement or BGPAdvertisement";
    FQDN_POLICY_WITHOUT_DNS = "fqdn-policy-without-dns",
        "Cilium policy uses toFQDNs, but no policy has a DNS rule";
    BLOCKED_DNS_EGRESS = "blocked-dns-egress",
        "NetworkPolicy restricts egress and does not allow DNS";
    UNMATCHED_SELECTOR = "unmatched-selector",
        "Service or PodDisruptionBudget selects no pods";
    UNKNOWN_MONITOR_PORT = "unknown-monitor-port",
        "ServiceMonitor names a port that its Service does not have";
    COMPUTE_DOMAIN_WITHOUT_IMEX = "compute-domain-without-imex",
        "ComputeDomain exists, but no pool enables IMEX";
    UNSUPPORTED_VOLUME_SNAPSHOT = "unsupported-volume-snapshot",
        "VolumeSnapshot uses storage without snapshot support";
    UNSELECTED_QUEUE_NAMESPACE = "unselected-queue-namespace",
        "ClusterQueue does not select the job's namespace";
    UNCOVERED_QUEUE_RESOURCE = "uncovered-queue-resource",
        "ClusterQueue has no quota for a requested resource";
    UNUSED_RESOURCE_CLAIM = "unused-resource-claim",
        "no container uses the ResourceClaim of the pod";
    SUBDOMAIN_WITHOUT_SERVICE = "subdomain-without-service",
        "no headless Service has the name of a pod's `subdomain`";
    UNSCRAPED_SERVER = "unscraped-server",
        "monitoring does not know the metrics port of a model server";
}

fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.of_kind(&[kinds::IP_ADDRESS_POOL]).filter_map(|pool| unadvertised(cx, pool)));
    report.extend(cx.of_kind(CILIUM_POLICIES).filter_map(|policy| fqdn_without_dns(cx, policy)));
    report
        .extend(cx.of_kind(&[kinds::NETWORK_POLICY]).filter_map(|policy| blocked_dns(cx, policy)));

    report.extend(
        cx.of_kind(&[kinds::SERVICE, kinds::POD_DISRUPTION_BUDGET])
            .filter_map(|object| unmatched_selector(cx, object)),
    );
    report.extend(
        cx.of_kind(&[kinds::SERVICE_MONITOR])
            .filter_map(|monitor| unknown_monitor_port(cx, monitor)),
    );

    report
        .extend(cx.of_kind(&[kinds::COMPUTE_DOMAIN]).filter_map(|domain| missing_imex(cx, domain)));
    report.extend(
        cx.of_kind(&[kinds::VOLUME_SNAPSHOT])
            .filter_map(|snapshot| unsupported_snapshot(cx, snapshot)),
    );
    report.extend(cx.manifest_pods().filter_map(|pods| unresolved_subdomain(cx, &pods)));
    report.extend(cx.workloads().filter_map(|(_, workload, _)| unscraped(cx, workload)));
    report.extend(
        cx.manifest_pods().flat_map(|pods| [check_queue(cx, &pods), unused_claim(&pods)]).flatten(),
    );
}

const CILIUM_POLICIES: &[kinds::GroupKind] =
    &[kinds::CILIUM_NETWORK_POLICY, kinds::CILIUM_CLUSTERWIDE_NETWORK_POLICY];

fn is_selected(selector: &Node, object: &Object) -> bool {
    selectors::matches(selector, |key| Some(object.root.label(key)?.as_str()))
}

fn unadvertised(cx: &Context, pool: &Object) -> Option<Diagnostic> {
    let covers = |Object { root, .. }: &Object| {
        root.has_value("spec.ipAddressPools.*", &pool.name)
            || root.all("spec.ipAddressPoolSelectors.*").any(|selector| is_selected(selector, pool))
            || !root.has("spec.ipAddressPools.*") && !root.has("spec.ipAddressPoolSelectors.*")
    };
    (!cx.of_kind(&[kinds::L2_ADVERTISEMENT, kinds::BGP_ADVERTISEMENT]).any(covers)).then(|| {
        UNADVERTISED_ADDRESS_POOL
            .diagnostic(pool.root.span_at("metadata.name"), format!("{pool} is not advertised"))
            .why("Services get IP addresses that clients cannot reach")
            .help("add an L2Advertisement or a BGPAdvertisement")
    })
}

fn fqdn_without_dns(cx: &Context, policy: &Object) -> Option<Diagnostic> {
    let rule = policy.root.all("spec.egress.*").find(|rule| rule.has("toFQDNs"))?;
    (!cx.of_kind(CILIUM_POLICIES).any(|other| other.root.has("spec.egress.*.toPorts.*.rules.dns")))
        .then(|| {
            FQDN_POLICY_WITHOUT_DNS
                .diagnostic(
                    rule.span_at("toFQDNs"),
                    format!(
                        "{policy} uses `toFQDNs`, but no policy lets Cilium inspect DNS \
                        responses"
                    ),
                )
                .help(
                    "add `rules: { dns: [{ matchPattern: \"*\" }] }` for port 53 of the cluster \
                    DNS",
                )
        })
}

/// Reports a policy that allows some egress but not DNS. The bundle's policies already allow DNS in
/// workload and queue namespaces.
fn blocked_dns(cx: &Context, policy: &Object) -> Option<Diagnostic> {
    (egress_needs_dns(policy)
        && !has_other_dns_policy(cx, &policy.home)
        && !allows_dns(cx, &policy.home))
    .then(|| {
        BLOCKED_DNS_EGRESS
            .diagnostic(
                policy.root.span_at("spec.egress"),
                format!("{policy} restricts egress and does not allow DNS queries"),
            )
            .help("add an egress rule for UDP and TCP port 53")
    })
}

fn egress_needs_dns(policy: &Object) -> bool {
    policy.is_built_in() && policy.root.all("spec.egress.*").any(|rule| !rule.has("to.*.ipBlock"))
}

fn has_other_dns_policy(cx: &Context, namespace: &str) -> bool {
    cx.design.workloads.iter().any(|workload| workload.namespace == namespace)
        || cx.design.has_queue_in(namespace)
        || cx.design.cluster.supplier(Component::Namespaces).is_owner()
}

fn allows_dns(cx: &Context, namespace: &str) -> bool {
    cx.of_kind(&[kinds::NETWORK_POLICY])
        .filter(|policy| policy.home == namespace)
        .flat_map(|policy| policy.root.all("spec.egress.*"))
        .any(|rule| opens_dns_port(rule))
}

fn opens_dns_port(rule: &Node) -> bool {
    !rule.has("ports.*.port")
        || rule.has("ports.*.endPort")
        || ["53", "5353", "dns"].iter().any(|port| rule.has_value("ports.*.port", port))
}

/// The selected pods may be defined elsewhere, and operators add labels to their pods. Therefore
/// only a built-in workload with the same name counts as the intended target.
fn unmatched_selector(cx: &Context, object: &Object) -> Option<Diagnostic> {
    let path =
        if object.is(kinds::SERVICE) { "spec.selector" } else { "spec.selector.matchLabels" };
    let (selector, workload) = (object.root.get_path(path)?, same_name_workload(cx, object)?);
    let pods = workload.pods.first()?;
    let (key, value) = selector.pairs().iter().find(|(key, value)| {
        pods.label(key.as_str())
            .map_or(!workload.is(kinds::STATEFUL_SET), |label| label != value.as_str())
    })?;

    // A kustomization can add the label, and so can a pod that wins an election.
    let is_added = ["leader", "primary", "master"].contains(&value.as_str())
        || super::manifest_value::may_be_patched(cx, value.span)
            && pods.label(key.as_str()).is_none();
    if is_added || selects_any(cx, selector) {
        return None;
    }

    let message = format!(
        "{object} selects no pods: {workload} does not set the pod label `{}={}`",
        key.as_str(),
        value.as_str()
    );
    Some(
        UNMATCHED_SELECTOR
            .diagnostic(value.span, message)
            .help("change the selector to match the labels of the pod template"),
    )
}

fn same_name_workload<'a>(cx: &Context<'a>, object: &Object) -> Option<&'a Object> {
    [kinds::DEPLOYMENT, kinds::STATEFUL_SET, kinds::DAEMON_SET]
        .into_iter()
        .find_map(|kind| cx.resolve_ref(object, kind, &object.name))
        .filter(|workload| cx.distance(object, workload) < 2)
}

fn selects_any(cx: &Context, selector: &Node) -> bool {
    let mut all = cx.objects().flat_map(|object| &object.pods);
    all.any(|pods| selectors::has_all(selector, |key| pods.label(key)))
}

fn unknown_monitor_port(cx: &Context, monitor: &Object) -> Option<Diagnostic> {
    let selector = monitor.root.get_path("spec.selector")?;
    let services: Vec<&Object> = cx
        .of_kind(&[kinds::SERVICE])
        .filter(|service| service.home == monitor.home && is_selected(selector, service))
        .collect();
    let port = monitor.root.all("spec.endpoints.*.port").find(|port| {
        !services.iter().any(|service| service.root.has_value("spec.ports.*.name", port.as_str()))
    })?;
    Some(
        UNKNOWN_MONITOR_PORT
            .diagnostic(
                port.span,
                format!(
                    "{monitor} scrapes port `{}`, but {} has no port with that name",
                    port.as_str(),
                    services.first()?
                ),
            )
            .help("use the name of a Service port"),
    )
}

fn missing_imex(cx: &Context, domain: &Object) -> Option<Diagnostic> {
    let has_imex = cx.pools().any(|(_, pool)| pool.gpu.as_ref().is_some_and(|gpu| gpu.imex));
    (!has_imex && !cx.may_have_other_objects()).then(|| {
        COMPUTE_DOMAIN_WITHOUT_IMEX
            .diagnostic(
                domain.root.span_at("kind"),
                format!("{domain} needs IMEX channels, but no pool enables IMEX"),
            )
            .help("set `gpu { imex = true }` in a pool with multi-node NVLink")
    })
}

fn unsupported_snapshot(cx: &Context, snapshot: &Object) -> Option<Diagnostic> {
    let name = snapshot.root.get_path("spec.source.persistentVolumeClaimName")?;
    let claim = cx.resolve_ref(snapshot, kinds::PERSISTENT_VOLUME_CLAIM, name.as_str())?;
    let storage = cx.storage_of(claim)?;
    (storage.is_of_one_host() && storage.local().is_none()).then(|| {
        UNSUPPORTED_VOLUME_SNAPSHOT
            .diagnostic(
                name.span,
                format!(
                    "{snapshot} uses storage `{}`, which is directory-based and does not \
                    support snapshots",
                    storage.name
                ),
            )
            .help("use a PVC on Ceph or Longhorn")
    })
}

/// Reports a ClusterQueue in the user manifests that never admits the pods.
fn check_queue(cx: &Context, group: &ManifestPods) -> Option<Diagnostic> {
    let queue = group.cluster_queue(cx)?;
    if !selects_namespace(cx, queue, group.object) {
        return Some(unselected_namespace(queue, group.object));
    }
    uncovered_resource(cx, queue, group)
}

fn selects_namespace(cx: &Context, queue: &Object, object: &Object) -> bool {
    let Some(selector) = queue.root.get_path("spec.namespaceSelector") else { return false };
    let namespace = cx.resolve_ref(object, kinds::NAMESPACE, &object.home);
    let label = |key: &str| {
        if key == "kubernetes.io/metadata.name" {
            Some(&*object.home)
        } else {
            Some(namespace?.root.label(key)?.as_str())
        }
    };

    let may_exist = cx.design.cluster.supplier(Component::Namespaces).is_owner()
        || cx.may_have_other_objects()
        || !cx.has_design();
    selectors::matches(selector, label) || namespace.is_none() && may_exist
}

fn unselected_namespace(queue: &Object, object: &Object) -> Diagnostic {
    let message =
        format!("{queue} does not select namespace `{}`, which contains {object}", object.home);
    let help = match queue.root.has("spec.namespaceSelector") {
        true => "give the Namespace the labels of the selector",
        false => "add a `namespaceSelector`; `{}` selects all namespaces",
    };
    UNSELECTED_QUEUE_NAMESPACE
        .diagnostic(queue.root.span_at("spec.namespaceSelector"), message)
        .help(help)
}

fn uncovered_resource(cx: &Context, queue: &Object, group: &ManifestPods) -> Option<Diagnostic> {
    let object = group.object;
    if group.pods.claimed.is_some() {
        return None;
    }

    let settings = &cx.nodes.addon_settings;
    let mut requested =
        group.shape.requests.keys().filter(|name| settings.kueue_needs_quota_for(name));
    let name = requested
        .find(|name| !queue.root.has_value("spec.resourceGroups.*.coveredResources.*", name))?;
    Some(
        UNCOVERED_QUEUE_RESOURCE
            .diagnostic(
                group.pods.asked_at(|resource| resource == name),
                format!("{queue} has no quota for `{name}`, which {object} requests"),
            )
            .help(format!("add `{name}` to `coveredResources`")),
    )
}

fn unused_claim(group: &ManifestPods) -> Option<Diagnostic> {
    let is_unused = group.pods.claimed.is_some()
        && group.pods.pointer.is_some()
        && !group.spec().has("*.*.resources.claims.*");
    is_unused.then(|| {
        UNUSED_RESOURCE_CLAIM
            .diagnostic(
                group.spec().span_at("resourceClaims"),
                format!("{} claims GPUs, but no container uses the claim", group.object),
            )
            .help("add `resources: { claims: [{ name: … }] }` to a container")
    })
}

fn unresolved_subdomain(cx: &Context, group: &ManifestPods) -> Option<Diagnostic> {
    let object = group.object;
    let subdomain = group.spec().get("subdomain")?;

    // The controllers of custom resources create their own Services.
    let has_services = cx.of_kind(&[kinds::SERVICE]).next().is_some();
    if !object.is_built_in() || !has_services {
        return None;
    }

    let name = subdomain.as_str();
    let service = cx.visible_from(object, name).find(|other| other.is(kinds::SERVICE));
    let problem = match service {
        Some(service) if service.root.str("spec.clusterIP") == "None" => return None,
        Some(_) => "its Service is not headless",
        None if cx.design.workloads.iter().any(|other| other.name == name) => return None,
        None => "no Service has that name",
    };
    let message = format!("{object} has the subdomain `{name}`, but {problem}");
    let warning = SUBDOMAIN_WITHOUT_SERVICE.diagnostic(subdomain.span, message);
    Some(
        warning
            .why("the pods get no DNS names, so they cannot find each other")
            .help(format!("add a Service `{name}` with `clusterIP: None` that selects these pods")),
    )
}

fn unscraped(cx: &Context, workload: &Workload) -> Option<Diagnostic> {
    let design = cx.design;
    // A design that lists the extra expects all metrics. For the others, the bundle has a note.
    if design.cluster.extras.is_none() || !is_unscraped_server(design, workload) {
        return None;
    }
    if cx
        .of_kind(&[kinds::SERVICE_MONITOR, kinds::POD_MONITOR])
        .any(|it| it.home == workload.namespace)
    {
        return None;
    }

    let message = format!("monitoring does not scrape workload `{}`", workload.name);
    let diagnostic = UNSCRAPED_SERVER.diagnostic(workload.at.head, message);
    Some(diagnostic.help("name the port that serves `/metrics` `metrics`"))
}
