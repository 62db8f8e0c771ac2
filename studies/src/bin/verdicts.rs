//! Measures how often the verdicts of paired experiments are right, with simulated periods whose
//! true difference is known.
//!
//! `cargo run --release -p fwit-studies --bin verdicts -- [experiments a cell]` prints the tables
//! of docs/dev/evidence.md. The simulation has five correlated metrics (0.6), autocorrelated
//! periods (AR(1), 0.5), a drift of 0, 1 or 2 % per period, and balanced or random orders.
#![allow(clippy::unwrap_used, reason = "a measurement that fails may panic")]

use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_stats::design::{PairOrder, balanced_pair_orders, draw_variant_order_for_pair};
use fwit_stats::metric_family::{
    InferenceDesign, MetricTests, SIGNIFICANCE_LEVEL, evaluate_metric_family, log_e_threshold,
};
use fwit_stats::power::pairs_needed;
use fwit_stats::random::RandomStream;
use fwit_stats::randomization::{PairedComparison, RandomizationTest};
use fwit_studies::{format_proportion_with_interval, run_in_parallel};

/// The proportion of the outcomes that meet a condition, with its confidence interval.
fn format_share<T>(outcomes: &[T], condition: impl Fn(&T) -> bool) -> String {
    let hits = outcomes.iter().filter(|outcome| condition(outcome)).count();
    format_proportion_with_interval(hits as u64, outcomes.len() as u64)
}

fn order_label(random_order: bool) -> &'static str {
    if random_order { "coins" } else { "balanced" }
}

fn main() {
    let experiment_count: u64 =
        std::env::args().nth(1).and_then(|n| n.parse().ok()).unwrap_or(2_000);
    print_verdict_table(experiment_count);
    print_power_table(experiment_count);
    print_sequential_table(experiment_count);
    print_outage_table(experiment_count);
}

fn print_verdict_table(experiment_count: u64) {
    println!("{experiment_count} experiments a row; 95 % Clopper–Pearson intervals in brackets.\n");
    println!(
        "| pairs | orders | drift a period | difference, margins | any of five claimed | throughput claimed | larger / open / smaller / none relevant / inconclusive, % | interval holds |"
    );
    println!("| --- | --- | --- | --- | --- | --- | --- | --- |");
    for pairs in [6, 8, 10, 20] {
        for random_order in [false, true] {
            for drift in [0.0, 0.01, 0.02] {
                for effect in [0.0, 0.5, 1.0, 1.5, 2.0] {
                    let scenario =
                        SimulationScenario { pairs, random_order, drift, effect, ..PLAIN };
                    print_verdict_row(scenario, experiment_count);
                }
            }
        }
    }
}

fn print_verdict_row(scenario: SimulationScenario, experiment_count: u64) {
    let outcomes = run_scenario(scenario, experiment_count);
    let verdict_percentages = Verdict::ALL.map(|verdict| {
        let count = outcomes.iter().filter(|outcome| outcome.throughput_verdict == verdict).count();
        format!("{:.0}", 100.0 * count as f64 / experiment_count as f64)
    });
    let intervals_cover: Vec<bool> =
        outcomes.iter().flat_map(|outcome| &outcome.intervals_cover).copied().collect();
    println!(
        "| {} | {} | {:.0} % | {} | {} | {} | {} | {} |",
        scenario.pairs,
        order_label(scenario.random_order),
        100.0 * scenario.drift,
        scenario.effect,
        format_share(&outcomes, |outcome| outcome.any_differs),
        format_share(&outcomes, |outcome| outcome.throughput_differs),
        verdict_percentages.join(" / "),
        format_share(&intervals_cover, |covers| *covers),
    );
}

fn print_power_table(experiment_count: u64) {
    println!(
        "\nAt the recommended number of pairs, a true difference of 1.5 margins in throughput:\n"
    );
    println!("| spread of the pairs | pairs | orders | claimed |");
    println!("| --- | --- | --- | --- |");
    for spread in [0.6, 1.0, 1.6] {
        let sd = USUAL_LOG_RATIO_SD * spread;
        let effect = 1.5 * primary_metrics()[THROUGHPUT].log_margin();
        for random_order in [false, true] {
            // The fewest pairs that can show a difference, see `min_pairs_for_period_order` in
            // fwit-analysis.
            let fewest = if random_order { 10 } else { 6 };
            let needed = pairs_needed(sd, 1_000, effect, SIGNIFICANCE_LEVEL / 5.0, fewest).unwrap();
            let pairs = needed.pairs as usize;
            let outcomes = run_scenario(
                SimulationScenario { pairs, random_order, spread, effect: 1.5, ..PLAIN },
                experiment_count,
            );
            println!(
                "| {sd:.2} | {pairs} | {} | {} |",
                order_label(random_order),
                format_share(&outcomes, |outcome| outcome.throughput_differs)
            );
        }
    }
}

fn print_sequential_table(experiment_count: u64) {
    println!("\nLooked at after each of 20 pairs (e-values), no difference:\n");
    println!("| drift a period | any of five ever claimed |");
    println!("| --- | --- |");
    for drift in [0.0, 0.01, 0.02] {
        let scenario = SimulationScenario {
            pairs: 20,
            random_order: true,
            drift,
            is_sequential: true,
            ..PLAIN
        };
        let ever_claimed = run_in_parallel(experiment_count, |seed| {
            let experiment = simulate_experiment(scenario, seed);
            let all = evaluate_experiment(scenario, &experiment, seed);
            all.iter().any(|result| result.tests.log_e.unwrap() >= log_e_threshold(5, 1))
        });
        println!(
            "| {:.0} % | {} |",
            100.0 * drift,
            format_share(&ever_claimed, |claimed| *claimed)
        );
    }
}

