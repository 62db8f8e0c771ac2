//! Compares two or more runs: the differences between their plans, and between their numbers.
//!
//! May not enter: statistics (intervals come from `run::intervals`; only an experiment can show
//! whether a change caused a difference), drawing.
//! Invariant: the other runs are compared with the first. A change is reported only if both
//! percentiles have enough samples to be shown without a warning, and no change is called
//! significant.
//! Tests: next to the code.

use serde::Serialize;

use super::columns::Column;
use super::intervals::same_setting;
use super::view::{LatencyGroupsView, Measure, Row, RunView, SubscribersFile};
use fwit_quantities::ratio::{Kind, points_words, ratio_words};

mod notes;
pub(in crate::run) mod plans;

pub use notes::{Head, Mixture};
use notes::{mixture, notes, two_clocks};
use plans::plan_differences;
pub use plans::{PlanDifference, differences};

/// The unit of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Unit {
    /// Events per second.
    PerSecond,
    /// Microseconds.
    Micros,
    Share,
    /// A number without a unit.
    Count,
}

impl Unit {
    /// The words for a change of such a value.
    pub fn words(self) -> Kind {
        if self == Unit::Micros { Kind::LATENCY } else { Kind::HEIGHT }
    }
}

/// Which direction is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Better {
    /// More is better.
    Higher,
    /// Less is better.
    Lower,
    Neither,
}

/// Whether a value improved.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Tendency {
    /// It improved.
    Better,
    /// It got worse.
    Worse,
    /// The values differ by less than half a percent.
    Same,
    /// The values differ, but neither direction is better, or there are too few samples to judge.
    Neutral,
}

/// How a value differs from the first run's.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Change {
    /// The value minus the first run's, in the metric's unit.
    pub difference: f64,
    /// The value divided by the first run's; `None` if that is zero.
    pub ratio: Option<f64>,
    /// Whether it improved.
    pub tendency: Tendency,
    /// `12.3 % faster`, `2.08 times as fast`, `2.40 times as high`, `+2.10 points`.
    pub words: String,
    /// 95 % confidence interval of the ratio, which covers only the noise within the two runs;
    /// `None` if it is not computed yet or can't be computed.
    pub interval: Option<[f64; 2]>,
    /// The ratio of the control to the first run. The control is another run with the first run's
    /// setting, so this is how much results vary without a change.
    pub control: Option<f64>,
    /// 95 % confidence interval of that ratio.
    pub control_interval: Option<[f64; 2]>,
}

/// One metric over all runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Metric {
    /// The operation, `None` for the whole run.
    pub op: Option<String>,
    /// What programs select it by, together with `op`: `throughput`, `p50`, `errors` …
    pub id: String,
    /// Its name for people.
    pub name: String,
    pub unit: Unit,
    /// Which direction is better.
    pub better: Better,
    /// One value per run; `None` if the run has none, or too few samples.
    pub values: Vec<Option<f64>>,
    /// Whether each value has enough samples (n >= 10 / (1 - p)).
    pub reliable: Vec<bool>,
    /// Whether each value is only a lower bound, because requests without an answer are among the
    /// slowest.
    pub beyond: Vec<bool>,
    /// How each value differs from the first; `None` for the first, and if one of the two is
    /// missing.
    pub changes: Vec<Option<Change>>,
}

/// Another run with the first run's setting.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Control {
    /// Its index among the compared runs; `None` if it is another run of the library.
    pub run: Option<usize>,
    pub id: String,
    pub name: String,
}

/// Latency compared with the first run's, at one percentile.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct ShiftPoint {
    /// The percentile, 0 to 1.
    pub p: f64,
    /// The value divided by the first run's.
    pub ratio: f64,
    /// 95 % confidence interval of the ratio.
    pub interval: [f64; 2],
}

/// The comparison of several runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Comparison {
    /// The compared latency.
    pub measure: Measure,
    /// The runs. The others are compared with the first.
    pub runs: Vec<Head>,
    /// The differences between the plans, except for their names.
    pub plan_differences: Vec<PlanDifference>,
    /// All metrics: first those of the whole runs, then those of each operation.
    pub metrics: Vec<Metric>,
    /// Notes on the comparison, one sentence each.
    pub notes: Vec<String>,
    /// What the intervals show, one sentence per run; empty until they are computed.
    pub findings: Vec<String>,
    /// Another run with the first run's setting, if there is one.
    pub control: Option<Control>,
    /// What the control shows.
    pub control_says: Vec<String>,
    /// The shift function of each run compared with the first; empty for the first.
    pub shift: Vec<Vec<ShiftPoint>>,
    /// The latency groups of each run.
    #[serde(rename = "camps")]
    pub latency_groups: Vec<LatencyGroupsView>,
}

impl Comparison {
    /// Whether the runs are real or simulated.
    pub fn mixture(&self) -> Mixture {
        mixture(&self.runs)
    }
}

/// A percentile's name: `p50`, `p99.9`.
pub fn percentile_name(p: f64) -> String {
    format!("p{}", (p * 1_000_000.0).round() / 10_000.0)
}

