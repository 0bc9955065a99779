//! Measures whole commands and prints the ratios that docs/contributing/internals.md lists.
//!
//! Usage: `cargo bench --bench commands -- [searches|errors|HOSTS]…`. Set `AIC` to measure another
//! binary, and `BASELINE` to compare each command with one. If `jrsonnet` is installed, it
//! generates the Nodes and jobs of a cluster of the same size for comparison. The benchmark needs
//! Linux, because it runs `cp -r` and reads the peak memory from `/proc`.
#![allow(clippy::disallowed_methods, reason = "the benchmark writes files and starts programs")]

#[path = "../tests/common/briefs.rs"]
mod briefs;
mod designs;
mod process;

use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Instant;

/// Each command is a label, a project directory and a command line.
const COMMANDS: [(&str, &str, &str); 13] = [
    ("check", "plain", "aic check"),
    ("build", "plain", "aic build"),
    ("unchanged rebuild", "plain", "aic build"),
    ("cp -r", "plain", "cp -r build copy"),
    ("check with a lock", "locked", "aic check"),
    ("check with a cabling list", "cabled", "aic check"),
    ("diff, one field", "plain", "aic diff cluster.aic edited.aic"),
    ("diff, one more rack", "plain", "aic diff cluster.aic grown.aic --allow drain"),
    ("diff, all rail addresses", "plain", "aic diff cluster.aic moved.aic --allow drain"),
    ("build with a lock", "locked", "aic build"),
    ("capacity --failures", "plain", "aic capacity --failures"),
    ("build of a layer", "layer", "aic build"),
    ("jrsonnet", "plain", "jrsonnet -y --format yaml --tla-code n=HOSTS cluster.jsonnet"),
];

/// With 15 rounds, the ratio of two medians varies by about 10% between runs.
fn rounds(hosts: usize) -> usize {
    match hosts {
        ..=100 => 99,
        101..=1000 => 33,
        _ => 7,
    }
}

/// The number of commands that a baseline also runs.
const IN_BASELINE: usize = 11;

/// Pairs of indices into `COMMANDS`.
const RATIOS: [(usize, usize); 9] =
    [(1, 3), (2, 1), (4, 0), (5, 0), (6, 1), (7, 1), (8, 1), (12, 1), (12, 11)];

#[derive(Clone, Copy)]
enum Part {
    Searches,
    Errors,
    Hosts(usize),
}

fn main() {
    let mut parts = Vec::new();
    // Cargo adds `--bench` to the arguments.
    for word in std::env::args().skip(1).filter(|word| word != "--bench") {
        parts.push(match (word.as_str(), word.parse()) {
            ("searches", _) => Part::Searches,
            ("errors", _) => Part::Errors,
            (_, Ok(hosts)) => Part::Hosts(hosts),
            _ => {
                eprintln!("error: `{word}` is not `searches`, `errors` or a number of hosts");
                std::process::exit(2);
            }
        });
    }
    if parts.is_empty() {
        parts.extend([Part::Searches, Part::Errors]);
        parts.extend([32, 1000, 12_500, 125_000].map(Part::Hosts));
    }

    for part in parts {
        match part {
            Part::Searches => {
                searches();
                sizing();
            }
            Part::Errors => errors(),
            Part::Hosts(hosts) => {
                let root = tempfile::tempdir().expect("failed to create a temporary directory");
                println!("\n{hosts} hosts");
                if hosts > 16_000 { memory(root.path(), hosts) } else { speed(root.path(), hosts) }
            }
        }
    }
}

fn start(dir: &Path, line: &str) -> Child {
    let (program, arguments) = line.split_once(' ').expect("a command with arguments");
    let mut command = Command::new(match program {
        "aic" => process::aic(),
        "baseline" => std::env::var_os("BASELINE").expect("BASELINE is set"),
        _ => OsString::from(program),
    });
    command.current_dir(dir).args(arguments.split(' ')).stdout(Stdio::null()).stderr(Stdio::null());
    command.spawn().expect("failed to start the command")
}

/// Runs a command and returns its wall time in milliseconds.
fn run(dir: &Path, line: &str) -> f64 {
    let started = Instant::now();
    let status = start(dir, line).wait().expect("failed to wait for the command");
    assert_expected(dir, line, status);
    started.elapsed().as_secs_f64() * 1e3
}

