//! Cloud provider names and identifiers.

/// The accelerator type that GKE requires for each machine family. Source:
/// docs.cloud.google.com/kubernetes-engine, "About GPUs in GKE", available models.
pub const GKE_ACCELERATORS: &[(&str, &str)] = &[
    ("a2-highgpu", "nvidia-tesla-a100"),
    ("a2-ultragpu", "nvidia-a100-80gb"),
    ("a3-highgpu", "nvidia-h100-80gb"),
    ("a3-megagpu", "nvidia-h100-mega-80gb"),
    ("a3-ultragpu", "nvidia-h200-141gb"),
    ("a4-highgpu", "nvidia-b200"),
    ("g2-standard", "nvidia-l4"),
];

/// The accelerator of a machine type.
pub fn gke_accelerator(machine: &str) -> Option<&'static str> {
    GKE_ACCELERATORS
        .iter()
        .find(|(family, _)| machine.starts_with(family))
        .map(|(_, accelerator)| *accelerator)
}

/// Machine families that support only Hyperdisk boot disks. Source: docs.cloud.google.com/compute,
/// "Choose a disk type".
pub const GKE_HYPERDISK: &[&str] = &["a3-ultragpu", "a4-"];

/// Google's plug-in for NCCL over RoCE. Source: docs.cloud.google.com/ai-hypercomputer, release
/// notes of the NCCL plug-in (May 2026).
pub const GIB: &str = "us-docker.pkg.dev/gce-ai-infra/gpudirect-gib/nccl-plugin-gib:v1.1.2";

/// AKS limits pool names to 12 letters and digits.
pub(crate) fn aks_pool_name(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).take(12).collect()
}

/// The PCI domains of the GPUs and of their NICs. Source: Azure/aks-rdma-infiniband, ndv5-topo.xml.
pub(crate) fn azure_pci_domains(size: &str) -> Option<[[u16; 8]; 2]> {
    (size.starts_with("Standard_ND96isr_H") && size.ends_with("_v5")).then_some([
        [0x1, 0x2, 0x3, 0x8, 0x9, 0xa, 0xb, 0xc],
        [0x101, 0x102, 0x103, 0x104, 0x105, 0x106, 0x107, 0x108],
    ])
}
