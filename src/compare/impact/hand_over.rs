//! Finds the objects and releases that leave the bundle because they become `existing`. The rollout
//! releases them instead of deleting them.

use std::collections::BTreeSet;

use super::gitops;
use super::objects::{RELEASED, RELEASED_BEFORE_MERGE};
use crate::compare::differences::subject::Setting;
use crate::compare::{Change, ChangeKind, Plan, Side};
use crate::generate::lower::artifacts::protect;
use crate::generate::lower::install::is_kept;
use crate::generate::lower::needs::Need;
use crate::k8s::manifests::identity::ObjectId;
use crate::k8s::manifests::kinds;
use crate::language::design::{Distribution, Existing, Word as _};
use crate::plan::addons::operators::{self, Operator, Wave};
use crate::support::base::bundle_path::Area;
use crate::support::base::compact::set_of;
use crate::support::base::folder::Folder;

/// An add-on that the old bundle installs, and that the new one expects from the cluster.
struct Addon {
    operator: &'static Operator,
    namespace: String,
}

struct HandOver<'a> {
    before: &'a Plan,
    after: &'a Plan,
    needs: Vec<Need>,
    addons: Vec<Addon>,
}

/// Sets `is_released`, and replaces the impact of a deletion.
pub(crate) fn release(changes: &mut [Change], [old, new]: [&Side; 2], [before, after]: [&Plan; 2]) {
    let becomes_layer = after.becomes_layer(before);
    if !becomes_layer && !changes.iter().any(leaves) {
        return;
    }

    let needs = crate::compare::reading::needs::of(new);
    let hand_over = HandOver { before, after, needs, addons: addons([old, new], [before, after]) };
    for change in changes.iter_mut() {
        change.is_released = leaves(change) && hand_over.becomes_existing(change)
            || becomes_layer && hand_over.passes_to_site(change);
    }

    let namespaces = set_of(released_namespaces(changes).map(str::to_owned));
    let has_tenants = namespaces.iter().any(|name| before.is_used(name));
    let has_controller = old.controller() != "none";

    for change in changes {
        let guards =
            change.what == ChangeKind::Removed && is_guard(change, &namespaces, has_tenants);
        change.is_released |= guards;
        if !change.is_released {
            continue;
        }

        let is_pruned = has_controller && change.deployed_id().is_some_and(is_pruned);
        let fact = if is_pruned { RELEASED_BEFORE_MERGE } else { RELEASED };
        (change.impact, change.why, change.source) =
            (fact.impact, Some(fact.why), Some(fact.source));
        (change.fact, change.is_unchecked) = (Some(fact), false);
        change.touches = Default::default();
    }
}

/// Whether the change takes an object or a release out of the bundle.
fn leaves(change: &Change) -> bool {
    let is_removed = matches!(
        change.what,
        ChangeKind::Removed | ChangeKind::Fields { renamed_from: Some(_), .. }
    );
    let is_applied = matches!(change.path().area(), Area::Kubernetes | Area::Install)
        && !change.path().is_in(Folder::Nodes)
        && change.object.is_some()
        && !change.follows(super::releases::STAYS);

    is_removed && is_applied || matches!(change.setting(), Some(Setting::Release(_)))
}

pub(crate) fn released_namespaces(changes: &[Change]) -> impl Iterator<Item = &str> {
    let released = changes.iter().filter(|change| change.is_released);
    released.filter_map(|change| change.deployed_id()?.name_if(kinds::NAMESPACE))
}

/// A released namespace keeps its Pod Security level, so it must keep what restricts its users.
fn is_guard(change: &Change, namespaces: &BTreeSet<String>, has_tenants: bool) -> bool {
    let Some(id) = change.id() else { return false };
    if change.path().is_in(Folder::Workloads) {
        return false;
    }

    match &id.namespace {
        Some(name) => id.is(kinds::RESOURCE_QUOTA) && namespaces.contains(name),
        None => has_tenants && id.kind.contains("AdmissionPolicy"),
    }
}

fn is_pruned(id: &ObjectId) -> bool {
    let is_addon = ["HelmRelease", "Application"].contains(&&*id.kind) && is_kept(&id.name);
    !is_addon && !protect::KINDS.contains(&&*id.kind)
}

