//! A run's latencies in each measured second, from which its estimates are computed.

use fwit_run_file::format::RunFile;
use fwit_run_file::shared_view::{RequestScope, SharedView};
use fwit_stats::sections::RunEstimates;
use fwit_stats::sparse::SparseHistogram;

use super::view::INTERVAL_QUANTILES;
use crate::judgement::Scope;
use crate::run::exact_figures::applicable_shared_view;
use crate::run::measured_seconds::{end_of_complete_seconds, first_measured_second};
use crate::run::view::{Measure, OperationKind, PERCENTILES};

/// Bounds the memory for a damaged file. No run has more.
const MAX_SECONDS: usize = 90_000;

/// A run's latencies over the measured seconds: a sparse histogram per operation and second.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PerSecondLatencies {
    /// Each operation and each flow, with its histogram for each second.
    ops: Vec<(String, Vec<SparseHistogram>)>,
    /// The names of the flows, whose passes are no requests.
    flows: Vec<String>,
    count: usize,
    /// See [`fwit_run_file::format::SeriesResolution::bucket_step`].
    bucket_step: u16,
    /// The kind of each operation.
    kinds: Vec<(String, OperationKind)>,
    /// The estimates of a link's sender.
    shared: Vec<(Scope, RunEstimates)>,
}

impl PerSecondLatencies {
    /// The whole seconds of the measured window, with latencies at the cluster or response times.
    pub fn from_run(file: &RunFile, measure: Measure) -> PerSecondLatencies {
        if let Some(shared) = applicable_shared_view(file)
            && (shared.measure == Measure::Cluster) == (measure == Measure::Cluster)
            && shared.seconds > 0
        {
            return PerSecondLatencies::from_link(file, shared);
        }

        let first_s = first_measured_second(file);
        let usable =
            || file.series.seconds.iter().filter(|second| is_usable_second(file, second.t_s));
        // Imports omit their idle seconds.
        let count = usable().next_back().map_or(0, |last| (last.t_s - first_s) as usize + 1);
        let mut latencies = PerSecondLatencies {
            ops: Vec::new(),
            flows: file.flows.iter().map(|flow| flow.name.clone()).collect(),
            count: count.min(MAX_SECONDS),
            bucket_step: file.series.resolution().bucket_step,
            kinds: file.operations.iter().map(|op| (op.name.clone(), op.kind)).collect(),
            shared: Vec::new(),
        };
        for second in usable() {
            let index = (second.t_s - first_s) as usize;
            for (op, stats) in &second.ops {
                let histogram =
                    if measure == Measure::Cluster { &stats.cluster } else { &stats.response };
                latencies.set_histogram(op, index, histogram);
            }
            for (flow, stats) in &second.flows {
                latencies.set_histogram(flow, index, &stats.durations);
            }
        }
        latencies
    }

    /// A link's seconds are too coarse for intervals, so it has the estimates of its sender.
    fn from_link(file: &RunFile, shared: &SharedView) -> PerSecondLatencies {
        let scope_of = |stored: RequestScope| match stored {
            RequestScope::All => Some(Scope::All),
            RequestScope::Kind(kind) => Some(Scope::Kind(kind)),
            RequestScope::Operation(index) => {
                file.operations.get(index).map(|op| Scope::Operation(op.name.clone()))
            }
        };
        let mut estimates = Vec::new();
        for (stored, found) in &shared.estimates {
            if let Some(scope) = scope_of(*stored)
                && found.percentiles.len() == INTERVAL_QUANTILES.len()
            {
                estimates.push((scope, found.clone()));
            }
        }
        PerSecondLatencies {
            count: shared.seconds,
            bucket_step: 1,
            shared: estimates,
            ..PerSecondLatencies::default()
        }
    }

    /// `second` counts from the first measured one.
    fn set_histogram(&mut self, op: &str, second: usize, histogram: &SparseHistogram) {
        let index = self.ops.iter().position(|(known, _)| known == op).unwrap_or(self.ops.len());
        if index == self.ops.len() {
            self.ops.push((op.to_owned(), vec![SparseHistogram::default(); self.count]));
        }
        let (_, seconds) = &mut self.ops[index];
        if let Some(slot) = seconds.get_mut(second) {
            slot.clone_from(histogram);
        }
    }

