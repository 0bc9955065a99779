//! What a design states holds, or a diagnostic says that it does not.

use crate::common::{
    StringMap, build_bundle, checked_fully, documents, project, reported, with_file,
};

const EXISTING: &str = "existing = [kubernetes, gpu_operator, namespaces, ingress], extras = []";
const TENANT: &str = r#"namespaces = ["team"], existing = [gpu_operator, prometheus]"#;

fn site(cluster: &str, rest: &str) -> StringMap {
    project(&format!(
        r#"use std
        cluster lab {{ kubernetes = "1.36", {cluster} }}
        host node[2] : server_2u {{ gpu = l40s, gpus = 2, zone = ["a", "b"][index] }}
        pool gpus {{ hosts = node, selector = {{ "example.com/group" = "gpus" }} }}
        {rest}"#
    ))
}

fn owned(cluster: &str, hosts: usize, rest: &str) -> StringMap {
    project(&format!(
        r#"use std
        cluster lab {{ kubernetes = "1.36", {cluster} }}
        host head : server_1u
        host node[{hosts}] : server_2u {{ gpu = l40s, gpus = 2 }}
        fabric lan : ethernet {{ attach = all, existing = true }}
        network lan {{ cidr = 10.10.0.0/20, gateway = 10.10.0.1 }}
        control_plane {{ hosts = head }}
        pool gpus {{ hosts = node, taint = false }}
        {rest}"#
    ))
}

fn server(image: &str, rest: &str) -> StringMap {
    let declarations = format!(
        r#"gateway web {{ controller = nginx, certificate : existing }}
        workload chat : inference {{
          model = "Qwen/Qwen2.5-7B-Instruct", image = "{image}", context = 8192
          secret {{ name = "key", env {{ VLLM_API_KEY = "key" }} }}
          port http {{ number = 8000, expose = web, host = "a.test", auth = own, timeout = 10min }}
        }}
        {rest}"#
    );
    site(EXISTING, &declarations)
}

fn messages(files: &StringMap) -> String {
    reported(&checked_fully(files)).join("\n")
}

fn text(files: &StringMap, prefix: &str) -> String {
    let mut bundle = build_bundle(&checked_fully(files));
    bundle.retain(|path, _| path.starts_with(prefix));
    bundle.into_values().collect()
}

#[track_caller]
fn assert_has(text: &str, present: &[&str], absent: &[&str]) {
    present.iter().for_each(|part| assert!(text.contains(part), "no {part} in:\n{text}"));
    absent.iter().for_each(|part| assert!(!text.contains(part), "{part} in:\n{text}"));
}

#[test]
fn an_old_or_unknown_server_gets_the_safe_behavior() {
    for image in ["docker.io/vllm/vllm-openai:v0.11.0", "example.com/server:1"] {
        let files = server(image, "");
        let kept = [
            "terminationGracePeriodSeconds: 610",
            "vllm:num_requests_running",
            "aic-weights",
            "ephemeral-storage",
        ];
        assert_has(&text(&files, "kubernetes/"), &kept, &["path: /inference"]);
        assert_has(&messages(&files), &[], &["AIC1424"]);
    }

    let newer = text(&server("docker.io/vllm/vllm-openai:v0.33.0", ""), "kubernetes/");
    assert_has(&newer, &["path: /inference", "--shutdown-timeout=600"], &["num_requests_running"]);
}

