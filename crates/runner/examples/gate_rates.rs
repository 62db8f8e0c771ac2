//! Measures how often rules against a baseline (`--fail-on`) are wrong, with pairs of simulated
//! one-minute runs whose true difference is known.
//!
//! `cargo run --release -p fwit-runner --example gate_rates -- [unchanged pairs] [slower pairs]`
//! prints the table of docs/ci.md.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a measurement that fails may panic"
)]

#[path = "../../stats/examples/common/share.rs"]
mod share;

use fwit_model::plan::wire;
use fwit_report::run::intervals::regression::{self, Judgement, Rule, Side};
use fwit_report::run::summary::view;
use fwit_report::run::view::RunView;
use fwit_run::wire::RunFile;
use fwit_runner::report::About;
use fwit_test_support::simulated;
use share::share;

const RULES: [&str; 4] =
    ["get.cluster.p95 +5 %", "get.cluster.p95 +10 %", "get.cluster.p95 +20 %", "rate -5 %"];

/// Runs twelve clients for a minute; all times at the cluster are multiplied by `factor`.
fn run(seed: u64, factor: f64) -> (RunFile, RunView) {
    let mut plan = wire::read(
        r#"{"cluster":{"dialect":"sim","sim":{"preset":"no difference"}},"mix":{"get":2,"set":1},"subscribers":0,
            "load":{"entities":12,"think_ms":20,"think_jitter_ms":20,"warmup_s":2,"duration_s":62}}"#,
    )
    .unwrap();
    plan.seed = seed;
    let sim = plan.cluster.sim.as_mut().unwrap();
    for node in &mut sim.nodes {
        node.distance.mean_ms *= factor;
        node.distance.jitter_ms *= factor;
        node.read.mean_ms *= factor;
        node.write.mean_ms *= factor;
    }
    sim.between.mean_ms *= factor;
    sim.fsync.mean_ms *= factor;
    let file = simulated::run(plan, "r", None, &About::default());
    let view = view(&file);
    (file, view)
}

/// For each rule: how often it failed the second run, and how often it could not decide.
fn pairs(factor: f64, each: u64) -> Vec<[u64; 2]> {
    let rules: Vec<Rule> =
        RULES.iter().map(|rule| regression::parse(rule, &["get", "set"]).unwrap()).collect();
    let part = |from: u64| {
        let mut counts = vec![[0, 0]; rules.len()];
        for pair in (from..each).step_by(2) {
            let (a, b) = (run(2 * pair + 1, 1.0), run(2 * pair + 2, factor));
            let (before, now) = (Side { file: &a.0, view: &a.1 }, Side { file: &b.0, view: &b.1 });
            for (count, judged) in counts.iter_mut().zip(regression::judge(&rules, before, now)) {
                count[0] += u64::from(judged.judgement == Judgement::Worse);
                count[1] +=
                    u64::from(!matches!(judged.judgement, Judgement::Worse | Judgement::Holds));
            }
        }
        counts
    };
    std::thread::scope(|scope| {
        let other = scope.spawn(|| part(1));
        let mut all = part(0);
        for (sum, more) in all.iter_mut().zip(other.join().unwrap()) {
            (sum[0], sum[1]) = (sum[0] + more[0], sum[1] + more[1]);
        }
        all
    })
}

fn main() {
    let number = |n: usize| std::env::args().nth(n).and_then(|n| n.parse().ok());
    let unchanged: u64 = number(1).unwrap_or(1_000);
    let slower: u64 = number(2).unwrap_or(300);
    println!("| all times of the cluster | rule | pairs of runs | failed | not decided |");
    println!("| --- | --- | ---: | ---: | ---: |");
    for (factor, what, each) in [(1.0, "the same", unchanged), (1.15, "15 % longer", slower)] {
        for (rule, [failed, open]) in RULES.iter().zip(pairs(factor, each)) {
            println!(
                "| {what} | `{rule}` | {each} | {} | {} |",
                share(failed, each),
                share(open, each)
            );
        }
    }
}
