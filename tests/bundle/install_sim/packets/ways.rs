//! Traces ingress requests through the generated objects to the pods, and checks pod egress.

use aic::internal::design::{Balancer, Design, GatewayController, IssuerWord, Route, ServedPort};

use super::*;
use crate::common::bundle::Bundle as References;

struct Tracer<'a> {
    c: &'a Compilation,
    bundle: &'a Bundle,
    policies: &'a Policies<'a>,
    all: References,
}

pub fn check(c: &Compilation, bundle: &Bundle, policies: &Policies) -> Vec<String> {
    let docs = bundle.documents.iter().filter(|(path, _)| path.starts_with("kubernetes/"));
    let objects = docs.flat_map(|(_, docs)| docs).map(|doc| doc.value.clone()).collect();
    let all = References { objects, plan: Value::Null, external: Default::default() };
    let tracer = Tracer { c, bundle, policies, all };
    let routes = c.design.routes();
    let route_error = |route: &Route| {
        Some(format!("a request for {}: {}", route.name(), tracer.trace_request(route).err()?))
    };
    let mut out: Vec<String> = routes.iter().filter_map(route_error).collect();
    if tracer.all.objects.iter().filter(|object| !backend(object).is_null()).count() != routes.len()
    {
        out.push("the bundle and the design have different route counts".into());
    }
    out.extend(c.design.workloads.iter().flat_map(|workload| tracer.egress_errors(workload)));
    out
}

fn backend(route: &Value) -> &Value {
    let rule = &route["spec"]["rules"][0];
    if route["kind"] == "Ingress" {
        &rule["http"]["paths"][0]["backend"]["service"]
    } else {
        &rule["backendRefs"][0]
    }
}

fn pod(namespace: &str, labels: Value) -> Endpoint {
    Endpoint::Pod { namespace: namespace.into(), labels, ip: None }
}

type Step<T = ()> = Result<T, &'static str>;

fn ensure(condition: bool, message: &'static str) -> Step {
    condition.then_some(()).ok_or(message)
}

