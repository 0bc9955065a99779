//! The address of every remaining node, and the failures that etcd, volumes and gateways survive.

use crate::compare::reading::earlier;
use std::collections::BTreeMap;

use super::event::Event;
use super::facts::{Facts, Guarantee, Lost, Source, Topic};
use super::world::World;
use crate::language::design::HostRole;
use crate::support::base::bundle_path::{Area, BundlePath, PLAN};
use crate::support::base::compact::{map_of, set_of};

/// A kind of device counts only if the `old` revision has it, so describing the racks of an
/// existing cluster loses nothing.
pub fn add(world: &World, old: &World, facts: &mut Facts) {
    let plan = world.plan;
    let members = Vec::from_iter(plan.hosts_with(HostRole::Etcd).map(|index| &plan.hosts[index]));
    let control_plane = world
        .side
        .paths
        .iter()
        .find(|path| BundlePath(path).is_under(Area::ControlPlane) && path.ends_with(".yaml"))
        .map_or(PLAN, String::as_str);

    let mut subjects: Vec<(String, Source)> = Vec::new();
    if !members.is_empty() {
        let in_service = members.iter().filter(|host| !host.maintenance).count();
        facts
            .add(
                "the etcd cluster",
                Guarantee::Has("its quorum", 2 * in_service > members.len()),
                control_plane,
            )
            .below("etcd");
        subjects.push(("etcd".into(), control_plane.into()));
    }
    for gateway in &plan.gateways {
        subjects.push((
            format!("gateway `{}`", gateway.name),
            format!("kubernetes/gateways/gateway-{}.yaml", gateway.name).as_str().into(),
        ));
    }
    let mut classes = BTreeMap::new();
    for claim in world.all("PersistentVolumeClaim") {
        let subject = format!("volume `{}`", claim.name());
        classes.insert(subject.clone(), super::world::text(&claim.spec()["storageClassName"]));
        subjects.push((subject, claim.into()));
    }

    let Some(points) = &plan.single_points_of_failure else { return };
    let stopped = set_of(
        points
            .iter()
            .flat_map(|point| point.stops.iter().map(|subject| (&*point.kind, &**subject))),
    );
    let mut kinds = vec!["host", "cable"];
    if old.plan.fabrics.iter().any(|fabric| !fabric.tiers.is_empty()) {
        kinds.push("switch");
    }
    if !old.plan.racks.is_empty() {
        kinds.extend(["rack", "feed", "zone"]);
    }

    for (subject, source) in subjects {
        let survived = kinds.iter().filter(|kind| !stopped.contains(&(**kind, &*subject)));
        let guarantee =
            Guarantee::names(survived.map(|kind| format!("protection against a failed {kind}")));
        facts.add(&subject, Guarantee::Anchor, source.clone());
        let fact = facts
            .add(format!("the redundancy of {}", subject.replace('`', "")), guarantee, source)
            .below(&subject);
        if let Some(class) = classes.get(&subject) {
            fact.below(&super::volumes::copies_in_class(class));
        }
    }
}

/// One added host can move every later address, so all of them are one loss.
pub fn renumbered(old: &World, new: &World) -> Option<Lost> {
    let before = previous_addresses(old, new);
    let mut moves = Vec::new();
    let mut pool = None;
    for host in &new.plan.hosts {
        if let (Some(from), Some(to)) = (before.get(&host.name), &host.address)
            && from != to
        {
            moves.push(format!("{} from {from} to {to}", host.name));
            pool.get_or_insert(&host.pool);
        }
    }

    let file = format!("kubernetes/nodes/{}.yaml", pool?);
    let source = Source::from(if new.side.paths.contains(&file) { &file } else { PLAN });
    let event = Event::Renumbered(moves.clone());
    Some(Lost {
        topic: Topic::Addresses,
        items: moves,
        subject: "the addresses of running nodes".into(),
        event,
        old: source.clone(),
        new: Some(source),
    })
}

/// The node addresses of the old revision.
fn previous_addresses(old: &World, new: &World) -> BTreeMap<String, String> {
    let planned = old.plan.hosts.iter();
    let planned =
        map_of(planned.filter_map(|host| Some((host.name.clone(), host.address.clone()?))));
    if !planned.is_empty() {
        return planned;
    }

    earlier::node_addresses([old.side, new.side], [old.plan, new.plan])
}
