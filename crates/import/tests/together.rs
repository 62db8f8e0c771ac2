//! Files of one run of a tool, opened together.

use std::io::{Cursor, Write as _};
use std::path::{Path, PathBuf};

use fwit_import::joined_files::groups;
use fwit_import::{Found, ImportError, Item, open};
use fwit_run::wire::RunFile;

use crate::common;

/// All files of the run.
const FILES: [&str; 5] = [
    "run.json",
    "run_exceptions.csv",
    "run_failures.csv",
    "run_stats.csv",
    "run_stats_history.csv",
];

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/together")
}

/// Opens these files of the run in one archive.
fn opened(files: &[&str]) -> Vec<Found> {
    let read = |file: &&str| (file.to_string(), std::fs::read(folder().join(file)).unwrap());
    packed(files.iter().map(read).collect())
}

fn packed(files: Vec<(String, Vec<u8>)>) -> Vec<Found> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in files {
        zip.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        zip.write_all(&bytes).unwrap();
    }
    let mut found = Vec::new();
    let archive = Cursor::new(zip.finish().unwrap().into_inner());
    open("a.zip", archive, &mut |_| true, &mut |file| found.push(file));
    found
}

fn one_run(files: &[&str]) -> RunFile {
    let mut found = opened(files);
    assert_eq!(found.len(), 1, "{found:?}");
    common::run(found.remove(0))
}

#[test]
fn all_files_of_a_locust_run_are_one_run() {
    let alone = one_run(&["run.json"]);
    let run = one_run(&FILES);
    // Latencies come from the JSON file; users, percentiles and reasons of failures from the
    // others.
    assert_eq!((&run.latency, &run.plan.name), (&alone.latency, &alone.plan.name));
    assert_eq!((run.concurrency.clients, alone.concurrency.clients), (10, 0));
    assert_eq!(run.series.seconds.len(), alone.series.seconds.len());
    assert!(run.series.seconds.iter().any(|s| s.given_us.is_some() && s.in_flight == 10.0));
    let reasons: Vec<(&str, u64)> = run.errors.iter().map(|e| (e.text.as_str(), e.count)).collect();
    assert!(reasons[0].0.contains("404 Client Error") && reasons[0].1 == 47, "{reasons:?}");
    let failed = |run: &RunFile| run.errors.iter().map(|e| e.count).sum::<u64>();
    assert_eq!((failed(&run), run.totals["GET /nowhere/[id]"].issued), (failed(&alone), 53));
    assert_eq!(run.totals["GET /nowhere/[id]"].outcomes().iter().sum::<u64>(), 53);
    let warnings = run.source.unwrap().warnings.join("\n");
    assert!(warnings.contains("do not say why 6 of the requests failed"), "{warnings}");
}

#[test]
fn tables_without_latencies_are_one_run_with_a_time() {
    let run = one_run(&["run_stats.csv", "run_stats_history.csv"]);
    assert_eq!(run.plan.name, "Locust: run");
    assert!(run.started_at.starts_with("2026-12-22") && run.series.seconds.len() > 3);
    assert_eq!(run.totals["GET /nowhere/[id]"].issued, 47);
    let all = run.given.iter().find(|given| given.op.is_none()).unwrap();
    assert!(all.percentiles.len() > 5, "{all:?}");
}

/// Locust's default history: by second, it has only the sums of all requests.
#[test]
fn a_short_history_makes_no_zeros_of_single_operations() {
    let read = |file: &str| std::fs::read_to_string(folder().join(file)).unwrap();
    let all = |line: &&str| line.contains("Aggregated") || line.starts_with("Timestamp");
    let history = read("run_stats_history.csv");
    let history: Vec<&str> = history.lines().filter(all).collect();
    let mut found = packed(vec![
        ("run_stats.csv".into(), read("run_stats.csv").into_bytes()),
        ("run_stats_history.csv".into(), format!("{}\n", history.join("\n")).into_bytes()),
    ]);
    assert_eq!(found.len(), 1, "{found:?}");
    let view = fwit_report::run::summary::view(&common::run(found.remove(0)));
    assert!(view.op_seconds.is_empty() && view.seconds.iter().any(|second| second.answers > 50));
    assert!(view.by_op.iter().any(|row| row.op.as_deref() == Some("GET /nowhere/[id]")));
}

#[test]
fn failures_alone_are_refused_and_other_runs_stay_apart() {
    let found = opened(&["run_failures.csv", "run_exceptions.csv"]);
    for file in &found {
        let Err(ImportError::Refused(why)) = &file.item else { panic!("{file:?}") };
        assert!(why.contains("_stats.csv"), "{why}");
    }
    assert_eq!(found.len(), 2);
    let names = ["b.json", "x/a.json", "a_stats.csv", "c.csv", "x/a_failures.csv", "b.json"];
    assert_eq!(groups(&names), [vec![0], vec![1, 4], vec![2], vec![3], vec![5]]);
}

#[test]
fn files_of_one_name_are_all_opened() {
    let file = std::fs::read(folder().join("run.json")).unwrap();
    let mut archive = tar::Builder::new(Vec::new());
    for _ in 0..80 {
        let mut header = tar::Header::new_ustar();
        header.set_size(file.len() as u64);
        header.set_cksum();
        archive.append_data(&mut header, "run.json", file.as_slice()).unwrap();
    }
    let archive = Cursor::new(archive.into_inner().unwrap());
    let mut found = 0;
    open("a.tar", archive, &mut |_| true, &mut |file| found += u32::from(file.item.is_ok()));
    assert_eq!(found, 80);
}

#[test]
fn damaged_files_of_a_run_are_errors_or_valid_runs() {
    let whole = FILES.map(|file| (file, std::fs::read(folder().join(file)).unwrap()));
    let mut random = common::Random::new(1);
    let mut runs = 0;
    for round in 0..common::rounds() {
        let damaged = whole.iter().map(|(file, bytes)| (file.to_string(), random.damage(bytes)));
        for found in packed(damaged.collect()) {
            let Ok(Item::Run(run)) = found.item else { continue };
            let json = fwit_model::json::write(&*run);
            let opened = fwit_report::run::open(json.as_bytes());
            assert!(opened.is_ok(), "round {round}: {:?}", opened.err());
            runs += 1;
        }
    }
    assert!(runs > 0);
}
