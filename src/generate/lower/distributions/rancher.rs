//! Generates the files for k3s and RKE2: `config.yaml` for servers and agents, kubelet drop-ins,
//! and values for packaged charts.
//!
//! Sources: docs.k3s.io (cli/server, cli/agent, installation/configuration,
//! installation/private-registry) and docs.rke2.io (reference/server_config,
//! reference/linux_agent_config, install/configuration, helm, advanced), for the 1.3x releases.

mod flannel;
mod install;

use serde_json::{Value, json};

use super::super::Artifacts;
use super::super::control_plane::{Files, address, audit, etcd, flow_control, pod_security};
use super::super::hosts;
use super::super::hosts::kubelet::Kubelet;
use super::super::kinds::non_empty;
use super::super::kinds::rancher::{HelmChartConfig, HelmChartConfigSpec};
use super::super::object::Document;
use super::super::yaml;
use super::{control_plane_count, pools, set, taint};
use crate::generate::Compilation;
use crate::generate::lower::provision::InstallPlan;
use crate::language::design::Design;
use crate::language::design::{Cni, Pool, PoolId};
use crate::plan::nodes::registration::Registration;
use crate::support::versions;

/// The settings that differ between k3s and RKE2.
pub struct Rancher {
    /// The release suffix and the directory under /etc/rancher and /var/lib/rancher, such as
    /// `rke2`.
    pub name: &'static str,
    /// The pinned installation script.
    pub(super) script: versions::InstallScript,
    /// The release revision, such as `r1`.
    pub revision: &'static str,
    /// The systemd units for a server and an agent.
    pub units: [&'static str; 2],
    /// The server port that joining nodes connect to.
    pub join_port: u16,
    /// Whether the first server needs `cluster-init`.
    pub cluster_init: bool,
    /// The settings that select a packaged CNI plugin or disable it.
    pub pod_network: fn(Cni) -> Value,
    /// Other distribution-specific settings.
    pub extra_config: fn(&Design) -> Value,
}

/// Disables the distribution's Gateway API CRDs if the bundle installs its own.
fn disable_gateway_crds(c: &Compilation, config: &mut Value) {
    use crate::plan::addons::operators::gateways::{API, EXPERIMENTAL_API, packaged_crds};

    let charts = [API.chart.name, EXPERIMENTAL_API.chart.name];
    let has_own = c.addons.releases.iter().any(|release| charts.contains(&&*release.chart.name));
    if !has_own {
        return;
    }

    let Some(component) = packaged_crds(&c.design.cluster) else { return };
    match config["disable"].as_array_mut() {
        Some(components) => components.push(component.into()),
        None => config["disable"] = json!([component]),
    }
}

impl Rancher {
    fn etc(&self, file: &str) -> String {
        format!("/etc/rancher/{}/{file}", self.name)
    }

    fn lib(&self, path: &str) -> String {
        format!("/var/lib/rancher/{}/{path}", self.name)
    }

    /// The full release name, such as `v1.36.4+rke2r1`.
    fn release(&self, c: &Compilation) -> String {
        let version = &c.design.cluster.kubernetes;
        let default = format!("{}{}", self.name, self.revision);
        let revision = version.split_once('+').map_or(&*default, |(_, revision)| revision);
        format!("{}+{revision}", c.design.kubernetes_release())
    }

    /// Writes `hosts/` and `control-plane/`.
    pub fn lower(&self, c: &Compilation, artifacts: &mut Artifacts) -> InstallPlan {
        pools(c).for_each(|(id, pool)| self.pool_files(c, id, pool, artifacts));
        if let Some(files) = Files::of(c) {
            self.control_plane(&files, artifacts);
        }
        self.install_plan(c, artifacts)
    }

