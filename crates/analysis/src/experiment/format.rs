//! The file format of experiments: the set-up and the results, described in docs/reference/format.md. A
//! change of meaning needs a new version with an upgrade step.
//!
//! A file without periods is an experiment that has not been run yet.

mod benchmark;
mod comparison;
mod margins;
mod setup;
mod unit;
mod verdict;
mod version;

use std::collections::BTreeMap;

use fwit_plan::plan::serialization::PlanFile;
use fwit_run_file::format::RunFile;
use fwit_run_file::labels::UserLabels;
use fwit_run_file::timeline::RunEndReason;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::benchmark::{
    BenchmarkMetric, BenchmarkMetricKind, BenchmarkPeriod, BenchmarkResults,
};
pub use self::comparison::{
    AbsoluteDifference, MetricComparison, PeriodCounts, VariantComparison, VariantPercentileRatio,
};
pub use self::margins::MetricMargins;
pub use self::unit::MetricUnit;
pub use self::verdict::ReportedVerdict;
use self::version::BASE_VERSION;
pub use self::version::EXPERIMENT_FORMAT_VERSION;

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
    BASE_VERSION
}

fn default_seed() -> u64 {
    1
}
