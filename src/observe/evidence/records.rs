//! Judges the fields that a tool prints for one GPU, in any of its formats.

use std::sync::LazyLock;

use regex::Regex;

use super::facts::{Gpu, HARDWARE_SLOWDOWN, POWER_BRAKE_SLOWDOWN, THERMAL_SLOWDOWN};
use super::text::{measure, regex};
use super::{Input, Observed};
use crate::support::base::sheet::key;
use crate::support::base::xid;

/// One value that a tool prints for a GPU.
#[derive(Clone)]
pub struct Field<'a> {
    /// The names of the field and its parents, in lower-case letters and digits.
    pub path: String,
    pub value: &'a str,
    pub line: &'a str,
}

impl<'a> Field<'a> {
    pub fn new(name: &str, value: &'a str, line: &'a str) -> Self {
        Self { path: key(name), value, line }
    }
}

/// All fields of one GPU.
pub type Record<'a> = Vec<Field<'a>>;

/// The reason for a doubt about a row of a table.
pub const WRONG_COLUMNS: &str = "this row does not have the columns of its header";

/// Returns `None` if the row does not have one cell for each column.
pub fn of_row<'a>(columns: &[&str], cells: &[&'a str], line: &'a str) -> Option<Record<'a>> {
    if cells.len() != columns.len() {
        return None;
    }
    Some(columns.iter().zip(cells).map(|(column, cell)| Field::new(column, cell, line)).collect())
}

/// The fields that show a fault unless they are off, by the end of their path.
const FLAGS: [(&str, &str); 26] = [
    ("hwthermalslowdown", THERMAL_SLOWDOWN),
    ("swthermalslowdown", THERMAL_SLOWDOWN),
    ("thermalviolationstatus", THERMAL_SLOWDOWN),
    ("prochotviolationstatus", THERMAL_SLOWDOWN),
    ("rowremapfailure", "failed row remapping"),
    ("hwpowerbrakeslowdown", POWER_BRAKE_SLOWDOWN),
    ("hwslowdown", HARDWARE_SLOWDOWN),
    ("remappedrowfailure", "failed row remapping"),
    ("remappedrowsfailure", "failed row remapping"),
    ("remappingfailureoccurred", "failed row remapping"),
    ("remappedrowpending", "pending row remapping"),
    ("remappedrowspending", "pending row remapping"),
    ("retiredpagespending", "pending page retirement"),
    ("blacklist", "pending page retirement"),
    ("pendingretirement", "pending page retirement"),
    ("thresholdexceeded", "too many SRAM errors"),
    ("repairpending", "a pending repair"),
    ("unrepairablememory", "unrepairable memory"),
    ("resetrequired", "that it needs a reset"),
    ("resetrecommended", "that it needs a reset"),
    ("recoveryaction", "that it needs a reset"),
    ("replaynumberrollovers", "PCIe replays that have retrained the link"),
    ("replayrollovercount", "PCIe replays that have retrained the link"),
    ("totaldeferredcount", "deferred ECC errors"),
    ("availabilityhistogramnone", "a memory bank without spare rows"),
    ("unres", "bad pages"),
];
const OFF: [&str; 6] = ["No", "Not Active", "NOT ACTIVE", "0", "None", "No bad pages found."];
const ON: [&str; 7] = ["Yes", "Active", "ACTIVE", "Reset", "Reboot", "Node Reboot", "Drain"];
/// The bits of `nvmlClocksEventReasons` that show a fault. Source: nvml.h.
const SLOWDOWNS: [(u64, &str); 3] =
    [(0x60, THERMAL_SLOWDOWN), (0x80, POWER_BRAKE_SLOWDOWN), (0x08, HARDWARE_SLOWDOWN)];
const BROKEN: [&str; 4] = ["ERR!", "Unknown Error", "GPU requires reset", "GPU is lost"];
const TEMPERATURES: [&str; 5] =
    ["temperaturegpu", "temperaturegpucurrenttemp", "temperaturegputemp", "gputemp", "gput"];
/// From this temperature in °C, only a slowdown flag can show that a GPU is healthy.
pub const HOT: f64 = 90.0;
pub const ECC: &str = "uncorrectable ECC errors";
pub const ERROR_STATE: &str = "an error state";

fn is_absent(value: &str) -> bool {
    let value = value.trim_matches(['[', ']']);
    ["N/A", "Not Supported", "Off"].contains(&value) || value.ends_with("deprecated")
}

fn is_ecc_count(path: &str) -> bool {
    let is_double = path.contains("uncorrect") || path.contains("doublebit");
    is_double && path.contains("volatile")
        || path.ends_with("totaluncorrectablecount")
        || ["doubleecc", "eccdbevoltotal"].contains(&path)
}

fn is_reason_mask(path: &str) -> bool {
    path.starts_with("clock") && path.trim_end_matches("active").ends_with("reasons")
}

