//! Confidence intervals for separate runs and for their ratios, from six sections of each run
//! (`fwit_stats::sections`).
//!
//! An interval covers the noise within the runs, never what changed between them. If there is no
//! interval, a message says why and what to do. The same files always give the same intervals. The
//! work is done in steps, so that a worker can report its progress and be stopped.

mod of_metrics;
mod other_load;
pub mod regression;
pub mod view;

use std::rc::Rc;

use fwit_run_file::format::RunFile;
use fwit_run_file::shared_view::{RequestScope, SharedView};
use fwit_stats::sections::{RatioWithInterval, RunEstimates, SectionEstimate};
use fwit_stats::sparse::{SparseHistogram, bucket_index, bucket_start_and_width};

use super::exact_figures::applicable_shared_view;
use super::measured_seconds::{end_of_complete_seconds, first_measured_second};
use super::view::{Measure, OperationKind, PERCENTILES};
use crate::judgement::Scope;

pub use self::view::{
    CONFIDENCE_LEVEL, ComparisonIntervals, INTERVAL_QUANTILES, IntervalEstimate, IntervalProblem,
    OperationIntervals, RatioIntervalEstimates, RunIntervalEstimates, interval_quantile_index,
};
pub use fwit_stats::sections::MIN_SECONDS_FOR_INTERVAL;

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
                let problem = find_interval_problem(run.len(), estimates.as_ref());
                self.results.problems.extend(problem.map(|it| (self.finished_runs.len(), it)));
            }
            self.finished_runs.push(estimates);
        }
        if self.finished_runs.len() >= self.runs.len() {
            let done = std::mem::take(&mut self.finished_runs);
            let bucket_step = self.runs.iter().map(|run| run.bucket_step()).max().unwrap_or(1);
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
    fn bucket_step(&self) -> u16 {
        self.bucket_step
    }

    /// Number of seconds.
    pub(super) fn len(&self) -> usize {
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

/// Why a run has no intervals, or not all of them.
fn find_interval_problem(
    seconds: usize,
    estimates: Option<&RunEstimates>,
) -> Option<IntervalProblem> {
    let Some(estimates) = estimates else {
        return Some(if seconds == 0 {
            IntervalProblem::NoSeconds
        } else {
            IntervalProblem::TooShort { seconds }
        });
    };
    if estimates.count == 0 {
        return Some(IntervalProblem::NoLatencies);
    }
    let corrections = [estimates.rate_correction, estimates.median_correction];
    let drifting = corrections.iter().filter(|it| it.factor.is_none());
    Some(IntervalProblem::Drift {
        correlation: drifting.map(|it| it.correlation).reduce(f64::max)?,
        affects_rate: estimates.rate_correction.factor.is_none(),
        affects_latencies: estimates.median_correction.factor.is_none(),
        seconds,
    })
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

/// Rates are counted exactly.
const RATE_RESOLUTION: f64 = 0.0;

/// `estimates` has one entry per run. `bucket_step` is that of the coarsest run.
fn build_operation_intervals(
    scope: Scope,
    estimates: &[Option<RunEstimates>],
    bucket_step: u16,
) -> OperationIntervals {
    let baseline = estimates.first().and_then(Option::as_ref);
    let mut runs = Vec::new();
    let mut ratios = Vec::new();
    for (index, run) in estimates.iter().enumerate() {
        runs.push(run.as_ref().map(|run| intervals_of_run(run, bucket_step)));
        ratios.push(match (baseline, run) {
            (Some(baseline), Some(run)) if index > 0 => {
                Some(intervals_of_ratios(baseline, run, bucket_step))
            }
            _ => None,
        });
    }
    OperationIntervals { scope, runs, ratios }
}

fn intervals_of_run(run: &RunEstimates, bucket_step: u16) -> RunIntervalEstimates {
    let interval = |estimate: SectionEstimate, resolution: f64| {
        widen(estimate.value, estimate.confidence_interval(CONFIDENCE_LEVEL), resolution)
    };
    let of_latency =
        |latency: SectionEstimate| interval(latency, resolution_at(latency.value, bucket_step));
    RunIntervalEstimates {
        count: run.count,
        rate: run.rate.map(|rate| interval(rate, RATE_RESOLUTION)),
        at: run.percentiles.iter().map(|latency| latency.map(of_latency)).collect(),
    }
}

fn intervals_of_ratios(
    baseline: &RunEstimates,
    run: &RunEstimates,
    bucket_step: u16,
) -> RatioIntervalEstimates {
    let interval = |before: SectionEstimate, after: SectionEstimate, resolution: f64| {
        let RatioWithInterval { ratio, interval: ends } = after.ratio_to(&before, CONFIDENCE_LEVEL);
        widen(ratio, ends, resolution)
    };
    let of_latencies = |before: Option<SectionEstimate>, after: Option<SectionEstimate>| {
        let before = before?;
        let after = after?;
        let resolution =
            resolution_at(before.value, bucket_step).max(resolution_at(after.value, bucket_step));
        Some(interval(before, after, resolution))
    };
    let latencies = baseline.percentiles.iter().zip(&run.percentiles);
    RatioIntervalEstimates {
        rate: baseline
            .rate
            .zip(run.rate)
            .map(|(before, after)| interval(before, after, RATE_RESOLUTION)),
        at: latencies.map(|(before, after)| of_latencies(*before, *after)).collect(),
    }
}

fn resolution_at(us: f64, bucket_step: u16) -> f64 {
    relative_bucket_width(us) * f64::from(bucket_step.max(1))
}

/// Relative resolution of the seconds' histograms at a latency: the width of its bucket divided by
/// the latency.
fn relative_bucket_width(us: f64) -> f64 {
    let (_, width) = bucket_start_and_width(bucket_index(us as u64));
    width as f64 / us.max(1.0)
}

fn widen(value: f64, [low, high]: [f64; 2], resolution: f64) -> IntervalEstimate {
    IntervalEstimate { value, low: low / (1.0 + resolution), high: high * (1.0 + resolution) }
}

#[cfg(test)]
pub(super) mod tests {
    use std::rc::Rc;

    use fwit_stats::random::RandomStream;
    use fwit_stats::sparse::SparseHistogram;

    use super::*;
    use crate::run::view::Measure;

    /// A run of `n` seconds with `rate` requests per second, whose latencies are lognormal with this
    /// median.
    pub(in crate::run) fn lognormal_seconds(
        seed: u64,
        n: usize,
        median: f64,
        rate: u32,
    ) -> PerSecondLatencies {
        let mut s = RandomStream::new(seed, "contrast", 0);
        let cells = (0..n)
            .map(|_| {
                let mut cell = SparseHistogram::default();
                let k = rate + s.uniform_below(rate / 5 + 1);
                (0..k).for_each(|_| cell.record(s.lognormal(median, 0.4) as u64));
                cell
            })
            .collect();
        PerSecondLatencies::from_histograms("get", cells)
    }

    pub(in crate::run) fn compute_intervals(runs: Vec<PerSecondLatencies>) -> ComparisonIntervals {
        let mut job =
            ComparisonIntervalsJob::new(runs.into_iter().map(Rc::new).collect(), Measure::Cluster);
        let mut last = 0.0;
        while job.process_next_run() {
            assert!(job.progress() >= last && job.progress() <= 1.0);
            last = job.progress();
        }
        job.into_results()
    }

    #[test]
    fn detects_a_shift_at_every_percentile_but_not_in_a_repeat_run() {
        let runs = vec![
            lognormal_seconds(1, 120, 4_000.0, 40),
            lognormal_seconds(2, 120, 3_000.0, 40),
            lognormal_seconds(3, 120, 4_000.0, 40),
        ];
        let c = compute_intervals(runs.clone());
        assert_eq!((c.scopes.len(), c.seconds.clone(), c.problems.len()), (2, vec![120; 3], 0));
        let all = c.for_operation(None).unwrap();
        assert!(all.ratios[0].is_none());
        let b = all.ratios[1].as_ref().unwrap();
        for (p, at) in INTERVAL_QUANTILES.iter().zip(&b.at).take(10) {
            let s = at.unwrap();
            assert!(
                (s.value - 0.75).abs() < 0.05 && s.high < 0.9 && s.low <= s.value,
                "p{p}: {s:?}"
            );
        }
        let rate = b.rate.unwrap();
        assert!(rate.low < 1.0 && rate.high > 1.0);
        let same = all.ratios[2].as_ref().unwrap().at[4].unwrap();
        assert!(same.low < 1.0 && same.high > 1.0, "{same:?}");
        // With about 440 samples in a section, fewer than three are above the p99.9.
        let short = compute_intervals(vec![
            lognormal_seconds(1, 60, 4_000.0, 40),
            lognormal_seconds(2, 60, 4_000.0, 40),
        ]);
        let short = &short.scopes[0];
        assert!(
            short.runs[0].as_ref().unwrap().at[11].is_none()
                && short.ratios[1].as_ref().unwrap().at[11].is_none()
        );
        assert_eq!(compute_intervals(runs), c, "the same runs give the same intervals");
    }

    #[test]
    fn short_run_gets_advice_and_other_runs_get_intervals() {
        let c = compute_intervals(vec![
            lognormal_seconds(1, 60, 2e3, 30),
            lognormal_seconds(2, 20, 2e3, 30),
            lognormal_seconds(3, 60, 2e3, 30),
        ]);
        assert_eq!(c.problems.len(), 1);
        let problem = &c.describe_problems(&[])[0];
        assert!(
            problem.starts_with("B has no confidence intervals: it measured 20 s"),
            "{problem}"
        );
        assert!(
            problem.contains("60 s are needed. A longer run has confidence intervals"),
            "{problem}"
        );
        assert!(c.scopes[0].ratios[1].is_none() && c.scopes[0].ratios[2].is_some());
        assert!(
            compute_intervals(vec![PerSecondLatencies::default(), PerSecondLatencies::default()])
                .scopes[0]
                .runs[0]
                .is_none()
        );
    }

    #[test]
    fn autocorrelated_seconds_get_a_message_instead_of_an_interval() {
        // The latency doubles from the beginning to the end.
        let mut s = RandomStream::new(5, "drift", 0);
        let cells = (0..60).map(|t| {
            let mut cell = SparseHistogram::default();
            let median = 4_000.0 * (1.0 + f64::from(t) / 60.0);
            (0..200).for_each(|_| cell.record(s.lognormal(median, 0.2) as u64));
            cell
        });
        let drifting = PerSecondLatencies::from_histograms("get", cells.collect());
        let c = compute_intervals(vec![lognormal_seconds(1, 60, 4e3, 200), drifting]);
        let [steady, drifting] = [0, 1].map(|i| c.scopes[0].runs[i].as_ref().unwrap());
        assert!(steady.rate.is_some() && steady.at[4].is_some());
        assert!(drifting.at.iter().all(Option::is_none));
        assert!(c.scopes[0].ratios[1].as_ref().unwrap().at[4].is_none());
        let problem = &c.describe_problems(&[])[0];
        assert!(
            problem.starts_with("B has no confidence intervals for latencies: it drifted"),
            "{problem}"
        );
        assert!(
            problem.contains("a section of 10 s") && problem.contains("experiment"),
            "{problem}"
        );
    }
}