    fn pool_files(&self, c: &Compilation, id: PoolId, pool: &Pool, artifacts: &mut Artifacts) {
        let dir = format!("hosts/{}", pool.name);
        artifacts.objects(format!("{dir}/kubelet.yaml"), vec![self.kubelet(c, id)]);
        artifacts.objects(format!("{dir}/config.yaml"), vec![self.node(c, id, pool)]);
        if let Some(text) = flannel::drop_in(&c.design) {
            artifacts.text(format!("{dir}/flannel.conf"), text);
        }
        hosts::common(c, id, self.units_of(c, pool), artifacts);
    }

    /// The path of the kubelet drop-in on a host.
    fn kubelet_path(&self) -> String {
        self.lib("agent/etc/kubelet.conf.d/90-aic.conf")
    }

    fn kubelet(&self, c: &Compilation, id: PoolId) -> Document {
        let (path, name) = (self.kubelet_path(), self.name);
        let comment = format!("Install as {path}. These settings override the {name} defaults.");
        let kubelet = Kubelet::of(c, id);
        kubelet.file(&kubelet.settings(), &comment)
    }

    /// The systemd units that run on a pool's hosts.
    fn units_of(&self, c: &Compilation, pool: &Pool) -> &[&'static str] {
        match control_plane_count(c, pool) {
            0 => &self.units[1..],
            all if all == pool.hosts.len() => &self.units[..1],
            _ => &self.units,
        }
    }

    /// The per-pool configuration: taints, and the labels that a kubelet may set on its node.
    fn node(&self, c: &Compilation, id: PoolId, pool: &Pool) -> Document {
        let node = Registration::of(&c.design, &c.nodes, id);
        let labels = node.labels.iter().map(|(k, v)| format!("{k}={v}")).collect();
        let taints = node.taints.iter().map(taint).collect();
        let mut value = json!({ "protect-kernel-defaults": true });
        set(&mut value, "node-label", non_empty(labels).map(Value::from));
        set(&mut value, "node-taint", non_empty(taints).map(Value::from));
        Document::file(&value, &pool.at.source, pool.at.head)
            .because(
                "",
                format!(
                    "Install as {} on each host in the \
                    pool.",
                    self.etc("config.yaml.d/50-pool.yaml")
                ),
            )
            .because_if_set(
                "/node-taint",
                "Applied only when the node first registers. kubernetes/nodes/apply.sh sets the \
                labels that a kubelet may not set.",
            )
    }

    fn control_plane(&self, files: &Files, artifacts: &mut Artifacts) {
        self.server_files(files, artifacts);
        let config = self.etc(&format!("{}.yaml", self.name));
        address::lower(files, &config, &self.lib("agent/pod-manifests"), artifacts);
        etcd::lower(files, artifacts);
        artifacts.objects("control-plane/flowcontrol.yaml", flow_control::objects(files));
        if let Some(chart) = self.packaged_chart(files) {
            artifacts.objects("control-plane/pod-network.yaml", vec![chart]);
        }
        self.mount_etcd(files, artifacts);
    }

    fn mount_etcd(&self, files: &Files, artifacts: &mut Artifacts) {
        // A restore renames `db/etcd`, which therefore cannot be a mount point.
        let data = self.lib("server/db");
        let before = format!("{}.service", self.units[0]);
        if let Some(unit) = files.etcd_mount(&data, self.name, &before) {
            let name = data.trim_start_matches('/').replace('/', "-");
            artifacts.text(format!("control-plane/{name}.mount"), unit);
        }
    }

    /// Writes the files for /etc/rancher on servers.
    fn server_files(&self, files: &Files, artifacts: &mut Artifacts) {
        let cluster = &files.c.design.cluster;
        let mut add = |file: &str, document: Document| {
            artifacts.objects(format!("control-plane/{file}"), vec![document]);
        };
        add("config.yaml", self.server(files));
        add("join.yaml", self.join(files));
        if self.cluster_init && !etcd::is_external(files) {
            add("first.yaml", self.first_server(files));
        }
        if cluster.audit {
            add("audit-policy.yaml", audit::policy(files, &self.etc("audit-policy.yaml")));
        }
        let security = pod_security::configuration(files, &self.etc("pod-security.yaml"));
        add("pod-security.yaml", security);
        if !cluster.mirrors().is_empty() || !cluster.registry_logins.is_empty() {
            add("registries.yaml", self.registries(files));
        }
    }

