//! Lists what a bundle changes on its hosts, for its pages and its preflight.

use super::Artifacts;
use super::artifacts::HostEffect;
use super::hosts::netplan;
use crate::generate::Compilation;
use crate::language::design::Pool;
use crate::language::design::effects::{self, Effect};
use crate::plan::addons::operators;

pub(super) fn of_hosts(c: &Compilation, artifacts: &Artifacts) -> Vec<HostEffect> {
    let mut rows: Vec<HostEffect> = Vec::new();
    for pool in c.design.pools.iter().filter(|pool| !pool.hosts.is_empty()) {
        let declared = artifacts.effects.get(&pool.name).map_or(&[][..], Vec::as_slice);
        let of_operators = of_operators(c, pool);

        for effect in effects::ALL.iter().copied() {
            let by_operator = of_operators.contains(&effect);
            if !by_operator && !declared.contains(&effect) || effect.is_kept(&c.design, pool) {
                continue;
            }

            if effect == effects::NETWORK && netplan::keeps_all_ports(c, pool)
                || effect == effects::METRICS_PORTS && !c.design.monitors_platform()
            {
                continue;
            }

            let asked_by = effect.asking_field(&c.design, pool);
            match rows.iter_mut().find(|row| row.effect == effect && row.asked_by == asked_by) {
                Some(row) => row.pools.push(pool.name.clone()),
                None => {
                    let &Effect { changes, text, risk, only_if, .. } = effect;
                    let pools = vec![pool.name.clone()];
                    rows.push(HostEffect {
                        effect,
                        changes,
                        text,
                        risk,
                        asked_by,
                        only_if,
                        by_operator,
                        pools,
                    });
                }
            }
        }
    }
    rows
}

fn of_operators(c: &Compilation, pool: &Pool) -> Vec<&'static Effect> {
    let releases = c.addons.releases.iter();
    let installed = releases.filter_map(|release| operators::named(&release.chart.name));
    installed.flat_map(|operator| (operator.effects)(&c.design, pool)).collect()
}
