//! A worse tail is reported although it rests on few samples, and a chance stall fails no rule.

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::judgement::{Outcome, Scope};
use fwit_analysis::run::intervals::regression::{
    RunWithView, evaluate_baseline_rules, parse_baseline_rule,
};
use fwit_analysis::run::view::OperationKind;
use fwit_stats::random::RandomStream;
use fwit_view_model::document::{Block, BuiltTabs};

use super::entry_points::Run;
use super::record_run;
use crate::recount::comparisons::compare;
use crate::recount::reference::{Log, OPERATIONS, Request};

const PAIRS: u64 = 200;
const LENGTH_MS: u64 = 60_000;
const MEDIAN_MS: f64 = 50.0;
const READ: usize = 0;
const WRITE: usize = 2;

/// `request` returns the operation and the latency for a start time, in ms.
fn run_of(side: usize, count: u64, mut request: impl FnMut(u64) -> (usize, f64)) -> Run {
    let requests = (0..count).map(|index| {
        let start_ms = index * LENGTH_MS / count;
        let (op, latency_ms) = request(start_ms);
        let latency_ms = latency_ms.round() as u64;
        Request { op, first_node: 0, last_node: 0, start_ms, latency_ms, status: 200 }
    });
    record_run(&Log { window_ms: Some((0, LENGTH_MS)), requests: requests.collect() }, side, 0)
}

/// From 300 to 3,000, with as many below 1,000 as above.
fn draw_count(random: &mut RandomStream) -> u64 {
    (300.0 * 10_f64.powf(f64::from(random.uniform_below(1_001)) / 1e3)) as u64
}

fn statuses(runs: &[Run; 2], rules: &[&str]) -> Vec<CheckStatus> {
    let rules =
        Vec::from_iter(rules.iter().map(|it| parse_baseline_rule(it, &OPERATIONS).unwrap()));
    let [a, b] = runs.each_ref().map(|(file, view)| RunWithView { file, view });
    evaluate_baseline_rules(&rules, a, b).into_iter().map(|check| check.status).collect()
}

#[test]
fn a_tail_that_is_three_times_worse_is_reported() {
    const P99_OF_NORMAL: f64 = 2.326;
    let mut reported = 0;
    for seed in 0..PAIRS {
        let random = &mut RandomStream::new(seed, "worse tail", 0);
        let sigma = 0.1 + f64::from(random.uniform_below(40)) / 100.0;
        let [before, after] = [(); 2].map(|()| draw_count(random));
        let slow_count = (0.03 * after as f64).ceil().max(20.0) as u64;
        let slow_ms = 3.0 * MEDIAN_MS * (sigma * P99_OF_NORMAL).exp();
        // Every other candidate looks like a gain.
        let median_ms = if seed % 2 == 0 { MEDIAN_MS } else { MEDIAN_MS / 4.0 };
        let baseline = run_of(0, before, |_| (READ, random.lognormal(MEDIAN_MS, sigma)));
        let mut index = 0;
        let candidate = run_of(1, after, |_| {
            index += 1;
            let is_slow = index * slow_count / after != (index - 1) * slow_count / after;
            (READ, if is_slow { slow_ms } else { random.lognormal(median_ms, sigma) })
        });
        reported += u64::from(
            compare(&[&baseline, &candidate])
                .findings
                .iter()
                .any(|it| it.estimate.metric.is_tail() && it.verdict.outcome() == Outcome::Worse),
        );
    }
    println!("{reported} of {PAIRS} worse tails are reported");
    assert!(100 * reported >= 95 * PAIRS, "{reported} of {PAIRS}");
}

#[test]
fn equal_runs_with_chance_stalls_rarely_fail_a_rule() {
    let mut failed = 0;
    for seed in 0..PAIRS {
        let random = &mut RandomStream::new(seed, "equal tails", 0);
        let sigma = 0.1 + f64::from(random.uniform_below(60)) / 100.0;
        let count = draw_count(random);
        let runs = [0, 1].map(|side| {
            let from_ms = u64::from(random.uniform_below(LENGTH_MS as u32));
            // Half of the runs stall once, for up to 3 s.
            let length_ms = u64::from(random.uniform_below(2) * random.uniform_below(3_000));
            let stall = from_ms..from_ms + length_ms;
            run_of(side, count, |at_ms| {
                let wait_ms = if stall.contains(&at_ms) { stall.end - at_ms } else { 0 };
                (READ, wait_ms as f64 + random.lognormal(MEDIAN_MS, sigma))
            })
        });
        let statuses = statuses(&runs, &["p95 +10%", "p99 +10%"]);
        failed += u64::from(statuses.contains(&CheckStatus::Failed));
    }
    println!("{failed} of {PAIRS} equal pairs fail a rule");
    assert!(100 * failed <= 5 * PAIRS, "{failed} of {PAIRS}");
}

