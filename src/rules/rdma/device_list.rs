//! The RDMA devices that a value of `NCCL_IB_HCA` selects. Source: NVIDIA/nccl, `matchIfList`.

use crate::language::design::{HostId, Pool, Rdma};
use crate::plan::nodes::resources::rails;
use crate::rules::Context;

/// The number after these names belongs to a driver, as in `mlx5`, or to a PCI bus or slot. Such a
/// prefix can also select virtual functions. Source: rdma-core, Documentation/udev.md.
const NOT_COUNTED: [&str; 9] =
    ["mlx", "hfi", "cxgb", "ibp", "ibs", "ibo", "rocep", "roces", "roceo"];

struct DeviceList<'a> {
    is_inverted: bool,
    is_exact: bool,
    entries: Vec<&'a str>,
}

impl<'a> DeviceList<'a> {
    fn parse(value: &'a str) -> Self {
        let list = value.strip_prefix('^').unwrap_or(value);
        let entries =
            list.strip_prefix('=').unwrap_or(list).split(',').filter(|entry| !entry.is_empty());
        Self {
            is_inverted: value.starts_with('^'),
            is_exact: list.starts_with('='),
            entries: entries.collect(),
        }
    }

    /// A design has one device for each port, so the port's number is always 1.
    fn selects(&self, device: &str) -> bool {
        let matches = |entry: &&str| {
            let mut parts = entry.split(':');
            let name = parts.next().unwrap_or_default();
            (device == name || !self.is_exact && device.starts_with(name))
                && matches!(parts.next(), None | Some("" | "1"))
        };
        (self.entries.is_empty() || self.entries.iter().any(matches)) != self.is_inverted
    }

    /// Whether every entry has the number of a device, as `mlx5_3` and `rdma0` have.
    fn is_numbered(&self) -> bool {
        let has_number = |entry: &&str| {
            let name = entry.split(':').next().unwrap_or_default();
            let stem = name.trim_end_matches(char::is_numeric);
            let is_counted = stem != name
                && !stem.is_empty()
                && !stem.contains(char::is_numeric)
                && !NOT_COUNTED.contains(&stem);
            is_counted
                || name.rsplit_once('_').is_some_and(|(_, rest)| rest.starts_with(char::is_numeric))
        };
        !self.is_inverted && !self.entries.is_empty() && self.entries.iter().all(has_number)
    }
}

/// Explains why the value provably selects the wrong devices.
pub(super) fn conflict(cx: &Context, pool: &Pool, host: HostId, value: &str) -> Option<String> {
    if value.contains('$') {
        return None;
    }

    let list = DeviceList::parse(value);
    let mode = pool.rdma.as_ref()?.mode;
    if mode.functions().is_some() {
        return list.is_numbered().then(|| {
            "the pod's virtual functions have different names \
            than the host's devices, so NCCL misses some or all of them"
                .into()
        });
    }

    let rails = Vec::from_iter(rails(cx.design, pool, host).into_iter().map(|(_, port)| port));
    for (id, fabric) in cx.fabrics() {
        for port in cx.topology.ports_of_host(id, host) {
            let identity = crate::language::design::devices::identity::PortIdentity::of(
                cx.design, fabric, *port, 0,
            );
            let Some(name) = identity.rdma_device else { continue };

            // Only in the shared mode does a pod see the host's other devices.
            let first = cx.design.port_roles.rail_with(id, port).first().unwrap_or(port);
            match (rails.contains(first), list.selects(&name)) {
                (true, false) => {
                    return Some(format!("the list omits `{name}`, so its rail is idle"));
                }
                (false, true) if matches!(mode, Rdma::Shared { .. }) => {
                    return Some(format!(
                        "the list also selects `{name}`, which is on fabric `{}`",
                        fabric.name
                    ));
                }
                _ => {}
            }
        }
    }
    None
}
