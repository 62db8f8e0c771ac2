//! Confidence intervals for separate runs and for their ratios, from six sections of each run
//! (`fwit_stats::sections`).
//!
//! May not enter: verdicts beyond what such intervals allow, drawing.
//! Invariant: an interval covers the noise within the runs, never what changed between them. If
//! there is no interval, a sentence says why and what to do. The same files always give the same
//! intervals. The work is done in steps, so that a worker can report its progress and be stopped.
//! Tests: next to the code.

mod control;
pub mod regression;
pub mod view;
mod words;

use std::rc::Rc;

pub use self::control::{same_setting, setting_key};
pub use self::view::{
    LEVEL, RANKS, RatioSpread, RunIntervals, RunSpread, Scope, Spread, rank_place,
};
pub use self::words::apply;
use super::view::Measure;
use fwit_run::wire::RunFile;
pub use fwit_stats::sections::FEWEST_SECONDS;
use fwit_stats::sections::{Estimate, RunEstimates, SECTIONS};
use fwit_stats::sparse::{Sparse, bucket, bucket_range};

/// A run's latencies over the measured seconds: a sparse histogram per operation and second.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Seconds {
    /// Each operation, with its histogram for each second.
    ops: Vec<(String, Vec<Sparse>)>,
    count: usize,
}

