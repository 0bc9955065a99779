//! A fact, and the ways in which a new fact can cover an old one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ipnet::IpNet;

use super::event::Event;
use super::stored_data::is_newer_build;
use super::world::Object;
use crate::compare::impact::overrides::is_minor_upgrade;
use crate::k8s::manifests::identity::ObjectId;
use crate::support::base::image::ImageRef;
use crate::support::base::names::some_of;

pub enum Guarantee {
    /// Something that other facts depend on. Its own removal is no loss.
    Anchor,
    Exists,
    /// Each name keeps its value. Reports show only the names, because a value can be a credential.
    Entries(BTreeMap<String, String>),
    AtLeast {
        amount: i128,
        shown: String,
    },
    Clients(Vec<IpNet>),
    Backend(Backend),
    Image(String),
    /// Many queues have roles with the same rules, and share one set.
    Permissions(Arc<BTreeSet<Permission>>),
    /// The name of a property that the subject has, or lacks. Only a property that was there can be
    /// lost.
    Has(&'static str, bool),
}

/// Where a port or a route leads.
#[derive(Clone)]
pub struct Backend {
    /// Whether a declared pod listens there.
    pub is_certain: bool,
    /// Otherwise, the backend is as good as before only if this description is the same.
    pub identity: String,
}

/// A part that is `*` covers every value.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Permission {
    pub group: String,
    pub resource: String,
    pub verb: String,
    pub name: String,
}

impl Permission {
    fn covers(&self, other: &Self) -> bool {
        let parts = [
            (&self.group, &other.group),
            (&self.resource, &other.resource),
            (&self.verb, &other.verb),
            (&self.name, &other.name),
        ];
        parts.iter().all(|(pattern, other)| *pattern == "*" || pattern == other)
    }
}

impl Guarantee {
    pub fn names(names: impl IntoIterator<Item = String>) -> Self {
        Self::Entries(names.into_iter().map(|name| (name, String::new())).collect())
    }

    /// The entries, clients or permissions that `new` lacks.
    fn lost_items(&self, new: Option<&Self>) -> Vec<String> {
        match (self, new) {
            (Self::Entries(old), None) => old.keys().cloned().collect(),
            (Self::Entries(old), Some(Self::Entries(new))) => lost_entries(old, new),
            (Self::Clients(old), Some(Self::Clients(new))) => lost_clients(old, new),
            (Self::Permissions(old), Some(Self::Permissions(new))) => lost_permissions(old, new),
            _ => Vec::new(),
        }
    }

    /// Like [`Self::lost_items`], but also changes if a range of clients shrinks further.
    fn extent(&self, new: Option<&Self>) -> Vec<String> {
        let mut items = self.lost_items(new);
        if let Some(Self::Clients(remaining)) = new {
            items.extend(remaining.iter().map(IpNet::to_string));
        }
        items
    }

    /// What `new` lacks.
    fn shortfall(&self, new: Option<&Self>) -> Option<Event> {
        match (self, new) {
            (Self::Anchor | Self::Has(_, false), _) | (Self::Image(_), None) => None,
            (Self::Entries(_), None) => loses(self.lost_items(None)),
            (_, None) => Some(Event::Gone),

            (
                Self::AtLeast { amount: old, shown: from },
                Some(Self::AtLeast { amount: new, shown: to }),
            ) if new < old => Some(Event::Falls { from: from.clone(), to: to.clone() }),
            (Self::Backend(old), Some(Self::Backend(new)))
                if !new.is_certain && new.identity != old.identity =>
            {
                Some(Event::Unserved)
            }
            (Self::Image(old), Some(Self::Image(new)))
                if !is_same_image(old, new)
                    && !is_minor_upgrade(old, new)
                    && !is_newer_build(old, new) =>
            {
                Some(Event::NewImage { from: old.clone(), to: new.clone() })
            }

            (Self::Has(name, true), Some(Self::Has(_, false))) => loses(vec![(*name).into()]),
            (Self::AtLeast { .. }, Some(Self::Entries(_)))
            | (Self::Entries(_), Some(Self::AtLeast { .. })) => Some(Event::Incomparable),
            _ => loses(self.lost_items(new)),
        }
    }
}

/// A mirror has another registry, and can put a prefix before the path.
fn is_same_image(old: &str, new: &str) -> bool {
    let [old, new] = [old, new].map(ImageRef::split);
    let is_below = |long: &str, short: &str| long.ends_with(&format!("/{short}"));
    let is_mirrored = old.registry != new.registry
        && (is_below(old.path, new.path) || is_below(new.path, old.path));
    (old.tag, old.digest) == (new.tag, new.digest) && (old.path == new.path || is_mirrored)
}

