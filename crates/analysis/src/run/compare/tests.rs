//! Tests of the comparison.

use fwit_plan::plan::{preset_plan, serialization};
use fwit_quantities::sample::RequestOutcome;

use super::*;
use crate::run::sample::sample_run_view;
use crate::run::view::Percentile;
use crate::run::view::TimeSourceCounts;

fn find_metric<'a>(c: &'a RunComparison, op: Option<&str>, name: &str) -> &'a MetricAcrossRuns {
    c.metrics.iter().find(|m| m.op.as_deref() == op && m.name == name).unwrap()
}

#[test]
fn reports_changes_relative_to_the_first_run() {
    let a = sample_run_view("a", 1.0);
    let b = sample_run_view("b", 0.5);
    let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
    let throughput = find_metric(&c, None, "throughput");
    let change = throughput.changes[1].as_ref().unwrap();
    assert_eq!((change.difference, change.ratio), (100.0, Some(2.0)));
    assert_eq!(
        (change.assessment, change.description.as_str()),
        (ChangeAssessment::Better, "2.0× higher")
    );
    let p99 = find_metric(&c, Some("get"), "p99").changes[1].as_ref().unwrap();
    assert_eq!(
        (p99.assessment, p99.description.as_str()),
        (ChangeAssessment::Better, "2.0× faster")
    );
    assert_eq!(throughput.changes[0], None);
    let swapped = build_run_comparison(&[&b, &a], &[], Measure::Cluster);
    assert_eq!(
        find_metric(&swapped, None, "p50").changes[1].as_ref().unwrap().assessment,
        ChangeAssessment::Worse
    );
}

#[test]
fn percentile_changes_with_few_samples_are_neutral() {
    let a = sample_run_view("a", 1.0);
    let b = sample_run_view("b", 0.5);
    let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
    // With 2,000 samples, two are above the p99.9, which is too few to show it at all.
    assert_eq!(find_metric(&c, None, "p99.9").values, [None, None]);
    let mut few = sample_run_view("b", 0.5);
    few.total.cluster.count = 400;
    let c = build_run_comparison(&[&a, &few], &[], Measure::Cluster);
    let p99 = find_metric(&c, None, "p99");
    assert_eq!(p99.reliable, [true, false]);
    assert_eq!(p99.changes[1].as_ref().unwrap().assessment, ChangeAssessment::Neutral);
}

#[test]
fn compared_percentiles_match_the_run_table() {
    let a = sample_run_view("a", 1.0);
    let mut b = sample_run_view("b", 1.0);
    b.total.cluster.at_us[Percentile::P50] = 4_400;
    let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
    let p50 = find_metric(&c, None, "p50");
    let table = [&a, &b].map(|run| {
        StatColumn::Percentile(Percentile::P50).table_value(&run.total, Measure::Cluster)
    });
    assert_eq!((&p50.values[..], table), (&table[..], [Some(4_000.0), Some(4_400.0)]));
    assert_eq!(p50.changes[1].as_ref().unwrap().description, "10 % slower");
}

#[test]
fn lists_each_plan_difference_once() {
    let a = sample_run_view("a", 1.0);
    let mut b = sample_run_view("b", 1.0);
    let mut plan = preset_plan("quick").unwrap();
    plan.name = "another".into();
    plan.disable_leader_stickiness = true;
    plan.cluster.nodes.truncate(2);
    b.file.plan = serialization::to_plan_file(&plan);
    let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
    let fields: Vec<_> = c.plan_differences.iter().map(|d| d.field.as_str()).collect();
    assert_eq!(
        fields,
        ["cluster.nodes.2.name", "cluster.nodes.2.url", "disable_leader_stickiness"]
    );
    assert_eq!(c.plan_differences[2].values, ["false", "true"]);
    assert_eq!(c.plan_differences[0].values[1], "–");
}

#[test]
fn simulated_runs_have_no_clock_and_no_browser() {
    let simulated = |id| {
        let mut run = sample_run_view(id, 1.0);
        run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
        run
    };
    let only = build_run_comparison(&[&simulated("a"), &simulated("b")], &[], Measure::Cluster);
    assert_eq!(only.runs[0].time_source, "simulated");
    assert!(only.metrics.iter().all(|m| !m.name.contains("browser")));
}

