//! The documented JSON that compares each run with the first. Nothing reads these types.

use fwit_quantities::ratio::{describe_ratio, format_percentage_points};
use fwit_quantities::sides::Sides;
use fwit_quantities::statistic::{BetterDirection, ValueUnit};
use serde::Serialize;

use super::compare::{
    ControlRun, PlanDifference, all_operation_names, compared_measure, diff_run_plans, run_letter,
};
use super::intervals::{ComparisonIntervals, INTERVAL_QUANTILES};
use super::run_counts::RunCount;
use super::view::{LatencyGroupsView, Measure, RunView, StatsRow};
use crate::judgement::work::WorkDifference;
use crate::judgement::{
    Basis, ChangeAssessment, ChosenMetric, Estimate, Evidence, JudgedMetric, Metric, Outcome,
    Policy, RunProfile, Samples, Scope, Statistic, compare, judge, judge_metric,
};

/// `intervals` are those of the runs, followed by the `control` if that is another run.
pub fn single_runs_json(
    runs: &[&RunView],
    intervals: &ComparisonIntervals,
    control: Option<&ControlRun>,
) -> impl Serialize + use<> {
    SingleRuns::new(runs, Measure::Cluster).with_intervals(intervals, control)
}

/// One metric over all runs.
#[derive(Debug, Serialize)]
struct MetricAcrossRuns {
    /// The operation, `None` for the whole run.
    op: Option<String>,
    /// Stable identifier for scripts, together with `op`: `throughput`, `p50`, `errors` …
    id: String,
    /// Display name.
    name: String,
    unit: ValueUnit,
    /// Which direction is better.
    better: BetterDirection,
    /// One value per run; `None` if the run has none, or too few samples.
    values: Vec<Option<f64>>,
    /// Whether each value has enough samples (n >= 10 / (1 - p)).
    reliable: Vec<bool>,
    /// Whether each value is only a lower bound, because requests without a response are among the
    /// slowest.
    #[serde(rename = "beyond")]
    is_lower_bound: Vec<bool>,
    /// How each value differs from the first; `None` for the first, and if one of the two is
    /// missing.
    changes: Vec<Option<MetricChange>>,
}

/// Latency compared with the first run's, at one percentile.
#[derive(Debug, Serialize)]
struct PercentileRatio {
    /// The percentile, 0 to 1.
    p: f64,
    /// The value divided by the first run's.
    ratio: f64,
    /// 95 % confidence interval of the ratio.
    interval: [f64; 2],
}

/// The comparison of several runs.
#[derive(Debug, Serialize)]
struct SingleRuns {
    /// The compared latency.
    measure: Measure,
    /// The runs. The others are compared with the first.
    runs: Vec<ComparedRunHeader>,
    /// The differences between the plans, except for their names.
    plan_differences: Vec<PlanDifference>,
    /// All metrics: first those of the whole runs, then those of each operation.
    metrics: Vec<MetricAcrossRuns>,
    /// How the work of each run differs from that of the first.
    #[serde(serialize_with = "serialize_work")]
    work_differences: Vec<WorkDifference>,
    /// Another run with the first run's setting, if there is one.
    control: Option<ControlRun>,
    /// What the control run shows.
    #[serde(rename = "control_says")]
    control_findings: Vec<String>,
    /// The shift function of each run compared with the first; empty for the first.
    shift: Vec<Vec<PercentileRatio>>,
    /// The latency groups of each run.
    #[serde(rename = "camps")]
    latency_groups: Vec<LatencyGroupsView>,
}

fn serialize_work<S: serde::Serializer>(work: &[WorkDifference], to: S) -> Result<S::Ok, S::Error> {
    to.collect_seq(work.iter().map(WorkDifference::to_json))
}

impl SingleRuns {
    fn new(runs: &[&RunView], measure: Measure) -> SingleRuns {
        let header =
            |(index, run): (usize, &&RunView)| ComparedRunHeader::new(run, run_letter(index));
        let measure = compared_measure(runs, measure);
        let profiles = Vec::from_iter(runs.iter().map(|run| RunProfile::from_run(run, measure)));
        let evidence = Vec::from_iter(
            profiles.iter().map(|run| Samples::new(profiles.first(), [run], measure)),
        );
        let metrics = MetricBuilder { runs, measure, evidence: &evidence }.build_all();
        SingleRuns {
            work_differences: (0..runs.len())
                .map(|run| judged_work(&evidence[run], &metrics, run))
                .collect(),
            measure,
            runs: runs.iter().enumerate().map(header).collect(),
            plan_differences: diff_run_plans(runs),
            metrics,
            control: None,
            control_findings: Vec::new(),
            shift: Vec::new(),
            latency_groups: runs.iter().map(|r| r.latency_groups.clone()).collect(),
        }
    }

