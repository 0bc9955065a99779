//! The first page's table of stores.

use std::fmt::Write as _;

use super::cluster::{Page, codes, span};
use super::patched;
use super::table::Table;
use crate::generate::view::stores::{self, Request, Store, size_text};
use crate::support::base::Rational;
use crate::support::base::names::{count_of, some_of};

const DECLARED: &str = "a `volume` in the design";

pub(super) fn table(page: &Page) -> String {
    let Page { c, settings, files, .. } = *page;
    let (stores, default) = (stores::all(c), settings.default_class(c));
    let mut table = Table::new([
        "Store",
        &files.link("StorageClass", "kubernetes/storage/storageclasses.yaml"),
        "Request it with",
        "Redundancy",
        ">Usable",
        ">Read",
        ">Write",
        &files.link("Volumes", "kubernetes/storage/volumes.yaml"),
    ]);
    for store in &stores {
        let mark = if store.is_estimated() { "≈ " } else { "" };
        let amount = |bytes: Option<Rational>, per: &str| {
            bytes.map_or(String::new(), |bytes| {
                format!("{mark}{}{per}", size_text(bytes)).replace(' ', "\u{a0}")
            })
        };
        let volumes = store
            .volumes
            .iter()
            .filter_map(|volume| Some(format!("`{}` {}", volume.name, settings.size_of(volume)?)));
        let class = store.class.as_ref().filter(|name| !settings.is_deleted("StorageClass", name));
        let default = if class.is_some() && class == default.as_ref() { " (default)" } else { "" };

        let name = files.link(&store.name(), "storage/plan.md#storageclasses");
        table.push(
            format!("{name} ({})", store.technology()),
            vec![
                codes(class).concat() + default,
                request_text(page, store),
                store.redundancy().unwrap_or_default(),
                amount(store.usable, ""),
                amount(store.read, "/s"),
                amount(store.write, "/s"),
                span(&Vec::from_iter(volumes)),
            ],
        );
    }
    table.shorten(files);

    let mut out = table.text("store");
    if stores.iter().any(|store| store.redundancy().is_some() || store.usable.is_some()) {
        out += &patched::note(settings, patched::STORES, "Redundancy, sizes and rates");
    }
    for shared in stores.chunk_by(|a, b| a.storage.name == b.storage.name) {
        let (Some(raw), true) = (shared[0].raw, shared[0].is_estimated()) else { continue };
        let storage = shared[0].storage;
        let hosts = count_of(storage.hosts().len(), "host");
        let _ =
            write!(out, "\n`{}` has {} of raw capacity on {hosts}.", storage.name, size_text(raw));
        if shared.len() > 1 {
            out += " Its stores share that, so their usable sizes do not add up.";
        }
        let _ = writeln!(out, " Values with ≈ are {}.", files.link("estimates", "storage/plan.md"));
    }
    out
}

/// How users get space. A namespace's quota can refuse a PVC that the class would serve.
fn request_text(page: &Page, store: &Store) -> String {
    let class = match (store.request, &store.class) {
        (_, Some(class)) if page.settings.is_deleted("StorageClass", class) => {
            return "nothing, because a patch deletes its class".into();
        }
        (Request::Claim(_), Some(class)) => class,
        (Request::BucketClaim, _) => return "an ObjectBucketClaim".into(),
        (Request::Client, _) => return "an S3 client".into(),
        _ => return DECLARED.into(),
    };

    let limits = page.settings.storage_limits(page.c, class);
    let mut parts = Vec::new();
    for (is_generated, request) in [(true, DECLARED), (false, "a PVC within the quota")] {
        let namespaces = limits.iter().filter(|(_, it)| **it == is_generated);
        let namespaces = codes(namespaces.map(|(name, _)| name));
        if !namespaces.is_empty() {
            parts.push(format!("{request} for {}", some_of(&namespaces)));
        }
    }
    parts.push(if parts.is_empty() { "a PVC" } else { "elsewhere a PVC" }.into());
    parts.join("; ")
}