fn assert_expected(dir: &Path, line: &str, status: ExitStatus) {
    // The design has single points of failure, and new addresses can block connections.
    let is_expected =
        ["--failures", "drain", "wrong.aic", "5kW"].iter().any(|end| line.ends_with(end))
            && status.code() == Some(1);
    assert!(status.success() || is_expected, "`{line}` failed in {}", dir.display());
}

fn write(path: &Path, text: &str) {
    path.parent().map_or(Ok(()), fs::create_dir_all).expect("failed to create a directory");
    fs::write(path, text).expect("failed to write an input file");
}

/// The design without its LAN, its control plane and the settings of both.
fn layer(design: &str) -> String {
    let (before, rest) = design.split_once("fabric inband").expect("the Ethernet fabric");
    let (_, after) = rest.split_once("network rail").expect("the rail networks");
    let text = format!("{before}network rail{after}");

    let of_installer = ["distribution", "pods ", "services ", "if index < 3", "control_plane"];
    let is_kept = |line: &&str| !of_installer.iter().any(|it| line.trim_start().starts_with(it));
    Vec::from_iter(text.lines().filter(is_kept)).join("\n")
}

fn create_projects(root: &Path, hosts: usize, aic: &str) {
    let design = |hosts| designs::design(hosts).remove("cluster.aic").expect("the entry file");
    let text = design(hosts);
    write(&root.join("plain/cluster.aic"), &text);
    write(&root.join("plain/edited.aic"), &text.replace("job:1", "job:2"));
    write(&root.join("plain/grown.aic"), &design(hosts + 4));
    write(&root.join("plain/moved.aic"), &text.replace("172.16.0.0", "172.20.0.0"));
    write(&root.join("layer/cluster.aic"), &layer(&text));
    write(&root.join("locked/cluster.aic"), &text);
    run(&root.join("locked"), &format!("{aic} lock"));
    run(&root.join("plain"), &format!("{aic} build"));
    write(&root.join("plain/cluster.jsonnet"), include_str!("designs/cluster.jsonnet"));
    let cabled = text.replace("  attach =", "  cabling = \"cables.csv\"\n  attach =");
    write(&root.join("cabled/cluster.aic"), &cabled);
    fs::copy(root.join("plain/build/network/cables.csv"), root.join("cabled/cables.csv"))
        .expect("failed to copy the cabling list");
}

/// The commands take turns, so that a change in machine load affects all of them.
fn speed(root: &Path, hosts: usize) {
    let has_jrsonnet = Command::new("jrsonnet").arg("--version").output().is_ok();
    let commands = &COMMANDS[..COMMANDS.len() - usize::from(!has_jrsonnet)];
    let programs = &["aic", "baseline"][..1 + usize::from(std::env::var_os("BASELINE").is_some())];
    programs.iter().for_each(|program| create_projects(&root.join(program), hosts, program));
    let mut times = vec![vec![Vec::new(); commands.len()]; programs.len()];
    for round in 0..rounds(hosts) {
        for program in programs {
            run(&root.join(program), "rm -rf plain/build plain/copy layer/build");
        }
        for (index, (_, dir, line)) in commands.iter().enumerate() {
            let mut turns = Vec::from_iter(programs.iter().zip(&mut times));
            turns.truncate(if index < IN_BASELINE { 2 } else { 1 });
            // The second program reuses the memory pages that the first one has just freed.
            if round % 2 == 1 {
                turns.reverse();
            }
            for (program, times) in turns {
                let line = line.replacen(
                    "aic ",
                    &format!("{program} "),
                    usize::from(line.starts_with("aic ")),
                );
                let line = line.replace("HOSTS", &hosts.to_string());
                times[index].push(run(&root.join(program).join(dir), &line));
            }
        }
    }
    let medians = Vec::from_iter(times.iter_mut().map(|all| {
        Vec::from_iter(all.iter_mut().filter(|times| !times.is_empty()).map(|it| median(it)))
    }));
    for (index, (label, ..)) in commands.iter().enumerate() {
        let of_baseline = medians.get(1).and_then(|all| all.get(index)).copied();
        Timing { milliseconds: medians[0][index], of_baseline }.print(label);
    }
    for (a, b) in RATIOS.into_iter().filter(|(a, _)| *a < commands.len()) {
        let ratio = medians[0][a] / medians[0][b];
        println!("{ratio:9.2} ×   {} / {}", COMMANDS[a].0, COMMANDS[b].0);
    }
}

