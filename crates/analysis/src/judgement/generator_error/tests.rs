//! The verdicts of pairs whose load generators had a known delay.

use fwit_quantities::sides::Sides;
use fwit_run_file::warning::{WarningKind, WarningLevel};

use super::*;
use crate::judgement::open_figures::OpenFigures;
use crate::judgement::{
    Conclusion, Estimate, Judgement, Outcome, Policy, Reason, RuleEvidence, RunProfile, Samples,
    Scope, compare, judge_rule,
};
use crate::run::sample::sample_run_view;
use crate::run::view::{LatencyBreakdown, OperationKind, RunView};

fn browser_run(delay_ms: f64) -> RunView {
    let mut run = sample_run_view("a", 1.0);
    run.total.parts = Some(LatencyBreakdown { page_us: 1e3 * delay_ms, ..Default::default() });
    run
}

fn native_run(lateness_ms: u64) -> RunView {
    let mut run = sample_run_view("a", 1.0);
    run.file.environment.insert("client".into(), "native".into());
    run.file.health.own_delay_us = Some([1_000 * lateness_ms; 2]);
    run
}

fn having_waited(mut run: RunView, in_flight: f64) -> RunView {
    run.file.health.add_warning(WarningLevel::Limit, WarningKind::ConnectionLimit, "Waited.");
    run.file.concurrency.effective = in_flight;
    run
}

fn median(scope: Scope, [before_ms, after_ms]: [f64; 2]) -> Estimate {
    Estimate::new(
        Metric::new(Statistic::Percentile(0.5), scope),
        Sides::new(1e3 * before_ms, 1e3 * after_ms),
    )
}

fn judge_pair(runs: Sides<&RunView>, measure: Measure, estimates: &[Estimate]) -> Judgement {
    let Sides { baseline, candidate } = runs.map(|run| RunProfile::from_run(run, measure));
    let chosen = Vec::from_iter(estimates.iter().map(|estimate| estimate.metric.clone().into()));
    let samples = Samples::new([&baseline], [&candidate], measure);
    compare(&samples, &estimates.to_vec(), &chosen, Policy::Report)
}

#[test]
fn each_figure_has_its_own_error() {
    let estimates = [
        median(Scope::Kind(OperationKind::Read), [447.0, 52.6]),
        median(Scope::Kind(OperationKind::Write), [502.0, 550.0]),
    ];
    let judge_with = |delay_ms| {
        judge_pair(
            Sides::new(&browser_run(delay_ms), &browser_run(delay_ms)),
            Measure::Cluster,
            &estimates,
        )
    };
    let [small, medium, large] = [4.0, 90.0, 400.0].map(judge_with);
    let masked = Outcome::NotComparable(Reason::GeneratorDelay(LoadGenerator::Browser));
    let outcomes = |it: &Judgement| [0, 1].map(|index| it.metrics[index].verdict.outcome());
    let open = |judgement| OpenFigures::find(Conclusion::new(&[judgement]), judgement);

    assert_eq!(Vec::from_iter(Conclusion::new(&[&small]).claims()), [&small.metrics[0]]);
    assert_eq!(small.metrics[0].describe(""), "reads 8.5× faster");
    assert_eq!((open(&small), small.work.browser_limit), (None, None));

    assert_eq!(outcomes(&medium), [Outcome::Better, masked]);
    assert_eq!(medium.metrics[0].describe(""), "reads at least 6× faster");
    assert_eq!(open(&medium), Some(OpenFigures::Masked(&medium)));
    assert_eq!(medium.work.browser_limit, Some(BrowserLimit::TooSmall));

    assert_eq!(outcomes(&large), [masked; 2]);
    assert!(matches!(Conclusion::new(&[&large]), Conclusion::Masked(..)));
}

#[test]
fn the_delay_of_a_redirect_counts_only_against_the_redirected_side() {
    let direct = browser_run(4.0);
    let mut redirected = direct.clone();
    redirected.by_op.iter_mut().for_each(|row| row.redirected = row.issued);
    let outcome = |candidate, values_ms| {
        let judgement = judge_pair(
            Sides::new(&direct, candidate),
            Measure::Cluster,
            &[median(Scope::All, values_ms)],
        );
        judgement.metrics[0].verdict.outcome()
    };
    assert_eq!(outcome(&direct, [3.0, 6.0]), Outcome::Worse);
    assert_eq!(
        outcome(&redirected, [3.0, 6.0]),
        Outcome::NotComparable(Reason::GeneratorDelay(LoadGenerator::Browser))
    );
    assert_eq!(outcome(&redirected, [6.0, 3.0]), Outcome::Better);
}