impl Tracer<'_> {
    fn of_kind(&self, kind: &'static str) -> impl Iterator<Item = &Value> {
        self.all.objects.iter().filter(move |object| object["kind"] == kind)
    }

    /// Whether any object of this kind contains `needle` in its spec.
    fn spec_contains(&self, kind: &'static str, needle: impl ToString) -> bool {
        self.of_kind(kind).any(|object| object["spec"].to_string().contains(&needle.to_string()))
    }

    fn pods(&self, namespace: &str, selector: &Value) -> Vec<Endpoint> {
        let all = self
            .all
            .pods()
            .into_iter()
            .filter(|(owner, _)| owner["metadata"]["namespace"] == namespace);
        all.map(|(_, template)| template["metadata"]["labels"].clone())
            .filter(|labels| selects(selector, labels))
            .map(|labels| pod(namespace, labels))
            .collect()
    }

    fn pods_named(&self, namespace: &str, name: &str) -> Vec<Endpoint> {
        self.pods(namespace, &json!({ "matchLabels": { "app.kubernetes.io/name": name } }))
    }

    fn trace_request(&self, route: &Route) -> Step {
        let is_route = |object: &&Value| {
            !backend(object).is_null() && object["metadata"]["name"] == route.name()
        };
        let object = self.all.objects.iter().find(is_route).ok_or("no route")?;
        self.check_announcement(route)?;
        if !route.gateway.controller.is_sites() {
            self.check_listener(route, object)?;
        }
        let is_issued = |by| ![IssuerWord::Secret, IssuerWord::Existing].contains(&by);
        if !route.is_tcp() && route.gateway.issuer().is_some_and(is_issued) {
            ensure(
                self.spec_contains("Certificate", route.gateway.certificate_secret().unwrap())
                    && self.spec_contains("ClusterIssuer", ""),
                "no certificate",
            )?;
        }
        self.check_access_control(route, object)?;
        self.check_backend(route, backend(object))
    }

    fn check_announcement(&self, Route { gateway, .. }: &Route) -> Step {
        let [pool, layer_two, advertisement, session] = match gateway.balancer {
            Balancer::Cilium => [
                "CiliumLoadBalancerIPPool",
                "CiliumL2AnnouncementPolicy",
                "CiliumBGPAdvertisement",
                "CiliumBGPClusterConfig",
            ],
            Balancer::Metallb => {
                ["IPAddressPool", "L2Advertisement", "BGPAdvertisement", "BGPPeer"]
            }
            _ => return Ok(()),
        };
        ensure(self.spec_contains(pool, gateway.address().unwrap()), "its address is in no pool")?;
        ensure(
            self.spec_contains(
                if gateway.bgp.is_some() { advertisement } else { layer_two },
                &gateway.name,
            ),
            "nothing announces it",
        )?;
        let hosts = self.c.topology.node_addresses(&self.c.design, gateway.hosts(&self.c.design));
        for peer in self.c.topology.peers_of(&self.c.design, gateway) {
            ensure(
                self.spec_contains(session, peer.address) && self.spec_contains(session, peer.asn),
                "a BGP peer is missing",
            )?;
            let Some(leaf) = peer.leaf else { continue };
            let path = format!("network/switches/{}.", self.c.topology.switches[leaf].name);
            let docs = self
                .bundle
                .documents
                .iter()
                .filter(|(name, _)| name.starts_with(&path))
                .flat_map(|(_, docs)| docs);
            let texts = self.bundle.texts.iter().filter(|(name, _)| name.starts_with(&path));
            let file: String = docs
                .map(|doc| doc.value.to_string())
                .chain(texts.map(|(_, text)| text.clone()))
                .collect();
            let expected = [format!("{}/", peer.address), peer.asn.to_string()];
            ensure(
                expected.iter().chain(&hosts).all(|value| file.contains(value)),
                "a leaf lacks the BGP configuration for its hosts",
            )?;
        }
        Ok(())
    }

    fn check_listener(&self, route: &Route, object: &Value) -> Step {
        let parent = &object["spec"]["parentRefs"][0];
        let gateway = self
            .all
            .find("Gateway", parent["namespace"].as_str(), text(&parent["name"]))
            .ok_or("no Gateway")?;
        let listener = list(&gateway["spec"]["listeners"])
            .find(|listener| listener["name"] == parent["sectionName"])
            .ok_or("no listener")?;
        ensure(
            listener["hostname"] == object["spec"]["hostnames"][0],
            "the listener has a different hostname",
        )?;
        let allows = |name: &str| {
            selects(
                &listener["allowedRoutes"]["namespaces"]["selector"],
                &json!({ "kubernetes.io/metadata.name": name }),
            )
        };
        ensure(
            allows(&route.workload.namespace) && !allows("stranger"),
            "the listener allows the wrong namespaces",
        )
    }

    /// Checks that the route or its policies reference the Secret and the allowed CIDRs.
    fn check_access_control(&self, route: &Route, object: &Value) -> Step {
        let filters = &object["spec"]["rules"][0]["filters"];
        let applies = |policy: &&Value| {
            let (target, name) = (&policy["spec"]["targetRefs"][0], &policy["metadata"]["name"]);
            target["kind"] == object["kind"] && target["name"] == route.name()
                || target["port"] == route.outer_port()
                || list(filters).any(|filter| filter["extensionRef"]["name"] == *name)
                || policy["spec"]["service"].is_object() && *name == route.gateway.name
        };
        let config: String =
            self.all.objects.iter().filter(applies).chain([object]).map(Value::to_string).collect();
        let mut required = route.callers().iter().map(ToString::to_string).chain(route.secret());
        ensure(required.all(|value| config.contains(&value)), "anybody may call")
    }

    fn check_backend(&self, route: &Route, backend: &Value) -> Step {
        let (namespace, gateway) = (&route.workload.namespace, gateway_end(route));
        if route.workload.at.source.starts_with("addon.") {
            // The Helm chart creates the Service and its pods.
            return ensure(backend["name"] == *route.service, "wrong backend");
        }
        let kind = backend["kind"].as_str().unwrap_or("Service");
        let spec = &self
            .all
            .find(kind, Some(namespace), text(&backend["name"]))
            .ok_or("no backend")?["spec"];
        let selector = spec["selector"].get("matchLabels").unwrap_or(&spec["selector"]);
        let (pods, port) =
            (self.pods(namespace, &json!({ "matchLabels": selector })), port_of(&route.port));
        let all_accept = |from: &Endpoint| {
            !pods.is_empty() && pods.iter().all(|to| self.policies.allows(from, to, port))
        };
        ensure(all_accept(&gateway), "the gateway reaches no pod")?;
        let strangers =
            [pod("stranger", json!({})), Endpoint::Outside("198.51.100.7".parse().unwrap())];
        ensure(
            !strangers.iter().any(|from| self.policies.allows_ingress(&pods[0], from, port)),
            "clients can bypass the gateway",
        )?;
        let Some(name) = spec["endpointPickerRef"]["name"].as_str() else { return Ok(()) };
        let picker = self.pods_named(namespace, name).pop().ok_or("no picker")?;
        ensure(
            self.policies.allows(&gateway, &picker, tcp(9002)) && all_accept(&picker),
            "the picker is cut off",
        )
    }

    /// Compares the allowed egress of a workload's pods with the design.
    fn egress_errors(&self, workload: &Workload) -> Vec<String> {
        let d = &self.c.design;
        let mut wanted = external_targets(d, workload);
        for other in d.workloads.iter().filter(|other| other.namespace != workload.namespace) {
            for (service, port) in other.all_ports() {
                let allowed = may_call(d, workload, other, &port);
                wanted.extend(
                    self.pods_named(&other.namespace, &service)
                        .into_iter()
                        .map(|to| (to, port.number, port.name.clone(), allowed)),
                );
            }
        }
        let parts =
            if workload.word() == WorkloadWord::Manifest { Vec::new() } else { workload.parts() };
        let sources: Vec<Endpoint> =
            parts.iter().flat_map(|part| self.pods_named(&part.namespace, &part.name)).collect();
        wanted.retain(|(to, number, name, allowed)| {
            sources.iter().any(|from| {
                self.policies.allows(from, to, Port { name, ..tcp(*number) }) != *allowed
            })
        });
        wanted
            .iter()
            .map(|(to, port, _, allowed)| {
                format!(
                    "workload {}: egress to {to:?}:{port} should be allowed: {allowed}",
                    workload.name
                )
            })
            .collect()
    }
}

