//! What `aic check` predicts about the admission of a user's objects. `.ci/e2e controllers tenants`
//! compares such predictions with a real API server.

use crate::common::some;
use crate::common::*;

const JOB: &str = "apiVersion: batch/v1
kind: Job
metadata: { name: own, namespace: s01 }
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: main, image: \"docker.io/library/python:3.13\" }]
";

/// The exit status and the output of a strict check of a user's file.
fn check(design: &StringMap, text: &str) -> (i32, String) {
    let dir = directory(&[("job.yaml", text)]);
    write_files(dir.path(), design);

    // The default queue runs this job on GPU nodes, although it requests no GPU.
    let command = "check job.yaml --design cluster.aic --deny-warnings --allow AIC1303";
    let (status, out, errors) = aic(dir.path(), &Vec::from_iter(command.split(' ')));
    (status, out + &errors)
}

fn with_pod_fields(fields: &[&str]) -> String {
    let mut job = JOB.to_owned();
    for field in fields {
        job += &format!("      {field}\n");
    }
    job
}

#[test]
#[ignore = "slow"]
fn a_job_without_limits_gets_defaults() {
    let design = example("university");
    let (status, output) = check(&design, JOB);
    assert_eq!(status, 0, "{output}");
}

#[test]
fn a_refusal_gives_all_of_its_reasons() {
    let job = with_pod_fields(&[
        "priorityClassName: aic-service",
        "volumes: [{ name: data, nfs: { server: 10.12.0.11, path: /export } }]",
    ]);
    let (status, output) = check(&example("university"), &job);

    assert_eq!(status, 1, "{output}");
    assert_eq!(output.matches("AIC1629").count(), 1, "{output}");
    assert!(output.contains("priorityClassName") && output.contains("volume"), "{output}");
}

#[test]
fn a_user_can_create_only_secrets_that_grant_nothing() {
    let secret = |name: &str, kind: &str| {
        format!(
            "apiVersion: v1\nkind: Secret\ntype: {kind}\nmetadata:\n  name: {name}\n  \
            namespace: s01\n  annotations: {{ kubernetes.io/service-account.name: default }}\n\
            ---\n{JOB}"
        )
    };
    let design = example("university");

    let (status, output) = check(&design, &secret("user-token", "Opaque"));
    assert_eq!(status, 0, "{output}");

    for refused in some(
        [secret("token", "Opaque"), secret("user-token", "kubernetes.io/service-account-token")],
        6,
    ) {
        let (_, output) = check(&design, &refused);
        assert!(output.contains("AIC1629"), "{refused}\n{output}");
    }
}

#[test]
fn the_jobs_on_a_queues_page_are_admitted() {
    let bundle = bundle_of("university");
    let page = &bundle["users/s01/README.md"];
    let shell = page.split("<<'END'\n").nth(1).unwrap().split("END\n").next().unwrap();
    let shell =
        edited(shell, "  name: shell\n  labels", "  name: shell\n  namespace: s01\n  labels");

    for job in some([&shell, &bundle["users/s01/notebook-s01.yaml"]], 6) {
        let (status, output) = check(&example("university"), job);
        assert_eq!(status, 0, "{job}\n{output}");
    }
}

#[test]
fn without_users_the_policy_has_no_rules_for_jobs() {
    const POLICY: &str = "kubernetes/namespaces/admission.policy.yaml";

    assert!(bundle_of("university")[POLICY].contains("ownerReferences"));
    assert!(bundle_of("nvl72")[POLICY].contains("remove metadata.ownerReferences"));

    let files = crate::common::example("nvl72");
    let files = crate::common::with_edits(
        &files,
        &[("kubernetes =", "extras = [hardening], kubernetes =")],
    );
    let bundle = crate::common::build_bundle(&crate::common::checked(&files));
    assert!(!bundle[POLICY].contains("remove metadata.ownerReferences"));
}

#[test]
fn the_quota_for_claims_is_applied_before_the_claims() {
    let bundle = bundle_of("university");
    let quotas = documents(bundle, "kubernetes/namespaces/claims.policy.yaml");
    assert!(quotas.iter().any(|quota| quota["metadata"]["namespace"] == "s01"));

    let script = &bundle["install/install.sh"];
    let steps = ["apply kubernetes/namespaces", "apply kubernetes/storage"];
    assert!(steps.map(|step| script.find(step).unwrap()).is_sorted());
}

#[test]
fn a_new_student_needs_no_manual_review() {
    let roster = |table| with_file(&example("university"), "students.csv", table);
    let comparison = compared(&roster("id,gpus\na,1\n"), &roster("id,gpus\na,1\nb,1\n"));

    for change in &comparison.changes {
        assert_eq!(change.impact, aic::internal::compare::Impact::None, "{:?}", change.object);
    }
}

#[test]
fn the_policy_allows_the_sysctls_of_its_kubernetes() {
    for (version, is_allowed) in [("1.36", false), ("1.37", true)] {
        let design = with_edits(&example("layer"), &[("1.36", version)]);
        let policy = build_file(&checked(&design), "kubernetes/namespaces/admission.policy.yaml");
        assert_eq!(policy.contains("net.ipv4.tcp_notsent_lowat"), is_allowed, "{version}");
    }
}
