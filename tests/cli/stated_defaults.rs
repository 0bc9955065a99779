//! Figures that must not depend on how a design is spelled, or on where a search starts.

use crate::common::{aic, directory};

#[test]
fn expert_ranks_divide_the_tokens_whether_or_not_data_is_stated() {
    let design = r#"use std
        param stated : Bool = false
        cluster c { kubernetes = "1.36" }
        host gpu[24] : hgx_h100_8u
        fabric compute : infiniband { attach = gpu.rail, leaf = qm9700
          topology : rail_optimized { unit = 24 } }
        network rail[8] { rail = index, cidr = "172.{16 + index}.0.0/20" }
        pool gpus { hosts = gpu, rdma : sriov }
        queue q { gpus = 192 }
        workload moe : training {
          image = "example.com/train:1", nodes = 24, cpu = 96, memory = 1TiB
          model { base = qwen3_235b_a22b, tokens = 3_145_728, sequence = 4096, sharding = fsdp }
          parallel { expert = 64, if stated { data = 192 } }
        }"#;
    let dir = directory(&[("cluster.aic", design)]);
    let [omitted, stated] = ["stated=false", "stated=true"]
        .map(|setting| aic(dir.path(), &["eval", "moe.step_time", "--set", setting]).1);
    assert!(omitted == stated && stated.starts_with("14."), "{omitted} {stated}");
}

#[test]
fn a_need_that_no_value_meets_at_zero_does_not_end_the_search() {
    let design = r#"use std
        param hosts : Int = 8
        param streams : Int = 30
        cluster site { kubernetes = "1.36" }
        host gpu[hosts] : l40s_2u
        pool gpus { hosts = gpu }
        assert hosts * streams / (streams + 100.0) >= 1.5"#;
    let dir = directory(&[("cluster.aic", design)]);
    let (_, out, errors) = aic(dir.path(), &["capacity", "--minimize", "hosts", "streams"]);
    assert!(out.contains("--set hosts=2 --set streams=300"), "{out}{errors}");
}

#[test]
fn the_links_per_host_count_every_plane() {
    let design = r#"use std
        cluster c { kubernetes = "1.36" }
        host tray[2] : gb300_tray
        fabric compute : roce { attach = tray.rail, leaf = sn5610, planes = 2, congestion {} }"#;
    let dir = directory(&[("cluster.aic", design)]);
    let (_, out, errors) = aic(dir.path(), &["build", "-o", "out"]);
    let page = std::fs::read_to_string(dir.path().join("out/README.md")).expect(&(out + &errors));
    assert!(page.contains("8 × 400G"), "{page}");
}
