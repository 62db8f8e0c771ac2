//! Confidence intervals for separate runs and for their ratios, from six sections of each run
//! (`fwit_stats::sections`).
//!
//! An interval covers the noise within the runs, never what changed between them. If there is no
//! interval, a message says why and what to do. The same files always give the same intervals. The
//! work is done in steps, so that a worker can report its progress and be stopped.

mod control;
mod findings;
pub mod regression;
pub mod view;
mod widening;

use std::rc::Rc;

use fwit_run_file::format::RunFile;
use fwit_run_file::shared_view::{RequestScope, SharedView};
pub use fwit_stats::sections::MIN_SECONDS_FOR_INTERVAL;
use fwit_stats::sections::{RunEstimates, SECTION_COUNT};
use fwit_stats::sparse::SparseHistogram;

pub use self::control::{have_same_settings, settings_hash};
pub use self::findings::add_intervals_to_comparison;
pub use self::view::{
    CONFIDENCE_LEVEL, ComparisonIntervals, INTERVAL_QUANTILES, IntervalEstimate,
    OperationIntervals, RatioIntervalEstimates, RunIntervalEstimates, interval_quantile_index,
};
use self::widening::build_operation_intervals;
use super::exact_figures::applicable_shared_view;
use super::time_buckets::{end_of_complete_seconds, first_measured_second};
use super::view::{Measure, OperationKind};
use crate::judgement::Scope;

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
    pub(super) fn estimates(&self, scope: &Scope) -> Option<RunEstimates> {
        if self.ops.is_empty() {
            let shared = self.shared.iter().find(|(known, _)| known == scope);
            return shared.map(|(_, found)| found.clone());
        }
        RunEstimates::new(&self.histograms_per_second(scope), &quantiles_for_scope(scope))
    }

    /// All operations together, reads and writes if it has both, and each operation.
    pub(super) fn scopes(&self) -> Vec<Scope> {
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
    fn histograms_per_second(&self, scope: &Scope) -> Vec<SparseHistogram> {
        let mut out = vec![SparseHistogram::default(); self.count];
        for (_, seconds) in self.ops.iter().filter(|(op, _)| self.includes(scope, op)) {
            out.iter_mut().zip(seconds).for_each(|(sum, second)| sum.merge(second));
        }
        out
    }
}

/// Whether a whole second, counted from the start, is in the measured window and has its own
/// histograms.
fn is_usable_second(file: &RunFile, t_s: u32) -> bool {
    (first_measured_second(file)..end_of_complete_seconds(file)).contains(&t_s)
        && file.series.resolution().histogram_s == 1
}

/// The intervals of a single run, from its own seconds: for all operations, latency at the cluster,
/// and the percentiles of a summary. `None` if there are too few seconds. `latencies_per_second`
/// are the latencies at the cluster in each second of the file.
pub(super) fn single_run_intervals(
    file: &RunFile,
    latencies_per_second: &[SparseHistogram],
) -> Option<RunIntervalEstimates> {
    let seconds = file.series.seconds.iter().zip(latencies_per_second);
    let measured = seconds.filter(|(second, _)| is_usable_second(file, second.t_s));
    let cells: Vec<SparseHistogram> = measured.map(|(_, histogram)| histogram.clone()).collect();
    let keep_summary_quantile = |p: f64| if SUMMARY_QUANTILES.contains(&p) { p } else { f64::NAN };
    let estimates = RunEstimates::new(&cells, &INTERVAL_QUANTILES.map(keep_summary_quantile));
    build_operation_intervals(Scope::All, &[estimates], file.series.resolution().bucket_step)
        .runs
        .pop()
        .flatten()
}

/// The percentiles that [`single_run_intervals`] computes.
const SUMMARY_QUANTILES: [f64; 3] = [0.5, 0.95, 0.99];

/// A comparison in progress: first all operations together, then each one; within each, run by run.
#[derive(Debug)]
pub struct ComparisonIntervalsJob {
    runs: Vec<Rc<PerSecondLatencies>>,
    scopes: Vec<Scope>,
    scope_index: usize,
    /// Results of the finished runs in the current scope.
    finished_runs: Vec<Option<RunEstimates>>,
    results: ComparisonIntervals,
}

