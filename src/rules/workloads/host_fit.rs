use super::room::{Room, role_prefix};
use crate::language::design::HostId;
use crate::language::design::WorkloadKind;
use crate::language::design::{Host, Pool, Suggest as _, Workload};
use crate::plan::nodes::{PodShape, Resources, format_amount};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests};
use crate::support::base::names::{count_of, nearest};
use crate::support::base::{Diagnostic, Quantity, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1004",
    severity: Severity::Error,
    summary: "pod requests exceed the node's allocatable resources",
    check: Plain(check),
    in_yaml: By(&manifests::unschedulable_manifest::RULE),
    ..rule!("host-fit")
};

fn check(cx: &Context, report: &mut Report) {
    for (id, workload, pool) in cx
        .workloads()
        .filter(|(_, workload, _)| !matches!(workload.kind, WorkloadKind::Manifest { .. }))
    {
        // AIC1603 judges the pods that select their own nodes.
        let shapes = cx.nodes.pods[id].iter().enumerate();
        let shapes = shapes.filter(|(_, shape)| shape.other_hosts().is_none());
        let parts = shapes.filter_map(|(n, shape)| Part::new(cx, workload, n, pool, shape));
        parts.for_each(|part| part.check(report));
    }
}

/// The identical pods of a workload, with one host from their pool.
struct Part<'a> {
    workload: &'a Workload,
    pool: &'a Pool,
    host: &'a Host,
    allocatable: &'a Resources,
    shape: &'a PodShape,
    role: String,
    room: Room,
}

/// A resource for which the pod's request exceeds the node's allocatable amount.
struct Shortage<'a> {
    name: &'a str,
    requested: i128,
    available: i128,
}

impl<'a> Part<'a> {
    fn new(
        cx: &Context<'a>,
        workload: &'a Workload,
        n: usize,
        pool: &'a Pool,
        shape: &'a PodShape,
    ) -> Option<Self> {
        let on = |id: &HostId| {
            let (host, allocatable) = (cx.host(*id), cx.nodes.allocatable(*id)?);
            Some(Self {
                workload,
                pool,
                host,
                allocatable,
                shape,
                role: role_prefix(workload, n),
                room: Room::on(cx, *id)?,
            })
        };
        // In a mixed pool, use the host that is closest to fitting the pod.
        let hosts = pool.unlike_hosts().iter();
        hosts.filter_map(on).min_by_key(|part| {
            part.shortages().map(|gap| gap.requested - gap.available).sum::<i128>()
        })
    }

