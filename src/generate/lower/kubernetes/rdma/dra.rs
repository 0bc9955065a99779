//! `rdma : dra` allocates ports with DRA. This module generates the DeviceClass. The claims are
//! generated with each workload.

use k8s_openapi::api::resource::v1::{DeviceClass, DeviceClassSpec};

use super::super::dra::{PORTS, cel_selector};
use super::{Files, PoolRails};

/// Generates the DeviceClass for RDMA ports, which all pools share.
pub(super) fn lower(rails: &PoolRails, files: &mut Files) {
    files.entry("deviceclass.yaml").or_insert_with(|| {
        let document = rails.input.maker.cluster((&rails.pool.at, "rdma"), PORTS, class());
        vec![document.because(
            "/spec/selectors",
            "Matches only RDMA ports. Otherwise, a claim could get a bridge or the pod network's \
            device.",
        )]
    });
}

fn class() -> DeviceClass {
    let selectors = vec![
        cel_selector("device.driver == \"dra.net\""),
        cel_selector("device.attributes[\"dra.net\"].rdma == true"),
    ];
    DeviceClass {
        spec: DeviceClassSpec { selectors: Some(selectors), ..Default::default() },
        ..Default::default()
    }
}