fn loses(lost: Vec<String>) -> Option<Event> {
    (!lost.is_empty()).then_some(Event::Loses(lost))
}

fn lost_entries(old: &BTreeMap<String, String>, new: &BTreeMap<String, String>) -> Vec<String> {
    let mut lost = Vec::new();
    for (name, value) in old {
        match new.get(name) {
            None => lost.push(name.clone()),
            Some(other) if other != value => lost.push(format!("its previous {name}")),
            Some(_) => {}
        }
    }
    lost
}

pub fn lost_clients(old: &[IpNet], new: &[IpNet]) -> Vec<String> {
    // Two halves of an old range still admit all of it.
    let admitted = IpNet::aggregate(&new.to_vec());

    let mut lost = Vec::new();
    for range in old {
        if !admitted.iter().any(|allowed| allowed.contains(range)) {
            lost.push(format!("clients in {range}"));
        }
    }
    lost
}

fn lost_permissions(old: &BTreeSet<Permission>, new: &BTreeSet<Permission>) -> Vec<String> {
    let mut lost = Vec::new();
    for permission in old.difference(new) {
        if !new.iter().any(|wider| wider.covers(permission)) {
            lost.push(format!("{} {}", permission.verb, permission.resource));
        }
    }
    lost
}

/// The document of a bundle that a fact comes from.
#[derive(Clone, Debug)]
pub struct Source {
    pub file: String,
    pub index: usize,
    /// `None` if the fact comes from a whole file.
    pub id: Option<ObjectId>,
}

impl Source {
    pub fn kind(&self) -> &str {
        self.id.as_ref().map_or("", |id| &id.kind)
    }

    pub fn namespace(&self) -> &str {
        self.id.as_ref().and_then(|id| id.namespace.as_deref()).unwrap_or_default()
    }
}

impl From<&Object> for Source {
    fn from(object: &Object) -> Self {
        Self { file: object.file.to_string(), index: object.index, id: object.id() }
    }
}

impl From<&str> for Source {
    fn from(file: &str) -> Self {
        Self { file: file.into(), index: 0, id: None }
    }
}

/// What a fact is about. Reports list the losses in this order.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    /// New addresses come first, because they can cause other losses.
    Addresses,
    /// A namespace with all of its objects.
    Namespace(String),
    /// A volume, or a property that protects its data.
    Data,
    /// The host that has the data of a volume.
    LocalData,
    /// A gateway's route, with its authentication.
    Route,
    #[default]
    Other,
    /// A quota, or a node for a pod.
    Capacity,
}

pub struct Fact {
    topic: Topic,
    pub guarantee: Guarantee,
    source: Source,
    /// The fact is compared only while these subjects hold, so that one loss is reported once.
    parents: Vec<String>,
    /// A subject that can cover this fact if the new revision lacks it.
    pub wider: Option<String>,
    /// The subject that takes the place of this one if the new revision lacks it.
    pub successor: Option<String>,
    /// Whether the fact exists only to be a successor, and cannot be lost itself.
    pub is_only_successor: bool,
    /// The parts of this subject that the new revision has on their own.
    pub remainder: Vec<String>,
    /// The node affinity of the PersistentVolume whose location this is.
    pub node_affinity: Option<String>,
}

impl Fact {
    fn has_other_nodes(&self, new: Option<&Self>) -> bool {
        let after = new.and_then(|fact| fact.node_affinity.as_ref());
        self.node_affinity.as_ref().zip(after).is_some_and(|(before, after)| before != after)
    }

    pub fn about(&mut self, topic: Topic) -> &mut Self {
        self.topic = topic;
        self
    }

    pub fn below(&mut self, parent: &str) -> &mut Self {
        self.parents.push(parent.into());
        self
    }
}

/// Something that the new revision no longer provides.
pub struct Lost {
    pub topic: Topic,
    pub subject: String,
    pub event: Event,
    /// All that is lost, if the sentence can name only a part.
    pub items: Vec<String>,
    pub old: Source,
    /// `None` if the source no longer exists.
    pub new: Option<Source>,
}

/// The facts of one revision, by subject.
#[derive(Default)]
pub struct Facts(BTreeMap<String, Fact>);

