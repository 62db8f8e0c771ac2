//! The file format of experiments: the set-up and the results, described in docs/reference/format.md. A
//! change of meaning needs a new version with an upgrade step.
//!
//! A file without periods is an experiment that has not been run yet.

mod benchmark;
mod comparison;

use std::collections::BTreeMap;

use fwit_plan::json;
use fwit_plan::plan::serialization::PlanFile;
use fwit_run_file::format::{BASE_RUN_VERSION, RunFile};
use fwit_run_file::labels::UserLabels;
use fwit_run_file::timeline::RunEndReason;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::benchmark::{
    BenchmarkMetric, BenchmarkMetricKind, BenchmarkPeriod, BenchmarkResults,
};
pub use self::comparison::{
    AbsoluteDifference, MetricComparison, MetricUnit, PeriodCounts, ReportedVerdict,
    VariantComparison, VariantPercentileRatio,
};
use crate::judgement::Statistic;

/// The newest version of the file format.
pub const EXPERIMENT_FORMAT_VERSION: u32 = 5;
/// The version for newer plans and benchmarks.
const NEW_PLAN_VERSION: u32 = 4;
/// The version written for files that use no later feature, so that earlier releases can read them.
pub(super) const BASE_VERSION: u32 = 3;
/// Maximum number of benchmark metrics in the base version.
const MAX_METRICS_IN_BASE_VERSION: usize = 32;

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

impl ExperimentFile {
    /// Its settings as a file to edit and start. After a run, the order of the periods is drawn anew.
    pub fn to_setup_json(&self) -> String {
        const SETTINGS: [&str; 9] =
            ["format", "version", "name", "labels", "seed", "base", "arms", "design", "margins"];
        let mut file = ExperimentFile { periods: Vec::new(), ..self.clone() };
        if self.ended.is_some() {
            file.design.order.clear();
            file.labels = UserLabels::default();
        }
        let mut json = serde_json::to_value(file).unwrap_or_default();
        if let Some(fields) = json.as_object_mut() {
            fields.retain(|name, _| SETTINGS.contains(&name.as_str()));
        }
        fwit_plan::json::to_pretty_string(&json)
    }

    /// Sets the lowest version that supports everything in this file. Version 4 adds plans of
    /// version 2, and benchmarks with zeros, absent values, or more than 32 metrics.
    pub fn set_required_version(&mut self) {
        self.base.version = self.base.min_format_version();
        let plans = self.variants.iter().filter_map(|variant| self.variant_plan(variant));
        let plan_version =
            plans.map(|plan| plan.min_format_version()).fold(self.base.version, u32::max);
        let has_new_plan = plan_version > 1;
        let has_new_benchmark = self.benchmark.as_ref().is_some_and(|benchmark| {
            let measured = benchmark.periods.iter().filter(|period| period.failure.is_none());
            let mut values = measured.flat_map(|period| &period.values);
            benchmark.metrics.len() > MAX_METRICS_IN_BASE_VERSION
                || values.any(|value| value.is_none_or(|value| value == 0.0))
        });
        let has_new_run = self.periods.iter().any(|period| period.run.version > BASE_RUN_VERSION);
        self.version = if has_new_run
            || plan_version >= fwit_plan::plan::serialization::IDENTITIES_PLAN_VERSION
        {
            EXPERIMENT_FORMAT_VERSION
        } else if has_new_plan || has_new_benchmark {
            NEW_PLAN_VERSION
        } else {
            BASE_VERSION
        };
    }

    /// The base plan with a variant's changes; `None` if the result is not a plan file.
    pub fn variant_plan(&self, variant: &VariantSpec) -> Option<PlanFile> {
        let mut plan = json::parse_json(json::to_compact_string(&self.base).as_bytes()).ok()?;
        super::apply_changes::apply_changes_and_list_problems(&mut plan, &variant.changes);
        json::from_value(&plan).ok()
    }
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
    "fwit-experiment".into()
}

fn default_version() -> u32 {
    BASE_VERSION
}

fn default_seed() -> u64 {
    1
}
