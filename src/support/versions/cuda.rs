//! Which CUDA versions each GPU generation supports, and what the known images contain.

use crate::support::base::image::ImageRef;
use crate::support::base::version::Version;

/// The first two numbers of a CUDA version, a compute capability or a release.
pub(crate) type Numbers = (u32, u32);

/// The CUDA versions that have code for the GPUs from `capability` on.
struct Range {
    capability: Numbers,
    first: Numbers,
    last_major: Option<u32>,
}

/// Newest GPUs first. Sources: NVIDIA, "CUDA Toolkit, Driver, and Architecture Matrix", and the
/// release notes of the CUDA Toolkit.
const RANGES: [Range; 9] = [
    Range { capability: (12, 0), first: (12, 8), last_major: None },
    Range { capability: (10, 3), first: (12, 9), last_major: None },
    Range { capability: (10, 0), first: (12, 8), last_major: None },
    Range { capability: (9, 0), first: (11, 8), last_major: None },
    Range { capability: (8, 0), first: (11, 0), last_major: None },
    Range { capability: TURING, first: (10, 0), last_major: None },
    Range { capability: (7, 0), first: (9, 0), last_major: Some(12) },
    Range { capability: (6, 0), first: (8, 0), last_major: Some(12) },
    Range { capability: (5, 0), first: (6, 5), last_major: Some(12) },
];

/// The minimum driver per major version of CUDA. Source: docs.nvidia.com/deploy/cuda-compatibility.
const DRIVERS: [(u32, &str); 3] = [(13, "580.65.06"), (12, "525.60.13"), (11, "450.80.02")];

const TURING: Numbers = (7, 5);

/// A fact that holds from a release of an image on. Lists have the oldest release first.
struct Since<T>(Numbers, T);

struct KnownImage {
    /// The end of the path, which a mirror keeps.
    path: &'static str,
    /// The CUDA version, unless the tag states one.
    cuda: &'static [Since<Numbers>],
    /// The oldest compute capability, if the build leaves out GPUs that its CUDA supports.
    oldest_gpu: &'static [Since<Numbers>],
    /// The programs that an option can select, although the image lacks them.
    lacks: &'static [Since<&'static str>],
    /// Whether it lacks libibverbs, without which NCCL and UCX cannot use RDMA.
    lacks_verbs: bool,
}

/// The monthly releases of the NGC catalog, with the versions that a GPU or a driver depends on.
/// Sources: NVIDIA, "Frameworks Support Matrix"; the release notes of Triton.
const NGC: KnownImage = KnownImage {
    path: "",
    cuda: &[
        Since((0, 0), (10, 0)),
        Since((20, 6), (11, 0)),
        Since((22, 9), (11, 8)),
        Since((23, 3), (12, 1)),
        Since((25, 1), (12, 8)),
        Since((25, 4), (12, 9)),
        Since((25, 8), (13, 0)),
    ],
    oldest_gpu: &[Since((25, 3), TURING)],
    lacks: &[],
    lacks_verbs: false,
};

const IMAGES: [KnownImage; 5] = [
    // Sources: vllm-project/vllm, pull requests 4409 and 39878; gpustack/gpustack, issue 5430.
    KnownImage {
        path: "vllm/vllm-openai",
        cuda: &[Since((0, 20), (13, 0))],
        oldest_gpu: &[Since((0, 0), (7, 0)), Since((0, 20), TURING)],
        lacks: &[Since((0, 18), "ray")],
        lacks_verbs: false,
    },
    // Source: sgl-project/sglang, model_runner.py. Its CUDA version changed within 0.5.
    KnownImage {
        path: "lmsysorg/sglang",
        cuda: &[Since((0, 6), (13, 0))],
        oldest_gpu: &[Since((0, 0), TURING)],
        lacks: &[],
        lacks_verbs: false,
    },
    // Source: NVIDIA/gpu-operator, docker/Dockerfile. The validator runs a sample from it.
    KnownImage {
        path: "nvidia/gpu-operator",
        cuda: &[Since((26, 7), (13, 2))],
        oldest_gpu: &[],
        lacks: &[],
        lacks_verbs: false,
    },
    // The tag has a date. Sources: jupyter/docker-stacks 5b8d531a; pytorch, pull request 175253.
    KnownImage {
        path: "jupyter/pytorch-notebook",
        cuda: &[],
        oldest_gpu: &[Since((2026, 7), TURING)],
        lacks: &[],
        lacks_verbs: true,
    },
    // Source: pytorch/pytorch, Dockerfile.
    KnownImage {
        path: "pytorch/pytorch",
        cuda: &[],
        oldest_gpu: &[],
        lacks: &[],
        lacks_verbs: true,
    },
];

/// Why an image has no code for a GPU.
pub(crate) enum Mismatch {
    /// The GPU needs this CUDA version.
    TooOld(Numbers),
    /// The GPU needs this major version of CUDA or an older one.
    TooNew(u32),
    /// The image needs this compute capability.
    NotBuilt(Numbers),
}

