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

use std::rc::Rc;

pub use self::control::{have_same_settings, settings_hash};
pub use self::findings::add_intervals_to_comparison;
pub use self::view::{
    CONFIDENCE_LEVEL, ComparisonIntervals, INTERVAL_QUANTILES, IntervalEstimate,
    OperationIntervals, RatioIntervalEstimates, RunIntervalEstimates, interval_quantile_index,
};
use super::exact_figures::applicable_shared_view;
use super::time_buckets::{end_of_complete_seconds, first_measured_second};
use super::view::{Measure, OperationKind};
use crate::judgement::Scope;
use fwit_run_file::format::RunFile;
use fwit_run_file::shared_view::RequestScope;
pub use fwit_stats::sections::MIN_SECONDS_FOR_INTERVAL;
use fwit_stats::sections::{RunEstimates, SECTION_COUNT, SectionEstimate};
use fwit_stats::sparse::{SparseHistogram, bucket_index, bucket_start_and_width};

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
        let shared = applicable_shared_view(file).filter(|shared| {
            (shared.measure == Measure::Cluster) == (measure == Measure::Cluster)
                && shared.seconds > 0
        });
        if let Some(shared) = shared {
            let estimates = shared.estimates.iter().filter_map(|(scope, found)| {
                let scope = match *scope {
                    RequestScope::All => Scope::All,
                    RequestScope::Kind(kind) => Scope::Kind(kind),
                    RequestScope::Operation(op) => {
                        Scope::Operation(file.operations.get(op)?.name.clone())
                    }
                };
                (found.percentiles.len() == INTERVAL_QUANTILES.len())
                    .then(|| (scope, found.clone()))
            });
            return PerSecondLatencies {
                count: shared.seconds,
                bucket_step: 1,
                shared: estimates.collect(),
                ..PerSecondLatencies::default()
            };
        }
        let inside = |t: u32| is_usable_second(file, t);
        // Imports omit their idle seconds.
        let first = first_measured_second(file);
        let count = file
            .series
            .seconds
            .iter()
            .rfind(|s| inside(s.t_s))
            .map_or(0, |last| (last.t_s - first) as usize + 1)
            .min(MAX_SECONDS);
        let mut out = PerSecondLatencies {
            shared: Vec::new(),
            kinds: file.operations.iter().map(|op| (op.name.clone(), op.kind)).collect(),
            ops: Vec::new(),
            flows: file.flows.iter().map(|flow| flow.name.clone()).collect(),
            count,
            bucket_step: file.series.resolution().bucket_step,
        };
        for second in file.series.seconds.iter().filter(|s| inside(s.t_s)) {
            let i = (second.t_s - first) as usize;
            let of_operations = second.ops.iter().map(|(name, cell)| {
                (name, if measure == Measure::Cluster { &cell.cluster } else { &cell.response })
            });
            let of_flows = second.flows.iter().map(|(name, cell)| (name, &cell.durations));
            for (name, latencies) in of_operations.chain(of_flows) {
                let op_index = match out.ops.iter().position(|o| o.0 == *name) {
                    Some(op_index) => op_index,
                    None => {
                        out.ops.push((name.clone(), vec![SparseHistogram::default(); count]));
                        out.ops.len() - 1
                    }
                };
                if let Some(slot) = out.ops.get_mut(op_index).and_then(|o| o.1.get_mut(i)) {
                    slot.clone_from(latencies);
                }
            }
        }
        out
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
        self.ops.iter().flat_map(|o| &o.1).map(|s| s.bucket_counts().len()).sum()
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

fn build_operation_intervals(
    scope: Scope,
    done: &[Option<RunEstimates>],
    bucket_step: u16,
) -> OperationIntervals {
    let relative_bucket_width = |us| relative_bucket_width(us) * f64::from(bucket_step.max(1));
    let run = |run: &RunEstimates| RunIntervalEstimates {
        count: run.count,
        rate: run
            .rate
            .map(|e| widened_interval(e.value, e.confidence_interval(CONFIDENCE_LEVEL), 0.0)),
        at: run
            .percentiles
            .iter()
            .map(|e| {
                e.map(|e| {
                    widened_interval(
                        e.value,
                        e.confidence_interval(CONFIDENCE_LEVEL),
                        relative_bucket_width(e.value),
                    )
                })
            })
            .collect(),
    };
    let ratio = |i: usize| -> Option<RatioIntervalEstimates> {
        let a = done.first()?.as_ref()?;
        let b = done.get(i)?.as_ref()?;
        let ratio_interval =
            |b: Option<SectionEstimate>, a: Option<SectionEstimate>, is_bucketed: bool| {
                let a = a?;
                let b = b?;
                let (value, ends) = b.ratio_to(&a, CONFIDENCE_LEVEL);
                Some(widened_interval(
                    value,
                    ends,
                    if is_bucketed {
                        relative_bucket_width(a.value).max(relative_bucket_width(b.value))
                    } else {
                        0.0
                    },
                ))
            };
        let at = b
            .percentiles
            .iter()
            .zip(&a.percentiles)
            .map(|(b, a)| ratio_interval(*b, *a, true))
            .collect();
        Some(RatioIntervalEstimates { rate: ratio_interval(b.rate, a.rate, false), at })
    };
    let ratios = (0..done.len()).map(|i| if i == 0 { None } else { ratio(i) }).collect();
    OperationIntervals { scope, ratios, runs: done.iter().map(|d| d.as_ref().map(run)).collect() }
}

/// Relative resolution of the seconds' histograms at a latency: the width of its bucket divided by
/// the latency.
fn relative_bucket_width(us: f64) -> f64 {
    let (_, width) = bucket_start_and_width(bucket_index(us as u64));
    width as f64 / us.max(1.0)
}

/// An interval, widened by the resolution of the buckets.
fn widened_interval(value: f64, [low, high]: [f64; 2], resolution: f64) -> IntervalEstimate {
    IntervalEstimate { value, low: low / (1.0 + resolution), high: high * (1.0 + resolution) }
}

#[cfg(test)]
mod tests;
