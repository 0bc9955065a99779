//! Parses a cable list into rows with two ends each. Device and port names are resolved later, when
//! the fabric is planned.

use std::sync::Arc;

use super::File;
use super::columns::{self, CABLE_COLUMNS, HEADER_SEARCH_ROWS};
use crate::language::design::{CableEnd, CableRow, Design, Fabric, FabricId, Made, RowFault};
use crate::support::base::compact::set_of;
use crate::support::base::sheet::{self, Row, RowReader, key};
use crate::support::base::{Span, parallel};

/// Reads the cables of each fabric in `ids`. Adds invalid rows to `errors`.
pub fn read(
    design: &Design,
    ids: &[FabricId],
    file: &File,
    errors: &mut Vec<RowFault>,
) -> Result<Vec<Arc<[CableRow]>>, RowFault> {
    let rows = file.first_rows(HEADER_SEARCH_ROWS)?;
    let detected = find_header(design, &rows);
    let example = "a_device = \"…\", a_port = \"…\", b_device = \"…\", b_port = \"…\"";
    let missing =
        "device and port columns for both cable ends (in NetBox, export with \"All Data\")";
    let (head, layout) =
        detected.ok_or_else(|| columns::no_header(file, &rows, missing, example))?;

    let ends = layout.sides.iter().flat_map(|side| {
        [side.device, side.port]
            .into_iter()
            .chain(side.location.into_iter().flat_map(<[usize; 2]>::from))
    });
    let (header, columns, delimiter) = (&rows[head], set_of(ends), sheet::delimiter(&file.text));
    let bytes = file.text.as_bytes();
    let is_delimiter = |at: u32| bytes.get(at as usize) == Some(&delimiter);

    let mut parts = parallel::each(&sheet::parts(file.id, &file.text), 2, |text| {
        let mut reader = RowReader::new(text.clone(), delimiter);
        let mut part = Part { cables: vec![Vec::new(); ids.len()], ..Part::default() };
        while let Some(row) = reader.next_row() {
            if row.at.start > header.at.start {
                for cell in columns.iter().filter_map(|column| row.cells.get(*column)) {
                    // Adjacent cells share one span, which saves memory.
                    match part.shown.last_mut() {
                        Some(last) if last.end + 1 == cell.at.start && is_delimiter(last.end) => {
                            last.end = cell.at.end;
                        }
                        _ => part.shown.push(cell.at),
                    }
                }
                if layout.is_cable(row, header) {
                    part.add(design, ids, &layout, row);
                }
            }
        }
        part
    });

    let shown = parts.iter_mut().flat_map(|part| std::mem::take(&mut part.shown));
    file.show(shown.chain([header.at]).collect());
    errors.extend(parts.iter_mut().flat_map(|part| std::mem::take(&mut part.errors)));

    let has_errors = !errors.is_empty();
    let of_fabric = |index: usize| {
        Vec::from_iter(parts.iter_mut().map(|part| std::mem::take(&mut part.cables[index])))
    };
    let cables = parallel::consume((0..ids.len()).map(of_fabric).collect(), concatenate);
    for (id, _) in ids.iter().zip(&cables).filter(|(_, rows)| rows.is_empty() && !has_errors) {
        let message =
            format!("{} lists no cables for fabric `{}`", file.path, design.fabrics[*id].name);
        let help = "add one row per cable, or remove `cabling`";
        errors.push(RowFault::new(header.at, message, help));
    }
    Ok(cables)
}

fn concatenate(parts: Vec<Vec<CableRow>>) -> Arc<[CableRow]> {
    let (count, mut cables) = (parts.iter().map(Vec::len).sum(), parts.into_iter().flatten());
    // An iterator of known length fills the slice without a temporary vector.
    (0..count).map(|_: usize| cables.next().expect("the rows were counted")).collect()
}

/// The results from consecutive rows of a list.
#[derive(Default)]
struct Part {
    /// The cables of each fabric.
    cables: Vec<Vec<CableRow>>,
    errors: Vec<RowFault>,
    /// The cells that diagnostics may show.
    shown: Vec<Span>,
}

