//! Generates the reference pages from the compiler. `UPDATE_BUNDLES=1` rewrites them.

use std::path::Path;

use aic::internal::design::catalog::KINDS;
use aic::internal::design::kubernetes_names::{self, Translation};
use aic::internal::design::{DeviceKind, System};
use aic::internal::schema::{Models, Need, Shape};
use regex::Regex;

use crate::common::{aic, assert_file, checked};

fn assert_current(name: &str, title: &str, body: &str) {
    assert_file(
        format!("docs/reference/{name}.md"),
        &format!("# {title}\n\nThis page is generated. {body}"),
    );
}

fn table(header: &str, rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let line = "|---".repeat(header.split('|').count());
    let rows =
        String::from_iter(rows.into_iter().map(|cells| format!("| {} |\n", cells.join(" | "))));
    format!("| {header} |\n{line}|\n{rows}")
}

fn add_command(path: &[&str], page: &mut String) {
    let (code, help, _) = aic(Path::new("."), &[path, &["--help"]].concat());
    if code != 0 {
        return;
    }

    if let [command] = path {
        assert!(help.contains(&format!("Examples:\n  aic {command}")), "{command} has no example");
    }

    let lines = Vec::from_iter(help.trim_end().lines().map(str::trim_end));
    *page += &format!(
        "\n### {}\n\n```text\n{}\n```\n",
        [&["aic"], path].concat().join(" "),
        lines.join("\n")
    );

    let commands = if path.is_empty() {
        &help
    } else {
        help.split_once("Commands:\n").map_or("", |(_, rest)| rest)
    };
    for found in Regex::new(r"(?m)^  ([a-z-]+)  ")
        .unwrap()
        .captures_iter(commands)
        .filter(|found| &found[1] != "help")
    {
        add_command(&[path, &[&found[1]]].concat(), page);
    }
}

#[test]
fn the_options_of_the_commands_are_current() {
    const START: &str =
        "\n## Options\n\nThis section is generated from the help of each command.\n";
    let old = std::fs::read_to_string("docs/reference/commands.md").unwrap();

    let mut page = old.split(START).next().unwrap().to_owned() + START;
    add_command(&[], &mut page);
    assert!(page.contains("--minimize"));
    assert_file("docs/reference/commands.md", &page);
}

fn add_values(shape: &Shape, owner: &str, rows: &mut Vec<Vec<String>>) {
    let models = if let Models::Choice(models, _) = shape.models { models } else { &[] };
    let variants = models
        .iter()
        .map(|model| (format!("{owner} : {}", model.name), model.fields, model.groups));

    for (owner, fields, groups) in
        [(owner.to_owned(), shape.fields, shape.groups)].into_iter().chain(variants)
    {
        for field in fields.iter().filter(|field| field.need == Need::Computed) {
            let row = vec![
                format!("`{owner}`"),
                format!("`{}`", field.name),
                field.ty.text(),
                field.doc.into(),
            ];
            if !rows.contains(&row) {
                rows.push(row);
            }
        }
        for group in groups {
            add_values(group.shape, group.shape.name, rows);
        }
    }
}

#[test]
fn the_expressions_page_is_current() {
    let functions = aic::internal::lang::builtins::BUILTINS
        .iter()
        .map(|(_, form, doc)| vec![format!("`{form}`"), (*doc).into()]);
    let mut values = Vec::new();
    KINDS.iter().for_each(|shape| add_values(shape, shape.name, &mut values));

    let page = format!(
        "The [language reference](language.md) explains expressions.\n\n## Built-in \
            functions\n\n{}\n## Values for assertions\n\nWrite the name of a declaration, \
            a dot and the value, such as `ceph.usable`. `aic eval` prints a value. An \
            assertion can also read every [field](fields.md).\n\n{}",
        table("Function | Result", functions),
        table("Declaration | Value | Type | Meaning", values)
    );
    assert_current("expressions", "Functions and computed values", &page);
}

