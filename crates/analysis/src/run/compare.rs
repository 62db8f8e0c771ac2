//! Single runs against the first: the evidence that a comparison takes its intervals from, and the
//! documented JSON of their metrics and plans. The intervals come from `run::intervals`.

use fwit_quantities::ratio::{describe_ratio, format_percentage_points};
use fwit_quantities::sides::Sides;
use serde::Serialize;
use serde_json::Value;

use super::columns::{BetterDirection, StatColumn, ValueUnit};
use super::intervals::{OperationIntervals, interval_quantile_index};
use super::plan_fields::{AlignedField, PlanFields, align_fields};
use super::run_counts::RunCount;
use super::view::{LatencyGroupsView, Measure, Percentile, RunView, StatsRow, TimeSourceCounts};
use crate::judgement::work::WorkDifference;
use crate::judgement::{
    Basis, ChosenMetric, Estimate, Evidence, EvidenceBuilder, JudgedMetric, Metric, Outcome,
    Policy, ResponseClass, RunProfile, Scope, Statistic, judge, judge_metric,
};

pub use crate::judgement::ChangeAssessment;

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
    pub(super) fn metric(&self, op: Option<&str>, column: StatColumn) -> Option<&MetricAcrossRuns> {
        let id = column.id();
        self.metrics.iter().find(|metric| metric.op.as_deref() == op && metric.id == id)
    }

    /// The interval of a run's change from the first, from the noise within the two.
    pub(crate) fn interval_of(&self, estimate: &Estimate, run: usize) -> Option<[f64; 2]> {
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
    let index = others.iter().position(|run| first.settings().is_same_as(run.settings()))?;
    others.get(index).map(|run| ControlRun {
        run: Some(index + 1),
        id: run.file.id.clone(),
        name: run.file.name.clone(),
    })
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
    #[serde(skip)]
    pub judged: JudgedMetric,
}

impl MetricChange {
    pub(super) fn new(estimate: Estimate, work: &WorkDifference) -> MetricChange {
        let verdict = judge_metric(&estimate, work, Policy::Report);
        let judged = JudgedMetric { estimate, verdict };
        let Estimate { metric, ratio, values: Sides { baseline: first, candidate: value }, .. } =
            &judged.estimate;
        let assessment = judged.assess(work);
        let mut description = match metric.unit {
            _ if assessment == ChangeAssessment::Same => "the same".into(),
            ValueUnit::Share => format_percentage_points(value - first),
            _ if *first == 0.0 => "up from 0".into(),
            _ if verdict.bound().is_some() => judged.describe_size("at least "),
            unit => describe_ratio(*ratio, unit.ratio_wording()),
        };
        if let Outcome::NotComparable(reason) = verdict.outcome() {
            description += &format!(", but {}", reason.describe());
        }
        MetricChange {
            difference: value - first,
            ratio: (*first != 0.0).then_some(*ratio),
            assessment,
            description,
            interval: judged.estimate.interval,
            control: None,
            control_interval: None,
            judged,
        }
    }
}

/// Identifies and describes a run in a comparison.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ComparedRunHeader {
    /// `A`, `B` …, or the user's name for it.
    pub label: String,
    pub id: String,
    pub name: String,
    /// RFC 3339, UTC.
    pub started_at: String,
    /// Length of the measured window, s.
    pub measured_s: f64,
    /// `wire`, `page clock`, or a mix; `simulated`.
    pub time_source: String,
    /// Whether it ran on a simulated cluster.
    pub simulated: bool,
    /// Whether it comes from another tool.
    pub foreign: bool,
    /// Whether the load was sent without a browser.
    pub native: bool,
}

impl ComparedRunHeader {
    fn new(run: &RunView, label: String) -> ComparedRunHeader {
        ComparedRunHeader {
            label,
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
        }
    }
}

/// One setting in which the plans differ.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PlanDifference {
    /// Path in the plan file: `load.entities`.
    pub field: String,
    /// One value per run, as JSON; a dash if the plan does not have it.
    pub values: Vec<String>,
}

