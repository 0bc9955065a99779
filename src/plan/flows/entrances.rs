//! Finds the traffic that the objects of a user's manifest ask for: through a route, a node port, a
//! monitor or a webhook, and from an operator.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::calls::{not_generated, server_of_service};
use super::gateways::gateway_pods;
use super::{NAME, Peer, Pods, Port};
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Manifest, Object, kinds, selectors};
use crate::language::design::{
    Capability, Component, Design, GatewayController, Supplier, WorkloadId,
};
use crate::support::base::Span;

/// Pods that an object makes others connect to.
pub(crate) struct Entrance {
    pub workload: WorkloadId,
    /// The kind and the name of the object.
    pub object: String,
    pub at: Span,
    pub sources: Vec<Peer>,
    pub pods: Pods,
    /// Empty if they are unknown.
    pub ports: Vec<Port>,
    /// False for an operator, which may never call its pods.
    pub is_certain: bool,
}

struct Finder<'a> {
    design: &'a Design,
    manifests: &'a [Manifest],
    /// The definitions of the kinds whose objects are in namespaces.
    definitions: &'a [&'a Object],
    workload: WorkloadId,
    object: &'a Object,
    found: Vec<Entrance>,
}

pub(super) fn all(design: &Design, manifests: &[Manifest]) -> Vec<Entrance> {
    let objects = manifests.iter().flat_map(|manifest| &manifest.objects);
    let definitions =
        &Vec::from_iter(objects.filter(|object| object.root.str("spec.scope") == "Namespaced"));

    let mut found = Vec::new();
    for manifest in manifests {
        for object in &manifest.objects {
            let workload = manifest.workload;
            let mut finder = Finder { design, manifests, definitions, workload, object, found };
            finder.read();
            found = finder.found;
        }
    }
    found
}

/// Whether an operator can create pods and Services for the object, on ports that it chooses.
pub(crate) fn is_operated(object: &Object) -> bool {
    let has_pods = object.may_hide_pods() || !object.pods.is_empty();
    has_pods && !object.is_built_in() && !kinds::is_cluster_wide(&object.api_version, &object.kind)
}

impl<'a> Finder<'a> {
    fn read(&mut self) {
        let (object, root) = (self.object, &self.object.root);
        match (object.group(), &*object.kind) {
            ("", "Service") => self.add_node_ports(),
            ("networking.k8s.io", "Ingress") => {
                let backends = root.all("spec.rules.*.http.paths.*.backend.service");
                for backend in backends.chain(root.all("spec.defaultBackend.service")) {
                    let port = backend.get_path("port.number").or(backend.get_path("port.name"));
                    self.add_backend(
                        vec![self.ingress_controller()],
                        backend,
                        port.map(|port| port.as_str()),
                    );
                }
                self.add_acme_solver();
            }
            ("gateway.networking.k8s.io", _) => {
                let parents = Vec::from_iter(
                    root.all("spec.parentRefs.*").map(|parent| self.gateway(parent)),
                );
                for backend in root.all("spec.rules.*.backendRefs.*") {
                    self.add_backend(parents.clone(), backend, Some(backend.str("port")));
                }
            }
            ("traefik.io", _) => {
                for backend in root.all("spec.routes.*.services.*") {
                    self.add_backend(
                        vec![self.ingress_controller()],
                        backend,
                        Some(backend.str("port")),
                    );
                }
            }
            ("route.openshift.io", "Route") => {
                for backend in root.all("spec.to").chain(root.all("spec.alternateBackends.*")) {
                    self.add_backend(vec![Peer::Outside], backend, None);
                }
            }
            ("monitoring.coreos.com", "ServiceMonitor") => self.add_service_monitor(),
            ("monitoring.coreos.com", "PodMonitor") => self.add_pod_monitor(),
            ("admissionregistration.k8s.io", _) => {
                self.add_webhooks("webhooks.*.clientConfig.service")
            }
            ("apiextensions.k8s.io", _) => {
                self.add_webhooks("spec.conversion.webhook.clientConfig.service")
            }
            ("apiregistration.k8s.io", _) => self.add_webhooks("spec.service"),
            // The ports of KubeRay are known.
            ("ray.io", _) => {}
            _ if is_operated(object) || self.is_custom_resource() => self.add_operator(),
            _ => {}
        }
    }