impl ComparisonIntervalsJob {
    /// Prepares the comparison of these runs with the first one.
    pub fn new(runs: Vec<Rc<PerSecondLatencies>>, measure: Measure) -> ComparisonIntervalsJob {
        let measure = if measure == Measure::Cluster { measure } else { Measure::Response };
        let mut scopes = vec![Scope::All];
        for scope in runs.iter().flat_map(|run| run.scopes()) {
            if !scopes.contains(&scope) {
                scopes.push(scope);
            }
        }
        let out = ComparisonIntervals {
            measure,
            seconds: runs.iter().map(|r| r.len() as u32).collect(),
            scopes: Vec::new(),
            problems: Vec::new(),
        };
        ComparisonIntervalsJob {
            runs,
            scopes,
            scope_index: 0,
            finished_runs: Vec::new(),
            results: out,
        }
    }

    /// Processes one more run. Returns true while there is more to do.
    pub fn process_next_run(&mut self) -> bool {
        let Some(scope) = self.scopes.get(self.scope_index).cloned() else { return false };
        if let Some(run) = self.runs.get(self.finished_runs.len()) {
            let estimates = run.estimates(&scope);
            if scope == Scope::All {
                let label = super::compare::run_letter(self.finished_runs.len());
                self.results.problems.extend(missing_interval_message(
                    &label,
                    run.len(),
                    estimates.as_ref(),
                ));
            }
            self.finished_runs.push(estimates);
        }
        if self.finished_runs.len() >= self.runs.len() {
            let done = std::mem::take(&mut self.finished_runs);
            let bucket_step = self.runs.iter().map(|run| run.bucket_step).max().unwrap_or(1);
            self.results.scopes.push(build_operation_intervals(scope, &done, bucket_step));
            self.scope_index += 1;
        }
        self.scope_index < self.scopes.len()
    }

    /// Share of the work done, 0 to 1.
    pub fn progress(&self) -> f64 {
        let runs = self.finished_runs.len() as f64 / self.runs.len().max(1) as f64;
        ((self.scope_index as f64 + runs) / self.scopes.len() as f64).min(1.0)
    }

    /// The results so far, beginning with the scope of all operations.
    pub fn partial_results(&self) -> &ComparisonIntervals {
        &self.results
    }

    /// The complete results.
    pub fn into_results(self) -> ComparisonIntervals {
        self.results
    }
}

/// The percentiles to compute: all of [`INTERVAL_QUANTILES`] for the whole run, fewer for a single
/// operation. NaN marks those that are not computed.
fn quantiles_for_scope(scope: &Scope) -> Vec<f64> {
    let is_needed =
        |p: f64| *scope == Scope::All || p == 0.1 || super::view::PERCENTILES.contains(&p);
    INTERVAL_QUANTILES.iter().map(|p| if is_needed(*p) { *p } else { f64::NAN }).collect()
}

/// Why a run has no intervals, or not all of them, and what to do about it.
fn missing_interval_message(
    label: &str,
    seconds: usize,
    estimates: Option<&RunEstimates>,
) -> Option<String> {
    const ADVICE: &str =
        "A longer run has confidence intervals, and an interleaved experiment is more reliable.";
    if seconds == 0 {
        return Some(format!(
            "{label} has no confidence intervals: they need {MIN_SECONDS_FOR_INTERVAL} s of per-second \
             data, and its file has none."
        ));
    }
    let Some(estimates) = estimates else {
        return Some(format!(
            "{label} has no confidence intervals: it measured {seconds} s, and \
             {MIN_SECONDS_FOR_INTERVAL} s are needed. {ADVICE}"
        ));
    };
    if estimates.count == 0 {
        return Some(format!(
            "{label} has no confidence intervals: its seconds have no latencies."
        ));
    }
    let affected = match (estimates.rate_correction.factor, estimates.median_correction.factor) {
        (Some(_), Some(_)) => return None,
        (None, Some(_)) => "throughput",
        (Some(_), None) => "latencies",
        (None, None) => "throughput and latencies",
    };
    let r = [estimates.rate_correction, estimates.median_correction]
        .iter()
        .filter(|w| w.factor.is_none())
        .fold(0.0, |max_correlation, w| f64::max(max_correlation, w.correlation));
    Some(format!(
        "{label} has no confidence intervals for {affected}: it drifted too slowly for its \
         {seconds} s to average that out (correlation of one second with the next {r:.2}, longer \
         than a section of {} s). {ADVICE}",
        seconds / SECTION_COUNT
    ))
}

#[cfg(test)]
mod tests;
