//! Product models of devices, cables and transceivers. User files declare hardware in the same way
//! as the standard library.

use super::Precision;
use super::*;
use crate::language::design::define::*;
use crate::language::schema::{BYTES, CUSTOM_WORDS, FLOPS, Models, POWER, RATE, Type};
use crate::support::base::Rational;
use crate::support::base::quantity::to_f64;

shape! {
    #[derive(Eq, Default)]
    Product = "product", "Fields common to all products." {
        optional vendor: OwnWord, "Manufacturer.";
        optional part: Text, "Part number.";
        #[serde(skip)]
        default pci_id: Texts = "[]", "PCI vendor and device IDs.";
        #[serde(skip)]
        optional source: Text, "Source of the specifications. If it is `assumed`, no model or \
            manifest gets an error for the size of this product.";
    }
}

impl Product {
    pub(crate) fn is_assumed(&self) -> bool {
        self.source.as_deref() == Some("assumed")
    }
}

shape! {
    #[derive(Eq)]
    Gpu = "gpu", "A GPU or other accelerator model." {
        optional compute_capability: Version, "CUDA compute capability.";
        optional form_factor: FormFactor, "Form factor.";
        required memory: Bytes, "Advertised memory size.";
        #[serde(skip)] optional usable_memory: Bytes, "Memory as the driver reports it.";
        #[serde(skip)]
        optional power: Power, "Maximum power.";
        #[serde(skip)]
        optional architecture: OwnWord, "GPU architecture.";
        #[serde(skip)]
        optional memory_bandwidth: Rate, "Memory bandwidth.";
        default product_label: Texts = "[]", "Values of the `nvidia.com/gpu.product` node label.";
        default shared_memory: Bool = "false", "Whether the GPU uses host memory. If so, a \
            workload's `gpu { memory }` is added to the memory request of its pods.";
        optional mig_driver: Version, "Earliest driver version that supports the GPU's MIG \
            profiles.";
    }
    extends product: Product;
    chooses Models::Product("gpu", false);
    groups {
        once nvlink: GpuLinks;
        once flops: PeakRates;
        named mig: MigProfile;
    }
    rows [fact_group(&Xgmi::SHAPE), fact_group(&C2C), fact_group(&Pcie::SHAPE)]
    facts {
        partition_modes: CUSTOM_WORDS, "Supported compute partition modes (AMD).";
        memory_modes: CUSTOM_WORDS, "Supported memory partition modes (AMD).";
    }
    own {
        /// The Infinity Fabric links of an AMD GPU.
        #[serde(skip)]
        xgmi: Option<Xgmi> = |s| Some(Xgmi::read(&s.group("xgmi")?));
        /// The PCIe interface.
        #[serde(skip)]
        pcie: Option<Pcie> = Pcie::of;
        /// The rate of the link to the CPU of a superchip.
        #[serde(skip)]
        c2c: Option<Quantity> = |s| s.group("c2c")?.quantity("rate");
        /// The model name.
        name: String = S::name;
    }
}

shape! {
    #[derive(Eq)]
    GpuLinks = "nvlink", "NVLink interface of the GPU." {
        required links: Int, "Number of links.";
        required rate: Rate, "Rate per link in one direction.";
    }
    facts { generation: Type::Int, "NVLink generation."; }
}

impl GpuLinks {
    /// The total bandwidth of all links in one direction, in bytes per second.
    pub fn bandwidth(&self) -> Rational {
        self.rate.value * Rational::from_integer(self.links.into())
    }
}

shape! {
    #[derive(Eq)]
    PeakRates = "flops", "Peak compute rates without sparsity." {
        optional bf16: Flops, "Peak BF16 rate.";
        #[serde(skip)]
        optional fp8: Flops, "Peak FP8 rate.";
        #[serde(skip)]
        optional fp4: Flops, "Peak FP4 rate.";
    }
    facts {
        tf32: FLOPS, "Peak TF32 rate.";
    }
}