    fn add(&mut self, sources: Vec<Peer>, pods: Pods, ports: Vec<Port>, is_certain: bool) {
        let is_known = |known: &Entrance| {
            known.sources == sources && known.pods == pods && known.ports == ports
        };
        if sources.is_empty() || self.found.iter().any(is_known) {
            return;
        }
        self.found.push(Entrance {
            workload: self.workload,
            object: format!("{} {}", self.object.kind, self.object.name),
            at: self.object.root.span_at("kind"),
            sources,
            pods,
            ports,
            is_certain,
        });
    }

    fn objects(&self) -> impl Iterator<Item = &'a Object> + use<'a> {
        self.manifests.iter().flat_map(|manifest| &manifest.objects)
    }

    /// Opens the pods of a Service. `port` is the number or the name of one of its ports.
    fn add_service(&mut self, sources: Vec<Peer>, service: &Object, port: Option<&str>) {
        let Some(server) = server_of_service(self.workload, service) else { return };

        let mut ports = Vec::new();
        for (entry, target) in service.root.all("spec.ports.*").zip(server.ports) {
            if port.is_none_or(|port| [entry.str("port"), entry.str("name")].contains(&port)) {
                ports.push(target);
            }
        }
        if !ports.is_empty() {
            self.add(sources, server.pods, ports, true);
        }
    }

    /// A node can translate the client's address, so the Service must filter the clients.
    fn add_node_ports(&mut self) {
        let root = &self.object.root;
        if matches!(root.str("spec.type"), "NodePort" | "LoadBalancer")
            || root.has("spec.externalIPs.*")
        {
            self.add_service(vec![Peer::Outside], self.object, None);
        }
    }

    /// Opens the Service that a reference names.
    fn add_backend(&mut self, sources: Vec<Peer>, reference: &Node, port: Option<&str>) {
        let name = reference.str("name");
        let namespace = reference.text_at(&["namespace"]).unwrap_or(&self.object.home);
        let mut neighbors = self.objects().filter(|object| object.home == namespace);
        if let Some(service) =
            neighbors.find(|object| object.is(kinds::SERVICE) && object.name == name)
        {
            return self.add_service(sources, service, port);
        }
        self.add_operated(sources, namespace);
    }

    /// The selectors and the ports of the Services that an operator creates are unknown.
    fn add_operated(&mut self, sources: Vec<Peer>, namespace: &str) {
        if self.objects().any(|object| object.home == namespace && is_operated(object)) {
            self.add(sources, Pods::selected(namespace, not_generated()), Vec::new(), true);
        }
    }

    /// The API server calls from its host, with an address that depends on the CNI plugin.
    fn add_webhooks(&mut self, path: &str) {
        for service in self.object.root.all(path) {
            let port = service.get("port").map_or("443", |port| port.as_str());
            self.add_backend(vec![Peer::Outside], service, Some(port));
        }
    }

    /// cert-manager answers a challenge with a pod in the namespace of the Ingress.
    fn add_acme_solver(&mut self) {
        let issuers = ["cert-manager.io/cluster-issuer", "cert-manager.io/issuer"];
        if issuers.iter().any(|key| self.object.root.annotation(key).is_some()) {
            let (pods, port) = super::gateways::acme_solver(&self.object.home);
            self.add(vec![self.ingress_controller()], pods, vec![Port::tcp(port)], false);
        }
    }

    /// An unknown controller can be in any namespace, or on the host network.
    fn ingress_controller(&self) -> Peer {
        let class = self.object.root.str("spec.ingressClassName");
        let mut gateways =
            self.design.gateways.iter().filter(|gateway| gateway.controller.reads_ingresses());
        match gateways.find(|gateway| gateway.class.as_deref().unwrap_or_default() == class) {
            Some(gateway) => gateway_pods(self.design, gateway).unwrap_or(Peer::Outside),
            None if self.design.has_packaged_traefik()
                && ["", GatewayController::Traefik.as_str()].contains(&class) =>
            {
                Pods::labelled("kube-system", NAME, "traefik").into()
            }
            None => Peer::Outside,
        }
    }

    fn gateway(&self, parent: &Node) -> Peer {
        let namespace = parent.text_at(&["namespace"]).unwrap_or(&self.object.home);
        let gateway = self
            .design
            .gateways
            .iter()
            .find(|gateway| gateway.parent() == (namespace, parent.str("name")));
        gateway.and_then(|gateway| gateway_pods(self.design, gateway)).unwrap_or(Peer::Outside)
    }

    fn prometheus(&self) -> Vec<Peer> {
        let cluster = &self.design.cluster;
        let has_several = cluster.distribution.has(Capability::MonitoringStack);
        match cluster.supplier(Component::Prometheus) {
            Supplier::Bundle | Supplier::Owner if !has_several => {
                vec![Pods::namespace(cluster.prometheus().namespace).into()]
            }
            // It is one of the user's charts, or a distribution's second one for users' monitors.
            _ => vec![Peer::OtherPods],
        }
    }