/// The driver version in the bundle of a new design.
fn generated_driver(branch: &str) -> String {
    use crate::common::{build_bundle, checked, example, with_edits};

    let files = with_edits(&example("starter"), &[("\"580\"", &format!("\"{branch}\""))]);
    let objects: String = build_bundle(&checked(&files)).into_values().collect();
    let version = regex::Regex::new(&format!(r#"version: "?({branch}\.[0-9.]+)"#)).unwrap();
    version.captures(&objects).unwrap()[1].to_owned()
}

#[test]
fn the_versions_page_is_current() {
    use aic::internal::versions::{CHARTS, DRIVERS, KUBERNETES, SGLANG, VLLM, VLLM_ROCM};
    let row = |cells: &[&str]| Vec::from_iter(cells.iter().map(|cell| format!("`{cell}`")));

    // The GPU Operator no longer supports branch 575.
    let branches = DRIVERS.iter().filter(|(branch, _)| *branch != "575");
    let drivers = branches.map(|(branch, _)| (*branch, generated_driver(branch)));

    let page = format!(
        "A design gets these versions. `aic images` lists the images of \
        your design.\n\n\
        ## Kubernetes versions\n\n{}\n## NVIDIA driver versions\n\n{}\n\
        ## Versions of operators and Helm charts\n\n{}\n\
        An upgrade of the Network Operator must not skip a major release. From 26.4, first roll \
        out `@allow(addon-override, \"upgrade\") addon network_operator \
        {{ version = \"26.7.1\" }}`, \
        and then remove that line.\n\n\
        ## Versions of vLLM and SGLang\n\n{}",
        table(
            "Minor version | Patch version",
            KUBERNETES.iter().map(|version| row(&[version.minor, version.patch]))
        ),
        table("Branch | Version", drivers.map(|(branch, full)| row(&[branch, &full]))),
        table(
            "Release | Version | Namespace",
            CHARTS.iter().map(|chart| row(&[chart.name, chart.version, chart.namespace]))
        ),
        table("Image", [VLLM, VLLM_ROCM, SGLANG].map(|image| row(&[image]))),
    );
    assert_current("versions", "Pinned versions", &page);
}

fn products(kind: &str) -> Vec<String> {
    let header = Regex::new(&format!(r"(?m)^{kind} (\w+)")).unwrap();
    let mut names = Vec::new();
    for text in std::fs::read_dir("stdlib")
        .unwrap()
        .filter_map(|entry| std::fs::read_to_string(entry.unwrap().path()).ok())
    {
        names.extend(header.captures_iter(&text).map(|found| found[1].to_owned()));
    }
    names.sort();
    names
}

fn design(text: &str) -> aic::Compilation {
    checked(
        &[(
            "cluster.aic".into(),
            format!("use std\ncluster c {{ kubernetes = \"1.36\" }}\n{text}"),
        )]
        .into(),
    )
}

fn known(value: Option<impl ToString>) -> String {
    value.map_or("unknown".into(), |value| value.to_string())
}

fn ports(nic: &aic::internal::design::Nic) -> String {
    let Some(port) = nic.ports.first() else { return String::new() };
    format!(
        "{} × {} {}",
        nic.ports.len(),
        port.rate,
        port.connectors.first().map_or("", String::as_str)
    )
    .trim_end()
    .into()
}

fn system_row(name: &str, system: &System) -> Vec<String> {
    let [mut gpus, mut nics, mut disks] = [const { Vec::new() }; 3];
    for devices in system.devices.chunk_by(|a, b| a.name == b.name) {
        let count = if devices.len() > 1 { format!("[{}]", devices.len()) } else { String::new() };
        let label = format!("`{}{count}`", devices[0].name);
        match &devices[0].kind {
            DeviceKind::Gpu(gpu) => gpus.push(format!("{} × `{}`", devices.len(), gpu.name)),
            DeviceKind::Nic(nic) => nics.push(format!("{label} ({})", ports(nic))),
            DeviceKind::Disk(disk) => disks.push(format!("{label} ({})", disk.capacity)),
            _ => {}
        }
    }
    vec![
        format!("`{name}`"),
        gpus.join(", "),
        known(system.memory),
        nics.join(", "),
        disks.join(", "),
    ]
}

fn systems() -> String {
    let mut rows = Vec::new();
    for name in products("system") {
        // A rack-scale system is listed with the devices of one of its hosts.
        let c = ["rack", "host"]
            .map(|kind| design(&format!("{kind} x : {name}")))
            .into_iter()
            .find(|c| !c.design.hosts.is_empty());
        rows.push(system_row(&name, &c.expect(&name).design.hosts.iter().next().unwrap().system));
    }
    table("System | GPUs | Memory | NICs | Disks", rows)
}

fn switches() -> String {
    let all = String::from_iter(
        products("switch").iter().map(|name| format!("switch my_{name} : {name}\n")),
    );
    let c = design(&format!("rack r {{\n{all}}}"));
    let rows = c.design.rack_switches.iter().map(|switch| {
        let model = &switch.model;
        let cages = model.cages.iter().map(|cages| {
            format!(
                "{} × {} {}",
                cages.count * cages.links,
                known(cages.rate),
                known(cages.connector.as_ref())
            )
        });
        vec![
            format!("`{}`", model.name),
            model.link_type.to_string(),
            Vec::from_iter(cages).join(", "),
            known(model.power),
        ]
    });
    table("Switch | Type | Ports | Maximum power", rows)
}

fn nics() -> String {
    let all =
        String::from_iter(products("nic").iter().map(|name| format!("nic my_{name} : {name}\n")));
    let c = design(&format!("system s : pcie_host {{\n{all}}}\nhost h : s"));
    let nics = c
        .design
        .hosts
        .iter()
        .flat_map(|host| host.system.nics())
        .filter(|(_, device, _)| device.name.starts_with("my_"));
    table("NIC | Ports", nics.map(|(.., nic)| vec![format!("`{}`", nic.name), ports(nic)]))
}

#[test]
fn the_library_page_is_current() {
    let mut page =
        "It lists the models that `use std` imports. `aic doc` writes a page for each one, \
        with all values and their sources. [Hardware](../hardware.md) shows how to declare \
        your own.\n"
            .to_owned();
    page += &format!(
        "\n## Systems\n\nUse the NIC names in a fabric's `attach`, and the disk names in a \
        storage's `disks`.\n\n{}",
        systems()
    );
    page += &format!("\n## Switches\n\n{}\n## NICs\n\n{}", switches(), nics());

    for (title, kind) in [
        ("GPUs", "gpu"),
        ("CPUs", "cpu"),
        ("Disks", "disk"),
        ("Cables", "cable"),
        ("Transceivers", "transceiver"),
        ("Language models", "model"),
    ] {
        page += &format!("\n## {title}\n\n`{}`\n", products(kind).join("`, `"));
    }
    assert_current("library", "Hardware library", &page);
}

#[test]
fn the_changes_to_hosts_are_current() {
    let page = format!(
        "It lists everything that a bundle can change on a host. Each bundle's `hosts/README.md` \
        has the rows for its design. To leave something to the site, use \
        [`keep`](../install.md#keep-what-the-hosts-already-have).\n\n{}",
        aic::internal::docgen::host_effects()
    );
    assert_current("host-changes", "Changes to hosts", &page);
}

/// How a field is written, and the types that have it, unless all do.
fn kubernetes_form(translation: &Translation) -> String {
    let form = translation.form("…");
    let mut types = Vec::new();
    for other in kubernetes_names::all().iter().filter(|other| other.name == translation.name) {
        if other.owner.keyword == translation.owner.keyword && other.form("…") == form {
            types.extend(other.owner.model);
        }
    }

    match types.is_empty() {
        true => format!("`{form}`"),
        false => format!("`{form}` (`{}`)", types.join("`, `")),
    }
}

/// One row for each field of a declaration kind that has Kubernetes names.
fn kubernetes_rows(kind: &str) -> Vec<Vec<String>> {
    let mut rows: Vec<Vec<String>> = Vec::new();
    for translation in kubernetes_names::all() {
        if translation.owner.keyword != kind || translation.is_verbatim() {
            continue;
        }

        let (name, form) = (format!("`{}`", translation.name), kubernetes_form(translation));
        let meaning = translation.field.doc.split_inclusive(". ").next().unwrap().trim_end();
        match rows.iter_mut().find(|row| row[1] == form) {
            Some(row) if row[0].contains(&name) => {}
            Some(row) => row[0] += &format!(", {name}"),
            None => rows.push(vec![name, form, meaning.into()]),
        }
    }
    rows
}

#[test]
fn the_kubernetes_page_is_current() {
    let mut page = "It lists the [fields](fields.md) that do the work of a setting of Kubernetes, \
        kubeadm, Kueue or an operator. If a design has one of these names, in any letter case, the \
        error names the field. If the value has the same meaning there, a quick fix rewrites it.\n"
        .to_owned();
    for kind in KINDS {
        let rows = kubernetes_rows(kind.name);
        if !rows.is_empty() {
            let rows = table("Kubernetes | aic | Meaning", rows);
            page += &format!("\n## Names in `{}`\n\n{rows}", kind.name);
        }
    }

    let verbatim = kubernetes_names::all().iter().filter(|name| name.is_verbatim());
    page += &format!(
        "\n## Other pod fields\n\nA workload's [`pod` block](pods.md) takes Kubernetes' names and \
        values, as in `pod {{ hostIPC = true, container {{ tty = true }} }}`:\n\n`{}`\n",
        Vec::from_iter(verbatim.map(|translation| translation.name)).join("`, `")
    );
    assert_current("kubernetes", "Kubernetes to aic", &page);
}
