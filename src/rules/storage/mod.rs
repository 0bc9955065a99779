//! Rules for storage: access modes, failure domains, capacity, checkpoints and GPUDirect Storage.

pub(super) mod access_mode;
pub(super) mod ambiguous_disks;
mod backup_target;
pub(super) mod cache_source;
pub(super) mod checkpoint_ephemeral;
pub(super) mod checkpoint_interval;
pub(super) mod checkpoint_size;
mod claims;
pub(super) mod default_storage;
pub(super) mod duplicate_disk_assignment;
pub(super) mod existing_data;
pub(super) mod failure_domains;
pub(super) mod gds_path;
pub(super) mod infrequent_checkpoints;
pub(super) mod invalid_storage_config;
pub(super) mod mixed_disk_classes;
pub(super) mod no_checkpoint;
pub(super) mod no_recovery_capacity;
pub(super) mod pinned_volume;
pub(super) mod public_registry;
pub(super) mod restore_time;
pub(super) mod second_ceph;
mod second_writer;
mod short_lived_volume;
pub(super) mod split_volume;
pub(super) mod stale_listing;
pub(super) mod storage_demand;
pub(super) mod unbound_claim;
pub(super) mod unknown_disk;
pub(super) mod unreachable_storage;
pub(super) mod unreadable_server;
pub(super) mod unsupported_snapshots;
pub(super) mod unused_volume;
pub(super) mod unwritable_volume;
pub(super) mod volume_size;

use super::{Context, Rule};
use crate::language::design::{Access, Checkpoint, Storage, StoragePart, Volume, Workload};
use crate::plan::topology::storage::demand::gbs;
use crate::support::base::{Dimension, Quantity, Rational, Span};

/// The storage rules, sorted by code.
pub static RULES: &[&Rule] = &[
    &access_mode::RULE,
    &failure_domains::RULE,
    &volume_size::RULE,
    &checkpoint_size::RULE,
    &unknown_disk::RULE,
    &stale_listing::RULE,
    &checkpoint_ephemeral::RULE,
    &gds_path::RULE,
    &pinned_volume::RULE,
    &storage_demand::RULE,
    &restore_time::RULE,
    &checkpoint_interval::RULE,
    &unsupported_snapshots::RULE,
    &second_ceph::RULE,
    &cache_source::RULE,
    &public_registry::RULE,
    &infrequent_checkpoints::RULE,
    &no_recovery_capacity::RULE,
    &invalid_storage_config::RULE,
    &no_checkpoint::RULE,
    &duplicate_disk_assignment::RULE,
    &unreachable_storage::RULE,
    &split_volume::RULE,
    &backup_target::RULE,
    &unwritable_volume::RULE,
    &unreadable_server::RULE,
    &ambiguous_disks::RULE,
    &mixed_disk_classes::RULE,
    &unbound_claim::RULE,
    &unused_volume::RULE,
    &existing_data::RULE,
    &default_storage::RULE,
    &second_writer::RULE,
    &short_lived_volume::RULE,
];

/// Returns the workloads that write checkpoints, with their checkpoint settings.
pub(super) fn checkpoints<'a>(
    cx: &Context<'a>,
) -> impl Iterator<Item = (&'a Workload, &'a Checkpoint)> {
    cx.workloads().filter_map(|(_, workload, _)| Some((workload, workload.checkpoint()?)))
}

/// The storage that checkpoints are written to.
fn storage_of<'a>(cx: &Context<'a>, checkpoint: &Checkpoint) -> &'a Storage {
    &cx.design.storages[cx.design.volumes[checkpoint.volume].storage]
}

/// The volumes that a workload mounts.
fn mounted<'a>(cx: &Context<'a>, workload: &'a Workload) -> impl Iterator<Item = &'a Volume> {
    let volumes = &cx.design.volumes;
    workload.mounts.iter().map(move |mount| &volumes[mount.volume])
}

/// Whether only one host at a time may mount a volume.
fn is_single_node(volume: &Volume) -> bool {
    // All users of a host's directory run on that host.
    let is_shared = volume.host.is_some() && volume.access == Access::ReadWriteOnce;
    !volume.per_host && !is_shared && volume.access.is_single_node()
}

/// Locates the `replicas` or `erasure` setting of a storage part.
fn redundancy_span(storage: &Storage, part: &StoragePart) -> Span {
    let field = if part.erasure.is_some() { "erasure" } else { "replicas" };
    storage.at.field(&format!("{}.{field}", part.key))
}

/// Formats the storage type for a message, for example `local nvme storage`.
fn kind_of(storage: &Storage) -> String {
    format!("{} storage", storage.word().as_str().replace('_', " "))
}

fn seconds(value: Rational) -> Quantity {
    Quantity {
        unit: crate::support::base::quantity::find_unit("s"),
        ..Quantity::new(value.ceil(), Dimension::Time)
    }
}

fn decimal_bytes(value: Rational) -> Quantity {
    let unit = if value >= Rational::from_integer(1_000_000_000_000) { "TB" } else { "GB" };
    Quantity {
        unit: crate::support::base::quantity::find_unit(unit),
        ..Quantity::new(value, Dimension::Bytes)
    }
}