#[test]
fn a_slowdown_that_thins_out_the_requests_fails_its_rule() {
    let random = &mut RandomStream::new(1, "thin gate", 0);
    let mut run = |side, count, factor: f64| {
        run_of(side, count, |_| (READ, random.lognormal(factor * MEDIAN_MS, 0.2)))
    };
    let rules = ["p95 +25%", "p99 +25%"];
    // The second run has no p99, and no p95 in a sixth of its time.
    let slower = [run(0, 900, 1.0), run(1, 250, 7.0)];
    assert_eq!(statuses(&slower, &rules), [CheckStatus::Failed; 2]);
    let equal = [run(0, 900, 1.0), run(1, 250, 1.0)];
    assert_eq!(statuses(&equal, &rules), [CheckStatus::NotChecked; 2]);
}

#[test]
fn fewer_requests_never_make_a_slow_episode_fail_a_rule() {
    for count in [400, 6_000] {
        for slow_ms in [20_000..42_000, 30_000..LENGTH_MS] {
            let random = &mut RandomStream::new(count, "episode", 0);
            let runs = [0, 1].map(|side| {
                run_of(side, count, |at_ms| {
                    let factor = if side == 1 && slow_ms.contains(&at_ms) { 5.0 } else { 1.0 };
                    (READ, random.lognormal(factor * MEDIAN_MS, 0.1))
                })
            });
            assert_ne!(
                statuses(&runs, &["p99 +50%"]),
                [CheckStatus::Failed],
                "{count}, {slow_ms:?}"
            );
        }
    }
}

#[test]
fn a_worse_tail_of_reads_is_named_beside_their_gain_although_writes_are_slower_still() {
    let runs = [(90.0, 160.0), (20.0, 800.0)].map(|(usual_ms, slow_ms)| {
        let mut index = 0;
        run_of(usize::from(usual_ms < 50.0), 1_200, |_| {
            index += 1;
            match index {
                _ if index % 3 == 0 => (WRITE, 1_500.0),
                _ if index % 25 == 0 => (READ, slow_ms),
                _ => (READ, usual_ms),
            }
        })
    });
    let compared = compare(&runs.each_ref());
    let reads = [Scope::Kind(OperationKind::Read), Scope::Operation(OPERATIONS[READ].into())];
    let found = compared.findings.iter().filter(|it| reads.contains(&it.estimate.metric.scope));
    let found =
        Vec::from_iter(found.map(|it| (it.estimate.metric.is_tail(), it.verdict.outcome())));
    assert!(found.contains(&(true, Outcome::Worse)), "{}", compared.headline);
    assert!(found.contains(&(false, Outcome::Better)), "{}", compared.headline);
}

#[test]
fn a_narrow_ranking_keeps_a_tail_that_has_changed() {
    let kept_columns = |tail_ms: f64| {
        let runs = [("old", MEDIAN_MS), ("same", MEDIAN_MS + 1.0), ("new", tail_ms)].map(
            |(name, slow_ms)| {
                let latency_at =
                    |at_ms: u64| if at_ms.is_multiple_of(600) { slow_ms } else { MEDIAN_MS };
                let (_, mut run) = run_of(0, 2_000, |at_ms| (READ, latency_at(at_ms)));
                (run.file.id, run.file.name) = (name.into(), name.into());
                run
            },
        );
        let lead = crate::subjects::compare(&runs.each_ref(), BuiltTabs::All).text_lead();
        let Some(Block::Table(table)) = lead.iter().find(|it| matches!(it, Block::Table(_))) else {
            panic!("no table");
        };
        let kept = table.headers.iter().filter(|it| it.is_sortable && it.hide_priority == 0);
        Vec::from_iter(kept.map(|it| it.text.clone()))
    };
    assert_eq!(kept_columns(MEDIAN_MS + 2.0), ["p50", "per second"]);
    assert_eq!(kept_columns(10.0 * MEDIAN_MS), ["p50", "p99"]);
}

#[test]
fn without_an_answer_the_headline_says_that_there_are_too_few_requests() {
    let headline = |count, latency_of: fn(usize, u64) -> f64| {
        let runs = [0, 1].map(|side| run_of(side, count, |at_ms| (READ, latency_of(side, at_ms))));
        compare(&runs.each_ref()).headline.to_lowercase()
    };
    let of_ten = headline(10, |side, at_ms| (50 + 5 * side as u64 + at_ms / 1_000) as f64);
    assert!(of_ten.contains("too few requests"), "{of_ten}");
    // Five of 160 requests are slow, which is too few even for a rough p95.
    let of_p95 = headline(160, |side, at_ms| if side == 1 && at_ms < 1_875 { 500.0 } else { 50.0 });
    assert!(of_p95.contains("too few requests"), "{of_p95}");
    // Five of 400 requests are slow.
    let of_tail = headline(400, |side, at_ms| if side == 1 && at_ms < 750 { 500.0 } else { 50.0 });
    assert!(
        of_tail.contains("p99 10× slower") && of_tail.contains("too few requests"),
        "{of_tail}"
    );
}