fn print_outage_table(experiment_count: u64) {
    println!("\nOutages: B's throughput is 20 % lower in exactly 3 of its 10 periods:\n");
    println!("| orders | “no relevant difference” |");
    println!("| --- | --- |");
    for random_order in [false, true] {
        let scenario = SimulationScenario { random_order, spread: 0.3, ..PLAIN };
        let verdicts = run_in_parallel(experiment_count, |seed| {
            let mut experiment = simulate_experiment(scenario, seed);
            let mut places: Vec<usize> = (0..10).collect();
            RandomStream::new(seed, "outages", 0).shuffle(&mut places);
            for place in &places[..3] {
                experiment.ratios[THROUGHPUT][*place] += 0.8_f64.ln();
            }
            let all = evaluate_experiment(scenario, &experiment, seed);
            Verdict::from_tests(&all[THROUGHPUT].tests)
        });
        println!(
            "| {} | {} |",
            order_label(random_order),
            format_share(&verdicts, |verdict| *verdict == Verdict::NoRelevantDifference)
        );
    }
}

/// Standard deviation of a pair's log ratio, for throughput and medians.
pub(crate) const USUAL_LOG_RATIO_SD: f64 = 0.05;
/// The same for p99.
const TAIL_LOG_RATIO_SD: f64 = 0.15;
/// Only the margin of p99 is wider.
const MAX_USUAL_MARGIN: f64 = 0.1;
/// The shares of a metric's variance that all metrics have in common, and that is its own.
const COMMON_VARIANCE: f64 = 0.6;
const OWN_VARIANCE: f64 = 0.4;
/// The index of throughput in [`primary_metrics`].
pub(crate) const THROUGHPUT: usize = 0;

#[derive(Clone, Copy)]
pub(crate) struct SimulationScenario {
    pub(crate) pairs: usize,
    /// True difference of all metrics, as a multiple of the margin.
    pub(crate) effect: f64,
    /// Change of the logarithm per period.
    pub(crate) drift: f64,
    pub(crate) random_order: bool,
    /// Factor on the usual standard deviation.
    pub(crate) spread: f64,
    pub(crate) is_sequential: bool,
}

pub(crate) const PLAIN: SimulationScenario = SimulationScenario {
    pairs: 10,
    effect: 0.0,
    drift: 0.0,
    random_order: false,
    spread: 1.0,
    is_sequential: false,
};

/// Throughput, and p50 and p99 of reads and of writes.
pub(crate) fn primary_metrics() -> [Metric; 5] {
    let [p50, p99] = [0.5, 0.99].map(Statistic::Percentile);
    [Statistic::Throughput, p50, p99, p50, p99].map(|statistic| Metric::new(statistic, Scope::All))
}

pub(crate) struct SimulatedExperiment {
    pub(crate) orders: Vec<PairOrder>,
    /// For each of [`primary_metrics`], the log ratio of each pair.
    pub(crate) ratios: Vec<Vec<f64>>,
}

pub(crate) fn simulate_experiment(scenario: SimulationScenario, seed: u64) -> SimulatedExperiment {
    let mut s = RandomStream::new(seed, "verdicts", 0);
    let orders: Vec<PairOrder> = if scenario.random_order {
        let ab = |pair| draw_variant_order_for_pair(2, pair, 1, seed) == [0, 1];
        (0..scenario.pairs).map(|i| if ab(i) { PairOrder::Ab } else { PairOrder::Ba }).collect()
    } else {
        balanced_pair_orders(scenario.pairs, seed)
    };
    // For two consecutive periods of an AR(1) process with 0.5, the difference has the process's
    // own variance.
    let phi = 0.5_f64;
    let mut common = s.standard_normal();
    let mut per_metric: [f64; 5] = std::array::from_fn(|_| s.standard_normal());
    let list = primary_metrics();
    let mut ratios = vec![Vec::new(); list.len()];
    let mut period_index = 0.0;
    for order in &orders {
        let mut values = [[0.0; 5]; 2];
        for place in &mut values {
            let innovation = (1.0 - phi * phi).sqrt();
            common = phi * common + innovation * s.standard_normal();
            for (k, metric) in list.iter().enumerate() {
                per_metric[k] = phi * per_metric[k] + innovation * s.standard_normal();
                let is_tail = metric.margin > MAX_USUAL_MARGIN;
                let sd = if is_tail { TAIL_LOG_RATIO_SD } else { USUAL_LOG_RATIO_SD };
                let spread = scenario.spread * sd;
                let noise = COMMON_VARIANCE.sqrt() * common + OWN_VARIANCE.sqrt() * per_metric[k];
                // var(y2 - y1) = 2 (1 - phi) of a unit AR(1).
                place[k] =
                    scenario.drift * period_index + spread / (2.0 * (1.0 - phi)).sqrt() * noise;
            }
            period_index += 1.0;
        }
        let [first_period, second_period] = values;
        for (k, metric) in list.iter().enumerate() {
            let second = second_period[k] - first_period[k];
            let d = if *order == PairOrder::Ab { second } else { -second };
            ratios[k].push(d + scenario.effect * metric.log_margin());
        }
    }
    SimulatedExperiment { orders, ratios }
}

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
