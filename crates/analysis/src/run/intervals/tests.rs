//! Tests of the confidence intervals for separate runs, and of the findings about them.

use std::rc::Rc;

use fwit_stats::random::RandomStream;
use fwit_stats::sparse::SparseHistogram;

use super::*;
use crate::run::compare::{ControlRun, build_run_comparison};
use crate::run::sample::sample_run_view;
use crate::run::view::Measure;

/// A run of `n` seconds with `rate` requests per second, whose latencies are lognormal with this
/// median.
fn lognormal_seconds(seed: u64, n: usize, median: f64, rate: u32) -> PerSecondLatencies {
    let mut s = RandomStream::new(seed, "contrast", 0);
    let cells = (0..n)
        .map(|_| {
            let mut cell = SparseHistogram::default();
            let k = rate + s.uniform_below(rate / 5 + 1);
            (0..k).for_each(|_| cell.record(s.lognormal(median, 0.4) as u64));
            cell
        })
        .collect();
    PerSecondLatencies::from_histograms("get", cells)
}

fn compute_intervals(runs: Vec<PerSecondLatencies>) -> ComparisonIntervals {
    let mut job =
        ComparisonIntervalsJob::new(runs.into_iter().map(Rc::new).collect(), Measure::Cluster);
    let mut last = 0.0;
    while job.process_next_run() {
        assert!(job.progress() >= last && job.progress() <= 1.0);
        last = job.progress();
    }
    job.into_results()
}

#[test]
fn detects_a_shift_at_every_percentile_but_not_in_a_repeat_run() {
    let runs = vec![
        lognormal_seconds(1, 120, 4_000.0, 40),
        lognormal_seconds(2, 120, 3_000.0, 40),
        lognormal_seconds(3, 120, 4_000.0, 40),
    ];
    let c = compute_intervals(runs.clone());
    assert_eq!((c.scopes.len(), c.seconds.clone(), c.problems.len()), (2, vec![120; 3], 0));
    let all = c.for_operation(None).unwrap();
    assert!(all.ratios[0].is_none());
    let b = all.ratios[1].as_ref().unwrap();
    for (p, at) in INTERVAL_QUANTILES.iter().zip(&b.at).take(10) {
        let s = at.unwrap();
        assert!((s.value - 0.75).abs() < 0.05 && s.high < 0.9 && s.low <= s.value, "p{p}: {s:?}");
    }
    let rate = b.rate.unwrap();
    assert!(rate.low < 1.0 && rate.high > 1.0);
    let same = all.ratios[2].as_ref().unwrap().at[4].unwrap();
    assert!(same.low < 1.0 && same.high > 1.0, "{same:?}");
    // With about 440 samples in a section, fewer than three are above the p99.9.
    let short = compute_intervals(vec![
        lognormal_seconds(1, 60, 4_000.0, 40),
        lognormal_seconds(2, 60, 4_000.0, 40),
    ]);
    let short = &short.scopes[0];
    assert!(
        short.runs[0].as_ref().unwrap().at[11].is_none()
            && short.ratios[1].as_ref().unwrap().at[11].is_none()
    );
    assert_eq!(compute_intervals(runs), c, "the same runs give the same intervals");
}

#[test]
fn short_run_gets_advice_and_other_runs_get_intervals() {
    let c = compute_intervals(vec![
        lognormal_seconds(1, 60, 2e3, 30),
        lognormal_seconds(2, 20, 2e3, 30),
        lognormal_seconds(3, 60, 2e3, 30),
    ]);
    assert_eq!(c.problems.len(), 1);
    let problem = &c.problems[0];
    assert!(problem.starts_with("B has no confidence intervals: it measured 20 s"), "{problem}");
    assert!(
        problem.contains("60 s are needed. A longer run has confidence intervals"),
        "{problem}"
    );
    assert!(c.scopes[0].ratios[1].is_none() && c.scopes[0].ratios[2].is_some());
    assert!(
        compute_intervals(vec![PerSecondLatencies::default(), PerSecondLatencies::default()])
            .scopes[0]
            .runs[0]
            .is_none()
    );
}