/// Whether a GPU is hot, and no field says whether that slows it down.
fn may_be_too_hot(record: &[Field]) -> bool {
    let mut is_hot = false;
    for Field { path, value, .. } in record {
        let is_thermal_flag = path.ends_with("thermalslowdown") && !path.contains("counters");
        if (is_thermal_flag || is_reason_mask(path)) && !is_absent(value) {
            return false;
        }
        is_hot |= TEMPERATURES.contains(&&**path) && measure(value, &["°C", "C"]) >= Some(HOT);
    }
    is_hot
}

/// Whether a field says something about the identity or the health of a GPU.
enum Reading {
    Judged,
    Ignored,
}

/// Applies a field to the GPU. Returns `None` if its value is not understood.
fn apply(gpu: &mut Gpu, path: &str, value: &str) -> Option<Reading> {
    let value = value.trim_end_matches(" bank(s)").trim_end_matches(" group(s)");

    // This field can have an error value on a healthy GPU.
    if path == "addressingmode" {
        return Some(Reading::Ignored);
    }
    if BROKEN.iter().any(|text| value.contains(text)) {
        gpu.faults.push(ERROR_STATE);
        return Some(Reading::Judged);
    }
    if is_ecc_count(path) {
        return apply_ecc_count(gpu, value);
    }

    // These counters have the names of flags, but show the past.
    if path.contains("counters") {
        return Some(Reading::Ignored);
    }
    if let Some((_, fault)) = FLAGS.iter().find(|(end, _)| path.ends_with(end)) {
        return apply_flag(gpu, fault, value);
    }

    match path {
        "fabricstate" | "fabricstatus" => Some(apply_fabric_state(gpu, value)),
        _ if is_absent(value) => Some(Reading::Ignored),
        "xiderrors" => apply_xid(gpu, value),
        _ if is_reason_mask(path) => apply_reason_mask(gpu, value),
        _ => apply_property(gpu, path, value),
    }
}

fn apply_ecc_count(gpu: &mut Gpu, value: &str) -> Option<Reading> {
    if !is_absent(value) && value.parse::<u64>().ok()? > 0 {
        gpu.faults.push(ECC);
    }
    gpu.shows_health = true;
    Some(Reading::Judged)
}

fn apply_flag(gpu: &mut Gpu, fault: &'static str, value: &str) -> Option<Reading> {
    if is_absent(value) || OFF.contains(&value) {
        return Some(Reading::Judged);
    }
    if ON.iter().any(|on| value.starts_with(on)) || value.parse::<u64>().is_ok() {
        gpu.faults.push(fault);
        return Some(Reading::Judged);
    }
    None
}

fn apply_fabric_state(gpu: &mut Gpu, value: &str) -> Reading {
    if !is_absent(value) && !["Completed", "Success", "SUCCESS"].contains(&value) {
        gpu.faults.push("that Fabric Manager has not set it up");
    }
    Reading::Judged
}

fn apply_xid(gpu: &mut Gpu, value: &str) -> Option<Reading> {
    static HARMLESS: LazyLock<Regex> =
        LazyLock::new(|| regex(&format!("^({}|{})$", xid::IGNORE, xid::RESTART_APPLICATION)));

    value.parse::<u16>().ok()?;
    if !HARMLESS.is_match(value) {
        gpu.faults.push("an Xid error");
    }
    Some(Reading::Judged)
}

fn apply_reason_mask(gpu: &mut Gpu, value: &str) -> Option<Reading> {
    let bits = match value.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16).ok()?,
        None => value.parse().ok()?,
    };
    if let Some((_, fault)) = SLOWDOWNS.iter().find(|(mask, _)| bits & mask > 0) {
        gpu.faults.push(fault);
    }
    Some(Reading::Judged)
}

/// Applies a field that describes the GPU. Each tool has its own field names. Returns `None` if the
/// value is not understood.
fn apply_property(gpu: &mut Gpu, path: &str, value: &str) -> Option<Reading> {
    match path {
        "name" | "gpuname" | "modelname" | "productname" | "asicmarketname" | "cardseries" => {
            gpu.name = value.into()
        }
        "pcibusid" | "pcipcibusid" | "gpubusid" | "bdf" | "busbdf" | "pcibus"
            if value.contains(':') =>
        {
            gpu.bus = value.into()
        }
        "uuid" | "gpuuuid" => gpu.uuid = value.into(),
        "index" | "gpu" => gpu.index = Some(value.parse().ok()?),
        "driverversion" => gpu.driver = value.into(),
        "asicdeviceid" | "cardmodel" => gpu.pci_id = value.trim_start_matches("0x").into(),
        "memorytotal" | "memorytotalmib" | "fbmemoryusagetotal" => {
            gpu.mebibytes = Some(measure(value, &["MiB"])?)
        }
        "pciewidth" => gpu.lanes = Some((measure(value, &["x"])?, 16.0)),
        _ if is_link_width(path) => {
            let width = measure(value, &["x"])?;
            let (current, max) = gpu.lanes.get_or_insert((0.0, 0.0));
            if path.contains("current") {
                *current = width;
            } else {
                *max = width;
            }
        }
        // The value is not kept, but it must be plausible.
        _ if TEMPERATURES.contains(&path) => _ = temperature(value, &["°C", "C"])?,
        _ => return Some(Reading::Ignored),
    }
    Some(Reading::Judged)
}

