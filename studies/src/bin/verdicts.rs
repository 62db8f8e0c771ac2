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
use fwit_studies::format_proportion_with_interval;

/// Standard deviation of a pair's log ratio: for throughput and medians, and for p99.
const LOG_RATIO_SD: [f64; 2] = [0.05, 0.15];

#[derive(Clone, Copy)]
struct SimulationScenario {
    pairs: usize,
    /// True difference of all metrics, as a multiple of the margin.
    effect: f64,
    /// Change of the logarithm per period.
    drift: f64,
    random_order: bool,
    /// Factor on the usual standard deviation.
    spread: f64,
    is_sequential: bool,
}

/// Throughput, and p50 and p99 of reads and of writes.
fn primary_metrics() -> [Metric; 5] {
    let [p50, p99] = [0.5, 0.99].map(Statistic::Percentile);
    [Statistic::Throughput, p50, p99, p50, p99].map(|statistic| Metric::new(statistic, Scope::All))
}

/// Draws one experiment: the orders, and each metric's log ratios.
fn simulate_experiment(scenario: SimulationScenario, seed: u64) -> (Vec<PairOrder>, Vec<Vec<f64>>) {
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
                let spread = scenario.spread * LOG_RATIO_SD[usize::from(metric.margin > 0.1)];
                let noise = 0.6_f64.sqrt() * common + 0.4_f64.sqrt() * per_metric[k];
                // var(y2 - y1) = 2 (1 - phi) of a unit AR(1).
                place[k] =
                    scenario.drift * period_index + spread / (2.0 * (1.0 - phi)).sqrt() * noise;
            }
            period_index += 1.0;
        }
        for (k, metric) in list.iter().enumerate() {
            let second = values[1][k] - values[0][k];
            let d = if *order == PairOrder::Ab { second } else { -second };
            ratios[k].push(d + scenario.effect * metric.log_margin());
        }
    }
    (orders, ratios)
}

fn evaluate_experiment(
    scenario: SimulationScenario,
    orders: &[PairOrder],
    ratios: &[Vec<f64>],
    seed: u64,
) -> Vec<(MetricTests, PairedComparison)> {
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
    evaluate_metric_family(&redraws, &family, basis).unwrap().into_iter().zip(comparisons).collect()
}

/// Runs `experiment_count` experiments in two threads, and adds up the counts.
fn sum_counts_in_parallel<const N: usize>(
    experiment_count: u64,
    experiment: impl Fn(u64) -> [u64; N] + Sync,
) -> [u64; N] {
    let part = |from: u64| {
        let mut sum = [0; N];
        for seed in (from..experiment_count).step_by(2) {
            sum.iter_mut().zip(experiment(seed)).for_each(|(s, v)| *s += v);
        }
        sum
    };
    std::thread::scope(|scope| {
        let other = scope.spawn(|| part(1));
        let mut sum = part(0);
        sum.iter_mut().zip(other.join().unwrap()).for_each(|(s, v)| *s += v);
        sum
    })
}

/// Counts: a difference in any metric, a difference in throughput, throughput's five verdicts,
/// intervals, and intervals that contain the true value.
fn count_scenario_outcomes(scenario: SimulationScenario, experiment_count: u64) -> [u64; 9] {
    sum_counts_in_parallel(experiment_count, |seed| {
        let (orders, ratios) = simulate_experiment(scenario, seed);
        let all = evaluate_experiment(scenario, &orders, &ratios, seed);
        let mut out = [0; 9];
        out[0] = u64::from(all.iter().any(|(j, _)| j.is_different));
        let tests = &all[0].0;
        out[1] = u64::from(tests.is_different);
        let verdict = match (tests.is_different, tests.is_equivalent) {
            (true, false) if tests.is_beyond_margin => 0,
            (true, false) => 1,
            (true, true) => 2,
            (false, true) => 3,
            (false, false) => 4,
        };
        out[2 + verdict] = 1;
        for ((_, c), metric) in all.iter().zip(primary_metrics()) {
            let truth = scenario.effect * metric.log_margin();
            if let Some(i) = c.ci95 {
                out[7] += 1;
                out[8] += u64::from(i.low <= truth && truth <= i.high);
            }
        }
        out
    })
}

