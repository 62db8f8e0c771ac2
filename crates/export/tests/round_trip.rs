//! Reads the exports back with fwit's importers and a CSV reader. The result must equal the run.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

use std::collections::BTreeMap;
use std::io::Cursor;

use fwit_analysis::run::summary;
use fwit_analysis::run::view::Percentile;
use fwit_analysis::run::view::RunView;
use fwit_export::{ExportFormat, ExportSelection, export_run};
use fwit_import::{ImportedItem, import_file};
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_run_file::format::RunFile;

use crate::simulated;

fn simulated_run() -> (RunFile, RunView) {
    let file = simulated::sample_run_file(20.0);
    let view = summary::build_run_view(&file);
    (file, view)
}

/// Imports a text that was exported in another tool's format.
fn import_text(text: &str) -> (RunFile, RunView) {
    let mut found = Vec::new();
    import_file("x", Cursor::new(text.as_bytes()), &mut |_| true, &mut |f| found.push(f));
    assert_eq!(found.len(), 1);
    match found.remove(0).item.unwrap() {
        ImportedItem::Run(run) => {
            let view = summary::build_run_view(&run);
            (*run, view)
        }
        other => panic!("{other:?}"),
    }
}

/// A histogram's export has no other requests.
fn percentiles_of_successes(summary: &fwit_run_file::percentiles::LatencySummary) -> [u64; 5] {
    summary.censored.map_or(summary.at_us, |censored| censored.successes_at_us)
}

/// Checks that the relative difference is at most `relative_tolerance`.
fn assert_near(a: f64, b: f64, relative_tolerance: f64) {
    assert!((a - b).abs() <= relative_tolerance * b.abs(), "{a} is not {b}");
}

#[test]
fn hgrm_export_round_trips() {
    let (file, view) = simulated_run();
    let row = |op: &str| view.by_op.iter().find(|r| r.op.as_deref() == Some(op)).unwrap();
    for (op, original) in
        [(None, &view.total), (Some("get"), row("get")), (Some("set"), row("set"))]
    {
        for measure in [Measure::Cluster, Measure::Service, Measure::Response] {
            let selection = ExportSelection { op: op.map(String::from), measure };
            let text =
                export_run(ExportFormat::HdrPercentiles, &file, &view, &selection).unwrap().text;
            let (_, back) = import_text(&text);
            let expected = original.latency(measure);
            let actual = &back.total.cluster;
            assert_eq!(actual.count, expected.count, "{op:?} {measure:?}");
            assert_near(actual.mean_us, expected.mean_us, 0.000_1);
            if !expected.is_max_lower_bound() {
                assert_near(actual.max_us as f64, expected.max_us as f64, 0.001);
            }
            // Percentiles that have a row in the text are exact, to its three decimals of a ms.
            assert_near(
                actual.at_us[Percentile::P50] as f64,
                percentiles_of_successes(expected)[Percentile::P50] as f64,
                0.001,
            );
            assert_near(
                actual.at_us[Percentile::P90] as f64,
                percentiles_of_successes(expected)[Percentile::P90] as f64,
                0.001,
            );
            assert_near(
                actual.at_us[Percentile::P99] as f64,
                percentiles_of_successes(expected)[Percentile::P99] as f64,
                0.01,
            );
        }
    }
}

#[test]
fn hlog_export_round_trips_per_second() {
    let (file, view) = simulated_run();
    let text =
        export_run(ExportFormat::HdrLog, &file, &view, &ExportSelection::default()).unwrap().text;
    let (back, back_view) = import_text(&text);
    let measured = || {
        let seconds = file.series.seconds.iter();
        seconds.filter(|s| (2.0..22.0).contains(&f64::from(s.t_s)))
    };
    let mut by_op: BTreeMap<&str, u64> = BTreeMap::new();
    for (op, cell) in measured().flat_map(|s| &s.ops) {
        *by_op.entry(op).or_default() += u64::from(cell.successes);
    }
    assert!(by_op.len() == 9 && by_op.values().all(|n| *n > 100), "{by_op:?}");
    for (op, n) in by_op {
        assert_eq!(back.totals[op].ok, n, "{op}");
    }
    assert_eq!(back_view.total.successes(), view.total.completed);
    // Each second must have the same successes and histograms per operation as in the run.
    for (expected, actual) in measured().zip(&back.series.seconds) {
        for (op, cell) in expected.ops.iter().filter(|(_, cell)| cell.successes > 0) {
            assert_eq!(actual.ops[op].successes, cell.successes, "{op} in second {}", expected.t_s);
            assert_eq!(actual.ops[op].cluster, cell.cluster, "{op} in second {}", expected.t_s);
        }
    }
    assert_eq!(back.started_at, "2026-11-21T10:00:02.250Z", "the measured window's beginning");
    assert_near(back_view.file.window.measured_s, 20.0, 0.001);
}