/// What the name and the tag of an image tell about its contents.
pub(crate) struct Contents {
    pub cuda: Option<Numbers>,
    pub is_in_tag: bool,
    /// Whether this is a monthly NGC release, which has the libraries for forward compatibility.
    pub is_monthly: bool,
    oldest_gpu: Option<Numbers>,
    pub lacks: Option<&'static str>,
    pub lacks_verbs: bool,
}

impl Contents {
    pub fn of(text: &str) -> Self {
        let image = ImageRef::split(text);
        let tag = image.tag.unwrap_or_default();
        let is_named = |path: &str| format!("/{}", image.path).ends_with(&format!("/{path}"));

        // The TensorRT-LLM variants keep an older CUDA version for some months.
        let is_monthly = is_named(&format!("nvidia/{}", image.name()))
            && tag.contains("-py3")
            && !tag.contains("trtllm");
        let known = if tag.contains("rocm") {
            None
        } else if is_monthly {
            Some(&NGC)
        } else {
            IMAGES.iter().find(|family| is_named(family.path))
        };

        let release = release_in(tag);
        let in_tag = cuda_in_tag(image);
        Self {
            cuda: in_tag.or_else(|| at(known?.cuda, release)),
            is_in_tag: in_tag.is_some(),
            is_monthly,
            oldest_gpu: known.and_then(|family| at(family.oldest_gpu, release)),
            lacks: known.and_then(|family| at(family.lacks, release)),
            lacks_verbs: known.is_some_and(|family| family.lacks_verbs),
        }
    }

    /// The driver that the image needs, if `driver` is older.
    pub fn newer_driver(&self, driver: &str) -> Option<&'static str> {
        let (major, _) = self.cuda?;
        let (_, needed) = DRIVERS.iter().find(|(listed, _)| *listed == major)?;
        Version::parse(driver)?.is_before(needed).then_some(*needed)
    }

    pub fn mismatch(&self, capability: Numbers) -> Option<Mismatch> {
        let range = RANGES.iter().find(|range| capability >= range.capability)?;
        if self.cuda.is_some_and(|cuda| cuda < range.first) {
            return Some(Mismatch::TooOld(range.first));
        }
        if let Some(oldest) = self.oldest_gpu.filter(|oldest| capability < *oldest) {
            return Some(Mismatch::NotBuilt(oldest));
        }

        let (major, _) = self.cuda?;
        range.last_major.filter(|last| major > *last).map(Mismatch::TooNew)
    }
}

/// Whether an image is known to have a PyTorch before 2.12, whose `torchrun` kills its ranks after
/// 30 seconds. Source: NVIDIA, the release notes of its PyTorch container.
pub(crate) fn has_fixed_shutdown_timeout(text: &str) -> bool {
    let image = ImageRef::split(text);
    let (path, tag) = (format!("/{}", image.path), image.tag.unwrap_or_default());

    if path.ends_with("/nvidia/pytorch") {
        return release_in(tag).is_some_and(|release| release <= (26, 3));
    }
    let version = match tag.split_once("pytorch_release_") {
        Some((_, version)) => dotted(version),
        None if path.ends_with("/pytorch/pytorch") => release_in(tag),
        None => None,
    };
    version.is_some_and(|version| version < (2, 12))
}

/// The first monthly NGC release with a CUDA version, such as `25.01`.
pub(crate) fn first_monthly_release(cuda: Numbers) -> Option<String> {
    let Since((year, month), _) = NGC.cuda.iter().find(|Since(_, version)| *version >= cuda)?;
    Some(format!("{year}.{month:02}"))
}

fn at<T: Copy>(facts: &[Since<T>], release: Option<Numbers>) -> Option<T> {
    let Since(_, fact) = facts.iter().rfind(|Since(first, _)| release >= Some(*first))?;
    Some(*fact)
}

/// The release in `v0.26.0`, `25.10-py3` or `cuda12-2026-07-20`. A commit hash has none.
fn release_in(tag: &str) -> Option<Numbers> {
    if tag.starts_with("cuda") {
        return dotted(tag.split_once('-')?.1);
    }
    let (major, rest) = tag.trim_start_matches('v').split_once('.')?;
    Some((major.parse().ok()?, rest.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()?))
}

/// The version in `2.6.0-cuda12.4-cudnn9`, `cu128` or `nvidia/cuda:12.4.1-devel`.
fn cuda_in_tag(image: ImageRef) -> Option<Numbers> {
    let tag = image.tag?;
    let version = if image.name() == "cuda" {
        dotted(tag)
    } else if let Some((_, rest)) = tag.split_once("cuda") {
        dotted(rest)
    } else {
        undotted(tag.split_once("cu")?.1)
    };
    version.filter(|(major, _)| (8..20).contains(major))
}

pub(crate) fn dotted(text: &str) -> Option<Numbers> {
    let mut parts = text.split(|c: char| !c.is_ascii_digit()).filter(|part| !part.is_empty());
    Some((parts.next()?.parse().ok()?, parts.next()?.parse().ok()?))
}

/// Parses a version without a dot: `128` means 12.8.
fn undotted(text: &str) -> Option<Numbers> {
    let digits: String = text.chars().take_while(char::is_ascii_digit).collect();
    let (major, minor) = digits.split_at_checked(2)?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}
