//! Confidence intervals for separate runs and for their ratios, sent from worker to page. Latencies
//! are in microseconds.

use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::sample::Measure;
use fwit_stats::sections::{MIN_SECONDS_FOR_INTERVAL, SECTION_COUNT};
use serde::{Deserialize, Serialize};

use crate::judgement::{Estimate, Metric, Scope, Statistic};
use crate::run::compare::{ControlRun, run_letter};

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
    fn moved_to(self, ratio: f64) -> Option<[f64; 2]> {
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
    /// The ratio of a run's value to that of the first run.
    pub(crate) fn ratio_of(
        &self,
        metric: &Metric,
        measure: Measure,
        run: usize,
    ) -> Option<IntervalEstimate> {
        let of_scope = self.scopes.iter().find(|intervals| intervals.scope == metric.scope)?;
        let ratios = of_scope.ratios.get(run)?.as_ref()?;
        match metric.statistic {
            Statistic::Throughput => ratios.rate,
            Statistic::Percentile(p) if measure == self.measure => {
                *ratios.at.get(interval_quantile_index(p)?)?
            }
            _ => None,
        }
    }

    /// For the estimate of a run against the first one.
    pub(crate) fn interval_of(
        &self,
        estimate: &Estimate,
        measure: Measure,
        run: usize,
    ) -> Option<[f64; 2]> {
        self.ratio_of(&estimate.metric, measure, run)?.moved_to(estimate.ratio)
    }

    /// Runs without one of these `names` get their letter.
    pub fn describe_problems(&self, names: &[String]) -> Vec<String> {
        let describe = |(run, problem): &(usize, IntervalProblem)| {
            problem.describe(names.get(*run).unwrap_or(&run_letter(*run)))
        };
        self.problems.iter().map(describe).collect()
    }

    /// How much results vary without a change. `None` if the control has no intervals. `names` are
    /// those of the compared runs.
    pub fn describe_control(
        &self,
        control: &ControlRun,
        measure: Measure,
        names: &[String],
    ) -> Option<String> {
        let change = |statistic| {
            let metric = Metric::new(statistic, Scope::All);
            let ratio = self.ratio_of(&metric, measure, control.index(names.len()))?;
            Some(format!("{} {}", metric.name, format_ratio_short(ratio.value)))
        };
        let statistics =
            [Statistic::Throughput, Statistic::Percentile(0.5), Statistic::Percentile(0.99)];
        let changes = Vec::from_iter(statistics.into_iter().filter_map(change));
        let name = control.run.and_then(|run| names.get(run)).unwrap_or(&control.name);
        let first = names.first()?;
        (!changes.is_empty()).then(|| {
            format!(
                "“{name}” has the settings of “{first}”, and differs by {}.",
                changes.join(", ")
            )
        })
    }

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