#[test]
fn measure_without_series_exports_one_interval_per_operation() {
    let (file, view) = simulated_run();
    let selection = ExportSelection { op: None, measure: Measure::Service };
    let text = export_run(ExportFormat::HdrLog, &file, &view, &selection).unwrap().text;
    assert_eq!(text.lines().filter(|l| l.starts_with("Tag=")).count(), 9);
    let (back, back_view) = import_text(&text);
    for row in &view.by_op {
        assert_eq!(back.totals[row.op.as_deref().unwrap()].ok, row.service.count);
    }
    let expected = view.total.service;
    let actual = back_view.total.cluster;
    assert_eq!((actual.count, actual.at_us), (expected.count, percentiles_of_successes(&expected)));
}

/// The rows of a CSV text, by column.
fn parse_csv_rows(text: &str) -> Vec<BTreeMap<String, String>> {
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    let names = reader.headers().unwrap().clone();
    let row = |record: csv::StringRecord| {
        names.iter().map(String::from).zip(record.iter().map(String::from)).collect()
    };
    reader.records().map(|record| row(record.unwrap())).collect()
}

#[test]
fn seconds_add_up_to_the_run() {
    let (file, view) = simulated_run();
    let text = export_run(ExportFormat::SecondsCsv, &file, &view, &ExportSelection::default())
        .unwrap()
        .text;
    let rows = parse_csv_rows(&text);
    let sum = |scope: &str, column: &str| -> u64 {
        let matching_rows = rows.iter().filter(|r| r["phase"] == "measured" && r["scope"] == scope);
        matching_rows.map(|r| r[column].parse::<u64>().unwrap()).sum()
    };
    for scope in ["run", "operation"] {
        assert_eq!(sum(scope, "answers"), view.total.completed, "{scope}");
    }
    assert_eq!(sum("run", "errors"), sum("operation", "errors"));
    assert!(sum("run", "errors") > 0);
    // The run's percentiles must be those in the page's series.
    for (second, row) in view.seconds.iter().zip(rows.iter().filter(|r| r["scope"] == "run")) {
        let [p50, p99] = second.cluster_us.unwrap();
        assert_eq!(row["cluster_p50_us"], p50.to_string());
        assert_eq!(row["cluster_p99_us"], p99.to_string());
    }
    assert_eq!(rows[0]["time_utc"], "2026-11-21T10:00:00.250Z");
    assert_eq!(rows[0]["phase"], "warm-up");
    assert!(text.ends_with("\r\n"));
}

#[test]
fn summary_csv_matches_run_tables() {
    let (file, view) = simulated_run();
    let text = export_run(ExportFormat::SummaryCsv, &file, &view, &ExportSelection::default())
        .unwrap()
        .text;
    let rows = parse_csv_rows(&text);
    assert_eq!(rows.len(), 4 * (1 + view.by_op.len() + view.by_node.len() + view.by_op_node.len()));
    for row in &view.by_op {
        let op = row.op.as_deref().unwrap();
        let is_wanted = |r: &&BTreeMap<_, _>| {
            r["scope"] == "operation" && r["operation"] == op && r["measure"] == "cluster"
        };
        let exported = rows.iter().find(is_wanted).unwrap();
        assert_eq!(exported["p50_us"], row.cluster.at_us[Percentile::P50].to_string());
        assert_eq!(exported["p99_9_us"], "", "{op}: too few answers for it");
        assert_eq!(exported["uncertain"], "p99");
        assert_eq!(exported["errors"], row.errors().to_string());
        for outcome in RequestOutcome::ALL {
            assert_eq!(exported[outcome.name()], row.outcome_count(outcome).to_string());
        }
    }
}

#[test]
fn openmetrics_totals_match_run() {
    let (file, view) = simulated_run();
    let text = export_run(ExportFormat::OpenMetrics, &file, &view, &ExportSelection::default())
        .unwrap()
        .text;
    let sum = |start: &str, part: &str| -> f64 {
        let lines = text.lines().filter(|l| l.starts_with(start) && l.contains(part));
        lines.map(|l| l.rsplit(' ').nth(1).unwrap().parse::<f64>().unwrap()).sum()
    };
    assert_eq!(sum("fwit_requests_total{", "") as u64, view.total.issued);
    assert_eq!(sum("fwit_latency_seconds_count{", "\"cluster\"") as u64, view.total.cluster.count);
    let inf = sum("fwit_latency_seconds_bucket{", "\"cluster\",le=\"+Inf\"");
    assert_eq!(inf as u64, view.total.cluster.count);
    let cluster = &view.total.cluster;
    let mean_s = sum("fwit_latency_seconds_sum{", "\"cluster\"") / cluster.count as f64;
    assert_near(mean_s * 1e6, cluster.mean_us, 0.001);
    assert!(text.ends_with("# EOF\n"));
    // Each sample must be unique.
    let mut names: Vec<&str> = text
        .lines()
        .filter(|l| !l.starts_with('#'))
        .map(|l| l.rsplitn(3, ' ').nth(2).unwrap())
        .collect();
    let all = names.len();
    names.sort_unstable();
    names.dedup();
    assert_eq!(names.len(), all);
}

#[test]
fn html_report_imports_as_its_run() {
    let (file, view) = simulated_run();
    let text = export_run(ExportFormat::HtmlReport, &file, &view, &ExportSelection::default())
        .unwrap()
        .text;
    assert_eq!(import_text(&text).0, file);
}
