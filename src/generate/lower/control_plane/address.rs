//! Configures the virtual IP of the API servers, which is active on one host at a time.

use k8s_openapi::api::core::v1::{
    Capabilities, Container, EnvVar, HostAlias, HostPathVolumeSource, Pod, PodSpec,
    ResourceRequirements, SecurityContext, Volume, VolumeMount,
};

use super::super::Artifacts;
use super::super::kinds::kubeadm::API_PORT;
use super::super::kinds::{amounts, env_from_field, env_var, strings};
use super::super::object::Document;
use super::Files;
use crate::generate::Compilation;
use crate::language::design::Vip;
use crate::support::versions;

/// The path where kube-vip expects its kubeconfig, regardless of the path on the host. Source:
/// kube-vip v1.2.3, pkg/manager/manager.go.
const KUBECONFIG_MOUNT_PATH: &str = "/etc/kubernetes/admin.conf";

/// The configuration of the virtual IP for the hosts that have one interface name.
pub(crate) struct VipFile<'a> {
    pub path: String,
    /// Empty if the design has no network. kube-vip then takes the interface of the default route.
    pub interface: &'a str,
    /// Empty if the file is for all control plane hosts.
    pub hosts: Vec<String>,
}

impl<'a> VipFile<'a> {
    /// The files of the design, if `program` holds its virtual IP.
    pub fn all(c: &'a Compilation, program: Vip) -> Vec<Self> {
        let (stem, extension) = match program {
            Vip::KubeVip => ("control-plane/kube-vip", "yaml"),
            Vip::Keepalived => ("control-plane/keepalived", "conf"),
            Vip::External => return Vec::new(),
        };
        let is_used = |files: Files| files.has_virtual_ip() && files.control_plane.vip == program;
        if !Files::of(c).is_some_and(is_used) {
            return Vec::new();
        }

        let groups = c.topology.api_interfaces(&c.design);
        let mut files = Vec::new();
        for group in &groups {
            let path = match files.is_empty() {
                true => format!("{stem}.{extension}"),
                false => format!("{stem}-{}.{extension}", group.facts.unwrap_or("default")),
            };
            let names = group.hosts.iter().map(|host| c.design.hosts[*host].name.clone());
            let hosts = if groups.len() > 1 { names.collect() } else { Vec::new() };
            files.push(Self { path, interface: group.facts.unwrap_or_default(), hosts });
        }
        files
    }

    fn destination(&self) -> String {
        match self.hosts.is_empty() {
            true => "each control plane host".into(),
            false => format!("the control plane hosts with the interface {}", self.interface),
        }
    }
}

fn virtual_ip<'a>(files: &Files<'a>) -> &'a str {
    files.control_plane.endpoint.as_deref().unwrap_or("")
}

/// The kube-vip static pod.
fn kube_vip(files: &Files, file: &VipFile, config: &str, manifests: &str) -> Document {
    let pod = Pod { spec: Some(pod(files, file.interface, config)), ..Default::default() };
    files
        .object("kube-vip", Some("kube-system"), pod)
        .because(
            "",
            format!("Static pod. Install as {manifests}/kube-vip.yaml on {}.", file.destination()),
        )
        .because(
            "/spec/hostAliases",
            "Use the local API server, which is up before the virtual IP is assigned.",
        )
        .because(
            "/spec/volumes/kubeconfig/hostPath/type",
            "Wait for the file to exist. Otherwise, the runtime creates a directory at this path.",
        )
        .because(
            "/spec/containers/kube-vip/env/svc_enable",
            "kube-vip manages only the API endpoint, not Services of type LoadBalancer.",
        )
}

fn pod(files: &Files, interface: &str, config: &str) -> PodSpec {
    PodSpec {
        host_network: Some(true),
        host_aliases: Some(vec![localhost_alias()]),
        priority_class_name: Some("system-node-critical".into()),
        containers: vec![container(files, interface)],
        volumes: Some(vec![kubeconfig(config)]),
        ..Default::default()
    }
}

fn localhost_alias() -> HostAlias {
    HostAlias { ip: "127.0.0.1".into(), hostnames: Some(strings(["kubernetes"])) }
}

fn kubeconfig(path: &str) -> Volume {
    let file = HostPathVolumeSource { path: path.into(), type_: Some("File".into()) };
    Volume { name: "kubeconfig".into(), host_path: Some(file), ..Default::default() }
}

