//! Only complete and healthy evidence passes `aic verify`.

use aic::internal::evidence::Observed;
use aic::internal::verify::Verification;
use proptest::prelude::*;

use crate::common::{checked, proptest_cases};

const DESIGN: &str = r#"use std
cluster c { kubernetes = "1.36", distribution = kubeadm }
host gpu[2] : dgx_h100
host cp : control_plane_1u
fabric compute : infiniband { attach = gpu.rail, leaf = qm9700 }
fabric front : ethernet { attach = [gpu.storage.port[0], cp.data.port[0]], existing = true }
network front { fabric = front, cidr = 10.10.0.0/24 }
network rail[8] { fabric = compute, rail = index, cidr = "172.16.{index}.0/24" }
control_plane { hosts = cp }
pool training { hosts = gpu, rdma : host_device { fabric = compute } }
"#;
const AMD: &str = "use std\ncluster c { kubernetes = \"1.36\", existing = [kubernetes] }\n\
    system box : server_1u { gpu g[2] : mi300x }\nhost gpu[2] : box\npool p { hosts = gpu }\n";

fn read(path: &str) -> String {
    std::fs::read_to_string(path).unwrap()
}

fn compiled(design: &str) -> aic::Compilation {
    checked(&[("cluster.aic".to_owned(), design.to_owned())].into())
}

fn verify_on(c: &mut aic::Compilation, file: &str, text: &str) -> Verification {
    let file = c.sources.add(file, text);
    aic::internal::verify::verify(c, &Observed::read(&c.sources, &[file]), &Default::default())
}

/// The subjects that passed or failed, and the findings.
fn describe(result: &Verification) -> String {
    let rows = result.coverage.iter().filter(|row| row.passed + row.failed > 0);
    let rows = rows
        .map(|row| format!("  {}: {} passed, {} failed\n", row.subject, row.passed, row.failed));
    let findings = result
        .diagnostics
        .iter()
        .map(|d| format!("  {} {}: {}\n", d.severity.as_str(), d.code, d.message));
    rows.chain(findings).collect()
}

#[test]
fn published_faults_are_found() {
    let mut designs =
        [compiled(DESIGN), compiled(&DESIGN.replace("h100", "a100").replace("9700", "8700"))];
    let files = std::fs::read_dir("tests/data/evidence").unwrap();
    let mut names =
        Vec::from_iter(files.map(|file| file.unwrap().file_name().into_string().unwrap()));
    names.retain(|name| name.starts_with(['0', '1']));
    names.sort();
    let case = |name: &String| {
        let c = &mut designs[usize::from(["01", "04", "07", "10"].contains(&&name[..2]))];
        format!(
            "{name}\n{}",
            describe(&verify_on(c, "gpu-0.txt", &read(&format!("tests/data/evidence/{name}"))))
        )
    };
    insta::assert_snapshot!(names.iter().map(case).collect::<String>());
}

fn each(count: usize, line: impl Fn(usize) -> String) -> String {
    (0..count).map(line).collect()
}

fn listed(gpu: usize) -> String {
    format!("GPU {gpu}: NVIDIA H100 80GB HBM3 (UUID: GPU-9c3e5a7{gpu}-61b2)\n")
}

