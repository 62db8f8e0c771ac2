//! Compares two or more runs: the differences between their plans, and between their metrics.
//!
//! Every run is compared with the first. Confidence intervals come from `run::intervals`.

mod change;
mod header;
mod metrics;
mod plans;

use serde::Serialize;

pub use self::change::MetricChange;
pub use self::header::ComparedRunHeader;
use self::metrics::MetricBuilder;
pub use self::plans::{PlanDifference, diff_plan_json, diff_run_plans};
use super::columns::{BetterDirection, StatColumn, ValueUnit};
use super::intervals::{OperationIntervals, have_same_settings, interval_quantile_index};
use super::view::{LatencyGroupsView, Measure, RunView, TimeSourceCounts};
pub use crate::judgement::ChangeAssessment;
use crate::judgement::work::WorkDifference;
use crate::judgement::{
    Estimate, Evidence, EvidenceBuilder, Policy, RunProfile, Scope, Statistic, judge,
};

/// Whether the runs were timed by different clocks.
pub fn have_different_clocks(runs: &[&RunView]) -> bool {
    TimeSourceCounts::have_different_clocks(
        runs.iter().filter_map(|run| run.file.time_sources.page_clock_fraction()),
    )
}

/// One metric over all runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct MetricAcrossRuns {
    /// The operation, `None` for the whole run.
    pub op: Option<String>,
    /// Stable identifier for scripts, together with `op`: `throughput`, `p50`, `errors` …
    pub id: String,
    /// Display name.
    pub name: String,
    pub unit: ValueUnit,
    /// Which direction is better.
    pub better: BetterDirection,
    /// One value per run; `None` if the run has none, or too few samples.
    pub values: Vec<Option<f64>>,
    /// Whether each value has enough samples (n >= 10 / (1 - p)).
    pub reliable: Vec<bool>,
    /// Whether each value is only a lower bound, because requests without a response are among the
    /// slowest.
    #[serde(rename = "beyond")]
    pub is_lower_bound: Vec<bool>,
    /// Whether a value was computed from the coarse data of a link.
    #[serde(skip)]
    pub is_approximate: bool,
    /// How each value differs from the first; `None` for the first, and if one of the two is
    /// missing.
    pub changes: Vec<Option<MetricChange>>,
}

/// Another run with the same settings as the first run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ControlRun {
    /// Its index among the compared runs; `None` if it is another run of the library.
    pub run: Option<usize>,
    pub id: String,
    pub name: String,
}

/// Latency compared with the first run's, at one percentile.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct PercentileRatio {
    /// The percentile, 0 to 1.
    pub p: f64,
    /// The value divided by the first run's.
    pub ratio: f64,
    /// 95 % confidence interval of the ratio.
    pub interval: [f64; 2],
}

/// The comparison of several runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RunComparison {
    /// The compared latency.
    pub measure: Measure,
    /// The runs. The others are compared with the first.
    pub runs: Vec<ComparedRunHeader>,
    /// The differences between the plans, except for their names.
    pub plan_differences: Vec<PlanDifference>,
    /// All metrics: first those of the whole runs, then those of each operation.
    pub metrics: Vec<MetricAcrossRuns>,
    /// How the work of each run differs from that of the first.
    pub work_differences: Vec<WorkDifference>,
    /// Of reads and of writes, which have no metrics here.
    #[serde(skip)]
    pub intervals_by_kind: Vec<OperationIntervals>,
    /// Why runs have no intervals, one sentence each.
    #[serde(skip)]
    pub interval_problems: Vec<String>,
    /// Another run with the first run's setting, if there is one.
    pub control: Option<ControlRun>,
    /// What the control run shows.
    #[serde(rename = "control_says")]
    pub control_findings: Vec<String>,
    /// The shift function of each run compared with the first; empty for the first.
    pub shift: Vec<Vec<PercentileRatio>>,
    /// The latency groups of each run.
    #[serde(rename = "camps")]
    pub latency_groups: Vec<LatencyGroupsView>,
}

