//! Checks the claims and metrics of comparisons, and properties that every comparison must have.

use std::rc::Rc;

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::ResponseClass;
use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::judgement::{JudgedMetric, Outcome, Scope, Statistic};
use fwit_analysis::run::compare::run_letter;
use fwit_analysis::run::intervals::{ComparisonIntervalsJob, PerSecondLatencies};
use fwit_analysis::run::select::ComparedPart;
use fwit_analysis::run::single_runs_json::single_runs_json;
use fwit_analysis::run::view::{Measure, Percentile, RunView, ThresholdResult};
use fwit_view_model::answer::Answer;
use fwit_view_model::comparison::input::{HeadlineInput, ShownFigures};
use fwit_view_model::findings::Results;
use serde_json::Value;

use super::reference::Request;
use super::*;

pub struct Compared {
    /// Those of the JSON.
    metrics: Vec<Value>,
    /// The judged metrics of the second run.
    pub judged: Vec<JudgedMetric>,
    pub findings: Vec<JudgedMetric>,
    pub headline: String,
}

pub fn extract(file: &RunFile, filter: &Filter) -> (RunFile, RunView) {
    ComparedPart::new([file].into_iter(), selection_of(filter), Default::default())
        .extract_from(file)
}

pub fn compare(parts: &[&(RunFile, RunView)]) -> Compared {
    let runs = Vec::from_iter(parts.iter().map(|(_, view)| view));
    let mut job = ComparisonIntervalsJob::new(
        parts
            .iter()
            .map(|(file, _)| Rc::new(PerSecondLatencies::from_run(file, Measure::Cluster)))
            .collect(),
        Measure::Cluster,
    );
    while job.process_next_run() {}
    let intervals = job.into_results();
    let json = serde_json::to_value(single_runs_json(&runs, &intervals, None)).unwrap();
    let names = Vec::from_iter((0..runs.len()).map(run_letter));
    let grouping = Grouping::of_single_runs(names);
    let table =
        Comparison::new(&grouping, &runs, Measure::Cluster, Percentile::P50, Some(&intervals));
    let (headline, findings) = headline_of(&table, &runs);
    Compared {
        judged: table.cells[0][1].judgement.all().cloned().collect(),
        findings,
        headline,
        metrics: json["metrics"].as_array().unwrap().clone(),
    }
}

pub fn headline_of(table: &Comparison, runs: &[&RunView]) -> (String, Vec<JudgedMetric>) {
    let names = &Vec::from_iter((0..runs.len()).map(run_letter));
    let input = HeadlineInput { table, runs, whole_runs: runs, names, measure: Measure::Cluster };
    let answer = Answer::new(Results::Comparison(input, ShownFigures::UNFILTERED));
    (answer.headline.text, answer.focus.figures)
}

/// The values, changes and certainty marks of all latencies, rates and errors.
fn table_texts(metrics: &[Value]) -> Vec<String> {
    let describe = |metric: &Value| {
        let values = [0, 1].map(|run| metric["values"][run].as_f64().map(|it| format!("{it:.2e}")));
        let [op, id, beyond, reliable] = ["op", "id", "beyond", "reliable"].map(|it| &metric[it]);
        let [words, tendency] = ["words", "tendency"].map(|it| &metric["changes"][1][it]);
        format!("{op} {id} {values:?} {beyond} {reliable} {words} {tendency}")
    };
    let shown = metrics.iter().filter(|it| it["id"] != "concurrency" && it["id"] != "waiting");
    shown.map(describe).collect()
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
    let sent = compare(&[&a, &b]);
    let received = compare(&[&linked_a, &linked_b]);
    let verdicts =
        |compared: &Compared| {
            Vec::from_iter(compared.judged.iter().map(|judged| {
                (judged.estimate.values, judged.estimate.is_approximate, judged.verdict)
            }))
        };
    assert_eq!(received.headline, sent.headline, "{filter:?}");
    assert_eq!(verdicts(&received), verdicts(&sent), "{filter:?}");
    table_texts(&received.metrics)
        .iter()
        .zip(&table_texts(&sent.metrics))
        .for_each(|(received, sent)| assert_eq!(received, sent, "{filter:?}"));
    for judged in sent.judged.iter().filter(|judged| judged.estimate.flaw.is_none()) {
        (0..2).for_each(|run| check_value(judged, run, &logs[run], filter));
    }

    let swapped = compare(&[&b, &a]).metrics;
    let ratio_in = |metric: &Value| metric["changes"][1]["ratio"].as_f64();
    for metric in &sent.metrics {
        let is_same = |other: &&Value| other["op"] == metric["op"] && other["id"] == metric["id"];
        let other = swapped.iter().find(is_same).unwrap();
        if let Some(ratio) = ratio_in(metric).filter(|ratio| *ratio > 0.0) {
            assert_near(ratio_in(other), Some(1.0 / ratio), 1e-9, "the swapped ratio");
        }
        if metric["id"] == "p90" {
            assert_near(
                metric["values"][1].as_f64(),
                logs[1].count(&with_operation(filter, metric["op"].as_str())).percentile_us(90),
                precision_of(filter),
                "a compared p90",
            );
        }
    }

    let same = compare(&[&a, &a, &a]);
    let mut changes = same.metrics.iter().flat_map(|metric| metric["changes"].as_array().unwrap());
    assert!(changes.all(|change| change.is_null() || change["tendency"] == "same"));
    let is_claim = |judged: &JudgedMetric| {
        matches!(judged.verdict.outcome(), Outcome::Better | Outcome::Worse)
    };
    assert!(!same.findings.iter().any(is_claim), "{}", same.headline);
}