impl Seconds {
    /// The whole seconds of the measured window, with latencies at the cluster or response times.
    pub fn of(file: &RunFile, measure: Measure) -> Seconds {
        let inside = |t: u32| is_measured(file, t);
        let count = file.series.seconds.iter().filter(|s| inside(s.t_s)).count();
        let mut out = Seconds { ops: Vec::new(), count };
        for (i, second) in file.series.seconds.iter().filter(|s| inside(s.t_s)).enumerate() {
            for (name, cell) in &second.ops {
                let latencies =
                    if measure == Measure::Cluster { &cell.cluster } else { &cell.response };
                let place = match out.ops.iter().position(|o| o.0 == *name) {
                    Some(place) => place,
                    None => {
                        out.ops.push((name.clone(), vec![Sparse::default(); count]));
                        out.ops.len() - 1
                    }
                };
                if let Some(slot) = out.ops.get_mut(place).and_then(|o| o.1.get_mut(i)) {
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
    pub fn cells_held(&self) -> usize {
        self.ops.iter().flat_map(|o| &o.1).map(|s| s.cells().len()).sum()
    }

    /// The histogram of every second, for one operation or for all.
    fn cells(&self, op: Option<&str>) -> Vec<Sparse> {
        let mut out = vec![Sparse::default(); self.count];
        for (_, seconds) in self.ops.iter().filter(|o| op.is_none_or(|op| op == o.0)) {
            out.iter_mut().zip(seconds).for_each(|(sum, second)| sum.merge(second));
        }
        out
    }
}

/// Whether a whole second, counted from the start, is in the measured window.
fn is_measured(file: &RunFile, t_s: u32) -> bool {
    let (from, to) = (file.window.warmup_s, file.window.warmup_s + file.window.measured_s + 0.05);
    f64::from(t_s) >= from && f64::from(t_s) + 1.0 <= to
}

/// The intervals of a single run, from its own seconds: for all operations, latency at the cluster,
/// and the percentiles of a summary. `None` if there are too few seconds. `times` are the latencies
/// at the cluster in each second of the file.
pub(super) fn of_run(file: &RunFile, times: &[Sparse]) -> Option<RunSpread> {
    let seconds = file.series.seconds.iter().zip(times);
    let measured = seconds.filter(|(second, _)| is_measured(file, second.t_s));
    let cells: Vec<Sparse> = measured.map(|(_, histogram)| histogram.clone()).collect();
    let of_summary = |p: f64| if SUMMARY.contains(&p) { p } else { f64::NAN };
    let found = RunEstimates::new(&cells, &RANKS.map(of_summary));
    scope(None, &[found]).runs.pop().flatten()
}

/// The percentiles of [`of_run`].
const SUMMARY: [f64; 3] = [0.5, 0.95, 0.99];

/// A comparison in progress: first all operations together, then each one; within each, run by run.
#[derive(Debug)]
pub struct Job {
    runs: Vec<Rc<Seconds>>,
    /// The scopes in order; `None` means all operations.
    ops: Vec<Option<String>>,
    at: usize,
    /// Results of the finished runs in the current scope.
    done: Vec<Option<RunEstimates>>,
    out: RunIntervals,
}

impl Job {
    /// Prepares the comparison of these runs with the first one.
    pub fn new(runs: Vec<Rc<Seconds>>, measure: Measure) -> Job {
        let measure = if measure == Measure::Cluster { measure } else { Measure::Response };
        let mut ops: Vec<Option<String>> = vec![None];
        for (op, _) in runs.iter().flat_map(|r| &r.ops) {
            if !ops.iter().any(|o| o.as_ref() == Some(op)) {
                ops.push(Some(op.clone()));
            }
        }
        let out = RunIntervals {
            measure,
            seconds: runs.iter().map(|r| r.len() as u32).collect(),
            scopes: Vec::new(),
            problems: Vec::new(),
        };
        Job { runs, ops, at: 0, done: Vec::new(), out }
    }

    /// Processes one more run. Returns true while there is more to do.
    pub fn step(&mut self) -> bool {
        let Some(op) = self.ops.get(self.at).cloned() else { return false };
        if let Some(run) = self.runs.get(self.done.len()) {
            let found = RunEstimates::new(&run.cells(op.as_deref()), &ranks(op.as_deref()));
            if op.is_none() {
                let label = super::compare::letter(self.done.len());
                self.out.problems.extend(problem(&label, run.len(), found.as_ref()));
            }
            self.done.push(found);
        }
        if self.done.len() >= self.runs.len() {
            let done = std::mem::take(&mut self.done);
            self.out.scopes.push(scope(op, &done));
            self.at += 1;
        }
        self.at < self.ops.len()
    }

    /// Share of the work done, 0 to 1.
    pub fn progress(&self) -> f64 {
        let runs = self.done.len() as f64 / self.runs.len().max(1) as f64;
        ((self.at as f64 + runs) / self.ops.len() as f64).min(1.0)
    }

    /// The results so far, beginning with the scope of all operations.
    pub fn so_far(&self) -> &RunIntervals {
        &self.out
    }

    /// The complete results.
    pub fn comparison(self) -> RunIntervals {
        self.out
    }
}

/// The percentiles to compute: all of [`RANKS`] for the whole run, fewer for a single operation.
/// NaN marks those that are not computed.
fn ranks(op: Option<&str>) -> Vec<f64> {
    let wanted = |p: f64| op.is_none() || [0.1, 0.5, 0.9, 0.99].contains(&p);
    RANKS.iter().map(|p| if wanted(*p) { *p } else { f64::NAN }).collect()
}

/// Why a run has no intervals, or not all of them, and what to do about it.
fn problem(label: &str, seconds: usize, found: Option<&RunEstimates>) -> Option<String> {
    const DO: &str = "A longer run has intervals, and an interleaved experiment says more.";
    if seconds == 0 {
        return Some(format!(
            "{label} has no intervals: its file has no seconds, so its noise is unknown."
        ));
    }
    let Some(found) = found else {
        return Some(format!(
            "{label} has no intervals: it measured {seconds} s, and {FEWEST_SECONDS} s are \
             needed. {DO}"
        ));
    };
    let what = match (found.rates.factor, found.medians.factor) {
        (Some(_), Some(_)) => return None,
        (None, Some(_)) => "throughput",
        (Some(_), None) => "latencies",
        (None, None) => "throughput and latencies",
    };
    let r = [found.rates, found.medians]
        .iter()
        .filter(|w| w.factor.is_none())
        .fold(0.0, |most, w| f64::max(most, w.correlation));
    Some(format!(
        "{label} has no intervals of {what}: it drifted too slowly for its {seconds} s to average \
         that out (correlation of one second with the next {r:.2}, longer than a section of {} \
         s). {DO}",
        seconds / SECTIONS
    ))
}

fn scope(op: Option<String>, done: &[Option<RunEstimates>]) -> Scope {
    let run = |run: &RunEstimates| RunSpread {
        count: run.count,
        rate: run.rate.map(|e| spread(e.value, e.interval(LEVEL), 0.0)),
        at: run
            .at
            .iter()
            .map(|e| e.map(|e| spread(e.value, e.interval(LEVEL), grain(e.value))))
            .collect(),
    };
    let ratio = |i: usize| -> Option<RatioSpread> {
        let (a, b) = (done.first()?.as_ref()?, done.get(i)?.as_ref()?);
        let over = |b: Option<Estimate>, a: Option<Estimate>, grained: bool| {
            let (a, b) = (a?, b?);
            let (value, ends) = b.over(&a, LEVEL);
            Some(spread(
                value,
                ends,
                if grained { grain(a.value).max(grain(b.value)) } else { 0.0 },
            ))
        };
        let at = b.at.iter().zip(&a.at).map(|(b, a)| over(*b, *a, true)).collect();
        Some(RatioSpread { rate: over(b.rate, a.rate, false), at })
    };
    let ratios = (0..done.len()).map(|i| if i == 0 { None } else { ratio(i) }).collect();
    Scope { op, ratios, runs: done.iter().map(|d| d.as_ref().map(run)).collect() }
}

/// Relative resolution of the seconds' histograms at a latency: the width of its bucket divided by
/// the latency.
fn grain(us: f64) -> f64 {
    let (_, width) = bucket_range(bucket(us as u64));
    width as f64 / us.max(1.0)
}

/// An interval, widened by the resolution of the buckets.
fn spread(value: f64, [low, high]: [f64; 2], grain: f64) -> Spread {
    Spread { value, low: low / (1.0 + grain), high: high * (1.0 + grain) }
}

#[cfg(test)]
mod tests;