fn is_link_width(path: &str) -> bool {
    path.contains("width") && path.contains("link") && !path.contains("band")
}

/// A temperature that a GPU can have. A higher one comes from a damaged line.
pub fn temperature(text: &str, units: &[&str]) -> Option<f64> {
    measure(text, units).filter(|degrees| *degrees < 150.0)
}

/// The value of the field whose path has the first of these ends.
fn value_of<'a>(record: &[Field<'a>], ends: &[&str]) -> Option<&'a str> {
    let field =
        ends.iter().find_map(|end| record.iter().find(|field| field.path.ends_with(end)))?;
    Some(field.value)
}

/// An idle link saves power with a lower generation, so only a busy GPU shows this fault.
fn has_slow_link(record: &[Field]) -> bool {
    let load =
        value_of(record, &["utilizationgpu", "gpuutil"]).and_then(|load| measure(load, &["%"]));
    let has_full_clocks = value_of(record, &["performancestate"]) == Some("P0")
        && value_of(record, &["reasonsidle"]) == Some("Not Active");
    let generation = value_of(record, &["pciegenerationcurrent", "pcielinkgencurrent"]);
    (load > Some(50.0) || has_full_clocks) && matches!(generation, Some("1" | "2"))
}

const ODD_VALUE: &str = "this value of a GPU is not understood";

/// The fields with a number that tells which GPU a record describes.
const IDENTITY: [&str; 5] = ["index", "gpu", "memorytotal", "memorytotalmib", "fbmemoryusagetotal"];

/// Returns the GPU, and the number of its identity and health fields that were understood.
fn gpu(input: &Input, observed: &mut Observed, record: &[Field]) -> (Gpu, usize) {
    let mut gpu = Gpu::default();
    let mut judged = 0;
    for field in record {
        match apply(&mut gpu, &field.path, field.value) {
            Some(Reading::Judged) => judged += 1,
            Some(Reading::Ignored) => {}
            None if IDENTITY.contains(&&*field.path) => {
                observed.doubt(input, field.line, ODD_VALUE)
            }
            None => {
                // The field exists, so this GPU lacks nothing that the others have.
                judged += 1;
                observed.doubt_health(input, field.line, ODD_VALUE);
            }
        }
    }

    let mode = record.iter().find(|field| field.path.starts_with("migmodecurrent"));
    gpu.mig = mode.map(|field| super::facts::Mig::of_mode(field.value)).unwrap_or_default();

    // `apply_property` leaves a link width at 0 if the record lacks it.
    gpu.lanes = gpu.lanes.filter(|(current, max)| *current > 0.0 && *max > 0.0);
    if has_slow_link(record) {
        gpu.faults.push("a PCIe link of generation 1 or 2 under load");
    }
    if may_be_too_hot(record) {
        gpu.shows_health = false;
    }
    (gpu, judged)
}

/// Reads one GPU from each record. All GPUs of an output have the same fields.
pub fn gpus(input: &Input, observed: &mut Observed, records: &[Record]) -> Vec<Gpu> {
    let (gpus, judged): (Vec<Gpu>, Vec<usize>) =
        records.iter().map(|record| gpu(input, observed, record)).unzip();

    if let Some(most) = judged.iter().max()
        && let Some(short) = judged.iter().position(|count| count < most)
    {
        let line = records[short].first().map_or(&input.text[..0], |field| field.line);
        observed.doubt(input, line, "this GPU lacks fields that the others have");
    }
    gpus
}

/// The `key : value` lines of an indented tree, with the keys of their parents.
pub fn tree<'a>(lines: &[&'a str]) -> Vec<Field<'a>> {
    let (mut parents, mut out) = (Vec::<(usize, String)>::new(), Vec::new());
    for line in lines.iter().filter(|line| !line.trim().is_empty()) {
        let indent = line.len() - line.trim_start().len();
        let (name, value) = line.split_once(':').unwrap_or((line, ""));
        parents.retain(|(outer, _)| *outer < indent);
        let path = parents.last().map_or(String::new(), |(_, path)| path.clone()) + &key(name);
        match value.trim() {
            "" => parents.push((indent, path)),
            value => out.push(Field { path, value, line }),
        }
    }
    out
}

/// The lines from each line that `is_head` accepts to the next.
pub fn blocks(text: &str, is_head: impl Fn(&str) -> bool) -> Vec<Vec<&str>> {
    let mut out: Vec<Vec<&str>> = Vec::new();
    for line in text.lines() {
        if is_head(line) {
            out.push(vec![line]);
        } else if let Some(block) = out.last_mut() {
            block.push(line);
        }
    }
    out
}

/// Whether a string is a PCI address with its domain.
pub fn is_bus(text: &str) -> bool {
    text.matches(':').count() == 2
        && text.contains('.')
        && text.chars().all(|c| c.is_ascii_hexdigit() || ":.".contains(c))
}
