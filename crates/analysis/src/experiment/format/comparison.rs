//! The `comparisons` of an experiment's file: the results that fwit computes from the periods.

use fwit_quantities::sides::Sides;
use serde::{Deserialize, Serialize};

use super::unit::MetricUnit;
use super::verdict::ReportedVerdict;

/// The comparison of one metric between two variants.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MetricComparison {
    /// Stable identifier for scripts: `throughput`, `read.p50`, `op.get.p99`. For a benchmark
    /// metric, it is the name. Absent in older files.
    #[serde(default)]
    pub id: String,
    /// Display name: `throughput`, `read p50`.
    pub name: String,
    pub unit: MetricUnit,
    /// Geometric mean over A's periods.
    pub a: f64,
    /// Geometric mean over B's periods.
    pub b: f64,
    /// The ratio of B to A: from the mean of two mean log ratios, one over the pairs in which A ran
    /// first, one over those in which B did. With `difference`, it is `b / a`, which is
    /// infinite (null in JSON) if only `a` is zero.
    #[serde(with = "infinite_as_null")]
    pub ratio: f64,
    /// For a number that is zero in some periods, the test is on paired differences. `a` and `b`
    /// are arithmetic means then, and the ratio has no confidence interval.
    #[serde(default)]
    pub difference: Option<AbsoluteDifference>,
    /// Whether the verdict is inconclusive because of client-side delay.
    #[serde(default)]
    pub masked_by_delay: bool,
    /// The ratio in the worst case of the load generator's error. Null unless there is a difference,
    /// and that error matters.
    #[serde(default)]
    pub ratio_bound: Option<f64>,
    /// Whether the verdict is inconclusive because the variants did different work.
    #[serde(default)]
    pub not_comparable: bool,
    /// Whether the change is at least as large as `ratio`, because requests timed out.
    #[serde(default)]
    pub lower_bound: bool,
    /// Whether it is a tail of all periods together.
    #[serde(default)]
    pub pooled: bool,
    /// Its 95 % confidence interval; null below 6 pairs. If pairs were added after seeing results,
    /// an interval that is valid at any time.
    pub ci95: Option<[f64; 2]>,
    /// Its 90 % confidence interval.
    pub ci90: Option<[f64; 2]>,
    /// Two-sided p-value of the randomization test.
    pub p: f64,
    /// The p-value, corrected for the number of primary metrics (Westfall and Young) and of
    /// comparisons; equal to `p` if there is no correction.
    pub p_corrected: f64,
    /// Whether the p-values are valid. They are not if pairs were added after seeing results.
    #[serde(default = "default_true")]
    pub p_valid: bool,
    /// p-value of the equivalence test, corrected in the same way.
    pub p_equivalence: Option<f64>,
    /// The largest e-value so far, which is valid at any time. Null with balanced order.
    #[serde(default)]
    pub e: Option<f64>,
    /// The smallest ratio that matters, minus 1.
    pub margin: f64,
    pub verdict: ReportedVerdict,
    /// Estimated number of additional pairs that would show a difference of `planned_effect`; null
    /// if the pairs do not allow an estimate.
    pub more_pairs: Option<u64>,
    /// The same, if the spread is as large as its upper 80 % limit.
    #[serde(default)]
    pub more_pairs_at_most: Option<u64>,
    /// The difference that `more_pairs` is for, as a ratio minus 1.
    #[serde(default)]
    pub planned_effect: Option<f64>,
    /// The verdict as a sentence, without a full stop.
    pub text: String,
    /// Number of pairs.
    pub pairs: u32,
    /// Standard deviation of the pairs' log ratios, with drift removed.
    #[serde(default)]
    pub sd: f64,
    /// Only in files of earlier versions: the ratio of B to A over all periods, excluded ones too.
    #[serde(default)]
    pub all_periods: Option<f64>,
    /// Whether B is better, according to `ratio`.
    pub improves: bool,
    /// Whether it is a latency, so that lower is better.
    #[serde(default)]
    pub latency: bool,
}

impl MetricComparison {
    /// Whether a difference is proven, and may be larger than the margin.
    pub fn is_relevant_difference(&self) -> bool {
        matches!(self.verdict, ReportedVerdict::Different | ReportedVerdict::DifferentMarginOpen)
    }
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

mod infinite_as_null {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<S: Serializer>(value: &f64, serializer: S) -> Result<S::Ok, S::Error> {
        Some(*value).filter(|value| value.is_finite()).serialize(serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<f64, D::Error> {
        Ok(Option::deserialize(deserializer)?.unwrap_or(f64::INFINITY))
    }
}

fn default_true() -> bool {
    true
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

/// One variant compared with the first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct VariantComparison {
    /// The first variant's name.
    pub a: String,
    /// The other variant's name.
    pub b: String,
    /// Index of the other variant.
    #[serde(rename = "arm")]
    pub variant: u32,
    /// The verdict in one sentence.
    pub headline: String,
    /// What may make the verdict misleading, one sentence each.
    #[serde(default)]
    pub warnings: Vec<String>,
    /// The number of included pairs in which A ran first, and in which B did.
    #[serde(default)]
    pub orders: [u32; 2],
    #[serde(default)]
    pub excluded: Sides<PeriodCounts>,
    /// The primary metrics, with p-values corrected for their number.
    pub primaries: Vec<MetricComparison>,
    /// Further, exploratory metrics. Their p-values are not corrected.
    pub exploratory: Vec<MetricComparison>,
    /// The A-A control: neighbouring periods of the same variant are compared, with the same
    /// analysis.
    pub control: Vec<MetricComparison>,
    /// The shift function of reads, writes and all operations.
    pub shift: Vec<(String, Vec<VariantPercentileRatio>)>,
}

impl VariantComparison {
    /// The metric that a bisection follows. It has a ratio, and is proven to be worse.
    pub fn largest_slowdown(&self, is_benchmark: bool) -> Option<&MetricComparison> {
        let worse = self.primaries.iter().filter(|m| {
            let has_ratio =
                m.difference.is_none() && (m.unit == MetricUnit::Micros || is_benchmark);
            has_ratio && m.verdict.is_difference() && !m.improves
        });
        worse.max_by(|a, b| a.ratio.ln().abs().total_cmp(&b.ratio.ln().abs()))
    }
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
