//! The file format of experiments: the set-up and the results, described in docs/reference/format.md. A
//! change of meaning needs a new version with an upgrade step.
//!
//! A file without periods is an experiment that has not been run yet.

use std::collections::BTreeMap;

use fwit_plan::json;
use fwit_plan::plan::serialization::PlanFile;
use fwit_quantities::sides::Sides;
use fwit_run_file::format::RunFile;
use fwit_run_file::labels::{EditTimes, UserLabels};
use fwit_run_file::membership::TestMembership;
use fwit_run_file::timeline::RunEndReason;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::comparisons_json::ComparisonsJson;
pub use super::test_results::{MetricUnit, PeriodCounts};
use crate::judgement::Statistic;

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
    pub comparisons: ComparisonsJson,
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