/// A metric's value in a log.
pub fn recount(
    metric: &fwit_analysis::judgement::Metric,
    log: &Log,
    filter: &Filter,
) -> Option<f64> {
    let counted = log.count(&match &metric.scope {
        Scope::Kind(kind) => {
            Filter { is_write: Some(*kind == OperationKind::Write), ..filter.clone() }
        }
        _ => with_operation(filter, metric.operation()),
    });
    match metric.statistic {
        Statistic::Percentile(p) => counted.percentile_us((100.0 * p).round() as _),
        Statistic::Throughput => Some(counted.rate).filter(|rate| *rate > 0.0),
        Statistic::Share(ResponseClass::Errors) => Some(counted.share(counted.errors())),
        Statistic::Share(ResponseClass::NotFound) => {
            Some(counted.share(counted.with_status(&[404])))
        }
        Statistic::Share(ResponseClass::Conflicts) => {
            Some(counted.share(counted.with_status(&[409])))
        }
        other => panic!("{other:?} is not for files with percentiles"),
    }
}

fn check_value(
    JudgedMetric { estimate, .. }: &JudgedMetric,
    run: usize,
    log: &Log,
    filter: &Filter,
) {
    let expected = recount(&estimate.metric, log, filter);
    assert_near(
        estimate.values.into_iter().nth(run),
        expected,
        precision_of(filter),
        &format!("{estimate:?}, {filter:?}"),
    );
}

/// Turns the slowest successes into failures that take no time.
pub fn check_fast_failures(
    file: &RunFile,
    log: &Log,
    convert: fn(&Log) -> RunFile,
    random: &mut Random,
) {
    let mut broken = log.clone();
    let all = Filter::default();
    let successes =
        Vec::from_iter(log.requests.iter().filter(|request| request.is_success()).copied());
    let limit_us =
        reference::percentile_us(&successes, random.pick(&[1, 50, 90, 99])).unwrap_or_default();
    for request in broken
        .requests
        .iter_mut()
        .filter(|request| request.is_success() && 1e3 * request.latency_ms as f64 >= limit_us)
    {
        request.status = 503;
        request.latency_ms = 1;
    }
    let original = extract(file, &all);
    let broken = extract(&convert(&broken), &all);
    let Compared { metrics, headline, .. } = compare(&[&original, &broken, &original]);
    let winners = headline.split_once(" best").map_or("", |(winners, _)| winners);
    assert!(!winners.contains('B'), "{headline}");
    for metric in &metrics {
        assert_ne!(metric["changes"][1]["tendency"], "better", "{metric}");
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
    let healthy = run(&[(0, 8, 200)]);
    let mut faster = run(&[(0, 4, 200)]);
    faster.0.thresholds.push(ThresholdResult {
        text: "p95 < 1ms".into(),
        value: None,
        value_text: "4.00 ms".into(),
        pass: Some(false),
        stopped: false,
    });
    faster.1 = fwit_analysis::run::summary::build_run_view(&faster.0);
    for (runs, expected) in [
        (&[&healthy, &run(&[(0, 1, 404)])][..], "B: “not found” rose from 0 % to 100 %."),
        (
            &[&run(&[(0, 5, 200), (2, 60, 200), (2, 60, 200)]), &healthy],
            "B: “GET /a” 60 % slower (unconfirmed).",
        ),
        (
            &[&healthy, &run(&[(0, 4, 200)]), &run(&[(0, 1, 503), (0, 1, 200), (0, 1, 200)])],
            "B is best: p50 2.0× faster (unconfirmed).",
        ),
        (
            &[&run(&[(0, 8, 200), (0, 8, 200), (0, 1, 503)]), &run(&[(0, 40, 200)])],
            "B: errors fell from 33.3 % to 0 %, but p50 5.0× slower",
        ),
        (
            &[
                &run(&[(0, 8, 200), (0, 8, 200), (0, 1, 503)]),
                &run(&[(0, 4, 200), (0, 4, 200), (0, 800, 0)]),
            ],
            "B: p99 >100× slower, but p50 2.0× faster",
        ),
        (&[&healthy, &faster], "Failed: the check “p95 < 1ms” (B: 4.00 ms)."),
        (
            &[&run(&[(2, 8, 200), (2, 8, 409)]), &run(&[(2, 4, 200), (2, 4, 409), (2, 4, 409)])],
            "B is 2.0× faster",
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
    let Compared { metrics, headline, .. } = compare(&[&run(49, [10, 200]), &run(51, [11, 220])]);
    assert_eq!(headline, "Not comparable: the mix of operations differs.");
    let mut latencies = metrics.iter().filter(|metric| metric["unit"] == "micros");
    assert!(latencies.all(|metric| metric["changes"][1]["tendency"] != "better"));
}