fn addons([old, new]: [&Side; 2], [before, after]: [&Plan; 2]) -> Vec<Addon> {
    let [releases, kept] = [old, new].map(crate::compare::reading::releases::releases);
    let subscriptions = old.objects("install/olm/subscriptions/operators.yaml");
    let distribution = Distribution::parse(&before.cluster.distribution).unwrap_or_default();

    let mut addons = Vec::new();
    for operator in operators::all() {
        // The add-ons of the first wave belong to the cluster itself.
        let of_cluster = (operator.wave == Wave::PodNetwork).then_some(Existing::Kubernetes);
        let component = operator.existing.map(|(component, _)| component).or(of_cluster);
        let name = operator.chart.name;

        // Nobody has asked to uninstall a Prometheus that only stops being a default.
        let is_former_default = component == Some(Existing::Prometheus)
            && before.has_all_extras_unasked()
            && !kept.contains_key(name);
        if !is_former_default && !component.is_some_and(|it| after.has_existing(it)) {
            continue;
        }

        let package = operator.catalogued(distribution).map(|listing| listing.package.name);
        let is_subscribed =
            subscriptions.iter().any(|subscription| Some(subscription.name()) == package);
        let namespace = match releases.get(name) {
            Some(release) if !release.namespace.is_empty() => release.namespace.clone(),
            _ if is_subscribed || gitops::installs(old, name) => {
                operator.namespace(distribution).to_owned()
            }
            _ => continue,
        };
        addons.push(Addon { operator, namespace });
    }
    addons
}

impl HandOver<'_> {
    fn becomes_existing(&self, change: &Change) -> bool {
        if self.is_addon(change) {
            return true;
        }
        let Some(id) = change.deployed_id() else { return false };

        // The new bundle still uses the object.
        let is_needed = self.needs.iter().any(|need| {
            (&need.kind, &need.name) == (&id.kind, &id.name)
                && need.namespace == id.namespace.as_deref().unwrap_or_default()
        });
        if is_needed {
            return true;
        }

        if let Some(name) = id.name_if(kinds::NAMESPACE) {
            return ["default", "kube-system"].contains(&name)
                || self.addons.iter().any(|addon| addon.namespace == name)
                || self.after.has_existing(Existing::Namespaces) && self.before.is_used(name);
        }
        if change.what != ChangeKind::Removed || change.path().is_in(Folder::Workloads) {
            return false;
        }
        if id.is(kinds::PRIORITY_CLASS) && self.after.has_existing(Existing::PriorityClasses) {
            return true;
        }
        self.configures_addon(change, id) && self.is_still_declared(change)
    }

    /// Whether the object, release or host file leaves only because the bundle becomes a layer.
    fn passes_to_site(&self, change: &Change) -> bool {
        let is_installed = change.object.is_some() || !change.path().is_derived();
        change.what == ChangeKind::Removed
            && is_installed
            && !change.path().is_kustomization()
            && !change.path().is_in(Folder::Workloads)
            && self.is_still_declared(change)
    }

    /// Whether the change is to a release, or to an object through which a controller installs it.
    fn is_addon(&self, change: &Change) -> bool {
        let name = match (change.setting(), change.deployed_id()) {
            (Some(Setting::Release(name)), _) => Some(name.as_str()),
            _ if !change.path().is_under(Area::Install) => None,
            // Several releases can share a source.
            (_, Some(id)) if id.kind.ends_with("Repository") => return !self.addons.is_empty(),
            (_, Some(id)) => Some(id.name.as_str()),
            (_, None) => change.path().release(),
        };
        self.addons.iter().any(|addon| Some(addon.operator.chart.name) == name)
    }

    fn configures_addon(&self, change: &Change, id: &ObjectId) -> bool {
        self.addons.iter().any(|addon| {
            id.namespace.as_ref() == Some(&addon.namespace)
                || change
                    .path()
                    .folder()
                    .is_some_and(|folder| addon.operator.serves.contains(&folder))
        })
    }

    /// The objects of a removed declaration are deleted, whoever installs their operator.
    fn is_still_declared(&self, change: &Change) -> bool {
        let mut path = change.declaration.as_deref().unwrap_or_default().split(['.', '[']);
        let (Some(kind), Some(name)) = (path.next(), path.next()) else { return true };

        let after = self.after;
        let names: Vec<&String> = match kind {
            "pool" => after.pools.iter().map(|pool| &pool.name).collect(),
            "queue" => after.queues.iter().map(|queue| &queue.name).collect(),
            "storage" => after.storage.iter().map(|storage| &storage.name).collect(),
            "volume" => after.volumes.iter().map(|volume| &volume.name).collect(),
            "gateway" => after.gateways.iter().map(|gateway| &gateway.name).collect(),
            "workload" => after.workloads.iter().map(|workload| &workload.name).collect(),
            _ => return true,
        };
        names.iter().any(|declared| declared.replace('_', "-") == name.replace('_', "-"))
    }
}
