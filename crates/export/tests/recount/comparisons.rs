//! Checks the claims and metrics of comparisons, and properties that every comparison must have.

use std::rc::Rc;

use fwit_analysis::run::compare::{ChangeAssessment, RunComparison, build_run_comparison};
use fwit_analysis::run::intervals::{
    ComparisonIntervalsJob, PerSecondLatencies, add_intervals_to_comparison,
};
use fwit_analysis::run::like_for_like::ResponseClass;
use fwit_analysis::run::select::ComparedPart;
use fwit_analysis::run::view::{Measure, Percentile, RunView, ThresholdResult};
use fwit_view_model::comparison::change::ChangeDescription;
use fwit_view_model::comparison::claims::{Claim, ClaimedMetric, LatencyScope, comparison_claims};
use fwit_view_model::comparison::headline::comparison_headline;
use fwit_view_model::run::table_cells::format_compared_metric;

use super::reference::Request;
use super::*;

struct Compared {
    comparison: RunComparison,
    claims: Vec<Claim>,
    headline: String,
}

pub fn extract(file: &RunFile, filter: &Filter) -> (RunFile, RunView) {
    ComparedPart::new([file].into_iter(), selection_of(filter), Default::default())
        .extract_from(file)
}

fn compare(parts: &[&(RunFile, RunView)]) -> Compared {
    let runs = Vec::from_iter(parts.iter().map(|(_, view)| view));
    let mut comparison = build_run_comparison(&runs, &[], Measure::Cluster);
    let mut job = ComparisonIntervalsJob::new(
        parts
            .iter()
            .map(|(file, _)| Rc::new(PerSecondLatencies::from_run(file, Measure::Cluster)))
            .collect(),
        Measure::Cluster,
    );
    while job.process_next_run() {}
    add_intervals_to_comparison(&mut comparison, &job.into_results(), None);
    Compared {
        claims: comparison_claims(&comparison, &runs, &runs, Percentile::P50),
        headline: comparison_headline(
            &comparison,
            &runs,
            &runs,
            &RunSelection::default(),
            Percentile::P50,
        ),
        comparison,
    }
}

/// The values, changes and certainty marks of all latencies, rates and errors.
fn table_texts(comparison: &RunComparison) -> Vec<String> {
    comparison
        .metrics
        .iter()
        .filter(|metric| !["concurrency", "waiting"].contains(&metric.id.as_str()))
        .map(|metric| {
            let change = metric.changes[1]
                .as_ref()
                .map(|change| ChangeDescription::new(metric, change).text);
            format!(
                "{:?} {} {:?} {change:?}",
                metric.op,
                metric.id,
                [0, 1].map(|run| format_compared_metric(metric, run))
            )
        })
        .collect()
}

pub fn with_operation(filter: &Filter, name: Option<&str>) -> Filter {
    Filter {
        op: OPERATIONS.iter().position(|op| Some(*op) == name).or(filter.op),
        ..filter.clone()
    }
}