    fn first_server(&self, files: &Files) -> Document {
        files.file(&json!({ "cluster-init": true })).because(
            "",
            format!(
                "Install as {} on the first server only. It initializes the etcd cluster.",
                self.etc("config.yaml.d/10-first.yaml")
            ),
        )
    }

    fn server(&self, files: &Files) -> Document {
        let comment = format!(
            "Install as {} on every server. The bundle contains no secrets, so generate the token \
            on the first server.",
            self.etc("config.yaml")
        );
        files
            .file(&self.configuration(files))
            .because("", comment)
            .because(
                "/tls-san",
                "The API endpoint is listed first, because it does not depend on \
                any single host.",
            )
            .because_if_set("/disable-kube-proxy", "Cilium replaces kube-proxy.")
            .because(
                "/kube-controller-manager-arg",
                "Let Prometheus scrape metrics from another node. The mask size comes from \
                `pods.host_prefix`.",
            )
            .because_if_set(
                "/etcd-snapshot-schedule-cron",
                "Take four snapshots per day and keep them for a week. They need the token, which \
                the snapshots in /var/backups/aic-etcd include.",
            )
            .because_if_set(
                "/ingress-controller",
                match files.c.design.keeps_rke2_ingress() {
                    true => "The design's gateway uses this packaged controller.",
                    false => "The design does not use the packaged ingress controller.",
                },
            )
            .because("/secrets-encryption", "The server generates the encryption key.")
    }

    /// The contents of a server's `config.yaml`.
    fn configuration(&self, files: &Files) -> Value {
        let cluster = &files.c.design.cluster;
        let mut value = json!({
            "token-file": self.etc("token"), "write-kubeconfig-mode": "0600",
            "tls-san": files.cert_sans(), "cluster-domain": cluster.domain
        });
        let pods = cluster.pods.as_ref();
        set(&mut value, "cluster-cidr", pods.map(|pods| pods.cidr.to_string().into()));
        set(&mut value, "service-cidr", cluster.services.map(|range| range.to_string().into()));
        self.components(files, &mut value);
        value["secrets-encryption"] = cluster.encryption.into();
        extend(&mut value, datastore(files));
        extend(&mut value, (self.extra_config)(&files.c.design));
        disable_gateway_crds(files.c, &mut value);
        let mirror = cluster.mirror.as_deref();
        set(&mut value, "system-default-registry", mirror.map(Value::from));
        value
    }

    /// Adds the settings for the Kubernetes components.
    fn components(&self, files: &Files, value: &mut Value) {
        let cluster = &files.c.design.cluster;
        let mut manager = vec!["bind-address=0.0.0.0".to_owned(), "profiling=false".to_owned()];
        if let Some(pods) = &cluster.pods {
            extend(value, (self.pod_network)(pods.cni));
            if cluster.replaces_kube_proxy() {
                value["disable-kube-proxy"] = true.into();
            }
            manager.insert(0, format!("node-cidr-mask-size={}", pods.host_prefix));
        }
        let rate = files.c.design.controller_rate().iter();
        manager.extend(rate.map(|(name, rate)| format!("{name}={rate}")));
        value["kube-controller-manager-arg"] = manager.into();
        value["kube-scheduler-arg"] = json!(["bind-address=0.0.0.0", "profiling=false"]);
        value["kube-apiserver-arg"] = self.api_server(&files.c.design).into();
    }

