//! Kata Containers: runtime handlers that run pods in virtual machines.
//!
//! Values: the kata-deploy 4.5 chart from kata-containers. GPU values: docs.nvidia.com,
//! "Confidential Containers".

use serde_json::{Map, Value, json};

use super::{Operator, Wave};
use crate::language::design::{Capability, Pool, PoolId, Runtime};
use crate::plan::addons::Context;
use crate::plan::nodes::sandbox;
use crate::plan::objects::kinds::{agent_tolerations, pool_affinity};
use crate::support::base::folder::Folder;
use crate::support::versions;

/// The kata-deploy release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::KATA,
    wave: Wave::Hardware,
    wanted: |c| {
        if c.design.cluster.distribution.has(Capability::Kata) {
            return None;
        }
        let (_, pool) = pools(c).next()?;
        Some(format!("{}.runtime", pool.at.source))
    },
    values,
    reasons: |_| {
        &[(
            "/runtimeClasses",
            "kubernetes/runtime/ defines one RuntimeClass per pool, which schedules pods on that \
            pool's nodes.",
        )]
    },
    serves: &[Folder::Runtime],
    owns_crds: false,
    ..Operator::changing(super::on_hosts::sandbox)
};

fn pools<'a>(c: &'a Context) -> impl Iterator<Item = (PoolId, &'a Pool)> {
    c.design.pools.with_ids().filter(|(_, pool)| sandbox::shim(c.design, pool).is_some())
}

fn values(c: &Context) -> Value {
    let distribution = c.design.cluster.distribution;
    let name = distribution.containerd_socket().map_or("k8s", |_| distribution.as_str());
    let taints = pools(c).flat_map(|(id, _)| &c.nodes.agent_taints[id]);
    let first = pools(c).find_map(|(_, pool)| sandbox::shim(c.design, pool)).map(|shim| shim.name);
    let encrypted = pools(c).any(|(_, pool)| pool.runtime == Runtime::Confidential);
    json!({
        "deploymentMode": "daemonset",
        "k8sDistribution": name,
        "node-feature-discovery": { "enabled": false },
        "affinity": affinity(c),
        "tolerations": agent_tolerations(taints),
        "shims": shims(c), "defaultShim": { "amd64": first },
        "runtimeClasses": { "enabled": false },
        "snapshotter": { "setup": if encrypted { &["nydus"][..] } else { &[] } },
    })
}

/// The enabled Kata shims, each with its snapshotter.
fn shims(c: &Context) -> Map<String, Value> {
    let mut shims = Map::from_iter([("disableAll".to_owned(), true.into())]);
    for (_, pool) in pools(c) {
        let Some(shim) = sandbox::shim(c.design, pool) else { continue };
        let containerd = images(pool.runtime);
        shims.insert(
            shim.name.into(),
            json!({ "enabled": true, "supportedArches": ["amd64"], "containerd": containerd }),
        );
    }
    shims
}

fn images(runtime: Runtime) -> Value {
    match runtime {
        Runtime::Confidential => json!({ "snapshotter": "nydus", "forceGuestPull": false }),
        Runtime::Default | Runtime::Kata | Runtime::Gvisor => json!({ "snapshotter": "" }),
    }
}

fn affinity(c: &Context) -> Value {
    json!({ "nodeAffinity": pool_affinity(c.design, pools(c).map(|(_, pool)| pool)) })
}
