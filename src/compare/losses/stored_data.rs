//! Tells the servers whose new image cannot lose data from those whose image can.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

use super::world::{items, text};
use crate::support::base::image::ImageRef;
use crate::support::base::text::regex;

/// Parts of the image names of programs that keep data in a format of their own. Several of them
/// have date tags.
const DATABASES: &str = "db sql postg pgvector timescale mongo redis valkey etcd cassandra scylla \
    clickhouse elastic opensearch solr minio ceph cockroach influx neo4j milvus qdrant weaviate \
    chroma typesense meili oracle kafka redpanda zookeeper rabbitmq nats victoria prometheus loki \
    vault database";

/// The variables that name the directory of downloaded models.
const CACHE_VARIABLES: [&str; 6] = [
    "HF_HOME",
    "HF_HUB_CACHE",
    "HUGGINGFACE_HUB_CACHE",
    "MODELSCOPE_CACHE",
    "NIM_CACHE_PATH",
    "OLLAMA_MODELS",
];

/// Whether only the date in a tag advances, for a program that is no database.
pub(super) fn is_newer_build(old: &str, new: &str) -> bool {
    let [old, new] = [old, new].map(ImageRef::split);
    let path = new.path.to_lowercase();
    let is_database = DATABASES.split_whitespace().any(|part| path.contains(part));
    if is_database || old.name() != new.name() {
        return false;
    }

    let (Some(from), Some(to)) = (DatedTag::of(old), DatedTag::of(new)) else { return false };
    from.rest == to.rest && from.date.len() == to.date.len() && from.date <= to.date
}

struct DatedTag<'a> {
    date: &'a str,
    /// What precedes and follows the date, such as `cuda12-`.
    rest: [&'a str; 2],
}

impl<'a> DatedTag<'a> {
    fn of(image: ImageRef<'a>) -> Option<Self> {
        // `2026-07-20`, `20260720`, `2026.07`, or the year and month of NVIDIA's images: `25.10`.
        static DATE: LazyLock<Regex> = LazyLock::new(|| {
            let month = "(?:0[1-9]|1[0-2])";
            regex(&format!(r"\b20\d\d[-.]?{month}(?:[-.]?[0-3]\d)?\b|^[23]\d\.{month}\b"))
        });

        let tag = image.tag?;
        let found = DATE.find(tag)?;
        Some(Self { date: found.as_str(), rest: [&tag[..found.start()], &tag[found.end()..]] })
    }
}

/// Whether a container keeps only models in a mount. No new image damages them.
pub(super) fn is_model_cache(container: &Value, mount: &Value) -> bool {
    let path = text(&mount["mountPath"]).trim_end_matches('/');
    let names_mount = |variable: &Value| {
        CACHE_VARIABLES.contains(&text(&variable["name"]))
            && text(&variable["value"]).trim_end_matches('/') == path
    };

    // Another program can have its database beside its models.
    let program = ImageRef::split(text(&container["image"])).name();
    let is_model_server = ["vllm", "sglang"].iter().any(|name| program.starts_with(name));

    is_model_server
        || path.split('/').any(|directory| directory == ".cache")
        || !path.is_empty() && items(&container["env"]).iter().any(names_mount)
}
