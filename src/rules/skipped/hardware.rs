//! The facts of racks, fabrics and hosts that checks can lack.

use super::List;
use crate::language::design::{Gpu, GpuVendor, Host, NumaPolicy, Pool, Rack};
use crate::plan::topology::racks::Load;
use crate::rules::Context;

pub(super) fn add(cx: &Context, list: &mut List) {
    for (rack, load) in cx.design.racks.iter().zip(cx.topology.loads(cx.design)) {
        if load.units > 0 {
            add_rack(rack, load, list);
        }
    }
    for (_, pool) in cx.pools() {
        for host in cx.one_host_per_system(&pool.hosts) {
            add_system(cx, pool, host, list);
        }
        for gpu in cx.design.gpu_models(pool) {
            add_gpu(gpu, list);
        }
    }

    for (_, fabric) in cx
        .fabrics()
        .filter(|(_, fabric)| fabric.is_training() && fabric.existing && fabric.leaf.is_none())
    {
        list.add(
            "AIC0503",
            &format!("fabric `{}`", fabric.name),
            "its switches are unknown; set `leaf`",
        );
    }
    for (.., pool) in cx.workloads().filter(|(_, workload, _)| workload.engine().is_some()) {
        for gpu in cx.design.gpu_models(pool).into_iter().filter(|gpu| gpu.usable_memory.is_none())
        {
            list.add(
                "AIC1023",
                &format!("GPU `{}`", gpu.name),
                "it sets no `usable_memory`, \
                so a model has less room than estimated",
            );
        }
    }
    add_control_plane(cx, list);
}

fn add_rack(rack: &Rack, load: &Load, list: &mut List) {
    let path = rack.at.path();
    let subject = format!("rack `{}`", path.split('[').next().unwrap_or(path));

    match rack.power {
        None => list.add("AIC0401", &subject, "the rack sets no `power`"),
        Some(_) if load.power.at_least => list.add("AIC0401", &subject, "a device sets no `power`"),
        Some(_) => {}
    }
    match rack.weight {
        None => list.add("AIC0406", &subject, "the rack sets no `weight`"),
        Some(_) if load.weight.at_least => {
            list.add("AIC0406", &subject, "a device sets no `weight`")
        }
        Some(_) => {}
    }
    if rack.supply.is_none() {
        list.add("AIC0403", &subject, "the rack has no `supply`");
    }
}

fn add_system(cx: &Context, pool: &Pool, host: &Host, list: &mut List) {
    let system = &host.system;
    let subject = format!("system `{}`", system.title);

    if system.product.is_assumed() {
        list.add("AIC1004", &subject, "its resources are assumed; declare the real ones");
    }
    if system.usable_memory.is_none() {
        list.add("AIC0702", &subject, "it sets no `memory`");
    }
    if pool.nodes.is_none()
        && !system
            .devices
            .iter()
            .any(|device| matches!(device.kind, crate::language::design::DeviceKind::Disk(_)))
    {
        list.add("AIC1004", &subject, "its ephemeral storage is unknown; declare `disk boot`");
    }

    if let Some(rack) = host.rack.map(|id| &cx.design.racks[id]) {
        if host.height.is_none() && host.machine.is_none() {
            list.add("AIC0402", &subject, "it sets no `height`");
        }
        if rack.supply.is_some() && system.psu.is_none() {
            list.add("AIC0408", &subject, "it has no `psu`");
            list.add("AIC0409", &subject, "it has no `psu`");
        }
    }

    let is_aligned =
        matches!(pool.numa_policy, NumaPolicy::Restricted | NumaPolicy::SingleNumaNode);
    if let Some(graph) = cx.topology.graph(system)
        && pool.rdma.is_some()
    {
        for route in graph.gpus().iter().map(|gpu| graph.route_to_cpu(*gpu)) {
            if graph.is_assumed(&route) {
                list.add("AIC0304", &subject, "its PCIe tree is a guess; declare the real links");
            } else if graph.uplink(route[0]).is_none_or(|link| link.rate.is_none()) {
                list.add("AIC0304", &subject, "its GPU slots have no `generation`");
            }
        }
    }
    if system.links.is_empty() && system.gpus().next().is_some() {
        let reason = "the places of its devices are unknown; declare a `link` for each";
        if is_aligned {
            list.add("AIC0704", &subject, reason);
        }
        if pool.rdma.is_some() {
            list.add("AIC0715", &subject, reason);
        }
    }
}

fn add_gpu(gpu: &Gpu, list: &mut List) {
    let field = match gpu.vendor() {
        Some(GpuVendor::Nvidia) if gpu.generation().is_none() => "compute_capability",
        Some(GpuVendor::Amd) if gpu.architecture.is_none() => "architecture",
        _ => return,
    };
    list.add("AIC0808", &format!("GPU `{}`", gpu.name), &format!("it sets no `{field}`"));
}

fn add_control_plane(cx: &Context, list: &mut List) {
    let Some(plane) = cx.hosted_control_plane() else { return };

    let is_unplaced = |host: &Host| host.rack.is_none() && host.zone.is_none();
    if plane.etcd_hosts.len() > 2 && plane.etcd_hosts.iter().any(|id| is_unplaced(cx.host(*id))) {
        list.add("AIC1310", "etcd", "its hosts have no rack or zone");
    }
    for host in cx.one_host_per_system(&plane.hosts) {
        if host.system.memory.is_none() || host.system.threads() == 0 {
            list.add(
                "AIC1308",
                &format!("system `{}`", host.system.title),
                "it lacks `memory` or a `cpu`",
            );
        }
    }
}
