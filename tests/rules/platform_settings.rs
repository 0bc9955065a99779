//! Settings of distributions, operators and launchers.

use crate::common::{build_bundle, checked, documents, example, project, reported, with_edits};

fn messages(name: &str, edit: (&str, &str)) -> String {
    reported(&checked(&with_edits(&example(name), &[edit]))).join("\n")
}

#[test]
fn rke2_cannot_turn_off_encryption() {
    let with = |value| {
        messages("rke2", ("= rke2", &format!("= rke2, security {{ encryption = {value} }}")))
    };
    assert!(with(false).contains("RKE2 always encrypts"), "{}", with(false));
    assert_eq!(with(true), "");
}

#[test]
fn mpi_ranks_need_the_names_of_their_variables() {
    let with = |rest: &str| {
        let job = format!("nodes = 4, form = mpijob, secret {{ name = \"hub\"{rest} }}");
        messages("training", ("nodes = 4", &job))
    };
    assert!(with("").contains("MPI ranks"), "{}", with(""));
    assert!(!with(", env { TOKEN = \"token\" }").contains("MPI ranks"));
}

#[test]
fn the_gpu_operator_gets_the_published_memory_for_300_nodes() {
    let limit = |hosts: &str| {
        let design = format!(
            "use std\ncluster lab {{ kubernetes = \"1.35\", pods {{ cidr = 10.128.0.0/12 }} }}\n\
            host head : control_plane_1u\nhost gpu[{hosts}] : l40s_2u\n\
            control_plane {{ hosts = head }}\npool gpus {{ hosts = gpu }}"
        );
        let values = documents(
            &build_bundle(&checked(&project(&design))),
            "install/gpu-operator/values.yaml",
        );
        values[0]["operator"]["resources"]["limits"]["memory"].clone()
    };

    assert_eq!(limit("300"), "1400Mi");
    assert!(limit("30").is_null());
}

#[test]
fn the_gateway_crds_have_one_owner() {
    for (distribution, version, controller, is_disabled) in [
        ("rke2", "1.37", "agentgateway", true),
        ("k3s", "1.37", "cilium", true),
        ("k3s", "1.37", "agentgateway", false),
        ("rke2", "1.36", "agentgateway", false),
    ] {
        let bundle = build_bundle(&checked(&project(&format!(
            r#"use std
            cluster lab {{ kubernetes = "{version}", distribution = {distribution}
                pods {{ cni = cilium }} }}
            host node[3] : server_1u
            fabric lan : ethernet {{ attach = all, existing = true }}
            network lan {{ cidr = 10.10.0.0/24 }}
            control_plane {{ hosts = node[0] }}
            pool apps {{ hosts = node[1..3] }}
            gateway public {{ addresses = 10.10.0.200, controller = {controller} }}"#
        ))));

        let disables = bundle.values().any(|text| text.contains("gateway-api-crd\n"));
        assert_eq!(disables, is_disabled, "{distribution} {version} {controller}");
    }
}

#[test]
fn a_version_suffix_names_a_prerelease() {
    let with = |version| messages("chat", ("\"1.36\"", version));
    assert!(with("\"1.36.4-x\"").contains("is not a release"));
    assert_eq!(with("\"1.36.0-rc.1\""), "");
}