impl PlanDifference {
    /// The value of a plan that lacks the field.
    pub(crate) const ABSENT: &str = "–";
}

/// The settings in which the plans differ, except for their names.
pub(crate) fn diff_run_plans(runs: &[&RunView]) -> Vec<PlanDifference> {
    // The plan of another tool's run is not known.
    if runs.iter().any(|run| run.file.source.is_some()) {
        return Vec::new();
    }
    diff_plan_fields(&Vec::from_iter(runs.iter().map(|run| run.settings().fields())))
}

/// The settings in which plans (as JSON) differ, except for their names and cleanups.
pub fn diff_plan_json(plans: &[&str]) -> Vec<PlanDifference> {
    let plans = Vec::from_iter(plans.iter().map(|plan| fields_without_secrets(plan)));
    diff_plan_fields(&Vec::from_iter(&plans))
}

fn diff_plan_fields(plans: &[&PlanFields]) -> Vec<PlanDifference> {
    let difference_in = |AlignedField { path, values }| {
        let values = || values.iter().map(|value| value.unwrap_or(PlanDifference::ABSENT));
        let differ = values().zip(values().skip(1)).any(|(a, b)| a != b);
        (differ && !["name", "cleanup"].contains(&path)).then(|| PlanDifference {
            field: path.into(),
            values: values().map(String::from).collect(),
        })
    };
    without_implied_differences(align_fields(plans).into_iter().filter_map(difference_in).collect())
}

/// Invalid JSON has no fields.
fn fields_without_secrets(plan: &str) -> PlanFields {
    let Ok(mut value) = fwit_plan::json::parse_json::<Value>(plan.as_bytes()) else {
        return PlanFields::default();
    };
    fwit_plan::secret::redact_plan_secrets(&mut value);
    PlanFields::from_json(&value)
}

/// Leaves out the extra addresses of a node whose address differs: they follow from it.
fn without_implied_differences(mut all: Vec<PlanDifference>) -> Vec<PlanDifference> {
    let nodes: Vec<String> = all
        .iter()
        .filter_map(|difference| difference.field.strip_suffix(".url"))
        .map(|node| format!("{node}.lanes."))
        .collect();
    all.retain(|difference| !nodes.iter().any(|node| difference.field.starts_with(node)));
    all
}

/// The compared columns. Means are included only if a run comes from another tool,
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

/// Lists the metrics of a comparison, each with its value in every run and its changes.
struct MetricBuilder<'a> {
    runs: &'a [&'a RunView],
    measure: Measure,
    /// One for each run.
    evidence: &'a [EvidenceBuilder<'a>],
}

