//! Tests importing the files of one run together.

use std::io::{Cursor, Write as _};
use std::path::{Path, PathBuf};

use fwit_import::file_groups::group_files_by_run;
use fwit_import::{ImportEntry, ImportError, ImportedItem, import_file};
use fwit_run_file::format::RunFile;
use fwit_run_file::import_source::UNREAD_DATA;

use crate::common;

const LOCUST_RUN_FILES: [&str; 5] = [
    "run.json",
    "run_exceptions.csv",
    "run_failures.csv",
    "run_stats.csv",
    "run_stats_history.csv",
];

fn fixture_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/together")
}

fn import_fixtures_as_zip(files: &[&str]) -> Vec<ImportEntry> {
    let read = |file: &&str| (file.to_string(), std::fs::read(fixture_dir().join(file)).unwrap());
    import_as_zip(files.iter().map(read).collect())
}

fn import_as_zip(files: Vec<(String, Vec<u8>)>) -> Vec<ImportEntry> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in files {
        zip.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        zip.write_all(&bytes).unwrap();
    }
    let mut found = Vec::new();
    let archive = Cursor::new(zip.finish().unwrap().into_inner());
    import_file("a.zip", archive, &mut |_| true, &mut |file| found.push(file));
    found
}

fn import_as_single_run(files: &[&str]) -> RunFile {
    let mut found = import_fixtures_as_zip(files);
    assert_eq!(found.len(), 1, "{found:?}");
    common::expect_run(found.remove(0))
}

#[test]
fn all_files_of_a_locust_run_are_one_run() {
    let alone = import_as_single_run(&["run.json"]);
    let run = import_as_single_run(&LOCUST_RUN_FILES);
    // Latencies come from the JSON file; users, percentiles and reasons of failures from the
    // others.
    assert_eq!((&run.latency, &run.plan.name), (&alone.latency, &alone.plan.name));
    assert_eq!((run.concurrency.clients, alone.concurrency.clients), (10, 0));
    assert_eq!(run.series.seconds.len(), alone.series.seconds.len());
    assert!(run.series.seconds.iter().any(|s| s.reported_us.is_some() && s.in_flight == 10.0));
    let reasons: Vec<(&str, u64)> = run.errors.iter().map(|e| (e.text.as_str(), e.count)).collect();
    assert!(reasons[0].0.contains("404 Client Error") && reasons[0].1 == 47, "{reasons:?}");
    let failed = |run: &RunFile| run.errors.iter().map(|e| e.count).sum::<u64>();
    assert_eq!((failed(&run), run.totals["GET /nowhere/[id]"].issued), (failed(&alone), 53));
    assert_eq!(run.totals["GET /nowhere/[id]"].counts_by_outcome().iter().sum::<u64>(), 53);
    let warnings = run.source.unwrap().warnings.join("\n");
    assert!(warnings.contains("do not say why 6 of the requests failed"), "{warnings}");
}

#[test]
fn stats_and_history_join_into_run_with_start_time() {
    let run = import_as_single_run(&["run_stats.csv", "run_stats_history.csv"]);
    assert_eq!(run.plan.name, "Locust: run");
    assert!(run.started_at.starts_with("2026-12-22") && run.series.seconds.len() > 3);
    assert_eq!(run.totals["GET /nowhere/[id]"].issued, 47);
    let all = run.reported.iter().find(|reported| reported.op.is_none()).unwrap();
    assert!(all.percentiles.len() > 5, "{all:?}");
}

/// Locust's default history has per-second values only for all requests together.
#[test]
fn short_history_creates_no_per_operation_series() {
    let read = |file: &str| std::fs::read_to_string(fixture_dir().join(file)).unwrap();
    let all = |line: &&str| line.contains("Aggregated") || line.starts_with("Timestamp");
    let history = read("run_stats_history.csv");
    let history: Vec<&str> = history.lines().filter(all).collect();
    let mut found = import_as_zip(vec![
        ("run_stats.csv".into(), read("run_stats.csv").into_bytes()),
        ("run_stats_history.csv".into(), format!("{}\n", history.join("\n")).into_bytes()),
    ]);
    assert_eq!(found.len(), 1, "{found:?}");
    let view = fwit_analysis::run::summary::build_run_view(&common::expect_run(found.remove(0)));
    assert!(view.op_seconds.is_empty() && view.seconds.iter().any(|second| second.successes > 50));
    assert!(view.by_op.iter().any(|row| row.op.as_deref() == Some("GET /nowhere/[id]")));
}

