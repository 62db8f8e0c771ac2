//! The file format of experiments: the set-up and the results, described in docs/reference/format.md. A
//! change of meaning needs a new version with an upgrade step.
//!
//! A file without periods is an experiment that has not been run yet.

use std::collections::BTreeMap;

use fwit_plan::json;
use fwit_plan::plan::serialization::PlanFile;
use fwit_quantities::ratio::ChangeWording;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::format::RunFile;
use fwit_run_file::labels::{EditTimes, UserLabels};
use fwit_run_file::membership::TestMembership;
use fwit_run_file::timeline::RunEndReason;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::judgement::Statistic;
use crate::judgement::by_clients::ChangedClients;

/// The `format` of every experiment file.
pub(super) const FORMAT_NAME: &str = "fwit-experiment";

/// An experiment, in the format of its file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExperimentFile {
    /// Always `fwit-experiment`.
    #[serde(default = "default_format_name")]
    pub format: String,
    /// Version of the format.
    #[serde(default = "default_version")]
    pub version: u32,
    /// Letters, digits and `-`; empty until it is run.
    #[serde(default)]
    pub id: String,
    #[serde(default)]
    pub name: String,
    /// The user's tags and note; omitted if empty.
    #[serde(default, skip_serializing_if = "UserLabels::is_empty")]
    pub labels: UserLabels,
    #[serde(default, skip_serializing_if = "EditTimes::is_empty")]
    pub edited: EditTimes,
    /// The test of the runs that it repeats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test: Option<TestMembership>,
    /// Determines the order of periods, and the seeds of all pairs.
    #[serde(default = "default_seed")]
    pub seed: u64,
    /// The plan that the variants share. The experiment sets its seed and its lengths.
    pub base: PlanFile,
    #[serde(rename = "arms")]
    pub variants: Vec<VariantSpec>,
    #[serde(default)]
    pub design: ExperimentDesign,
    #[serde(default)]
    pub margins: MetricMargins,
    /// RFC 3339, UTC; empty until it is run.
    #[serde(default)]
    pub started_at: String,
    #[serde(default)]
    pub finished_at: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<RunEndReason>,
    /// The error that ended it early, if it was not stopped on request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "trouble")]
    pub problem: Option<String>,
    /// The cleanup and the teardown after the last period, if the plan has either.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cleanup: Option<fwit_run_file::workload::CleanupResult>,
    /// Browser and machine: label to text.
    #[serde(default)]
    pub environment: BTreeMap<String, String>,
    /// Results of a calibration before the start: label to text. Empty without one.
    #[serde(default)]
    pub calibration: BTreeMap<String, String>,
    /// The number of planned pairs before each extension, that is, before pairs were added to
    /// finished ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub extended: Vec<u32>,
    /// The results that fwit computed from the periods, for scripts. They are computed again
    /// whenever the file is opened.
    #[serde(default)]
    pub comparisons: Vec<VariantComparison>,
    /// Every period that ran to its end, in time order, also excluded ones.
    #[serde(default)]
    pub periods: Vec<PeriodRecord>,
    /// In place of `periods`, if a command sent the load. `base` has no meaning then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub benchmark: Option<BenchmarkResults>,
}

/// One of `arms`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VariantSpec {
    pub name: String,
    /// Path in the plan file, to this variant's value.
    #[serde(default)]
    pub changes: BTreeMap<String, Value>,
}

/// `design`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ExperimentDesign {
    pub pairs: u32,
    pub period_s: f64,
    /// Settle time: the start of a period, which is excluded.
    pub settle_s: f64,
    /// For each pair, the indexes (from 0) of the variants in the order of their periods. If empty,
    /// the order is drawn from the seed.
    pub order: Vec<Vec<u32>>,
    /// Whether each pair's order is random, so that pairs may be added after seeing results.
    /// Otherwise the order is balanced, and there are no e-values.
    pub extendable: bool,
    /// The experiment ends early when this primary metric, such as `throughput`, is decided. Needs
    /// `extendable`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_when_decided: Option<String>,
}

impl Default for ExperimentDesign {
    fn default() -> Self {
        ExperimentDesign {
            pairs: 10,
            period_s: 30.0,
            settle_s: 5.0,
            order: Vec::new(),
            extendable: false,
            stop_when_decided: None,
        }
    }
}

/// One of `periods`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PeriodRecord {
    /// Index of the pair, from 0.
    pub pair: u32,
    /// Attempt at this pair, from 1.
    pub attempt: u32,
    /// Index of the variant, from 0.
    #[serde(rename = "arm")]
    pub variant: u32,
    /// Start of the period, s since the experiment's start.
    pub started_s: f64,
    /// The leaders at the start and at the end; null if no node reported that it leads.
    pub leader: [Option<String>; 2],
    /// Why it was excluded; null if it is included.
    pub invalid: Option<String>,
    /// Its run, without the sparse histograms of response times.
    pub run: RunFile,
}

fn default_format_name() -> String {
    FORMAT_NAME.into()
}

fn default_version() -> u32 {
    EXPERIMENT_FORMAT_VERSION
}

fn default_seed() -> u64 {
    1
}

