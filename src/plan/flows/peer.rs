//! The ends and the ports of a flow.

use std::fmt;
use std::net::IpAddr;

use ipnet::IpNet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use crate::language::design::{ServedPort, WorkloadId};
use crate::plan::objects::kinds::{int, labelled};

/// The label with the name of a workload, or of one of its roles or job replicas.
pub(crate) const NAME: &str = "app.kubernetes.io/name";
/// The label with the name of the workload that a role belongs to.
pub(crate) const PART_OF: &str = "app.kubernetes.io/part-of";

#[derive(Clone, PartialEq)]
pub(crate) enum Peer {
    /// Any address or pod, except in the namespaces that deny traffic by default.
    Outside,
    /// Any pod, except in the namespaces that deny traffic by default.
    OtherPods,
    /// The workloads that may call open ports. One peer for all keeps the list linear in size.
    Callers,
    Pods(Pods),
    Server(Server),
    Range {
        cidr: IpNet,
        except: Vec<IpNet>,
    },
    /// A DNS name or pattern.
    Name(String),
    Entity(Entity),
    /// The Service of the named gateway.
    Gateway(String),
    /// The named route at its gateway.
    Route(String),
}

/// Peers that Cilium matches by identity, because an address range does not match them.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Entity {
    ApiServer,
    Nodes,
    Gateway,
}

impl Entity {
    pub fn cilium_names(self) -> &'static [&'static str] {
        match self {
            Self::ApiServer => &["kube-apiserver"],
            Self::Nodes => &["host", "remote-node"],
            Self::Gateway => &["ingress"],
        }
    }
}

#[derive(Clone, PartialEq)]
pub(crate) struct Pods {
    pub namespaces: Namespaces,
    /// `None` selects all pods.
    pub selector: Option<LabelSelector>,
}

#[derive(Clone, PartialEq)]
pub(crate) enum Namespaces {
    All,
    Named(String),
    /// The namespaces that have this label with an empty value.
    Labelled(&'static str),
}

/// The pods of a workload or role that listen on ports, or those behind a user's Service.
#[derive(Clone, PartialEq)]
pub(crate) struct Server {
    pub workload: WorkloadId,
    /// The name of the workload, the role or the user's Service.
    pub name: String,
    /// The Service that clients connect to.
    pub service: String,
    pub pods: Pods,
    pub ports: Vec<Port>,
}

#[derive(Clone, PartialEq)]
pub(crate) struct Port {
    /// Only the Service of a user manifest can refer to a port by name alone.
    pub target: IntOrString,
    /// The end of a range that starts at `target`.
    pub last: Option<u16>,
    /// `None` means TCP.
    pub protocol: Option<String>,
    /// The name of the `port` block.
    pub name: Option<String>,
}

impl Port {
    pub fn tcp(number: impl Into<i64>) -> Self {
        let target = IntOrString::Int(int(number.into()));
        Self { target, last: None, protocol: Some("TCP".into()), name: None }
    }

    pub(super) fn range(protocol: &str, ports: std::ops::RangeInclusive<u16>) -> Self {
        let (first, last) = ports.into_inner();
        Self { last: Some(last), protocol: Some(protocol.into()), ..Self::tcp(first) }
    }

    pub(super) fn includes(&self, number: u16) -> bool {
        let Some(first) = self.number() else { return false };
        (first..=self.last.map_or(first, i32::from)).contains(&number.into())
    }

    pub(super) fn udp(number: u16) -> Self {
        Self { protocol: Some("UDP".into()), ..Self::tcp(number) }
    }

    pub(super) fn declared(port: &ServedPort) -> Self {
        Self { name: Some(port.name.clone()), ..Self::tcp(port.number) }
    }

    pub fn number(&self) -> Option<i32> {
        match self.target {
            IntOrString::Int(number) => Some(number),
            IntOrString::String(_) => None,
        }
    }
}

impl Pods {
    pub fn namespace(name: &str) -> Self {
        Self { namespaces: Namespaces::Named(name.to_owned()), selector: None }
    }

    pub(super) fn selected(namespace: &str, selector: LabelSelector) -> Self {
        Self { selector: Some(selector), ..Self::namespace(namespace) }
    }

    /// Selects the same pods as [`Self::namespace`], but with an empty pod selector.
    pub fn every(namespace: &str) -> Self {
        Self::selected(namespace, LabelSelector::default())
    }

    pub(super) fn labelled(namespace: &str, key: &str, value: &str) -> Self {
        Self::selected(namespace, labelled(key, value))
    }

    pub(super) fn named_in(namespace: &str, names: Vec<String>) -> Self {
        Self::by_name(namespace, "In", names)
    }