    /// The namespaces of the manifests in which a monitor looks.
    fn monitored_namespaces(&self) -> Vec<&'a str> {
        let root = &self.object.root;
        let mut names = Vec::from_iter(
            root.all("spec.namespaceSelector.matchNames.*").map(|name| name.as_str()),
        );
        if root.is_on("spec.namespaceSelector.any") {
            names.extend(self.objects().map(|object| object.home.as_str()));
        } else if names.is_empty() {
            names.push(&self.object.home);
        }
        names.sort_unstable();
        names.dedup();
        names
    }

    fn add_service_monitor(&mut self) {
        let root = &self.object.root;
        let Some(selector) = root.get_path("spec.selector") else { return };
        let is_selected = |object: &&Object| {
            object.is(kinds::SERVICE)
                && selectors::matches(selector, |key| Some(object.root.label(key)?.as_str()))
        };

        for namespace in self.monitored_namespaces() {
            let services = Vec::from_iter(
                self.objects().filter(|object| object.home == namespace).filter(is_selected),
            );
            if services.is_empty() {
                self.add_operated(self.prometheus(), namespace);
            }
            for service in services {
                root.all("spec.endpoints.*")
                    .for_each(|endpoint| self.add_endpoint(service, endpoint));
            }
        }
    }

    fn add_endpoint(&mut self, service: &Object, endpoint: &Node) {
        let target = if endpoint.has("port") { None } else { endpoint.get("targetPort") };
        match target.zip(server_of_service(self.workload, service)) {
            Some((port, server)) => {
                self.add(self.prometheus(), server.pods, vec![container_port(port)], true)
            }
            None => self.add_service(self.prometheus(), service, endpoint.text_at(&["port"])),
        }
    }

    fn add_pod_monitor(&mut self) {
        let root = &self.object.root;
        let selector = root
            .get_path("spec.selector")
            .map(|selector| serde_json::from_value::<LabelSelector>(selector.json()));
        let Some(Ok(selector)) = selector else { return };

        for namespace in self.monitored_namespaces() {
            for endpoint in root.all("spec.podMetricsEndpoints.*") {
                let port =
                    ["port", "portNumber", "targetPort"].iter().find_map(|key| endpoint.get(key));
                let ports = Vec::from_iter(port.map(|port| container_port(port)));
                self.add(
                    self.prometheus(),
                    Pods::selected(namespace, selector.clone()),
                    ports,
                    true,
                );
            }
        }
    }

    /// Whether a manifest defines the object's kind, for objects in namespaces.
    fn is_custom_resource(&self) -> bool {
        self.definitions.iter().any(|definition| {
            definition.root.str("spec.names.kind") == self.object.kind
                && definition.root.str("spec.group") == self.object.group()
        })
    }

    /// The operator is in the manifest that defines the kind, or else in one of the add-ons.
    fn add_operator(&mut self) {
        let (design, object) = (self.design, self.object);
        let defines_kind = |other: &Object| {
            other.group() == "apiextensions.k8s.io"
                && other.root.str("spec.group") == object.group()
        };
        let definers =
            self.manifests.iter().filter(|manifest| manifest.objects.iter().any(defines_kind));

        let mut namespaces = Vec::from_iter(
            definers.flat_map(Manifest::started).map(|(started, _)| started.home.as_str()),
        );
        if namespaces.is_empty() {
            namespaces.extend(design.own_charts().map(|chart| chart.namespace()));
        }
        namespaces.sort_unstable();
        namespaces.dedup();

        // Someone else has installed the operator of an unknown kind.
        let is_foreign =
            namespaces.is_empty() || design.cluster.supplier(Component::Kubernetes).is_owner();
        let mut sources =
            Vec::from_iter(namespaces.iter().map(|name| Peer::from(Pods::namespace(name))));
        if object.may_hide_pods() {
            // An operator can also create monitors for its pods.
            if is_foreign {
                sources.push(Peer::OtherPods);
            } else if design.cluster.observability {
                sources.extend(self.prometheus());
            }
        }
        self.add(sources, Pods::selected(&object.home, not_generated()), Vec::new(), false);
    }
}

fn container_port(port: &Node) -> Port {
    let text = port.as_str();
    let target =
        text.parse().map_or_else(|_| IntOrString::String(text.to_owned()), IntOrString::Int);
    Port { target, last: None, protocol: None, name: None }
}
