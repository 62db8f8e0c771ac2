//! The view of an experiment, computed in a worker.
//!
//! These types are plain data that is sent between worker and page; the `analyze` module computes
//! and tests them. Latencies are in microseconds, and ratios are B over A.

use fwit_plan::plan::serialization::PlanFile;
use fwit_run_file::checks::Check;
use fwit_run_file::labels::{EditTimes, UserLabels};
use fwit_run_file::membership::TestMembership;
use serde::{Deserialize, Serialize};

use super::caveat::ExperimentCaveat;
use super::judged::{JudgedExperiment, only_between_threads};
use crate::environment::marks_simulation;
use crate::run::view::{RunEndReason, RunView};

pub use super::comparisons_json::ComparisonsJson;
pub use super::test_results::{
    AbsoluteDifference, MetricUnit, MorePairs, ReportedVerdict, TestResults,
};

/// Drift over the first variant's periods.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DriftView {
    /// The metric.
    pub name: String,
    /// p of the Mann-Kendall test.
    pub p: f64,
    /// Whether that test is significant.
    pub drifts: bool,
    /// Theil-Sen slope per minute, divided by the median.
    pub per_minute: f64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PeriodView {
    /// Index of its pair, from 0.
    pub pair: u32,
    /// Attempt at the pair.
    pub attempt: u32,
    /// Index of its variant.
    #[serde(rename = "arm")]
    pub variant: u32,
    /// Since the experiment's start, s.
    pub started_s: f64,
    /// The primary metrics' values, in their order.
    pub values: Vec<Option<f64>>,
    /// Why it was excluded.
    pub excluded: Option<String>,
    /// The leader at its end.
    pub leader: Option<String>,
    /// Fraction of requests that failed.
    pub error_share: f64,
    /// The run's id.
    pub run_id: String,
}

/// A latency curve of one variant. Each point is the centre (Hodges-Lehmann, on the logarithm) of
/// the included periods' values of that percentile, with the centre's confidence interval.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PercentileCurveView {
    /// Index of the variant.
    #[serde(rename = "arm")]
    pub variant: u32,
    /// `reads`, `writes`, `all operations`.
    #[serde(rename = "of")]
    pub group: String,
    /// Number of successful requests.
    pub count: u64,
    /// Percentile (0 to 1), value, low and high end of the 95 % interval, µs; the ends are NaN
    /// below 6 periods.
    pub points: Vec<[f64; 4]>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct VariantView {
    pub name: String,
    /// What it changes: path and value, as text.
    pub changes: Vec<(String, String)>,
    /// All its included periods, merged into one run. Clients of different pairs are separate.
    pub run: Option<RunView>,
}

/// An experiment, ready to be displayed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExperimentView {
    pub id: String,
    pub name: String,
    /// The user's tags and note.
    pub labels: UserLabels,
    pub edited: EditTimes,
    pub test: Option<TestMembership>,
    /// RFC 3339, UTC; empty if it was not run.
    pub started_at: String,
    /// RFC 3339, UTC.
    pub finished_at: String,
    /// How it ended; `None` if it was not run.
    pub ended: Option<RunEndReason>,
    /// Why it ended early.
    #[serde(rename = "trouble")]
    pub problem: Option<String>,
    #[serde(rename = "arms")]
    pub variants: Vec<VariantView>,
    /// Whether a command sent the load. Such an experiment has no plan and no runs.
    pub is_benchmark: bool,
    /// Pairs planned.
    pub pairs: u32,
    /// Included pairs.
    pub pairs_used: u32,
    /// The smallest number of pairs that can show a difference.
    #[serde(rename = "claim_from")]
    pub min_pairs: u32,
    /// The order is random, so pairs may be added.
    pub extendable: bool,
    /// Length of a period, s.
    pub period_s: f64,
    /// Settle time at the start of a period, s.
    pub settle_s: f64,
    /// Names and units of the primary metrics, as in [`PeriodView::values`].
    pub metrics: Vec<(String, MetricUnit)>,
    pub comparisons: ComparisonsJson,
    #[serde(default, with = "only_between_threads")]
    pub judged: JudgedExperiment,
    /// The plan's checks for each variant, and the comparisons.
    #[serde(with = "fwit_plan::json::as_json_string")]
    pub checks: Vec<Check>,
    /// All periods, in time order.
    pub periods: Vec<PeriodView>,
    /// Drift of the first variant.
    pub drift: Vec<DriftView>,
    /// Percentile curves.
    pub curves: Vec<PercentileCurveView>,
    /// Browser and machine: label and text.
    pub environment: Vec<(String, String)>,
    /// Results of a calibration before the start.
    pub calibration: Vec<(String, String)>,
    /// A sentence on the keys that fwit has removed without being asked to.
    pub own_keys: Option<String>,
    /// The base plan, as JSON text.
    #[serde(with = "fwit_plan::json::as_json_string")]
    pub plan: PlanFile,
}

impl ExperimentView {
    /// Whether the corrected tests prove a difference that may be larger than its margin.
    pub fn has_relevant_difference(&self) -> bool {
        self.judged.primaries().any(|metric| metric.tests.is_relevant_difference())
    }

    /// Whether a figure is undecided because of the browser.
    pub fn is_limited_by_browser(&self) -> bool {
        self.judged.caveats.contains(&ExperimentCaveat::LimitedByBrowser)
    }

    /// Whether it ran on simulated clusters, without sending requests.
    pub fn is_simulated(&self) -> bool {
        let mut runs = self.variants.iter().filter_map(|variant| variant.run.as_ref());
        runs.any(RunView::is_simulated)
            || self.environment.iter().any(|(label, text)| marks_simulation(label, text))
    }
}

/// The progress of an experiment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExperimentProgress {
    /// Index of the current pair, from 0.
    pub pair: u32,
    /// Pairs planned.
    pub pairs: u32,
    /// Index of the current variant, from 0.
    #[serde(rename = "arm")]
    pub variant: u32,
    /// Finished periods.
    pub done: u32,
    /// Total number of periods.
    pub planned: u32,
    /// Finished pairs.
    #[serde(rename = "good")]
    pub finished_pairs: u32,
    /// Verdicts on the pairs so far, for each metric; empty with balanced order.
    pub claims: Vec<InterimVerdict>,
    /// Time from the experiment's start to the beginning of this period, µs.
    pub elapsed_us: u64,
    /// Estimated time from there to the end, µs.
    pub left_us: u64,
}

/// The verdict on a metric while the experiment is in progress, from its e-value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InterimVerdict {
    pub metric: String,
    /// Index of the variant that is compared with the first.
    #[serde(rename = "arm")]
    pub variant: u32,
    /// The verdict, from e-values.
    pub verdict: ReportedVerdict,
    /// The verdict as a sentence, without a full stop.
    #[serde(rename = "words")]
    pub description: String,
}