    /// Judges the changes again.
    fn with_intervals(
        mut self,
        intervals: &ComparisonIntervals,
        control: Option<&ControlRun>,
    ) -> SingleRuns {
        let (run_count, measure) = (self.runs.len(), self.measure);
        for metric in &mut self.metrics {
            let changes = metric.changes.iter_mut().zip(&self.work_differences);
            for (run, (change, work)) in changes.enumerate() {
                let Some(change) = change else { continue };
                let estimate = &change.judged.estimate;
                let Some(ends) = intervals.interval_of(estimate, measure, run) else { continue };
                let of_control = control.and_then(|control| {
                    intervals.ratio_of(&estimate.metric, measure, control.index(run_count))
                });
                *change = MetricChange {
                    control: of_control.map(|control| control.value),
                    control_interval: of_control.map(|control| [control.low, control.high]),
                    ..MetricChange::new(Estimate { interval: Some(ends), ..estimate.clone() }, work)
                };
            }
        }
        let labels = Vec::from_iter(self.runs.iter().map(|run| run.label.clone()));
        let finding = control.and_then(|it| intervals.describe_control(it, measure, &labels));
        SingleRuns {
            shift: (0..run_count).map(|run| percentile_ratios(intervals, run)).collect(),
            control_findings: Vec::from_iter(finding),
            control: control.cloned(),
            ..self
        }
    }
}

/// The ratio of the latencies at every percentile.
fn percentile_ratios(intervals: &ComparisonIntervals, run: usize) -> Vec<PercentileRatio> {
    let ratios =
        intervals.for_operation(None).and_then(|s| s.ratios.get(run)).and_then(Option::as_ref);
    ratios
        .into_iter()
        .flat_map(|r| INTERVAL_QUANTILES.iter().zip(&r.at))
        .filter_map(|(p, s)| {
            s.map(|s| PercentileRatio { p: *p, ratio: s.value, interval: [s.low, s.high] })
        })
        .collect()
}

/// The work of a run against the first, with what the judge adds to it.
fn judged_work(samples: &Samples, metrics: &[MetricAcrossRuns], run: usize) -> WorkDifference {
    let changes = metrics.iter().filter_map(|metric| metric.changes[run].as_ref());
    let estimates = changes.map(|change| change.judged.estimate.clone()).collect();
    judge(
        Evidence { work: samples.work().clone(), estimates, ..Evidence::default() },
        Policy::Report,
    )
    .work
}

/// How a value differs from the first run's.
#[derive(Debug, Serialize)]
struct MetricChange {
    /// The value minus the first run's, in the metric's unit.
    difference: f64,
    /// The value divided by the first run's; `None` if that is zero.
    ratio: Option<f64>,
    /// Whether it improved.
    #[serde(rename = "tendency")]
    assessment: ChangeAssessment,
    /// `12 % faster`, `2.4× as high`, `+2.10 points`.
    #[serde(rename = "words")]
    description: String,
    /// 95 % confidence interval of the ratio, which covers only the noise within the two runs;
    /// `None` if it is not computed yet or can't be computed.
    interval: Option<[f64; 2]>,
    /// The ratio of the control to the first run. The control is another run with the first run's
    /// settings, so this shows how much results vary without a change.
    control: Option<f64>,
    /// 95 % confidence interval of that ratio.
    control_interval: Option<[f64; 2]>,
    #[serde(skip)]
    judged: JudgedMetric,
}

impl MetricChange {
    fn new(estimate: Estimate, work: &WorkDifference) -> MetricChange {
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
#[derive(Debug, Serialize)]
struct ComparedRunHeader {
    /// `A`, `B` and so on.
    label: String,
    id: String,
    name: String,
    /// RFC 3339, UTC.
    started_at: String,
    /// Length of the measured window, s.
    measured_s: f64,
    /// `wire`, `page clock`, or a mix; `simulated`.
    time_source: String,
    /// Whether it ran on a simulated cluster.
    simulated: bool,
    /// Whether it comes from another tool.
    foreign: bool,
    /// Whether the load was sent without a browser.
    native: bool,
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

/// The compared columns. Means are included only if a run comes from another tool,
/// whose file may have nothing else.
const RUN_COLUMNS: [Statistic; 9] = [
    Statistic::Throughput,
    Statistic::Mean,
    Statistic::P50,
    Statistic::P90,
    Statistic::P95,
    Statistic::P99,
    Statistic::P999,
    Statistic::ERRORS,
    Statistic::Redirected,
];

/// Lists the metrics of a comparison, each with its value in every run and its changes.
struct MetricBuilder<'a> {
    runs: &'a [&'a RunView],
    measure: Measure,
    /// One for each run.
    evidence: &'a [Samples<'a>],
}

