//! Exports runs that are empty, imported, or have hostile names. Each export must be complete or
//! return a reason, and no text in a run may become markup, a formula or an extra line.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

use std::io::Cursor;

use fwit_analysis::run::summary;
use fwit_analysis::run::view::{RunView, available_measures};
use fwit_export::{ExportError, ExportFormat, ExportSelection, export_run};
use fwit_import::{ImportedItem, import_file};
use fwit_quantities::sample::Measure;
use fwit_run_file::format::RunFile;
use fwit_run_file::histogram_codec;
use fwit_run_file::warning::{WarningKind, WarningLevel};
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use proptest::prelude::*;
use serde_json::Value;

use crate::simulated;

/// A text that must be escaped in every format.
const HOSTILE_NAME: &str = "=cmd|' /C calc'!A0\"><script>alert(1)</script><img src=x onerror=y>\n| a | \
                       `b` [c](javascript:d) @all\u{202e}\u{0}\\";

fn with_view(file: RunFile) -> (RunFile, RunView) {
    let view = summary::build_run_view(&file);
    (file, view)
}

/// All exports of a run, for all measures, or why they are not possible.
fn export_in_all_formats(
    file: &RunFile,
    view: &RunView,
) -> Vec<(ExportFormat, Result<String, ExportError>)> {
    let mut out = Vec::new();
    for format in ExportFormat::ALL {
        let measures = if matches!(format, ExportFormat::HdrPercentiles | ExportFormat::HdrLog) {
            available_measures(&[&view.total])
        } else {
            vec![Measure::Cluster]
        };
        for measure in measures {
            let selection = ExportSelection { op: None, measure };
            let result = export_run(format, file, view, &selection).map(|document| document.text);
            if format.unavailable_reason(view).is_some() {
                assert!(matches!(result, Err(ExportError::MissingData(_))), "{format:?}");
            } else if measure == Measure::Cluster {
                assert!(result.is_ok(), "{format:?}: {result:?}");
            }
            out.push((format, result));
        }
    }
    out
}

/// A run in which the names of operation `get`, node `near-1`, the run and the clients are
/// replaced, as well as the nodes' messages.
fn run_with_names_replaced(name: &str) -> (RunFile, RunView) {
    fn replace_names_in_json(value: &mut Value, name: &str) {
        match value {
            Value::String(text) if text == "get" || text == "near-1" => *text = name.into(),
            Value::Array(list) => list.iter_mut().for_each(|v| replace_names_in_json(v, name)),
            Value::Object(map) => {
                let value = map.remove("get");
                map.extend(value.map(|value| (name.to_string(), value)));
                map.values_mut().for_each(|v| replace_names_in_json(v, name));
            }
            _ => {}
        }
    }
    let mut value = serde_json::to_value(simulated::sample_run_file(6.0)).unwrap();
    let plan = value["plan"].take();
    replace_names_in_json(&mut value, name);
    value["plan"] = plan;
    for field in ["name", "id", "started_at", "finished_at"] {
        value[field] = name.into();
    }
    let mut file: RunFile = serde_json::from_value(value).unwrap();
    file.errors.iter_mut().for_each(|e| e.text = name.into());
    file.clients.iter_mut().for_each(|e| e.name = name.into());
    file.environment.insert(name.into(), name.into());
    file.health.add_warning(WarningLevel::Warning, WarningKind::Unknown, name);
    file.timeline.push(fwit_analysis::run::view::TimelineEvent {
        description: name.into(),
        ..serde_json::from_value(
            serde_json::json!({"at_s": 1.0, "until_s": 2.0, "kind": "note", "words": ""}),
        )
        .unwrap()
    });
    with_view(file)
}

