//! A number or a string from any source reads back equal from every place in the bundle.

use std::fmt::Write as _;

use proptest::prelude::*;
use serde_json::{Value, json};

use crate::common::{aic, directory, proptest_cases};

const SOURCES: [&str; 5] = ["design", "file", "array", "table", "flag"];

fn design(number: &str, text: &str) -> String {
    let quoted =
        text.replace('\\', "\\\\").replace('"', "\\\"").replace('{', "{{").replace('}', "}}");
    let (mut arguments, mut values, mut texts) = (String::new(), String::new(), String::new());
    for source in SOURCES {
        write!(arguments, "\"{{n_{source}}}\", s_{source}, ").unwrap();
        write!(values, "n_{source} = n_{source}, s_{source} = s_{source}, ").unwrap();
        write!(texts, "n_{source} = \"{{n_{source}}}\", s_{source} = s_{source}, ").unwrap();
    }

    format!(
        r#"use std
cluster lab {{ kubernetes = "1.36", existing = [kubernetes] }}
host node : cpu_1u
storage disk : external {{ class = "disk", metrics = true }}
pool apps {{ hosts = node }}

let n_design = {number}
let s_design = "{quoted}"
param n_file : Float
param s_file : String
param numbers : [Float]
param strings : [String]
let n_array = numbers[0]
let s_array = strings[0]
let n_table : Float = csv("t.csv")[0].number
let s_table = csv("t.csv")[0].text
param n_flag : Float
param s_flag : String

workload w : batch {{
  image = "busybox:1.36", cpu = 1, memory = 1GiB
  args = [{arguments}]
  env {{ {values} }}
}}
patch c {{ target = "ConfigMap/dashboard-control-plane", merge {{ data {{ {texts} }} }} }}
addon app {{
  chart = "app", repository = "https://example.com/c", version = "0.1.1"
  values {{ {values} }}
}}
patch p {{ target = "Job/w", merge {{ metadata {{ annotations {{ {texts} }} }} }} }}
"#
    )
}

/// The keys and values in each place of the bundle.
fn places(number: &str, text: &str) -> Vec<Value> {
    let string = json!(text);
    let dir = directory(&[
        ("cluster.aic", &design(number, text)),
        (
            "p.toml",
            &format!(
                "n_file = {number}\ns_file = {string}\nnumbers = [{number}]\nstrings = [{string}]"
            ),
        ),
        ("t.csv", &format!("number,text\n{number},\"{}\"\n", text.replace('"', "\"\""))),
    ]);
    let (n, s) = (format!("n_flag={number}"), format!("s_flag={text}"));
    let (code, _, errors) =
        aic(dir.path(), &["build", "--params", "p.toml", "--set", &n, "--set", &s]);
    assert_eq!(code, 0, "{errors}");

    let read = |path| {
        serde_saphyr::from_multiple::<Value>(&std::fs::read_to_string(path).unwrap()).unwrap()
    };
    let folders =
        ["workloads/w", "observability"].map(|name| dir.path().join("build/kubernetes").join(name));
    let files = folders.iter().flat_map(|folder| std::fs::read_dir(folder).unwrap());
    let objects = Vec::from_iter(files.flat_map(|file| read(file.unwrap().path())));
    let find = |kind: &str| objects.iter().find(|object| object["kind"] == kind).unwrap();

    let dashboard =
        objects.iter().find(|object| object["metadata"]["name"] == "dashboard-control-plane");
    let container = &find("Job")["spec"]["template"]["spec"]["containers"][0];
    let keys = SOURCES.iter().flat_map(|source| [format!("n_{source}"), format!("s_{source}")]);
    let variables = container["env"].as_array().unwrap().iter();
    vec![
        keys.zip(container["args"].as_array().unwrap().clone()).collect(),
        variables
            .map(|variable| (variable["name"].as_str().unwrap(), variable["value"].clone()))
            .collect(),
        dashboard.unwrap()["data"].clone(),
        find("Job")["metadata"]["annotations"].clone(),
        read(dir.path().join("build/install/app/values.yaml")).remove(0),
    ]
}

const NUMBERS: &str =
    r"-?(0\.0{0,9}[0-9]{1,16}|[1-9][0-9]{0,8}(\.[0-9]{1,7})?([eE][+-]?[01]?[0-9])?)";

/// Names of the design, other types, and punctuation. Tables trim their cells.
const STRINGS: &str =
    r#"apps|n_file|true|no|null|3\.10|0400|1e3|\["a"\]|f\("x"\)|[a-z{\[$#][ -~模é]{0,20}[a-z}\\]"#;

proptest! {
    #![proptest_config(proptest_cases(32))]

    #[test]
    fn values_read_back_equal(number in NUMBERS, text in STRINGS) {
        for place in places(&number, &text) {
            for source in SOURCES {
                let found = &place[format!("n_{source}")];
                let found = found.as_f64().or_else(|| found.as_str()?.parse().ok());
                prop_assert_eq!(found, number.parse().ok(), "{} in {}", source, place);
                prop_assert_eq!(&place[format!("s_{source}")], &json!(text), "{}", source);
            }
        }
    }
}
