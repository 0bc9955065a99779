use crate::language::design::{Host, Iommu, Pool, Suggest as _};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, report_all};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0302",
    aliases: &["peer-path"],
    severity: Severity::Warning,
    summary: "host `firmware` routes GPU-to-NIC traffic through the CPU",
    since: "0.1.0",
    check: Plain(check),
    in_yaml: Unwritable("firmware"),
    ..rule!("indirect-gpu-nic-path")
};

/// A firmware setting that routes peer-to-peer traffic through the CPU.
struct Detour {
    setting: &'static str,
    /// Describes the setting in the message.
    effect: &'static str,
    /// The value that allows direct transfers.
    direct: &'static str,
}

const ACS: Detour = Detour {
    setting: "acs",
    effect: "PCIe Access Control Services (ACS) is enabled",
    direct: "false",
};
const IOMMU: Detour = Detour {
    setting: "iommu",
    effect: "the IOMMU translates every address",
    direct: "passthrough",
};

fn check(cx: &Context, report: &mut Report) {
    let pools = cx.pools().filter(|(_, pool)| is_direct(pool));
    report_all(report, pools.map(|(_, pool)| check_pool(cx, pool)));
}

/// Whether the pool uses GPUDirect RDMA. Excludes GPU passthrough to VMs, which requires ACS.
fn is_direct(pool: &Pool) -> bool {
    pool.gpu.is_some() && pool.rdma.is_some() && !pool.passes_gpus()
}

fn check_pool(cx: &Context, pool: &Pool) -> Option<Diagnostic> {
    let hosts = || pool.hosts.iter().map(|host| cx.host(*host));
    if let Some(host) = hosts().find(|host| host.firmware.acs) {
        return Some(indirect_path(pool, host, &ACS));
    }
    let host = hosts().find(|host| host.firmware.iommu == Iommu::On)?;
    Some(indirect_path(pool, host, &IOMMU))
}

fn indirect_path(
    pool: &Pool,
    host: &Host,
    Detour { setting, effect, direct }: &Detour,
) -> Diagnostic {
    RULE.diagnostic(format!(
        "GPU-to-NIC traffic on host `{}` passes through the CPU, because \
        {effect}",
        host.name
    ))
    .at(host.at.field(&format!("firmware.{setting}")), "set here")
    .at(pool.at.field("rdma"), "GPUDirect RDMA")
    .why(
        "if peer-to-peer traffic passes through the PCIe root complex, NCCL hangs or runs at \
            half the bandwidth",
    )
    .suggest(host.at.edit(&format!("firmware.{setting}"), direct))
}