    pub(super) fn all_except(namespace: &str, names: Vec<String>) -> Self {
        if names.is_empty() {
            return Self::every(namespace);
        }
        Self::by_name(namespace, "NotIn", names)
    }

    fn by_name(namespace: &str, operator: &str, names: Vec<String>) -> Self {
        let requirement = LabelSelectorRequirement {
            key: NAME.into(),
            operator: operator.into(),
            values: Some(names),
        };
        let selector =
            LabelSelector { match_expressions: Some(vec![requirement]), match_labels: None };
        Self::selected(namespace, selector)
    }

    /// The namespace, if the pods are in exactly one.
    pub fn home(&self) -> Option<&str> {
        match &self.namespaces {
            Namespaces::Named(name) => Some(name),
            Namespaces::All | Namespaces::Labelled(_) => None,
        }
    }

    pub fn is_whole_namespace(&self) -> bool {
        self.selector.as_ref().is_none_or(|selector| *selector == LabelSelector::default())
    }

    /// Whether these pods include those of `part`, which belongs to the workload named `whole`.
    pub(super) fn include(&self, namespace: &str, whole: &str, part: &str) -> bool {
        if self.home() != Some(namespace) {
            return false;
        }
        let Some(selector) = &self.selector else { return true };

        for (key, value) in selector.match_labels.iter().flatten() {
            let has_label = key == NAME && value == part || key == PART_OF && value == whole;
            if !has_label {
                return false;
            }
        }
        for requirement in selector.match_expressions.iter().flatten() {
            let is_listed = requirement.values.iter().flatten().any(|name| name == part);
            if is_listed != (requirement.operator == "In") {
                return false;
            }
        }
        true
    }
}

impl Peer {
    pub fn pods(&self) -> Option<&Pods> {
        match self {
            Self::Pods(pods) | Self::Server(Server { pods, .. }) => Some(pods),
            _ => None,
        }
    }

    /// The namespace, if the peer consists of pods in exactly one.
    pub fn home(&self) -> Option<&str> {
        self.pods()?.home()
    }

    pub fn contains(&self, address: IpAddr) -> bool {
        match self {
            Self::Outside => true,
            Self::Range { cidr, except } => {
                cidr.contains(&address) && !except.iter().any(|range| range.contains(&address))
            }
            _ => false,
        }
    }
}

impl From<Pods> for Peer {
    fn from(pods: Pods) -> Self {
        Self::Pods(pods)
    }
}

impl From<IpNet> for Peer {
    fn from(cidr: IpNet) -> Self {
        Self::Range { cidr, except: Vec::new() }
    }
}

impl From<IpAddr> for Peer {
    fn from(address: IpAddr) -> Self {
        IpNet::from(address).into()
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Outside => write!(f, "outside"),
            Self::OtherPods => write!(f, "other pods"),
            Self::Callers => write!(f, "callers"),
            Self::Pods(pods) | Self::Server(Server { pods, .. }) => write!(f, "{pods}"),
            Self::Range { cidr, except } => {
                write!(f, "range {cidr}")?;
                except.iter().try_for_each(|range| write!(f, " !{range}"))
            }
            Self::Name(name) => write!(f, "name {name}"),
            Self::Entity(entity) => write!(f, "entity {}", entity.cilium_names().join(" ")),
            Self::Gateway(name) => write!(f, "gateway {name}"),
            Self::Route(name) => write!(f, "route {name}"),
        }
    }
}

/// Writes `pods NAMESPACE`, followed by one word for each condition on the labels.
impl fmt::Display for Pods {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.namespaces {
            Namespaces::All => write!(f, "pods *")?,
            Namespaces::Named(name) => write!(f, "pods {name}")?,
            Namespaces::Labelled(key) => write!(f, "pods {key}=")?,
        }
        let Some(selector) = &self.selector else { return Ok(()) };

        for (key, value) in selector.match_labels.iter().flatten() {
            write!(f, " {key}={value}")?;
        }
        for requirement in selector.match_expressions.iter().flatten() {
            let sign = match &*requirement.operator {
                "In" => "=",
                "Exists" => "=*",
                "DoesNotExist" => "!=*",
                _ => "!=",
            };
            let values = requirement.values.as_deref().unwrap_or_default();
            write!(f, " {}{sign}{}", requirement.key, values.join("|"))?;
        }
        Ok(())
    }
}

impl fmt::Display for Port {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let protocol = self.protocol.as_deref().unwrap_or("TCP");
        match &self.target {
            IntOrString::Int(first) if let Some(last) = self.last => {
                write!(f, "{first}-{last}/{protocol}")?
            }
            IntOrString::Int(number) => write!(f, "{number}/{protocol}")?,
            IntOrString::String(name) => write!(f, "{name}/{protocol}")?,
        }
        self.name.iter().try_for_each(|name| write!(f, "({name})"))
    }
}