    fn check(&self, report: &mut Report) {
        self.shortages().for_each(|shortage| report.push(self.diagnostic(&shortage)));
    }
    fn shortages(&self) -> impl Iterator<Item = Shortage<'_>> {
        let requests = self.shape.requests.iter();
        let counted = requests.filter(|(name, _)| !name.starts_with("hugepages"));
        counted.filter_map(move |(name, requested)| {
            let available = self.available(name);
            (*requested > available).then_some(Shortage { name, requested: *requested, available })
        })
    }

    fn available(&self, name: &str) -> i128 {
        self.allocatable.get(name).copied().unwrap_or(0) - self.vm_overhead(name)
    }

    /// Returns the overhead of the pod's virtual machine.
    fn vm_overhead(&self, name: &str) -> i128 {
        self.shape.overhead.get(name).copied().unwrap_or(0)
    }

    fn at(&self, field: &str) -> Span {
        self.workload.at.field(&format!("{}{field}", self.role))
    }

    fn set(&self, field: &str) -> Option<Span> {
        self.workload.at.set(&format!("{}{field}=", self.role))
    }

    fn diagnostic(&self, shortage: &Shortage) -> Diagnostic {
        if let Some(at) = self.shape.edited_request(|name| name == shortage.name) {
            return self.edited(shortage, at);
        }

        let diagnostic = match shortage.name {
            "memory" => self.memory(shortage),
            "cpu" => self.cpu(shortage),
            "ephemeral-storage" => self.disk(shortage),
            _ => self.devices(shortage),
        };
        if self.vm_overhead(shortage.name) == 0 {
            diagnostic
        } else {
            self.with_vm_overhead(diagnostic, shortage.name)
        }
    }

    /// A block or a patch has changed the request, so an edit of the field may not help.
    fn edited(&self, Shortage { name, requested, available }: &Shortage, at: Span) -> Diagnostic {
        // An allocatable number of bytes is not round.
        let available = if *available > 16 << 30 { *available >> 30 << 30 } else { *available };
        let [requested, most] = [*requested, available].map(|amount| format_amount(name, amount));
        let message = format!(
            "a pod of workload `{}` requests {requested} {name}, but nodes in pool `{}` have \
            {most}",
            self.workload.name, self.pool.name
        );

        let offered = self.allocatable.keys().map(String::as_str);
        let help = match nearest(name, offered) {
            _ if available > 0 => {
                format!("request at most {most} `{name}` in all containers together")
            }
            Some(near) => {
                format!("request `{near}`, which nodes in pool `{}` provide", self.pool.name)
            }
            None => format!("remove the request, or use a pool that provides `{name}`"),
        };
        RULE.diagnostic(message)
            .at(at, "changes the pod's request")
            .at(self.workload.at.head, "in the pods of this workload")
            .help(help)
    }

    fn with_vm_overhead(&self, diagnostic: Diagnostic, resource: &str) -> Diagnostic {
        let overhead = format_amount(resource, self.vm_overhead(resource));
        let label = format!("adds {overhead} of virtual machine overhead per pod");
        diagnostic.at(self.pool.at.field("runtime"), label)
    }

    fn cpu(&self, Shortage { requested, available, .. }: &Shortage) -> Diagnostic {
        let (workload, pool) = (&self.workload.name, self.pool);
        let reserved = count_of(pool.reserved_cores as usize, "core") + " reserved for the system";
        let diagnostic = RULE.diagnostic(format!(
            "workload `{workload}` requests {requested} CPUs per node, but nodes in pool `{}` have \
            {available} allocatable",
            pool.name
        ))
        .at(self.at("cpu"), "requested here")
        .at(pool.at.field("cpu.reserved_cores"), reserved)
        .note(self.threads(*available as i64));
        self.with_smaller_requests(diagnostic)
    }

    fn with_smaller_requests(&self, diagnostic: Diagnostic) -> Diagnostic {
        diagnostic
            .suggest(self.room.edit(self.workload, &self.role, self.shape))
            .or("use a pool with larger hosts")
    }

    /// Explains how the host's threads are divided between pods and the system.
    fn threads(&self, available: i64) -> String {
        let system = &self.host.system;
        let (threads, name) = (system.threads(), &system.title);
        format!(
            "system `{name}` has {threads} threads = {available} for pods + {} reserved",
            threads - available
        )
    }

    fn disk(&self, Shortage { name, requested, available }: &Shortage) -> Diagnostic {
        let (requested, available) =
            (format_amount(name, *requested), Quantity::gibibytes(*available));
        let is_download = self.workload.at.set("ephemeral").is_none()
            && self.workload.at.set("model").is_some()
            && self.workload.is_served();
        let (label, help) = match is_download {
            true => (
                "downloads its model",
                "add a writable `mount`, which then caches the model's weights",
            ),
            false => ("requested here", "reduce `ephemeral`, or store the data on a volume"),
        };

        RULE.diagnostic(format!(
            "workload `{}` requests {requested} of ephemeral storage, but nodes in pool `{}` have \
            {available}",
            self.workload.name, self.pool.name
        ))
        .at(self.workload.at.field("ephemeral"), label)
        .at(self.pool.at.head, "boot disk size minus the eviction threshold")
        .help(help)
    }

    fn devices(&self, shortage: &Shortage) -> Diagnostic {
        let available = shortage.available;
        let (field, group) = match device_field(shortage.name) {
            _ if self.workload.resources.contains_key(shortage.name) => ("resources", "resources"),
            "rdma" => ("rdma", "rdma"),
            field => (field, "gpu"),
        };
        let diagnostic = RULE
            .diagnostic(self.devices_message(shortage))
            .at(self.at(field), "requested here")
            .at(
                self.pool.at.field(group),
                format!("{available} per node ({})", self.host.system.title),
            );
        if available == 0 && field == "resources" {
            let diagnostic = diagnostic
                .help("add it to the pool's `resources`, if a device plugin advertises it");
            return match self.workload.queue {
                Some(_) => diagnostic.note("a queue has a quota only for its pools' resources"),
                None => diagnostic,
            };
        }
        if available == 0 {
            return diagnostic.help("use a pool that provides this resource");
        }
        let fewer = if available > 0 && field == "gpus" { self.set(field) } else { None };
        diagnostic.help(format!("request at most {available}")).fix(fewer, available.to_string())
    }

    fn devices_message(&self, Shortage { name, requested, available }: &Shortage) -> String {
        format!(
            "workload `{}` requests {requested} × {name} per node, but nodes in pool `{}` have \
            {available}",
            self.workload.name, self.pool.name
        )
    }

    fn memory(&self, shortage: &Shortage) -> Diagnostic {
        let pool = self.pool;
        let diagnostic = RULE
            .diagnostic(self.memory_message(shortage))
            .at(self.at("memory"), "requested here")
            .at(
                pool.at.field("memory.reserved"),
                format!("{} reserved for the system", pool.reserved),
            );
        let diagnostic = self.with_smaller_requests(diagnostic);
        self.with_memory_note(self.with_hugepages(diagnostic), shortage.available)
    }

    fn memory_message(&self, Shortage { requested, available, .. }: &Shortage) -> String {
        format!(
            "workload `{}` requests {} of memory per node, but nodes in pool `{}` have {} \
            allocatable",
            self.workload.name,
            Quantity::gibibytes(*requested),
            self.pool.name,
            Quantity::gibibytes(*available)
        )
    }

    fn with_hugepages(&self, diagnostic: Diagnostic) -> Diagnostic {
        let pages = hugepages(self.pool);
        if pages <= 0 {
            return diagnostic;
        }
        let label = format!("reduces regular memory by {}", Quantity::gibibytes(pages));
        diagnostic.at(self.pool.at.field("hugepages"), label)
    }

    /// Adds a breakdown of the host's memory.
    fn with_memory_note(&self, diagnostic: Diagnostic, available: i128) -> Diagnostic {
        let system = &self.host.system;
        let Some((memory, usable)) = system.memory.zip(system.usable_memory) else {
            return diagnostic;
        };
        let (memory, usable, available) =
            (gibibytes(memory), gibibytes(usable), Quantity::gibibytes(available));
        let reserved = self.reserved_memory();
        diagnostic.note(format!(
            "{memory} installed, {usable} usable = {available} for pods + {reserved}"
        ))
    }

    fn reserved_memory(&self) -> String {
        format!(
            "{} reserved + {} HugePages + {} eviction threshold",
            gibibytes(self.pool.reserved),
            Quantity::gibibytes(hugepages(self.pool)),
            gibibytes(self.pool.eviction)
        )
    }
}

/// Returns the workload field that requests a device resource.
fn device_field(resource: &str) -> &'static str {
    if resource.contains("mig") {
        "gpu.mig"
    } else if resource.ends_with("gpu") || resource.ends_with("gpu.shared") {
        "gpus"
    } else {
        "rdma"
    }
}

/// Returns the HugePages memory per host, in bytes.
fn hugepages(pool: &Pool) -> i128 {
    pool.hugepages.iter().map(|pages| pages.size.whole() * i128::from(pages.count)).sum()
}

/// Changes the display unit to GiB.
fn gibibytes(bytes: Quantity) -> Quantity {
    Quantity::gibibytes(bytes.whole())
}
