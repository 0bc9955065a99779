//! The kubeadm part of the install plan. Source: kubernetes.io, "Installing kubeadm",
//! "Reconfiguring a kubeadm cluster" and "Upgrading kubeadm clusters".

use super::{AUDIT_POLICY, CONTROL_PLANE_JOIN_FILE};
use crate::generate::Compilation;
use crate::generate::lower::control_plane::{Files, etcd};
use crate::generate::lower::provision::InstallPlan;
use crate::generate::lower::provision::Role::{First, Server, Worker};
use crate::generate::lower::provision::{
    ALL, Builder, Disruption, Download, JOINING, Phase, SERVERS, Step, UPGRADE_RUNTIME,
};
use crate::generate::lower::{Artifacts, hosts};
use crate::language::design::effects;
use crate::language::design::{Design, Family, GpuVendor, Kept, Pool, PoolRole};

const KUBELET: &str = "/etc/kubernetes/aic/patches/kubeletconfiguration0+merge.yaml";
const KUBECTL: &str = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
const IS_JOINED: &str = "test -e /etc/kubernetes/kubelet.conf && ! test -e /var/lib/aic/joining";

pub(super) fn plan(c: &Compilation, artifacts: &mut Artifacts) -> InstallPlan {
    let release = c.design.kubernetes_release();
    let (containerd, runc) = (c.design.containerd_version(), c.design.runc_version());
    let mut builder = Builder::new(c, &["containerd"], artifacts);
    let plan = &mut builder.plan;
    plan.release.clone_from(&release);
    plan.kubeconfig = "/etc/kubernetes/admin.conf".into();
    plan.kubectl = KUBECTL.into();
    plan.joined = IS_JOINED.into();
    plan.running_release = "aic-kubeadm running-release || kubelet --version".into();

    files(&mut builder);
    let run = format!("aic-kubeadm binaries {release} kubeadm kubelet kubectl");
    builder.step(Step::new(effects::KUBERNETES, "binaries", "Install Kubernetes", run).checked());
    builder.pool_step(|pool| Some(services(&c.design, pool)));
    // Flatcar's image has its own containerd.
    if builder.plan.has_playbooks {
        builder.step(upgrade_runtime(containerd, runc));
    }
    builder.pool_step(|pool| toolkit_config(&c.design, pool));
    builder.control_plane("var-lib-etcd.mount");

    reconfigure(&mut builder);
    builder.certificates("aic-kubeadm certificates 90", SERVERS);
    builder.backup(|command| format!("aic-kubeadm {command}"));
    join(&mut builder);
    upgrade(&mut builder, &release);
    builder.step(
        Step::new(effects::RESET, "reset", "Run kubeadm reset", "aic-kubeadm reset")
            .during(Phase::Reset),
    );

    for download in downloads(&release, containerd, runc) {
        builder.download(download);
    }
    let software = format!(
        "kubeadm, kubelet and kubectl {release}, containerd {containerd} and runc {runc}, unless \
        they are preinstalled"
    );
    builder.finish(&software, "/var/lib/containerd")
}

fn services(design: &Design, pool: &Pool) -> Step {
    // The guide asks this only of RHEL. Elsewhere, the owner has turned SELinux on.
    let relaxes_selinux =
        design.os_of(pool).family() == Family::Rhel && !design.keeps(pool, Kept::Selinux);
    let option = if relaxes_selinux { "" } else { " --keep-selinux" };
    let (containerd, runc) = (design.containerd_version(), design.runc_version());
    let run = format!("aic-kubeadm services {containerd} {runc}{option}");
    let step = Step::new(effects::KUBERNETES, "services", "Set up containerd and the kubelet", run);

    if relaxes_selinux {
        return step.also(effects::SELINUX_PERMISSIVE).checked();
    }
    step.checked()
}

/// Preflight and `aic diff` read the releases from the command.
fn upgrade_runtime(containerd: &str, runc: &str) -> Step {
    let title = "Upgrade the containerd and runc of an earlier bundle";
    let run = format!("aic-kubeadm {UPGRADE_RUNTIME} {containerd} {runc}");
    Step::new(effects::KUBERNETES, UPGRADE_RUNTIME, title, run)
        .checked()
        .disrupts(Disruption::Drain)
}

/// Preflight looks for a step of this name.
fn toolkit_config(design: &Design, pool: &Pool) -> Option<Step> {
    let has_nvidia = pool.gpu.is_some() && design.gpu_vendor(pool) == Some(GpuVendor::Nvidia);
    let title = "Check containerd's file for NVIDIA's toolkit";
    let step =
        Step::new(effects::KUBERNETES, "toolkit-config", title, "aic-kubeadm toolkit-config");
    (has_nvidia && design.toolkit_reads_file()).then(|| step.checked())
}

/// The locations that aic-kubeadm.sh downloads from.
fn downloads(release: &str, containerd: &str, runc: &str) -> [Download; 3] {
    [
        Download {
            program: "kubeadm",
            variable: "AIC_KUBERNETES_URL",
            url: "https://dl.k8s.io/release".into(),
            path: format!("/{release}/bin/linux/ARCH/kubeadm"),
        },
        Download {
            program: "containerd",
            variable: "AIC_CONTAINERD_URL",
            url: "https://github.com/containerd/containerd/releases/download".into(),
            path: format!("/v{containerd}/containerd-static-{containerd}-linux-ARCH.tar.gz"),
        },
        Download {
            program: "runc",
            variable: "AIC_RUNC_URL",
            url: "https://github.com/opencontainers/runc/releases/download".into(),
            path: format!("/v{runc}/runc.ARCH"),
        },
    ]
}

