//! How much fuller than the mean the fullest Ceph disk is. The balancer evens out an intact
//! cluster, but does not run during recovery, when CRUSH alone chooses the disks.
//!
//! The constants are fitted to maps of Ceph's own tools. `.ci/e2e storage` checks them on other
//! designs.

use crate::language::design::{Design, Storage, StoragePart};
use crate::support::base::Rational;
use crate::support::base::quantity::to_f64;

const BALANCED: f64 = 1.05;
const UNEVEN: f64 = 1.2;
/// The random excess grows with the square root of the share of the data that moves.
const NOISE: f64 = 0.7;

fn rounded_up(factor: f64) -> Rational {
    Rational::new(((factor * 1000.0 - 1e-6).ceil() as i128).clamp(1000, 1_000_000), 1000)
}

fn sum(sizes: &[Rational]) -> f64 {
    sizes.iter().copied().map(to_f64).sum()
}

pub(super) fn intact(domains: &[Rational]) -> Rational {
    rounded_up(if domains.windows(2).all(|pair| pair[0] == pair[1]) { BALANCED } else { UNEVEN })
}

/// The mean disk size divided by the smallest. A small disk has few placement groups, so chance
/// affects it more.
pub(super) fn disk_spread(design: &Design, storage: &Storage) -> f64 {
    let (mut bytes, mut count, mut smallest) = (0.0, 0, f64::MAX);
    for group in design.disks_of(storage) {
        bytes += to_f64(group.facts.total) * group.hosts.len() as f64;
        count += group.facts.count * group.hosts.len();
        smallest = smallest.min(group.facts.bytes as f64);
    }
    bytes / count as f64 / smallest
}

/// The factor after `lost` bytes have been restored on the failure domains that are `left`.
pub(super) fn after_loss(left: &[Rational], lost: Rational, width: i64, spread: f64) -> Rational {
    let moved = to_f64(lost) / (sum(left) + to_f64(lost));
    rounded_up(skew(left, width) * (1.0 + NOISE * (moved * spread).sqrt()))
}

/// The chunks of an erasure-coded pool stay in the failure domain of the host that lost them.
pub(super) fn within_domain(
    domains: &[Rational],
    index: usize,
    lost: Rational,
    width: i64,
) -> Rational {
    let mut left = domains.to_vec();
    left[index] -= lost;

    // The caller divides the space that is left, and not the space before the loss.
    let remaining = to_f64(super::placeable(&left, width)) / sum(domains);
    rounded_up(
        skew(domains, width) * UNEVEN * to_f64(domains[index]) / to_f64(left[index]) * remaining,
    )
}

/// CRUSH gives up on the last copy of a placement group after a fixed number of draws. A draw fails
/// if it hits a lost disk, or a domain that already has a copy.
pub(super) fn maps_all_groups(
    left: &[Rational],
    lost: Rational,
    part: &StoragePart,
    disks: usize,
) -> bool {
    const GROUPS_PER_DISK: f64 = 100.0;
    let draws = if part.erasure.is_some() { 100 } else { 50 };

    let mut free = left.to_vec();
    free.sort_unstable();
    free.truncate((left.len() + 1).saturating_sub(part.width() as usize));
    let chance = sum(&free) / (sum(left) + to_f64(lost));

    let groups = GROUPS_PER_DISK * disks as f64 / part.width() as f64;
    groups * (1.0 - chance).powi(draws) < 0.1
}

/// CRUSH draws `width` different domains, so it draws the smallest one more often than its share.
fn skew(domains: &[Rational], width: i64) -> f64 {
    // Every domain holds one copy, which `placeable` already counts.
    if domains.len() as i64 <= width || width < 1 {
        return 1.0;
    }

    let all = sum(domains);
    let smallest = domains.iter().copied().map(to_f64).fold(all, f64::min);
    let other = (all - smallest) / (domains.len() - 1) as f64;
    let mut missed = 1.0;
    for drawn in 0..width {
        missed *= 1.0 - smallest / (all - drawn as f64 * other);
    }
    (1.0 - missed) / (width as f64 * smallest / all)
}