pub fn check(files: &[RunFile; 2], links: &[RunFile; 2], logs: &[Log; 2], filter: &Filter) {
    let [a, b, linked_a, linked_b] = [&files[0], &files[1], &links[0], &links[1]].map(|file| {
        let mut part = extract(file, filter);
        // As in the page, single nodes have no confidence intervals.
        part.0.series.seconds.retain(|_| filter.node.is_none());
        part
    });
    let (sent, received) = (compare(&[&a, &b]), compare(&[&linked_a, &linked_b]));
    assert_eq!(received.claims, sent.claims, "{filter:?}");
    table_texts(&received.comparison)
        .iter()
        .zip(&table_texts(&sent.comparison))
        .for_each(|(received, sent)| assert_eq!(received, sent, "{filter:?}"));
    for claim in &sent.claims {
        (0..2).for_each(|run| check_claim(claim, run, &logs[run], filter));
    }

    let swapped = compare(&[&b, &a]).comparison;
    for metric in &sent.comparison.metrics {
        let other = swapped
            .metrics
            .iter()
            .find(|other| (&other.op, &other.id) == (&metric.op, &metric.id))
            .unwrap();
        if let Some(ratio) =
            metric.changes[1].as_ref().and_then(|change| change.ratio).filter(|ratio| *ratio > 0.0)
        {
            assert_near(
                other.changes[1].as_ref().unwrap().ratio,
                Some(1.0 / ratio),
                1e-9,
                "the swapped ratio",
            );
        }
        if metric.id == "p90" {
            assert_near(
                metric.values[1],
                logs[1].count(&with_operation(filter, metric.op.as_deref())).percentile_us(90),
                precision_of(filter),
                "a compared p90",
            );
        }
    }

    let same = compare(&[&a, &a, &a]);
    assert!(
        same.comparison
            .metrics
            .iter()
            .flat_map(|metric| metric.changes.iter().flatten())
            .all(|change| change.assessment == ChangeAssessment::Same)
    );
    assert!(
        !same.claims.iter().any(|claim| matches!(
            claim,
            Claim::Best { .. } | Claim::Outcomes { .. } | Claim::DifferentMix
        )),
        "{}",
        same.headline
    );
}

fn check_claim(claim: &Claim, run: usize, log: &Log, filter: &Filter) {
    let median = |filter: &Filter| log.count(filter).percentile_us(50);
    let (shown, expected) = match claim {
        Claim::Change { metric, values, .. } => (
            values[run],
            match metric {
                ClaimedMetric::Latency(LatencyScope::All) => median(filter),
                ClaimedMetric::Latency(LatencyScope::Kind(kind)) => {
                    median(&Filter { is_write: Some(*kind == "writes"), ..filter.clone() })
                }
                ClaimedMetric::Latency(LatencyScope::Operation(op)) => {
                    median(&with_operation(filter, Some(op)))
                }
                ClaimedMetric::Throughput | ClaimedMetric::ContactedFirst => {
                    Some(log.count(filter).rate)
                }
                ClaimedMetric::Served => {
                    let (all, (from, to)) =
                        (log.count(&Filter { node: None, ..filter.clone() }), log.bounds_ms());
                    Some(
                        all.requests
                            .iter()
                            .filter(|request| {
                                request.is_success() && Some(request.last_node) == filter.node
                            })
                            .count() as f64
                            * 1e3
                            / (to - from) as f64,
                    )
                }
                ClaimedMetric::MeanLatency(_) => {
                    panic!("a mean leaves out the timeouts, and these files have percentiles")
                }
            },
        ),
        Claim::Outcomes { shift, .. } => {
            let counted = log.count(&with_operation(filter, shift.op.as_deref()));
            (
                shift.shares[run],
                Some(counted.share(match shift.class {
                    ResponseClass::Errors => counted.errors(),
                    ResponseClass::NotFound => counted.with_status(&[404]),
                    ResponseClass::Conflicts => counted.with_status(&[409]),
                })),
            )
        }
        _ => return,
    };
    assert_near(Some(shown), expected, precision_of(filter), &format!("{claim:?}, {filter:?}"));
}

/// Turns the slowest successes into failures that take no time.
pub fn check_fast_failures(
    file: &RunFile,
    log: &Log,
    convert: fn(&Log) -> RunFile,
    random: &mut Random,
) {
    let (mut broken, all) = (log.clone(), Filter::default());
    let successes =
        Vec::from_iter(log.requests.iter().filter(|request| request.is_success()).copied());
    let limit_us =
        reference::percentile_us(&successes, random.pick(&[1, 50, 90, 99])).unwrap_or_default();
    for request in broken
        .requests
        .iter_mut()
        .filter(|request| request.is_success() && 1e3 * request.latency_ms as f64 >= limit_us)
    {
        (request.status, request.latency_ms) = (503, 1);
    }
    let (original, broken) = (extract(file, &all), extract(&convert(&broken), &all));
    let Compared { comparison, claims, headline } = compare(&[&original, &broken, &original]);
    assert!(!claims.iter().any(|claim| matches!(claim, Claim::Best { run: 1, .. })), "{headline}");
    for metric in &comparison.metrics {
        assert!(
            metric.changes[1]
                .as_ref()
                .is_none_or(|change| change.assessment != ChangeAssessment::Better),
            "{metric:?}"
        );
    }
}