#[test]
fn reports_share_changes_in_points_even_from_zero() {
    let a = sample_run_view("a", 1.0);
    let mut b = sample_run_view("b", 1.0);
    b.total.outcomes[RequestOutcome::Timeout.index()] = 20;
    let c = build_run_comparison(&[&a, &b], &[], Measure::Response);
    let errors = find_metric(&c, None, "errors").changes[1].clone().unwrap();
    assert_eq!(
        (errors.ratio, errors.assessment, errors.description.as_str()),
        (None, ChangeAssessment::Worse, "+0.99 points")
    );
    assert_eq!(
        find_metric(&c, Some("get"), "errors").changes[1].as_ref().unwrap().description,
        "the same"
    );
}

#[test]
fn run_letters_continue_after_z() {
    assert_eq!([run_letter(0), run_letter(25), run_letter(26)], ["A", "Z", "A2"]);
}

#[test]
fn run_with_more_errors_is_not_reported_as_better() {
    let a = sample_run_view("a", 1.0);
    let mut b = sample_run_view("b", 0.5);
    b.total.outcomes[RequestOutcome::Timeout.index()] = 40;
    let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
    for name in ["throughput", "p50", "p99"] {
        let change = find_metric(&c, None, name).changes[1].as_ref().unwrap();
        assert_eq!(change.assessment, ChangeAssessment::Neutral, "{name}");
        assert!(
            change.description.ends_with(", but the share of errors differs"),
            "{}",
            change.description
        );
    }
    let errors = find_metric(&c, None, "errors").changes[1].as_ref().unwrap();
    assert_eq!(errors.assessment, ChangeAssessment::Worse);
    let back = build_run_comparison(&[&b, &a], &[], Measure::Cluster);
    assert_eq!(
        find_metric(&back, None, "p50").changes[1].as_ref().unwrap().assessment,
        ChangeAssessment::Worse,
        "fewer errors excuse no slowdown"
    );
}

#[test]
fn runs_with_different_clocks_are_compared_by_response_time() {
    let a = sample_run_view("a", 1.0);
    let mut b = sample_run_view("b", 0.5);
    assert_eq!(build_run_comparison(&[&a, &b], &[], Measure::Cluster).measure, Measure::Cluster);
    b.file.time_sources = TimeSourceCounts { wire: 1_900, page_clock: 100 };
    let c = build_run_comparison(&[&a, &b], &[], Measure::Cluster);
    assert_eq!(c.measure, Measure::Response);
}

#[test]
fn imported_runs_have_only_the_metrics_of_their_files() {
    use fwit_run_file::import_source::{
        ImportSource, LatencyDetail, OmissionCorrection, ReportedSummary, to_latency_summary,
    };
    let source = |tool: &str, corrected, unit: &str| ImportSource {
        tool: tool.into(),
        version: None,
        form: "summary".into(),
        file: "a.json".into(),
        unit: unit.into(),
        carries: LatencyDetail::Percentiles,
        corrected,
        latency: format!("what {tool} calls one"),
        warnings: Vec::new(),
        readings: Vec::new(),
    };
    let imported = |id: &str, source: ImportSource| {
        let percentiles = vec![(0.5, 4_000), (0.99, 20_000)];
        let reported = ReportedSummary {
            count: 2_000,
            max_us: Some(90_000),
            percentiles,
            ..ReportedSummary::default()
        };
        let mut run = sample_run_view(id, 1.0);
        run.file.source = Some(source);
        run.total.cluster = to_latency_summary(&reported);
        run.by_op.clear();
        run
    };
    let from_fwit = sample_run_view("own", 1.0);
    let k6 = imported("k6", source("k6", OmissionCorrection::Uncorrected, "ms"));
    let wrk = imported("wrk", source("wrk2", OmissionCorrection::Corrected, "ms"));
    let c = build_run_comparison(&[&k6, &wrk, &from_fwit], &[], Measure::Cluster);
    // A number that a file does not have is missing; one that no file has gets no row.
    assert_eq!(
        find_metric(&c, None, "p99").values,
        [Some(20_000.0), Some(20_000.0), Some(20_000.0)]
    );
    assert_eq!(find_metric(&c, None, "p90").values, [None, None, Some(8_000.0)]);
    assert_eq!(find_metric(&c, None, "mean").values, [None, None, Some(5_000.0)]);
    let c = build_run_comparison(&[&k6, &wrk], &[], Measure::Cluster);
    assert!(c.metrics.iter().all(|m| m.name != "p90" && m.name != "waiting in the browser"));
    assert_eq!(c.plan_differences, []);
}
