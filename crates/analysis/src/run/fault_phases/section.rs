//! The figures of the requests that ended in some seconds.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::Measure;
use fwit_run_file::format::RunFile;
use fwit_run_file::percentiles::{Percentile, PercentileVisibility, percentile_visibility};
use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Serialize};

use crate::run::measured_seconds::seconds_between;
use crate::run::second_histograms::LatencyHistograms;

/// The requests that ended in some seconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Section {
    pub successes: u64,
    pub errors: u64,
    length_s: u32,
    /// In the order of [`LATENCIES`].
    latencies: [SectionLatency; 4],
}

impl Section {
    pub(super) fn new(file: &RunFile, ops: Option<&[String]>, from_s: u32, to_s: u32) -> Section {
        let seconds = seconds_between(file, from_s, to_s);
        let histograms = LatencyHistograms::from_seconds(file, seconds, ops);
        let latencies = LATENCIES.map(|(measure, kind)| {
            let sum = SparseHistogram::sum(histograms.parts(measure, kind).iter());
            let at_us =
                Percentile::ALL.map(|p| sum.value_at_quantile(p.quantile()).unwrap_or_default());
            SectionLatency { count: sum.count(), at_us }
        });
        let mut section = Section { successes: 0, errors: 0, length_s: to_s - from_s, latencies };
        for (name, stats) in seconds.iter().flat_map(|second| &second.ops) {
            if ops.is_none_or(|ops| ops.contains(name)) {
                section.successes += u64::from(stats.successes);
                section.errors += u64::from(stats.errors);
            }
        }
        section
    }

    /// `None` if it has too few samples.
    pub fn value(&self, figure: PhaseFigure) -> Option<FigureValue> {
        let PhaseFigure::Latency { measure, kind, percentile } = figure else {
            let value = self.successes as f64 / f64::from(self.length_s);
            return Some(FigureValue { value, is_rough: false });
        };
        let latency =
            self.latencies[LATENCIES.iter().position(|known| *known == (measure, kind))?];
        let visibility = percentile_visibility(percentile.quantile(), latency.count);
        let is_rough = visibility == PercentileVisibility::Greyed;
        (visibility != PercentileVisibility::Hidden)
            .then_some(FigureValue { value: latency.at_us[percentile] as f64, is_rough })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct SectionLatency {
    count: u64,
    at_us: [u64; 5],
}

const LATENCIES: [(Measure, Option<OperationKind>); 4] = [
    (Measure::Cluster, None),
    (Measure::Cluster, Some(OperationKind::Read)),
    (Measure::Cluster, Some(OperationKind::Write)),
    (Measure::Response, None),
];

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum PhaseFigure {
    /// Of successful requests, µs.
    Latency { measure: Measure, kind: Option<OperationKind>, percentile: Percentile },
    /// Successful requests per second.
    Throughput,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct FigureValue {
    /// In the unit of its [`PhaseFigure`].
    pub value: f64,
    /// Whether it rests on few samples.
    pub is_rough: bool,
}
