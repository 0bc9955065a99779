//! Applies the output of tools that run on a host, such as `nvidia-smi` and `lscpu`.

use std::collections::{BTreeMap, BTreeSet};

use super::gpus::{Gpus, Library};
use super::machine::{Hardware, Machine, index_by_name};
use super::nvlinks::Links;
use crate::observe::evidence::Observed;
use crate::observe::evidence::facts::{Fact, Gpu, Mig, Value};
use crate::observe::evidence::topology_matrix::Matrix;
use crate::support::base::SourceMap;
use crate::support::base::compact::{Order as _, set_of};
use crate::support::base::names::{count_of, device, named_in_path};

/// A fact about the hardware of one host.
struct Report<'a> {
    fact: &'a Fact,
    path: &'a str,
    /// The index of the host, if the report or its path names one.
    host: Option<usize>,
    /// For a matrix, the index of the first matrix with the same content.
    matrix: Option<usize>,
}

pub struct Reports<'a> {
    all: Vec<Report<'a>>,
    /// The hardware of each host without the reports. It shows which hosts are alike.
    listed: Vec<Hardware>,
    library: &'a Library,
}

impl<'a> Reports<'a> {
    /// The first pass: gives each host the facts of its own reports, and adds missing hosts.
    pub fn collect(
        observed: &'a Observed,
        sources: &'a SourceMap,
        library: &'a Library,
        machines: &mut Vec<Machine>,
        notes: &mut Vec<String>,
    ) -> Self {
        let mut all = hardware_reports(observed, sources);
        find_hosts(&mut all, machines);
        if machines.is_empty() && !all.is_empty() {
            add_unnamed_hosts(&mut all, machines);
            find_hosts(&mut all, machines);
            notes.push(
                "the input has no host names; check `hostname` and the number of hosts".into(),
            );
        }

        let listed = machines.iter().map(|machine| machine.hardware.clone()).collect();

        // A matrix has all GPUs, but another report can be limited to some of them.
        all.order_by_key(|report| report.matrix.is_none());
        for report in &all {
            if let Some(host) = report.host {
                report.apply(&mut machines[host].hardware, library);
                machines[host].driver = machines[host].driver.take().or(report.driver());
                if let Some(layout) = report.layout() {
                    machines[host].mig = layout.to_vec();
                }
            }
            notes.extend(report.omission().filter(|note| !notes.contains(note)));
        }
        Self { all, listed, library }
    }

    /// The second pass: fills the gaps of a host from the reports of similar hosts.
    pub fn guess_missing(&self, machines: &mut [Machine], notes: &mut Vec<String>) {
        self.share_matrices(machines, notes);
        self.share_only_model(machines);

        // The library outranks a report, in which a host can have lost links.
        for Machine { hardware, .. } in machines {
            let model = hardware.gpus.as_ref().and_then(|gpus| gpus.model.as_ref());
            if let Some(model) = model {
                hardware.nvlinks = self.library.nvlinks_of(model);
            }
        }
    }

    fn share_only_model(&self, machines: &mut [Machine]) {
        let mut models = BTreeMap::new();
        for report in &self.all {
            if let Value::Gpus(gpus) = &report.fact.value {
                models.extend(
                    gpus.iter().filter(|gpu| !gpu.name.is_empty()).map(|gpu| (&gpu.name, gpu)),
                );
            }
        }
        let [only] = Vec::from_iter(models.into_values())[..] else { return };

        for gpus in machines.iter_mut().filter_map(|machine| machine.hardware.gpus.as_mut()) {
            if gpus.product.is_empty() {
                identify(gpus, only, self.library);
            }
        }
    }

    fn share_matrices(&self, machines: &mut [Machine], notes: &mut Vec<String>) {
        let lists_gpus = self.listed.iter().any(|hardware| hardware.gpus.is_some());
        let reported = set_of(self.all.iter().filter_map(|report| report.host));
        let mut shared = BTreeSet::new();

        for report in &self.all {
            let Value::Matrix(matrix) = &report.fact.value else { continue };
            let count = matrix.gpus.len() as i128;
            let origin = report.host.map(|host| &self.listed[host]);
            if !shared.insert((report.matrix, origin)) {
                continue;
            }

            for (index, Machine { hardware, node, .. }) in machines.iter_mut().enumerate() {
                let fits = match &hardware.gpus {
                    Some(gpus) => gpus.count == count,
                    None => node.is_none() && !lists_gpus && !reported.contains(&index),
                };
                let is_alike = origin.is_none_or(|origin| *origin == self.listed[index]);
                if fits && is_alike && hardware.matrix.is_none() {
                    hardware.gpus.get_or_insert(Gpus::of_matrix(count));
                    hardware.matrix = report.matrix;
                }
            }

            if machines.iter().all(|machine| machine.hardware.matrix != report.matrix) {
                let gpus = count_of(matrix.gpus.len(), "GPU");
                notes.push(format!(
                    "{} was not used, because no other host has {gpus}",
                    report.path
                ));
            }
        }
    }
}