impl MetricBuilder<'_> {
    /// Those of the whole runs, followed by those of each operation.
    fn build_all(&self) -> Vec<MetricAcrossRuns> {
        let has_imported = self.runs.iter().any(|run| run.file.source.is_some());
        let mut columns = RUN_COLUMNS.to_vec();
        columns.retain(|column| has_imported || *column != Statistic::Mean);

        let mut metrics = Vec::from_iter(columns.iter().map(|column| self.column(None, *column)));
        metrics.extend(RunCount::ALL.into_iter().filter_map(|count| self.count(count)));

        columns.retain(|column| *column != Statistic::Redirected);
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
            changes: (0..values.len()).map(change).collect(),
            values: values.clone(),
        })
    }

    /// Compares one column across all runs.
    fn column(&self, op: Option<&str>, column: Statistic) -> MetricAcrossRuns {
        let MetricBuilder { runs, measure, evidence } = *self;
        let rows = Vec::from_iter(runs.iter().map(|run| run.row(op)));
        let flags = |predicate: fn(&StatsRow, Statistic, Measure) -> bool| {
            Vec::from_iter(
                rows.iter().map(|row| row.is_some_and(|row| predicate(row, column, measure))),
            )
        };
        let values = Vec::from_iter(rows.iter().map(|row| (*row)?.value(column, measure)));
        let reliable = flags(StatsRow::has_enough_samples);
        let is_lower_bound = flags(StatsRow::is_lower_bound);
        let metric = Metric::new(column, Scope::of_operation(op));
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
            if column == Statistic::Redirected {
                return Some(MetricChange::new(estimate, &WorkDifference::default()));
            }
            let chosen = [ChosenMetric::from(metric.clone())];
            let mut compared = compare(&evidence[run], &estimate, &chosen, Policy::Report);
            Some(MetricChange::new(compared.metrics.pop()?.estimate, evidence[run].work()))
        };
        MetricAcrossRuns {
            op: op.map(String::from),
            id: column.name(),
            name: column.name(),
            unit: column.unit(),
            better: column.better_direction(),
            changes: (0..runs.len()).map(change).collect(),
            values,
            reliable,
            is_lower_bound,
        }
    }
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::RequestOutcome;

    use super::*;
    use crate::run::compare::find_control_run;
    use crate::run::intervals::tests::{compute_intervals, lognormal_seconds};
    use crate::run::sample::sample_run_view;
    use crate::run::view::{Percentile, TimeSourceCounts};

    fn find_metric<'a>(c: &'a SingleRuns, op: Option<&str>, name: &str) -> &'a MetricAcrossRuns {
        c.metrics.iter().find(|m| m.op.as_deref() == op && m.name == name).unwrap()
    }

    #[test]
    fn reports_changes_relative_to_the_first_run() {
        let a = sample_run_view("a", 1.0);
        let b = sample_run_view("b", 0.5);
        let c = SingleRuns::new(&[&a, &b], Measure::Cluster);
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
        assert!(throughput.changes[0].is_none());
        let swapped = SingleRuns::new(&[&b, &a], Measure::Cluster);
        assert_eq!(
            find_metric(&swapped, None, "p50").changes[1].as_ref().unwrap().assessment,
            ChangeAssessment::Worse
        );
    }

    #[test]
    fn percentile_changes_with_few_samples_are_neutral() {
        let a = sample_run_view("a", 1.0);
        let b = sample_run_view("b", 0.5);
        let c = SingleRuns::new(&[&a, &b], Measure::Cluster);
        // With 2,000 samples, two are above the p99.9, which is too few to show it at all.
        assert_eq!(find_metric(&c, None, "p99.9").values, [None, None]);
        let mut few = sample_run_view("b", 0.5);
        few.total.cluster.count = 400;
        let c = SingleRuns::new(&[&a, &few], Measure::Cluster);
        let p99 = find_metric(&c, None, "p99");
        assert_eq!(p99.reliable, [true, false]);
        assert_eq!(p99.changes[1].as_ref().unwrap().assessment, ChangeAssessment::Neutral);
    }

    #[test]
    fn compared_percentiles_match_the_run_table() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 1.0);
        b.total.cluster.at_us[Percentile::P50] = 4_400;
        let c = SingleRuns::new(&[&a, &b], Measure::Cluster);
        let p50 = find_metric(&c, None, "p50");
        let table = [&a, &b].map(|run| run.total.value(Statistic::P50, Measure::Cluster));
        assert_eq!((&p50.values[..], table), (&table[..], [Some(4_000.0), Some(4_400.0)]));
        assert_eq!(p50.changes[1].as_ref().unwrap().description, "10 % slower");
    }

    #[test]
    fn simulated_runs_have_no_clock_and_no_browser() {
        let simulated = |id| {
            let mut run = sample_run_view(id, 1.0);
            run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
            run
        };
        let only = SingleRuns::new(&[&simulated("a"), &simulated("b")], Measure::Cluster);
        assert_eq!(only.runs[0].time_source, "simulated");
        assert!(only.metrics.iter().all(|m| !m.name.contains("browser")));
    }

    #[test]
    fn reports_share_changes_in_points_even_from_zero() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 1.0);
        b.total.outcomes[RequestOutcome::Timeout.index()] = 20;
        let c = SingleRuns::new(&[&a, &b], Measure::Response);
        let errors = find_metric(&c, None, "errors").changes[1].as_ref().unwrap();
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
    fn run_with_more_errors_is_not_reported_as_better() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 0.5);
        b.total.outcomes[RequestOutcome::Timeout.index()] = 40;
        let c = SingleRuns::new(&[&a, &b], Measure::Cluster);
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
        let back = SingleRuns::new(&[&b, &a], Measure::Cluster);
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
        assert_eq!(SingleRuns::new(&[&a, &b], Measure::Cluster).measure, Measure::Cluster);
        b.file.time_sources = TimeSourceCounts { wire: 1_900, page_clock: 100 };
        let c = SingleRuns::new(&[&a, &b], Measure::Cluster);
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
        let c = SingleRuns::new(&[&k6, &wrk, &from_fwit], Measure::Cluster);
        // A number that a file does not have is missing; one that no file has gets no row.
        assert_eq!(
            find_metric(&c, None, "p99").values,
            [Some(20_000.0), Some(20_000.0), Some(20_000.0)]
        );
        assert_eq!(find_metric(&c, None, "p90").values, [None, None, Some(8_000.0)]);
        assert_eq!(find_metric(&c, None, "mean").values, [None, None, Some(5_000.0)]);
        let c = SingleRuns::new(&[&k6, &wrk], Measure::Cluster);
        assert!(c.metrics.iter().all(|m| m.name != "p90" && m.name != "waiting in the browser"));
        assert_eq!(c.plan_differences, []);
    }

    #[test]
    fn adds_intervals_and_findings_to_a_comparison() {
        let a = sample_run_view("a", 1.0);
        let mut b = sample_run_view("b", 0.75);
        let mut again = sample_run_view("again", 1.01);
        b.file.plan.load.clients += 100;
        again.file.name = "the same again".into();
        let views = [&a, &b];
        assert_eq!(find_control_run(&views), None, "B has another setting");
        let c = compute_intervals(vec![
            lognormal_seconds(1, 60, 4e3, 90),
            lognormal_seconds(2, 60, 3e3, 90),
            lognormal_seconds(3, 60, 4.04e3, 90),
        ]);
        let control = ControlRun { run: None, id: "again".into(), name: again.file.name };
        let comparison =
            SingleRuns::new(&views, Measure::Cluster).with_intervals(&c, Some(&control));
        let p50 = comparison.metrics.iter().find(|m| m.op.is_none() && m.name == "p50").unwrap();
        let change = p50.changes[1].as_ref().unwrap();
        let [low, high] = change.interval.unwrap();
        assert!(low < 0.75 && 0.75 < high && high < 0.85, "{change:?}");
        assert!((change.control.unwrap() - 1.01).abs() < 0.03);
        assert_eq!(change.judged.verdict.certainty(), crate::judgement::Certainty::BeyondNoise);
        let control = &comparison.control_findings[0];
        assert!(
            control
                .starts_with("“the same again” has the settings of “A”, and differs by throughput"),
            "{control}"
        );
        assert!(comparison.shift[0].is_empty() && comparison.shift[1].len() >= 11);
        // There are no wait times by second, so their percentiles get no interval.
        let wait = SingleRuns::new(&views, Measure::Wait).with_intervals(&c, None);
        let p50 = wait.metrics.iter().find(|m| m.op.is_none() && m.name == "p50").unwrap();
        assert!(p50.changes[1].as_ref().is_none_or(|c| c.interval.is_none()));
    }
}
