//! Compares two or more runs: the differences between their plans, and between their metrics.
//!
//! Every run is compared with the first. A change is reported only if both percentiles have enough
//! samples to be shown without a warning. No change is called significant, because only an
//! experiment can show what caused a difference. Confidence intervals come from `run::intervals`.

use serde::Serialize;

use super::columns::StatColumn;
use super::intervals::have_same_settings;
use super::like_for_like::{WorkDifference, is_beyond_each_operation, is_within_rounding};
use super::view::{LatencyGroupsView, Measure, RunView, StatsRow, SubscriberResults};
use fwit_quantities::ratio::{describe_ratio, format_percentage_points};

mod notes;
pub(in crate::run) mod plans;

use super::columns::{BetterDirection, ValueUnit};
use crate::run::view::Percentile;
pub use notes::{ComparedRunHeader, RealOrSimulated, have_different_clocks};
use notes::{build_comparison_notes, classify_real_or_simulated};
pub use plans::{PlanDifference, diff_plan_json, diff_run_plans};

/// Whether a value improved.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeAssessment {
    /// It improved.
    Better,
    /// It got worse.
    Worse,
    /// The values differ by less than half a percent.
    Same,
    /// The values differ, but neither direction is better, or there are too few samples to tell.
    Neutral,
}

/// How a value differs from the first run's.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct MetricChange {
    /// The value minus the first run's, in the metric's unit.
    pub difference: f64,
    /// The value divided by the first run's; `None` if that is zero.
    pub ratio: Option<f64>,
    /// Whether it improved.
    #[serde(rename = "tendency")]
    pub assessment: ChangeAssessment,
    /// `12 % faster`, `2.4× as high`, `+2.10 points`.
    #[serde(rename = "words")]
    pub description: String,
    /// 95 % confidence interval of the ratio, which covers only the noise within the two runs;
    /// `None` if it is not computed yet or can't be computed.
    pub interval: Option<[f64; 2]>,
    /// The ratio of the control to the first run. The control is another run with the first run's
    /// settings, so this shows how much results vary without a change.
    pub control: Option<f64>,
    /// 95 % confidence interval of that ratio.
    pub control_interval: Option<[f64; 2]>,
    /// Whether other responses or another mix of operations could explain the change.
    #[serde(skip)]
    pub is_confounded: bool,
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
    /// Notes on the comparison, one sentence each.
    pub notes: Vec<String>,
    /// What the intervals show, one sentence per run; empty until they are computed.
    pub findings: Vec<String>,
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
    /// Whether the runs are real or simulated.
    pub fn real_or_simulated(&self) -> RealOrSimulated {
        classify_real_or_simulated(&self.runs)
    }
}

/// The label of run number `i`: A to Z, then A2 …
pub fn run_letter(run_index: usize) -> String {
    let letter = char::from(b'A' + (run_index % 26) as u8);
    if run_index < 26 { letter.to_string() } else { format!("{letter}{}", run_index / 26 + 1) }
}

/// The columns compared for whole runs. Means are included only if a run comes from another tool,
/// whose file may have nothing else.
const RUN_COLUMNS: [StatColumn; 9] = [
    StatColumn::Rate,
    StatColumn::Mean,
    StatColumn::Percentile(Percentile::P50),
    StatColumn::Percentile(Percentile::P90),
    StatColumn::Percentile(Percentile::P95),
    StatColumn::Percentile(Percentile::P99),
    StatColumn::Percentile(Percentile::P999),
    StatColumn::Errors,
    StatColumn::Redirected,
];

/// The columns compared for each operation. Means are included as for whole runs.
const OPERATION_COLUMNS: [StatColumn; 8] = [
    StatColumn::Rate,
    StatColumn::Mean,
    StatColumn::Percentile(Percentile::P50),
    StatColumn::Percentile(Percentile::P90),
    StatColumn::Percentile(Percentile::P95),
    StatColumn::Percentile(Percentile::P99),
    StatColumn::Percentile(Percentile::P999),
    StatColumn::Errors,
];