    fn api_server(&self, design: &Design) -> Vec<String> {
        let cluster = &design.cluster;
        let mut out = vec![
            "profiling=false".to_owned(),
            format!("admission-control-config-file={}", self.etc("pod-security.yaml")),
        ];
        out.extend(design.admission_plugins().map(|all| format!("enable-admission-plugins={all}")));
        out.extend(cluster.oidc_options().iter().map(|(name, value)| format!("{name}={value}")));
        if cluster.audit {
            out.push(format!("audit-policy-file={}", self.etc("audit-policy.yaml")));
            out.push(format!("audit-log-path={}", self.lib("server/logs/audit.log")));
            out.extend(
                ["audit-log-maxage=30", "audit-log-maxbackup=10", "audit-log-maxsize=200"]
                    .map(str::to_owned),
            );
        }
        out
    }

    fn join(&self, files: &Files) -> Document {
        let endpoint = files.endpoint();
        let value = json!({
            "server": format!("https://{endpoint}:{}", self.join_port),
            "token-file": self.etc("token")
        });
        files.file(&value).because(
            "",
            format!(
                "Install as {} on every host except the first server.",
                self.etc("config.yaml.d/10-join.yaml")
            ),
        )
    }

    /// The HelmChartConfig for the distribution's packaged CNI plugin.
    fn packaged_chart(&self, files: &Files) -> Option<Document> {
        let d = &files.c.design;
        let (cni, values_content) = match &d.cluster.pods {
            None => ("canal", yaml::text(&flannel::canal_values(files.c)?)),
            Some(pods) if d.cluster.distribution.packages(pods.cni) => {
                (pods.cni.as_str(), yaml::text(&files.c.addons.find(pods.cni.as_str())?.values))
            }
            Some(_) => return None,
        };

        let spec = HelmChartConfigSpec { values_content };
        let chart = HelmChartConfig { spec, ..Default::default() };
        let name = format!("{}-{cni}", self.name);
        Some(files.object(&name, Some("kube-system"), chart).because(
            "",
            format!(
                "Install as {} on every server. It sets the values for the CNI chart that {} \
                installs automatically.",
                self.lib("server/manifests/aic-pod-network.yaml"),
                self.name
            ),
        ))
    }

    fn registries(&self, files: &Files) -> Document {
        let cluster = &files.c.design.cluster;
        let mut value = json!({});
        for redirect in cluster.redirects() {
            let mirror = &mut value["mirrors"][redirect.registry];
            mirror["endpoint"] = json!([redirect.origin]);
            if !redirect.path.is_empty() {
                mirror["rewrite"] = json!({ "^(.*)$": format!("{}/$1", redirect.path) });
            }
        }
        for login in hosts::registries::logins(cluster) {
            value["configs"][login.host]["auth"] =
                json!({ "username": login.username, "password": login.password });
        }

        files.file(&value).because(
            "",
            format!(
                "Install as {} on every host. It redirects registries to your mirrors.",
                self.etc("registries.yaml")
            ),
        )
    }
}

/// Adds the fields of another object.
fn extend(object: &mut Value, other: Value) {
    if let (Value::Object(object), Value::Object(other)) = (object, other) {
        object.extend(other);
    }
}

/// The settings for embedded or external etcd.
fn datastore(files: &Files) -> Value {
    if etcd::is_external(files) { external_etcd(files) } else { embedded_etcd(files) }
}

fn external_etcd(files: &Files) -> Value {
    let [ca, certificate, key] = etcd::CLIENT_TLS_FILES;
    json!({
        "datastore-endpoint": etcd::endpoints(files).join(","), "datastore-cafile": ca,
        "datastore-certfile": certificate, "datastore-keyfile": key
    })
}

fn embedded_etcd(files: &Files) -> Value {
    let quota = format!("quota-backend-bytes={}", files.etcd_quota());
    json!({
        "etcd-arg": [quota], "etcd-expose-metrics": files.c.design.monitors_platform(),
        "etcd-snapshot-schedule-cron": "0 */6 * * *", "etcd-snapshot-retention": 28,
        "etcd-snapshot-compress": true
    })
}
