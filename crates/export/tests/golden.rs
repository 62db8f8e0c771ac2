//! Compares the small exports of a fixed run with readable golden files, omitting compressed data.
//! `UPDATE_GOLDEN=1` rewrites the files.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

use std::path::PathBuf;

use fwit_analysis::run::summary;
use fwit_export::{ExportFormat, ExportSelection, export_run};
use fwit_quantities::sample::Measure;
use fwit_run_file::histogram_codec;

use crate::simulated;

fn assert_matches_golden(name: &str, text: &str) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name);
    // The version of fwit may change without changing the exports.
    let text = text.replace(concat!("fwit ", env!("CARGO_PKG_VERSION")), "fwit VERSION");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, &text).unwrap();
    }
    let golden = std::fs::read_to_string(&path).unwrap_or_default();
    for (i, (actual, expected)) in text.lines().zip(golden.lines()).enumerate() {
        assert_eq!(actual, expected, "{name}, line {}", i + 1);
    }
    assert_eq!(text, golden, "{name}: UPDATE_GOLDEN=1 writes it anew");
}

#[test]
fn text_exports_match_golden_files() {
    let file = simulated::small_run_file();
    let view = summary::build_run_view(&file);
    let exported = |format, selection: &ExportSelection| {
        export_run(format, &file, &view, selection).unwrap().text
    };
    let all = ExportSelection::default();
    assert_matches_golden("run.md", &exported(ExportFormat::Markdown, &all));
    assert_matches_golden("summary.csv", &exported(ExportFormat::SummaryCsv, &all));
    assert_matches_golden("seconds.csv", &exported(ExportFormat::SecondsCsv, &all));
    assert_matches_golden("run.openmetrics.txt", &exported(ExportFormat::OpenMetrics, &all));
    assert_matches_golden("all.hgrm", &exported(ExportFormat::HdrPercentiles, &all));
    let get = ExportSelection { op: Some("get".into()), measure: Measure::Response };
    assert_matches_golden("get.hgrm", &exported(ExportFormat::HdrPercentiles, &get));
}

#[test]
fn hlog_export_matches_golden_file() {
    let file = simulated::small_run_file();
    let view = summary::build_run_view(&file);
    let log =
        export_run(ExportFormat::HdrLog, &file, &view, &ExportSelection::default()).unwrap().text;
    let line = |line: &str| match line.rsplit_once(",HIST") {
        Some((head, packed)) => {
            let h = histogram_codec::decode_histogram(&format!("HIST{packed}")).unwrap();
            format!("{head},({} values up to {})\n", h.len(), h.max())
        }
        None => format!("{line}\n"),
    };
    assert_matches_golden("run.hlog", &log.lines().map(line).collect::<String>());
}

#[test]
fn exports_have_file_name_and_mime_type_but_no_api_key() {
    let file = simulated::small_run_file();
    let view = summary::build_run_view(&file);
    for format in ExportFormat::ALL {
        let document = export_run(format, &file, &view, &ExportSelection::default()).unwrap();
        assert!(document.name.starts_with("50-clients-sticky-fixed."), "{}", document.name);
        assert_eq!(document.mime, format.mime_type());
        assert!(!document.text.contains(simulated::API_KEY), "{format:?} holds the API key");
    }
}
