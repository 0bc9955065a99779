//! Finds the GPUs of a node in its labels, and their model in the hardware library.

use std::sync::Arc;

use super::nvlinks::Links;
use crate::language::design::{Gpu, SystemRow};
use crate::language::lang::stdlib;
use crate::observe::evidence::facts;
use crate::observe::evidence::gpu_model::{Model, compare_model, has_name};
use crate::observe::evidence::kubernetes::KubeNode;
use crate::plan::nodes::resources::is_gpu;
use crate::support::base::compact::map_of;

/// The GPUs and systems of the standard library.
pub struct Library {
    gpus: Vec<Arc<Gpu>>,
    systems: Vec<SystemRow>,
}

impl Library {
    pub fn load() -> Self {
        let gpus = stdlib::of_kind("gpu").map(|gpu| format!("workstation {{ gpu = {gpu} }}"));
        let all = gpus.chain(stdlib::of_kind("system").map(str::to_owned));
        let hosts: String =
            all.enumerate().map(|(n, system)| format!("host h{n} : {system}\n")).collect();

        let sources = map_of([("a.aic".to_owned(), format!("use std\n{hosts}"))]);
        let design = crate::generate::compile(&sources, "a.aic", Default::default()).design;

        let systems: Vec<SystemRow> = design.hosts.iter().map(|host| host.system.clone()).collect();
        let gpus = systems.iter().filter_map(|system| system.gpu_model().cloned()).collect();
        Self { gpus, systems }
    }

    pub fn by_label(&self, product: &str) -> Option<&Arc<Gpu>> {
        self.gpus.iter().find(|gpu| has_name(gpu, product))
    }

    pub fn nvlinks_of(&self, model: &str) -> Option<Links> {
        let nvlink = self.gpus.iter().find(|gpu| gpu.name == model)?.nvlink.as_ref()?;
        Some(Links { count: nvlink.links as u32, rate: None })
    }

    /// Describes `count` GPUs by one row of a report.
    pub fn identify(&self, reported: &facts::Gpu, count: i128) -> Gpus {
        let mut models = self.gpus.iter().filter(|gpu| compare_model(reported, gpu) == Model::Same);
        let model = models.next().map(|gpu| gpu.name.clone());
        let is_ambiguous = models.any(|other| Some(&other.name) != model.as_ref());

        let is_amd = reported.name.contains("AMD") || reported.is_amd;
        Gpus {
            count,
            vendor: if is_amd { "amd" } else { "nvidia" },
            product: reported.name.replace(' ', "-"),
            mebibytes: if model.is_none() {
                reported.mebibytes.map(|size| size as i128)
            } else {
                None
            },
            capability: None,
            assumed: is_ambiguous.then_some("the GPU variant, because the report fits several"),
            model,
        }
    }

    fn by_instance_type(&self, machine: &str) -> Option<&Arc<Gpu>> {
        let system =
            self.systems.iter().find(|system| system.instance_type.as_deref() == Some(machine));
        if let Some(gpu) = system.and_then(|system| system.gpu_model()) {
            return Some(gpu);
        }

        let model = family(machine)?.gpu;
        self.gpus.iter().find(|gpu| gpu.name == model)
    }

    /// Matches a provider's name, such as `nvidia-h100-80gb`, by the model number. Without a size,
    /// the largest variant causes no false error.
    fn by_words(&self, name: &str) -> Option<&Arc<Gpu>> {
        let name = name.to_lowercase();
        let words: Vec<&str> = name.split(|c: char| !c.is_ascii_alphanumeric()).collect();
        let is_named = |gpu: &&Arc<Gpu>| {
            let model = gpu.name.split('_').next().unwrap_or("");
            model.contains(|c: char| c.is_ascii_digit()) && words.contains(&model)
        };
        let has_size = |gpu: &Gpu| words.contains(&&*format!("{}gb", gpu.memory.whole() >> 30));
        self.gpus.iter().filter(is_named).min_by_key(|gpu| {
            (!has_size(gpu), std::cmp::Reverse(gpu.memory.whole()), !gpu.name.contains("sxm"))
        })
    }
}