impl MetricBuilder<'_> {
    /// Those of the whole runs, followed by those of each operation.
    fn build_all(&self) -> Vec<MetricAcrossRuns> {
        let has_imported = self.runs.iter().any(|run| run.file.source.is_some());
        let mut columns = RUN_COLUMNS.to_vec();
        columns.retain(|column| has_imported || *column != StatColumn::Mean);

        let mut metrics = Vec::from_iter(columns.iter().map(|column| self.column(None, *column)));
        metrics.extend(RunCount::ALL.into_iter().filter_map(|count| self.count(count)));

        columns.retain(|column| *column != StatColumn::Redirected);
        for op in all_operation_names(self.runs) {
            metrics.extend(columns.iter().map(|column| self.column(Some(&op), *column)));
        }
        if has_imported {
            // Removes metrics that no file has.
            metrics.retain(|metric| metric.values.iter().any(Option::is_some));
        }
        metrics
    }

    /// `None` if no run has it.
    fn count(&self, count: RunCount) -> Option<MetricAcrossRuns> {
        let has_browser_run =
            self.runs.iter().any(|run| run.file.source.is_none() && run.is_browser_run());
        let [id, name] = count.json_names(has_browser_run);
        let better = count.better_direction();
        let values = Vec::from_iter(self.runs.iter().map(|run| count.value_in(run)));
        let metric = Metric::new(Statistic::Other(better), Scope::All);
        // These counts are what they are, whatever work the runs have done.
        let change = |run: usize| {
            let estimate = Estimate::new(metric.clone(), Sides::new(values[0]?, values[run]?));
            (run > 0).then(|| MetricChange::new(estimate, &WorkDifference::default()))
        };
        values.iter().any(Option::is_some).then(|| MetricAcrossRuns {
            op: None,
            id: id.into(),
            name: name.into(),
            unit: ValueUnit::Count,
            better,
            reliable: vec![true; values.len()],
            is_lower_bound: vec![false; values.len()],
            is_approximate: false,
            changes: (0..values.len()).map(change).collect(),
            values: values.clone(),
        })
    }

    /// Compares one column across all runs.
    fn column(&self, op: Option<&str>, column: StatColumn) -> MetricAcrossRuns {
        let MetricBuilder { runs, measure, evidence } = *self;
        let rows = Vec::from_iter(runs.iter().map(|run| run.row(op)));
        let flags = |predicate: fn(StatColumn, &StatsRow, Measure) -> bool| {
            Vec::from_iter(
                rows.iter().map(|row| row.is_some_and(|row| predicate(column, row, measure))),
            )
        };
        let values =
            Vec::from_iter(rows.iter().map(|row| column.comparison_value((*row)?, measure)));
        let reliable = flags(StatColumn::is_reliable);
        let is_lower_bound = flags(StatColumn::is_lower_bound);
        let metric = Metric {
            unit: column.unit(),
            ..Metric::new(statistic_of(column), Scope::of_operation(op))
        };
        let is_approximate = rows.iter().flatten().any(|row| row.latency(measure).is_approximate);
        let change = |run: usize| {
            // A lower bound has no meaningful ratio.
            if run == 0 || is_lower_bound[0] || is_lower_bound[run] {
                return None;
            }
            let basis =
                if reliable[0] && reliable[run] { Basis::SingleRuns } else { Basis::TooFewSamples };
            let estimate = Estimate {
                basis,
                is_approximate,
                ..Estimate::new(metric.clone(), Sides::new(values[0]?, values[run]?))
            };
            if column == StatColumn::Redirected {
                return Some(MetricChange::new(estimate, &WorkDifference::default()));
            }
            let chosen = [ChosenMetric::from(metric.clone())];
            let mut built = evidence[run].build(&chosen, |_| Some(estimate.clone()));
            Some(MetricChange::new(built.estimates.pop()?, &built.work))
        };
        MetricAcrossRuns {
            op: op.map(String::from),
            id: column.id(),
            name: column.comparison_name(),
            unit: column.unit(),
            better: column.better_direction(),
            changes: (0..runs.len()).map(change).collect(),
            values,
            reliable,
            is_lower_bound,
            is_approximate,
        }
    }
}

fn statistic_of(column: StatColumn) -> Statistic {
    match column {
        StatColumn::Rate => Statistic::Throughput,
        StatColumn::Mean => Statistic::Mean,
        StatColumn::Percentile(percentile) => Statistic::Percentile(percentile.quantile()),
        StatColumn::Errors => Statistic::Share(ResponseClass::Errors),
        _ => Statistic::Other(column.better_direction()),
    }
}