/// The label of run number `i`: A to Z, then A2 …
pub fn letter(i: usize) -> String {
    let letter = char::from(b'A' + (i % 26) as u8);
    if i < 26 { letter.to_string() } else { format!("{letter}{}", i / 26 + 1) }
}

/// The compared numbers of whole runs. Means are included only if a run comes from another tool,
/// whose file may have nothing else.
const OF_A_RUN: [Column; 9] = [
    Column::Rate,
    Column::Mean,
    Column::Percentile(0),
    Column::Percentile(1),
    Column::Percentile(2),
    Column::Percentile(3),
    Column::Percentile(4),
    Column::Errors,
    Column::Redirected,
];

/// The compared numbers of an operation; means as above.
const OF_AN_OPERATION: [Column; 6] = [
    Column::Rate,
    Column::Mean,
    Column::Percentile(0),
    Column::Percentile(1),
    Column::Percentile(3),
    Column::Errors,
];

/// Compares runs with the first of them. `labels` are their names; missing ones are replaced by
/// [`letter`]s.
pub fn compare(runs: &[&RunView], labels: &[String], measure: Measure) -> Comparison {
    let heads: Vec<Head> = runs
        .iter()
        .enumerate()
        .map(|(i, run)| Head {
            label: labels
                .get(i)
                .filter(|l| !l.trim().is_empty())
                .cloned()
                .unwrap_or_else(|| letter(i)),
            id: run.id.clone(),
            name: run.name.clone(),
            started_at: run.started_at.clone(),
            measured_s: run.window.measured_s,
            time_source: match &run.source {
                Some(source) => source.tool.clone(),
                None if run.is_simulated() => "simulated".into(),
                None => run.time_sources.label(),
            },
            simulated: run.is_simulated(),
            foreign: run.source.is_some(),
            native: run.is_native(),
        })
        .collect();
    let measure = if two_clocks(runs) { Measure::Response } else { measure };
    let has_foreign = runs.iter().any(|run| run.source.is_some());
    let mut metrics = whole_run(runs, measure, has_foreign);
    for op in operations(runs) {
        let is_same_op = |row: &&Row| row.op.as_deref() == Some(&op);
        let rows: Vec<Option<&Row>> =
            runs.iter().map(|run| run.by_op.iter().find(is_same_op)).collect();
        let columns = OF_AN_OPERATION.into_iter().filter(|c| *c != Column::Mean || has_foreign);
        metrics.extend(columns.map(|column| of_column(Some(&op), column, &rows, measure)));
    }
    if has_foreign {
        // Removes metrics that no file has.
        metrics.retain(|metric| metric.values.iter().any(Option::is_some));
    }
    mind_failures(&mut metrics, runs);
    Comparison {
        measure,
        notes: notes(runs, &heads),
        runs: heads,
        plan_differences: plan_differences(runs),
        metrics,
        findings: Vec::new(),
        control: control_among(runs),
        control_says: Vec::new(),
        shift: Vec::new(),
        latency_groups: runs.iter().map(|r| r.latency_groups.clone()).collect(),
    }
}

/// The next run that has the same setting as the first.
fn control_among(runs: &[&RunView]) -> Option<Control> {
    let (first, others) = runs.split_first()?;
    let at = others.iter().position(|run| same_setting(&first.plan, &run.plan))?;
    others.get(at).map(|run| Control {
        run: Some(at + 1),
        id: run.id.clone(),
        name: run.name.clone(),
    })
}

fn whole_run(runs: &[&RunView], measure: Measure, has_foreign: bool) -> Vec<Metric> {
    let rows: Vec<Option<&Row>> = runs.iter().map(|r| Some(&r.total)).collect();
    let columns = OF_A_RUN.into_iter().filter(|c| *c != Column::Mean || has_foreign);
    let mut list: Vec<_> = columns.map(|column| of_column(None, column, &rows, measure)).collect();
    let effective = runs.iter().map(|r| Some(r.concurrency.effective)).collect();
    list.push(metric(
        None,
        MetricName { id: "concurrency", name: "effective concurrency" },
        Unit::Count,
        Better::Neither,
        effective,
        vec![true; runs.len()],
    ));
    let waiting =
        runs.iter().map(|r| r.source.is_none().then_some(r.concurrency.waiting)).collect();
    let in_browsers = runs.iter().any(|r| r.source.is_none() && r.has_browser());
    if runs.iter().any(|run| run.source.is_none()) {
        list.push(metric(
            None,
            MetricName {
                id: "waiting",
                name: if in_browsers { "waiting in the browser" } else { "waiting for a slot" },
            },
            Unit::Count,
            Better::Lower,
            waiting,
            vec![true; runs.len()],
        ));
    }
    list.extend(event_metrics(runs));
    list
}

