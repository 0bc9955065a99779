//! Raises the memory limits of the controllers that watch every node.

use serde_json::Value;

use crate::language::design::{Defaults, Design};
use crate::plan::nodes::resources::format_bytes;
use crate::support::versions::{self, Chart};

struct Controller {
    chart: &'static Chart,
    /// The keys above `resources` in the chart's values.
    keys: &'static [&'static str],
    default_mib: i128,
}

const CONTROLLERS: [Controller; 4] = [
    Controller { chart: &versions::GPU_OPERATOR, keys: &["operator"], default_mib: 350 },
    Controller { chart: &versions::NETWORK_OPERATOR, keys: &["operator"], default_mib: 128 },
    Controller {
        chart: &versions::NETWORK_OPERATOR,
        keys: &["maintenance-operator-chart", "operator"],
        default_mib: 128,
    },
    Controller { chart: &versions::NFD, keys: &["gc"], default_mib: 1024 },
];

/// It doubles with the cluster, so that few changes restart a controller. Sources: the GPU
/// Operator's troubleshooting guide (1400Mi from 300 nodes); Mellanox/maintenance-operator, issue
/// 225 (256Mi at 141 nodes); NVIDIA/gpu-operator, issue 1049 (more than 1Gi at 400 nodes).
fn factor(nodes: usize) -> i128 {
    nodes.div_ceil(100).next_power_of_two() as i128
}

pub(super) fn raise_limits(design: &Design, chart: &Chart, values: &mut Value) {
    let factor = factor(design.pools.iter().map(|pool| pool.hosts.len()).sum());
    if factor == 1 || !design.lock.has(Defaults::SIZED_CONTROLLERS) {
        return;
    }

    for controller in CONTROLLERS.iter().filter(|own| own.chart.name == chart.name) {
        let settings = controller.keys.iter().fold(&mut *values, |parent, key| &mut parent[key]);
        settings["resources"]["limits"]["memory"] =
            format_bytes((controller.default_mib * factor) << 20).into();
    }
}
