//! Arranges the declarations of an imported design, and writes its hosts and fabrics.

use std::collections::BTreeMap;

use super::cabling::Fabric;
use super::draft::{Draft, Names, list, quoted};
use super::machine::{Hardware, Machine};
use super::nvlinks::Wiring;
use super::pool::{self, Key, Pool};
use super::system::{self, System};
use super::{cluster, references};
use crate::generate::Compilation;
use crate::observe::evidence::Observed;
use crate::support::base::escape::free_cell;

pub struct Writer<'a> {
    pub name: &'a str,
    pub observed: &'a Observed,
    pub machines: &'a [Machine<'a>],
    pub fabrics: &'a [Fabric],
}

/// One `host` declaration.
struct HostArray<'a> {
    name: String,
    hardware: &'a Hardware,
    is_control_plane: bool,
}

/// The name of the `system` for each kind of hardware.
type Systems<'a> = BTreeMap<&'a Hardware, String>;

fn group_by<'a, K: Ord>(
    machines: impl IntoIterator<Item = &'a Machine<'a>>,
    key: impl Fn(&'a Machine<'a>) -> K,
) -> BTreeMap<K, Vec<&'a Machine<'a>>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for machine in machines {
        groups.entry(key(machine)).or_default().push(machine);
    }
    groups
}

impl<'a> Writer<'a> {
    /// The files of the design, by name. Adds a note per optional part that does not compile.
    pub fn files(&self, notes: &mut Vec<String>) -> BTreeMap<String, String> {
        // The first pass shows which extended resources the design explains.
        let mut omitted = BTreeMap::new();
        let first = self.write(None, &mut Vec::new()).compile(&mut omitted);
        let mut draft = self.write(Some(&first), notes);
        draft.compile(&mut omitted);
        for (part, reason) in omitted {
            notes.push(format!("{part} was not imported: {reason}"));
        }

        let mut files = draft.sources();
        for (name, text) in &mut files {
            if name.ends_with(".aic") {
                *text = crate::language::format::format(text);
            }
        }
        files
    }

    /// Writes the whole design. With the compiled `first_pass`, the pools also declare the extended
    /// resources that the nodes have but that design does not yield.
    fn write(&self, first_pass: Option<&Compilation>, notes: &mut Vec<String>) -> Draft {
        // Fabrics, pools and queues have names in the cluster, so they choose theirs first.
        let mut names = Names::default();
        for fabric in self.fabrics {
            names.take(&fabric.name);
        }
        let mut pools = self.pools(&mut names);
        let queues = self.queues(&pools, &mut names);

        let mut draft = Draft::default();
        if let Some(inventory) = self.inventory() {
            draft.files.insert("hosts.csv".into(), inventory);
        }
        cluster::write(&mut draft, &names.take(self.name), self.observed, self.machines, notes);
        let systems = self.write_systems(&mut draft, &mut names, notes);
        let host_arrays = write_hosts(&mut draft, &mut names, &mut pools, &systems);
        write_control_plane(&mut draft, &host_arrays);
        self.write_fabrics(&mut draft, &host_arrays, first_pass);
        self.write_pools(&mut draft, &pools, first_pass);
        draft.append(queues);

        with_imports(draft)
    }