/// `margins`: for each metric, the smallest ratio that matters, minus 1.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct MetricMargins {
    pub throughput: f64,
    pub p50: f64,
    pub p90: f64,
    pub p99: f64,
}

impl Default for MetricMargins {
    fn default() -> Self {
        let [p50, p90, p99] = [0.5, 0.9, 0.99].map(|p| Statistic::Percentile(p).default_margin());
        MetricMargins { throughput: Statistic::Throughput.default_margin(), p50, p90, p99 }
    }
}

impl MetricMargins {
    pub(super) fn margin_of(&self, statistic: Statistic) -> f64 {
        match statistic {
            Statistic::Percentile(percentile) if percentile <= 0.5 => self.p50,
            Statistic::Percentile(percentile) if percentile <= 0.95 => self.p90,
            Statistic::Percentile(_) => self.p99,
            _ => self.throughput,
        }
    }
}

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
    /// `None` unless the clients of a variant fall into groups.
    #[serde(default)]
    pub client_groups: Option<ClientGroupComparison>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClientGroupComparison {
    /// The medians of each group, and the spread. Their p-values are corrected for their number.
    pub metrics: Vec<MetricComparison>,
    /// By the names of the primary metrics whose change does not hold for each group.
    pub changed_clients: BTreeMap<String, ChangedClients>,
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

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BenchmarkResults {
    #[serde(rename = "numbers")]
    pub metrics: Vec<BenchmarkMetric>,
    /// In time order.
    pub periods: Vec<BenchmarkPeriod>,
}

/// A metric that the command reports.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BenchmarkMetric {
    pub name: String,
    pub unit: MetricUnit,
    pub higher_is_better: bool,
    /// The smallest change that matters: 0.05 is 5 %.
    pub margin: f64,
    #[serde(default)]
    pub kind: BenchmarkMetricKind,
    /// Whether `higher_is_better` only follows from its unit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub direction_assumed: bool,
}

impl BenchmarkMetric {
    pub fn is_same_metric(&self, other: &BenchmarkMetric) -> bool {
        *self == BenchmarkMetric { direction_assumed: self.direction_assumed, ..other.clone() }
    }
}

/// How to interpret a metric that is zero or absent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BenchmarkMetricKind {
    /// A time or a throughput of zero means that nothing was done.
    #[default]
    Standard,
    /// Errors, failures or timeouts. Absent means zero.
    Failures,
    /// A time that the tool rounds so coarsely that a fast build may have zero.
    Rounded,
}

/// One call of the command.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BenchmarkPeriod {
    pub pair: u32,
    #[serde(rename = "arm")]
    pub variant: u32,
    /// Since the experiment's start.
    pub started_s: f64,
    /// One per metric; `None` if the output lacks it.
    pub values: Vec<Option<f64>>,
    /// Why it has no values.
    pub failure: Option<String>,
}

impl BenchmarkResults {
    /// The periods of a variant. Those that failed are excluded.
    pub(super) fn count_periods(&self, variant: u32) -> PeriodCounts {
        let periods = || self.periods.iter().filter(|period| period.variant == variant);
        PeriodCounts {
            excluded: periods().filter(|period| period.failure.is_some()).count() as u32,
            total: periods().count() as u32,
        }
    }

    /// The periods of A and B for each pair in which neither failed.
    pub(super) fn complete_pairs(&self, planned_pairs: u32) -> Vec<Sides<&BenchmarkPeriod>> {
        let find = |pair_and_variant| {
            self.periods
                .iter()
                .find(|p| (p.pair, p.variant) == pair_and_variant && p.failure.is_none())
        };
        let periods_of = |pair| Sides::new(find((pair, 0)), find((pair, 1))).transpose();
        (0..planned_pairs).filter_map(periods_of).collect()
    }
}

impl BenchmarkPeriod {
    pub(super) fn value_of_metric(
        &self,
        metric_index: usize,
        metric: &BenchmarkMetric,
    ) -> Option<f64> {
        let value = self.values.get(metric_index).copied().flatten();
        value.or((metric.kind == BenchmarkMetricKind::Failures).then_some(0.0))
    }
}

/// The current version of the file format.
pub(super) const EXPERIMENT_FORMAT_VERSION: u32 = 7;

impl ExperimentFile {
    #[must_use]
    pub fn in_test(self, test_id: String) -> ExperimentFile {
        ExperimentFile { test: Some(TestMembership::new(test_id)), ..self }
    }

    /// Its settings as a file to edit and start. After a run, the order of the periods is drawn anew.
    pub fn to_setup_json(&self) -> String {
        const SETTINGS: [&str; 10] = [
            "format", "version", "name", "labels", "test", "seed", "base", "arms", "design",
            "margins",
        ];
        let mut file = ExperimentFile { periods: Vec::new(), ..self.clone() };
        if self.ended.is_some() {
            file.design.order.clear();
            file.labels = UserLabels::default();
        }
        let mut setup = serde_json::to_value(file).unwrap_or_default();
        if let Some(fields) = setup.as_object_mut() {
            fields.retain(|name, _| SETTINGS.contains(&name.as_str()));
        }
        json::to_pretty_string(&setup)
    }
}
