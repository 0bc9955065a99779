//! `aic verify` and the readers of evidence.

use std::collections::BTreeMap;
use std::path::Path;

use aic::internal::base::SourceMap;
use aic::internal::evidence::Observed;
use aic::internal::evidence::facts::Value;
use proptest::prelude::*;

use crate::common::{aic, assert_findings, bundle_of, directory, findings, proptest_cases};

const ATLAS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/atlas/cluster.aic");
const HOSTS: [&str; 4] = ["train-0-h100-0", "train-0-h100-1", "train-0-h100-2", "train-0-h100-3"];

fn verify(files: &[(&str, &str)]) -> Vec<String> {
    findings(directory(files).path(), &["verify", ATLAS, "."])
}

fn read(name: &str, text: &str) -> Observed {
    let mut sources = SourceMap::default();
    let file = sources.add(name, text);
    Observed::read(&sources, &[file])
}

type Cable = [(String, String); 2];

fn cables() -> Vec<Cable> {
    let rows =
        bundle_of("atlas")["network/cables.csv"].lines().map(|row| Vec::from_iter(row.split(',')));
    rows.filter(|row| row[1] == "compute")
        .map(|row| [3, 7].map(|at| (row[at].into(), row[at + 3].into())))
        .collect()
}

/// The output of `ibnetdiscover -p`. The cable with the index `narrow` has two lanes.
fn scan(cables: &[Cable], narrow: usize) -> String {
    let end = |(device, port): &(String, String)| match port
        .strip_prefix("IB1/")
        .and_then(|port| port.split_once('/'))
    {
        Some((cage, part)) => {
            let number = 2 * cage.parse::<u32>().unwrap() + part.parse::<u32>().unwrap() - 2;
            (format!("SW 1 {number} 0x"), format!("MF0;{device}:MQM9700/U1"))
        }
        None => ("CA 1 1 0x".to_owned(), format!("{device} {port}")),
    };
    let lines = cables.iter().enumerate().flat_map(|(n, [a, b])| {
        let width = if n == narrow { 2 } else { 4 };
        [(end(a), end(b)), (end(b), end(a))]
            .map(|(a, b)| format!("{} {width}x NDR - {} ( '{}' - '{}' )\n", a.0, b.0, a.1, b.1))
    });
    lines.collect()
}

fn all_reduce(hosts: &[&str], rate: f64) -> String {
    let ranks = hosts.iter().flat_map(|host| [host; 8]).enumerate();
    let ranks: String = ranks
        .map(|(n, host)| {
            format!("#  Rank {n} Pid 1 on {host} device 0 [0x1] NVIDIA H100 80GB HBM3\n")
        })
        .collect();
    let row = |size: u64, rate: f64| {
        format!("{size} 1 float sum -1 9 {0} {rate} 0 9 {0} {rate} 0\n", rate / 1.8)
    };
    format!(
        "# nThread 1 nGpus 1\n{ranks}{}{}# Avg bus bandwidth : 1\n",
        row(1 << 20, rate / 9.0),
        row(16 << 30, rate)
    )
}

fn gpus(count: usize, driver: &str) -> String {
    let rows = (0..count).map(|n| format!("NVIDIA H100 80GB HBM3, 0:{n}:0.0, {driver}\n"));
    format!("name, pci.bus_id, driver_version\n{}", rows.collect::<String>())
}

fn fio(rate: u64, sync_ms: u64) -> String {
    let sync = format!(r#"{{"lat_ns":{{"percentile":{{"99.000000":{sync_ms}000000}}}}}}"#)
        .replace(":0000000", ":0");
    format!(
        r#"{{"fio version":"3","jobs":[{{"jobname":"a",
        "read":{{"bw":{rate}}},"write":{{"bw":{rate}}},"sync":{sync}}}]}}"#
    )
}

fn section(host: &str, label: &str, text: &str) -> String {
    format!("### aic 1 host {host}\n### aic 1 run {label}\n{text}\n### aic 1 exit 0\n")
}