    fn pools(&self, names: &mut Names) -> Vec<Pool<'a>> {
        let mut pools = Vec::new();
        for (key, hosts) in group_by(self.machines, Key::new) {
            let name = names.take(&pool_name(hosts[0]));
            pools.push(Pool { name, key, hosts, arrays: Vec::new() });
        }
        pools
    }

    fn queues(&self, pools: &[Pool], names: &mut Names) -> Draft {
        let mut gpu_pools = Vec::new();
        for pool in pools {
            if !pool.key.is_reserved && pool.hosts[0].hardware.gpus.is_some() {
                gpu_pools.push(pool.name.clone());
            }
        }

        let mut draft = Draft::default();
        draft.line("");
        cluster::queues(&mut draft, self.observed, &gpu_pools, names);
        draft
    }

    /// The text of `hosts.csv`, with the columns that any host fills.
    /// `None` if all these columns are empty.
    fn inventory(&self) -> Option<String> {
        const HEADINGS: [&str; 5] = ["ip", "bmc", "mac", "serial", "node labels"];
        let mut rows = Vec::new();
        for host in self.machines {
            let labels = pool::exported_labels(host).into_iter();
            let labels = Vec::from_iter(labels.map(|(key, value)| format!("{key}={value}")));
            rows.push([&host.details[..], &[labels.join(" ")]].concat());
        }

        let mut columns = Vec::from_iter(0..HEADINGS.len());
        columns.retain(|column| rows.iter().any(|row| !row[*column].is_empty()));
        if columns.is_empty() {
            return None;
        }

        let headings = Vec::from_iter(columns.iter().map(|column| HEADINGS[*column]));
        let mut csv = format!("hostname,{}\n", headings.join(","));
        for (host, row) in self.machines.iter().zip(&rows) {
            let cells = Vec::from_iter(columns.iter().map(|column| free_cell(&row[*column])));
            csv += &format!("{},{}\n", host.name, cells.join(","));
        }
        Some(csv)
    }

    fn write_systems(
        &self,
        draft: &mut Draft,
        names: &mut Names,
        notes: &mut Vec<String>,
    ) -> Systems<'a> {
        let mut gpu_models = BTreeMap::new();
        let mut systems = Systems::new();
        for (hardware, hosts) in group_by(self.machines, |machine| &machine.hardware) {
            draft.line("");

            let matrix = hardware.matrix.and_then(|index| self.observed.matrices().nth(index));
            let nvlinks = matrix.and_then(|matrix| Wiring::new(matrix, hardware.nvlinks).per_gpu());

            // A GPU that the library lacks is declared once, before its first system.
            let mut models = Vec::new();
            for gpus in hardware.gpus.iter().chain(&hardware.other_gpus) {
                let model = gpu_models.entry((gpus.vendor, &gpus.product, &gpus.model, nvlinks));
                models.push(
                    model
                        .or_insert_with(|| system::gpu_model(draft, names, gpus, nvlinks, notes))
                        .clone(),
                );
            }

            let name =
                names.take(&format!("{}_server", models.first().map_or("cpu", String::as_str)));
            let system =
                System { name, hosts: &hosts, gpu_models: models, matrix, fabrics: self.fabrics };
            system.write(draft);
            systems.insert(hardware, system.name);
        }
        systems
    }

    fn write_fabrics(
        &self,
        draft: &mut Draft,
        host_arrays: &[HostArray],
        first_pass: Option<&Compilation>,
    ) {
        for (index, Fabric { name, kind, switch, nic_name, csv, .. }) in
            self.fabrics.iter().enumerate()
        {
            let attached =
                host_arrays.iter().filter(|array| array.hardware.ports.contains_key(&index));
            let ports = Vec::from_iter(attached.map(|array| format!("{}.{nic_name}", array.name)));
            let mut fields = format!(
                "attach = {}, leaf = {switch}, spine = {switch}, cabling = \"{name}.csv\", \
                existing = true",
                references(&ports)
            );
            if let Some(ratio) = oversubscription(first_pass, name) {
                fields += &format!(", oversubscription = {ratio}");
            }

            draft.line("");
            draft.assume("the switch model.");
            draft.optional(
                &format!("fabric {name}"),
                format!("fabric {name} : {kind} {{ {fields} }}"),
            );
            draft.files.insert(format!("{name}.csv"), csv.clone());
        }
    }

    /// Writes the pools, except for nodes that run only the control plane. `first_pass` is the same
    /// design, compiled without `resources` fields.
    fn write_pools(&self, draft: &mut Draft, pools: &[Pool], first_pass: Option<&Compilation>) {
        let mut derived = BTreeMap::new();
        if let Some(c) = first_pass {
            for (id, host) in c.design.hosts.with_ids() {
                if let Some(resources) = c.nodes.allocatable(id) {
                    derived.insert(&host.name, resources);
                }
            }
        }

        let index = pool::Index::new(self.machines);
        for pool in pools.iter().filter(|pool| !pool.key.is_reserved) {
            draft.line("");
            pool.write(draft, &index, derived.get(&pool.hosts[0].name).copied());
        }
    }
}

/// The ratio of a fabric's cables, if it exceeds 1:1. The first pass allows any ratio to find it.
fn oversubscription(first_pass: Option<&Compilation>, name: &str) -> Option<String> {
    let Some(c) = first_pass else { return Some("1000:1".into()) };

    let (id, _) = c.design.fabrics.with_ids().find(|(_, fabric)| fabric.at.path() == name)?;
    let ratio = c.topology.fabrics[id].ratio?;
    (ratio.numer() > ratio.denom()).then(|| format!("{}:{}", ratio.numer(), ratio.denom()))
}

fn with_imports(body: Draft) -> Draft {
    let mut draft = Draft::default();
    draft.line("use std");
    if !body.lists.is_empty() {
        let lists = Vec::from_iter(body.lists.keys().cloned()).join(", ");
        draft.line(format!("use nodes.{{{lists}}}"));
    }
    draft.line("");
    draft.append(body);
    draft
}