fn median(times: &mut [f64]) -> f64 {
    times.sort_by(f64::total_cmp);
    times[times.len() / 2]
}

/// The median of three runs of a command of aic, and how it compares with the baseline.
struct Timing {
    milliseconds: f64,
    of_baseline: Option<f64>,
}

impl Timing {
    fn alone(dir: &Path, line: &str) -> Self {
        let milliseconds = median(&mut [(); 3].map(|()| run(dir, line)));
        Self { milliseconds, of_baseline: None }
    }

    fn beside_baseline(dir: &Path, line: &str) -> Self {
        if std::env::var_os("BASELINE").is_none() {
            return Self::alone(dir, line);
        }

        let old_line = line.replacen("aic", "baseline", 1);
        let (mut new, mut old) = (Vec::new(), Vec::new());
        for _ in 0..3 {
            new.push(run(dir, line));
            old.push(run(dir, &old_line));
        }
        Self { milliseconds: median(&mut new), of_baseline: Some(median(&mut old)) }
    }

    fn print(&self, label: &str) {
        let ratio =
            self.of_baseline.map(|old| format!("{:5.2} × baseline", self.milliseconds / old));
        println!("{:9.1} ms {}  {label}", self.milliseconds, ratio.unwrap_or_default());
    }
}

/// The searches of the buyers' briefs, and three that have no answer.
fn searches() {
    let root = tempfile::tempdir().expect("failed to create a temporary directory");
    let measure_failure = |name: &str, design: &str, command: &str| {
        write(&root.path().join("cluster.aic"), design);
        let started = Instant::now();
        let status = start(root.path(), command).wait().expect("failed to wait for the command");

        assert_eq!(status.code(), Some(1), "{name}");
        println!("{:9.1} ms  search: {name}", started.elapsed().as_secs_f64() * 1e3);
    };

    for name in ["xe9680", "b300", "l40s", "deepseek", "mixed", "amd", "nfs"] {
        let brief = briefs::Brief::read(name);
        write(&root.path().join("cluster.aic"), &brief.design);
        Timing::beside_baseline(root.path(), &brief.command).print(&format!("search: {name}"));
    }

    let briefs::Brief { design, command, .. } = briefs::Brief::read("b300");
    let invalid = design.replace(": training {", ": training { labels = { \"a b\" = \"c\" }");
    measure_failure("an unrelated error", &invalid, &command);
    measure_failure("an impossible deadline", &design, &format!("{command} --set days=1"));

    let briefs::Brief { design, command, .. } = briefs::Brief::read("deepseek");
    let too_fast = format!("{design}\nassert chat.time_per_token <= 1ms\n");
    measure_failure("an impossible time per token", &too_fast, &command);
}

/// The search of the planning guide.
fn sizing() {
    let root = tempfile::tempdir().expect("failed to create a temporary directory");
    let template = include_str!("../examples/production/cluster.aic");
    write(&root.path().join("cluster.aic"), template);
    let search = "capacity --minimize gpu_racks infra_racks job_hosts spare_hosts cpu_hosts \
        control_hosts ceph_hosts";
    let large = format!("aic {search} --set tokens=3000000000000");
    Timing::beside_baseline(root.path(), &large).print("capacity --minimize, 3 trillion tokens");

    // Version 0.12 takes many minutes to give up.
    let impossible = format!("aic {search} --set rack_power=5kW");
    Timing::alone(root.path(), &impossible).print("capacity --minimize, 5 kW racks");

    for hosts in [16, 160] {
        let racks = hosts / 3 + 1;
        let growth =
            format!("aic capacity --grow-to job_hosts={hosts} --grow-to gpu_racks={racks}");
        Timing::alone(root.path(), &growth).print(&growth);
    }
}

