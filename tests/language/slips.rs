//! The slips of a first hour lead to their fixes.

use aic::internal::base::{Diagnostic, Severity};

use crate::common::{StringMap, checked, edited, project};

const LAB: &str = r#"use std
cluster lab { kubernetes = "1.36", distribution = k3s }
host ws[3] : workstation { gpu = rtx_4090, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24, ranges = 192.168.1.211..=192.168.1.219 }
control_plane { hosts = ws[0..3], endpoint = 192.168.1.210 }
pool gpus { hosts = ws }
storage disks : longhorn { hosts = ws, capacity = 1TB }
volume home { storage = disks, size = 200GB, access = read_write_once }
gateway office { from = 192.168.1.0/24, certificate : secret { secret = "office-tls" } }
workload notebook : service {
  image = "python:3.13", cpu = 8, memory = 32GiB
  args = ["--port", "8888", "serve"]
  env { URL = "http://db:5432", MODE = "fast" }
  labels = { "example.com/team" = "vision" }
  mount { volume = home, path = "/data" }
  port http { number = 8888, expose = office, host = "lab.example.com", auth = own }
}
"#;

/// The strings, comments, words and signs of a design.
fn tokens(design: &str) -> Vec<&str> {
    let token = regex::Regex::new(r#"(?s:""".*?""")|"(?:[^"\\]|\\.)*"|//.*|\w+|\S"#).unwrap();
    token.find_iter(design).map(|found| found.as_str()).collect()
}

fn errors(files: &StringMap) -> Vec<Diagnostic> {
    let mut all = checked(files).diagnostics;
    all.retain(|diagnostic| diagnostic.severity == Severity::Error);
    all
}

/// Whether the design has one error, and one of its fixes gives the original.
fn is_restored(found: &[Diagnostic], text: &str, original: &str) -> bool {
    let [only] = found else { return false };
    only.fixes.iter().any(|fix| {
        let mut fixed = text.to_owned();
        for (span, new) in fix.edits.iter().rev() {
            let range = span.start as usize..span.end as usize;
            if fixed.get(range.clone()).is_some() {
                fixed.replace_range(range, new);
            }
        }
        fixed == original
    })
}

fn only_help(design: &str) -> String {
    let found = errors(&project(design));
    assert_eq!(found.len(), 1, "{found:#?}");
    found[0].help.clone().unwrap_or_default()
}

#[test]
fn each_forgotten_quote_is_one_error_with_its_fix() {
    for string in tokens(LAB).into_iter().filter(|token| token.starts_with('"')) {
        let text = LAB.replacen(string, string.trim_matches('"'), 1);
        let found = errors(&project(&text));
        assert!(is_restored(&found, &text, LAB), "{string}: {found:#?}");
    }
}

#[test]
fn quotes_are_not_suggested_where_no_string_can_stand() {
    for [right, wrong] in [["hosts = ws }", "hosts = ws other }"], ["cpu = 8", "cpu = 8:"]] {
        assert!(!only_help(&edited(LAB, right, wrong)).contains("add quotes"), "{wrong}");
    }
}

#[test]
fn a_misspelled_variable_is_suggested_before_the_quotes() {
    let design = edited(LAB, "\"python:3.13\"", "pyhton") + "let python = \"python:3.13\"";
    assert_eq!(only_help(&design), "write `python`, or `\"pyhton\"`");
}

#[test]
fn an_unknown_reference_lists_only_its_kind() {
    let help = only_help(&edited(LAB, "volume = home", "volume = scratch"));
    assert_eq!(help, "write `home`, or declare `volume scratch`");
}

#[test]
fn a_field_of_a_group_names_its_group() {
    let help = only_help(&edited(LAB, "pool gpus {", "pool gpus { driver = \"580\","));
    assert_eq!(help, "write `gpu { driver = … }`");
}

/// Every string of an example without its quotes, and every reference with two letters swapped.
fn slips(design: &str) -> Vec<String> {
    let all = tokens(design);
    let kinds =
        ["host", "rack", "fabric", "network", "pool", "queue", "storage", "volume", "gateway"];
    let declarations = all.windows(2).filter(|pair| kinds.contains(&pair[0]));
    let names = Vec::from_iter(declarations.map(|pair| pair[1]));

    let mut slips = Vec::new();
    for pair in all.windows(2) {
        let token = pair[1];
        let is_reference = names.contains(&token) && ["=", "["].contains(&pair[0]);
        let slip = if token.starts_with('"') && token.len() > 2 && !token.contains('\n') {
            token.trim_matches('"').into()
        } else if is_reference && token.len() > 2 && token[1..2] != token[2..3] {
            [&token[..1], &token[2..3], &token[1..2], &token[3..]].concat()
        } else {
            continue;
        };

        let start = token.as_ptr().addr() - design.as_ptr().addr();
        slips.push([&design[..start], &slip, &design[start + token.len()..]].concat());
    }
    slips
}

#[test]
fn nine_of_ten_slips_in_the_examples_lead_to_their_fix() {
    let (mut tried, mut missed) = (0, Vec::new());
    for name in crate::common::EXAMPLES {
        let mut files = crate::common::example(name);
        let Some(original) = files.get("cluster.aic").cloned() else { continue };
        let meaning = |files: &StringMap| serde_json::to_value(&checked(files).design).unwrap();
        let expected = meaning(&files);

        // A fixed stride is the seed: it takes about twelve slips from all parts of each example.
        let all = slips(&original);
        let chosen = all.iter().step_by(all.len().div_ceil(12).max(1));
        for text in crate::common::some(chosen, 3) {
            files.insert("cluster.aic".into(), text.clone());
            let found = errors(&files);

            tried += 1;
            if !is_restored(&found, text, &original)
                && (!found.is_empty() || meaning(&files) != expected)
            {
                let line = text.lines().zip(original.lines()).find(|(new, old)| new != old);
                missed.push(format!("{name}: {}", line.unwrap_or_default().0.trim()));
            }
        }
    }

    println!("{} of {tried} missed:\n{}", missed.len(), missed.join("\n"));
    let enough = if crate::common::is_whole() { 200 } else { 60 };
    assert!(tried > enough && missed.len() * 10 <= tried);
}

#[track_caller]
fn assert_helps(slips: &[[&str; 3]]) {
    for [right, wrong, expected] in slips {
        let help = only_help(&edited(LAB, right, wrong));
        assert!(help.contains(expected), "{wrong}: {help}");
    }
}

#[test]
fn the_head_of_another_language_gets_our_form() {
    let head = "host ws[3] : workstation";
    assert_helps(&[
        [head, "host ws[3] workstation", head],
        [head, "host ws[3] = workstation", head],
        [head, "host ws[3] : \"workstation\"", head],
        [head, "host ws(3) : workstation", "`host ws[3]`"],
        [head, "host[3] ws : workstation", "`host ws[3]`"],
        ["pool gpus {", "pool gpus = {", "`pool gpus`"],
        ["use std", "use std\nconst n = 3", "`let n`"],
        ["fabric lan : ethernet", "fabric \"ethernet\" \"lan\"", "`fabric lan : ethernet`"],
    ]);
}

#[test]
fn a_missing_or_extra_sign_is_named() {
    assert_helps(&[
        ["path = \"/data\" }", "path = \"/data\"", "add `}`"],
        ["hosts = ws }", "hosts = ws[*] }", "remove `[*]`"],
        ["cpu = 8, memory", "cpu = 8 memory", "add `,`"],
        ["\"python:3.13\",", "\"python:3.13,", "add the closing `\"`"],
        ["\"python:3.13\"", "f\"python:3.13\"", "remove the `f`"],
        ["hosts = ws }", "hosts = ws }}", "remove this `}`"],
    ]);
}

#[test]
fn a_value_of_the_wrong_type_gets_the_intended_one() {
    assert_helps(&[
        ["storage = disks", "storage = gpus", "write `disks`"],
        ["gpu = rtx_4090", "gpu = \"RTX 4090\"", "write `rtx_4090`"],
        ["k3s }", "k3s, extras = false }", "write `[]` for none"],
        ["k3s }", "k3s, extras = none }", "write `[]`"],
        ["ws[0..3]", "ws[0:3]", "write `0..3`"],
        ["memory = 32GiB", "memory = \"32Gi\"", "write `32GiB`"],
        ["existing = true", "existing = \"true\"", "write `true`"],
        ["existing = true", "existing = yes", "write `true`"],
    ]);
}

#[test]
fn an_unknown_key_or_kind_is_guessed_from_its_meaning() {
    assert_helps(&[
        ["cpu = 8", "cpus = 8", "write `cpu`"],
        ["memory = 32GiB", "mem = 32GiB", "write `memory`"],
        ["memory = 32GiB", "ram = 32GiB", "write `memory`"],
        ["cpu = 8", "cpu = 8, tolerations = []", "write `pool = …`"],
        ["cpu = 8", "cpu = 8, hostIPC = true", "`pod { hostIPC = true }`"],
        ["number = 8888", "port = 8888", "write `number`"],
        ["hosts = ws }", "hosts = ws, queue = research }", "set `pool = …` in the `queue`"],
        ["volume home {", "pvc home {", "write `volume`"],
        ["gateway office {", "http_gateway office {", "write `gateway`"],
        ["workload notebook : service", "deployment notebook", "`workload notebook : service`"],
    ]);
}

#[test]
fn a_variable_with_a_prefix_gets_its_name() {
    let design = edited(LAB, "ws[3]", "ws[var.count]") + "param count : Int = 3";
    assert_eq!(only_help(&design), "write `count`");

    let record = edited(LAB, "ws[3]", "ws[vars.count]") + "let vars = { count = 3 }\nlet count = 1";
    assert!(errors(&project(&record)).is_empty());
}

#[test]
fn the_resources_of_a_container_lead_to_the_fields_of_the_workload() {
    assert_helps(&[
        ["cpu = 8", "cpu = 8, resources { limits { memory = 4GiB } }", "remove `resources`"],
        ["cpu = 8", "cpu = 8, resources = { requests = { cpu = 1 } }", "remove `resources`"],
    ]);
}

#[test]
fn an_unknown_model_is_no_cycle_with_a_variable_that_counts_its_gpus() {
    let design = edited(LAB, ": workstation", ": workstaton") + "let total = sum(ws.gpus)";
    assert!(only_help(&design).contains("`workstation`"));
}

#[test]
fn replicas_of_a_training_job_without_nodes_may_be_its_nodes() {
    let job = "workload train : training { image = \"a:1\", cpu = 8, memory = 8GiB, replicas = 2 }";
    assert!(only_help(&format!("{LAB}{job}")).starts_with("rename `replicas` to `nodes`"));
}

#[test]
fn a_device_that_is_written_like_a_field_gets_its_form() {
    let help = only_help(&format!("{LAB}system _box : server_2u {{ gpu = l4 }}"));
    assert!(help.starts_with("write `gpu : TYPE`"), "{help}");
}

#[test]
fn the_advice_on_taints_ends() {
    let design = edited(
        LAB,
        "pool gpus { hosts = ws }",
        r#"host db : server_1u
        pool database { hosts = db, taints { key = "db", value = "true" } }
        pool gpus { hosts = ws, taint = true }"#,
    );
    let design = edited(&design, "cpu = 8,", "cpu = 8, pool = gpus,");
    let codes = |design: &str| {
        let all =
            checked(&project(design)).diagnostics.into_iter().map(|diagnostic| diagnostic.code);
        Vec::from_iter(all.filter(|code| ["AIC1306", "AIC1309"].contains(code)))
    };

    assert_eq!(codes(&design), ["AIC1306"]);
    assert!(codes(&edited(&design, "taint = true", "taint = false")).is_empty());
}

#[test]
fn mv_takes_the_name_of_a_host_but_not_one_host_of_an_array() {
    let design = format!("{LAB}host spare : server_1u {{ hostname = \"nas01\" }}\n");
    let directory = crate::common::directory(&[("cluster.aic", &design)]);
    let run = |arguments: &[&str]| crate::common::aic(directory.path(), arguments);
    assert_eq!(run(&["lock"]).0, 0);

    for host in ["ws[1]", "ws-1"] {
        assert!(run(&["mv", host, "desk"]).2.contains("`aic mv ws desk`"));
    }
    assert!(run(&["mv", "nas01", "backup"]).1.contains("`spare` to `backup`"));
}

#[test]
fn an_unknown_server_gets_the_servers_with_its_gpu() {
    for name in ["hgx_h200_8u", "h200"] {
        let help = only_help(&format!("{LAB}host big : {name}"));
        assert!(help.contains("`dgx_h200`") && help.contains("`lenovo_sr680a_v3`"), "{help}");
        assert!(!help.contains("h100"), "{help}");
    }
    assert_eq!(only_help(&format!("{LAB}host big : dxg_h200")), "write `dgx_h200`");
}
