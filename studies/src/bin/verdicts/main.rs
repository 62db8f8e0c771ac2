//! Measures how often the verdicts of paired experiments are right, with simulated periods whose
//! true difference is known.
//!
//! `cargo run --release -p fwit-studies --bin verdicts -- [experiments a cell]` prints the tables
//! of docs/dev/evidence.md. The simulation has five correlated metrics (0.6), autocorrelated
//! periods (AR(1), 0.5), a drift of 0, 1 or 2 % per period, and balanced or random orders.
#![allow(clippy::unwrap_used, reason = "a measurement that fails may panic")]

mod evaluation;
mod simulation;

use fwit_stats::metric_family::{SIGNIFICANCE_LEVEL, log_e_threshold};
use fwit_stats::power::pairs_needed;
use fwit_stats::random::RandomStream;
use fwit_studies::{format_proportion_with_interval, run_in_parallel};

use crate::evaluation::{Verdict, evaluate_experiment, run_scenario};
use crate::simulation::{
    PLAIN, SimulationScenario, THROUGHPUT, USUAL_LOG_RATIO_SD, primary_metrics, simulate_experiment,
};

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
