//! Tells from a topology matrix whether NVLinks join the GPUs directly or through a switch.

use super::draft::Draft;
use crate::observe::evidence::facts::Gpu;
use crate::observe::evidence::topology_matrix::Matrix;

/// What is known about the NVLinks of one GPU.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Links {
    pub count: u32,
    /// In MB/s.
    pub rate: Option<u32>,
}

impl Links {
    /// The most and the fastest links of any GPU in a report, because another may have lost some.
    pub fn reported(gpus: &[Gpu]) -> Option<Self> {
        let all = Vec::from_iter(gpus.iter().filter_map(|gpu| gpu.links.as_ref()));
        let count = all.iter().map(|links| links.len() as u32).max().filter(|count| *count > 0)?;
        let rates = all.iter().flat_map(|links| links.values());
        Some(Self { count, rate: rates.map(|gigabytes| (gigabytes * 1000.0) as u32).max() })
    }
}

/// The NVLinks between the GPUs of a host.
pub struct Wiring<'a> {
    matrix: &'a Matrix,
    known: Option<Links>,
}

impl<'a> Wiring<'a> {
    pub fn new(matrix: &'a Matrix, known: Option<Links>) -> Self {
        Self { matrix, known }
    }

    fn between(&self, a: usize, b: usize) -> Option<u32> {
        self.matrix.gpus[a].paths[b].strip_prefix("NV")?.parse().ok()
    }

    /// The links of each pair, if there are several pairs and all have the same.
    fn uniform(&self) -> Option<u32> {
        let gpus = Some(self.matrix.gpus.len()).filter(|gpus| *gpus > 2)?;
        let links = self.between(0, 1)?;
        let is_uniform = (0..gpus).all(|a| (0..a).all(|b| self.between(b, a) == Some(links)));
        is_uniform.then_some(links)
    }

    /// A board with four direct GPUs and a tray of an NVL72 rack give the same matrix.
    fn may_be_direct(&self) -> bool {
        self.matrix.gpus.len() <= 4
    }

    /// The links from each GPU to a switch. If nothing tells, a switch is the reading with fewer
    /// links, so that `aic verify` fails no healthy host.
    fn to_switch(&self) -> Option<u32> {
        let links = self.uniform()?;
        let if_direct = links * (self.matrix.gpus.len() as u32 - 1);
        let has_enough = self.known.is_some_and(|known| known.count >= if_direct);
        (!self.may_be_direct() || !has_enough).then_some(links)
    }

    /// The highest number of NVLinks that one GPU uses, with their rate if it is known.
    pub fn per_gpu(&self) -> Option<Links> {
        let gpus = 0..self.matrix.gpus.len();
        let direct = |a| gpus.clone().filter_map(|b| self.between(a, b)).sum();
        let count = self.to_switch().or(gpus.clone().map(direct).max())?;
        (count > 0).then_some(Links { count, rate: self.known.and_then(|known| known.rate) })
    }

    pub fn write(&self, draft: &mut Draft) {
        if let Some(links) = self.to_switch() {
            if self.may_be_direct() && self.known.is_none() {
                draft.assume("an NVSwitch. Import `nvidia-smi nvlink -s` to count the links.");
            }
            draft.line("nvswitch[1]");
            let link = format!("link gpu -- nvswitch : nvlink {{ links = {links} }}");
            return draft.optional("nvlink", link);
        }

        for a in 0..self.matrix.gpus.len() {
            for b in a + 1..self.matrix.gpus.len() {
                if let Some(links) = self.between(a, b) {
                    let link = format!("link gpu[{a}] -- gpu[{b}] : nvlink {{ links = {links} }}");
                    draft.optional("nvlink", link);
                }
            }
        }
    }
}
