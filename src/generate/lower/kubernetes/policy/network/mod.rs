//! Translates the list of flows into NetworkPolicies. A flow becomes an egress rule in the
//! namespace of its source, and an ingress rule in the namespace of its destination.

mod cilium;
mod egress;
mod entrances;
mod ingress;
mod narrow;
mod rule;

use k8s_openapi::api::networking::v1::{
    NetworkPolicy, NetworkPolicyEgressRule, NetworkPolicyIngressRule, NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};

use super::super::Input;
use super::super::namespaces::Tenancy;
use super::super::tenants::namespace_exists;
use crate::generate::lower::kinds::{labelled, non_empty, strings};
use crate::generate::lower::object::{Document, FieldOrigin};
use crate::language::design::{Design, Origin};
use crate::plan::flows::{Flow, Flows, Pods, Port, Reason, callable_pods};

/// All network policies for a namespace.
pub(super) fn policies(input: &Input, namespace: &str, tenancy: Tenancy) -> Vec<Document> {
    let flows = input.compilation.flows();
    let Some(isolation) = flows.isolation(namespace) else { return Vec::new() };
    let scope = Scope { input, design: input.design(), flows, namespace, at: tenancy.at };

    let mut policies = vec![scope.default_deny()];
    policies.extend(scope.default_egress());
    policies.extend(scope.queue_policy());
    policies.extend(scope.reaches_policies());

    if namespace_exists(input, namespace) {
        policies.iter_mut().for_each(restrict_to_managed_pods);
    } else {
        policies.extend(scope.manifest_policies());
        policies.extend(scope.entrance_policies());
        policies.extend(scope.chart_policy());
    }

    policies.extend(scope.workload_policies());
    policies.extend(scope.internal_policies());

    if isolation.is_whole() {
        return policies;
    }
    policies.iter().flat_map(|policy| narrow::to_isolated_pods(policy, isolation)).collect()
}

/// The namespace whose policies are generated.
struct Scope<'a> {
    input: &'a Input<'a>,
    design: &'a Design,
    flows: &'a Flows,
    namespace: &'a str,
    at: &'a Origin,
}

/// A policy isolates its pods in the directions whose rules are set.
struct Policy {
    pods: LabelSelector,
    ingress: Option<Vec<NetworkPolicyIngressRule>>,
    egress: Option<Vec<NetworkPolicyEgressRule>>,
}

impl Policy {
    fn ingress(pods: LabelSelector, rules: Vec<NetworkPolicyIngressRule>) -> Self {
        Self { pods, ingress: Some(rules), egress: None }
    }

    fn egress(pods: LabelSelector, rules: Vec<NetworkPolicyEgressRule>) -> Self {
        Self { pods, ingress: None, egress: Some(rules) }
    }

    /// Both directions of a flow whose source and destination are the same pods.
    fn between(flow: &Flow) -> Self {
        let pods = rule::selector(&flow.source);
        let ingress = NetworkPolicyIngressRule { from: rule::local_peers(&pods), ports: None };
        let egress = NetworkPolicyEgressRule { to: rule::local_peers(&pods), ports: None };
        Self { pods, ingress: Some(vec![ingress]), egress: Some(vec![egress]) }
    }

    /// The ingress and the egress of a flow between two sets of pods in one namespace.
    fn ends(flow: &Flow) -> Vec<Self> {
        let source = rule::selector(&flow.source);
        let mut policies = Vec::new();
        for destination in flow.destinations.iter().map(rule::selector) {
            let ingress =
                NetworkPolicyIngressRule { from: rule::local_peers(&source), ports: None };
            let egress =
                NetworkPolicyEgressRule { to: rule::local_peers(&destination), ports: None };
            policies.push(Self::ingress(destination, vec![ingress]));
            policies.push(Self::egress(source.clone(), vec![egress]));
        }
        policies
    }

    fn into_object(self) -> NetworkPolicy {
        let mut types = Vec::new();
        if self.ingress.is_some() {
            types.push("Ingress");
        }
        if self.egress.is_some() {
            types.push("Egress");
        }

        let spec = NetworkPolicySpec {
            pod_selector: Some(self.pods),
            policy_types: Some(strings(types)),
            ingress: self.ingress.and_then(non_empty),
            egress: self.egress.and_then(non_empty),
        };
        NetworkPolicy { spec: Some(spec), ..Default::default() }
    }
}

