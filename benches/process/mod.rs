//! Selects and measures the program of a benchmark.

use std::ffi::OsString;
use std::process::{Child, ExitStatus};
use std::time::{Duration, Instant};

/// The binary that `AIC` names, or else the one of this build.
pub fn aic() -> OsString {
    std::env::var_os("AIC").unwrap_or_else(|| env!("CARGO_BIN_EXE_aic").into())
}

/// Waits for a command, and prints its wall time and peak memory. Needs Linux.
#[allow(dead_code, reason = "not every benchmark measures memory")]
#[must_use]
pub fn report(label: &str, mut child: Child) -> ExitStatus {
    let (started, mut peak) = (Instant::now(), 0);
    while child.try_wait().expect("failed to wait for the command").is_none() {
        peak = peak_kib(child.id()).unwrap_or(peak);
        std::thread::sleep(Duration::from_millis(10));
    }

    println!("{:9} ms {:6} MiB  {label}", started.elapsed().as_millis(), peak >> 10);
    child.wait().expect("failed to wait for the command")
}

fn peak_kib(process: u32) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    status.split_once("VmHWM:")?.1.split_whitespace().next()?.parse().ok()
}
