//! What an estimator has measured, before it is judged.

use super::browser_limit::BrowserLimit;
use super::metric::Metric;
use super::work::{ResponseClass, WorkDifference};

/// B against A.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Evidence {
    pub work: WorkDifference,
    pub estimates: Vec<Estimate>,
}

/// What is known of an estimate's noise.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Basis {
    /// Fewer than ten samples are above the percentile.
    TooFewSamples,
    /// The interval, if there is one, covers only the noise within the runs.
    SingleRuns,
    /// `p` is corrected for all changes of a table.
    Repeats { p: f64 },
    /// The results of an experiment's corrected tests.
    Pairs {
        is_different: bool,
        is_equivalent: bool,
        /// The 90 % confidence interval of the ratio.
        ci90: Option<[f64; 2]>,
        /// If several experiments have a common verdict: its p-value among them. Otherwise 0.
        p_among_experiments: f64,
    },
    /// A series has stepped to a new level.
    Step,
}

/// Why a change may say nothing about the system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    Responses(ResponseClass),
    Mix,
    UnsentLoad,
    OtherRate,
    FailuresInLatency,
    Browser(BrowserLimit),
    GeneratorDelay,
    Rounding,
    LowerBound,
    /// Two capacity searches had different limits.
    OtherLimit,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Estimate {
    pub metric: Metric,
    /// Of A and of B.
    pub values: [f64; 2],
    /// B over A. Infinite if only A is zero.
    pub ratio: f64,
    /// The 95 % confidence interval of the ratio.
    pub interval: Option<[f64; 2]>,
    pub basis: Basis,
    /// What the estimator has found wrong with these two values.
    pub flaw: Option<Reason>,
    /// Whether a value comes from the coarse data of a link.
    pub is_approximate: bool,
    /// Whether the larger value is only a lower bound, so that the change is at least this large.
    pub is_lower_bound: bool,
}

impl Estimate {
    /// From single runs, without an interval.
    pub fn new(metric: Metric, values: [f64; 2]) -> Estimate {
        let [a, b] = values;
        Estimate {
            metric,
            values,
            ratio: if a == b { 1.0 } else { b / a },
            interval: None,
            basis: Basis::SingleRuns,
            flaw: None,
            is_approximate: false,
            is_lower_bound: false,
        }
    }

    pub fn looks_better(&self) -> bool {
        self.ratio != 1.0 && (self.ratio > 1.0) == self.metric.is_higher_better()
    }

    /// The absolute logarithm of the ratio, so that doubling and halving are equally large.
    pub fn size(&self) -> f64 {
        libm::log(self.ratio).abs()
    }
}