    /// See [`fwit_run_file::format::SeriesResolution::bucket_step`].
    pub(super) fn bucket_step(&self) -> u16 {
        self.bucket_step
    }

    /// Number of seconds.
    pub fn len(&self) -> usize {
        self.count
    }

    /// Whether there are no seconds.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Number of histogram cells in memory, 8 bytes each.
    pub fn stored_cell_count(&self) -> usize {
        let histograms = self.ops.iter().flat_map(|(_, seconds)| seconds);
        histograms.map(|histogram| histogram.bucket_counts().len()).sum()
    }

    /// `None` if the run is too short.
    pub(crate) fn estimates(&self, scope: &Scope) -> Option<RunEstimates> {
        if self.ops.is_empty() {
            let shared = self.shared.iter().find(|(known, _)| known == scope);
            return shared.map(|(_, found)| found.clone());
        }
        RunEstimates::new(&self.histograms_per_second(scope), &quantiles_for_scope(scope))
    }

    /// All operations together, reads and writes if it has both, and each operation.
    pub(crate) fn scopes(&self) -> Vec<Scope> {
        let kinds = [OperationKind::Read, OperationKind::Write].map(Scope::Kind);
        let has_both =
            kinds.iter().all(|kind| self.ops.iter().any(|(op, _)| self.includes(kind, op)));
        let mut scopes = vec![Scope::All];
        scopes.extend(kinds.into_iter().filter(|_| has_both));
        scopes.extend(self.ops.iter().map(|(op, _)| Scope::Operation(op.clone())));
        let shared = self.shared.iter().map(|(scope, _)| scope.clone());
        scopes.extend(shared.filter(|scope| *scope != Scope::All));
        scopes
    }

    fn includes(&self, scope: &Scope, op: &str) -> bool {
        match scope {
            Scope::All => self.flows.iter().all(|flow| flow != op),
            Scope::Kind(kind) => self.kinds.iter().any(|(name, other)| name == op && other == kind),
            Scope::Operation(name) => name == op,
        }
    }

    /// The histogram of every second.
    pub(super) fn histograms_per_second(&self, scope: &Scope) -> Vec<SparseHistogram> {
        let mut out = vec![SparseHistogram::default(); self.count];
        for (_, seconds) in self.ops.iter().filter(|(op, _)| self.includes(scope, op)) {
            out.iter_mut().zip(seconds).for_each(|(sum, second)| sum.merge(second));
        }
        out
    }
}

/// Whether a whole second, counted from the start, is in the measured window and has its own
/// histograms.
pub(super) fn is_usable_second(file: &RunFile, t_s: u32) -> bool {
    (first_measured_second(file)..end_of_complete_seconds(file)).contains(&t_s)
        && file.series.resolution().histogram_s == 1
}

const LOWEST_QUANTILE: f64 = INTERVAL_QUANTILES[0];

/// The percentiles to compute: all of [`INTERVAL_QUANTILES`] for the whole run, fewer for a single
/// operation. NaN marks those that are not computed.
fn quantiles_for_scope(scope: &Scope) -> Vec<f64> {
    let is_needed =
        |p: f64| *scope == Scope::All || p == LOWEST_QUANTILE || PERCENTILES.contains(&p);
    INTERVAL_QUANTILES.iter().map(|p| if is_needed(*p) { *p } else { f64::NAN }).collect()
}

#[cfg(test)]
impl PerSecondLatencies {
    /// A run whose only operation has one of these histograms in each second.
    pub(super) fn from_histograms(op: &str, seconds: Vec<SparseHistogram>) -> PerSecondLatencies {
        PerSecondLatencies {
            count: seconds.len(),
            ops: vec![(op.into(), seconds)],
            bucket_step: 1,
            ..PerSecondLatencies::default()
        }
    }
}