/// The start and the end of instance types, with their GPU and its GiB. Sources:
/// kaito-project/kaito, pkg/sku; GoogleCloudPlatform/cluster-toolkit, gpu-definition.
const FAMILIES: [(&str, &str, &str, i128); 17] = [
    ("g5.", "", "A10G", 24),
    ("g6.", "", "l4", 24),
    ("gr6.", "", "l4", 24),
    ("g6e.", "", "l40s", 48),
    ("p4de.", "", "a100_80_sxm", 80),
    ("p5.", "", "h100_sxm", 80),
    ("p5e.", "", "h200_sxm", 141),
    ("Standard_NC", "ads_A100_v4", "a100_80_pcie", 80),
    ("Standard_ND", "amsr_A100_v4", "a100_80_sxm", 80),
    ("Standard_NC", "_H100_v5", "h100_nvl", 94),
    ("Standard_ND", "_H200_v5", "h200_sxm", 141),
    ("g2-standard-", "", "l4", 24),
    ("a2-highgpu-", "", "a100_40_sxm", 40),
    ("a2-ultragpu-", "", "a100_80_sxm", 80),
    ("a3-highgpu-", "", "h100_sxm", 80),
    ("a3-megagpu-", "", "h100_sxm", 80),
    ("a4-highgpu-", "", "b200", 180),
];

struct Family {
    gpu: &'static str,
    gibibytes: i128,
}

fn family(machine: &str) -> Option<Family> {
    for (start, end, gpu, gibibytes) in FAMILIES {
        if machine.starts_with(start) && machine.ends_with(end) {
            return Some(Family { gpu, gibibytes });
        }
    }
    None
}

/// The GPUs of a host.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Gpus {
    pub count: i128,
    pub vendor: &'static str,
    /// The name in the library.
    pub model: Option<String>,
    pub product: String,
    pub mebibytes: Option<i128>,
    /// The compute capability of a model that the library does not have.
    pub capability: Option<String>,
    /// What the evidence does not show.
    pub assumed: Option<&'static str>,
}

const VENDORS: [(&str, &str); 3] =
    [("nvidia", "nvidia.com/gpu"), ("amd", "amd.com/gpu"), ("intel", "habana.ai/gaudi")];

/// The labels that name a node's GPU, most exact first.
const PRODUCT_LABELS: [&str; 6] = [
    "nvidia.com/gpu.product",
    "amd.com/gpu.product-name",
    "habana.ai/product.name",
    "cloud.google.com/gke-accelerator",
    "k8s.amazonaws.com/accelerator",
    "karpenter.k8s.aws/instance-gpu-name",
];

/// The GPUs that a device plugin offers.
struct Offer {
    vendor: &'static str,
    count: i128,
}

fn offer(node: KubeNode) -> Option<Offer> {
    for (vendor, resource) in VENDORS {
        if let Some(count @ 1..) = node.capacity(resource) {
            return Some(Offer { vendor, count });
        }
    }
    None
}

fn positive_label(node: KubeNode, key: &str) -> Option<i128> {
    node.label(key)?.parse::<u32>().ok().filter(|number| *number > 0).map(i128::from)
}

/// HAMi lists each physical GPU in an annotation, and offers it several times.
fn hami_list(node: KubeNode<'_>) -> &str {
    node.0.annotation("hami.io/node-nvidia-register").map_or("", |list| list.as_str())
}

fn product_label(node: KubeNode) -> Option<String> {
    if let Some(label) = PRODUCT_LABELS.iter().find_map(|key| node.label(key)) {
        return Some(label.to_owned());
    }
    let name = hami_list(node).split([',', '"']).find(|part| part.starts_with("NVIDIA"))?;
    Some(name.replace("NVIDIA-NVIDIA", "NVIDIA").replace(' ', "-"))
}

/// The number of GPUs or MIG instances, without the replicas that sharing adds.
fn device_count(node: KubeNode) -> Option<i128> {
    if let Some(count) = positive_label(node, "nvidia.com/gpu.count") {
        return Some(count);
    }
    match hami_list(node).matches("GPU-").count() {
        0 => Some(offer(node)?.count / node.gke_clients().unwrap_or(1)),
        listed => Some(listed as i128),
    }
}