#[test]
fn a_manifest_is_reported_only_if_it_opens_the_port() {
    let with_rule = |rule: &str| {
        let files =
            server("app:1", r#"workload more : manifest { file = "a.yaml", namespace = "chat" }"#);
        let policy = format!(
            "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {{name: more}}\n\
            spec: {{podSelector: {{}}, ingress: [{rule}]}}\n"
        );
        messages(&with_file(&files, "a.yaml", policy))
    };
    assert_has(&with_rule("{}"), &["let every pod connect"], &[]);
    assert_has(&with_rule("{ports: [{port: 9090}]}"), &[], &["AIC1424"]);
}

#[test]
fn a_quota_covers_an_existing_namespace_whose_members_get_a_role() {
    let cluster = EXISTING.replace("extras = []", "extras = [users]");
    let queue = "queue team { gpus = 1 }";
    let kueue = site(&cluster, queue);
    assert_has(&text(&kueue, "kubernetes/scheduling/queues"), &["name: default"], &[]);
    assert_has(&text(&kueue, "install/kueue/"), &["manageJobsWithoutQueueName: false"], &[]);

    let volcano = site(&format!("{cluster}, scheduler = volcano"), queue);
    assert_has(&text(&volcano, "kubernetes/policy/"), &["requests.nvidia.com/gpu"], &[]);
}

#[test]
fn members_get_a_security_level() {
    let queue = r#"@allow(unkept-groups, "the provider has no group `team`")
        queue team { gpus = 1, groups = ["students"] }"#;
    let files = site("existing = [kubernetes, gpu_operator], extras = []", queue);
    assert_has(&text(&files, "kubernetes/namespaces/team"), &["enforce: baseline"], &[]);
    assert_has(&messages(&site(EXISTING, queue)), &["AIC1416"], &[]);
}

#[test]
fn a_tenant_writes_only_to_its_namespaces() {
    let chat =
        r#"workload chat : inference { model = "Qwen/Qwen2.5-7B-Instruct", context = 8192 }"#;
    let monitored = format!("{TENANT}, observability {{}}");
    let bundle = build_bundle(&checked_fully(&site(&monitored, chat)));
    let mut kinds = Vec::new();
    for path in bundle.keys().filter(|path| {
        path.starts_with("kubernetes/")
            && path.ends_with(".yaml")
            && !path.ends_with("kustomization.yaml")
    }) {
        for object in documents(&bundle, path) {
            assert_eq!(object["metadata"]["namespace"], "team", "{path}");
            kinds.push(object["kind"].clone());
        }
    }
    assert!(kinds.contains(&"PodMonitor".into()));

    assert_has(
        &messages(&site(TENANT, "queue team { gpus = 1 }")),
        &["the cluster-wide queue `team`"],
        &[],
    );
    assert_eq!(text(&site(EXISTING, ""), "kubernetes/nodes/"), "");
}

#[test]
fn defaults_follow_the_stated_values() {
    let metrics = owned(
        "observability { retention = 90d }",
        2,
        "storage disk : local_path { metrics = true }",
    );
    assert_has(
        &text(&metrics, "install/kube-prometheus-stack/"),
        &["storage: 40Gi", "retentionSize: 36GB"],
        &[],
    );

    let clients = |range| {
        messages(&owned("distribution = k3s", 2, &format!("gateway web {{ from = {range} }}")))
    };
    assert_has(&clients("10.42.0.0/16"), &["the default CIDR of the pods"], &[]);
    assert_has(&clients("10.43.7.0/24"), &["the default CIDR of the services"], &[]);
    assert_has(&clients("10.0.0.0/8"), &[], &["AIC0601"]);

    let kai = owned("scheduler = kai, extras = []", 120, "queue team { gpus = 8 }");
    assert_has(&text(&kai, "install/kai-scheduler/"), &["podgroupcontroller", "memory: 2Gi"], &[]);
}

#[test]
fn overrides_are_small() {
    let kueue = |prefix: &str| {
        let rest = format!(
            r#"queue team {{ gpus = 1 }}
            addon kueue {{ values {{ managerConfig {{ controllerManagerConfigYaml {{
              resources {{ excludeResourcePrefixes = ["{prefix}"] }}
              waitForPodsReady {{ requeuingStrategy {{ backoffLimitCount = null }} }}
            }} }} }} }}"#
        );
        site(EXISTING, &rest)
    };
    assert_has(
        &text(&kueue("cpu"), "install/kueue/"),
        &["ConfigYaml: |", "- cpu", "backoffBaseSeconds"],
        &["backoffLimitCount"],
    );
    assert_has(&messages(&kueue("cpu")), &[], &["AIC1411", "AIC1424"]);
    assert_has(&messages(&kueue("nvidia.com")), &["ignores `nvidia.com/gpu`"], &[]);

    let vast = r#"storage fast : vast { server = "nas.example.com:/k8s", capacity = 100TB }
        addon vast_csi { values { storageClasses { fast { vipPool = "a", vipPoolFQDN = null } } } }
        workload claims : manifest { file = "claim.yaml" }"#;
    let claim = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: results}\nspec: \
        {storageClassName: fast, accessModes: [ReadWriteMany], \
        resources: {requests: {storage: 1Ti}}}\n";
    let files = with_file(&owned("extras = []", 2, vast), "claim.yaml", claim);
    assert_has(&messages(&files), &[], &["AIC1604"]);
    assert_has(&text(&files, "install/vast-csi/"), &["vipPool: a"], &["vipPoolFQDN"]);
}

#[test]
fn the_readme_says_what_a_quota_refuses_in_an_existing_namespace() {
    let with_roles = EXISTING.replace("extras = []", "extras = [users]");
    for (cluster, is_said) in
        [(&*with_roles, true), (EXISTING, false), ("existing = [kubernetes]", false)]
    {
        let bundle = build_bundle(&checked_fully(&site(cluster, "queue team { gpus = 2 }")));
        let page = bundle.get("users/README.md").unwrap_or(&bundle["install/README.md"]);
        assert_eq!(page.contains("without a queue are refused"), is_said);
    }
}