fn is_hexadecimal(text: &str) -> bool {
    text.chars().all(|c| c.is_ascii_hexdigit())
}

fn pool_name(host: &Machine) -> String {
    if pool::is_reserved(host) {
        return "control".into();
    }
    // Some providers label a group with its ID.
    let is_id = |name: &str| name.len() >= 32 && name.split('-').all(is_hexadecimal);
    if let Some((_, group)) = pool::group_label(host).filter(|(_, group)| !is_id(group)) {
        return group.into();
    }
    match &host.hardware.gpus {
        Some(gpus) => format!("{}_nodes", gpus.model.as_deref().unwrap_or("gpu")),
        None => "workers".into(),
    }
}

/// Writes one `host` array per pool, hardware and control plane role. Records the array names in
/// `Pool::arrays`, which `Pool::write` needs.
fn write_hosts<'a>(
    draft: &mut Draft,
    names: &mut Names,
    pools: &mut [Pool<'a>],
    systems: &Systems,
) -> Vec<HostArray<'a>> {
    draft.line("");
    let mut host_arrays = Vec::new();
    for pool in pools {
        let groups =
            group_by(pool.hosts.clone(), |host| (&host.hardware, pool::is_control_plane(host)));
        for ((hardware, is_control_plane), hosts) in groups {
            let name = names.take(&format!("{}_hosts", pool.name.trim_end_matches("_nodes")));
            let system = &systems[hardware];
            let fields = host_fields(draft, &name, &hosts);
            draft.line(format!("host {name}[{}] : {system} {{ {fields} }}", hosts.len()));

            pool.arrays.push(name.clone());
            host_arrays.push(HostArray { name, hardware, is_control_plane });
        }
    }
    host_arrays
}

fn write_control_plane(draft: &mut Draft, host_arrays: &[HostArray]) {
    let arrays = host_arrays.iter().filter(|array| array.is_control_plane);
    let names = Vec::from_iter(arrays.map(|array| array.name.clone()));
    if !names.is_empty() {
        draft.line("");
        draft.optional(
            "control plane",
            format!("control_plane {{ hosts = {} }}", references(&names)),
        );
    }
}

/// The fields of a host array.
/// Values that differ between the hosts may be added to `draft.lists`.
fn host_fields(draft: &mut Draft, array: &str, hosts: &[&Machine]) -> String {
    let mut fields = vec![hostname_field(draft, array, hosts)];

    let zones = hosts.iter().map(|host| host.label("topology.kubernetes.io/zone").map(quoted));
    if let Some(zones) = zones.collect() {
        fields.push(field_per_host(draft, array, "zone", zones));
    }

    fields.join(", ")
}

/// Values that differ between the hosts go into a list in `nodes.aic`.
fn field_per_host(draft: &mut Draft, array: &str, name: &str, values: Vec<String>) -> String {
    if values.iter().all(|value| *value == values[0]) {
        return format!("{name} = {}", values[0]);
    }
    draft.lists.insert(format!("{array}_{name}"), values);
    format!("{name} = {array}_{name}[index]")
}

fn hostname_field(draft: &mut Draft, array: &str, hosts: &[&Machine]) -> String {
    let names = Vec::from_iter(hosts.iter().map(|host| host.name.as_str()));
    match (names.len(), name_pattern(&names)) {
        (2.., Some(pattern)) => format!("hostname = {pattern}"),
        (2..=3, None) => format!("hostname = {}[index]", list(names)),
        _ => field_per_host(draft, array, "hostname", names.into_iter().map(quoted).collect()),
    }
}

/// A string template that yields the names, if their last numbers are consecutive.
fn name_pattern(names: &[&str]) -> Option<String> {
    let is_digit = |c: char| c.is_ascii_digit();
    let (head, suffix) = names[0].split_at(names[0].rfind(is_digit)? + 1);
    let (prefix, digits) = head.split_at(head.trim_end_matches(is_digit).len());

    let first = u64::from(digits.parse::<u32>().ok()?);
    let width = digits.len();
    for (name, number) in names.iter().zip(first..) {
        if *name != format!("{prefix}{number:0width$}{suffix}") {
            return None;
        }
    }

    let mut expression = if first > 0 { format!("({first} + index)") } else { "index".into() };
    if digits.starts_with('0') && width > 1 {
        expression += &format!(":0{width}");
    }
    Some(format!("\"{prefix}{{{expression}}}{suffix}\""))
}
