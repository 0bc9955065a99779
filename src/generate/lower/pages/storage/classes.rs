//! Names each StorageClass, and shows how to request it.

use crate::generate::lower::settings::Settings;
use crate::plan::pods::storage::access_mode;
use crate::support::base::names::some_of;
use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::generate::view::stores::{self, Request, Store};
use crate::language::design::StorageKind;
use crate::support::base::escape::code;

/// More stores repeat the same few examples.
const MOST_EXAMPLES: usize = 12;

pub(super) fn section(c: &Compilation, settings: &Settings, out: &mut String) {
    let default = settings.default_class(c);

    out.push_str("\n## StorageClasses\n");
    for (index, store) in stores::all(c).iter().enumerate() {
        let _ = write!(out, "\n`{}` ({}) ", store.name(), store.technology());
        let Some(class) = &store.class else {
            let _ = writeln!(out, "{}", without_class(store));
            continue;
        };

        if settings.is_deleted("StorageClass", class) {
            out.push_str("has no StorageClass, because a patch deletes it.\n");
            continue;
        }

        let mark = if default.as_ref() == Some(class) { ", which is the default" } else { "" };
        let _ = write!(out, "has the StorageClass {}{mark}.", code(class));
        let limits = settings.storage_limits(c, class);
        let full = Vec::from_iter(limits.iter().filter(|it| *it.1).map(|(name, _)| code(name)));
        if !full.is_empty() && store.request != Request::BucketClaim {
            let _ = write!(
                out,
                " In {}, the quota is only for the volumes of the design.",
                some_of(&full)
            );
        }

        out.push('\n');
        if index < MOST_EXAMPLES {
            out.push_str(&example(store, class));
        }
    }
}

fn without_class(store: &Store) -> String {
    let StorageKind::S3 { bucket, endpoint, .. } = &store.storage.kind else {
        return "creates no volume for a new PVC. Declare a `volume` on it in the design.".into();
    };
    let place = endpoint.as_ref().map(|url| format!(" at {}", code(url))).unwrap_or_default();
    format!("has no StorageClass. Use the bucket {}{place} with an S3 client.", code(bucket))
}

/// Source of the bucket's objects: Rook, Documentation/Storage-Configuration/Object-Storage-RGW.
fn example(store: &Store, class: &str) -> String {
    let class = serde_json::Value::from(class);
    match store.request {
        Request::Claim(access) => format!(
            "\n```yaml\napiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {{ name: example \
            }}\n\
            spec:\n  storageClassName: {class}\n  accessModes: [{}]\n  \
            resources: {{ requests: {{ storage: 10Gi }} }}\n```\n",
            access_mode(access)
        ),
        _ => format!(
            "\n```yaml\napiVersion: objectbucket.io/v1alpha1\nkind: ObjectBucketClaim\n\
            metadata: {{ name: example }}\nspec:\n  storageClassName: {class}\n  \
            generateBucketName: example\n```\n\n\
            Rook then creates a ConfigMap and a Secret with the claim's name. Name both in a \
            container's `envFrom`. They set `BUCKET_HOST`, `BUCKET_PORT`, `BUCKET_NAME`, \
            `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`.\n"
        ),
    }
}
