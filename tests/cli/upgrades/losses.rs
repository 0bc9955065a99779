//! Each printed edit keeps what is deployed.

use super::{CURRENT_HEADER, Project};

/// The build reports `loss` and prints `edit`. After that edit, the loss is gone.
#[track_caller]
fn assert_avoidable(project: &Project, loss: &str, edit: &str, apply: impl FnOnce()) {
    let said = project.run("build", false);
    assert!(said.contains(loss) && said.contains(edit), "{said}");

    apply();
    let (_, said) = project.attempt("build");
    assert!(!said.contains(loss) && !said.contains(edit), "{said}");
    project.upgrade("build");
}

#[test]
fn the_cni_plugin_stays() {
    let project = Project::released("cases", "cni");
    let edit = "pods { cni = cilium }";

    assert_avoidable(&project, "from cilium to calico", edit, || {
        project.edit("cluster.aic", "os = rhel_9", &format!("os = rhel_9, {edit}"));
    });
    assert!(project.read("build/install/cilium/values.yaml").contains("ipam"));
}

#[test]
fn the_cni_plugin_stays_without_a_bundle() {
    let project = Project::released("cases", "cni");
    project.remove("build");
    assert!(project.run("lock --defaults", false).contains("`pods { cni = cilium }`"));

    project.edit("cluster.aic", "os = rhel_9", "os = rhel_9, pods { cni = cilium }");
    project.run("lock --defaults", true);
    assert_eq!(project.header(), CURRENT_HEADER);
}

#[test]
fn a_pvc_stays_in_its_namespace() {
    let project = Project::released("cases", "namespace");

    assert_avoidable(&project, "apps/data no longer exists", "`namespace: apps`", || {
        project.edit("app.yaml", "namespace: default", "namespace: apps");
    });
}

#[test]
fn checkpoints_stay_in_their_directory() {
    let project = Project::released("cases", "checkpoints");
    let edit = "AIC_CHECKPOINT_DIR = \"/saved\"";

    assert_avoidable(&project, "The checkpoint directory", edit, || {
        project.edit("cluster.aic", "replicas = 2", &format!("replicas = 2\nenv = {{ {edit} }}"));
    });
}

#[test]
fn a_node_group_keeps_its_reserved_cores() {
    let project = Project::released("0.6.0", "cloud");
    let edit = "cpu { reserved_cores = 2 }";

    assert_avoidable(&project, "eksctl cannot change", edit, || {
        project.edit("cluster.aic", "hosts = cpu,", &format!("hosts = cpu, {edit},"));
    });
}

#[test]
fn some_changes_are_losses_only_in_an_upgrade() {
    let cases = [
        ("cases", "routed", "The forwarding of fabric lan changes from bridged to an EVPN overlay"),
        ("0.6.0", "eks", "billed m7i.8xlarge nodes rises from 3 to 6"),
        ("0.2.0", "starter", "namespace everyone gains create secrets"),
    ];
    for (release, name, loss) in cases {
        let said = Project::released(release, name).run("build --warn AIC1911", false);
        assert!(said.contains(loss), "{said}");
    }

    let project = Project::released("0.11.0", "cloud");
    project.upgrade("build");
    project.edit("cluster.aic", "host gpu[2]", "host gpu[3]");
    project.run("diff build", true);
}

const NEXT_RELEASE: &str = "addon network_operator { version = \"26.7.1\" }";

fn with_next_network_operator(release: &str, name: &str) -> Project {
    let project = Project::released(release, name);
    let design = project.read("cluster.aic");
    project.write("cluster.aic", &format!("{design}\n{NEXT_RELEASE}\n"));
    project
}

#[test]
fn the_network_operator_passes_through_the_printed_release() {
    assert!(Project::released("0.12.0", "training").run("build", false).contains(NEXT_RELEASE));

    let (_, said) = with_next_network_operator("0.12.0", "training").attempt("build");
    assert!(!said.contains("Release network-operator"), "{said}");
}

#[test]
fn an_older_kernel_argument_goes_before_the_operator_takes_over() {
    let project = with_next_network_operator("0.7.0", "rke2");
    project.run("lock --update kubernetes", true);
    let (_, plan) = project.attempt("rollout build");

    let steps = ["Remove the kernel argument", "SriovNetworkPoolConfig", "Upgrade Kubernetes"];
    assert!(steps.map(|step| plan.find(step).expect(step)).is_sorted(), "{plan}");
}

#[test]
fn flux_hands_over_its_objects_before_the_merge() {
    let project = with_next_network_operator("0.7.0", "rke2");

    let (_, plan) = project.attempt("rollout build");
    let suspension = plan.find("namespaces -n flux-system --field-manager=aic-owner").expect(&plan);
    assert!(plan[suspension..].contains("push the bundle"), "{plan}");
}
