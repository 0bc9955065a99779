//! Builds the `cluster` and `control_plane` declarations.

use super::*;
use crate::language::design::Capability;
use crate::language::design::define::{Shaped as _, Source as _};

impl Builder<'_, '_> {
    pub(super) fn cluster(&self, r: &Reader<'_, '_>, has_control_plane: bool) -> Cluster {
        let distribution: Distribution =
            r.text("distribution").and_then(|name| Distribution::parse(&name)).unwrap_or_default();
        let enum_value = |name: &str| Value::Word(name.into());
        let own_cidr = distribution.profile().cidrs.and_then(|[pods, _]| pods.parse().ok());
        let derived = [
            ("pods", "cidr", Value::Cidr(own_cidr.unwrap_or(default_cidr(244)))),
            ("cluster", "os", enum_value(distribution.own_os().as_str())),
            ("pods", "cni", enum_value(distribution.own_network().as_str())),
        ];
        let r = r.with_derived(&derived);
        let mut cluster = Cluster::read(&r);
        trust::read(&mut cluster, self.lang);
        cluster.is_layer = !has_control_plane && cluster.supplier(Component::Hosts).is_bundle();

        if needs_cidrs(&cluster) && cluster.sound {
            cluster.pods.get_or_insert_with(|| r.default_group());
            cluster.services.get_or_insert(default_cidr(96));
        } else if let Some(pods) = r
            .group("pods")
            .filter(|pods| cluster.sound && !pods.node.broken && !pods.is_set("cidr"))
            && !keeps_own_cni(&cluster)
        {
            if own_cidr.is_none() || cluster.supplier(Component::Kubernetes).is_owner() {
                r.require(&[needs::Missing::new("`cidr` in `pods`", "pods { cidr = … }")]);
            } else if !pods.is_set("cni") {
                self.lang.error(replaces_cni(&cluster));
            }
            cluster.sound = r.sound();
        }
        cluster
    }

    pub(super) fn control_plane(&self, r: &Reader<'_, '_>) -> ControlPlane {
        if r.node.model.is_none() && r.value("hosts").is_none() && r.sound() {
            self.lang.error(
                Diagnostic::error("AIC0108", "the control plane needs `hosts`")
                    .at(r.at().head, "`hosts` is not set")
                    .help(
                        "set `hosts = …`, or use `control_plane : managed` for a cloud \
                        provider's control plane",
                    ),
            );
            r.mark_unsound();
        }
        let mut control_plane = ControlPlane::read(r);
        control_plane.drop_default_port();
        if control_plane.etcd_hosts.is_empty() {
            control_plane.etcd_hosts.clone_from(&control_plane.hosts);
        }
        control_plane
    }
}

/// RHEL runs firewalld by default, which drops the packets that Cilium redirects. Source:
/// cilium/cilium, issue 35388.
pub(super) fn choose_cni_for_firewalld(design: &mut Design) {
    let mut systems = design.pools.iter().filter_map(|pool| pool.os).chain([design.cluster.os]);
    let has_firewalld = design.installs_cluster() && systems.any(|os| os.family() == Family::Rhel);

    let cluster = &mut design.cluster;
    if let Some(pods) = &mut cluster.pods
        && has_firewalld
        && cluster.at.set("pods.cni").is_none()
        && pods.encapsulation != Encapsulation::Geneve
    {
        pods.cni = Cni::Calico;
    }
}

/// Other distributions have default CIDRs, and an existing cluster keeps its current CIDRs.
fn needs_cidrs(cluster: &Cluster) -> bool {
    let distribution = cluster.distribution;
    !distribution.has_default_cidrs()
        && !cluster.distribution.has(Capability::OwnInstaller)
        && cluster.supplier(Component::Kubernetes).is_bundle()
}

/// Whether `pods` only names the node network of a cluster that has a pod network of its own.
pub(super) fn keeps_own_cni(cluster: &Cluster) -> bool {
    let mut fields = cluster.at.fields.keys().filter_map(|key| key.strip_prefix("pods."));
    !needs_cidrs(cluster)
        && cluster.at.set("pods.network").is_some()
        && fields.all(|field| field.trim_end_matches('=') == "network")
}

/// A `pods` block turns off the distribution's own CNI plugin, which must not happen unnoticed.
fn replaces_cni(cluster: &Cluster) -> Diagnostic {
    let message = format!(
        "a `pods` block replaces the CNI plugin of {}, so it needs `cni`",
        cluster.distribution
    );
    Diagnostic::error("AIC0108", message)
        .at(cluster.at.field("pods"), "missing `cni`")
        .suggest(cluster.at.edit("pods.cni", "cilium"))
        .suggest(cluster.at.removal("pods"))
}

/// Returns `10.n.0.0/16`.
fn default_cidr(n: u8) -> IpNet {
    IpNet::new_assert(IpAddr::from([10, n, 0, 0]), 16)
}

/// A layer does not know who else uses a namespace that the design names. Its default policies
/// would cut off their pods.
pub(super) fn leave_namespaces_to_site(design: &mut Design) {
    if !design.cluster.is_layer {
        return;
    }

    let mut names = Vec::new();
    for queue in design.queues.iter().filter(|queue| queue.at.set("namespace").is_some()) {
        names.extend(queue.namespaces.iter().cloned());
    }
    for workload in design.workloads.iter().filter(|it| it.at.set("namespace").is_some()) {
        // A queue's namespace is the bundle's, unless the queue names it too.
        if !design.has_queue_in(&workload.namespace) {
            names.push(workload.namespace.clone());
        }
    }
    for name in design.volumes.iter().flat_map(|volume| &volume.namespaces) {
        let is_declared = design.has_queue_in(name)
            || design.workloads.iter().any(|workload| workload.namespace == *name);
        if !is_declared {
            names.push(name.clone());
        }
    }
    design.cluster.site_namespaces.extend(names);
}
