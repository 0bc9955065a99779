//! `rdma : dra` allocates ports with DRA. This module generates the DeviceClass. The claims are
//! generated with each workload.

use k8s_openapi::api::resource::v1::{DeviceClass, DeviceClassSpec};

use super::{Files, PoolRails};
use crate::plan::nodes::resources::PORT_CLASS;
use crate::plan::pods::claims::cel_selector;

/// Generates the DeviceClass for RDMA ports, which all pools share.
pub(super) fn lower(rails: &PoolRails, files: &mut Files) {
    files.entry("deviceclass.yaml").or_insert_with(|| {
        let document = rails.input.maker.cluster((&rails.pool.at, "rdma"), PORT_CLASS, class());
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
        spec: Some(DeviceClassSpec { selectors: Some(selectors), ..Default::default() }),
        ..Default::default()
    }
}
