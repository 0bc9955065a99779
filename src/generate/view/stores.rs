//! Each store that a pod can use, with its StorageClass and its figures.

use crate::generate::Compilation;
use crate::language::design::{Access, PartKind, Storage, StorageKind, StoragePart, Volume};
use crate::plan::topology::storage::{planned_figures, planned_figures_of_part};
use crate::support::base::Rational;
use crate::support::base::quantity::decimal;

/// How a user gets space in a store.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Request {
    Claim(Access),
    BucketClaim,
    /// No provisioner creates volumes, so only the design's own exist.
    DeclaredVolume,
    /// A bucket outside the cluster.
    Client,
}

pub(crate) struct Store<'a> {
    pub storage: &'a Storage,
    pub part: Option<&'a StoragePart>,
    pub class: Option<String>,
    pub request: Request,
    pub raw: Option<Rational>,
    pub usable: Option<Rational>,
    pub read: Option<Rational>,
    pub write: Option<Rational>,
    pub volumes: Vec<&'a Volume>,
}

impl Store<'_> {
    pub fn name(&self) -> String {
        match self.part {
            Some(part) => format!("{}.{}", self.storage.name, part.name),
            None => self.storage.name.clone(),
        }
    }

    pub fn technology(&self) -> &'static str {
        match self.part.map(|part| part.kind) {
            Some(PartKind::Filesystem) => "CephFS",
            Some(PartKind::Block) => "RBD",
            Some(PartKind::Object) => "S3",
            None => self.storage.word().as_str(),
        }
    }

    /// The other storages have the figures that the design or a data sheet states.
    pub fn is_estimated(&self) -> bool {
        self.part.is_some()
    }

    pub fn redundancy(&self) -> Option<String> {
        if let Some((data, parity)) = self.part.and_then(|part| part.erasure) {
            return Some(format!("erasure code {data} + {parity}"));
        }
        let of_longhorn = self.storage.longhorn().map(|longhorn| longhorn.replicas);
        let replicas = self.part.map(|part| part.replicas).or(of_longhorn)?;
        Some(crate::support::base::names::count_of(replicas as usize, "replica"))
    }
}

pub(crate) fn all(c: &Compilation) -> Vec<Store<'_>> {
    let (design, topology) = (&c.design, &c.topology);

    let mut stores = Vec::new();
    for (id, storage) in design.storages.with_ids() {
        let whole = planned_figures(design, topology, storage);
        for position in 0..storage.parts().len().max(1) {
            let part = storage.parts().get(position);
            let index = part.map(|_| position);
            let figures = planned_figures_of_part(design, topology, storage, index);

            let request = request(storage, part);
            let has_class = matches!(request, Request::Claim(_) | Request::BucketClaim);
            let class = has_class.then(|| storage.class(index));
            let is_inside =
                |volume: &&Volume| volume.storage == id && volume.part.unwrap_or(0) == position;
            stores.push(Store {
                storage,
                part,
                class,
                request,
                raw: whole.raw,
                usable: whole.parts.get(position).copied().or(whole.usable),
                read: figures.read,
                write: figures.write,
                volumes: design.volumes.iter().filter(is_inside).collect(),
            });
        }
    }
    stores
}

fn request(storage: &Storage, part: Option<&StoragePart>) -> Request {
    let widest = |modes: &[Access]| match modes.contains(&Access::ReadWriteMany) {
        true => Access::ReadWriteMany,
        false => modes.first().copied().unwrap_or(Access::ReadWriteOnce),
    };

    match (&storage.kind, part.map(|part| part.kind)) {
        (_, Some(PartKind::Object)) => Request::BucketClaim,
        (_, Some(PartKind::Filesystem)) => Request::Claim(Access::ReadWriteMany),
        (_, Some(PartKind::Block)) => Request::Claim(Access::ReadWriteOnce),
        (StorageKind::S3 { .. }, _) => Request::Client,
        (StorageKind::External { access, .. }, _) => Request::Claim(widest(access)),
        (StorageKind::Longhorn(_), _) => Request::Claim(Access::ReadWriteOnce),
        _ if storage.dynamic_class().is_none() => Request::DeclaredVolume,
        _ => Request::Claim(widest(storage.driver().access)),
    }
}

/// Bytes in a decimal unit, with two or three digits.
pub(crate) fn size_text(bytes: Rational) -> String {
    let units = [("PB", 15), ("TB", 12), ("GB", 9)].into_iter();
    let mut units = units.map(|(unit, digits)| (unit, bytes / 10_i128.pow(digits)));
    let (unit, value) =
        units.find(|(_, value)| *value >= 1.into()).unwrap_or(("MB", bytes / 1_000_000));
    format!("{} {unit}", decimal(value, u32::from(value < 10.into())))
}