#[test]
fn rejects_failures_alone_and_keeps_other_runs_separate() {
    let found = import_fixtures_as_zip(&["run_failures.csv", "run_exceptions.csv"]);
    for file in &found {
        let Err(ImportError::Unsupported(reason)) = &file.item else { panic!("{file:?}") };
        assert!(reason.contains("_stats.csv"), "{reason}");
    }
    assert_eq!(found.len(), 1);
    let names = ["b.json", "x/a.json", "a_stats.csv", "c.csv", "x/a_failures.csv", "b.json"];
    assert_eq!(group_files_by_run(&names), [vec![0], vec![1, 4], vec![2], vec![3], vec![5]]);
}

#[test]
fn imports_all_archive_entries_with_same_name() {
    let file = std::fs::read(fixture_dir().join("run.json")).unwrap();
    let mut archive = tar::Builder::new(Vec::new());
    for _ in 0..80 {
        let mut header = tar::Header::new_ustar();
        header.set_size(file.len() as u64);
        header.set_cksum();
        archive.append_data(&mut header, "run.json", file.as_slice()).unwrap();
    }
    let archive = Cursor::new(archive.into_inner().unwrap());
    let mut found = 0;
    import_file("a.tar", archive, &mut |_| true, &mut |file| found += u32::from(file.item.is_ok()));
    assert_eq!(found, 80);
}

#[test]
fn damaged_files_of_a_run_are_errors_or_valid_runs() {
    let whole =
        LOCUST_RUN_FILES.map(|file| (file, std::fs::read(fixture_dir().join(file)).unwrap()));
    let mut random = common::Fuzzer::new(1);
    let mut runs = 0;
    for round in 0..common::fuzz_rounds() {
        let damaged = whole.iter().map(|(file, bytes)| (file.to_string(), random.corrupt(bytes)));
        for found in import_as_zip(damaged.collect()) {
            let Ok(ImportedItem::Run(run)) = found.item else { continue };
            let json = fwit_plan::json::to_compact_string(&*run);
            let opened = fwit_analysis::run::read_run_with_view(json.as_bytes());
            assert!(opened.is_ok(), "round {round}: {:?}", opened.err());
            runs += 1;
        }
    }
    assert!(runs > 0);
}

#[test]
fn a_file_with_fewer_requests_is_left_out_of_its_run() {
    let read = |file: &str| std::fs::read_to_string(fixture_dir().join(file)).unwrap();
    let history = read("run_stats_history.csv");
    let lines = Vec::from_iter(history.split_inclusive('\n'));
    let mut found = import_as_zip(vec![
        ("run_stats.csv".into(), read("run_stats.csv").into_bytes()),
        ("run_stats_history.csv".into(), lines[..lines.len() / 2].concat().into_bytes()),
    ]);
    let run = common::expect_run(found.remove(0));
    assert_eq!((found.len(), run.totals), (0, import_as_single_run(&["run_stats.csv"]).totals));
    assert!(run.environment[UNREAD_DATA].starts_with("“run_stats_history.csv” was left out"));
}

#[test]
fn a_gatling_report_is_one_run_and_its_assets_do_not_count() {
    let read = |file| std::fs::read(fixture_dir().join("../fixtures/gatling").join(file)).unwrap();
    let mut files =
        Vec::from_iter((0..4_100).map(|n| (format!("a/style/{n}.css"), b"/* a */\n{\n}".to_vec())));
    for report in ["a", "b"] {
        files.push((format!("{report}/js/global_stats.json"), read("global_stats.json")));
        files.push((format!("{report}/js/stats.json"), read("stats.json")));
    }
    let mut found = import_as_zip(files);
    found.retain(|entry| !entry.item.as_ref().is_err_and(ImportError::is_unrelated));
    assert_eq!(
        Vec::from_iter(found.iter().map(|entry| &entry.name)),
        ["a/js/stats.json", "b/js/stats.json"]
    );
}

#[test]
fn file_stem_strips_only_known_extensions() {
    for (file, expected) in [
        ("shop-v1.2.jtl", "shop-v1.2"),
        ("runs/shop-v1.3.csv.gz", "shop-v1.3"),
        ("shop-v1.2", "shop-v1.2"),
        ("C:\\runs\\api.example.com.JSON", "api.example.com"),
        ("2026-11-27 10.30 (1).jtl", "2026-11-27 10.30 (1)"),
        ("run.2026.11.27.tar.gz", "run.2026.11.27"),
        (".json", ".json"),
    ] {
        assert_eq!(fwit_run_file::import_source::file_stem(file), expected, "{file}");
    }
}
