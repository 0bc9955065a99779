//! The metrics of NVIDIA's DCGM exporter that `aic` reads. Exporter 4.9.0 renamed all of them, and
//! changed two units. A cluster can run either generation, and runs both during an upgrade.

/// A value that the exporter reports for a GPU.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Metric {
    /// In percent.
    Utilisation,
    /// From 0 to 1.
    TensorUtilisation,
    /// In bytes.
    MemoryUsed,
    /// In watts.
    Power,
    /// In °C.
    Temperature,
    /// The code of the last Xid.
    LastXid,
    /// 1 after a failure.
    RowRemapFailure,
}

/// The name of a metric in one generation of the exporter.
pub(crate) struct Series {
    pub metric: Metric,
    name: &'static str,
    /// Converts a sample to the unit of the [`Metric`].
    pub factor: u32,
}

const fn series(metric: Metric, name: &'static str, factor: u32) -> Series {
    Series { metric, name, factor }
}

/// The older name of each metric comes first. Source: NVIDIA/dcgm-exporter 4.8.4 and 4.9.0,
/// etc/default-counters.csv.
static SERIES: [Series; 14] = [
    series(Metric::Utilisation, "DCGM_FI_DEV_GPU_UTIL", 1),
    series(Metric::Utilisation, "DCGM_FI_DEV_GPU_UTIL_RATIO", 100),
    series(Metric::TensorUtilisation, "DCGM_FI_PROF_PIPE_TENSOR_ACTIVE", 1),
    series(Metric::TensorUtilisation, "DCGM_FI_PROF_TENSOR_UTIL_RATIO", 1),
    series(Metric::MemoryUsed, "DCGM_FI_DEV_FB_USED", 1 << 20),
    series(Metric::MemoryUsed, "DCGM_FI_DEV_FB_USED_BYTES", 1),
    series(Metric::Power, "DCGM_FI_DEV_POWER_USAGE", 1),
    series(Metric::Power, "DCGM_FI_DEV_BOARD_POWER_WATTS", 1),
    series(Metric::Temperature, "DCGM_FI_DEV_GPU_TEMP", 1),
    series(Metric::Temperature, "DCGM_FI_DEV_GPU_TEMP_CELSIUS", 1),
    series(Metric::LastXid, "DCGM_FI_DEV_XID_ERRORS", 1),
    series(Metric::LastXid, "DCGM_FI_DEV_XID_ERROR", 1),
    series(Metric::RowRemapFailure, "DCGM_FI_DEV_ROW_REMAP_FAILURE", 1),
    series(Metric::RowRemapFailure, "DCGM_FI_DEV_ROW_REMAP_FAILED", 1),
];

/// The series with this name, in either generation.
pub(crate) fn find(name: &str) -> Option<&'static Series> {
    SERIES.iter().find(|series| series.name == name)
}

/// A regular expression for all names.
pub(crate) fn any_name() -> String {
    Vec::from_iter(SERIES.iter().map(|series| series.name)).join("|")
}

impl Metric {
    /// The PromQL for all series of the metric, in its unit.
    pub(crate) fn query(self) -> String {
        self.query_with(str::to_owned)
    }

    /// Like [`Self::query`], for the series that `select` returns for a name. `or` ignores the
    /// name, so a GPU that has both names counts once.
    pub(crate) fn query_with(self, select: impl Fn(&str) -> String) -> String {
        let mut terms = Vec::new();
        for series in SERIES.iter().filter(|series| series.metric == self) {
            let selected = select(series.name);
            terms.push(match series.factor {
                1 => selected,
                factor => format!("{selected} * {factor}"),
            });
        }
        terms.join(" or ")
    }
}