/// Compares runs with the first of them. `labels` are their names; missing ones default to
/// [`run_letter`].
pub fn build_run_comparison(
    runs: &[&RunView],
    labels: &[String],
    measure: Measure,
) -> RunComparison {
    let headers: Vec<ComparedRunHeader> = runs
        .iter()
        .enumerate()
        .map(|(i, run)| ComparedRunHeader {
            label: labels
                .get(i)
                .filter(|l| !l.trim().is_empty())
                .cloned()
                .unwrap_or_else(|| run_letter(i)),
            id: run.file.id.clone(),
            name: run.file.name.clone(),
            started_at: run.file.started_at.clone(),
            measured_s: run.file.window.measured_s,
            time_source: match &run.file.source {
                Some(source) => source.tool.clone(),
                None if run.is_simulated() => "simulated".into(),
                None => run.file.time_sources.label(),
            },
            simulated: run.is_simulated(),
            foreign: run.file.source.is_some(),
            native: run.is_native(),
        })
        .collect();
    let measure = if have_different_clocks(runs) { Measure::Response } else { measure };
    let has_imported = runs.iter().any(|run| run.file.source.is_some());
    let mut metrics = whole_run_metrics(runs, measure, has_imported);
    for op in all_operation_names(runs) {
        let is_same_op = |row: &&StatsRow| row.op.as_deref() == Some(&op);
        let rows: Vec<Option<&StatsRow>> =
            runs.iter().map(|run| run.by_op.iter().find(is_same_op)).collect();
        let columns =
            OPERATION_COLUMNS.into_iter().filter(|c| *c != StatColumn::Mean || has_imported);
        metrics.extend(columns.map(|column| compare_column(Some(&op), column, &rows, measure)));
    }
    if has_imported {
        // Removes metrics that no file has.
        metrics.retain(|metric| metric.values.iter().any(Option::is_some));
    }

    let work_differences: Vec<_> =
        runs.iter().map(|run| WorkDifference::between(runs[0], run)).collect();
    neutralize_changes_confounded_by_errors(&mut metrics, &work_differences, runs);
    neutralize_changes_of_other_work(&mut metrics, &work_differences, runs, measure);
    RunComparison {
        work_differences,
        measure,
        notes: build_comparison_notes(runs, &headers),
        runs: headers,
        plan_differences: diff_run_plans(runs),
        metrics,
        findings: Vec::new(),
        control: find_control_run(runs),
        control_findings: Vec::new(),
        shift: Vec::new(),
        latency_groups: runs.iter().map(|r| r.latency_groups.clone()).collect(),
    }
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

fn whole_run_metrics(
    runs: &[&RunView],
    measure: Measure,
    has_imported: bool,
) -> Vec<MetricAcrossRuns> {
    let rows: Vec<Option<&StatsRow>> = runs.iter().map(|r| Some(&r.total)).collect();
    let columns = RUN_COLUMNS.into_iter().filter(|c| *c != StatColumn::Mean || has_imported);
    let mut list: Vec<_> =
        columns.map(|column| compare_column(None, column, &rows, measure)).collect();
    let effective = runs.iter().map(|r| Some(r.file.concurrency.effective)).collect();
    list.push(build_metric_across_runs(
        None,
        MetricIdAndName { id: "concurrency", name: "effective concurrency" },
        ValueUnit::Count,
        BetterDirection::Neither,
        effective,
        vec![true; runs.len()],
    ));
    let waiting = runs
        .iter()
        .map(|r| r.file.source.is_none().then_some(r.file.concurrency.waiting))
        .collect();
    let in_browsers = runs.iter().any(|r| r.file.source.is_none() && r.is_browser_run());
    if runs.iter().any(|run| run.file.source.is_none()) {
        list.push(build_metric_across_runs(
            None,
            MetricIdAndName {
                id: "waiting",
                name: if in_browsers { "waiting in the browser" } else { "waiting for a slot" },
            },
            ValueUnit::Count,
            BetterDirection::Lower,
            waiting,
            vec![true; runs.len()],
        ));
    }
    list.extend(event_delivery_metrics(runs));
    list
}

/// Delivered and lost events, if a run has subscribers.
fn event_delivery_metrics(runs: &[&RunView]) -> Vec<MetricAcrossRuns> {
    let has_events = |run: &RunView| {
        run.file.source.is_none()
            && run.file.subscribers.published > 0
            && !run.file.subscribers.list.is_empty()
    };
    if !runs.iter().any(|run| has_events(run)) {
        return Vec::new();
    }
    let count = |id, name, better, count: fn(&SubscriberResults) -> u64| {
        let values =
            runs.iter().map(|run| has_events(run).then(|| count(&run.file.subscribers) as f64));
        let name = MetricIdAndName { id, name };
        build_metric_across_runs(
            None,
            name,
            ValueUnit::Count,
            better,
            values.collect(),
            vec![true; runs.len()],
        )
    };
    vec![
        count(
            "events_delivered",
            "events delivered",
            BetterDirection::Neither,
            SubscriberResults::total_delivered,
        ),
        count("events_lost", "events lost", BetterDirection::Lower, SubscriberResults::total_lost),
    ]
}

#[derive(Clone, Copy)]
struct MetricIdAndName<'a> {
    id: &'a str,
    name: &'a str,
}

