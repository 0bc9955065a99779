//! Generates NIC firmware settings for the NIC Configuration Operator, with one template per pool
//! and NIC type. Sources: docs.nvidia.com, Network Operator 26.10, "NIC Firmware Configuration" and
//! "NVIDIA Spectrum-X NIC Configuration".

use super::super::super::kinds::network_operator::{
    NicConfigurationTemplate, NicConfigurationTemplateSpec, NicTemplate, NicTypes, Optimised, Qos,
    Roce, Setting, SpectrumX,
};
use super::super::super::object::Document;
use super::{Files, Input, NAMESPACE, PoolRails, Rail};
use crate::language::design::devices::{Cards, Ports};
use crate::language::design::{Congestion, Fabric};

/// The file name for the NicConfigurationTemplates.
pub(super) const TEMPLATES: &str = "nic-templates.yaml";

/// PCI device IDs of NICs that support Spectrum-X: ConnectX-8, ConnectX-9 and BlueField-3 SuperNIC.
/// Source: the validation rule in the NicConfigurationTemplate CRD.
const SUPERNICS: [&str; 3] = ["1023", "1025", "a2dc"];

/// Generates the NicConfigurationTemplates for all pools.
pub(super) fn lower(input: &Input, files: &mut Files) {
    let groups = input.rdma_pools().flat_map(|(id, pool)| PoolRails::of(input, id, pool));
    for pool_rails in groups.filter(|group| group.ports.has_nic_operator()) {
        let mut known: Vec<String> = Vec::new();
        for rail in &pool_rails.rails {
            if let (_, Some(kind)) = rail.pci_id()
                && !known.contains(&kind)
            {
                files.entry(TEMPLATES).or_default().push(template(&pool_rails, rail, &kind));
                known.push(kind);
            }
        }
    }
}

/// The template for NICs with the PCI device ID `kind`.
fn template(group: &PoolRails, rail: &Rail, kind: &str) -> Document {
    let pool = rail.pool;
    let spec = NicConfigurationTemplateSpec {
        node_selector: group.node_selector(),
        nic_selector: NicTypes {
            nic_type: kind.to_owned(),
            pci_addresses: addresses(group.ports, rail),
        },
        template: parameters(rail, kind),
    };
    let object = NicConfigurationTemplate { spec, ..Default::default() };
    let name = format!("{}-{kind}{}", pool.name, group.suffix);
    let document = rail.input.maker.namespaced((&pool.at, "rdma"), NAMESPACE, &name, object);
    explain(document.from("/spec/template/numVfs", pool.at.set("rdma.vfs")))
}

fn parameters(rail: &Rail, kind: &str) -> NicTemplate {
    let functions = rail.rdma.mode.functions().unwrap_or(0);
    let spectrum = if functions == 1 { spectrum_x(rail, kind) } else { None };
    let is_roce = !rail.infiniband() && spectrum.is_none();
    let notifications = ["CNP_DSCP_P1", "CNP_DSCP_P2"].map(|name| Setting { name, value: "48" });
    NicTemplate {
        num_vfs: functions,
        link_type: if rail.infiniband() { "Infiniband" } else { "Ethernet" },
        pci_performance_optimized: Some(Optimised { enabled: true }),
        roce_optimized: is_roce.then(|| roce(rail.fabric())),
        raw_nv_config: is_roce.then(|| notifications.into()),
        spectrum_x_optimized: spectrum,
    }
}

/// The PCI addresses of the rails, if the hosts have other cards of the same model.
fn addresses(ports: Ports, rail: &Rail) -> Option<Vec<String>> {
    match ports.cards(rail.nic()?)? {
        Cards::All => None,
        Cards::At(addresses) => Some(addresses),
    }
}

fn roce(fabric: &Fabric) -> Roce {
    Roce { enabled: true, qos: fabric.congestion().map(qos) }
}

/// NIC QoS settings that match the lossless configuration of the switches.
fn qos(congestion: &Congestion) -> Qos {
    let pause: Vec<&str> = (0..8)
        .map(|priority| if priority == congestion.pfc_priority { "1" } else { "0" })
        .collect();
    Qos { trust: "dscp", pfc: pause.join(","), tos: congestion.traffic_class() }
}

fn explain(template: Document) -> Document {
    template
        .because(
            "",
            "Firmware changes take effect after a reboot. The operator drains and reboots one node \
            at a time.",
        )
        .because_if_set(
            "/spec/template/rawNvConfig",
            "roceOptimized marks congestion notifications with DSCP 4, but the switches expect 48.",
        )
        .because_if_set(
            "/spec/template/roceOptimized/qos",
            "The switches must use the same values, from the fabric's `congestion`.",
        )
        .because_if_set(
            "/spec/template/spectrumXOptimized",
            "The NIC must handle packets that adaptive routing reorders, and use the same \
            congestion control as the switches. Apply NVIDIA's Spectrum-X profile ConfigMap first.",
        )
}

/// The SuperNIC settings for a fabric with adaptive routing.
fn spectrum_x(rail: &Rail, kind: &str) -> Option<SpectrumX> {
    let fabric = rail.fabric();
    fabric.congestion().filter(|c| c.adaptive_routing && SUPERNICS.contains(&kind))?;

    // NVIDIA names a platform after its GPU family, such as `h100`, `gb300` or `rtx`.
    let gpu = *rail.input.design().gpu_models(rail.pool).first()?;
    let family = gpu.name.split('_').next()?;

    let mode = multiplane_mode(fabric);
    Some(SpectrumX {
        enabled: true,
        version: "RA2.4",
        platform_type: family.to_owned(),
        overlay: "none",
        multiplane_mode: mode,
        number_of_planes: mode.map(|_| fabric.planes),
    })
}

/// Selects hardware or software load balancing across planes. `None` for a single plane.
fn multiplane_mode(fabric: &Fabric) -> Option<&'static str> {
    match (fabric.links_per_port(), fabric.device_planes()) {
        (1, _) => None,
        (_, 1) => Some("hwplb"),
        _ => Some("swplb"),
    }
}
