//! The k3s and RKE2 part of the install plan. Source: docs.k3s.io and docs.rke2.io, "Manual
//! Upgrades" and "Backup and Restore".

use super::Rancher;
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::control_plane::{Files, etcd};
use crate::generate::lower::provision::InstallPlan;
use crate::generate::lower::provision::Role::{First, Server, Worker};
use crate::generate::lower::provision::{
    ALL, Builder, Disruption, Download, JOINING, Phase, Role, SERVERS, Step,
};
use crate::language::design::effects;

/// The hosts that run the server and the agent.
const KINDS: [(&[Role], &str); 2] = [(SERVERS, "server"), (&[Worker], "agent")];

impl Rancher {
    pub(super) fn install_plan(&self, c: &Compilation, artifacts: &mut Artifacts) -> InstallPlan {
        let (name, release) = (self.name, self.release(c));
        let mut builder = Builder::new(c, &self.units, artifacts);
        let plan = &mut builder.plan;
        plan.release.clone_from(&release);
        plan.kubeconfig = self.etc(&format!("{name}.yaml"));
        let kubectl = if name == "k3s" { "k3s kubectl".into() } else { self.lib("bin/kubectl") };
        plan.kubectl = format!("{kubectl} --kubeconfig {}", plan.kubeconfig);
        let agent_kubeconfig = self.lib("agent/kubelet.kubeconfig");
        plan.joined = format!("test -e {agent_kubeconfig} && ! test -e /var/lib/aic/joining");
        plan.running_release = format!("aic-rancher running-release {name} || {name} --version");
        self.plan_files(&mut builder);
        for (roles, kind) in KINDS {
            let run =
                format!("aic-rancher install {name} {kind} {release} {}", self.script_arguments());
            builder.step(
                Step::new(effects::KUBERNETES, "install", format!("Install {name}"), run)
                    .also(effects::RANCHER_SCRIPT)
                    .checked()
                    .on(roles),
            );
        }
        builder.control_plane(&format!("var-lib-rancher-{name}-server-db.mount"));
        builder.resource_managers(&self.kubelet_path());
        let is_ready = format!("{} get --raw /readyz", builder.plan.kubectl);
        for (roles, kind) in KINDS {
            let run = format!("aic-rancher restart {name} {kind}");
            let step = Step::new(effects::KUBERNETES, "kubelet", format!("Restart {name}"), run)
                .on(roles)
                .if_joined();
            builder.step(if kind == "server" { step.ready(&is_ready) } else { step });
        }
        builder.package("openssl");
        builder.certificates(&format!("aic-rancher certificates {name}"), ALL);
        builder.backup(|command| format!("aic-rancher {command} {name} server"));
        self.plan_join(&mut builder, &is_ready);
        self.plan_upgrade(&mut builder, &is_ready);
        for (roles, kind) in KINDS {
            let run = format!("aic-rancher reset {name} {kind}");
            let step = Step::new(
                effects::RESET,
                "reset",
                format!("Stop {name} and delete its state"),
                run,
            );
            builder.step(step.during(Phase::Reset).on(roles));
        }
        let variable = "AIC_INSTALL_SCRIPT_URL";
        builder.download(Download {
            program: name,
            variable,
            url: self.script_url(),
            path: String::new(),
        });
        let software = format!("{name} {release}, unless it is preinstalled");
        builder.finish(&software, &self.lib("agent"))
    }