impl Report<'_> {
    fn driver(&self) -> Option<String> {
        let Value::Gpus(gpus) = &self.fact.value else { return None };
        let version = &gpus.first().filter(|gpu| !gpu.is_amd)?.driver;
        version.contains('.').then(|| version.clone())
    }

    /// The MIG profiles, if all GPUs have the same ones.
    fn layout(&self) -> Option<&[String]> {
        let Value::Gpus(gpus) = &self.fact.value else { return None };
        let Mig::Instances(layout) = &gpus.first()?.mig else { return None };
        gpus.iter().all(|gpu| gpu.mig == gpus[0].mig).then_some(layout)
    }

    /// What the report states, but the design cannot keep.
    fn omission(&self) -> Option<String> {
        let what = match &self.fact.value {
            Value::Architecture(name) if !["x86_64", "aarch64"].contains(&name.as_str()) => {
                format!("the architecture {name} was not imported")
            }
            Value::Threads(_) | Value::Memory { .. } if self.host.is_none() => {
                "the CPUs and the memory were not imported; name the file after its host".into()
            }
            Value::Gpus(_) if self.host.is_none() => {
                "the GPU count was not imported; name the file after its host".into()
            }
            Value::Gpus(gpus) if gpus.iter().any(|gpu| gpu.mig == Mig::On) => {
                "MIG is enabled, but only `nvidia-smi -L` lists the instances to import".into()
            }
            Value::Gpus(gpus)
                if self.layout().is_none()
                    && gpus.iter().any(|gpu| matches!(gpu.mig, Mig::Instances(_))) =>
            {
                "the MIG instances were not imported, because they differ between the GPUs".into()
            }
            _ => return None,
        };
        Some(format!("{}: {what}", self.path))
    }

    /// Fills the values that are still unknown.
    fn apply(&self, hardware: &mut Hardware, library: &Library) {
        let counted = |count: usize| Gpus { assumed: None, ..Gpus::of_matrix(count as i128) };

        match &self.fact.value {
            Value::Matrix(matrix) => {
                let gpus = hardware.gpus.get_or_insert(counted(matrix.gpus.len()));
                if gpus.count == matrix.gpus.len() as i128 {
                    hardware.matrix = hardware.matrix.or(self.matrix);
                }
            }
            Value::Gpus(all) if hardware.other_gpus.is_empty() => {
                hardware.nvlinks = hardware.nvlinks.or(Links::reported(all));
                let mut models = by_model(all, library);
                let gpus = hardware.gpus.get_or_insert(counted(all.len()));
                if models.len() > 1 {
                    hardware.other_gpus = models.split_off(1);
                    (hardware.gpus, hardware.matrix) = (models.pop(), None);
                } else {
                    identify(gpus, &all[0], library);
                }
            }
            Value::Architecture(name) => hardware.is_arm |= name == "aarch64",
            Value::ThreadsPerCore(count) => hardware.has_siblings = Some(*count > 1),
            Value::Threads(count) => hardware.threads = hardware.threads.or(Some((*count).into())),
            Value::Memory { bytes } => hardware.memory = hardware.memory.or(Some(*bytes as i128)),
            Value::NumaNodes(lists) => hardware.numa_nodes.clone_from(lists),
            _ => {}
        }
    }
}

/// Describes GPUs without a library model by one GPU of a report.
fn identify(gpus: &mut Gpus, reported: &Gpu, library: &Library) {
    let found = library.identify(reported, gpus.count);

    // A modified card has the name of a library GPU, but another size. Only some reports show it.
    if gpus.product == found.product {
        match (reported.mebibytes, gpus.mebibytes) {
            (Some(_), _) if found.model.is_none() => gpus.model = None,
            (None, Some(_)) if gpus.model.is_none() => return,
            _ => {}
        }
    }

    let is_news = found.model.is_some()
        || !found.product.is_empty()
        || gpus.product.is_empty() && reported.is_amd;
    if gpus.model.is_none() && is_news {
        *gpus = Gpus {
            mebibytes: gpus.mebibytes.or(found.mebibytes),
            capability: if found.model.is_none() { gpus.capability.take() } else { None },
            assumed: found.assumed.or(gpus.assumed),
            ..found
        };
    }
}