/// Delivered and lost events, if a run has subscribers.
fn event_metrics(runs: &[&RunView]) -> Vec<Metric> {
    let has_events = |run: &RunView| {
        run.source.is_none() && run.subscribers.published > 0 && !run.subscribers.list.is_empty()
    };
    if !runs.iter().any(|run| has_events(run)) {
        return Vec::new();
    }
    let count = |id, name, better, count: fn(&SubscribersFile) -> u64| {
        let values = runs.iter().map(|run| has_events(run).then(|| count(&run.subscribers) as f64));
        let name = MetricName { id, name };
        metric(None, name, Unit::Count, better, values.collect(), vec![true; runs.len()])
    };
    vec![
        count("events_delivered", "events delivered", Better::Neither, SubscribersFile::delivered),
        count("events_lost", "events lost", Better::Lower, SubscribersFile::lost),
    ]
}

#[derive(Clone, Copy)]
struct MetricName<'a> {
    id: &'a str,
    name: &'a str,
}

/// Compares one number of all runs.
fn of_column(op: Option<&str>, column: Column, rows: &[Option<&Row>], measure: Measure) -> Metric {
    let values = rows.iter().map(|row| row.and_then(|row| column.compared(row, measure))).collect();
    let flags = |is: fn(Column, &Row, Measure) -> bool| {
        rows.iter().map(|row| row.is_some_and(|row| is(column, row, measure))).collect()
    };
    let (unit, better) = (column.unit(), column.better());
    let name = MetricName { id: &column.id(), name: &column.name() };
    let mut metric = metric(op, name, unit, better, values, flags(Column::is_reliable));
    metric.beyond = flags(Column::is_bound);
    // A lower bound has no meaningful ratio.
    let first = metric.beyond.first().copied().unwrap_or_default();
    for (change, beyond) in metric.changes.iter_mut().zip(&metric.beyond) {
        change.take_if(|_| first || *beyond);
    }
    metric
}

/// If a run's share of failed requests is higher by more than this, no other metric of it is called
/// better.
pub(super) const FAILURES: f64 = 0.001;

/// Removes "better" from runs in which more requests failed, and "worse" from runs in which fewer
/// did: failed requests are not included in latencies, and leave more capacity for others.
fn mind_failures(metrics: &mut [Metric], runs: &[&RunView]) {
    let share = |run: &RunView, op: &Option<String>| match op {
        None => run.total.error_share(),
        Some(_) => run.by_op.iter().find(|row| row.op == *op).map_or(0.0, Row::error_share),
    };
    for metric in metrics.iter_mut().filter(|m| m.id != Column::Errors.id()) {
        let shares: Vec<f64> = runs.iter().map(|run| share(run, &metric.op)).collect();
        let Some(first) = shares.first() else { return };
        for (change, share) in metric.changes.iter_mut().zip(&shares) {
            let Some(change) = change else { continue };
            let more = *share > first + FAILURES && change.tendency == Tendency::Better;
            let fewer = *share < first - FAILURES && change.tendency == Tendency::Worse;
            if more || fewer {
                change.tendency = Tendency::Neutral;
                change.words.push_str(if more {
                    ", but more failed"
                } else {
                    ", but fewer failed"
                });
            }
        }
    }
}

fn metric(
    op: Option<&str>,
    name: MetricName<'_>,
    unit: Unit,
    better: Better,
    values: Vec<Option<f64>>,
    reliable: Vec<bool>,
) -> Metric {
    let first = values.first().copied().flatten().zip(reliable.first().copied());
    let changes = values
        .iter()
        .zip(&reliable)
        .enumerate()
        .map(|(i, (value, sure))| match (i, first, value) {
            (1.., Some((first, first_sure)), Some(value)) => {
                Some(change(first, *value, unit, better, first_sure && *sure))
            }
            _ => None,
        })
        .collect();
    Metric {
        op: op.map(ToString::to_string),
        id: name.id.into(),
        name: name.name.into(),
        unit,
        better,
        beyond: vec![false; values.len()],
        values,
        reliable,
        changes,
    }
}

fn change(first: f64, value: f64, unit: Unit, better: Better, sure: bool) -> Change {
    let difference = value - first;
    let ratio = (first != 0.0).then(|| value / first);
    // Ratios of shares and counts near zero are not meaningful.
    let same = match ratio {
        Some(ratio) => (ratio - 1.0).abs() < 0.005,
        None => value == 0.0,
    };
    let tendency = match better {
        _ if same => Tendency::Same,
        Better::Neither => Tendency::Neutral,
        _ if !sure => Tendency::Neutral,
        Better::Higher if difference > 0.0 => Tendency::Better,
        Better::Lower if difference < 0.0 => Tendency::Better,
        _ => Tendency::Worse,
    };
    let words = match (unit, ratio) {
        _ if same => "the same".into(),
        (Unit::Share, _) => points_words(difference),
        (_, None) => "up from 0".into(),
        (_, Some(ratio)) => ratio_words(ratio, unit.words()),
    };
    Change {
        difference,
        ratio,
        tendency,
        words,
        interval: None,
        control: None,
        control_interval: None,
    }
}

/// All operations of all runs, in the order of the first run that has them.
fn operations(runs: &[&RunView]) -> Vec<String> {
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