/// A subject, its healthy evidence, and a string that is on each judged line.
fn healthy() -> Vec<(&'static str, String, &'static str)> {
    let query = read("tests/data/evidence/query-h100.txt");
    let (head, gpu) = query.split_at(query.find("GPU 0000").unwrap());
    let query =
        head.replace(": 1\n", ": 8\n") + &each(8, |n| gpu.replace(":09.0", &format!(":1{n}.0")));
    let table = read("tests/data/evidence/01-table-gpu-in-error.txt");
    let rows = each(8, |n| {
        format!(
            "|   {n}  NVIDIA H100 80GB HBM3  On | 00000000:1{n}:00.0 Off |  0 |\n\
            | N/A   34C    P0    60W / 700W |  0MiB / 81559MiB |  0%  Default |\n+---+\n"
        )
    });
    let table = format!("{}{rows}\n| Processes: |\n", &table[..table.find("|   0").unwrap()]);
    let ranks =
        each(8, |n| format!("#  Rank {n} Pid 1 on gpu-0 device {n} [0x1] NVIDIA H100 80GB HBM3\n"));
    let all_reduce = format!(
        "# nThread 1 maxBytes 17179869184 step: 2(factor)\n{ranks}\
        # size count type redop root time algbw busbw #wrong time algbw busbw #wrong timestamp\n\
        8589934592 2147483648 float sum -1 31400 273.1 478.0 0 31400 273.1 478.0 0 2026-01-01 \
        10:00:00\n\
        17179869184 4294967296 float sum -1 62800 273.7 479.0 0 62800 273.7 479.0 0 2026-01-01 \
        10:00:01\n\
        # Avg bus bandwidth : 478\n"
    );
    let links = |line: fn(usize) -> String| each(8, |n| listed(n) + &each(18, line));
    let rails = |port: fn(usize) -> String| [0, 3, 4, 5, 6, 9, 10, 11].map(port).concat();
    let counters = "link_downed link_error_recovery port_rcv_errors local_link_integrity_errors \
        excessive_buffer_overrun_errors symbol_error";
    let counters = counters.split(' ').map(|name| {
        rails(|n| format!("/sys/class/infiniband/mlx5_{n}/ports/1/counters/NAME:0\n"))
            .replace("NAME", name)
    });
    vec![
        ("hosts", each(8, listed), "UUID"),
        ("GPU health", query, "Remapping Failure"),
        ("GPU health", table, "Off"),
        (
            "GPU health",
            "index, ecc.errors.uncorrected.volatile.total\n".to_owned()
                + &each(8, |n| format!("{n}, 0\n")),
            ", 0",
        ),
        ("NVLinks", links(|link| format!("\t Link {link}: 26.562 GB/s\n")), "GB/s"),
        ("NVLink errors", links(|link| format!("\t Link {link}: CRC Errors: 0\n")), "CRC"),
        (
            "host ports",
            rails(|n| {
                format!(
                    "CA 'mlx5_{n}'\n\tPort 1:\n\t\tState: Active\n\t\tRate: 400\n\t\tBase lid: 1\n"
                )
            }),
            "ate:",
        ),
        (
            "host ports",
            rails(|n| {
                format!(
                    "Infiniband device 'mlx5_{n}' port 1 status:\n\tstate: 4: ACTIVE\n\trate: 400 \
                        Gb/sec\n"
                )
            }),
            "ate:",
        ),
        (
            "host ports",
            rails(|n| format!("hca_id:\tmlx5_{n}\n\tport:\t1\n\t\tstate:\tPORT_ACTIVE (4)\n")),
            "state",
        ),
        ("port errors", counters.collect(), "counters"),
        ("collectives in a host", all_reduce, "479.0"),
        (
            "GPU diagnostics",
            format!(
                "| Diagnostic | Result |\n| memory | Pass |\n{}+-----+\n",
                each(8, |n| format!("|  | GPU{n}: Pass |\n"))
            ),
            "GPU",
        ),
    ]
}

fn passed(result: &Verification, subject: &str) -> usize {
    result.coverage.iter().find(|row| row.subject == subject).unwrap().passed
}

#[test]
fn healthy_evidence_passes_in_every_saved_form() {
    let mut c = compiled(DESIGN);
    let all = healthy();
    for (subject, text, _) in &all {
        let prefixed =
            |prefix: &str| String::from_iter(text.lines().map(|line| format!("{prefix}{line}\n")));
        for (file, saved) in [
            ("gpu-0.txt", text.clone()),
            ("log", format!("root@gpu-0:~# tool\n{text}root@gpu-0:~# date\nMonday\n")),
            ("log", prefixed("gpu-0: ")),
            ("log", format!("gpu-0 | CHANGED | rc=0 >>\n{text}^C\n")),
            ("log", format!("---------------\ngpu-0\n---------------\n{text}")),
            ("log", prefixed("Dec 26 10:00:00 gpu-0 check[12]: ")),
            ("gpu-0.log", prefixed("2026-12-26T10:00:00.1Z \x1b[0m")),
        ] {
            let result = verify_on(&mut c, file, &saved);
            assert!(
                passed(&result, subject) > 0 && result.diagnostics.is_empty(),
                "{saved:.300}\n{}",
                describe(&result)
            );
        }
    }
    let together =
        verify_on(&mut c, "gpu-0.txt", &String::from_iter(all.iter().map(|(_, text, _)| &**text)));
    assert!(
        all.iter().all(|(subject, ..)| passed(&together, subject) > 0),
        "{}",
        describe(&together)
    );
}