fn main() {
    let experiment_count: u64 =
        std::env::args().nth(1).and_then(|n| n.parse().ok()).unwrap_or(2_000);
    let plain = SimulationScenario {
        pairs: 10,
        effect: 0.0,
        drift: 0.0,
        random_order: false,
        spread: 1.0,
        is_sequential: false,
    };
    println!("{experiment_count} experiments a row; 95 % Clopper–Pearson intervals in brackets.\n");
    println!(
        "| pairs | orders | drift a period | difference, margins | any of five claimed | throughput claimed | larger / open / smaller / none relevant / inconclusive, % | interval holds |"
    );
    println!("| --- | --- | --- | --- | --- | --- | --- | --- |");
    for pairs in [6, 8, 10, 20] {
        for random_order in [false, true] {
            for drift in [0.0, 0.01, 0.02] {
                for effect in [0.0, 0.5, 1.0, 1.5, 2.0] {
                    let n = count_scenario_outcomes(
                        SimulationScenario { pairs, random_order, drift, effect, ..plain },
                        experiment_count,
                    );
                    let verdicts: Vec<String> = n[2..7]
                        .iter()
                        .map(|v| format!("{:.0}", 100.0 * *v as f64 / experiment_count as f64))
                        .collect();
                    println!(
                        "| {pairs} | {} | {:.0} % | {effect} | {} | {} | {} | {} |",
                        if random_order { "coins" } else { "balanced" },
                        100.0 * drift,
                        format_proportion_with_interval(n[0], experiment_count),
                        format_proportion_with_interval(n[1], experiment_count),
                        verdicts.join(" / "),
                        format_proportion_with_interval(n[8], n[7]),
                    );
                }
            }
        }
    }

    println!(
        "\nAt the recommended number of pairs, a true difference of 1.5 margins in throughput:\n"
    );
    println!("| spread of the pairs | pairs | orders | claimed |");
    println!("| --- | --- | --- | --- |");
    for spread in [0.6, 1.0, 1.6] {
        let sd = LOG_RATIO_SD[0] * spread;
        let effect = 1.5 * primary_metrics()[0].log_margin();
        for random_order in [false, true] {
            // The fewest pairs that can show a difference, see `min_pairs_for_period_order` in
            // fwit-analysis.
            let fewest = if random_order { 10 } else { 6 };
            let needed = pairs_needed(sd, 1_000, effect, SIGNIFICANCE_LEVEL / 5.0, fewest).unwrap();
            let pairs = needed.pairs as usize;
            let n = count_scenario_outcomes(
                SimulationScenario { pairs, random_order, spread, effect: 1.5, ..plain },
                experiment_count,
            );
            println!(
                "| {sd:.2} | {pairs} | {} | {} |",
                if random_order { "coins" } else { "balanced" },
                format_proportion_with_interval(n[1], experiment_count)
            );
        }
    }

    println!("\nLooked at after each of 20 pairs (e-values), no difference:\n");
    println!("| drift a period | any of five ever claimed |");
    println!("| --- | --- |");
    for drift in [0.0, 0.01, 0.02] {
        let scenario = SimulationScenario {
            pairs: 20,
            random_order: true,
            drift,
            is_sequential: true,
            ..plain
        };
        let [ever] = sum_counts_in_parallel(experiment_count, |seed| {
            let (orders, ratios) = simulate_experiment(scenario, seed);
            let all = evaluate_experiment(scenario, &orders, &ratios, seed);
            [u64::from(all.iter().any(|(j, _)| j.log_e.unwrap() >= log_e_threshold(5, 1)))]
        });
        println!(
            "| {:.0} % | {} |",
            100.0 * drift,
            format_proportion_with_interval(ever, experiment_count)
        );
    }

    println!("\nOutages: B's throughput is 20 % lower in exactly 3 of its 10 periods:\n");
    println!("| orders | “no relevant difference” |");
    println!("| --- | --- |");
    for random_order in [false, true] {
        let scenario = SimulationScenario { random_order, spread: 0.3, ..plain };
        let [none] = sum_counts_in_parallel(experiment_count, |seed| {
            let (orders, mut ratios) = simulate_experiment(scenario, seed);
            let mut places: Vec<usize> = (0..10).collect();
            RandomStream::new(seed, "outages", 0).shuffle(&mut places);
            for place in &places[..3] {
                ratios[0][*place] += 0.8_f64.ln();
            }
            let all = evaluate_experiment(scenario, &orders, &ratios, seed);
            [u64::from(all[0].0.is_equivalent && !all[0].0.is_different)]
        });
        println!(
            "| {} | {} |",
            if random_order { "coins" } else { "balanced" },
            format_proportion_with_interval(none, experiment_count)
        );
    }
}