impl RunComparison {
    pub fn metric(&self, op: Option<&str>, column: StatColumn) -> Option<&MetricAcrossRuns> {
        let id = column.id();
        self.metrics.iter().find(|metric| metric.op.as_deref() == op && metric.id == id)
    }

    /// The interval of a run's change from the first, from the noise within the two.
    pub fn interval_of(&self, estimate: &Estimate, run: usize) -> Option<[f64; 2]> {
        let metric = &estimate.metric;
        let (Scope::Kind(_), Statistic::Percentile(p)) = (&metric.scope, metric.statistic) else {
            let changes = &self.metric(metric.operation(), metric.column()?)?.changes;
            return changes.get(run)?.as_ref()?.interval;
        };
        let intervals = self.intervals_by_kind.iter().find(|known| known.scope == metric.scope)?;
        let ratios = intervals.ratios.get(run)?.as_ref()?;
        ratios.at.get(interval_quantile_index(p)?)?.as_ref()?.moved_to(estimate.ratio)
    }
}

/// The label of run number `i`: A to Z, then A2 …
pub fn run_letter(run_index: usize) -> String {
    let letter = char::from(b'A' + (run_index % 26) as u8);
    if run_index < 26 { letter.to_string() } else { format!("{letter}{}", run_index / 26 + 1) }
}

/// Compares runs with the first of them. `labels` are their names; missing ones default to
/// [`run_letter`].
pub fn build_run_comparison(
    runs: &[&RunView],
    labels: &[String],
    measure: Measure,
) -> RunComparison {
    let header = |(index, run): (usize, &&RunView)| {
        let label = labels.get(index).filter(|label| !label.trim().is_empty());
        ComparedRunHeader::new(run, label.cloned().unwrap_or_else(|| run_letter(index)))
    };
    let measure = if have_different_clocks(runs) { Measure::Response } else { measure };
    let profiles = Vec::from_iter(runs.iter().map(|run| RunProfile::from_run(run, measure)));
    let evidence = Vec::from_iter(
        profiles.iter().map(|run| EvidenceBuilder::new(profiles.first(), [run], measure)),
    );
    let metrics = MetricBuilder { runs, measure, evidence: &evidence }.build_all();
    RunComparison {
        work_differences: (0..runs.len())
            .map(|run| judged_work(&evidence[run], &metrics, run))
            .collect(),
        measure,
        runs: runs.iter().enumerate().map(header).collect(),
        plan_differences: diff_run_plans(runs),
        metrics,
        intervals_by_kind: Vec::new(),
        interval_problems: Vec::new(),
        control: find_control_run(runs),
        control_findings: Vec::new(),
        shift: Vec::new(),
        latency_groups: runs.iter().map(|r| r.latency_groups.clone()).collect(),
    }
}

/// The work of a run against the first, with what the judge adds to it.
fn judged_work(
    builder: &EvidenceBuilder,
    metrics: &[MetricAcrossRuns],
    run: usize,
) -> WorkDifference {
    let changes = metrics.iter().filter_map(|metric| metric.changes[run].as_ref());
    let estimates = changes.map(|change| change.judged.estimate.clone()).collect();
    judge(
        Evidence { work: builder.work().clone(), estimates, ..Evidence::default() },
        Policy::Report,
    )
    .work
}

/// The next run that has the same setting as the first.
fn find_control_run(runs: &[&RunView]) -> Option<ControlRun> {
    let (first, others) = runs.split_first()?;
    let index =
        others.iter().position(|run| have_same_settings(&first.file.plan, &run.file.plan))?;
    others.get(index).map(|run| ControlRun {
        run: Some(index + 1),
        id: run.file.id.clone(),
        name: run.file.name.clone(),
    })
}

#[cfg(test)]
mod tests;
