//! Egress settings: `reaches` on workloads and queues, and the cluster's `proxy`.

use super::*;
use crate::language::design::define::*;

shape! {
    Reaches = "reaches", "Allowed egress, in addition to DNS, the API server and the pods' \
        storage. On a queue, it applies to all pods in the namespace. On a workload, it adds to \
        the queue's rules." {
        later internet: Bool = "false if `names` is set; otherwise the queue's value, or true",
            "Allow all destinations outside the cluster and the design's networks.";
        filled names: Texts, "Allowed DNS names. `*.example.com` matches one label, and \
            `**.example.com` matches one or more. Requires Cilium.";
        filled networks: Cidrs, "Allowed destination CIDRs.";
        filled workloads: Several<Workload>, "Workloads whose ports the pods can connect to, in \
            addition to the open ports that workloads outside queues can always call.";
        filled addons: Several<Addon>, "Add-ons in whose namespaces the pods can reach any pod.";
        default proxy: Bool = "false", "Allow connections to the HTTP proxy, even if `internet` is \
            false.";
    }
    own {
        /// Whether `names` is set, even to an empty list.
        #[serde(skip)]
        by_name: bool = |s| s.says("names");
    }
}

impl Reaches {
    /// Whether this block allows internet access, or `None` if it does not specify.
    pub fn opens(&self) -> Option<bool> {
        self.internet.or(self.by_name.then_some(false))
    }
}

shape! {
    Proxy = "proxy", "Your HTTP proxy. Hosts, containerd, operators and pods use it." {
        required url: Text, "Proxy URL, such as `http://proxy.example.com:3128`.";
        filled addresses: Ips, "IP addresses of the proxy. NetworkPolicies use them if `url` \
            contains a DNS name.";
        filled except: Texts, "DNS names and CIDRs that bypass the proxy, in addition to those \
            declared in the design.";
        default includes_mirrors: Bool = "false", "Whether the registry mirrors are behind the \
            proxy too. Otherwise, they are in `NO_PROXY`.";
    }
}

impl Proxy {
    /// The host and port, if `url` has the form `scheme://host[:port]`.
    pub fn host_and_port(&self) -> Option<(&str, u16)> {
        let (scheme, rest) = self.url.strip_suffix('/').unwrap_or(&self.url).split_once("://")?;
        let default_port =
            [("http", 80), ("https", 443)].into_iter().find(|(name, _)| *name == scheme)?.1;
        let (host, port) = match rest.rsplit_once(':') {
            Some((host, port)) if !rest.ends_with(']') => {
                (host, port.parse().ok().filter(|port| *port > 0)?)
            }
            _ => (rest, default_port),
        };
        Some((host.trim_matches(['[', ']']), port))
    }

    /// The proxy's IP addresses from `url` and `addresses`.
    pub fn ips(&self) -> Vec<IpAddr> {
        let url_ip = self.host_and_port().and_then(|(host, _)| host.parse().ok());
        url_ip.into_iter().chain(self.addresses.iter().copied()).collect()
    }
}

/// A `reaches` block and the pods that it applies to.
#[derive(Clone, Copy)]
pub struct Reacher<'a> {
    /// The egress settings.
    pub reaches: &'a Reaches,
    /// The origin of the queue or workload.
    pub at: &'a Origin,
    /// The name of the queue or workload.
    pub name: &'a str,
    /// The namespace of the pods.
    pub namespace: &'a str,
    /// The workload, or `None` for a queue, whose block applies to the whole namespace.
    pub workload: Option<&'a Workload>,
}

impl Design {
    /// The `reaches` blocks of all valid queues, once for each namespace, then of all valid
    /// workloads.
    pub fn reachers(&self) -> impl Iterator<Item = Reacher<'_>> {
        let mut all = Vec::new();
        for queue in self.queues.iter().filter(|queue| queue.sound) {
            let Some(reaches) = &queue.reaches else { continue };
            for namespace in &queue.namespaces {
                let (at, name) = (&queue.at, &*queue.name);
                all.push(Reacher { reaches, at, name, namespace, workload: None });
            }
        }
        for workload in self.workloads.iter().filter(|workload| workload.sound) {
            let Some(reaches) = &workload.reaches else { continue };
            let Workload { at, name, namespace, .. } = workload;
            all.push(Reacher { reaches, at, name, namespace, workload: Some(workload) });
        }
        all.into_iter()
    }

    /// The `reaches` blocks of the queues in a namespace.
    fn reaches_in(&self, namespace: &str) -> impl Iterator<Item = &Reaches> {
        self.queues_in(namespace).flat_map(|queue| &queue.reaches)
    }

    /// All `reaches` blocks that apply to a workload, starting with the workload's block.
    pub fn reaches_of<'a>(&'a self, workload: &'a Workload) -> impl Iterator<Item = &'a Reaches> {
        workload.reaches.iter().chain(self.reaches_in(&workload.namespace))
    }

    /// Whether pods in a namespace have internet access by default.
    pub fn is_open(&self, namespace: &str) -> bool {
        self.reaches_in(namespace).find_map(Reaches::opens).unwrap_or(true)
    }

    /// Whether the pods of a workload have internet access.
    pub fn has_internet(&self, workload: &Workload) -> bool {
        self.reaches_of(workload).find_map(Reaches::opens).unwrap_or(true)
    }

    /// The pod and Service CIDRs. Unset CIDRs use the distribution's defaults.
    pub fn inner_ranges(&self) -> [Option<IpNet>; 2] {
        let cluster = &self.cluster;
        let [pods, services] =
            cluster.distribution.profile().cidrs.unwrap_or_default().map(|cidr| cidr.parse().ok());
        [cluster.pods.as_ref().map(|pods| pods.cidr).or(pods), cluster.services.or(services)]
    }
}