#[test]
fn each_cabling_fault_is_one_finding() {
    let planned = cables();
    let check = |cables: &[Cable], narrow| verify(&[("scan.txt", &scan(cables, narrow))]);
    let none = usize::MAX;
    assert_findings(&check(&planned, none), &[]);
    assert_findings(&check(&planned, 9), &["runs at 200 Gb/s"]);
    assert_findings(&check(&planned[1..], none), &["is missing or down"]);
    let mut swapped = planned.clone();
    let other = planned
        .iter()
        .position(|cable| cable[0].0 == planned[5][0].0 && cable[1].0 != planned[5][1].0)
        .unwrap();
    (swapped[5][0], swapped[other][0]) = (planned[other][0].clone(), planned[5][0].clone());
    assert_findings(&check(&swapped, none), &["are swapped"]);
    let mut off = planned.clone();
    off.retain(|cable| cable[0].0 != HOSTS[0]);
    assert_findings(&check(&off, none), &["all 8 cables of `train-0-h100-0`"]);
    let text = scan(&planned, none);
    let renamed = text.replace(HOSTS[0], "?").replace(HOSTS[1], HOSTS[0]).replace('?', HOSTS[1]);
    assert_findings(&verify(&[("scan.txt", &renamed)]), &["each other's name"]);
    let mut dark = planned.clone();
    let leaf = &planned[0][1].0;
    dark.retain(|cable| cable.iter().all(|(device, _)| device != leaf));
    let down = "CA 'mlx5_0'\nPort 1:\nState: Down\n";
    let files = HOSTS.map(|host| format!("{host}.txt"));
    let text_without_leaf = scan(&dark, none);
    let mut files = Vec::from_iter(files.iter().map(|name| (&**name, down)));
    files.push(("scan.txt", &text_without_leaf));
    assert_findings(&verify(&files), &["cables of switch `compute-leaf-0`"]);
    // A leaf without uplinks is missing from the scan, although the ports of its hosts are up.
    let up = "CA 'mlx5_0'\nPort 1:\nState: Active\nRate: 400\n";
    files[..4].iter_mut().for_each(|file| file.1 = up);
    assert_findings(&verify(&files), &["uplinks of switch `compute-leaf-0`"]);
    let mut dark = planned.clone();
    dark.retain(|cable| !cable[0].0.starts_with("train-1-"));
    assert_findings(&check(&dark, none), &["cables of rack `train-1`"]);
    // A truncated scan proves nothing about the cables that it lacks.
    assert_findings(
        &verify(&[("scan.txt", &String::from_iter(text.split_inclusive('\n').take(41)))]),
        &[],
    );
}

#[test]
fn a_missing_gpu_explains_the_slow_tests_of_its_host() {
    let found = verify(&[
        ("train-0-h100-0/gpus.csv", &gpus(7, "580.1")),
        ("train-0-h100-1/gpus.csv", &gpus(8, "580.1")),
        ("train-0-h100-2-gpus.csv", &gpus(8, "570.1")),
        ("slow.log", &all_reduce(&HOSTS, 200.0)),
    ]);
    assert_findings(
        &found,
        &["`train-0-h100-0` has 7 GPUs", "AIC2006 the GPU driver on `train-0-h100-2`"],
    );
}

#[test]
fn collectives_are_judged_by_their_largest_size() {
    let log = |text: &str| verify(&[("a.log", text)]);
    let healthy = all_reduce(&HOSTS, 380.0);
    assert_findings(&log(&healthy), &[]);
    assert_findings(&log(&all_reduce(&HOSTS, 290.0)), &["warning AIC2008"]);
    assert_findings(&log(&all_reduce(&HOSTS[..1], 231.0)), &["the minimum is 437.0"]);
    assert_findings(&log(&all_reduce(&HOSTS, 4.0)), &["probably used TCP"]);
    assert_findings(&log(healthy.split("1048576").next().unwrap()), &["hung"]);
}

#[test]
fn slow_hosts_do_not_pass_by_agreeing_with_each_other() {
    let slow = |host| {
        let text = all_reduce(&[host], 180.0).replace(" 100 180 ", " 274 180 ");
        section(host, "all-reduce", &text)
    };
    assert_findings(&verify(&[("a", &HOSTS.map(slow).concat())]), &["but the minimum is"; 4]);
}

#[test]
fn next_isolates_a_slow_host() {
    let (group, pair) = (all_reduce(&HOSTS, 100.0), all_reduce(&HOSTS[..2], 100.0));
    let (good, bad) = (all_reduce(&HOSTS[1..3], 400.0), all_reduce(&[HOSTS[0], HOSTS[2]], 100.0));
    let files = [("a", &*group), ("b", &pair), ("c", &good), ("d", &bad)];
    let next = aic(directory(&files[..1]).path(), &["verify", ATLAS, ".", "--next"]).1;
    assert!(
        next.lines().count() == 2 && next.contains("group train-0-h100-2 train-0-h100-3"),
        "{next}"
    );
    let (_, _, errors) = aic(directory(&files).path(), &["verify", ATLAS, "."]);
    assert!(
        errors.matches("AIC2008").count() == 1 && errors.contains("`train-0-h100-0` is the cause"),
        "{errors}"
    );
}

