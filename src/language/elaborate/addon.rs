//! Builds add-on declarations.

use std::cell::Cell;

use super::{Builder, Reader};
use crate::language::design::define::{Shaped, Source};
use crate::language::design::{Addon, Served, Workload, WorkloadKind};

impl Builder<'_, '_> {
    pub(super) fn addon(&self, r: &Reader<'_, '_>) -> Addon {
        let mut addon = Addon::read(r);
        if addon.sound && addon.enabled && !addon.ports.is_empty() {
            let defaults =
                Workload::read(&self.reader(r.empty(&Workload::SHAPE).node, &Cell::new(false)));
            addon.backend = Some(Workload {
                name: addon.service.as_ref().unwrap_or(&addon.name).clone(),
                namespace: addon.namespace().into(),
                kind: WorkloadKind::Service(Served {
                    ports: addon.ports.clone(),
                    max_unavailable: 1,
                }),
                sound: true,
                at: addon.at.clone(),
                ..defaults
            });
        }
        addon
    }
}
