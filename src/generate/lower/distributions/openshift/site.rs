//! The objects that configure the hosts of an OpenShift cluster that somebody else has installed.

use super::{Kubelet, ObjectBuilder, is_pinned};
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::hosts::site::has_settings;

/// Each new object reboots the pool, so a pool without settings gets none.
pub(in crate::generate::lower) fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    let builder = ObjectBuilder { design: &c.design };
    for (id, pool) in c.design.pools.with_ids() {
        if pool.is_only_described || !has_settings(c, id) {
            continue;
        }

        let mut objects = Vec::from_iter(super::own_machine_pool(c, &builder, pool));
        if is_pinned(pool) {
            objects.push(super::profile(c, &builder, id, pool));
        } else if Kubelet::of(c, id).stated_settings().is_some() {
            objects.push(super::kubelet_config(c, &builder, id, pool));
        }

        let machine_config = super::machine_config(c, &builder, pool);
        let spec = &machine_config.value["spec"];
        let has_files = spec["config"]["storage"]["files"].get(0).is_some();
        if has_files || spec["kernelArguments"].is_array() {
            objects.push(machine_config);
        }
        artifacts.objects(format!("cluster/manifests/{}.yaml", pool.name), objects);
    }
}
