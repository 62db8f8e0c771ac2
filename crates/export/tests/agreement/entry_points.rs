//! Passes the runs of a scenario through each way of comparing.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::experiment::format::{
    BenchmarkMetric, BenchmarkMetricKind, BenchmarkPeriod, BenchmarkResults, ExperimentFile,
    PeriodRecord,
};
use fwit_analysis::experiment::view::{ExperimentView, MetricUnit};
use fwit_analysis::experiment::{
    OverallVerdict, analyze_experiment, analyze_experiments_together, stickiness_experiment,
};
use fwit_analysis::grouping::{Grouping, GroupingChoice};
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::judgement::{JudgedMetric, Outcome};
use fwit_analysis::run::intervals::regression::{
    RunWithView, evaluate_baseline_rules, parse_baseline_rule,
};
use fwit_analysis::run::view::{Measure, Percentile, RunEndReason, RunFile, RunView};
use fwit_view_model::answer::Answer;
use fwit_view_model::findings::Results;
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::trend::{LocalTime, RunTrend};

use crate::recount::comparisons::{compare, headline_of};
use crate::recount::reference::OPERATIONS;

pub type Run = (RunFile, RunView);

/// What an entry point says of B.
#[derive(Debug, Default)]
pub struct Statement {
    pub headline: Option<String>,
    /// The names and ratios of the metrics that it calls so.
    pub better: Vec<(String, f64)>,
    pub worse: Vec<(String, f64)>,
    /// `None` if it is no gate.
    pub stops_gate: Option<bool>,
    /// Whether it is a gate whose checks have all passed.
    pub passes_strict_gate: bool,
}

impl Statement {
    fn of_judged<'a>(
        headline: Option<String>,
        list: impl Iterator<Item = &'a JudgedMetric>,
    ) -> Self {
        let mut statement = Statement { headline, ..Statement::default() };
        for JudgedMetric { estimate, verdict } in list {
            let claim = (estimate.metric.name.clone(), estimate.ratio);
            match verdict.outcome() {
                Outcome::Better => statement.better.push(claim),
                Outcome::Worse => statement.worse.push(claim),
                _ => {}
            }
        }
        statement
    }

    fn of_experiment(view: &ExperimentView) -> Self {
        let claims = |improves| {
            let metrics = view.judged.primaries().filter(|it| it.tests.is_relevant_difference());
            let matching =
                metrics.map(|it| &it.judged.estimate).filter(|it| it.looks_better() == improves);
            matching.map(|estimate| (estimate.metric.name.clone(), estimate.ratio)).collect()
        };
        Statement {
            headline: Some(fwit_view_model::experiment::experiment_headline(view).text),
            better: claims(true),
            worse: claims(false),
            stops_gate: Some(stops_gate(&view.checks, CheckKind::Comparison)),
            passes_strict_gate: view
                .checks
                .iter()
                .filter(|check| check.kind == CheckKind::Comparison)
                .all(|check| check.status == CheckStatus::Passed),
        }
    }
}

fn stops_gate(checks: &[Check], kind: CheckKind) -> bool {
    checks.iter().any(|check| check.kind == kind && check.is_failed_or_unchecked())
}

/// The table and the headline.
pub fn pair([a, b]: &[Run; 2]) -> [Statement; 2] {
    let compared = compare(&[a, b]);
    let table = Statement::of_judged(None, compared.judged.iter());
    [table, Statement::of_judged(Some(compared.headline), compared.findings.iter())]
}

pub fn rules(runs: &[Run; 2]) -> Statement {
    let texts = ["p50 +10%", "p99 +50%", "rate -10%", "GET /b.p50 +10%"];
    let rules = texts.map(|text| parse_baseline_rule(text, &OPERATIONS).unwrap());
    let [a, b] = runs.each_ref().map(|(file, view)| RunWithView { file, view });
    let checks = evaluate_baseline_rules(&rules, a, b);
    let failed = checks.iter().filter(|check| check.status == CheckStatus::Failed);
    Statement {
        worse: failed.map(|check| (check.name.clone(), f64::INFINITY)).collect(),
        stops_gate: Some(stops_gate(&checks, CheckKind::BaselineRule)),
        ..Statement::default()
    }
}

pub fn groups(sides: &[Vec<Run>; 2]) -> Statement {
    let runs = Vec::from_iter(sides.iter().flat_map(|side| &side[..3]).map(|(_, view)| view));
    let paths = Vec::from_iter(
        ["old", "new"].iter().flat_map(|side| (1..=3).map(move |n| format!("{side}/{n}.json"))),
    );
    let grouping = Grouping::new(&runs, &paths, &GroupingChoice::default());
    assert_eq!(grouping.names, ["old", "new"]);
    let table = Comparison::new(&grouping, &runs, Measure::Cluster, Percentile::P50, None);
    let (headline, findings) = headline_of(&table, &runs);
    Statement::of_judged(Some(headline), findings.iter())
}

