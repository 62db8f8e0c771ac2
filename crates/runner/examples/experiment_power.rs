//! Measures how often experiments give wrong verdicts, with simulated experiments whose true
//! difference is known. They run through the same code as a user's experiments.
//!
//! `cargo run --release -p fwit-runner --example experiment_power -- [without a difference] [with
//! one] [pairs]` prints the tables of docs/dev/evidence.md. If a number of pairs is given, all
//! experiments have that number in balanced order, as in `fwit ab`, and run on an idle machine.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a measurement that fails may panic"
)]

#[path = "../tests/common/power.rs"]
mod power;
#[path = "../../stats/examples/common/share.rs"]
mod share;

use power::{Busy, CASE, Case, Judged, Verdicts, run_case};
use share::share;

/// All experiments of a case, on two threads. Each row of the tables has its own seeds.
fn many(case: Case, each: u64, row: u64) -> Vec<Verdicts> {
    let part = |from: u64| {
        let seeds = (from..each).step_by(2).map(|number| 1_000_000 * row + number);
        seeds.map(|seed| run_case(case, seed)).collect::<Vec<Verdicts>>()
    };
    std::thread::scope(|scope| {
        let other = scope.spawn(|| part(1));
        let mut all = part(0);
        all.extend(other.join().unwrap());
        all
    })
}

fn count(found: impl Iterator) -> u64 {
    found.count() as u64
}

fn main() {
    let number = |n: usize| std::env::args().nth(n).and_then(|n| n.parse().ok());
    let without: u64 = number(1).unwrap_or(1_000);
    let with: u64 = number(2).unwrap_or(without.min(300));
    let pairs = number(3).map(|pairs| pairs as u32);
    let orders: &[bool] = if pairs.is_some() { &[false] } else { &[false, true] };
    println!(
        "| true difference | cluster | orders | experiments | any of five claimed | throughput \
         claimed | interval holds |"
    );
    println!("| --- | --- | --- | --- | --- | --- | --- |");
    let mut row = 0;
    for (factor, each) in [(1.0, without), (1.05, with)] {
        for drifting in [false, true] {
            for &random_order in orders {
                let pairs = pairs.unwrap_or(10);
                let case = Case { factor, drifting, pairs, random_order, ..CASE };
                row += 1;
                let verdicts = many(case, each, row);
                let metrics = || verdicts.iter().flat_map(|s| &s.metrics);
                let throughput = count(metrics().filter(|m| m.name == "throughput" && m.differs));
                println!(
                    "| {} | {} | {} | {each} | {} | {} | {} |",
                    if factor == 1.0 { "none" } else { "5 %, of all times" },
                    if drifting { "drifting" } else { "steady" },
                    if random_order { "coins" } else { "balanced" },
                    share(count(verdicts.iter().filter(|s| s.any())), each),
                    share(throughput, each),
                    share(count(metrics().filter(|m| m.holds)), count(metrics())),
                );
            }
        }
    }
    if pairs.is_none() {
        busy(with, row);
    }
}

/// Experiments beside other programs. A difference of 25 % is larger than the margin of each
/// metric.
fn busy(each: u64, mut row: u64) {
    println!(
        "\n| machine | true difference | experiments | any of five claimed | “no relevant \
         difference” for any of five |"
    );
    println!("| --- | --- | --- | --- | --- |");
    let machines = [
        (Busy::Never, "idle"),
        (Busy::Bursts, "busy for 5 of 25 s"),
        (Busy::Always, "always busy"),
        (Busy::WithB, "busy with B only"),
    ];
    for (busy, name) in machines {
        for factor in [1.0, 1.25] {
            row += 1;
            let verdicts = many(Case { factor, drifting: true, busy, ..CASE }, each, row);
            let any = |is: fn(&Judged) -> bool| {
                share(count(verdicts.iter().filter(|s| s.metrics.iter().any(is))), each)
            };
            println!(
                "| {name} | {} | {each} | {} | {} |",
                if factor == 1.0 { "none" } else { "25 %, of all times" },
                any(|m| m.differs),
                any(|m| m.equal),
            );
        }
    }
}
