//! Confidence intervals for separate runs and for their ratios, sent from worker to page. Latencies
//! are in microseconds.

use fwit_quantities::sample::Measure;
use fwit_stats::sections::{MIN_SECONDS_FOR_INTERVAL, SECTION_COUNT};
use serde::{Deserialize, Serialize};

use crate::judgement::Scope;

/// The percentiles that have intervals.
pub const INTERVAL_QUANTILES: [f64; 12] =
    [0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9, 0.95, 0.99, 0.999];

/// The confidence level of all intervals here.
pub const CONFIDENCE_LEVEL: f64 = 0.95;

/// An estimate with its confidence interval.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct IntervalEstimate {
    /// The point estimate.
    pub value: f64,
    /// Lower end.
    pub low: f64,
    /// Upper end.
    pub high: f64,
}

impl IntervalEstimate {
    /// The interval of a ratio, moved to the ratio that is shown. That comes from the histograms of
    /// whole runs, which have a higher resolution than those of seconds.
    pub(super) fn moved_to(self, ratio: f64) -> Option<[f64; 2]> {
        let factor = ratio / self.value;
        let ends = [(self.low * factor).min(ratio), (self.high * factor).max(ratio)];
        (ratio > 0.0 && self.value > 0.0 && ends.iter().all(|end| end.is_finite())).then_some(ends)
    }
}

/// One run's confidence intervals, for one operation or for all.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunIntervalEstimates {
    /// Successful requests in the seconds that were used.
    pub count: u64,
    /// Successful requests per second; `None` if the seconds have too little data.
    pub rate: Option<IntervalEstimate>,
    /// Latency at each of [`INTERVAL_QUANTILES`]; `None` if there is too little data, or if too few
    /// samples are above the percentile.
    pub at: Vec<Option<IntervalEstimate>>,
}

/// The ratios of a run to the first one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RatioIntervalEstimates {
    /// Ratio of the rates; `None` if one of the two is missing.
    pub rate: Option<IntervalEstimate>,
    /// Ratio of the latencies at each of [`INTERVAL_QUANTILES`]; `None` if one of the two is
    /// missing.
    pub at: Vec<Option<IntervalEstimate>>,
}

/// The intervals of all runs, for all operations together, for one, or for reads or writes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct OperationIntervals {
    pub scope: Scope,
    /// One entry per run; `None` if it has too little data.
    pub runs: Vec<Option<RunIntervalEstimates>>,
    /// One entry per run, compared with the first; `None` for the first, and if one of the two has
    /// too little data.
    pub ratios: Vec<Option<RatioIntervalEstimates>>,
}

/// The intervals of several runs, computed from the runs' seconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ComparisonIntervals {
    /// The latency that was used. For measures that have no values by second, this is the response
    /// time.
    pub measure: Measure,
    /// Number of seconds that were used, for each run.
    pub seconds: Vec<u32>,
    /// First all operations together, then each one.
    pub scopes: Vec<OperationIntervals>,
    /// Each with the index of its run.
    pub problems: Vec<(usize, IntervalProblem)>,
}

impl ComparisonIntervals {
    /// The intervals of an operation, or of all operations together.
    pub fn for_operation(&self, op: Option<&str>) -> Option<&OperationIntervals> {
        self.scopes.iter().find(|intervals| intervals.scope == Scope::of_operation(op))
    }
}

/// Why a run lacks some or all intervals.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum IntervalProblem {
    NoSeconds,
    TooShort {
        seconds: usize,
    },
    NoLatencies,
    /// The `correlation` of one second with the next lasts longer than a section.
    Drift {
        affects_rate: bool,
        affects_latencies: bool,
        seconds: usize,
        correlation: f64,
    },
}

impl IntervalProblem {
    /// With what to do about it. It begins with the run's `name`.
    pub(super) fn describe(self, name: &str) -> String {
        const ADVICE: &str = "A longer run has confidence intervals, and an interleaved experiment is more reliable.";
        let rest = match self {
            IntervalProblem::NoSeconds => {
                format!(
                    ": they need {MIN_SECONDS_FOR_INTERVAL} s of per-second data, and its file has none."
                )
            }
            IntervalProblem::TooShort { seconds } => {
                format!(
                    ": it measured {seconds} s, and {MIN_SECONDS_FOR_INTERVAL} s are needed. {ADVICE}"
                )
            }
            IntervalProblem::NoLatencies => ": its seconds have no latencies.".into(),
            IntervalProblem::Drift { affects_rate, affects_latencies, seconds, correlation } => {
                let affected = match (affects_rate, affects_latencies) {
                    (true, true) => "throughput and latencies",
                    (true, false) => "throughput",
                    (false, _) => "latencies",
                };
                format!(
                    " for {affected}: it drifted too slowly for its {seconds} s to average that out \
                     (correlation of one second with the next {correlation:.2}, longer than a \
                     section of {} s). {ADVICE}",
                    seconds / SECTION_COUNT
                )
            }
        };
        format!("{name} has no confidence intervals{rest}")
    }
}

/// The index of a percentile in [`INTERVAL_QUANTILES`].
pub fn interval_quantile_index(p: f64) -> Option<usize> {
    INTERVAL_QUANTILES.iter().position(|r| (r - p).abs() < 1e-9)
}