/// The fewest GPUs that hold the MIG instances of a node, with the same layout on each.
fn partitioned_count(node: KubeNode, gpu: &Gpu) -> Option<i128> {
    let mut instances = Vec::new();
    for profile in &gpu.mig {
        let resource = format!("nvidia.com/mig-{}", profile.name.replace('+', "."));
        let count = positive_label(node, &format!("{resource}.count")).or(node.capacity(&resource));
        if let Some(count @ 1..=4096) = count {
            instances.push((profile, count as i64));
        }
    }
    if instances.is_empty() {
        return None;
    }

    let whole = gpu.mig.iter().max_by_key(|profile| profile.compute)?;
    let compute: i64 = instances.iter().map(|(profile, count)| profile.compute * count).sum();
    let memory: i64 = instances.iter().map(|(profile, count)| profile.memory * count).sum();
    let holds_all = |gpus: &i64| {
        compute <= gpus * whole.compute
            && memory <= gpus * whole.memory
            && instances
                .iter()
                .all(|(profile, count)| count % gpus == 0 && count / gpus <= profile.max)
    };
    (1..=64).find(holds_all).map(i128::from)
}

fn mebibytes(node: KubeNode) -> Option<i128> {
    positive_label(node, "nvidia.com/gpu.memory")
        .or_else(|| Some(family(node.label(INSTANCE_TYPE)?)?.gibibytes << 10))
}

fn capability(node: KubeNode) -> Option<String> {
    let number = |key| node.label(key)?.parse::<u8>().ok();
    let major = number("nvidia.com/gpu.compute.major")?;
    Some(format!("{major}.{}", number("nvidia.com/gpu.compute.minor")?))
}

fn has_gpus(node: KubeNode) -> bool {
    offer(node).is_some()
        || node.label("nvidia.com/gpu.present") == Some("true")
        || node.devices().into_keys().any(is_gpu)
}

fn vendor(node: KubeNode, label: &str) -> &'static str {
    match offer(node) {
        Some(offer) => offer.vendor,
        None if label.contains("AMD") => "amd",
        None => "nvidia",
    }
}

pub const INSTANCE_TYPE: &str = "node.kubernetes.io/instance-type";

impl Gpus {
    /// The physical GPUs of a node, or `None` if neither its labels nor its resources show a GPU.
    pub fn of_node(library: &Library, node: KubeNode) -> Option<Self> {
        let label = product_label(node).unwrap_or_default();
        if label.is_empty() && !has_gpus(node) {
            return None;
        }
        let label = label.trim_end_matches("-SHARED");
        let (product, profile) = label.split_once("-MIG-").unwrap_or((label, ""));

        // Guess the model only without the label of GPU Feature Discovery, which is exact.
        let mut assumed = None;
        let mut model = library
            .by_label(product)
            .or_else(|| library.by_instance_type(node.label(INSTANCE_TYPE)?));
        if model.is_none()
            && node.label("nvidia.com/gpu.product").is_none()
            && let Some(guess) = library.by_words(product)
        {
            model = Some(guess);
            assumed = Some("the GPU variant");
        }

        let mig = model.and_then(|gpu| gpu.mig.iter().find(|mig| mig.name == profile));
        let count = match (device_count(node), mig) {
            (Some(gpus), None) => gpus,
            (Some(instances), Some(mig)) => {
                assumed = Some("each GPU has the maximum number of MIG instances");
                instances / i128::from(mig.max.max(1))
            }
            (None, _) if let Some(gpus) = model.and_then(|gpu| partitioned_count(node, gpu)) => {
                assumed = Some("the GPU count is the smallest that holds the MIG instances");
                gpus
            }
            (None, _) => {
                assumed =
                    Some("the GPU count, because GPU Feature Discovery has not labelled the node");
                1
            }
        };

        Some(Self {
            count: count.clamp(1, 64),
            vendor: vendor(node, label),
            model: model.map(|gpu| gpu.name.clone()),
            product: product.to_owned(),
            mebibytes: if model.is_none() { mebibytes(node) } else { None },
            capability: if model.is_none() { capability(node) } else { None },
            assumed,
        })
    }

    /// GPUs about which only a topology matrix is known.
    pub fn of_matrix(count: i128) -> Self {
        let assumed = Some("the host has the GPUs of the `nvidia-smi topo -m` output");
        Self {
            count,
            vendor: "nvidia",
            model: None,
            product: String::new(),
            mebibytes: None,
            capability: None,
            assumed,
        }
    }
}