#[test]
fn autocorrelated_seconds_get_a_message_instead_of_an_interval() {
    // The latency doubles from the beginning to the end.
    let mut s = RandomStream::new(5, "drift", 0);
    let cells = (0..60).map(|t| {
        let mut cell = SparseHistogram::default();
        let median = 4_000.0 * (1.0 + f64::from(t) / 60.0);
        (0..200).for_each(|_| cell.record(s.lognormal(median, 0.2) as u64));
        cell
    });
    let drifting = PerSecondLatencies::from_histograms("get", cells.collect());
    let c = compute_intervals(vec![lognormal_seconds(1, 60, 4e3, 200), drifting]);
    let [steady, drifting] = [0, 1].map(|i| c.scopes[0].runs[i].as_ref().unwrap());
    assert!(steady.rate.is_some() && steady.at[4].is_some());
    assert!(drifting.at.iter().all(Option::is_none));
    assert!(c.scopes[0].ratios[1].as_ref().unwrap().at[4].is_none());
    let problem = &c.problems[0];
    assert!(
        problem.starts_with("B has no confidence intervals for latencies: it drifted"),
        "{problem}"
    );
    assert!(problem.contains("a section of 10 s") && problem.contains("experiment"), "{problem}");
}

#[test]
fn adds_intervals_and_findings_to_a_comparison() {
    let a = sample_run_view("a", 1.0);
    let mut b = sample_run_view("b", 0.75);
    let mut again = sample_run_view("again", 1.01);
    b.file.plan.load.clients += 100;
    again.file.name = "the same again".into();
    let views = [&a, &b];
    let mut comparison = build_run_comparison(&views, &[], Measure::Cluster);
    assert_eq!(comparison.control, None, "B has another setting");
    let c = compute_intervals(vec![
        lognormal_seconds(1, 60, 4e3, 90),
        lognormal_seconds(2, 60, 3e3, 90),
        lognormal_seconds(3, 60, 4.04e3, 90),
    ]);
    let control = ControlRun { run: None, id: "again".into(), name: again.file.name };
    add_intervals_to_comparison(&mut comparison, &c, Some(control));
    let p50 = comparison.metrics.iter().find(|m| m.op.is_none() && m.name == "p50").unwrap();
    let change = p50.changes[1].as_ref().unwrap();
    let [low, high] = change.interval.unwrap();
    assert!(low < 0.75 && 0.75 < high && high < 0.85, "{change:?}");
    assert!((change.control.unwrap() - 1.01).abs() < 0.03);
    assert_eq!(change.judged.verdict.certainty(), crate::judgement::Certainty::BeyondNoise);
    let control = &comparison.control_findings[0];
    assert!(
        control.starts_with("“the same again” has the settings of “A”, and differs by throughput"),
        "{control}"
    );
    assert!(comparison.shift[0].is_empty() && comparison.shift[1].len() >= 11);
    // There are no wait times by second, so their percentiles get no interval.
    let mut wait = build_run_comparison(&views, &[], Measure::Wait);
    add_intervals_to_comparison(&mut wait, &c, None);
    let p50 = wait.metrics.iter().find(|m| m.op.is_none() && m.name == "p50").unwrap();
    assert!(p50.changes[1].as_ref().is_none_or(|c| c.interval.is_none()));
}

#[test]
fn compared_run_with_first_runs_settings_is_the_control() {
    let a = sample_run_view("a", 1.0);
    let mut b = sample_run_view("b", 0.75);
    let again = sample_run_view("again", 1.0);
    b.file.plan.load.clients += 100;
    let c = build_run_comparison(&[&a, &b, &again], &[], Measure::Cluster);
    assert_eq!(c.control.map(|c| (c.run, c.id)), Some((Some(2), "again".into())));
}