fn container(files: &Files, interface: &str) -> Container {
    Container {
        name: "kube-vip".into(),
        image: Some(versions::KUBE_VIP.into()),
        image_pull_policy: Some("IfNotPresent".into()),
        args: Some(strings(["manager"])),
        env: Some(environment(files, interface)),
        resources: Some(resources()),
        security_context: Some(security_context()),
        volume_mounts: Some(vec![mount()]),
        ..Default::default()
    }
}

fn resources() -> ResourceRequirements {
    let requests = Some(amounts([("cpu", "50m"), ("memory", "64Mi")]));
    ResourceRequirements { requests, ..Default::default() }
}

fn mount() -> VolumeMount {
    let (name, mount_path) = ("kubeconfig".into(), KUBECONFIG_MOUNT_PATH.into());
    VolumeMount { name, mount_path, ..Default::default() }
}

fn environment(files: &Files, interface: &str) -> Vec<EnvVar> {
    vec![
        env_var("vip_arp", "true"),
        env_var("vip_interface", interface),
        env_var("vip_subnet", "32"),
        env_var("address", virtual_ip(files)),
        env_var("port", API_PORT.to_string()),
        env_from_field("vip_nodename", "spec.nodeName"),
        env_var("cp_enable", "true"),
        env_var("cp_namespace", "kube-system"),
        env_var("svc_enable", "false"),
        env_var("vip_leaderelection", "true"),
        env_var("vip_leasename", "plndr-cp-lock"),
        env_var("vip_leaseduration", "5"),
        env_var("vip_renewdeadline", "3"),
        env_var("vip_retryperiod", "1"),
        env_var("prometheus_server", ":2112"),
    ]
}

/// Grants only the capabilities needed to assign and announce an IP address.
fn security_context() -> SecurityContext {
    let capabilities =
        Capabilities { add: Some(strings(["NET_ADMIN", "NET_RAW"])), drop: Some(strings(["ALL"])) };
    SecurityContext { capabilities: Some(capabilities), ..Default::default() }
}

/// The keepalived configuration for the virtual IP.
fn keepalived(files: &Files, file: &VipFile) -> String {
    let (interface, hosts) = (file.interface, file.destination());
    let shared = if file.hosts.is_empty() { "file" } else { "priority" };
    let endpoint = virtual_ip(files);
    let router = router_id(endpoint);
    format!(
        "# /etc/keepalived/keepalived.conf on {hosts}. All hosts use the same \
        {shared}, so no host is preferred and the virtual IP never fails back automatically.\n\
        global_defs {{\n  enable_script_security\n  script_user nobody\n}}\nvrrp_script api {{\n  \
        script \"/etc/keepalived/check-apiserver.sh\"\n  interval 2\n  fall 3\n  rise 2\n}}\n\
        vrrp_instance api {{\n  state BACKUP\n  nopreempt\n  interface {interface}\n  \
        virtual_router_id {router}\n  priority 100\n  advert_int 1\n  virtual_ipaddress {{\n    \
        {endpoint}\n  }}\n  track_script {{\n    api\n  }}\n}}\n"
    )
}

/// The VRRP router ID must be unique on the network, so use the last part of the virtual IP.
fn router_id(endpoint: &str) -> u8 {
    let last = endpoint.rsplit(['.', ':']).next();
    last.and_then(|part| part.parse().ok()).filter(|number| *number > 0).unwrap_or(51)
}

/// The check that moves the virtual IP off a host whose API server is down. A rejected anonymous
/// request still proves that the API server is running.
fn health_check_script() -> String {
    format!(
        "#!/bin/sh\n# Check the local API server, not the virtual IP. 401 and 403 mean that it is \
        running but rejects anonymous requests.\ncase \"$(curl --silent --insecure --max-time 2 \
        --output /dev/null --write-out '%{{http_code}}' https://127.0.0.1:{API_PORT}/readyz)\" in\n\
        200 | 401 | 403) exit 0 ;;\n*) exit 1 ;;\nesac\n"
    )
}

/// Writes the virtual IP configuration if the control plane needs one. `config` is the kubeconfig
/// path on a host, and `manifests` is the static pod directory.
pub fn lower(files: &Files, config: &str, manifests: &str, artifacts: &mut Artifacts) {
    for file in VipFile::all(files.c, Vip::KubeVip) {
        artifacts.objects(&file.path, vec![kube_vip(files, &file, config, manifests)]);
    }
    for file in VipFile::all(files.c, Vip::Keepalived) {
        artifacts.text(&file.path, keepalived(files, &file));
        artifacts.text("control-plane/check-apiserver.sh", health_check_script());
    }
}
