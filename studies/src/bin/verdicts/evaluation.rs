//! Evaluates simulated experiments with the tests that real ones get.

use fwit_analysis::judgement::Metric;
use fwit_stats::metric_family::{InferenceDesign, MetricTests, evaluate_metric_family};
use fwit_stats::randomization::{PairedComparison, RandomizationTest};
use fwit_studies::run_in_parallel;

use crate::simulation::{
    SimulatedExperiment, SimulationScenario, THROUGHPUT, primary_metrics, simulate_experiment,
};

pub(crate) struct MetricResult {
    pub(crate) tests: MetricTests,
    comparison: PairedComparison,
}

pub(crate) fn evaluate_experiment(
    scenario: SimulationScenario,
    SimulatedExperiment { orders, ratios }: &SimulatedExperiment,
    seed: u64,
) -> Vec<MetricResult> {
    let redraws = RandomizationTest::new(orders, seed);
    let list = primary_metrics();
    let comparisons: Vec<PairedComparison> =
        ratios.iter().map(|d| redraws.compare_variants(d.clone()).unwrap()).collect();
    let family: Vec<_> = list.iter().map(Metric::log_margin).zip(&comparisons).collect();
    let basis = InferenceDesign {
        random_order: scenario.random_order,
        is_sequential: scenario.is_sequential,
        ..InferenceDesign::FIXED_SAMPLE
    };
    let tests = evaluate_metric_family(&redraws, &family, basis).unwrap();
    let results = tests.into_iter().zip(comparisons);
    results.map(|(tests, comparison)| MetricResult { tests, comparison }).collect()
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Verdict {
    LargerThanMargin,
    /// There is a difference, but it may be on either side of the margin.
    SizeUndecided,
    SmallerThanMargin,
    NoRelevantDifference,
    Inconclusive,
}

impl Verdict {
    /// In the order of the table.
    pub(crate) const ALL: [Verdict; 5] = [
        Verdict::LargerThanMargin,
        Verdict::SizeUndecided,
        Verdict::SmallerThanMargin,
        Verdict::NoRelevantDifference,
        Verdict::Inconclusive,
    ];

    pub(crate) fn from_tests(tests: &MetricTests) -> Verdict {
        match (tests.is_different, tests.is_equivalent) {
            (true, false) if tests.is_beyond_margin => Verdict::LargerThanMargin,
            (true, false) => Verdict::SizeUndecided,
            (true, true) => Verdict::SmallerThanMargin,
            (false, true) => Verdict::NoRelevantDifference,
            (false, false) => Verdict::Inconclusive,
        }
    }
}

pub(crate) struct ExperimentOutcome {
    pub(crate) any_differs: bool,
    pub(crate) throughput_differs: bool,
    pub(crate) throughput_verdict: Verdict,
    /// For each metric that has a confidence interval, whether it contains the true value.
    pub(crate) intervals_cover: Vec<bool>,
}

pub(crate) fn run_scenario(
    scenario: SimulationScenario,
    experiment_count: u64,
) -> Vec<ExperimentOutcome> {
    run_in_parallel(experiment_count, |seed| {
        let experiment = simulate_experiment(scenario, seed);
        let results = evaluate_experiment(scenario, &experiment, seed);
        let mut intervals_cover = Vec::new();
        for (result, metric) in results.iter().zip(primary_metrics()) {
            let truth = scenario.effect * metric.log_margin();
            if let Some(interval) = result.comparison.ci95 {
                intervals_cover.push(interval.low <= truth && truth <= interval.high);
            }
        }
        let throughput = &results[THROUGHPUT].tests;
        ExperimentOutcome {
            any_differs: results.iter().any(|result| result.tests.is_different),
            throughput_differs: throughput.is_different,
            throughput_verdict: Verdict::from_tests(throughput),
            intervals_cover,
        }
    })
}