/// Damages one of the lines that contain `judged`.
fn damage(text: &str, judged: &str, line: prop::sample::Index, how: usize) -> String {
    let mut lines = Vec::from_iter(text.lines().map(str::to_owned));
    let targets = Vec::from_iter((0..lines.len()).filter(|at| lines[*at].contains(judged)));
    let index = line.index(targets.len());
    let (at, other) = (targets[index], targets[(index + 1) % targets.len()]);
    let words = Vec::from_iter(lines[at].split_whitespace().map(str::to_owned));
    let is_device = ["UUID", "Off", ", 0", "GB/s", "CRC", "GPU", "counters"].contains(&judged);
    match how {
        0 => drop(lines.remove(at)),
        // Another device is listed twice in place of this one.
        1 if is_device => lines[at] = lines[other].clone(),
        2 => lines.truncate(at),
        3 => lines[at] = lines[at].chars().take(lines[at].trim_end().len() / 2).collect(),
        4 if judged != "UUID" => lines[at] = words[..(words.len() / 2).min(2)].join(" "),
        _ => lines[at] = lines[at].replace(char::is_alphanumeric, "?"),
    }
    lines.join("\n") + "\n"
}

#[test]
fn damaged_evidence_never_passes() {
    let (c, all) = (std::cell::RefCell::new(compiled(DESIGN)), healthy());
    let cases = (0..all.len(), any::<prop::sample::Index>(), 0..6usize);
    proptest!(proptest_cases(300), |((which, line, how) in cases)| {
        let (subject, text, judged) = &all[which];
        let passes = |text| passed(&verify_on(&mut c.borrow_mut(), "gpu-0.txt", text), subject);
        let damaged = damage(text, judged, line, how);
        prop_assert!(passes(&damaged) < passes(text), "{subject}, damage {how}: {damaged}");
    });
}

#[test]
fn faults_and_impossible_values_do_not_pass() {
    let (mut c, all) = (compiled(DESIGN), healthy());
    let mut out = String::new();
    for (which, old, new) in [
        (0, "5a77", "5a76"),
        (1, "Completed", "In Progress"),
        (2, "Off |  0", "Off |  3"),
        (3, "3, 0", "3, [GPU requires reset]"),
        (4, "26.562", "12.5"),
        (4, "26.562", "265.62"),
        (5, "Errors: 0", "Errors: 65535"),
        (6, "400", "200"),
        (7, "4: ACTIVE", "2: INIT"),
        (8, "PORT_ACTIVE (4)", "PORT_DOWN (1)"),
        (9, "link_downed:0", "link_downed:255"),
        (10, "479.0 0 62800 273.7 479.0", "4790 0 62800 273.7 4790"),
        (10, "479.0 0 2026", "479.0 7 2026"),
        (11, "GPU3: Pass", "GPU3: Skip"),
    ] {
        let result = verify_on(&mut c, "gpu-0.txt", &all[which].1.replacen(old, new, 1));
        assert!(!result.diagnostics.is_empty(), "{new}");
        out += &format!("{new}\n{}", describe(&result));
    }
    let sync = "etcd: (groupid=0, jobs=1): err= 0:\n  sync percentiles (msec):\n   | 99.00th=[   \
        14], 99.50th=[ 20]\n";
    out += &describe(&verify_on(&mut c, "cp.txt", sync));
    out += &describe(&verify_on(
        &mut c,
        "gpu-0.txt",
        "$ dcgmi diag\nbash: dcgmi: command not found\n",
    ));
    insta::assert_snapshot!(out);
}

