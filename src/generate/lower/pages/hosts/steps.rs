//! Renders the install plan as `hosts/README.md` and `control-plane/README.md`.

use std::fmt::Write as _;

use super::hardware;
use crate::generate::Compilation;
use crate::generate::lower::control_plane::{Files, etcd};
use crate::generate::lower::provision::{Disruption, InstallPlan, Phase, Role, Step, describe};
use crate::language::design::Family;

const PLAYBOOK: &str = "The [Ansible playbook](../ansible/README.md) performs all of these steps. \
    Follow this page only to install without Ansible.\n\n";

const FLATCAR: &str = "Before the first boot, convert the pool's `butane.yaml` to `pool.ign`, and \
    the host's document in `machines.yaml` to its Ignition file. They configure the operating \
    system and the network.\n\n";

const SHELL: &str = "Run all commands as root, in a shell with these variables. The pool's \
    `hosts.csv` lists the names and addresses.\n\n```sh\nexport PATH=/opt/aic/bin:$PATH \
    AIC_HOST=name AIC_ADDRESS=address\n```\n\n";

/// The text above the first section, and the sections.
pub(super) fn hosts_page(c: &Compilation, plan: &InstallPlan) -> [String; 2] {
    let playbook = if plan.has_playbooks { PLAYBOOK } else { "" };
    let introduction = format!("# Configure the hosts of {}\n\n{playbook}", plan.cluster);
    let mut out = hardware::prerequisites(c, &plan.software);

    out += "\n## Install the files\n\n";
    if c.design.cluster.os.family() == Family::Flatcar {
        out += FLATCAR;
    }
    out += &file_table(plan);

    out += "\n## Configure the host\n\n";
    out += SHELL;
    let steps = |joined_only: bool| {
        plan.steps.iter().filter(move |s| s.phase == Phase::Host && s.joined_only == joined_only)
    };
    let mut lines: Vec<String> = steps(false).map(instruction).collect();
    if steps(false).any(|step| step.disruption == Some(Disruption::Reboot)) {
        lines.push("Reboot the host.".into());
    }
    if steps(false).any(|step| step.name == "network") {
        lines.push(
            "Within five minutes after the boot, connect to the planned address and run `aic-host \
            confirm-network`. Otherwise, the host restores its previous network configuration."
                .into(),
        );
    }
    out += &numbered(lines);

    out += "\n## Join the workers\n\nFirst [start the control \
        plane](../control-plane/README.md).\n\n";
    out += &numbered(join_steps(plan, |step| step.roles.contains(&Role::Worker)));

    out += "\n## Change a joined host\n\nInstall the changed files, then run the steps that the \
        table names. `aic rollout` lists the commands for a change, and whether to drain the \
        node. These steps apply only to joined hosts:\n\n";
    out.extend(steps(true).map(|step| format!("- {}\n", instruction(step))));

    out += "\n## Reset a host\n\nReboot the host afterward. To keep the data of volumes and the \
        etcd snapshots, skip the steps that delete them.\n\n";
    let reset = plan.steps.iter().filter(|s| matches!(s.phase, Phase::Reset | Phase::Erase));
    out += &numbered(reset.map(instruction).collect());
    [introduction.trim_end().to_owned() + "\n", out + &hardware::rails(c)]
}

/// One row per file. Pools that install a file in the same way share its row.
fn file_table(plan: &InstallPlan) -> String {
    let mut rows: Vec<String> = Vec::new();
    for file in &plan.files {
        let source = match &file.pool {
            Some(pool) => file.source.replacen(&format!("hosts/{pool}/"), "hosts/POOL/", 1),
            None => file.source.clone(),
        };
        let step = plan.steps.iter().find(|step| step.name == file.step);
        let cells = [
            source + if file.per_host { " (only the host's document)" } else { "" },
            format!("`{}`", file.path),
            file.mode.clone(),
            if file.hosts.is_empty() {
                describe(&file.roles).into()
            } else {
                file.hosts.join(", ")
            },
            step.map_or("–".into(), |step| step.title.clone()),
        ];

        let row = format!("| {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "));
        if !rows.contains(&row) {
            rows.push(row);
        }
    }

    format!(
        "Copy each file with `install -D -m MODE FILE DESTINATION`. POOL is the host's pool. Skip \
        the files that the pool does not have.\n\n| File | Destination | Mode | Hosts | Step after \
        a change |\n|---|---|---|---|---|\n{}",
        rows.concat()
    )
}

fn instruction(step: &Step) -> String {
    let mut out = format!("{}. On {}, run `{}`.", step.title, step.hosts(), step.run);
    if let Some(command) = &step.credentials {
        let _ = write!(
            out,
            " Before that, run `{command}` on the first control plane host, and pipe its output \
            through SSH to `aic-host unpack`."
        );
    }
    if let Some(command) = &step.ready {
        let _ = write!(out, " Wait until `{command}` succeeds.");
    }
    out
}

fn join_steps(plan: &InstallPlan, filter: impl Fn(&Step) -> bool) -> Vec<String> {
    let steps = plan.steps.iter().filter(|step| step.phase == Phase::Join && filter(step));
    steps.map(instruction).collect()
}

fn numbered(lines: Vec<String>) -> String {
    lines.iter().zip(1..).map(|(line, number)| format!("{number}. {line}\n")).collect()
}

pub(crate) fn control_plane_page(files: &Files, plan: &InstallPlan) -> String {
    let mut lines = Vec::from_iter(etcd::step(files));
    lines.push("[Configure the hosts](../hosts/README.md), up to and including the reboot.".into());
    lines.extend(join_steps(plan, |step| {
        step.roles.contains(&Role::First)
            || step.roles.contains(&Role::Server) && files.control_plane.hosts.len() > 1
    }));
    lines.push(format!(
        "Copy `{}` from the first host to your machine, and set its server to {}. Use it to run \
        `../install/install.sh`.",
        plan.kubeconfig, plan.endpoint
    ));

    let upgrade = plan.steps.iter().filter(|step| step.phase == Phase::Upgrade).map(|step| {
        let mut line = instruction(step);
        if step.disruption.is_some() {
            line += " Drain the node before, and uncordon it after.";
        }
        line
    });

    format!(
        "# Set up the control plane of {}\n\n{}Control plane hosts: {}. Join one host at a time. \
        Keys and tokens are generated on the first host, and the bundle contains none. A restore \
        needs \
        them, so the backups of `etcd {{ backup }}` include them.\n\n{}\n## Upgrade \
        Kubernetes\n\nFinish one host before the next, and upgrade the control plane before the \
        workers.\n\n{}",
        plan.cluster,
        if plan.has_playbooks { PLAYBOOK } else { "" },
        files.hosts().join(", "),
        numbered(lines),
        numbered(upgrade.collect()),
    )
}