impl Facts {
    /// The entries, clients and permissions that `old` lacks.
    pub fn gained_since(&self, old: &Self) -> Vec<String> {
        let mut lines = Vec::new();
        for (subject, Fact { guarantee, .. }) in &self.0 {
            let gained = match (guarantee, old.0.get(subject)) {
                (Guarantee::Permissions(_), None) => {
                    lines.push(format!("{subject} is new"));
                    continue;
                }
                (Guarantee::Clients(all), None) => lost_clients(all, &[]),
                (_, before) => guarantee.lost_items(before.map(|fact| &fact.guarantee)),
            };
            if !gained.is_empty() {
                lines.push(format!(
                    "{subject} gains {}",
                    some_of(&gained).replace("its previous", "another")
                ));
            }
        }
        lines
    }
    /// Adds a fact. Entries and permissions accumulate if their subject is known.
    pub fn add(
        &mut self,
        subject: impl Into<String>,
        mut guarantee: Guarantee,
        source: impl Into<Source>,
    ) -> &mut Fact {
        let subject = subject.into();
        match (&mut guarantee, self.0.remove(&subject).map(|fact| fact.guarantee)) {
            (Guarantee::Entries(all), Some(Guarantee::Entries(known))) => all.extend(known),
            (Guarantee::Permissions(all), Some(Guarantee::Permissions(known))) => {
                Arc::make_mut(all).extend(known.iter().cloned());
            }
            (Guarantee::Has(_, all), Some(Guarantee::Has(_, known))) => *all &= known,
            _ => {}
        }
        self.0.entry(subject).or_insert(Fact {
            topic: Topic::Other,
            guarantee,
            source: source.into(),
            parents: Vec::new(),
            wider: None,
            successor: None,
            is_only_successor: false,
            remainder: Vec::new(),
            node_affinity: None,
        })
    }

    fn shortfall(&self, subject: &str, new: &Self) -> Option<Event> {
        let fact = self.0.get(subject).filter(|fact| !fact.is_only_successor)?;
        let current = new.0.get(subject).or_else(|| new.0.get(fact.successor.as_ref()?));
        let event = match fact.guarantee.shortfall(current.map(|fact| &fact.guarantee))? {
            Event::Gone if !fact.remainder.is_empty() => Event::Narrowed(fact.remainder.clone()),
            Event::Loses(items) if items.len() == 1 && fact.has_other_nodes(current) => {
                Event::Moves(items)
            }
            Event::Loses(items) if fact.source.kind() == "StorageClass" => Event::Reclassed(items),
            Event::Loses(lost)
                if let Some(Guarantee::Clients(ranges)) = current.map(|fact| &fact.guarantee)
                    && !ranges.is_empty() =>
            {
                Event::LosesClients {
                    lost,
                    admitted: ranges.iter().map(IpNet::to_string).collect(),
                }
            }
            event => event,
        };

        if let Some(subject) = &fact.wider
            && let Some(wider) = new.0.get(subject)
            && fact.guarantee.shortfall(Some(&wider.guarantee)).is_none()
        {
            return None;
        }

        Some(event)
    }

    pub fn get_mut(&mut self, subject: &str) -> Option<&mut Fact> {
        self.0.get_mut(subject)
    }

    /// Adds the facts of `other`, which are all about one topic.
    pub fn append(&mut self, other: Self, topic: Topic) {
        for (subject, fact) in other.0 {
            self.0.insert(subject, Fact { topic: topic.clone(), ..fact });
        }
    }

    fn is_removed(&self, subject: &str, new: &Self) -> bool {
        self.0.contains_key(subject) && !new.0.contains_key(subject)
    }

    pub fn lost_in(&self, new: &Self) -> Vec<Lost> {
        let mut losses = Vec::new();
        let mut with_namespace = BTreeMap::<String, Vec<String>>::new();
        for (subject, fact) in &self.0 {
            let Some(event) = self.shortfall(subject, new) else { continue };
            if fact
                .parents
                .iter()
                .any(|parent| self.is_removed(parent, new) || self.shortfall(parent, new).is_some())
            {
                continue;
            }

            let namespace = format!("namespace {}", fact.source.namespace());
            if self.is_removed(&namespace, new) && !new.0.contains_key(subject) {
                with_namespace.entry(namespace).or_default().push(subject.clone());
                continue;
            }
            let source = new.0.get(subject).map(|fact| fact.source.clone());
            losses.push(Lost {
                topic: fact.topic.clone(),
                items: fact.guarantee.extent(new.0.get(subject).map(|fact| &fact.guarantee)),
                subject: subject.clone(),
                event,
                old: fact.source.clone(),
                new: source,
            });
        }

        for (subject, mut contents) in with_namespace {
            // Volumes sort last, and matter most.
            contents.reverse();
            let (event, old) =
                (Event::RemovedWith(contents.clone()), self.0[&subject].source.clone());
            losses.push(Lost {
                topic: Topic::Namespace(old.id.clone().map(|id| id.name).unwrap_or_default()),
                items: contents,
                subject,
                event,
                old,
                new: None,
            });
        }
        losses
    }
}
