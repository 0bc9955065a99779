//! Autoscalers, their metrics, and the changes of add-ons that need more than an apply.

use aic::internal::compare::Impact;
use serde_json::{Value, json};

use crate::common::*;

const REQUESTS: &str = "autoscale { min = 6, max = 12, metric = requests, target = 10 }";
const HTTP: &str = "port http { number = 8000 }";
const KEDA: &str = "autoscaling { controller = keda }";

/// A cluster with more `settings`, whose server `llm` has more `fields`.
fn design(settings: &str, fields: &[&str]) -> StringMap {
    project(&format!(
        r#"use std
        cluster lab {{ kubernetes = "1.34", dns = 10.10.0.1
            {settings}
        }}
        host cp[3] : server_1u
        host node[2] : server_4u {{ gpu = l40s, gpus = 8 }}
        fabric lan : ethernet {{ attach = all, existing = true }}
        network lan {{ cidr = 10.10.0.0/24 }}
        control_plane {{ hosts = cp, endpoint = 10.10.0.100 }}
        pool gpus {{ hosts = node }}
        workload llm : inference {{
            image = "registry.example.com/serve:1", gpus = 1, cpu = 2, memory = 8GiB, replicas = 8
            {}
        }}"#,
        fields.join("\n")
    ))
}

fn built(design: &StringMap) -> StringMap {
    build_bundle(&checked(design))
}

fn of_kind(bundle: &StringMap, file: &str, kind: &str) -> Vec<Value> {
    let mut all = documents(bundle, &format!("kubernetes/{file}.yaml"));
    all.retain(|object| object["kind"] == kind);
    all
}

fn assert_order<const N: usize>(script: &str, steps: [&str; N]) {
    assert!(steps.map(|step| script.find(step).expect(script)).is_sorted(), "{script}");
}

#[test]
fn several_metrics_share_one_autoscaler() {
    let fields =
        [HTTP, REQUESTS, "autoscale { min = 1, max = 14, metric = queue_depth, target = 5 }"];
    let file = "workloads/llm/deployment";

    let scalers = of_kind(&built(&design("", &fields)), file, "HorizontalPodAutoscaler");
    let [scaler] = &scalers[..] else { panic!("{scalers:?}") };
    let spec = &scaler["spec"];
    assert_eq!(
        json!([spec["minReplicas"], spec["maxReplicas"], items(&spec["metrics"]).len()]),
        json!([6, 14, 2])
    );

    let scalers = of_kind(&built(&design(KEDA, &fields)), file, "ScaledObject");
    let triggers = items(&scalers[0]["spec"]["triggers"]);
    assert_eq!((scalers.len(), triggers.len()), (1, 2));
    assert!(triggers.iter().all(|trigger| trigger["metadata"]["ignoreNullValues"] == "false"));
}

#[test]
fn the_monitor_selects_a_port_that_the_pods_declare() {
    let cases =
        [(vec![], 8000), (vec![HTTP], 8000), (vec![HTTP, "port metrics { number = 8002 }"], 8002)];
    for (mut fields, expected) in cases {
        fields.push(REQUESTS);
        let bundle = built(&design("", &fields));

        let monitor = of_kind(&bundle, "observability/podmonitors", "PodMonitor").pop().unwrap();
        let endpoint = &monitor["spec"]["podMetricsEndpoints"][0];
        let server = &of_kind(&bundle, "workloads/llm/deployment", "Deployment")[0];
        let mut ports = items(&server["spec"]["template"]["spec"]["containers"][0]["ports"]).iter();

        let selected = ports.find(|port| {
            port["name"] == endpoint["port"] || port["containerPort"] == endpoint["portNumber"]
        });
        assert_eq!(selected.unwrap()["containerPort"], expected);
        let policy = &bundle["kubernetes/policy/llm.yaml"];
        let name = endpoint["port"].as_str().map_or(expected.to_string(), str::to_owned);
        assert!(policy.contains(&format!("port: {name}")), "{policy}");
    }
}

#[test]
fn keda_knows_the_clusters_domain() {
    let settings = format!("domain = \"k8s.example.com\", {KEDA}");
    let values =
        documents(&built(&design(&settings, &[HTTP, REQUESTS])), "install/keda/values.yaml");
    assert_eq!(values[0]["clusterDomain"], "k8s.example.com");
}