pub fn trend(sides: &[Vec<Run>; 2]) -> Statement {
    let cards =
        Vec::from_iter(sides.iter().flatten().enumerate().map(|(night, (_, view))| LibraryCard {
            started_at: format!("2026-01-{:02}T02:00:00Z", night + 1),
            ..LibraryCard::from_run(view, 0)
        }));
    let trend = RunTrend::from_cards(&Vec::from_iter(&cards), false, |_| LocalTime::default());
    let step = fwit_analysis::judgement::series::main_step(&trend.steps);
    let findings = step.into_iter().flat_map(|step| step.conclusion().findings());
    Statement::of_judged(Some(Answer::new(Results::Trend(&trend)).headline.text), findings)
}

/// Each pair's variants, in the order in which they run.
fn period_order(pairs: usize) -> impl Iterator<Item = (usize, usize)> {
    (0..pairs).flat_map(|pair| [(pair, pair % 2), (pair, 1 - pair % 2)])
}

fn empty_experiment(pairs: usize) -> ExperimentFile {
    let mut file = stickiness_experiment(&fwit_plan::plan::preset_plan("quick").unwrap());
    file.variants.iter_mut().zip(["A", "B"]).for_each(|(variant, name)| variant.name = name.into());
    file.design.pairs = pairs as u32;
    file.design.extendable = false;
    file.ended = Some(RunEndReason::Completed);
    file
}

pub fn experiment_file(sides: [&[Run]; 2]) -> ExperimentFile {
    let pairs = sides[0].len();
    let periods = period_order(pairs).enumerate().map(|(index, (pair, variant))| PeriodRecord {
        pair: pair as u32,
        attempt: 1,
        variant: variant as u32,
        started_s: 12.0 * index as f64,
        leader: [None, None],
        invalid: None,
        run: sides[variant][pair].0.clone(),
    });
    ExperimentFile { periods: periods.collect(), ..empty_experiment(pairs) }
}

/// `fwit experiment`, and `fwit ab --vary` with a second value at which nothing changes.
pub fn experiment_and_ab([a, b]: &[Vec<Run>; 2]) -> [Statement; 2] {
    let rotated = [&a[1..], &a[..1]].concat();
    let files = [experiment_file([a, b]), experiment_file([a, &rotated])];
    let view = &analyze_experiments_together(&files).unwrap()[0];
    let mut ab = Statement::of_experiment(view);
    let is_worse = matches!(
        OverallVerdict::of_experiment(view),
        OverallVerdict::Worse | OverallVerdict::Mixed
    );
    assert!(is_worse || ab.worse.is_empty());
    // A bisection may also follow a change within the margin.
    let slowdown = view.judged.variants[0].largest_slowdown(false).map(|it| &it.judged.estimate);
    let slowdown = slowdown.filter(|estimate| estimate.ratio > 1.2);
    ab.worse.extend(slowdown.map(|it| (format!("bisect {}", it.metric.name), it.ratio)));
    [Statement::of_experiment(&analyze_experiment(&files[0]).unwrap()), ab]
}

/// `fwit ab --load`, with a tool that counts every status but 2xx as failed.
pub fn benchmark(sides: &[Vec<Run>; 2]) -> Statement {
    let metric = |name: &str, unit, margin, kind| BenchmarkMetric {
        name: name.into(),
        unit,
        higher_is_better: unit == MetricUnit::PerSecond,
        margin,
        kind,
        direction_assumed: false,
    };
    let metrics = vec![
        metric("throughput", MetricUnit::PerSecond, 0.05, BenchmarkMetricKind::Standard),
        metric("p50", MetricUnit::Micros, 0.05, BenchmarkMetricKind::Standard),
        metric("p99", MetricUnit::Micros, 0.2, BenchmarkMetricKind::Standard),
        metric("errors (%)", MetricUnit::Plain, 0.05, BenchmarkMetricKind::Failures),
    ];
    let pairs = sides[0].len();
    let periods = period_order(pairs).enumerate().map(|(index, (pair, variant))| {
        let total = &sides[variant][pair].1.total;
        let [p50, p99] = [Percentile::P50, Percentile::P99].map(|p| total.cluster.at_us[p] as f64);
        let failed = 100.0 - 100.0 * total.outcomes[0] as f64 / total.issued as f64;
        BenchmarkPeriod {
            pair: pair as u32,
            variant: variant as u32,
            started_s: 12.0 * index as f64,
            values: [total.rate_per_s, p50, p99, failed].map(Some).into(),
            failure: None,
        }
    });
    let benchmark = Some(BenchmarkResults { metrics, periods: periods.collect() });
    Statement::of_experiment(
        &analyze_experiment(&ExperimentFile { benchmark, ..empty_experiment(pairs) }).unwrap(),
    )
}