fn port_of(port: &ServedPort) -> Port<'_> {
    Port { name: &port.name, ..tcp(port.number) }
}

fn gateway_end(Route { gateway, .. }: &Route) -> Endpoint {
    let labels = match gateway.controller {
        GatewayController::Cilium => return Endpoint::Ingress,
        GatewayController::Agentgateway => {
            json!({ "gateway.networking.k8s.io/gateway-name": gateway.name })
        }
        other => json!({ "app.kubernetes.io/name": other }),
    };
    pod(gateway.namespace.as_ref().unwrap(), labels)
}

fn may_call(d: &Design, workload: &Workload, other: &Workload, port: &ServedPort) -> bool {
    let mut named = d.reaches_of(workload).flat_map(|reach| &reach.workloads);
    let is_outside_queues =
        d.queues.iter().all(|queue| !queue.namespaces.contains(&workload.namespace));
    let is_exposed = other.all_ports().iter().any(|(_, port)| port.expose.is_some());
    named.any(|id| d.workloads[*id].name == other.name)
        || port.namespaces.contains(&workload.namespace)
        || is_outside_queues && !is_exposed && !port.is_guarded()
}

/// Returns each external endpoint, its port number and name, and whether the design allows it.
fn external_targets(d: &Design, workload: &Workload) -> Vec<(Endpoint, i64, String, bool)> {
    let (all, internet) = (|| d.reaches_of(workload), d.has_internet(workload));
    let names =
        all().flat_map(|reach| &reach.names).map(|name| Endpoint::Name(name.replace('*', "any")));
    let ranges =
        all().flat_map(|reach| &reach.networks).map(|range| Endpoint::Outside(range.broadcast()));
    let mut out: Vec<_> = names.chain(ranges).map(|end| (end, 443, true)).collect();
    out.push((Endpoint::Name("elsewhere.invalid".into()), 443, internet));
    for proxy in d.cluster.proxy.iter() {
        let (port, allowed) =
            (proxy.host_and_port().unwrap().1, internet || all().any(|reach| reach.proxy));
        out.extend(proxy.ips().into_iter().map(|ip| (Endpoint::Outside(ip), port.into(), allowed)));
    }
    out.into_iter().map(|(end, port, allowed)| (end, port, String::new(), allowed)).collect()
}
