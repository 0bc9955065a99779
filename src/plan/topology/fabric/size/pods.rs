//! Divides the leaves of a fat tree into pods.

use super::{MAX_LEAVES, Pod, Sizer, ceil, even};
use crate::plan::topology::fabric::locked_plane::PodLayout;
use crate::plan::topology::fabric::{Fault, Tier};

impl Sizer<'_> {
    /// Returns the uplinks per leaf and the pods. A spine has `down` downlinks.
    pub(super) fn laid_out_pods(
        &self,
        leaves: i64,
        [min_up, max_up]: [i64; 2],
        down: i64,
        core_radix: i64,
    ) -> Result<(i64, Vec<Pod>), Fault> {
        let layout = self.growth().map_or(PodLayout::Final, |growth| growth.pods);

        if layout == PodLayout::Installed {
            return Ok((min_up, self.beside_installed_pods(leaves, min_up, down)?));
        }
        if layout == PodLayout::Final {
            // With rails, `min_up` is already that of a full unit.
            let up = if self.fabric.topology.rails() {
                min_up
            } else {
                self.uplinks_when_full()?.min(max_up).max(min_up)
            };

            // Stated spines can be those of leaves that are not full.  The largest layout wins.
            let fewest = if self.fabric.topology.spines().is_some() { min_up } else { up };
            let layouts = (fewest..=up)
                .filter_map(|up| Some((up, self.grants(leaves, up, down, core_radix)?)));
            if let Some(best) = layouts.max_by_key(|(up, pods)| up * leaves_of(pods)) {
                return Ok(best);
            }
        }
        Ok((min_up, self.pods(leaves, min_up, down)?))
    }

    /// The pods of the largest fabric that has the stated spines and cores.
    fn grants(&self, leaves: i64, up: i64, down: i64, core_radix: i64) -> Option<Vec<Pod>> {
        let (topology, planes) = (&self.fabric.topology, self.fabric.planes.max(1));
        if topology.leaves().is_some() {
            return None;
        }

        let spines = topology.spines().map(|all| all / planes);
        let core_ports = topology.cores().map(|all| all / planes * core_radix);
        let most_spines = spines.or(core_ports.map(|ports| ports / self.spine_up(down).max(1)))?;
        let most_leaves = (most_spines * down / up.max(1)).min(MAX_LEAVES);

        let group = if topology.rails() { self.leaves_per_unit() } else { self.leaves_per_host() };
        let counts = (leaves..=most_leaves).rev().filter(|count| count % group as i64 == 0);
        for count in counts.take(1024) {
            let pods = self.pods(count, up, down).ok()?;
            if spines.is_none_or(|stated| stated == pods.iter().map(|pod| pod.spines).sum::<i64>())
                && core_ports.is_none_or(|ports| ports >= pods.iter().map(|pod| pod.up).sum())
            {
                return Some(pods);
            }
        }
        None
    }

    fn beside_installed_pods(&self, leaves: i64, up: i64, down: i64) -> Result<Vec<Pod>, Fault> {
        let installed = self.attached.stand.as_ref().map_or(&[][..], |locked| &locked.pods);
        let mut counts = Vec::from_iter(installed.chunk_by(PartialEq::eq).map(<[_]>::len));
        counts.push((leaves as usize).saturating_sub(installed.len()));

        let (mut all, mut first) = (Vec::new(), 0);
        for count in counts {
            for mut pod in self.pods(count as i64, up, down)? {
                pod.leaves.iter_mut().for_each(|leaf| *leaf += first);
                all.push(pod);
            }
            first += count as u32;
        }
        Ok(all)
    }

    /// Splits `count` leaves into pods, given `up` uplinks per leaf and `down` downlinks per spine.
    fn pods(&self, count: i64, up: i64, down: i64) -> Result<Vec<Pod>, Fault> {
        let topology = &self.fabric.topology;
        let group = self.leaves_per_unit() as i64;
        let max_leaves = down / group * group;
        let pod = topology.fat_tree().and_then(|tree| tree.pod).unwrap_or(max_leaves);
        if pod > down || pod < 1 || pod % group != 0 {
            return Err(Fault::Pod(pod, down, group));
        }

        let exact =
            |leaves: &i64| (leaves * up) % down == 0 && up % (leaves * up / down).max(1) == 0;
        let mut pods = Vec::new();
        let mut first = 0;
        while first < count {
            let left = count - first;
            // Split the remaining leaves so that their uplinks spread evenly over full spines.
            let leaves = if left >= pod {
                pod
            } else {
                (1..=left / group).rev().map(|n| n * group).find(exact).unwrap_or(left)
            };

            let short = Fault::UpperPorts(Tier::Spine, leaves, down);
            let spines = even(up, ceil(leaves * up, down)).ok_or(short)?;
            pods.push(Pod {
                leaves: (first as u32..(first + leaves) as u32).collect(),
                spines,
                up: spines * self.spine_up(leaves * up / spines),
            });
            first += leaves;
        }
        Ok(pods)
    }
}

fn leaves_of(pods: &[Pod]) -> i64 {
    pods.iter().map(|pod| pod.leaves.len() as i64).sum()
}