impl Part {
    fn add(&mut self, design: &Design, ids: &[FabricId], layout: &Layout, row: &Row) {
        for (id, cables) in ids.iter().zip(&mut self.cables) {
            if layout.belongs_to(design, &design.fabrics[*id], row) {
                match layout.cable(row) {
                    Ok(cable) => cables.extend(cable),
                    Err(error) => return self.errors.push(error),
                }
            }
        }
    }
}

fn find_header(design: &Design, rows: &[Row]) -> Option<(usize, Layout)> {
    let mut first = rows.iter().take(HEADER_SEARCH_ROWS).enumerate();
    first.find_map(|(n, row)| Some((n, Layout::from_header(design, row)?)))
}

/// A cable, with the fabric or protocol that its row names.
pub(crate) type ListedCable = (Option<String>, CableRow);

pub(super) fn has_header(design: &Design, rows: &[Row]) -> bool {
    find_header(design, rows).is_some()
}

/// Reads the cables of all fabrics. Returns `None` if the table is not a cable list.
pub(super) fn read_all(
    design: &Design,
    file: &File,
    skipped: &mut Vec<String>,
) -> Option<Result<Vec<ListedCable>, RowFault>> {
    let rows = file.rows().ok()?;
    let (head, layout) = find_header(design, &rows)?;
    *skipped = columns::other_headers(&rows[head], &layout.columns());

    let body = rows[head + 1..].iter().filter(|row| layout.is_cable(row, &rows[head]));
    let cables = body.filter_map(|row| {
        let fabric = text(row, layout.fabric_or_protocol).map(str::to_owned);
        Some(layout.cable(row).transpose()?.map(|cable| (fabric, cable)))
    });
    Some(cables.collect())
}

/// The names that column headers use for the two ends.
const SIDES: [&str; 2] = [
    "a sidea aside aend src source from local 本端",
    "b z sideb sidez bside zside bend zend dst dest destination to remote peer 对端",
];

/// Header patterns for the columns of one end. `%` is replaced with a name from `SIDES`.
const DEVICE: &str = "%device %nodename %node %hostname %host device% gerät% 设备% %设备 %name %";
const PORT: &str = "%port %hcaport %physicalport %interface port% interface% termination% \
    abschlusspunkt% %端口 本端% 对端% %name";
const RACK: &str = "%rack rack%";
const UNIT: &str = "%u %ru";

/// A list can also name its ends by what they are. Each entry has the headers of a device and of
/// its port.
const NAMED_ENDS: [[&str; 2]; 2] = [
    [
        "host hostname server servername node nodename device devicename",
        "hostport serverport nodeport deviceport hostinterface serverinterface nodeinterface \
        hostnic servernic nicport hcaport nic hca interface port",
    ],
    [
        "switch switchname switchhostname leaf leafswitch tor torswitch",
        "switchport switchinterface leafport leafinterface torport port interface",
    ],
];

/// The column indices for one cable end.
struct Side {
    device: usize,
    port: usize,
    location: Option<(usize, usize)>,
    /// The column with the NetBox termination type.
    kind: Option<usize>,
}

impl Side {
    fn from_header(design: &Design, header: &[String], end: usize) -> Option<Self> {
        let find = |field: &str, forms: &str, shared: &[&str]| {
            let aliases = forms
                .split(' ')
                .flat_map(|form| SIDES[end].split(' ').map(|side| form.replace('%', side)));
            let names = columns::names(design, field, &aliases.collect::<Vec<_>>().join(" "));
            columns::find(header, &names).or_else(|| repeated(header, shared, end))
        };

        let device = find(CABLE_COLUMNS[2 * end], DEVICE, &["name", "device", "node"])
            .or_else(|| repeated(header, &["hostname"], end))?;
        let port = find(CABLE_COLUMNS[2 * end + 1], PORT, &["port", "hcaport", "interface"])
            .filter(|port| *port != device)?;
        let location = find("", RACK, &["rack"]).zip(find("", UNIT, &["u", "ru"]));
        Some(Self { device, port, location, kind: find("", "%type", &[]) })
    }