#[test]
fn disks_and_workloads_are_compared_with_the_design() {
    let tests = &bundle_of("atlas")["acceptance/tests.txt"];
    let target = |stage: &str| {
        tests.lines().find_map(|line| line.strip_prefix(stage)).unwrap().split(' ').next().unwrap()
    };
    assert_findings(
        &verify(&[("a", &section(target("etcd "), "etcd", &fio(1, 14)))]),
        &["takes 14.0 ms"],
    );
    let (volume, job) = (target("storage "), target("checkpoint "));
    assert_findings(
        &verify(&[("a", &section(HOSTS[0], &format!("volume {volume}"), &fio(1000, 0)))]),
        &["AIC2010 volume"],
    );
    assert_findings(
        &verify(&[("a", &section(HOSTS[0], &format!("checkpoint {job}"), &fio(1000, 0)))]),
        &["to write"],
    );
    // One host's share of a test that all hosts ran together is not a fault.
    let share = section(HOSTS[0], &format!("checkpoint {job}"), &fio(2_000_000, 0));
    assert_findings(&verify(&[("a", &share)]), &["without the results of the pool's other hosts"]);
    let labels = format!("{{gpu=\"0\",namespace=\"research\",pod=\"{job}-worker-0\"}}");
    for (name, value) in [("GPU_UTIL", "31"), ("GPU_UTIL_RATIO", "0.31")] {
        let dir = directory(&[("metrics", &format!("DCGM_FI_DEV_{name}{labels} {value}\n"))]);
        let (_, _, errors) =
            aic(dir.path(), &["verify", ATLAS, ".", "--step-time", &format!("{job}=900")]);
        assert!(errors.contains("AIC2011") && errors.contains("wait for input data"), "{errors}");
        assert!(errors.contains("31 % GPU"), "{errors}");
    }
}

#[test]
fn the_last_entry_of_a_node_counts() {
    let node = |ready: &str| {
        format!(
            "---\nkind: Node\nmetadata: {{name: {}}}\nstatus:\n  capacity: {{cpu: 224}}\n  \
            conditions: [{{type: Ready, status: \"{ready}\"}}]\n",
            HOSTS[0]
        )
    };
    let is_down = |states: [&str; 2]| {
        verify(&[("nodes.yaml", &states.map(node).concat())]).concat().contains("is not Ready")
    };
    assert_eq!([is_down(["True", "False"]), is_down(["False", "True"])], [true, false]);
}

#[test]
fn missing_evidence_never_passes() {
    let whole = section(HOSTS[0], "facts nvidia-smi", &gpus(8, "580.1"));
    let dir =
        directory(&[("whole", &whole), ("cut", &whole[..whole.len() - 9]), ("notes", "hello")]);
    let code = |arguments: &[&str]| aic(dir.path(), &[&["verify", ATLAS], arguments].concat()).0;
    assert_eq!(
        [code(&["whole"]), code(&["whole", "--complete"]), code(&["cut"]), code(&["notes"])],
        [0, 1, 2, 2]
    );
}

#[test]
fn the_report_escapes_evidence_and_marks_the_host() {
    let dir = directory(&[
        ("train-0-h100-0.csv", &gpus(8, "1").replace("NVIDIA", "<script>")),
        ("mine.html", "mine"),
    ]);
    assert_eq!(aic(dir.path(), &["verify", ATLAS, ".", "--html", "mine.html"]).0, 2);
    assert_eq!(aic(dir.path(), &["verify", ATLAS, ".", "--html", "report.html"]).0, 1);
    let html = std::fs::read_to_string(dir.path().join("report.html")).unwrap();
    assert!(
        !html.contains("<script")
            && html.contains("&lt;script")
            && html.contains("host <code>train-0-h100-0</code>")
            && html.contains("<g class=\"marked\">")
    );
}

proptest! {
    #![proptest_config(proptest_cases(200))]

    #[test]
    fn readers_accept_any_edit(
        which in 0..8usize,
        cut in any::<prop::sample::Index>(),
        skip in 0..40usize,
        piece in "[ -~é\n\t]{0,6}",
    ) {
        let text = match which {
            0 => "Switch 40 \"S-01\" # \"MF0;a:Q/U1\"\n[1] \"H-02\"[1](2) # \"b mlx5_0\" lid 2 \
                4xHDR\n".into(),
            1 => "CA: b HCA-1:\n 0x1 6 1[ ] ==( 4X 53.125 Gbps Active/ LinkUp)==> 3 3[ ] \"a\" ( \
                )\n".into(),
            2 => all_reduce(&HOSTS[..1], 9.0),
            3 => section("a", "facts", &gpus(2, "1")),
            4 => fio(1, 1),
            5 => "\tGPU0\tGPU1\tmlx5_0\nGPU0\t X \tNV1\tPIX\t0-3\nGPU1\tNV1\t X \tSYS\t0-3\n\
                ".into(),
            6 => "LocalPort  RemoteHost  RemotePort\nswp1       a           eth0\n".into(),
            _ => "CA 'mlx5_0'\n Node GUID: 0x1\n Port 1:\n State: Active\n Rate: 200\n".to_owned(),
        };
        let at = cut.index(text.len());
        let edited = format!("{}{piece}{}", &text[..at], text.get(at + skip..).unwrap_or(""));
        for fact in read("a.txt", &edited).facts {
            prop_assert!(edited.get(fact.at.start as usize..fact.at.end as usize).is_some());
        }
    }
}