#[test]
fn amd_hosts_have_a_health_check() {
    let mut c = compiled(AMD);
    let text = each(2, |n| {
        format!(
            "GPU: {n}\n    ASIC:\n        MARKET_NAME: AMD Instinct MI300X\n    ECC:\n        \
                TOTAL_UNCORRECTABLE_COUNT: 0\n"
        )
    });
    let json = serde_json::json!(
        [0, 1].map(|n| serde_json::json!({ "gpu": n, "ecc": { "total_uncorrectable_count": 0 } }))
    )
    .to_string();
    let table = each(2, |n| {
        format!("| 0000:8{n}:00.0 AMD Instinct MI300X | 0 %  37 °C   0   135/750 W |\n")
    });
    let ras = each(2, |n| format!("GPU[{n}]: RAS INFO\n UMC  ENABLED  2  0\n"));
    for (healthy, old, new) in [
        (text, "COUNT: 0", "COUNT: 1"),
        (json, "count\":0", "count\":1"),
        (format!("| AMD-SMI 26.0.0 |\n{table}"), "C   0", "C   1"),
        (ras, "2  0", "2  1"),
    ] {
        assert_eq!(passed(&verify_on(&mut c, "gpu-0.txt", &healthy), "GPU health"), 1, "{healthy}");
        let faulty = describe(&verify_on(&mut c, "gpu-0.txt", &healthy.replacen(old, new, 1)));
        assert!(faulty.contains("uncorrectable ECC errors on GPU 0"), "{faulty}");
    }
}

#[test]
fn slowdowns_and_xids_are_faults_in_every_format() {
    let mut c = compiled(DESIGN);
    let rows = |row: &dyn Fn(usize) -> String| String::from_iter((0..8).map(row));
    let csv = rows(&|n| format!("{n}, 0x04\n"));
    let metrics =
        |name: &str, value: u8| rows(&|n| format!("DCGM_FI_DEV_{name}{{gpu=\"{n}\"}} {value}\n"));
    let amd = rows(&|n| format!("GPU: {n}\n  SOCKET_THERMAL_VIOLATION_STATUS: NOT ACTIVE\n"));
    for (text, old, new) in [
        (format!("index, clocks_event_reasons.active\n{csv}"), "0x04", "0x48"),
        (metrics("XID_ERRORS", 43), " 43", " 119"),
        (metrics("XID_ERROR", 43), " 43", " 119"),
        (metrics("ROW_REMAP_FAILURE", 0), " 0", " 1"),
        (metrics("ROW_REMAP_FAILED", 0), " 0", " 1"),
        (amd, "NOT ACTIVE", "ACTIVE"),
        ("| Diagnostic | Result |\n| Diagnostic | Pass - All |\n+-----+\n".into(), "Pass", "Fail"),
    ] {
        assert!(verify_on(&mut c, "gpu-0.txt", &text).diagnostics.is_empty(), "{text}");
        let faulty = verify_on(&mut c, "gpu-0.txt", &text.replacen(old, new, 1));
        assert!(describe(&faulty).contains("error"), "{text}");
    }
}

#[test]
fn a_hot_gpu_passes_only_with_its_slowdown_flags() {
    let mut c = compiled(DESIGN);
    let flag = ", clocks_event_reasons.hw_thermal_slowdown";
    for (degrees, column, cell, expected) in
        [(60, "", "", 1), (104, "", "", 0), (91, flag, ", Not Active", 1), (91, flag, ", [N/A]", 0)]
    {
        let rows = each(8, |n| format!("{n}, 0, {degrees}{cell}\n"));
        let text = format!(
            "index, ecc.errors.uncorrected.volatile.total, temperature.gpu{column}\n{rows}"
        );
        let result = verify_on(&mut c, "gpu-0.txt", &text);
        assert!(
            passed(&result, "GPU health") == expected && result.diagnostics.is_empty(),
            "{text}"
        );
    }
}