    fn plan_files(&self, builder: &mut Builder) {
        builder.script("aic-rancher", include_str!("../../provision/scripts/aic-rancher.sh"));
        builder.pool_file(
            effects::KUBERNETES,
            "kubelet.yaml",
            &self.kubelet_path(),
            ALL,
            "kubelet",
        );
        builder.pool_file(
            effects::KUBERNETES,
            "config.yaml",
            &self.etc("config.yaml.d/50-pool.yaml"),
            ALL,
            "kubelet",
        );
        for ((roles, _), unit) in KINDS.into_iter().zip(self.units) {
            let path = format!("/etc/systemd/system/{unit}.service.d/92-aic-flannel.conf");
            builder.pool_file(effects::KUBERNETES, "flannel.conf", &path, roles, "kubelet");
        }

        let mut file = |name: &str, path: String, roles: &[Role], step: &str| {
            let effect =
                if name == "registries.yaml" { effects::REGISTRIES } else { effects::KUBERNETES };
            builder.file(&[effect], &format!("control-plane/{name}"), &path, roles, step);
        };
        for name in ["config.yaml", "pod-security.yaml", "audit-policy.yaml"] {
            file(name, self.etc(name), SERVERS, "kubelet");
        }
        file("registries.yaml", self.etc("registries.yaml"), ALL, "kubelet");
        file("first.yaml", self.etc("config.yaml.d/10-first.yaml"), &[First], "");
        file("join.yaml", self.etc("config.yaml.d/10-join.yaml"), JOINING, "kubelet");
        file("pod-network.yaml", self.lib("server/manifests/aic-pod-network.yaml"), SERVERS, "");
        builder.vip_files(
            crate::language::design::Vip::KubeVip,
            &self.lib("agent/pod-manifests/kube-vip.yaml"),
            "",
        );
        // One service runs both containerd and the kubelet.
        let drop_ins = builder.plan.files.iter_mut().filter(|file| file.step == "runtime");
        drop_ins.for_each(|file| file.step = "kubelet".into());
    }

    fn plan_join(&self, builder: &mut Builder, is_ready: &str) {
        let (name, is_joined) = (self.name, builder.plan.joined.clone());
        let step = |title: &str, run: String| {
            Step::new(effects::KUBERNETES, "join", title, run)
                .during(Phase::Join)
                .unless(&is_joined)
        };
        let init = format!("aic-rancher init {name} server {}", builder.plan.endpoint);
        builder.step(
            step("Create the cluster", init)
                .also(effects::METRICS_PORTS)
                .on(&[First])
                .ready(is_ready),
        );
        let join = |kind: &str| step("Join the cluster", format!("aic-rancher join {name} {kind}"));
        let token = format!("aic-host pack {}", self.etc("token"));
        builder.step(join("server").on(&[Server]).credentials(token).ready(is_ready));
        let token = format!("aic-rancher agent-token {name} server");
        builder.step(join("agent").on(&[Worker]).credentials(token));
    }

    fn plan_upgrade(&self, builder: &mut Builder, is_ready: &str) {
        let (name, release) = (self.name, builder.plan.release.clone());
        // The user backs up an external etcd cluster.
        if !Files::of(builder.c).is_some_and(|files| etcd::is_external(&files)) {
            let run = format!("{name} etcd-snapshot save --name aic-before-upgrade");
            let step = Step::new(effects::UPGRADE, "upgrade", "Save an etcd snapshot", run)
                .during(Phase::Upgrade);
            // An interrupted upgrade has its snapshot, and may have stopped the server.
            let has_begun = format!(
                "test -e /var/lib/aic/upgrading-kubelet || \
                aic-rancher --check upgrade {name} server {release}"
            );
            builder.step(step.on(&[First]).unless(has_begun));
        }
        for (roles, kind) in KINDS {
            let run =
                format!("aic-rancher upgrade {name} {kind} {release} {}", self.script_arguments());
            let step = Step::new(effects::UPGRADE, "upgrade", format!("Upgrade {name}"), run)
                .during(Phase::Upgrade);
            let step =
                step.also(effects::RANCHER_SCRIPT).checked().on(roles).disrupts(Disruption::Drain);
            builder.step(if kind == "server" { step.ready(is_ready) } else { step });
        }
    }

    /// The arguments with which `aic-rancher` downloads and verifies the installation script.
    fn script_arguments(&self) -> String {
        format!("{} {}", self.script_url(), self.script.sha256)
    }

    /// Neither project publishes the script as an asset.
    fn script_url(&self) -> String {
        let (repository, commit) = (self.script.repository, self.script.commit);
        format!("https://raw.githubusercontent.com/{repository}/{commit}/install.sh")
    }
}
