//! Says who supplies each component of a cluster.
//!
//! The inputs are `existing` and the distribution's [`Profile`](super::Profile). Other code asks
//! this table about the component that it needs, instead of testing those inputs.

#![expect(clippy::disallowed_methods, reason = "this table is the one reader of the raw tests")]

use super::{Capability, Cluster, Cni, Existing};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Supplier {
    /// The bundle configures it, if the design needs it. Unless it is a layer, it also creates it.
    Bundle,
    /// It is part of the distribution or of the cloud.
    Distribution,
    /// The cluster's owner has installed it, and the bundle leaves it alone.
    Owner,
    Nobody,
}

impl Supplier {
    pub fn is_bundle(self) -> bool {
        self == Self::Bundle
    }

    pub fn is_distribution(self) -> bool {
        self == Self::Distribution
    }

    pub fn is_owner(self) -> bool {
        self == Self::Owner
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Component {
    /// The cluster as a whole. An owner's cluster has objects and nodes that the design omits.
    Kubernetes,
    /// The API servers and etcd.
    ControlPlane,
    /// The machines' operating system and configuration. A cloud also replaces failed machines.
    Hosts,
    /// The hosts' interfaces, addresses and routes.
    HostNetwork,
    NodeNames,
    /// A cloud's regions, load balancers, volumes and credentials.
    CloudServices,

    Cni,
    /// The GPU operator, or else the provider's device plugin.
    GpuOperator,
    NetworkOperator,
    NodeFeatureDiscovery,

    Prometheus,
    CertManager,
    Scheduler,
    StorageDrivers,
    Namespaces,
    PriorityClasses,
    Ingress,
    LoadBalancer,
    GatewayApi,
    /// The add-on that a value of `existing` names, for tables of add-ons.
    Addon(Existing),
}

/// The Prometheus that scrapes the workloads, and that autoscalers query.
pub(crate) struct Prometheus<'a> {
    pub namespace: &'a str,
    pub url: String,
}

impl Cluster {
    /// Source for OpenShift: openshift/cluster-monitoring-operator, assets/prometheus-k8s and
    /// assets/thanos-querier.
    pub(crate) fn prometheus(&self) -> Prometheus<'_> {
        let (namespace, scheme, service, port) = match self.supplier(Component::Prometheus) {
            Supplier::Distribution => ("openshift-monitoring", "https", "thanos-querier", 9091),
            Supplier::Owner => (self.monitoring(), "http", "prometheus-operated", 9090),
            Supplier::Bundle | Supplier::Nobody => {
                (self.monitoring(), "http", "kube-prometheus-stack-prometheus", 9090)
            }
        };

        let stated = self.names.prometheus.clone();
        Prometheus {
            namespace,
            url: stated.unwrap_or_else(|| format!("{scheme}://{service}.{namespace}.svc:{port}")),
        }
    }

    /// The DNS domain of Services. On OpenShift, `domain` is that of the API and the routes.
    /// Source: openshift/cluster-dns-operator, pkg/operator/controller/controller.go.
    pub(crate) fn service_domain(&self) -> &str {
        self.distribution.profile().service_domain.unwrap_or(&self.domain)
    }

    pub(crate) fn supplier(&self, component: Component) -> Supplier {
        use Supplier::{Bundle, Distribution, Nobody, Owner};

        let of_distribution = |capability, otherwise| match self.distribution.has(capability) {
            true => Distribution,
            false => otherwise,
        };
        let of_owner = |existing, otherwise| if self.has(existing) { Owner } else { otherwise };

        match component {
            Component::Kubernetes => of_owner(Existing::Kubernetes, Bundle),
            Component::ControlPlane
            | Component::Hosts
            | Component::HostNetwork
            | Component::NodeNames => {
                of_distribution(Capability::Cloud, of_owner(Existing::Kubernetes, Bundle))
            }
            Component::CloudServices => of_distribution(Capability::Cloud, Nobody),

            Component::Cni => of_owner(Existing::Cni, self.supplier_of_new_cni()),
            Component::GpuOperator => {
                of_owner(Existing::GpuOperator, of_distribution(Capability::GpuPlugin, Bundle))
            }
            Component::Prometheus => {
                let otherwise = if self.observability { Bundle } else { Nobody };
                of_owner(
                    Existing::Prometheus,
                    of_distribution(Capability::MonitoringStack, otherwise),
                )
            }
            Component::Ingress => {
                let packaged = of_distribution(Capability::Traefik, Nobody);
                of_owner(Existing::Ingress, of_distribution(Capability::Ingress, packaged))
            }
            Component::LoadBalancer => {
                let packaged = of_distribution(Capability::ServiceLb, Bundle);
                of_owner(Existing::LoadBalancer, of_distribution(Capability::Cloud, packaged))
            }

            Component::NetworkOperator => of_owner(Existing::NetworkOperator, Bundle),
            Component::NodeFeatureDiscovery => of_owner(Existing::NodeFeatureDiscovery, Bundle),
            Component::CertManager => of_owner(Existing::CertManager, Bundle),
            Component::Scheduler => of_owner(Existing::Scheduler, Bundle),
            Component::StorageDrivers => of_owner(Existing::StorageDrivers, Bundle),
            Component::Namespaces => of_owner(Existing::Namespaces, Bundle),
            Component::PriorityClasses => of_owner(Existing::PriorityClasses, Bundle),
            Component::GatewayApi => of_owner(Existing::GatewayApi, Bundle),
            Component::Addon(name) => of_owner(name, Bundle),
        }
    }

    fn supplier_of_new_cni(&self) -> Supplier {
        match self.pods.as_ref().map(|pods| pods.cni) {
            Some(Cni::None) => Supplier::Nobody,
            Some(cni) if !self.distribution.packages(cni) => Supplier::Bundle,
            Some(_) => Supplier::Distribution,
            None if self.distribution.has_default_cidrs() => Supplier::Distribution,
            None => Supplier::Nobody,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::support::base::compact::map_of;

    fn cluster(fields: &str) -> Cluster {
        let text = format!(
            "cluster lab {{ kubernetes = \"1.35\", {fields} }}\ncontrol_plane : managed {{}}"
        );
        let sources = map_of([("cluster.aic".to_owned(), text)]);
        crate::generate::compile::compile(&sources, "cluster.aic", Default::default())
            .design
            .cluster
            .clone()
    }

    #[test]
    fn the_owner_comes_before_the_distribution_except_for_a_clouds_hosts() {
        use Supplier::{Bundle, Distribution, Nobody, Owner};

        for (fields, component, expected) in [
            ("distribution = kubeadm", Component::Hosts, Bundle),
            ("existing = [kubernetes]", Component::Hosts, Owner),
            ("distribution = gke, existing = [kubernetes]", Component::Hosts, Distribution),
            ("distribution = gke", Component::GpuOperator, Distribution),
            ("distribution = gke, existing = [gpu_operator]", Component::GpuOperator, Owner),
            ("existing = [gpu_operator]", Component::NodeFeatureDiscovery, Owner),
            ("distribution = openshift", Component::Prometheus, Distribution),
            ("observability { enabled = false }", Component::Prometheus, Nobody),
            ("distribution = k3s", Component::LoadBalancer, Distribution),
        ] {
            assert_eq!(cluster(fields).supplier(component), expected, "{fields}: {component:?}");
        }
    }
}
