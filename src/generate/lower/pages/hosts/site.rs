//! Says where the settings go on hosts that somebody else installs.

use super::super::Bundle;
use super::super::table::Table;
use crate::generate::lower::hosts::Target;
use crate::generate::lower::hosts::site::{self, KERNEL_ARGUMENTS};
use crate::language::design::{Component, Os};
use crate::support::base::bundle_path::KUBELET_DROP_IN;
use crate::support::base::escape::code;

const FOR_TALOS: &str = "Talos takes no files, so put its settings in the machine configuration";

/// A table of the files, whose paths are relative to the bundle. Empty if there are none.
pub(in super::super) fn settings(bundle: &Bundle) -> String {
    let Bundle { c, artifacts, .. } = *bundle;
    if !c.design.cluster.supplier(Component::Kubernetes).is_owner() {
        return String::new();
    }

    let mut table = Table::new(["File", "On each host of its pool"]);
    for pool in c.design.pools.iter().filter(|pool| !pool.hosts.is_empty()) {
        let mut rows = vec![
            (KUBELET_DROP_IN.to_owned(), "Copy it to the kubelet's `--config-dir`".to_owned()),
            (KERNEL_ARGUMENTS.to_owned(), "Append its last line to the kernel arguments".into()),
        ];
        for file in site::files(c, pool).into_iter().chain(site::disk_scripts(c, pool)) {
            rows.push((file.name, instruction(&file.target)));
        }
        if c.design.cluster.os == Os::Talos {
            rows.iter_mut().for_each(|(_, instruction)| *instruction = FOR_TALOS.into());
        }

        for (name, instruction) in rows {
            let path = format!("hosts/{}/{name}", pool.name);
            if artifacts.files.contains_key(&path) {
                table.merge(code(&path), vec![instruction]);
            }
        }
    }

    let text = table.text("file");
    if text.is_empty() {
        return text;
    }
    format!(
        "\nGive these settings to the tool that installs your hosts, and then drain and reboot \
        each host. `aic explain layer` has the steps for kubeadm, Kubespray, RKE2, k3s and \
        Talos.\n{text}"
    )
}

fn instruction(target: &Target) -> String {
    match target {
        Target::At(path) => format!("Copy it to {}", code(path)),
        Target::Once => "Run it once".into(),
        Target::Boot => "Run it at every boot, before the kubelet starts".into(),
    }
}
