//! The policy, case by case.

use fwit_quantities::sides::Sides;

use super::Certainty::{BeyondNoise, Unconfirmed, WithinNoise};
use super::Outcome::{Better, Equivalent, NotComparable, Undecided, Worse};
use super::*;
use crate::judgement::work::{ResponseCounts, RunResponses};
use crate::judgement::{Basis, Scope};

const MORE_ERRORS: Outcome = NotComparable(Reason::Responses(ResponseClass::Errors));

fn latency(p: f64, ratio: f64, interval: Option<[f64; 2]>) -> Estimate {
    let metric = Metric::new(Statistic::Percentile(p), Scope::All);
    Estimate { interval, ..Estimate::new(metric, Sides::new(1_000.0, 1_000.0 * ratio)) }
}

/// Healthy runs against runs with these errors, of 10,000 requests each.
fn work_with_errors(errors: &[u64]) -> WorkDifference {
    let run = |errors: u64| {
        let total =
            ResponseCounts { issued: 10_000, ok: 10_000 - errors, errors, ..Default::default() };
        RunResponses { total, ..Default::default() }
    };
    let other = Vec::from_iter(errors.iter().copied().map(run));
    WorkDifference::between_responses(Sides::new(&vec![run(0); errors.len()], &other))
}

#[test]
fn a_change_needs_an_interval_or_a_large_size() {
    for (p, ratio, interval, outcome, certainty) in [
        (0.5, 1.19, None, Undecided, Unconfirmed),
        (0.5, 1.2, None, Worse, Unconfirmed),
        (0.5, 0.8, None, Better, Unconfirmed),
        (0.99, 1.9, None, Undecided, Unconfirmed),
        (0.99, 2.0, None, Worse, Unconfirmed),
        (0.99, 1.4, Some([1.3, 1.5]), Worse, BeyondNoise),
        (0.5, 1.0, Some([0.97, 1.03]), Equivalent, WithinNoise),
        (0.5, 1.0, Some([0.9, 1.1]), Undecided, WithinNoise),
        (0.5, 2.5, Some([0.9, 4.0]), Undecided, WithinNoise),
    ] {
        let verdict = judge_metric(&latency(p, ratio, interval), &Default::default(), Policy::Gate);
        assert_eq!((verdict.outcome, verdict.certainty), (outcome, certainty), "p{p} {ratio}");
        let stops_gate = verdict.check_status() == CheckStatus::Failed;
        assert_eq!(stops_gate, outcome == Worse && interval.is_some());
    }
    let few = Estimate { basis: Basis::TooFewSamples, ..latency(0.99, 9.0, None) };
    assert_eq!(judge_metric(&few, &Default::default(), Policy::Report).outcome, Undecided);
}

#[test]
fn errors_are_worse_only_beyond_a_point_and_the_noise_between_runs() {
    use CheckStatus::{Failed, Inconclusive, Passed};
    for (errors, outcome, status) in [
        (&[290, 310, 300, 330], Worse, Failed),
        (&[0, 3_000, 0, 0], Undecided, Inconclusive),
        (&[70, 60, 75, 72], Equivalent, Passed),
    ] {
        let faster = latency(0.5, 0.7, Some([0.68, 0.72]));
        let evidence = Evidence {
            work: work_with_errors(errors),
            estimates: vec![faster],
            ..Evidence::default()
        };
        let judgement = judge(evidence, Policy::Gate);
        let verdict = judgement.responses[0].verdict;
        assert_eq!((verdict.outcome, verdict.check_status()), (outcome, status), "{errors:?}");
        assert_eq!(judgement.metrics[0].verdict.outcome, MORE_ERRORS);
    }
    assert!(!work_with_errors(&[1, 0, 2, 0]).has_rise());
}

#[test]
fn a_rule_fails_beyond_its_limit_and_passes_only_within_it() {
    let rate = |interval| Estimate {
        interval,
        ..Estimate::new(Metric::new(Statistic::Throughput, Scope::All), Sides::new(1.0, 1.0))
    };
    let outcome = |estimate: Estimate, limit, errors| {
        let rule = RuleEvidence { limit, section_ratios: [0.1, 10.0] };
        judge_rule(&estimate, &work_with_errors(&[errors]), rule).outcome
    };
    let p50 = |interval| latency(0.5, 1.1, Some(interval));
    assert_eq!(outcome(p50([1.051, 1.2]), 1.05, 5_000), Worse);
    assert_eq!(outcome(p50([1.04, 1.2]), 1.05, 0), Undecided);
    assert_eq!(outcome(p50([0.9, 1.05]), 1.05, 0), Equivalent);
    assert_eq!(outcome(p50([0.9, 1.05]), 1.05, 20), MORE_ERRORS);
    assert_eq!(outcome(rate(Some([0.8, 0.89])), 0.9, 0), Worse);
    assert_eq!(outcome(rate(Some([0.85, 0.95])), 0.9, 0), Undecided);
    assert_eq!(outcome(rate(Some([0.9, 1.1])), 0.9, 20), Equivalent);
}

#[test]
fn only_a_surely_large_change_needs_no_correction_among_experiments() {
    let basis = Basis::Pairs {
        is_different: true,
        is_equivalent: false,
        ci90: None,
        p_among_experiments: 0.06,
    };
    for (interval, outcome) in [([1.1, 1.5], Undecided), ([1.25, 1.35], Worse)] {
        let estimate = Estimate { basis, ..latency(0.5, 1.3, Some(interval)) };
        assert_eq!(judge_metric(&estimate, &Default::default(), Policy::Gate).outcome, outcome);
    }
}