fn summary(observed: &Observed) -> String {
    let mut kinds = BTreeMap::<String, (usize, String)>::new();
    for fact in &observed.facts {
        let text = match &fact.value {
            Value::Collective(run) => format!(
                "Collective {} ranks, last {:?}, all-reduce {}, finished {}, sockets {}, {:?}",
                run.ranks,
                run.series.last(),
                run.is_all_reduce,
                run.is_finished,
                run.uses_sockets,
                run.error
            ),
            Value::Gpus(gpus) => format!("Gpus {} of {:?}", gpus.len(), gpus[0]),
            Value::Matrix(matrix) => {
                format!("Matrix {} GPUs, NICs {:?}", matrix.gpus.len(), matrix.nics)
            }
            Value::Link(link) => {
                let remote = link.remote.as_ref().map(|end| [&end.device, &end.port]);
                format!(
                    "Link {:?} to {remote:?}, {:?}, complete {}",
                    [&link.local.device, &link.local.port],
                    link.gbps,
                    link.is_complete
                )
            }
            other => format!("{other:?}"),
        };
        kinds
            .entry(text.chars().take(4).collect())
            .or_insert((0, text.chars().take(170).collect()))
            .0 += 1;
    }
    let facts = kinds.values().map(|(count, first)| format!("; {count} × {first}"));
    let errors = observed.errors.iter().map(|(_, error)| format!("; {error}"));
    observed.formats.first().map_or("not supported", |(_, format)| format).to_owned()
        + &String::from_iter(facts.chain(errors))
}

/// docs/contributing/internals.md gives the reasons for the formats that are not supported.
#[test]
#[ignore = "needs AIC_EVIDENCE, a directory with public samples of tool output"]
fn public_samples_are_read() {
    let root = std::env::var("AIC_EVIDENCE").expect("AIC_EVIDENCE is not set");
    let list = |path: &Path| {
        std::fs::read_dir(path).into_iter().flatten().map(|entry| entry.unwrap().path())
    };
    let directories = list(&Path::new(&root).join("evidence-samples"))
        .chain([Path::new(&root).join("topo-samples")]);
    let mut lines = Vec::new();
    for path in directories
        .flat_map(|directory| list(&directory))
        .filter(|path| !path.ends_with("index.md"))
    {
        let (name, text) = (
            path.strip_prefix(&root).unwrap().to_str().unwrap(),
            aic::internal::disk::read(&path).unwrap(),
        );
        lines.push(format!("{name}: {}", summary(&read(name, &text))));
        let step = if crate::common::is_nightly() { 1 } else { 1 + text.len() / 60 };
        text.char_indices().step_by(step).for_each(|(end, _)| _ = read(name, &text[..end]));
    }
    lines.sort();
    insta::assert_snapshot!(lines.join("\n"));
}

#[test]
fn a_rack_of_nodes_that_are_not_ready_is_one_finding() {
    let node = |host| {
        format!(
            "---\nkind: Node\nmetadata: {{name: {host}}}\nstatus:\n  capacity: {{cpu: 224}}\n  \
                conditions: [{{type: Ready, status: Unknown}}]\n"
        )
    };
    assert_findings(
        &verify(&[("nodes.yaml", &HOSTS.map(node).concat())]),
        &["all 4 nodes of rack `train-0`"],
    );
}

#[test]
fn a_log_without_ranks_blames_no_host() {
    // The two rates show that 16 ranks ran.
    let log = "8589934592 2147483648 float sum -1 100 48.0 90.0 0 100 48.0 90.0 0\n\
        # Avg bus bandwidth : 90.0\n";
    let dir = directory(&[(&format!("{}.txt", HOSTS[0]), log)]);
    let (_, _, errors) = aic(dir.path(), &["verify", ATLAS, "."]);
    assert!(errors.contains("AIC2008") && !errors.contains("is the cause"), "{errors}");
}

#[test]
fn a_truncated_link_line_is_not_a_missing_link() {
    let text = "GPU 0: NVIDIA H100 80GB HBM3 (UUID: GPU-0)\n Link 0: 26.5";
    let dir = directory(&[(&format!("{}.txt", HOSTS[0]), text)]);
    let (_, _, errors) = aic(dir.path(), &["verify", ATLAS, "."]);
    assert!(errors.contains("not understood") && !errors.contains("AIC2005"), "{errors}");
}
