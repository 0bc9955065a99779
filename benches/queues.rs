//! Measures how the time of `aic check` grows with the number of queues and workloads.
//!
//! Usage: `cargo bench --bench queues`. Set `AIC` to measure another binary.
#![allow(clippy::disallowed_methods, reason = "the benchmark writes files and starts programs")]

mod process;

use std::fmt::Write as _;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

const ROUNDS: usize = 9;

/// Each queue has ten workloads and two hosts. Half of the queues borrow from the other half.
fn design(queues: usize) -> String {
    let mut text = format!(
        r#"use std
cluster bench {{ kubernetes = "1.36", pods {{ cidr = 10.128.0.0/12 }} }}
rack r[{}] {{ power = 60kW, host node[4] : hgx_h100_8u }}
rack infra {{ power = 60kW, host head[3] : control_plane_1u, host cpu[4] : cpu_1u }}
fabric lan : ethernet {{ attach = all, existing = true }}
network lan {{ cidr = 10.10.0.0/16 }}
control_plane {{ hosts = infra.head, endpoint = 10.10.200.1 }}
pool gpus {{ hosts = r.node }}
pool services {{ hosts = infra.cpu }}
"#,
        queues / 2
    );
    for queue in 0..queues {
        let cohort = queue / 10;
        let _ =
            writeln!(text, r#"queue q{queue} {{ gpus = 16, borrow = 8, cohort = "c{cohort}" }}"#);
        for job in 0..10 {
            let gpus = 1 + queue % 2;
            let kind = match job % 3 {
                0 => "batch {",
                1 => r#"training { nodes = 1, command = ["python", "train.py"],"#,
                _ => "inference { port http { number = 8000 },",
            };
            let _ = writeln!(
                text,
                r#"workload w{queue}_{job} : {kind} queue = q{queue}, priority = {job},
                gpus = {gpus}, image = "registry.example.com/app:1", cpu = 4, memory = 32GiB }}"#
            );
        }
    }
    text
}

/// Returns the wall time in milliseconds.
fn check(design: &Path) -> f64 {
    let started = Instant::now();
    let output = Command::new(process::aic()).arg("check").arg(design).output();

    let output = output.expect("failed to start aic");
    assert!(output.status.success(), "{output:?}");
    started.elapsed().as_secs_f64() * 1e3
}

fn main() {
    let dir = tempfile::tempdir().expect("failed to create a temporary directory");
    let designs = [20, 200].map(|queues| {
        let path = dir.path().join(format!("queues-{queues}.aic"));
        std::fs::write(&path, design(queues)).expect("failed to write the design");
        path
    });

    let mut times = [Vec::new(), Vec::new()];
    for _ in 0..ROUNDS {
        for (design, times) in designs.iter().zip(&mut times) {
            times.push(check(design));
        }
    }

    let [small, large] =
        times.map(|mut times| *times.select_nth_unstable_by(ROUNDS / 2, f64::total_cmp).1);
    println!("{small:9.1} ms  20 queues, 200 workloads");
    println!("{large:9.1} ms  200 queues, 2,000 workloads");
    println!("{:9.2} ×", large / small);
}