/// Errors must not make a check much slower, although their suggested edits are compiled.
fn errors() {
    let root = tempfile::tempdir().expect("failed to create a temporary directory");
    let template = include_str!("../examples/production/cluster.aic")
        .replace(": training {", ": training { queue = research");

    for queues in [0, 100, 2000] {
        let [right, wrong] = [("right", 8), ("wrong", 7)].map(|(name, cpus)| {
            let mut text = template
                .replace("cache_images = true", "cpu { manager = static, full_cores = true }");
            for n in 0..queues {
                text += &format!("queue q{n} {{ pool = services }}\n");
            }
            for n in 0..24 {
                text += &format!(
                    "workload w{n} : batch {{ queue = research, image = \
                    \"a:1\", gpus = 1, memory = 8GiB, cpu = {cpus} }}\n"
                );
            }
            write(&root.path().join(format!("{name}.aic")), &text);
            Timing::beside_baseline(root.path(), &format!("aic check {name}.aic"))
        });
        let ratio = wrong.milliseconds / right.milliseconds;
        wrong.print(&format!("check with 24 errors and {queues} queues, {ratio:.2} × corrected"));
    }
}

fn memory(root: &Path, hosts: usize) {
    let text = partitioned_design(hosts);
    write(&root.join("cluster.aic"), &text);
    write(&root.join("edited.aic"), &text.replace("job:1", "job:2"));
    write(&root.join("grown.aic"), &partitioned_design(hosts + 4));
    write(&root.join("moved.aic"), &text.replace("cidr = 2", "cidr = 3"));
    for (label, _, line) in [COMMANDS[0], COMMANDS[1], COMMANDS[6], COMMANDS[7], COMMANDS[8]] {
        assert_expected(root, line, process::report(label, start(root, line)));
    }
}

/// A three-tier fat tree of 64-port switches has at most 65,536 ports. This design therefore gives
/// each rail its own fabric, and splits the hosts into partitions of at most 50,000.
fn partitioned_design(hosts: usize) -> String {
    const TREE: &str = "topology : fat_tree { tiers = 3 }, racks = core";
    let racks = hosts / 4;
    let mut text = format!(
        r#"use std.{{dgx_h100, management_server, qm9700, sn5610}}
@allow(AIC1401, "a benchmark")
cluster bench {{
  kubernetes = "1.36", distribution = kubeadm
  pods {{ cni = cilium, network = lan0, cidr = 10.0.0.0/8, host_prefix = 25, mtu = 8950 }}
  services {{ cidr = 192.168.0.0/16 }}
}}
rack hall[{racks}] {{ height = 48U, power = 44kW, host h100[4] : dgx_h100 }}
rack core[{}] {{ height = 60U, power = 120kW, if index < 3 {{ host cp : management_server }} }}
@allow(AIC1307, "a benchmark")
control_plane {{ hosts = core.cp, endpoint = 172.16.0.10 }}
workload job : training {{
  queue = q0, image = "registry.example.com/job:1", nodes = 32, gpus = 8, cpu = 64, memory = 512GiB
}}
"#,
        racks / 3
    );
    for (part, first) in (0..racks).step_by(12_500).enumerate() {
        let last = racks.min(first + 12_500);
        let (members, net) = (format!("hall[{first}..{last}].h100"), 16 + part);
        let rails: Vec<String> = (0..8).map(|rail| format!("r{rail}p{part}")).collect();
        for (rail, name) in rails.iter().enumerate() {
            text += &format!(
                "fabric {name} : infiniband {{
  attach = {members}.rail[{rail}], {TREE}, leaf = qm9700, spine = qm9700, core = qm9700
}}
network {name} {{ fabric = {name}, rail = {rail}, cidr = 2{rail}.{part}.0.0/16 }}
"
            );
        }
        let control_plane = if part == 0 { ", core.cp.data" } else { "" };
        text += &format!(
            r#"fabric lan{part} : ethernet {{
  attach = [{members}.storage.port[0]{control_plane}], {TREE}
  leaf = sn5610, spine = sn5610, core = sn5610, oversubscription = 3:1, mtu = 9000
}}
network lan{part} {{
  fabric = lan{part}, cidr = 172.{net}.0.0/16, reserved = 172.{net}.0.1..=172.{net}.0.31
}}
pool p{part} {{ hosts = {members}, gpu {{ driver = "580" }}, rdma : sriov {{ fabric = [{}] }} }}
queue q{part} {{ pool = p{part}, gpus = {} }}
"#,
            rails.join(", "),
            (last - first) * 32
        );
    }
    text
}