#[test]
fn a_wait_for_connections_explains_only_one_direction() {
    let free = native_run(0);
    let waited = having_waited(native_run(0), 6.0);
    let throughput = |values| Estimate::new(Metric::new(Statistic::Throughput, Scope::All), values);
    let latency = |values| median(Scope::All, values);
    let masked = Outcome::NotComparable(Reason::ConnectionWait);
    for (measure, estimate, expected) in [
        (Measure::Cluster, latency([20.0, 10.0]), masked),
        (Measure::Cluster, latency([10.0, 20.0]), Outcome::Worse),
        (Measure::Response, latency([10.0, 20.0]), masked),
        (Measure::Response, latency([20.0, 10.0]), Outcome::Better),
        (Measure::Cluster, throughput(Sides::new(200.0, 100.0)), masked),
        (Measure::Cluster, throughput(Sides::new(100.0, 200.0)), Outcome::Better),
    ] {
        let outcome = |runs, estimate: &Estimate| {
            judge_pair(runs, measure, std::slice::from_ref(estimate)).metrics[0].verdict.outcome()
        };
        assert_eq!(
            outcome(Sides::new(&free, &waited), &estimate),
            expected,
            "{measure:?} {estimate:?}"
        );
        let Sides { baseline: before, candidate: after } = estimate.values;
        let swapped = Estimate::new(estimate.metric.clone(), Sides::new(after, before));
        assert_eq!(outcome(Sides::new(&waited, &free), &swapped) == masked, expected == masked);
        assert_ne!(
            outcome(Sides::new(&waited, &waited), &estimate),
            masked,
            "both had the same limit"
        );
    }
}

#[test]
fn a_wait_on_both_sides_bounds_the_throughput() {
    // 25 clients share six connections, and think for 50 ms.
    let run = |latency_ms: f64, cycle_ms: f64| {
        let mut run = having_waited(browser_run(0.0), 6.0);
        let wait_us = 1e3 * (cycle_ms - latency_ms - 50.0);
        run.total.parts = Some(LatencyBreakdown { wait_us, ..Default::default() });
        run.file.plan.load.clients = 25;
        run.total.rate_per_s = 25e3 / cycle_ms;
        run
    };
    let runs = Sides::new(run(285.0, 1_190.0), run(17.0, 72.0));
    let rates = runs.as_ref().map(|run| run.total.rate_per_s);
    let throughput = Estimate::new(Metric::new(Statistic::Throughput, Scope::All), rates);
    let verdict = judge_pair(runs.as_ref(), Measure::Cluster, &[throughput]).metrics[0].verdict;
    let without_limit = (285.0 + 50.0) / (17.0 + 50.0);
    assert!((4.0..=without_limit).contains(&verdict.bound().unwrap()), "{verdict:?}");
}

#[test]
fn a_large_delay_prevents_equivalence() {
    let estimate = Estimate { interval: Some([0.98, 1.02]), ..median(Scope::All, [20.0, 20.0]) };
    let verdict = |run: RunView| {
        judge_pair(Sides::new(&run, &run), Measure::Cluster, std::slice::from_ref(&estimate))
            .metrics[0]
            .verdict
    };
    assert_eq!(verdict(browser_run(4.0)).outcome(), Outcome::Equivalent);
    assert_eq!(verdict(native_run(3)).outcome(), Outcome::Equivalent);
    assert!(verdict(browser_run(15.0)).masked_by().is_some());
    assert!(verdict(native_run(18)).masked_by().is_some());
}

#[test]
fn a_rule_fails_only_on_what_the_added_delay_does_not_explain() {
    let outcome = |[before_ms, after_ms]: [u64; 2]| {
        let estimate = Estimate { interval: Some([1.4, 1.6]), ..median(Scope::All, [10.0, 15.0]) };
        let judgement = judge_pair(
            Sides::new(before_ms, after_ms).map(native_run).as_ref(),
            Measure::Cluster,
            &[estimate],
        );
        let rule = RuleEvidence { limit: 1.1, section_ratios: [0.1, 10.0] };
        judge_rule(&judgement.metrics[0].estimate, &judgement.work, rule).outcome()
    };
    assert_eq!(outcome([1, 1]), Outcome::Worse);
    assert_eq!(outcome([6, 6]), Outcome::Worse);
    assert_eq!(
        outcome([1, 6]),
        Outcome::NotComparable(Reason::GeneratorDelay(LoadGenerator::Native))
    );
}

/// The lateness and the medians are those of runs that were stopped with SIGSTOP.
#[test]
fn throttling_may_delay_every_request_and_one_freeze_only_a_few() {
    let run = |lateness_us: [u64; 2], rate_per_s| {
        let mut run = native_run(0);
        run.file.health.own_delay_us = Some(lateness_us);
        run.file.plan.load.clients = 4;
        run.total.rate_per_s = rate_per_s;
        run
    };
    let idle = run([1_679, 10_449], 170.0);
    let stopped_for_30_ms = run([15_121, 44_891], 77.0);
    let stopped_for_80_ms = run([38_944, 81_567], 40.0);
    let frozen_once = run([424_020, 2_436_787], 115.0);
    let masked = Outcome::NotComparable(Reason::GeneratorDelay(LoadGenerator::Native));
    for (baseline, candidate, medians_ms, expected) in [
        (&idle, &stopped_for_30_ms, [22.0, 51.0], masked),
        (&idle, &stopped_for_80_ms, [22.0, 101.0], masked),
        (&stopped_for_30_ms, &stopped_for_80_ms, [51.0, 101.0], masked),
        (&idle, &stopped_for_80_ms, [22.0, 300.0], Outcome::Worse),
        (&idle, &frozen_once, [6.0, 22.4], Outcome::Worse),
    ] {
        let judgement = judge_pair(
            Sides::new(baseline, candidate),
            Measure::Cluster,
            &[median(Scope::All, medians_ms)],
        );
        assert_eq!(judgement.metrics[0].verdict.outcome(), expected, "{medians_ms:?}");
    }
}