shape! {
    #[derive(Eq)]
    Xgmi = "xgmi", "AMD Infinity Fabric interface of the GPU." {
        optional links: Int, "Number of links.", in 0..=1024;
        optional rate: Rate, "Rate per link in one direction.";
    }
}

const C2C: crate::language::schema::Shape = crate::language::schema::group(
    "c2c",
    "Link to the CPU of a superchip.",
    &[fact("rate", RATE, "Rate in one direction.")],
);

shape! {
    #[derive(Eq, Copy)]
    Pcie = "pcie", "PCIe interface of a card, or all PCIe lanes of one CPU." {
        optional generation: Int, "PCIe generation.";
        optional lanes: Int, "Number of lanes.";
        default devices: Int = "1", "Number of PCIe devices of each port of a NIC. Each has \
            `lanes` lanes, and the bundle uses the first.", in 1..=8;
    }
}

impl Pcie {
    fn of<S: Source>(product: &S) -> Option<Self> {
        Some(Self::read(&product.group("pcie")?))
    }
}

shape! {
    #[derive(Eq)]
    MigProfile = "mig", "A MIG profile." {
        required compute: Int, "Number of compute slices.";
        required memory: Int, "Number of memory slices.";
        required starts: Ints, "Memory slice indices at which an instance can start.";
        required max: Int, "Maximum number of instances per GPU.";
    }
    own {
        /// The profile name, such as `1g.10gb`.
        name: String = S::label;
    }
}

impl Gpu {
    /// Whether NVIDIA's open kernel modules support the GPU. They require Turing or newer.
    pub fn has_open_modules(&self) -> bool {
        self.generation().is_none_or(|generation| generation >= (7, 5))
    }

    /// Whether other PCIe devices can access the GPU's memory. NVIDIA excludes GeForce cards and
    /// GPUs that share the host's memory. Source: NVIDIA/MagnumIO, issue 5.
    pub(crate) fn has_peer_access(&self) -> bool {
        !self.product_label.iter().any(|label| label.contains("GeForce")) && !self.shared_memory
    }

    /// Whether GPUDirect Storage supports this NVIDIA GPU. It needs Pascal or newer.
    pub(crate) fn has_direct_storage(&self) -> bool {
        self.has_peer_access() && self.generation().is_none_or(|generation| generation >= (6, 0))
    }

    /// Dense BF16 operations per second.
    pub fn bf16(&self) -> Option<Quantity> {
        self.flops.as_ref()?.bf16
    }

    /// The peak rate in a precision, if the library or the design states it.
    pub(crate) fn peak_rate(&self, precision: Precision) -> Option<Quantity> {
        let rates = self.flops.as_ref()?;
        match precision {
            Precision::Bf16 => rates.bf16,
            Precision::Fp8 => rates.fp8,
            Precision::Fp4 => rates.fp4,
        }
    }

    /// The operations per second of a model's layers. Only their matrix multiplications use the
    /// faster units, while attention, normalization and conversions stay in BF16.
    pub(crate) fn model_rate(&self, precision: Precision) -> Option<f64> {
        const MATRIX_SHARE: f64 = 0.75;
        let rate = |precision| Some(to_f64(self.peak_rate(precision)?.value));
        Some(
            1.0 / ((1.0 - MATRIX_SHARE) / rate(Precision::Bf16)? + MATRIX_SHARE / rate(precision)?),
        )
    }

    /// Whether the GPU has no units for a precision. An NVIDIA GPU has them from a compute
    /// capability on, even if their rate is unknown. Source: NVIDIA's Transformer Engine.
    pub(crate) fn lacks(&self, precision: Precision) -> bool {
        let least = match precision {
            Precision::Bf16 => return false,
            Precision::Fp8 => (8, 9),
            Precision::Fp4 => (10, 0),
        };
        if self.peak_rate(precision).is_some() {
            return false;
        }
        self.generation().map_or(self.bf16().is_some(), |generation| generation < least)
    }