fn files(builder: &mut Builder) {
    builder.script("aic-kubeadm", include_str!("../../provision/scripts/aic-kubeadm.sh"));
    builder.pool_file(effects::KUBERNETES, "kubelet.yaml", KUBELET, ALL, "kubelet");

    let join = "/etc/kubernetes/aic/join.yaml";
    for pool in &builder.c.design.pools {
        let role = if pool.role == PoolRole::ControlPlane { Server } else { Worker };
        builder.file(
            &[effects::KUBERNETES],
            &format!("hosts/{}/kubeadm.yaml", pool.name),
            join,
            &[role],
            "",
        );
    }
    builder.pool_file(effects::KUBERNETES, CONTROL_PLANE_JOIN_FILE, join, &[Server], "");

    for (name, path, step) in [
        ("kubeadm.yaml", "/etc/kubernetes/aic/init.yaml", "control-plane"),
        ("audit-policy.yaml", AUDIT_POLICY, "control-plane"),
        ("encryption.yaml", "/etc/kubernetes/aic/encryption.template", "encryption"),
    ] {
        builder.file(&[effects::KUBERNETES], &format!("control-plane/{name}"), path, SERVERS, step);
    }

    builder.vip_files(
        crate::language::design::Vip::KubeVip,
        "/etc/kubernetes/aic/kube-vip.yaml",
        "kube-vip",
    );
    builder.file(
        &[effects::KUBERNETES],
        "control-plane/discovery.sh",
        "/etc/kubernetes/aic/discovery.sh",
        SERVERS,
        "",
    );
}

/// The steps that apply changed files to a joined host.
fn reconfigure(builder: &mut Builder) {
    let generate = "aic-kubeadm encryption-key";
    let step = Step::new(
        effects::KUBERNETES,
        "encryption",
        "Generate the encryption key for Secrets",
        generate,
    );
    builder.activation(step.on(&[First]));
    let step =
        Step::new(effects::KUBERNETES, "encryption", "Copy the encryption key for Secrets", "true");
    builder.activation(step.on(&[Server]).credentials("aic-kubeadm credentials key").if_joined());
    let restart = "systemctl daemon-reload && systemctl restart containerd";
    builder.activation(Step::new(effects::KUBERNETES, "runtime", "Restart containerd", restart));
    if !builder.c.design.cluster.registry_logins.is_empty() {
        let title = "Check that containerd reads the registry logins";
        builder
            .step(Step::new(effects::REGISTRIES, "logins", title, "aic-kubeadm logins").checked());
    }
    let c = builder.c;
    builder.pool_step(|pool| {
        hosts::nvidia_handler(c, pool)?;
        let title = "Check that containerd has the handler `nvidia`";
        Some(Step::new(effects::NVIDIA_HANDLER, "handler", title, "aic-kubeadm handler").checked())
    });

    let upload = "kubeadm init phase upload-config kubeadm --config /etc/kubernetes/aic/init.yaml";
    // Each host uploads the configuration, because --limit can leave out the first host.
    let run = format!("{upload} && aic-kubeadm control-plane");
    let step = Step::new(effects::KUBERNETES, "control-plane", "Restart the control plane", run);
    builder.activation(step.on(SERVERS).if_joined().ready(format!("{KUBECTL} get --raw /readyz")));
    let step = Step::new(effects::VIP, "kube-vip", "Update kube-vip", "aic-kubeadm kube-vip");
    builder.activation(step.on(SERVERS).if_joined());
    builder.resource_managers(KUBELET);
    builder.step(
        Step::new(effects::KUBERNETES, "kubelet", "Restart the kubelet", "aic-kubeadm kubelet")
            .if_joined(),
    );
}

fn join(builder: &mut Builder) {
    let step = |title: &str, run: String| {
        Step::new(effects::KUBERNETES, "join", title, run).during(Phase::Join).unless(IS_JOINED)
    };
    let init = format!("aic-kubeadm init {}", builder.plan.endpoint);
    builder.step(step("Run kubeadm init", init).also(effects::METRICS_PORTS).on(&[First]));
    for (role, name) in [(Server, "server"), (Worker, "worker")] {
        let join = step("Run kubeadm join", "aic-kubeadm join".into());
        builder.step(join.on(&[role]).credentials(format!("aic-kubeadm credentials {name}")));
    }
}

fn upgrade(builder: &mut Builder, release: &str) {
    let step = |title: &str, run: String| {
        let is_upgraded = format!("aic-kubeadm --check upgrade {release}");
        Step::new(effects::UPGRADE, "upgrade", title, run)
            .during(Phase::Upgrade)
            .unless(is_upgraded)
    };
    // The user backs up an external etcd cluster.
    if !Files::of(builder.c).is_some_and(|files| etcd::is_external(&files)) {
        let run = format!("aic-kubeadm snapshot {release}");
        builder.step(step("Save an etcd snapshot in /var/backups", run).on(&[First]));
    }
    for (roles, command) in [(&[First][..], "apply"), (JOINING, "node")] {
        let run = format!("aic-kubeadm upgrade {release} {command}");
        builder.step(step(&format!("Run kubeadm upgrade {command}"), run).on(roles));
    }
    let kubelet = step("Upgrade the kubelet", format!("aic-kubeadm upgrade-kubelet {release}"));
    builder.step(kubelet.checked().disrupts(Disruption::Drain));
}
