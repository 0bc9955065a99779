//! Reads the metrics of the DCGM exporter.

use std::collections::BTreeMap;

use super::facts::Value;
use super::gpus::Listing;
use super::records::{self, Field, Record};
use super::text::measure;
use super::{Input, Observed};
use crate::support::base::dcgm::{self, Metric, Series};

/// One line of a scrape.
struct Sample<'a> {
    line: &'a str,
    /// The name without DCGM's prefix.
    name: &'a str,
    /// Set for a metric whose name depends on the exporter's version.
    series: Option<&'static Series>,
    labels: &'a str,
    value: &'a str,
}

impl<'a> Sample<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let rest = line.strip_prefix("DCGM_FI_DEV_").or(line.strip_prefix("DCGM_EXP_"))?;
        let (name, _) = rest.split_once('{')?;
        let (full_name, _) = line.split_once('{')?;
        let (labels, rest) = line.rsplit_once('}')?;
        let value = rest.split_whitespace().next().unwrap_or("");
        Some(Self { line, name, series: dcgm::find(full_name), labels, value })
    }

    /// Prometheus adds `exported_` to a label that it also sets. A missing label is empty.
    fn label(&self, name: &str) -> &'a str {
        for before in ["exported_", ",", "{"] {
            if let Some((_, rest)) = self.labels.split_once(&format!("{before}{name}=\"")) {
                return rest.split('"').next().unwrap_or(rest);
            }
        }
        ""
    }

    fn host(&self) -> &'a str {
        match self.label("Hostname") {
            "" => self.label("hostname"),
            name => name,
        }
    }

    /// The utilisation from 0 to 1, if this sample has it.
    fn busy_share(&self) -> Option<f64> {
        let series = self.series.filter(|series| series.metric == Metric::Utilisation)?;
        let percent = measure(self.value, &[])? * f64::from(series.factor);
        Some(percent / 100.0)
    }

    /// The sample under the name by which `records` judges it.
    fn field(&self) -> Field<'a> {
        if self.name == "XID_ERRORS_COUNT" && self.value != "0" {
            return Field::new("Xid errors", self.label("xid"), self.line);
        }
        let name = match self.series.map(|series| series.metric) {
            Some(Metric::LastXid) => "Xid errors",
            Some(Metric::Temperature) => "GPU temp",
            Some(Metric::RowRemapFailure) => "Row remap failure",
            _ => self.name,
        };
        Field::new(name, self.value, self.line)
    }
}

/// The GPU utilisations of a pod, from 0 to 1.
struct Load<'a> {
    at: &'a str,
    shares: Vec<f64>,
}

#[derive(Default)]
struct Scrapes<'a> {
    /// The keys are the namespace and the name.
    pods: BTreeMap<(&'a str, &'a str), Load<'a>>,
    /// The records of each host, by the index of the GPU.
    hosts: BTreeMap<&'a str, BTreeMap<&'a str, Record<'a>>>,
}

impl<'a> Scrapes<'a> {
    /// Stores a utilisation sample under its pod, and any other sample under its GPU.
    fn add(&mut self, sample: &Sample<'a>) {
        if let Some(share) = sample.busy_share() {
            let pod = (sample.label("namespace"), sample.label("pod"));
            let load = self.pods.entry(pod).or_insert(Load { at: sample.line, shares: Vec::new() });
            load.shares.push(share);
            return;
        }

        let index = sample.label("gpu");
        if !index.is_empty() {
            let gpus = self.hosts.entry(sample.host()).or_default();
            let record =
                gpus.entry(index).or_insert_with(|| vec![Field::new("index", index, sample.line)]);
            record.push(sample.field());
        }
    }
}

/// Reads one or more scrapes. The samples of each pod are averaged.
pub(super) fn read(input: &Input, observed: &mut Observed) -> bool {
    let mut scrapes = Scrapes::default();
    for sample in input.text.lines().filter_map(Sample::parse) {
        scrapes.add(&sample);
    }
    let is_found = !scrapes.pods.is_empty() || !scrapes.hosts.is_empty();

    for (host, gpus) in scrapes.hosts {
        add_gpus(input, observed, host, &Vec::from_iter(gpus.into_values()));
    }
    for ((namespace, pod), Load { at, shares }) in scrapes.pods {
        let busy = shares.iter().sum::<f64>() / shares.len() as f64;
        observed.add(
            input,
            at,
            Value::Utilisation { namespace: namespace.into(), pod: pod.into(), busy },
        );
    }
    is_found
}

fn add_gpus(input: &Input, observed: &mut Observed, host: &str, records: &[Record]) {
    // In Kubernetes, the label can name the exporter's pod.
    let is_pod = host.is_empty() || host.contains("dcgm");
    let input = &Input { host: if is_pod { input.host } else { host }, ..*input };

    // A query can select some GPUs.
    let gpus = records::gpus(input, observed, records);
    Listing { at: records[0][0].line, gpus, is_whole: false }.add(input, observed);
}