    /// The CUDA compute capability as major and minor version.
    pub fn generation(&self) -> Option<(u32, u32)> {
        let (major, minor) = self.compute_capability.as_deref()?.split_once('.')?;
        Some((major.parse().ok()?, minor.parse().ok()?))
    }

    /// The first branch of NVIDIA's driver that runs this GPU. `None` if all maintained ones do.
    pub(crate) fn oldest_nvidia_branch(&self) -> Option<u32> {
        let generation = self.generation()?;
        MIN_BRANCHES.iter().find(|(first, _)| generation >= *first).map(|(_, branch)| *branch)
    }

    /// The first branch that NVIDIA supports on this GPU. For Rubin, that is later than the first
    /// one that runs. Source: the release notes of GPU Operator 26.7.3.
    pub(crate) fn supported_nvidia_branch(&self) -> Option<u32> {
        let is_rubin = self.generation()? == (10, 7);
        if is_rubin { Some(620) } else { self.oldest_nvidia_branch() }
    }
}

/// The minimum driver branch per compute capability, newest GPUs first. Source: the driver table
/// in the CUDA release notes. For Rubin, 610 is the first branch of NVIDIA/open-gpu-kernel-modules
/// that registers the chip GR100. Capability 11.0 is older than Rubin, despite its number.
const MIN_BRANCHES: [((u32, u32), u32); 7] = [
    ((12, 0), 570),
    ((11, 0), 580),
    ((10, 7), 610),
    ((10, 3), 580),
    ((10, 0), 570),
    ((9, 0), 525),
    ((8, 9), 525),
];

shape! {
    #[derive(Eq)]
    Cpu = "cpu", "A CPU model. Each CPU occupies one socket." {
        required cores: Int, "Number of cores.";
        default threads_per_core: Int = "1", "Number of threads per core.";
        default numa_nodes: Int = "1", "Number of NUMA nodes per socket.";
        default architecture: Architecture = "amd64", "CPU architecture.";
    }
    extends product: Product;
    chooses Models::Product("cpu", false);
    rows [fact_group(&Pcie::SHAPE)]
    facts { memory: BYTES, "Integrated memory, as on NVIDIA Grace."; }
    own {
        /// The PCIe lanes.
        #[serde(skip)]
        pcie: Option<Pcie> = Pcie::of;
        /// The model name.
        name: String = S::name;
    }
}

shape! {
    #[derive(Eq)]
    Nic = "nic", "A network card." {
        optional driver: Text, "Kernel driver.";
        default role: NicRole = "data", "Purpose of the NIC. Use `management` for the BMC port, \
            and `auxiliary` for another port on the management fabric. An `auxiliary` port gets \
            no address. A locked fabric cables it only if `attach` names it.";
        default devices: Texts = "[]", "RDMA device names, one per port. Set them in the system \
            that contains the card.";
        default interfaces: Texts = "[]", "Linux interface names, one per port. If a fabric splits \
            the ports into planes, list all planes of each port.";
        default address: Texts = "[]", "PCI addresses as `lspci` or `nvidia-smi` prints them, in \
            the order of `interfaces`.";
    }
    extends product: Product;
    chooses Models::Product("nic", false);
    rows [array::<NicPort>(), fact_group(&Pcie::SHAPE)]
    facts {
        part_number: Type::Int, "Device number that ibstat prints.";
        bmc: Type::Product("nic"), "Port of the card's BMC. A system with `nic lan` gets it as \
            `lan_bmc`.";
    }
    own {
        /// The PCIe interface.
        #[serde(skip)]
        pcie: Option<Pcie> = Pcie::of;
        /// The model name.
        name: String = S::name;
        /// The ports, with arrays expanded.
        ports: Vec<NicPort> = |s| each_one(s, "port");
    }
}

impl Nic {
    /// Whether this port belongs on the management fabric.
    pub fn is_management(&self) -> bool {
        self.role != NicRole::Data
    }

    /// Whether this is a management port other than that of the host's BMC.
    pub(crate) fn is_auxiliary(&self) -> bool {
        self.role == NicRole::Auxiliary
    }
}

