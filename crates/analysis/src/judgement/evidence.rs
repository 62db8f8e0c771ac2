//! What an estimator has measured, before it is judged.

use fwit_quantities::sides::Sides;
use serde::{Deserialize, Serialize};

use super::generator_error::{GeneratorError, LoadGenerator};
use super::metric::Metric;
use super::statistic::ResponseClass;
use super::statistic::ValueLimit;
use super::work::WorkDifference;

/// B against A.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Evidence {
    pub work: WorkDifference,
    pub estimates: Vec<Estimate>,
    /// The chosen metrics that a side has no value of.
    pub unmeasured: Vec<Metric>,
}

/// Why a metric is in the evidence. The p-values of each role are corrected separately, so that the
/// others don't make the main metrics harder to prove.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    Main,
    /// The reader has selected its percentile.
    Selected,
    /// It covers what the main metrics would miss. Of many, some would differ a little by chance, so
    /// only a large change can be proven.
    Supplementary,
}

/// What is known of an estimate's noise.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Basis {
    /// Fewer than ten samples are above the percentile, and its bounds leave the change open. Or one
    /// request could explain the change of a throughput.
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
    /// A tail of all periods together, because each has too few samples. The test is of each
    /// period's share of slow requests.
    PooledPairs { is_different: bool },
    /// A series has stepped to a new level.
    Step,
    /// Whether each section of one phase is beyond each of the other. Without sections, whether the
    /// bounds of the whole phases are far apart.
    Phases { are_apart: bool },
}

/// Why a change may say nothing about the system.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reason {
    Responses(ResponseClass),
    Mix,
    UnsentLoad,
    OtherRate,
    FailuresInLatency,
    GeneratorDelay(LoadGenerator),
    ConnectionWait,
    Rounding,
    LowerBound,
    /// Two capacity searches had different limits.
    OtherLimit,
    /// Half of the reads are faster than the other side's median, and half are slower.
    TwoPeaks,
}

impl Reason {
    /// Whether it is the load generator's own error, which concerns only one figure.
    pub fn is_generator_error(self) -> bool {
        matches!(self, Reason::GeneratorDelay(_) | Reason::ConnectionWait)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Estimate {
    pub metric: Metric,
    /// Of A and of B.
    pub values: Sides<f64>,
    /// B over A. Infinite if only A is zero.
    pub ratio: f64,
    /// The 95 % confidence interval of the ratio.
    pub interval: Option<[f64; 2]>,
    pub basis: Basis,
    pub limits: Sides<ValueLimit>,
    /// Whether the ratio is not exactly that of the true values, as with the coarse data of a link.
    pub is_approximate: bool,
    /// Whether the bounds of the two values are more than the margin apart.
    pub are_bounds_apart: bool,
    /// Whether each value rests on few samples.
    #[serde(default)]
    pub are_rough: Sides<bool>,
    // The comparison sets the remaining fields.
    pub role: Role,
    /// What is wrong with these two values.
    pub flaw: Option<Reason>,
    pub error: GeneratorError,
    /// Whether a value is only a limit. Without a flaw, the change is then at least this large.
    pub is_lower_bound: bool,
}

impl Estimate {
    /// From single runs, without an interval.
    pub fn new(metric: Metric, values: Sides<f64>) -> Estimate {
        let Sides { baseline: a, candidate: b } = values;
        Estimate {
            metric,
            values,
            ratio: if a == b { 1.0 } else { b / a },
            interval: None,
            basis: Basis::SingleRuns,
            limits: Default::default(),
            role: Role::Main,
            flaw: None,
            error: GeneratorError::default(),
            is_approximate: false,
            are_bounds_apart: false,
            are_rough: Sides::default(),
            is_lower_bound: false,
        }
    }

    pub fn looks_better(&self) -> bool {
        self.ratio != 1.0 && (self.ratio > 1.0) == self.metric.is_higher_better()
    }

    /// Converts a ratio of values to one of costs, of which less is better, and back.
    pub(super) fn orient(&self, ratio: f64) -> f64 {
        if self.metric.is_higher_better() { 1.0 / ratio } else { ratio }
    }

    /// Converts the ends of an interval like [`Estimate::orient`].
    pub(super) fn orient_interval(&self, [low, high]: [f64; 2]) -> [f64; 2] {
        if self.metric.is_higher_better() { [1.0 / high, 1.0 / low] } else { [low, high] }
    }

    /// The absolute logarithm of the ratio, so that doubling and halving are equally large.
    pub(crate) fn size(&self) -> f64 {
        libm::log(self.ratio).abs()
    }
}