    /// The ends of a list such as `Host, Host Port, Switch, Switch Port`.
    fn of_host_and_switch(header: &[String]) -> Option<[Self; 2]> {
        let find = |names: &str, taken: Option<usize>| {
            names.split(' ').find_map(|name| {
                (0..header.len()).find(|at| header[*at] == name && Some(*at) != taken)
            })
        };
        let [[host, host_port], [switch, switch_port]] = NAMED_ENDS;
        let (host, switch) = (find(host, None)?, find(switch, None)?);
        let mut host_port = find(host_port, None)?;
        let mut switch_port = find(switch_port, Some(host_port))?;

        // Ports with equal headers have the order of their devices.
        if header[host_port] == header[switch_port] && switch < host {
            std::mem::swap(&mut host_port, &mut switch_port);
        }
        Some([(host, host_port), (switch, switch_port)].map(|(device, port)| Self {
            device,
            port,
            location: None,
            kind: None,
        }))
    }

    fn end(&self, row: &Row) -> Option<CableEnd> {
        // NetBox appends a label or asset tag to the name, in parentheses.
        let name = |column: usize| {
            let text = &*row.get(column)?.text;
            if text.bytes().any(|byte| byte == b'(') { text.split(" (").next() } else { Some(text) }
        };
        let location = self
            .location
            .and_then(|(rack, unit)| Some((name(rack)?.to_owned(), sheet::whole(name(unit)?)?)));
        Some(CableEnd {
            device: name(self.device)?.to_owned(),
            port: name(self.port).unwrap_or_default().to_owned(),
            place: location,
        })
    }

    fn has_kind(&self, row: &Row, kinds: &[&str]) -> bool {
        row.get(self.kind).is_some_and(|cell| kinds.iter().any(|kind| cell.text.contains(kind)))
    }
}

/// Finds a column whose header is repeated for both ends, as in older NVIDIA lists. The first match
/// is one end and the last match is the other.
fn repeated(header: &[String], names: &[&str], end: usize) -> Option<usize> {
    let mut all = (0..header.len()).filter(|column| names.contains(&&*header[*column]));
    Some([all.next()?, all.next_back()?][end])
}

/// The column layout of a cable list.
struct Layout {
    sides: [Side; 2],
    fabric: Option<usize>,
    protocol: Option<usize>,
    /// The first of the two columns above.
    fabric_or_protocol: Option<usize>,
    speed: Option<usize>,
    label: Option<usize>,
    medium: Option<usize>,
    length: Option<usize>,
    length_unit: Option<usize>,
}

fn text(row: &Row, column: Option<usize>) -> Option<&str> {
    Some(&row.get(column)?.text)
}

impl Layout {
    fn from_header(design: &Design, row: &Row) -> Option<Self> {
        let header = row.keys();
        let find = |names: &[&str]| header.iter().position(|name| names.contains(&&**name));
        let sides = match [0, 1].map(|end| Side::from_header(design, &header, end)) {
            [Some(near), Some(far)] => [near, far],
            _ => Side::of_host_and_switch(&header)?,
        };

        Some(Self {
            sides,
            fabric: find(&["fabric"]),
            protocol: find(&["protocol"]),
            fabric_or_protocol: find(&["fabric", "protocol"]),
            speed: find(&["speedgbps"]),
            label: find(&["label"]),
            medium: find(&["medium", "type", "cabletype"]),
            length: find(&["lengthm", "length", "cablelength"]),
            length_unit: find(&["lengthunit"]),
        })
    }

    fn columns(&self) -> Vec<usize> {
        let details = [
            self.fabric,
            self.protocol,
            self.speed,
            self.label,
            self.medium,
            self.length,
            self.length_unit,
        ];
        let mut all = Vec::from_iter(details.into_iter().flatten());
        for side in &self.sides {
            all.extend([side.device, side.port]);
            all.extend(side.kind);
            all.extend(side.location.into_iter().flat_map(<[usize; 2]>::from));
        }
        all
    }

    /// Excludes comments, repeated headers and power cables.
    fn is_cable(&self, row: &Row, header: &Row) -> bool {
        let [device, title] =
            [row, header].map(|row| row.get(self.sides[0].device).map(|cell| &cell.text));
        !row.cells[0].text.starts_with("# ")
            && device != title
            && !self.sides.iter().any(|side| side.has_kind(row, &["power", "console"]))
    }