#[test]
fn hostile_names_are_escaped_in_every_format() {
    let (file, view) = run_with_names_replaced(HOSTILE_NAME);
    for (format, text) in export_in_all_formats(&file, &view) {
        let Ok(text) = text else { continue };
        match format {
            ExportFormat::HtmlReport => {
                for open in ["<script", "<img", "\"><", "\u{202e}", "\u{0}"] {
                    // The report's own attributes may be followed by its own elements.
                    let from_report = open == "\"><" && !text.contains("A0\"><");
                    assert!(from_report || !text.contains(open), "{open}");
                }
                assert!(text.contains("&lt;script&gt;"));
            }
            ExportFormat::Markdown => {
                assert!(!text.contains("<script") && !text.contains("<img"), "{text}");
                assert!(!text.contains("[c](") && !text.contains("@all"), "{text}");
                for table in text.split("\n\n").filter(|block| block.starts_with('|')) {
                    let mut edges =
                        table.lines().map(|line| line.replace("\\|", "").matches('|').count());
                    let first = edges.next();
                    assert!(edges.all(|count| Some(count) == first), "{table}");
                }
            }
            ExportFormat::SummaryCsv | ExportFormat::SecondsCsv => {
                let mut reader = csv::Reader::from_reader(text.as_bytes());
                let mut seen = false;
                for record in reader.records().map(Result::unwrap) {
                    for cell in &record {
                        assert!(!cell.starts_with(['=', '+', '@', '\t']), "{cell}");
                        seen |= cell.starts_with("'=cmd");
                    }
                }
                assert!(seen, "the name is there, as a text");
            }
            ExportFormat::HdrLog => {
                for line in text.lines().filter(|l| l.starts_with("Tag=")) {
                    let cells: Vec<&str> = line.split(',').collect();
                    assert_eq!(cells.len(), 5, "{line}");
                    assert!(
                        histogram_codec::decode_histogram(cells[4]).is_ok()
                            && !cells[0].contains(' ')
                    );
                }
                let other = text.lines().filter(|l| !l.starts_with("Tag=")).count();
                assert_eq!(other, 5, "no name opens a line");
            }
            ExportFormat::OpenMetrics => {
                for line in text.lines() {
                    let is_known = line.starts_with("fwit_") || line.starts_with("# ");
                    assert!(is_known, "{line}");
                }
            }
            ExportFormat::HdrPercentiles => {}
        }
    }
    let runs = [&view, &view];
    let styles =
        [0, 1].map(|i| RunStyle { name: HOSTILE_NAME.into(), ..RunStyle::default_for_index(i) });
    let document = comparison_document(ComparisonInput {
        tabs: fwit_view_model::document::BuiltTabs::All,
        grouping: None,
        selection: &fwit_analysis::run::select::RunSelection::default(),
        percentile: fwit_analysis::run::view::Percentile::P50,
        measure: Measure::Cluster,
        control: None,
        runs: &runs,
        whole_runs: &runs,
        styles: &styles,
        intervals: None,
    });
    assert!(!fwit_export::render_html_report(&document).contains("<script"));
    let text = fwit_export::render_markdown_summary(&document);
    assert!(!text.contains("<script") && !text.contains("@all"), "{text}");
}

#[test]
fn exports_run_with_huge_name() {
    let huge = "x".repeat(10_000);
    let (file, view) = run_with_names_replaced(&huge);
    for (format, text) in export_in_all_formats(&file, &view) {
        assert!(text.is_ok(), "{format:?}");
    }
    let name = export_run(ExportFormat::SummaryCsv, &file, &view, &ExportSelection::default())
        .unwrap()
        .name;
    assert!(name.len() < 200 && name.ends_with(".summary.csv"), "{name}");
}

#[test]
fn empty_run_fails_only_formats_that_need_data() {
    let mut file = simulated::small_run_file();
    file.counts.clear();
    file.latency.clear();
    file.censored.clear();
    file.parts.clear();
    file.totals.clear();
    file.warmup_totals.clear();
    file.series.seconds.clear();
    file.clients.clear();
    file.errors.clear();
    file.nodes.clear();
    file.operations.clear();
    file.environment.clear();
    file.window.measured_s = 0.0;
    file.name = String::new();
    file.started_at = String::new();
    let (file, view) = with_view(file);
    for (format, text) in export_in_all_formats(&file, &view) {
        let none = matches!(
            format,
            ExportFormat::SecondsCsv | ExportFormat::HdrPercentiles | ExportFormat::HdrLog
        );
        assert_eq!(text.is_err(), none, "{format:?}");
    }
}