/// 100 requests per second for 10 s, which repeat these operations, latencies and statuses.
pub fn steady_log(pattern: &[(usize, u64, u16)]) -> Log {
    let requests =
        (0..1000).zip(pattern.iter().cycle()).map(|(index, &(op, latency_ms, status))| Request {
            op,
            first_node: 0,
            last_node: 0,
            start_ms: 10 * index,
            latency_ms,
            status,
        });
    Log { window_ms: Some((0, 10_000)), requests: requests.collect() }
}

#[test]
fn headlines_begin_with_what_makes_runs_unequal() {
    let run = |pattern: &[_]| extract(&formats::record(&steady_log(pattern)), &Filter::default());
    let (healthy, mut faster) = (run(&[(0, 8, 200)]), run(&[(0, 4, 200)]));
    faster.0.thresholds.push(ThresholdResult {
        text: "p95 < 1ms".into(),
        value: None,
        value_text: String::new(),
        pass: Some(false),
        stopped: false,
    });
    faster.1 = fwit_analysis::run::summary::build_run_view(&faster.0);
    for (runs, expected) in [
        (
            &[&healthy, &run(&[(0, 1, 404)])][..],
            "B: “not found” 0 % → 100 %, latency not comparable",
        ),
        (
            &[&run(&[(0, 5, 200), (2, 60, 200), (2, 60, 200)]), &healthy],
            "B: another mix of operations, “GET /a” latency +60 %",
        ),
        (
            &[&healthy, &faster, &run(&[(0, 1, 503), (0, 1, 200)])],
            "“C” had 50.0 % errors. Of the 2 runs with the fewest faults and errors, lowest latency: “B” (−50 %). Throughput: no difference",
        ),
        (
            &[&run(&[(2, 8, 200), (2, 8, 409)]), &run(&[(2, 4, 200), (2, 4, 409), (2, 4, 409)])],
            "B: latency −50 %",
        ),
    ] {
        let headline = compare(runs).headline.replace(char::is_whitespace, " ");
        assert!(headline.starts_with(expected), "{headline}");
    }
}

#[test]
fn timeouts_never_pass_a_latency_threshold() {
    let (_, view) = extract(
        &formats::record(&steady_log(&[(0, 8, 200), (0, 8, 200), (0, 300, 0)])),
        &Filter::default(),
    );
    for (text, expected) in [
        ("cluster.p50 < 500ms", Some(true)),
        ("cluster.p90 < 500ms", None),
        ("cluster.p90 < 100ms", Some(false)),
        ("cluster.mean < 50ms", Some(false)),
    ] {
        let threshold = fwit_plan::plan::threshold::parse_threshold(text, &[]).unwrap();
        assert_eq!(
            fwit_analysis::run::threshold::evaluate_threshold(&threshold, (&view).into()).pass,
            expected,
            "{text}"
        );
    }
}

#[test]
fn a_median_that_crosses_the_gap_between_operations_is_no_improvement() {
    let run = |fast_count, [fast_ms, slow_ms]: [u64; 2]| {
        let pattern = Vec::from_iter(
            (0..100).map(|n| if n < fast_count { (0, fast_ms, 200) } else { (1, slow_ms, 200) }),
        );
        extract(&formats::record(&steady_log(&pattern)), &Filter::default())
    };
    let Compared { comparison, headline, .. } =
        compare(&[&run(49, [10, 200]), &run(51, [11, 220])]);
    assert!(headline.contains("+10") && !headline.contains('−'), "{headline}");
    let latencies = comparison.metrics.iter().filter(|metric| metric.id.starts_with('p'));
    let mut changes = latencies.filter_map(|metric| metric.changes[1].as_ref());
    assert!(changes.all(|change| change.assessment != ChangeAssessment::Better));
}