#[test]
fn the_replicas_pass_before_anything_is_applied() {
    let [fixed, scaled] = [design("", &[HTTP]), design("", &[HTTP, REQUESTS])];
    for (old, new) in [(&fixed, &scaled), (&scaled, &fixed)] {
        assert_order(
            &commands(&compared(old, new)),
            ["sh install/replicas.sh", "apply kubernetes/workloads/llm"],
        );
    }
    assert_order(
        &built(&scaled)["install/install.sh"],
        ["sh replicas.sh", "owned.sh apply kubernetes/workloads"],
    );

    let more = with_edits(&scaled, &[("max = 12", "max = 14")]);
    assert!(!commands(&compared(&scaled, &more)).contains("replicas.sh"));
}

#[test]
fn with_gitops_the_review_warns_of_a_push_without_the_hand_over() {
    let comparison =
        compared(&design("gitops = flux", &[HTTP]), &design("gitops = flux", &[HTTP, REQUESTS]));

    let change = comparison.changes.iter().find(|change| change.impact != Impact::None).unwrap();
    assert!(change.why.unwrap().contains("all pods but one"));
    assert_order(&commands(&comparison), ["sh install/replicas.sh", "push the bundle"]);
}

#[test]
fn the_old_metrics_provider_goes_before_the_new_one_comes() {
    let [hpa, keda] = ["", KEDA].map(|settings| design(settings, &[HTTP, REQUESTS]));
    for (old, new, release) in [(&hpa, &keda, "prometheus-adapter"), (&keda, &hpa, "keda")] {
        let uninstall = format!("/{release}\n");
        assert_order(&commands(&compared(old, new)), ["replicas.sh", &uninstall, "install.sh"]);
    }
}

#[test]
fn a_new_encapsulation_reaches_calicos_pool() {
    let old = design("pods { cni = calico }", &[]);
    assert!(built(&old)["install/install.sh"].contains("${force:+--force-conflicts}"));

    let new = design("pods { cni = calico, encapsulation = none }", &[]);
    let steps =
        ["install.sh", "daemonset/calico-node", "default-ipv4-ippool", "\"vxlanMode\":null"];
    assert_order(&commands(&compared(&old, &new)), steps);
}

#[test]
fn a_new_authority_reissues_the_certificate() {
    let port =
        r#"port http { number = 8000, expose = public, host = "a.example.com", auth = own }"#;
    let with_certificate = |certificate: &str| {
        let mut files = design("", &[port]);
        let gateway =
            format!("\ngateway public {{ addresses = 10.10.0.200, certificate : {certificate} }}");
        files.get_mut("cluster.aic").unwrap().push_str(&gateway);
        files
    };
    let [private_ca, acme, contact] =
        ["ca { secret = \"house\" }", "acme", "acme { email = \"a@example.com\" }"]
            .map(with_certificate);

    assert_order(
        &commands(&compared(&private_ca, &acme)),
        ["install.sh", "ManuallyTriggered", "-z \"$issuing\""],
    );
    assert!(!commands(&compared(&acme, &contact)).contains("ManuallyTriggered"));
}

#[test]
fn a_pool_can_have_the_name_of_a_rule_group() {
    let design = with_edits(
        &design("", &[]),
        &[("pool gpus {", &format!("{METRICS}\nqueue q {{ gpus = 4 }}\npool queues {{"))],
    );
    let rules = of_kind(&built(&design), "observability/rules", "PrometheusRule");

    let names =
        Vec::from_iter(items(&rules[0]["spec"]["groups"]).iter().map(|group| &group["name"]));
    assert_eq!(json!(names), json!(["pool queues", "queues", "control-plane", "recovery"]));
}

#[test]
fn replacing_replicas_with_autoscale_restarts_nothing() {
    // The limit of replicas per host follows the largest count, so that stays the same.
    let scaled = with_edits(
        &design("", &[HTTP, REQUESTS]),
        &[(", replicas = 8", ""), ("max = 12", "max = 8")],
    );
    for change in &compared(&design("", &[HTTP]), &scaled).changes {
        assert_eq!(change.impact, Impact::None, "{:?}: {:?}", change.object, change.why);
    }
    assert!(
        built(&scaled)["kubernetes/workloads/llm/deployment.yaml"].contains("PodDisruptionBudget")
    );
}

#[test]
fn only_a_server_without_replicas_may_lack_its_metric() {
    let allowed = "@allow(AIC1013, \"a schedule starts it\")\nworkload llm";
    let edits = [("min = 6", "min = 0"), ("workload llm", allowed)];
    let bundle = built(&with_edits(&design(KEDA, &[HTTP, REQUESTS]), &edits));

    let scalers = of_kind(&bundle, "workloads/llm/deployment", "ScaledObject");
    let metadata = &scalers[0]["spec"]["triggers"][0]["metadata"];
    assert_eq!(metadata["ignoreNullValues"], "false");
    assert!(metadata["query"].as_str().unwrap().ends_with("deployment=\"llm\"}) == 0"));
}