#[test]
fn hlog_without_series_has_one_interval_per_operation() {
    let mut file = simulated::small_run_file();
    file.series.seconds.clear();
    let (file, view) = with_view(file);
    let reason = ExportFormat::SecondsCsv.unavailable_reason(&view).unwrap();
    assert!(reason.ends_with('.'), "{reason}");
    let log =
        export_run(ExportFormat::HdrLog, &file, &view, &ExportSelection::default()).unwrap().text;
    assert_eq!(log.lines().filter(|l| l.starts_with("Tag=")).count(), 2);
    assert!(log.contains("whole measured window"));
    export_in_all_formats(&file, &view);
}

#[test]
fn error_names_missing_operation_and_measure() {
    let (file, view) = with_view(simulated::small_run_file());
    let selection = ExportSelection { op: Some("fly".into()), measure: Measure::Wait };
    let error = export_run(ExportFormat::HdrPercentiles, &file, &view, &selection).unwrap_err();
    assert_eq!(error.to_string(), "The run has no wait times of “fly”.");
}

/// A run from a fixture of the importers.
fn import_fixture(path: &str) -> (RunFile, RunView) {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../import/tests/fixtures/");
    let bytes = std::fs::read(format!("{folder}{path}")).unwrap();
    let mut found = Vec::new();
    import_file(path, Cursor::new(bytes), &mut |_| true, &mut |f| found.push(f));
    match found.remove(0).item.unwrap() {
        ImportedItem::Run(run) => with_view(*run),
        other => panic!("{other:?}"),
    }
}

#[test]
fn imported_runs_export_in_supported_formats() {
    for (path, distribution, seconds) in [
        ("k6/legacy.json", false, false),
        ("k6/points.json", true, true),
        ("wrk/latency.txt", false, false),
        ("oha/get.json", false, false),
        ("oha/get.csv", true, true),
        ("jmeter/mix.csv.jtl", true, true),
    ] {
        let (file, view) = import_fixture(path);
        let tool = &view.file.source.as_ref().unwrap().tool;
        for (format, text) in export_in_all_formats(&file, &view) {
            if let Err(ExportError::MissingData(reason)) = &text {
                // Files of other tools have only one latency, that of the cluster.
                assert!(
                    reason.contains(tool) || reason.starts_with("The run has no "),
                    "{path}: {reason}"
                );
            }
            if let (ExportFormat::HtmlReport | ExportFormat::Markdown, Ok(text)) = (format, &text) {
                assert!(text.contains(tool), "{path} {format:?}");
                assert!(!text.contains("Healthy."), "{path}: it has no verdict");
            }
        }
        assert_eq!(
            ExportFormat::HdrPercentiles.unavailable_reason(&view).is_none(),
            distribution,
            "{path}"
        );
        assert_eq!(ExportFormat::SecondsCsv.unavailable_reason(&view).is_none(), seconds, "{path}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    /// No name causes a panic, and the CSV files and logs remain readable.
    #[test]
    fn arbitrary_names_export_without_panic(name in "\\PC{0,30}|[\\x00-\\x7f]{0,30}") {
        let mut file = simulated::small_run_file();
        for entry in file.counts.iter_mut().filter(|c| c.op == "get") {
            entry.op.clone_from(&name);
        }
        for entry in file.latency.iter_mut().filter(|c| c.op == "get") {
            entry.op.clone_from(&name);
        }
        for operation in file.operations.iter_mut().filter(|o| o.name == "get") {
            operation.name.clone_from(&name);
        }
        file.name.clone_from(&name);
        let (file, view) = with_view(file);
        for (format, text) in export_in_all_formats(&file, &view) {
            if let (ExportFormat::SummaryCsv, Ok(text)) = (format, &text) {
                let mut reader = csv::Reader::from_reader(text.as_bytes());
                prop_assert!(reader.records().all(|r| r.is_ok()));
            }
        }
    }
}
