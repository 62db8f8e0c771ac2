//! What the tests of an experiment's pairs add to an estimate, and the terms in which they report it.

use fwit_quantities::ratio::ChangeWording;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TestResults {
    /// A stable name for scripts: `throughput`, `read.p50`, `op.get.p99`.
    pub id: String,
    pub unit: MetricUnit,
    pub pairs: u32,
    /// Of the periods: geometric, or arithmetic with a `difference`.
    pub means: Sides<f64>,
    /// B over A, allowing for outliers and for the order of the periods. The tests are about it.
    pub adjusted_ratio: f64,
    /// Of the pairs' log ratios, with drift removed.
    pub sd: f64,
    /// Set if the number is zero in some periods, so that it has no log ratios.
    pub difference: Option<AbsoluteDifference>,
    /// Two-sided, of the randomization test.
    pub p: f64,
    /// For the number of primary metrics, variants and experiments.
    pub p_corrected: f64,
    pub p_equivalence: Option<f64>,
    /// False if pairs were added after seeing results.
    pub are_p_values_valid: bool,
    /// The largest e-value so far. `None` with balanced order.
    pub e: Option<f64>,
    pub verdict: ReportedVerdict,
    pub more_pairs: Option<MorePairs>,
    /// The detail of its check: a sentence without a full stop.
    pub text: String,
}

impl TestResults {
    /// Whether a difference is proven, and may be larger than the margin.
    pub fn is_relevant_difference(&self) -> bool {
        matches!(self.verdict, ReportedVerdict::Different | ReportedVerdict::DifferentMarginOpen)
    }
}

/// The further pairs that would show a difference.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct MorePairs {
    pub expected: u64,
    /// If the spread is as large as its upper 80 % limit.
    pub at_most: u64,
    /// That difference, as a ratio minus 1. `None` for a metric without ratios.
    pub effect: Option<f64>,
}

/// B minus A, in the metric's unit.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct AbsoluteDifference {
    pub mean: f64,
    /// Its 95 % confidence interval; null below 6 pairs.
    pub ci95: Option<[f64; 2]>,
}

impl AbsoluteDifference {
    /// The confidence interval as text; a dash if there is none.
    pub fn format_interval(self, unit: MetricUnit) -> String {
        let ends = self.ci95.map(|ends| ends.map(|end| unit.format_signed(end)));
        ends.map_or_else(|| "–".into(), |[low, high]| format!("{low} to {high}"))
    }
}

/// B against A at one percentile.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct VariantPercentileRatio {
    /// The percentile as a share.
    pub p: f64,
    /// Number of pairs with enough successful requests.
    pub pairs: u32,
    /// Estimate of the ratio.
    pub ratio: Option<f64>,
    /// 95 % confidence interval for this percentile alone.
    pub ci95: Option<[f64; 2]>,
    /// Simultaneous confidence band over all percentiles.
    pub band: Option<[f64; 2]>,
    /// p-value of the sign-flip test, corrected for the number of percentiles (Hochberg); null
    /// without included pairs.
    pub p_corrected: Option<f64>,
}

/// How many of a variant's periods are excluded. In JSON, it is `[excluded, total]`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "[u32; 2]", into = "[u32; 2]")]
pub struct PeriodCounts {
    pub excluded: u32,
    pub total: u32,
}

impl From<[u32; 2]> for PeriodCounts {
    fn from([excluded, total]: [u32; 2]) -> PeriodCounts {
        PeriodCounts { excluded, total }
    }
}

impl From<PeriodCounts> for [u32; 2] {
    fn from(counts: PeriodCounts) -> [u32; 2] {
        [counts.excluded, counts.total]
    }
}

/// The unit of an experiment's metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MetricUnit {
    /// Successful requests per second.
    PerSecond,
    /// Microseconds.
    Micros,
    /// Any other benchmark metric.
    Plain,
}

impl MetricUnit {
    /// A value with this unit.
    pub(super) fn format(self, value: f64) -> String {
        match self {
            Self::PerSecond => format!("{}/s", format_three_significant_digits(value)),
            Self::Micros if value > 0.0 && value < 1.0 => {
                format!("{} ns", format_three_significant_digits(value * 1e3))
            }
            Self::Micros => Micros(value.round() as u64).to_string(),
            Self::Plain => format_three_significant_digits(value),
        }
    }

    /// A difference with this unit, with its sign.
    pub fn format_signed(self, value: f64) -> String {
        format!("{}{}", if value < 0.0 { "−" } else { "+" }, self.format(value.abs()))
    }

    /// The wording for a change in a value of this unit.
    pub fn ratio_wording(self) -> ChangeWording {
        if self == Self::Micros { ChangeWording::Latency } else { ChangeWording::Magnitude }
    }
}

/// One of the five fixed verdicts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReportedVerdict {
    /// B differs from A by more than the margin.
    Different,
    /// There is a difference, but it may be smaller or larger than the margin.
    DifferentMarginOpen,
    /// There is a difference, and it is smaller than the margin.
    SmallerThanMargin,
    /// Equivalent within the margin.
    NoRelevantDifference,
    /// There are not enough pairs yet, or they vary too much.
    Inconclusive,
}

impl ReportedVerdict {
    /// Whether it means that there is a difference, of any size.
    pub fn is_difference(self) -> bool {
        !matches!(self, ReportedVerdict::NoRelevantDifference | ReportedVerdict::Inconclusive)
    }

    pub fn label(self) -> &'static str {
        match self {
            ReportedVerdict::Different => "different",
            ReportedVerdict::DifferentMarginOpen => "different, margin open",
            ReportedVerdict::SmallerThanMargin => "different, smaller than the margin",
            ReportedVerdict::NoRelevantDifference => "no relevant difference",
            ReportedVerdict::Inconclusive => "inconclusive",
        }
    }
}