/// All operations and then all flows of all runs, in the order of the first run that has them.
pub fn all_operation_names(runs: &[&RunView]) -> Vec<String> {
    let mut ops: Vec<String> = Vec::new();
    for row in runs.iter().flat_map(|r| &r.by_op).chain(runs.iter().flat_map(|r| &r.flows)) {
        if let Some(op) = row.op.as_ref().filter(|op| !ops.contains(op)) {
            ops.push(op.clone());
        }
    }
    ops
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::{preset_plan, serialization};
    use fwit_quantities::sample::RequestOutcome;

    use super::*;
    use crate::run::sample::sample_run_view;
    use crate::run::view::{Percentile, TimeSourceCounts};

    fn find_metric<'a>(c: &'a RunComparison, op: Option<&str>, name: &str) -> &'a MetricAcrossRuns {
        c.metrics.iter().find(|m| m.op.as_deref() == op && m.name == name).unwrap()
    }

    #[test]
    fn reports_changes_relative_to_the_first_run() {
        let a = sample_run_view("a", 1.0);
        let b = sample_run_view("b", 0.5);
        let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
        let throughput = find_metric(&c, None, "throughput");
        let change = throughput.changes[1].as_ref().unwrap();
        assert_eq!((change.difference, change.ratio), (100.0, Some(2.0)));
        assert_eq!(
            (change.assessment, change.description.as_str()),
            (ChangeAssessment::Better, "2.0× higher")
        );
        let p99 = find_metric(&c, Some("get"), "p99").changes[1].as_ref().unwrap();
        assert_eq!(
            (p99.assessment, p99.description.as_str()),
            (ChangeAssessment::Better, "2.0× faster")
        );
        assert_eq!(throughput.changes[0], None);
        let swapped = build_run_comparison(&[&b, &a], &[], Measure::Cluster);
        assert_eq!(
            find_metric(&swapped, None, "p50").changes[1].as_ref().unwrap().assessment,
            ChangeAssessment::Worse
        );
    }

    #[test]
    fn percentile_changes_with_few_samples_are_neutral() {
        let a = sample_run_view("a", 1.0);
        let b = sample_run_view("b", 0.5);
        let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
        // With 2,000 samples, two are above the p99.9, which is too few to show it at all.
        assert_eq!(find_metric(&c, None, "p99.9").values, [None, None]);
        let mut few = sample_run_view("b", 0.5);
        few.total.cluster.count = 400;
        let c = build_run_comparison(&[&a, &few], &[], Measure::Cluster);
        let p99 = find_metric(&c, None, "p99");
        assert_eq!(p99.reliable, [true, false]);
        assert_eq!(p99.changes[1].as_ref().unwrap().assessment, ChangeAssessment::Neutral);
    }

    #[test]
    fn compared_percentiles_match_the_run_table() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 1.0);
        b.total.cluster.at_us[Percentile::P50] = 4_400;
        let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
        let p50 = find_metric(&c, None, "p50");
        let table = [&a, &b].map(|run| {
            StatColumn::Percentile(Percentile::P50).table_value(&run.total, Measure::Cluster)
        });
        assert_eq!((&p50.values[..], table), (&table[..], [Some(4_000.0), Some(4_400.0)]));
        assert_eq!(p50.changes[1].as_ref().unwrap().description, "10 % slower");
    }

    #[test]
    fn lists_each_plan_difference_once() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 1.0);
        let mut plan = preset_plan("quick").unwrap();
        plan.name = "another".into();
        plan.switches.disable_leader_stickiness = true;
        plan.cluster.nodes.truncate(2);
        b.file.plan = serialization::to_plan_file(&plan);
        let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
        let fields: Vec<_> = c.plan_differences.iter().map(|d| d.field.as_str()).collect();
        assert_eq!(
            fields,
            ["cluster.nodes.2.name", "cluster.nodes.2.url", "disable_leader_stickiness"]
        );
        assert_eq!(c.plan_differences[2].values, ["false", "true"]);
        assert_eq!(c.plan_differences[0].values[1], "–");
    }

    #[test]
    fn simulated_runs_have_no_clock_and_no_browser() {
        let simulated = |id| {
            let mut run = sample_run_view(id, 1.0);
            run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
            run
        };
        let only = build_run_comparison(&[&simulated("a"), &simulated("b")], &[], Measure::Cluster);
        assert_eq!(only.runs[0].time_source, "simulated");
        assert!(only.metrics.iter().all(|m| !m.name.contains("browser")));
    }

    #[test]
    fn reports_share_changes_in_points_even_from_zero() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 1.0);
        b.total.outcomes[RequestOutcome::Timeout.index()] = 20;
        let c = build_run_comparison(&[&a, &b], &[], Measure::Response);
        let errors = find_metric(&c, None, "errors").changes[1].clone().unwrap();
        assert_eq!(
            (errors.ratio, errors.assessment, errors.description.as_str()),
            (None, ChangeAssessment::Worse, "+0.99 points")
        );
        assert_eq!(
            find_metric(&c, Some("get"), "errors").changes[1].as_ref().unwrap().description,
            "the same"
        );
    }

    #[test]
    fn run_letters_continue_after_z() {
        assert_eq!([run_letter(0), run_letter(25), run_letter(26)], ["A", "Z", "A2"]);
    }

    #[test]
    fn run_with_more_errors_is_not_reported_as_better() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 0.5);
        b.total.outcomes[RequestOutcome::Timeout.index()] = 40;
        let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
        for name in ["throughput", "p50", "p99"] {
            let change = find_metric(&c, None, name).changes[1].as_ref().unwrap();
            assert_eq!(change.assessment, ChangeAssessment::Neutral, "{name}");
            assert!(
                change.description.ends_with(", but the share of errors differs"),
                "{}",
                change.description
            );
        }
        let errors = find_metric(&c, None, "errors").changes[1].as_ref().unwrap();
        assert_eq!(errors.assessment, ChangeAssessment::Worse);
        let back = build_run_comparison(&[&b, &a], &[], Measure::Cluster);
        assert_eq!(
            find_metric(&back, None, "p50").changes[1].as_ref().unwrap().assessment,
            ChangeAssessment::Worse,
            "fewer errors excuse no slowdown"
        );
    }

    #[test]
    fn runs_with_different_clocks_are_compared_by_response_time() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 0.5);
        assert_eq!(
            build_run_comparison(&[&a, &b], &[], Measure::Cluster).measure,
            Measure::Cluster
        );
        b.file.time_sources = TimeSourceCounts { wire: 1_900, page_clock: 100 };
        let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
        assert_eq!(c.measure, Measure::Response);
    }

    #[test]
    fn imported_runs_have_only_the_metrics_of_their_files() {
        use fwit_run_file::import_source::{
            ImportSource, LatencyDetail, OmissionCorrection, ReportedSummary, to_latency_summary,
        };
        let source = |tool: &str, corrected, unit: &str| ImportSource {
            tool: tool.into(),
            version: None,
            form: "summary".into(),
            file: "a.json".into(),
            unit: unit.into(),
            carries: LatencyDetail::Percentiles,
            corrected,
            latency: format!("what {tool} calls one"),
            warnings: Vec::new(),
            missing_failures: None,
            readings: Vec::new(),
        };
        let imported = |id: &str, source: ImportSource| {
            let percentiles = vec![(0.5, 4_000), (0.99, 20_000)];
            let reported = ReportedSummary {
                count: 2_000,
                max_us: Some(90_000),
                percentiles,
                ..ReportedSummary::default()
            };
            let mut run = sample_run_view(id, 1.0);
            run.file.source = Some(source);
            run.total.cluster = to_latency_summary(&reported);
            run.by_op.clear();
            run
        };
        let from_fwit = sample_run_view("own", 1.0);
        let k6 = imported("k6", source("k6", OmissionCorrection::Uncorrected, "ms"));
        let wrk = imported("wrk", source("wrk2", OmissionCorrection::Corrected, "ms"));
        let c = build_run_comparison(&[&k6, &wrk, &from_fwit], &[], Measure::Cluster);
        // A number that a file does not have is missing; one that no file has gets no row.
        assert_eq!(
            find_metric(&c, None, "p99").values,
            [Some(20_000.0), Some(20_000.0), Some(20_000.0)]
        );
        assert_eq!(find_metric(&c, None, "p90").values, [None, None, Some(8_000.0)]);
        assert_eq!(find_metric(&c, None, "mean").values, [None, None, Some(5_000.0)]);
        let c = build_run_comparison(&[&k6, &wrk], &[], Measure::Cluster);
        assert!(c.metrics.iter().all(|m| m.name != "p90" && m.name != "waiting in the browser"));
        assert_eq!(c.plan_differences, []);
    }
}
