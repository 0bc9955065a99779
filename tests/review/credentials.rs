//! No report shows a credential, whatever its name is.

use std::path::Path;

use proptest::prelude::*;

use crate::common::{StringMap, aic, directory, proptest_cases, write_files};

const SITE: &str = r#"use std
cluster lab { kubernetes = "1.36", existing = [kubernetes, gpu_operator], extras = [] }
host gpu : l40s_2u
host cpu : cpu_1u
pool gpus { hosts = gpu }
param passed : String = "none"
param listed : [String] = []
"#;

/// The files that `design` reads. Each has the secret where no pattern would look for it.
fn files(name: &str, secret: &str) -> Vec<(&'static str, String)> {
    let objects = format!(
        "apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  annotations: {{ example.com/{name}: {secret} }}
data: {{ {name}: {secret} }}
---
apiVersion: example.com/v1
kind: Tenant
metadata: {{ name: first }}
spec:
  {name}: {secret}
  logins: [{{ key: {secret} }}]
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {{ name: mine }}
provisioner: example.com/disk
parameters: {{ {name}: {secret} }}
"
    );
    let test = "[[case]]\nname = \"all\"\nexpect = \"any\"\nassert = ['passed == \"none\"']\n";
    vec![
        ("aic.toml", String::new()),
        ("tests/a.toml", test.into()),
        ("objects.yaml", objects),
        ("train.py", format!("import hub\nhub.login({name}=\"{secret}\")\n")),
        ("settings.json", format!("{{\"{name}\": \"{secret}\"}}")),
        ("key.pem", format!("-----BEGIN PRIVATE KEY-----\n{secret}\n-----END PRIVATE KEY-----\n")),
    ]
}

fn write_project(dir: &Path, design: &str, name: &str, secret: &str) {
    let mut all = StringMap::from([("cluster.aic".to_owned(), design.to_owned())]);
    all.extend(files(name, secret).into_iter().map(|(path, text)| (path.to_owned(), text)));
    write_files(dir, &all);
}

/// Plants `secret` wherever a program gets its settings. `setting` changes what must stay readable.
fn design(name: &str, secret: &str, setting: u32) -> String {
    let variable = name.to_uppercase();
    format!(
        r#"{SITE}
        workload app : service {{ image = "example.com/app:1", cpu = 1, memory = 1GiB
            command = ["sh", "-c", "{variable}={secret} run --{name} {secret} -p{secret} $@"]
            args = ["--{name}", "{secret}", "--{name}={secret}", "{secret}", passed]
            env {{ {variable} = "{secret}", {variable}_URL = "https://example.com/hook/{secret}"
                {variable}_PASSED = passed, NCCL_IB_HCA = "mlx5_{setting}" }} }}
        workload chat : inference {{ image = "vllm/vllm-openai:v0.26.0", gpus = 1, cpu = 4
            memory = 32GiB, command = ["vllm", "serve"]
            args = ["lab/model-{setting}", "--max-model-len", "{setting}000",
                "--api-key", "{secret}", "--hf-token={secret}"] }}
        workload train : batch {{ image = "example.com/train:1", cpu = 1, memory = 1GiB
            files = ["train.py", "settings.json", "key.pem"], args = listed
            annotations {{ "example.com/{name}" = "{secret}" }}
            mount {{ volume = data, path = "/data" }} }}
        workload objects : manifest {{ file = "objects.yaml", namespace = "tenants" }}
        storage share : nfs {{ server = "files.example.com:/all", capacity = 1TB
            options = ["nconnect={setting}", "{name}={secret}"] }}
        volume data {{ storage = share, size = 1GB, access = read_write_many }}
        addon registry {{ chart = "zot", repository = "https://example.com/charts"
            version = "1.0.0", values {{ {name} = "{secret}", all = ["{secret}"] }} }}
        pool others {{ hosts = cpu, os {{ kernel_args = ["rd.iscsi.password={secret}"]
            files {{ "/etc/{name}.json" = "settings.json" }} }} }}
        "#
    )
}

proptest! {
    #![proptest_config(proptest_cases(8))]

    #[test]
    fn planted_credentials_appear_in_no_report(
        name in "[a-z]{3,8}_[a-z]{3,8}",
        secrets in prop::array::uniform3("[a-z][A-Za-z0-9]{11,30}"),
    ) {
        let dir = directory(&[]);
        write_project(dir.path(), &design(&name, &secrets[0], 4), &name, &secrets[0]);
        let git = "git init -q -b main && git add -A && \
            git -c user.name=t -c user.email=t@example.com commit -qm t";
        let status = std::process::Command::new("sh").args(["-c", git]).current_dir(&dir).status();
        assert!(status.unwrap().success());

        let added = "workload new : batch { image = \"example.com/a:1\", cpu = 1, memory = 1GiB
            args = [passed], env { A = passed } }";
        let edited = design(&name, &secrets[1], 8) + added;
        write_project(dir.path(), &edited, &name, &secrets[1]);
        let parameters = format!("listed = [\"{}\"]\n", secrets[2]);
        std::fs::write(dir.path().join(".git/passed.toml"), parameters).unwrap();

        let commands = [
            "diff --all --html report.html",
            "diff --markdown",
            "diff --format json",
            "rollout",
            "rollout --script",
            "review main --comment report.md --sarif report.sarif --junit report.xml",
            "review main --format json",
            "review main --format github",
        ];
        let mut reports = String::new();
        for command in commands {
            let passed = format!("--params .git/passed.toml --set passed={}", secrets[2]);
            let command = format!("{command} {passed}");
            let (_, out, errors) = aic(dir.path(), &Vec::from_iter(command.split(' ')));
            reports += &(out + &errors);
        }
        for extension in ["html", "md", "sarif", "xml"] {
            let file = dir.path().join("report").with_extension(extension);
            reports += &std::fs::read_to_string(file).expect(&reports);
        }

        for secret in &secrets {
            let leak = reports.lines().find(|line| line.contains(secret));
            assert_eq!(leak, None);
        }
        for readable in ["lab/model-8", "8000", "mlx5_8", "nconnect=8", "`train.py` changes"] {
            assert!(reports.contains(readable), "{readable}: {reports}");
        }
    }
}

#[test]
fn no_diagnostic_echoes_a_passed_string() {
    let design = format!(
        "{SITE}param count : Int = 1\nassert passed == \"none\" : \"is {{passed}}\"\n\
        assert count < 5 : \"is {{count}}\"\nassert listed == [] : \"has items\"\n"
    );
    let files = [
        ("cluster.aic", &*design),
        ("misspelled.toml", "pased = \"open-sesame\"\n"),
        ("mistyped.toml", "count = \"open-sesame\"\npassed = \"sesame\"\n"),
    ];
    let dir = directory(&files);

    for options in [
        "--set passed=open-sesame",
        "--set pased=open-sesame",
        "--set count=open-sesame",
        "--set listed=[\"open-sesame\"]",
        "--set open-sesame",
        "--params misspelled.toml",
        "--params mistyped.toml",
    ] {
        for format in ["human", "json", "sarif"] {
            let command = format!("check --format {format} {options}");
            let (code, out, errors) = aic(dir.path(), &Vec::from_iter(command.split(' ')));
            let text = out + &errors;
            assert!(code != 0 && !text.contains("sesame"), "{command}: {text}");
        }
    }

    let (_, out, errors) = aic(dir.path(), &["check", "--set", "count=77"]);
    assert!((out + &errors).contains("is 77"));
}