/// Compares one column across all runs.
fn compare_column(
    op: Option<&str>,
    column: StatColumn,
    rows: &[Option<&StatsRow>],
    measure: Measure,
) -> MetricAcrossRuns {
    let values =
        rows.iter().map(|row| row.and_then(|row| column.comparison_value(row, measure))).collect();
    let flags = |predicate: fn(StatColumn, &StatsRow, Measure) -> bool| {
        rows.iter().map(|row| row.is_some_and(|row| predicate(column, row, measure))).collect()
    };
    let (unit, better) = (column.unit(), column.better_direction());
    let name = MetricIdAndName { id: &column.id(), name: &column.comparison_name() };
    let mut metric =
        build_metric_across_runs(op, name, unit, better, values, flags(StatColumn::is_reliable));
    metric.is_lower_bound = flags(StatColumn::is_lower_bound);
    metric.is_approximate = rows.iter().flatten().any(|row| row.latency(measure).is_approximate);
    // A lower bound has no meaningful ratio.
    let first = metric.is_lower_bound.first().copied().unwrap_or_default();
    for (change, is_lower_bound) in metric.changes.iter_mut().zip(&metric.is_lower_bound) {
        change.take_if(|_| first || *is_lower_bound);
    }
    metric
}

/// If a run's error fraction is higher by more than this, none of its other metrics is reported as
/// better.
pub(super) const ERROR_SHARE_TOLERANCE: f64 = 0.001;

/// Removes "better" from runs in which more requests failed, and "worse" from runs in which fewer
/// did: failed requests are not included in latencies, and leave more capacity for others.
fn neutralize_changes_confounded_by_errors(
    metrics: &mut [MetricAcrossRuns],
    differences: &[WorkDifference],
    runs: &[&RunView],
) {
    let share = |run: &RunView, op: &Option<String>| match op {
        None => run.total.error_share(),
        Some(_) => run.by_op.iter().find(|row| row.op == *op).map_or(0.0, StatsRow::error_share),
    };
    for metric in metrics.iter_mut().filter(|m| m.id != StatColumn::Errors.id()) {
        // The rate of one operation depends on all others.
        let of_others = |run| {
            if metric.unit == ValueUnit::PerSecond && metric.op.is_some() {
                share(run, &None)
            } else {
                0.0
            }
        };
        let shares: Vec<f64> =
            runs.iter().map(|run| share(run, &metric.op) + of_others(run)).collect();
        let Some(first) = shares.first() else { return };
        for ((change, share), difference) in metric.changes.iter_mut().zip(&shares).zip(differences)
        {
            let Some(change) = change else { continue };
            let more = *share > first + ERROR_SHARE_TOLERANCE
                && change.assessment == ChangeAssessment::Better;
            let fewer = *share < first - ERROR_SHARE_TOLERANCE
                && change.assessment == ChangeAssessment::Worse;
            if more || fewer {
                let is_affected =
                    metric.unit == ValueUnit::Micros || more && metric.unit == ValueUnit::PerSecond;
                change.is_confounded = is_affected
                    && difference.confounding_shift(metric.op.as_deref(), more).is_some();
                change.assessment = ChangeAssessment::Neutral;
                change.description.push_str(if more {
                    ", but more failed"
                } else {
                    ", but fewer failed"
                });
            }
        }
    }
}