shape! {
    #[derive(Eq)]
    NicPort = "port", "Ports of the card." {
        required rate: Rate, "Line rate.";
        #[serde(skip)]
        later ethernet_rate: Rate = "rate", "Highest rate of one Ethernet link.";
        #[serde(skip)]
        later infiniband_rate: Rate = "rate", "Highest rate of one InfiniBand link.";
        #[serde(skip)]
        optional lane_rate: Rate, "Rate of one electrical lane. With `rate`, it gives the number \
            of lanes, which decides the cables and transceivers that fit.";
        default link_types: Words<LinkType> = "[ethernet]", "Supported link types.";
        default connectors: OwnWords = "[]", "Connector types that the port is available with.";
        default breakout: Breakouts = "[]", "Supported breakout modes.";
    }
}

impl NicPort {
    /// The highest rate of one link on a fabric.
    pub(crate) fn limit_on(&self, fabric: &Fabric) -> Quantity {
        let limit = if fabric.is_infiniband() { self.infiniband_rate } else { self.ethernet_rate };
        limit.unwrap_or(self.rate)
    }

    /// Whether the port can connect to a switch of this link type. RoCE uses Ethernet switches.
    pub fn speaks(&self, switch: SwitchedLink) -> bool {
        self.link_types.iter().any(|link| match link {
            LinkType::Infiniband => switch == SwitchedLink::Infiniband,
            LinkType::Ethernet => switch == SwitchedLink::Ethernet,
            LinkType::Efa => false,
        })
    }
}

shape! {
    #[derive(Eq)]
    Disk = "disk", "A disk." {
        default interface: DiskInterface = "nvme", "Disk interface.";
        required capacity: Bytes, "Disk capacity.";
        optional read: Rate, "Sustained read rate.";
        optional write: Rate, "Sustained write rate.";
    }
    extends product: Product;
    chooses Models::Product("disk", false);
    facts { endurance: Type::Float, "Drive writes per day."; }
    own {
        /// The model name.
        name: String = S::name;
    }
}

shape! {
    #[derive(Eq)]
    CableModel = "cable", "A cable." {
        required medium: CableMedium, "Cable medium.";
        required connector: OwnWord, "Connector type.";
        default links: Int = "1", "Number of links per cable.";
        required rate: Rate, "Rate per link.";
        optional reach: Length, "Maximum length.";
        default lengths: Lengths = "[]", "Available lengths.";
    }
    extends product: Product;
    chooses Models::Product("cable", false);
    own {
        /// The model name.
        name: String = S::name;
    }
}

shape! {
    #[derive(Eq)]
    TransceiverModel = "transceiver", "A transceiver." {
        required cage: OwnWord, "Cage type that the transceiver fits.";
        optional top: TransceiverTop, "Heat sink type: finned for switches, flat for NICs. If \
            unset, the transceiver fits both.";
        default links: Int = "1", "Number of links per transceiver.";
        required rate: Rate, "Rate per link.";
        optional reach: Length, "Maximum link length.";
    }
    extends product: Product;
    chooses Models::Product("transceiver", false);
    facts {
        connector: Type::AnyWord, "Connector type.";
        power: POWER, "Power draw.";
    }
    own {
        /// The model name.
        name: String = S::name;
    }
}

impl Nic {
    /// Whether the card's Linux driver has an RDMA counterpart, or a port supports InfiniBand.
    pub(crate) fn has_rdma(&self) -> bool {
        let drivers = ["mlx4_en", "mlx5_core", "bnxt_en", "ice", "ionic", "qede", "cxgb4", "efa"];
        self.driver.as_deref().is_some_and(|driver| drivers.contains(&driver))
            || self.ports.iter().any(|port| port.speaks(SwitchedLink::Infiniband))
    }

    /// Whether `mlnx_qos` can configure the card. This is assumed if the driver is unknown.
    pub(crate) fn has_nvidia_tools(&self) -> bool {
        self.driver.as_deref().is_none_or(|driver| driver.starts_with("mlx"))
    }
}
