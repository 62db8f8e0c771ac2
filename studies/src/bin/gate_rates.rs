//! Measures how often rules against a baseline (`--fail-on`) are wrong, with pairs of simulated
//! one-minute runs whose true difference is known.
//!
//! `cargo run --release -p fwit-studies --bin gate_rates -- [unchanged pairs] [slower pairs]`
//! prints the table of docs/ci.md.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a measurement that fails may panic"
)]

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::run::intervals::regression::{self, BaselineRule, RunWithView};
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::RunView;
use fwit_plan::plan::serialization;
use fwit_run_file::format::RunFile;
use fwit_runner::report::RunMetadata;
use fwit_studies::{format_proportion_with_interval, run_in_parallel};
use fwit_test_support::simulated;

const RULES: [&str; 4] =
    ["get.cluster.p95 +5 %", "get.cluster.p95 +10 %", "get.cluster.p95 +20 %", "rate -5 %"];

/// Runs twelve clients for a minute; all times at the cluster are multiplied by `latency_factor`.
fn simulate_run(seed: u64, latency_factor: f64) -> (RunFile, RunView) {
    let mut plan = serialization::parse_plan(
        r#"{"cluster":{"dialect":"sim","sim":{"preset":"no difference"}},"mix":{"get":2,"set":1},"subscribers":0,
            "load":{"entities":12,"think_ms":20,"think_jitter_ms":20,"warmup_s":2,"duration_s":62}}"#,
    )
    .unwrap();
    plan.seed = seed;
    let sim = plan.cluster.sim.as_mut().unwrap();
    for node in &mut sim.nodes {
        node.distance.mean_ms *= latency_factor;
        node.distance.jitter_ms *= latency_factor;
        node.read.mean_ms *= latency_factor;
        node.write.mean_ms *= latency_factor;
    }
    sim.between.mean_ms *= latency_factor;
    sim.fsync.mean_ms *= latency_factor;
    let file = simulated::simulate_plan(plan, "r", None, &RunMetadata::default());
    let view = build_run_view(&file);
    (file, view)
}

/// How often one rule did not pass the second run of a pair.
#[derive(Clone, Copy, Default)]
struct RuleOutcomes {
    failed: u64,
    inconclusive: u64,
}

/// The outcomes of each of [`RULES`], on two threads.
fn count_rule_outcomes(latency_factor: f64, pair_count: u64) -> Vec<RuleOutcomes> {
    let rules: Vec<BaselineRule> = RULES
        .iter()
        .map(|rule| regression::parse_baseline_rule(rule, &["get", "set"]).unwrap())
        .collect();
    let statuses_per_pair = run_in_parallel(pair_count, |pair| {
        let (file_a, view_a) = simulate_run(2 * pair + 1, 1.0);
        let (file_b, view_b) = simulate_run(2 * pair + 2, latency_factor);
        let before = RunWithView { file: &file_a, view: &view_a };
        let now = RunWithView { file: &file_b, view: &view_b };
        let results = regression::evaluate_baseline_rules(&rules, before, now);
        Vec::from_iter(results.into_iter().map(|result| result.status))
    });
    let mut counts = vec![RuleOutcomes::default(); rules.len()];
    for statuses in statuses_per_pair {
        for (count, status) in counts.iter_mut().zip(statuses) {
            match status {
                CheckStatus::Passed => {}
                CheckStatus::Failed => count.failed += 1,
                _ => count.inconclusive += 1,
            }
        }
    }
    counts
}

fn main() {
    let number = |n: usize| std::env::args().nth(n).and_then(|n| n.parse().ok());
    let unchanged: u64 = number(1).unwrap_or(1_000);
    let slower: u64 = number(2).unwrap_or(300);
    println!("| all times of the cluster | rule | pairs of runs | failed | not decided |");
    println!("| --- | --- | ---: | ---: | ---: |");
    for (latency_factor, label, pair_count) in
        [(1.0, "the same", unchanged), (1.15, "15 % longer", slower)]
    {
        for (rule, RuleOutcomes { failed, inconclusive }) in
            RULES.iter().zip(count_rule_outcomes(latency_factor, pair_count))
        {
            println!(
                "| {label} | `{rule}` | {pair_count} | {} | {} |",
                format_proportion_with_interval(failed, pair_count),
                format_proportion_with_interval(inconclusive, pair_count)
            );
        }
    }
}