/// The GPUs of a report, with one entry for each model.
fn by_model(reported: &[Gpu], library: &Library) -> Vec<Gpus> {
    let mut models: Vec<Gpus> = Vec::new();
    for gpu in reported {
        let found = library.identify(gpu, 1);
        let is_same = |known: &&mut Gpus| {
            known.model == found.model && (known.model.is_some() || known.product == found.product)
        };
        match models.iter_mut().find(is_same) {
            Some(known) => known.count += 1,
            None => models.push(found),
        }
    }
    models
}

fn hardware_reports<'a>(observed: &'a Observed, sources: &'a SourceMap) -> Vec<Report<'a>> {
    let content = |matrix: &'a Matrix| {
        (&matrix.nics, Vec::from_iter(matrix.gpus.iter().map(|row| (&row.paths, &row.cpus))))
    };
    let mut distinct = BTreeMap::new();
    for (index, matrix) in observed.matrices().enumerate() {
        distinct.entry(content(matrix)).or_insert(index);
    }

    let mut reports = Vec::new();
    for fact in &observed.facts {
        let matrix = match &fact.value {
            Value::Matrix(matrix) => Some(distinct[&content(matrix)]),
            Value::Gpus(gpus) if !gpus.is_empty() => None,
            Value::Threads(_)
            | Value::Memory { .. }
            | Value::NumaNodes(_)
            | Value::Architecture(_)
            | Value::ThreadsPerCore(_) => None,
            _ => continue,
        };
        reports.push(Report { fact, path: &sources.get(fact.at.file).name, host: None, matrix });
    }
    reports
}

/// Finds the host of each report as `aic verify` does. Adds the hosts that only a report names.
fn find_hosts(reports: &mut [Report], machines: &mut Vec<Machine>) {
    let mut by_name = index_by_name(machines);

    for report in reports.iter_mut().filter(|report| report.host.is_none()) {
        let name = &*report.fact.host;
        let find = |name: &str| by_name.get(name).or_else(|| by_name.get(&device(name))).copied();
        report.host = find(name).or_else(|| named_in_path(report.path, find));

        if report.host.is_none() && !name.is_empty() {
            report.host = Some(machines.len());
            by_name.insert(device(name), machines.len());
            machines.push(Machine::new(name));
        }
    }

    if machines.len() == 1 {
        reports.iter_mut().for_each(|report| report.host = Some(0));
    }
}

/// Adds one host for each report of the most detailed kind.
fn add_unnamed_hosts(reports: &mut [Report], machines: &mut Vec<Machine>) {
    let detail = |report: &Report| match report.fact.value {
        Value::Matrix(_) => 3,
        Value::Gpus(_) => 2,
        Value::Threads(_) => 1,
        _ => 0,
    };
    let most = reports.iter().map(detail).max();
    let files = set_of(reports.iter().map(|report| report.path)).len();

    let mut chosen =
        Vec::from_iter(reports.iter_mut().filter(|report| Some(detail(report)) == most));
    chosen.dedup_by(|a, b| a.path == b.path && a.matrix.is_none());
    let paths = Vec::from_iter(chosen.iter().map(|report| report.path));

    // A host with several files has a directory.
    let [by_file, by_directory] = [0, 1].map(|level| names_at(&paths, level));
    let names =
        if files > paths.len() { by_directory.or(by_file) } else { by_file.or(by_directory) };

    for (index, report) in chosen.into_iter().enumerate() {
        report.host = Some(index);
        machines.push(match &names {
            Some(names) => Machine::new(&names[index]),
            None => Machine::new(&format!("gpu-{index}")),
        });
    }
}

/// Host names from the paths' components, counted from the end, if they are valid and distinct.
fn names_at(paths: &[&str], level: usize) -> Option<Vec<String>> {
    let mut names = Vec::new();
    for path in paths {
        let name = path.rsplit('/').nth(level)?.split(['.', '_']).next()?.to_lowercase();
        let is_word =
            |word: &str| !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric());
        if name.len() > 63 || !name.split('-').all(is_word) {
            return None;
        }
        names.push(name);
    }
    (set_of(&names).len() == names.len()).then_some(names)
}
