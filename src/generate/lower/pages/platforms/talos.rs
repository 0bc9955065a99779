//! The commands that set up Talos machines, in `hosts/README.md`.

use crate::generate::Compilation;
use crate::generate::lower::distributions::talos::UNKNOWN_SERIAL;
use crate::generate::lower::distributions::{control_plane_count, pools};
use crate::generate::lower::hosts;
use crate::language::design::Pool;

/// The configuration version that the patches target. Later releases still accept it. Their default
/// output replaces some fields with documents and rejects patches to those fields
/// (siderolabs/talos, `V1Alpha1ConflictValidate`).
const CONTRACT: &str = "v1.11";

/// The text above the first section, and the sections.
pub(crate) fn page(c: &Compilation) -> [String; 2] {
    let servers = c.topology.control_plane(&c.design);
    let mut out = page_header(c);
    out.extend(pools(c).map(|(_, pool)| configurations(c, pool)));
    out += &talosconfig_commands(c, &servers);
    out.extend(hosts::nics::note(c));
    [out, bootstrap_section(servers.first().map_or("", String::as_str))]
}

/// The README's prerequisites and first command.
fn page_header(c: &Compilation) -> String {
    format!(
        "# Set up the Talos machines of {}\n\nThis bundle contains no secrets. In the Talos \
        support matrix, choose a release from 1.13 on that supports Kubernetes {}. Each pool needs \
        an image: \
        upload the pool's `schematic.yaml` to factory.talos.dev and use the returned ID in the \
        installer image name below.\n\nThe commands write secrets, so run them in a private copy \
        of the bundle. Back up the secrets file in your secret store.\n\n```sh\numask 077 && cp -R \
        . ~/talos-setup && cd ~/talos-setup\n[ -e secrets.yaml ] || \
        talosctl gen secrets --output-file secrets.yaml\n",
        c.design.cluster.name,
        c.design.kubernetes_release(),
    )
}

/// The commands that generate the `talosctl` client configuration.
fn talosconfig_commands(c: &Compilation, servers: &[String]) -> String {
    format!(
        "{} --output-types talosconfig --output talosconfig\n\
        export TALOSCONFIG=$PWD/talosconfig\ntalosctl config endpoint {}\n```\n",
        gen_config_command(c),
        servers.join(" ")
    )
}

/// The instructions for bootstrapping the cluster. The server `first` initializes etcd.
fn bootstrap_section(first: &str) -> String {
    include_str!("talos.md").replace("@FIRST@", first).replace("@SERIAL@", UNKNOWN_SERIAL)
}

/// The common prefix of all `talosctl gen config` commands.
fn gen_config_command(c: &Compilation) -> String {
    let endpoint = c.topology.api_server(&c.design);
    let name = c.design.cluster.name.replace('_', "-");
    format!(
        "talosctl gen config {name} https://{endpoint}:6443 --with-secrets secrets.yaml --force"
    )
}

/// The commands that generate a pool's machine configurations. Control plane hosts in a worker pool
/// get a separate file.
fn configurations(c: &Compilation, pool: &Pool) -> String {
    let server_count = control_plane_count(c, pool);
    let has_workers = server_count < pool.hosts.len();
    let mut out = String::new();
    if server_count > 0 {
        let file = format!("{}{}", pool.name, if has_workers { "-control-plane" } else { "" });
        out += &configuration(c, "controlplane", &control_plane_patches(c, pool), &file);
    }
    if has_workers {
        let patches = format!(" --config-patch-worker @hosts/{}/patch.yaml", pool.name);
        out += &configuration(c, "worker", &patches, &pool.name);
    }
    out
}

fn control_plane_patches(c: &Compilation, pool: &Pool) -> String {
    let has_disk = c.design.etcd_disks().len() == 1;
    let volumes =
        if has_disk { " --config-patch-control-plane @control-plane/volumes.yaml" } else { "" };
    format!(
        " --config-patch-control-plane @control-plane/patch.yaml{volumes} \
        --config-patch-control-plane @hosts/{}/patch.yaml",
        pool.name
    )
}

fn configuration(c: &Compilation, kind: &str, patches: &str, file: &str) -> String {
    let kubernetes = c.design.kubernetes_release();
    format!(
        "{} --talos-version {CONTRACT} --kubernetes-version {} --config-patch \
        @control-plane/cluster.yaml{patches} --install-image \
        factory.talos.dev/metal-installer/<id>:<release> --output-types {kind} --output \
        {file}.yaml\n",
        gen_config_command(c),
        kubernetes.trim_start_matches('v'),
    )
}