impl<'a> Scope<'a> {
    fn document<'o>(
        &self,
        origin: impl Into<FieldOrigin<'o>>,
        name: &str,
        policy: Policy,
    ) -> Document {
        self.input.maker.namespaced(origin, self.namespace, name, policy.into_object())
    }

    /// The flows that start in this namespace.
    fn leaving(&self) -> impl Iterator<Item = &'a Flow> {
        self.flows
            .touching(self.namespace)
            .filter(|flow| flow.source.home() == Some(self.namespace))
    }

    fn leaving_for(&self, reason: &Reason) -> Vec<&'a Flow> {
        self.leaving().filter(|flow| flow.reason == *reason).collect()
    }

    /// The egress rules to open ports, if exactly these pods are one of the callers.
    fn open_port_rules(&self, pods: &Pods) -> Vec<NetworkPolicyEgressRule> {
        if !self.flows.callers().contains(pods) {
            return Vec::new();
        }
        let to = rule::peers(&[callable_pods(self.design).into()]);
        vec![NetworkPolicyEgressRule { to, ports: None }]
    }

    fn default_deny(&self) -> Document {
        let pods = LabelSelector::default();
        let policy = Policy { pods, ingress: Some(Vec::new()), egress: Some(Vec::new()) };
        self.document(self.at, "default-deny", policy)
    }

    fn queue_policy(&self) -> Option<Document> {
        let flow = self.leaving_for(&Reason::Queue).pop()?;
        Some(self.document(self.at, "allow-namespace", Policy::between(flow)).because(
            "/spec",
            "The pods of a job connect to each other for rendezvous and NCCL bootstrap.\nA \
            NetworkPolicy cannot select \"pods of the same job\", so this policy covers the \
            namespace.",
        ))
    }

    fn chart_policy(&self) -> Option<Document> {
        let (flow, addon) =
            (self.leaving_for(&Reason::Chart).pop()?, self.design.guest_chart(self.namespace)?);
        let policy = Policy {
            ingress: Some(vec![NetworkPolicyIngressRule::default()]),
            ..Policy::between(flow)
        };
        Some(self.document(&addon.at, "allow-charts", policy).because(
            "/spec",
            "The ports of a chart's pods are unknown. The workloads keep their own policies.",
        ))
    }

    /// The traffic between the roles of a model, and between the pods of a replica.
    fn internal_policies(&self) -> Vec<Document> {
        let mut documents = Vec::new();
        for flow in self.leaving() {
            let (id, suffix) = match flow.reason {
                Reason::Roles(id) => (id, "roles"),
                Reason::Replica(id) => (id, "group"),
                _ => continue,
            };
            let workload = &self.design.workloads[id];
            let name = format!("{}-{suffix}", workload.name);
            documents.push(self.document(&workload.at, &name, Policy::between(flow)));
        }
        documents
    }
}

/// Limits a policy to pods that aic manages, and prefixes its name to avoid conflicts with existing
/// policies.
fn restrict_to_managed_pods(Document { value, .. }: &mut Document) {
    let selector =
        if value["kind"] == "NetworkPolicy" { "podSelector" } else { "endpointSelector" };
    value["spec"][selector]["matchLabels"]["app.kubernetes.io/managed-by"] = "aic".into();
    value["metadata"]["name"] =
        format!("aic-{}", value["metadata"]["name"].as_str().unwrap_or("")).into();
}

/// Closes Longhorn's API and UI to other namespaces, because they have no authentication.
pub(super) fn longhorn_policy(input: &Input) -> Option<Document> {
    let release = input.compilation.addons.find(crate::support::versions::LONGHORN.name)?;
    let apps = LabelSelectorRequirement {
        key: "app".into(),
        operator: "In".into(),
        values: Some(strings(["longhorn-manager", "longhorn-ui"])),
    };
    let pods = LabelSelector { match_expressions: Some(vec![apps]), match_labels: None };

    let own_pods = rule::local_peers(&LabelSelector::default());
    let webhooks = rule::ports(&[Port::tcp(9501), Port::tcp(9502)]);
    let mut rules = vec![
        NetworkPolicyIngressRule { from: own_pods, ports: None },
        NetworkPolicyIngressRule { from: None, ports: webhooks },
    ];
    if input.design().monitored_longhorn().is_some() {
        let selector = Some(labelled("app.kubernetes.io/name", "prometheus"));
        let prometheus =
            Pods { selector, ..Pods::namespace(input.design().cluster.prometheus().namespace) };
        let (from, ports) = (rule::peers(&[prometheus.into()]), rule::ports(&[Port::tcp(9500)]));
        rules.push(NetworkPolicyIngressRule { from, ports });
    }

    let policy = Policy::ingress(pods, rules).into_object();
    let at = &input.design().cluster.at;
    Some(input.maker.namespaced(at, release.namespace(), "aic-longhorn-api", policy).because(
        "/spec/ingress",
        "Longhorn's API has no authentication. Workloads can reach only its webhooks.",
    ))
}