fn neutralize_changes_of_other_work(
    metrics: &mut [MetricAcrossRuns],
    differences: &[WorkDifference],
    runs: &[&RunView],
    measure: Measure,
) {
    for metric in metrics
        .iter_mut()
        .filter(|metric| matches!(metric.unit, ValueUnit::Micros | ValueUnit::PerSecond))
    {
        let is_common_percentile = metric.op.is_none()
            && Percentile::ALL.iter().any(|p| StatColumn::Percentile(*p).id() == metric.id);
        for (run, (change, difference)) in metric.changes.iter_mut().zip(differences).enumerate() {
            let Some(
                change @ MetricChange {
                    assessment: ChangeAssessment::Better | ChangeAssessment::Worse,
                    ..
                },
            ) = change
            else {
                continue;
            };
            let is_better = change.assessment == ChangeAssessment::Better;
            // In a closed load, the rate of one operation depends on all others.
            let op = metric.op.as_deref().filter(|_| metric.unit == ValueUnit::Micros);
            change.description += &match difference.confounding_shift(op, is_better) {
                Some(shift) => format!(
                    ", but with {} {}",
                    if is_better { "more" } else { "fewer" },
                    shift.class.label()
                ),
                None if difference.browser_limit.is_some() => {
                    ", but this browser could explain that".into()
                }
                None if difference.mix_differs && op.is_none() => {
                    ", but with another mix of operations".into()
                }
                None if difference.latencies_include_failures
                    && metric.unit == ValueUnit::Micros =>
                {
                    ", including failed requests".into()
                }
                None if metric.unit == ValueUnit::Micros
                    && is_within_rounding([0.0, change.difference], &[runs[0], runs[run]]) =>
                {
                    ", but within the rounding of the files".into()
                }
                None if is_common_percentile
                    && metric.values[run].zip(metric.values[0]).is_some_and(|(b, a)| {
                        is_beyond_each_operation(b / a, [&runs[..1], &runs[run..=run]], measure)
                    }) =>
                {
                    ", but no operation has changed that much".into()
                }
                None => continue,
            };
            change.assessment = ChangeAssessment::Neutral;
            change.is_confounded = true;
        }
    }
}

fn build_metric_across_runs(
    op: Option<&str>,
    name: MetricIdAndName<'_>,
    unit: ValueUnit,
    better: BetterDirection,
    values: Vec<Option<f64>>,
    reliable: Vec<bool>,
) -> MetricAcrossRuns {
    let first = values.first().copied().flatten().zip(reliable.first().copied());
    let changes = values
        .iter()
        .zip(&reliable)
        .enumerate()
        .map(|(i, (value, is_reliable))| match (i, first, value) {
            (1.., Some((first, is_first_reliable)), Some(value)) => {
                Some(compute_change(first, *value, unit, better, is_first_reliable && *is_reliable))
            }
            _ => None,
        })
        .collect();
    MetricAcrossRuns {
        op: op.map(ToString::to_string),
        id: name.id.into(),
        name: name.name.into(),
        unit,
        better,
        is_lower_bound: vec![false; values.len()],
        is_approximate: false,
        values,
        reliable,
        changes,
    }
}

fn compute_change(
    first: f64,
    value: f64,
    unit: ValueUnit,
    better: BetterDirection,
    is_reliable: bool,
) -> MetricChange {
    let difference = value - first;
    let ratio = (first != 0.0).then(|| value / first);
    // Ratios of shares and counts near zero are not meaningful.
    let same = match ratio {
        Some(ratio) => (ratio - 1.0).abs() < 0.005,
        None => value == 0.0,
    };
    let tendency = match better {
        _ if same => ChangeAssessment::Same,
        BetterDirection::Neither => ChangeAssessment::Neutral,
        _ if !is_reliable => ChangeAssessment::Neutral,
        BetterDirection::Higher if difference > 0.0 => ChangeAssessment::Better,
        BetterDirection::Lower if difference < 0.0 => ChangeAssessment::Better,
        _ => ChangeAssessment::Worse,
    };
    let description = match (unit, ratio) {
        _ if same => "the same".into(),
        (ValueUnit::Share, _) => format_percentage_points(difference),
        (_, None) => "up from 0".into(),
        (_, Some(ratio)) => describe_ratio(ratio, unit.ratio_wording()),
    };
    MetricChange {
        difference,
        ratio,
        assessment: tendency,
        description,
        interval: None,
        control: None,
        control_interval: None,
        is_confounded: false,
    }
}

/// All operations of all runs, in the order of the first run that has them.
fn all_operation_names(runs: &[&RunView]) -> Vec<String> {
    let mut ops: Vec<String> = Vec::new();
    for row in runs.iter().flat_map(|r| &r.by_op) {
        if let Some(op) = row.op.as_ref().filter(|op| !ops.contains(op)) {
            ops.push(op.clone());
        }
    }
    ops
}

#[cfg(test)]
mod tests;
