//! Pre-pulls workload images. One DaemonSet per pool lists them as image volumes, so the kubelet
//! pulls and keeps the images without running them.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{
    Container, ImageVolumeSource, PodSpec, ResourceRequirements, Volume,
};

use super::super::super::kinds::{amounts, non_empty};
use super::super::super::object::Document;
use super::super::Input;
use super::super::pods::daemon_set;
use crate::language::design::{Pool, PoolId};
use crate::plan::addons::pods::IMAGE_CACHE_REQUESTS;
use crate::support::base::compact::IntoSet as _;

const NAME: &str = "app.kubernetes.io/name";

/// A DaemonSet for each pool that has workloads and sets `cache_images`.
pub fn lower(input: &Input) -> Vec<Document> {
    let pools = input.design().pools.with_ids();
    pools
        .filter(|(id, _)| input.design().caches_images(*id))
        .map(|(id, pool)| prepull_daemon_set(input, id, pool))
        .collect()
}

fn prepull_daemon_set(input: &Input, id: PoolId, pool: &Pool) -> Document {
    let name = format!("images-{}", pool.name);
    let set = daemon_set(NAME, &name, pod(input, id, pool));
    input.maker.namespaced((&pool.at, "cache_images"), "kube-system", &name, set).because(
        "/spec/template/spec/volumes",
        "No container mounts these volumes. They make the kubelet pull the images and keep them.",
    )
}

fn pod(input: &Input, id: PoolId, pool: &Pool) -> PodSpec {
    let images = images(input, id).into_iter().enumerate();
    PodSpec {
        containers: vec![pause()],
        volumes: non_empty(images.map(|(n, image)| volume(n, image)).collect()),
        node_selector: Some(input.selector(pool)),
        tolerations: non_empty(input.agent_tolerations(id)),
        automount_service_account_token: Some(false),
        ..Default::default()
    }
}

/// The images of a pool's workloads.
fn images<'a>(input: &Input<'a>, pool: PoolId) -> BTreeSet<&'a str> {
    let d = input.design();
    d.workloads
        .iter()
        .filter(|w| d.pool_of(w) == Some(pool) && !w.image.is_empty())
        .map(|w| w.image.as_str())
        .into_set()
}

fn volume(n: usize, image: &str) -> Volume {
    Volume {
        name: format!("image-{n}"),
        image: Some(ImageVolumeSource {
            reference: Some(image.to_owned()),
            pull_policy: Some("IfNotPresent".into()),
        }),
        ..Default::default()
    }
}

fn pause() -> Container {
    Container {
        name: "pause".into(),
        image: Some(crate::support::versions::PAUSE.into()),
        resources: Some(minimal_resources()),
        ..Default::default()
    }
}

fn minimal_resources() -> ResourceRequirements {
    let amounts = Some(amounts(IMAGE_CACHE_REQUESTS));
    ResourceRequirements { requests: amounts.clone(), limits: amounts, claims: None }
}