    /// Whether a cable can be part of the fabric.
    fn belongs_to(&self, design: &Design, fabric: &Fabric, row: &Row) -> bool {
        let is_other = |name: &str| {
            name != fabric.name && design.fabrics.iter().any(|other| other.name == name)
        };
        let matches_protocol = |protocol: &str| {
            key(protocol).starts_with(if fabric.is_infiniband() { 'i' } else { 'e' })
        };
        !text(row, self.fabric).is_some_and(is_other)
            && text(row, self.protocol).is_none_or(matches_protocol)
    }

    /// Parses a row. Returns `None` if either end is not connected.
    fn cable(&self, row: &Row) -> Result<Option<CableRow>, RowFault> {
        let [a, b] = &self.sides;
        let used = [a.device, a.port, b.device, b.port].map(Some).into_iter();
        let used = used.chain([self.fabric, self.speed, self.label, self.medium, self.length]);
        for column in used.flatten() {
            columns::check_formulas(std::slice::from_ref(row), &[column])?;
        }

        let has_both_ports = row.get(a.port).is_some() && row.get(b.port).is_some();
        let [a, b] = match self.sides.each_ref().map(|side| side.end(row)) {
            [Some(a), Some(b)] => [a, b],
            [first, second] if has_both_ports => {
                let devices = if first.or(second).is_some() { "one device" } else { "no device" };
                let help = "write the device's name in each of its rows, or clear the port's cell";
                return Err(RowFault::new(
                    row.at,
                    format!("this cable has two ports but {devices}"),
                    help,
                ));
            }
            _ => return Ok(None),
        };
        if self.sides.iter().any(|side| side.has_kind(row, &["frontport", "rearport"])) {
            let help = "use one row from device port to device port, because the list does not \
                describe the panel's internal wiring";
            return Err(RowFault::new(row.at, "this cable ends at a patch panel", help));
        }

        let rate = text(row, self.speed).and_then(number).map(|gbps| (gbps * 1000.0) as u32);
        Ok(Some(CableRow {
            ends: [a, b],
            rate: rate.filter(|rate| *rate > 0),
            made: self.cable_details(row),
            at: row.at,
        }))
    }

    fn cable_details(&self, row: &Row) -> Made {
        let label = text(row, self.label).and_then(|label| label.rsplit('-').next()?.parse().ok());
        let medium = text(row, self.medium).and_then(medium);
        Made {
            medium: medium.map(str::to_owned),
            centimetres: self.centimetres(row),
            number: label,
            label: text(row, self.label).map(str::to_owned),
        }
    }

    fn centimetres(&self, row: &Row) -> Option<u32> {
        let length = text(row, self.length)?;
        let suffix = length.trim_start_matches(|c: char| !c.is_alphabetic());
        let cm_per_unit = match &*key(text(row, self.length_unit).unwrap_or(suffix)) {
            "" | "m" => 100.0,
            "cm" => 1.0,
            "ft" => 30.48,
            _ => return None,
        };
        Some((number(length)? * cm_per_unit).round().min(1e6) as u32)
    }
}

/// Parses a number such as `2.5`, `2,5` or `2.5 m`.
fn number(text: &str) -> Option<f64> {
    sheet::decimal(text.trim_end_matches(char::is_alphabetic).trim())
}

/// Maps a cable type from a list to aic's name for the medium.
fn medium(text: &str) -> Option<&'static str> {
    const MEDIA: [(&str, &[&str]); 5] = [
        ("acc", &["acc", "dacactive", "directattachcopperactive"]),
        ("dac", &["dac", "directattach"]),
        ("aoc", &["aoc", "activeoptical"]),
        ("fibre", &["fib", "smf", "mmf", "mpo", "singlemode", "multimode"]),
        ("copper", &["copper", "cat"]),
    ];
    let text = if text.bytes().all(|byte| byte.is_ascii_lowercase()) { text } else { &key(text) };
    MEDIA
        .into_iter()
        .find(|(_, starts)| starts.iter().any(|start| text.starts_with(start)))
        .map(|(name, _)| name)
}
