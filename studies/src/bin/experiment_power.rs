//! Measures how often experiments give wrong verdicts, with simulated experiments whose true
//! difference is known. They run through the same code as a user's experiments.
//!
//! `cargo run --release -p fwit-studies --bin experiment_power -- [without a difference] [with
//! one] [pairs]` prints the tables of docs/dev/evidence.md. If a number of pairs is given, all
//! experiments have that number in balanced order, as in `fwit ab`, and run on an idle machine.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a measurement that fails may panic"
)]

#[path = "../../../crates/runner/tests/common/power.rs"]
mod power;

use fwit_studies::{format_proportion_with_interval, run_in_parallel};
use power::{
    CpuContention, DEFAULT_CASE, ExperimentCase, ExperimentVerdicts, MetricVerdict,
    run_experiment_case,
};

/// All experiments of a case, on two threads. Each row of the tables has its own seeds.
fn run_experiments(
    case: ExperimentCase,
    experiment_count: u64,
    table_row: u64,
) -> Vec<ExperimentVerdicts> {
    let first_seed = 1_000_000 * table_row;
    run_in_parallel(experiment_count, |number| run_experiment_case(case, first_seed + number))
}

fn count_items(found: impl Iterator) -> u64 {
    found.count() as u64
}

fn main() {
    let number = |n: usize| std::env::args().nth(n).and_then(|n| n.parse().ok());
    let null_count: u64 = number(1).unwrap_or(1_000);
    let effect_count: u64 = number(2).unwrap_or(null_count.min(300));
    let pairs = number(3).map(|pairs| pairs as u32);
    let orders: &[bool] = if pairs.is_some() { &[false] } else { &[false, true] };
    println!(
        "| true difference | cluster | orders | experiments | any of five claimed | throughput \
         claimed | interval holds |"
    );
    println!("| --- | --- | --- | --- | --- | --- | --- |");
    let mut row = 0;
    for (factor, experiment_count) in [(1.0, null_count), (1.05, effect_count)] {
        for drifting in [false, true] {
            for &random_order in orders {
                let pairs = pairs.unwrap_or(10);
                let case = ExperimentCase { factor, drifting, pairs, random_order, ..DEFAULT_CASE };
                row += 1;
                print_power_row(case, experiment_count, row);
            }
        }
    }
    if pairs.is_none() {
        print_busy_machine_table(effect_count, row);
    }
}

fn print_power_row(case: ExperimentCase, experiment_count: u64, row: u64) {
    let verdicts = run_experiments(case, experiment_count, row);
    let metrics = || verdicts.iter().flat_map(|s| &s.metrics);
    let throughput = count_items(metrics().filter(|m| m.name == "throughput" && m.differs));
    println!(
        "| {} | {} | {} | {experiment_count} | {} | {} | {} |",
        if case.factor == 1.0 { "none" } else { "5 %, of all times" },
        if case.drifting { "drifting" } else { "steady" },
        if case.random_order { "coins" } else { "balanced" },
        format_proportion_with_interval(
            count_items(verdicts.iter().filter(|s| s.any_differs())),
            experiment_count
        ),
        format_proportion_with_interval(throughput, experiment_count),
        format_proportion_with_interval(
            count_items(metrics().filter(|m| m.covers_truth)),
            count_items(metrics())
        ),
    );
}

/// Runs experiments while other programs compete for the CPU. A difference of 25 % exceeds the
/// margin of every metric.
fn print_busy_machine_table(experiment_count: u64, mut row: u64) {
    println!(
        "\n| machine | true difference | experiments | any of five claimed | “no relevant \
         difference” for any of five |"
    );
    println!("| --- | --- | --- | --- | --- |");
    let machines = [
        (CpuContention::Never, "idle"),
        (CpuContention::Bursts, "busy for 5 of 25 s"),
        (CpuContention::Always, "always busy"),
        (CpuContention::DuringVariantB, "busy with B only"),
    ];
    for (busy, name) in machines {
        for factor in [1.0, 1.25] {
            row += 1;
            let verdicts = run_experiments(
                ExperimentCase { factor, drifting: true, contention: busy, ..DEFAULT_CASE },
                experiment_count,
                row,
            );
            let any = |predicate: fn(&MetricVerdict) -> bool| {
                format_proportion_with_interval(
                    count_items(verdicts.iter().filter(|s| s.metrics.iter().any(predicate))),
                    experiment_count,
                )
            };
            println!(
                "| {name} | {} | {experiment_count} | {} | {} |",
                if factor == 1.0 { "none" } else { "25 %, of all times" },
                any(|m| m.differs),
                any(|m| m.is_equivalent),
            );
        }
    }
}
