//! The values of unset fields, for expressions that read them.

use crate::language::design::{Addon, Design, Gateway, Storage, Workload};
use crate::language::lang::unknowns::DerivedDefaults;
use crate::language::lang::{Lang, Value};
use crate::support::base::{Dimension, Id, Quantity};

pub(crate) fn find(design: &Design, lang: &Lang<'_>) -> DerivedDefaults {
    let mut found = DerivedDefaults::new();
    for (key, id) in lang.wanted_defaults() {
        let kind = key.declaration.split('.').next().unwrap_or_default();
        if let Some(value) =
            lang.position(id).and_then(|row| of_field(design, kind, row, &key.field))
        {
            found.insert(key, value);
        }
    }
    found
}

/// `None` if the field has no default, or gets it only from the plan.
pub(crate) fn of_field(design: &Design, kind: &str, row: usize, field: &str) -> Option<Value> {
    match (kind, field) {
        ("cluster", "os") => word(design.cluster.os.as_str()),
        ("rack", "column") => Some(Value::Int(design.racks[Id::new(row)].column)),
        ("rack", "cooling") => design.racks[Id::new(row)].cooling.map(Value::Quantity),
        ("host", "dns_name") => text(&design.dns_name(Id::new(row), design.node_network())?),
        ("fabric", "mtu") => Some(Value::Int(design.fabrics[Id::new(row)].mtu)),
        ("network", "mtu") => Some(Value::Int(design.networks[Id::new(row)].mtu)),
        ("network", "gateway") => design.networks[Id::new(row)].gateway.map(Value::Ip),
        ("pool", "taint") => Some(Value::Bool(design.pools[Id::new(row)].taint)),
        ("queue", "namespace") => text(design.queues[Id::new(row)].default_namespace()),
        ("queue", "lend") => {
            let queue = &design.queues[Id::new(row)];
            queue.gpus.and(Some(Value::Int(queue.lend)))
        }
        ("storage", field) => of_storage(&design.storages[Id::new(row)], field),
        ("workload", field) => of_workload(&design.workloads[Id::new(row)], field),
        ("gateway", field) => of_gateway(&design.gateways[Id::new(row)], field),
        ("addon", field) => of_addon(&design.addons[Id::new(row)], field),
        _ => None,
    }
}

fn text(text: &str) -> Option<Value> {
    Some(Value::Text(text.into()))
}

fn word(word: &str) -> Option<Value> {
    Some(Value::Word(word.into()))
}

fn of_storage(storage: &Storage, field: &str) -> Option<Value> {
    if let Some((name, "replicas")) = field.split_once('.') {
        let part = storage.parts().iter().find(|part| part.name == name.replace('_', "-"))?;
        return part.erasure.is_none().then(|| Value::Int(part.width()));
    }

    match field {
        "path" => text(&storage.folder()?),
        "replicas" => Some(Value::Int(storage.longhorn()?.replicas)),
        _ => None,
    }
}

/// Reads `url`, `hostname`, or the same after the name of a port.
pub(crate) fn address(workload: &Workload, path: &str) -> Option<Value> {
    let (port, field) = path.split_once('.').unwrap_or(("", path));
    let found = workload
        .addresses()
        .into_iter()
        .find(|address| port.is_empty() || address.key == format!("port.{port}"))?;
    match field {
        "hostname" => text(&found.hostname),
        "url" => text(&found.url),
        _ => None,
    }
}

fn of_workload(workload: &Workload, field: &str) -> Option<Value> {
    if let Some((name, "listen")) = field.split_once('.') {
        let port = workload.ports().iter().find(|port| port.name == name.replace('_', "-"))?;
        return Some(Value::Int(port.number));
    }

    match field {
        "namespace" => text(&workload.namespace),
        "nodes" => Some(Value::Int(workload.nodes)),
        "gpus" => Some(Value::Int(workload.gpus)),
        "rdma" => Some(Value::Bool(workload.rdma)),
        "shm" => workload.shm.map(Value::Quantity),
        "grace" if workload.checkpoint().is_none() => Some(Value::Quantity(
            workload.grace.unwrap_or(Quantity::new(30.into(), Dimension::Time)),
        )),
        "startup" => workload.startup.map(Value::Quantity),
        "image" if !workload.image.is_empty() => text(&workload.image),
        "working_dir" if !workload.files.is_empty() => text("/project"),
        "max_unavailable" => Some(Value::Int(workload.served()?.max_unavailable)),
        _ => address(workload, field),
    }
}

fn of_gateway(gateway: &Gateway, field: &str) -> Option<Value> {
    match field {
        "controller" => word(gateway.controller.as_str()),
        "balancer" => word(gateway.balancer.as_str()),
        "namespace" => text(gateway.namespace.as_ref()?),
        "class" => text(gateway.class.as_ref()?),
        _ => None,
    }
}

fn of_addon(addon: &Addon, field: &str) -> Option<Value> {
    match field {
        "namespace" => text(addon.namespace()),
        "service" => text(&addon.name),
        _ => None,
    }
}
