//! Tests every importer with files that the real tools wrote. tests/fixtures has one folder per
//! tool, with:
//!
//! - `NAME`: a file that the tool wrote (README.md has the command, or says that the file is
//!   synthetic);
//! - `NAME.printed`: what the tool itself printed about that run, if anything;
//! - `NAME.truth.json`: figures that the run must have, see [`ExpectedFigures`];
//! - `NAME.golden`: a readable summary of fwit's result. `UPDATE_GOLDEN=1` writes it.
//!
//! For each file, the figures and the summary must match, and exactly one importer must recognize
//! it. The run must be the same when the file is renamed or compressed, and after a round trip
//! through JSON. Truncating or corrupting the file must not cause a panic.

#![allow(clippy::panic, reason = "a test says what is wrong")]

use fwit_import::{ImportEntry, ImportError, ImportedItem, tools};
use fwit_run_file::format::RunFile;

use crate::common::{
    self, Fixture, format_golden_summary, import_bytes, import_fixture_runs, load_fixtures,
};

#[test]
fn exactly_one_importer_recognizes_each_fixture() {
    for fixture in load_fixtures() {
        let head = &fixture.bytes[..fixture.bytes.len().min(64 * 1024)];
        let knows = |i: &&tools::Importer| (i.recognizes)(head);
        let who: Vec<String> = fwit_import::detection::all_importers()
            .filter(knows)
            .map(|i| format!("{} {}", i.tool, i.format))
            .collect();
        assert_eq!(who.len(), 1, "{}: {who:?}", fixture.name);
        let folder = fixture.folder.replace('-', "").to_lowercase();
        let tool = who[0].to_lowercase().replace(['-', ' '], "");
        assert!(tool.starts_with(&folder), "{} is in the folder {}", who[0], fixture.folder);
    }
}

#[test]
fn fixtures_match_figures_printed_by_tool() {
    for fixture in load_fixtures() {
        let runs = import_fixture_runs(&fixture);
        let Some(truth) = &fixture.expected else { continue };
        for (i, truth) in truth.iter().enumerate() {
            let run = runs.get(i).unwrap_or_else(|| panic!("{}: no run {i}", fixture.name));
            truth.assert_matches_run(&format!("{}, run {}", fixture.name, i + 1), run);
        }
        assert_eq!(runs.len(), truth.len(), "{}: runs", fixture.name);
    }
}

#[test]
fn fixtures_match_golden_summaries() {
    let mut wrong = Vec::new();
    for fixture in load_fixtures() {
        let now: Vec<String> =
            import_fixture_runs(&fixture).iter().map(format_golden_summary).collect();
        let now = now.join("\n");
        if std::env::var("UPDATE_GOLDEN").is_ok() {
            std::fs::write(fixture.path.with_file_name(format!("{}.golden", fixture.name)), &now)
                .unwrap();
        } else if fixture.golden.as_deref() != Some(now.as_str()) {
            wrong.push(format!("{}/{}:\n{now}", fixture.folder, fixture.name));
        }
    }
    assert!(wrong.is_empty(), "UPDATE_GOLDEN=1 writes them:\n{}", wrong.join("\n\n"));
}

#[test]
fn file_name_compression_and_bom_do_not_change_run() {
    for fixture in load_fixtures() {
        let plain = import_fixture_runs(&fixture);
        let mut bom = b"\xef\xbb\xbf".to_vec();
        bom.extend(&fixture.bytes);
        let text = std::str::from_utf8(&fixture.bytes).ok();
        for (wrapping, bytes) in [
            ("gzip", common::gzip_bytes(&fixture.bytes)),
            ("zip", common::wrap_in_zip(&fixture.bytes)),
        ]
        .into_iter()
        .chain(text.map(|_| ("byte order mark", bom)))
        {
            let again: Vec<RunFile> =
                import_bytes("x", &bytes).into_iter().map(common::expect_run).collect();
            assert_eq!(again.len(), plain.len(), "{} in {wrapping}", fixture.name);
            for (a, b) in plain.iter().zip(&again) {
                assert_eq!(
                    run_without_names(a),
                    run_without_names(b),
                    "{} in {wrapping}",
                    fixture.name
                );
                // It must be detected as a duplicate of the existing run.
                let [a, b] = [a, b].map(fwit_plan::json::to_compact_string);
                assert!(
                    fwit_run_file::relabel::is_same_run_ignoring_labels(&a, &b),
                    "{} in {wrapping}",
                    fixture.name
                );
            }
        }
    }
}

fn run_without_names(run: &RunFile) -> RunFile {
    let mut run = run.clone();
    run.name.clear();
    run.plan.name.clear();
    if let Some(source) = &mut run.source {
        source.file.clear();
    }
    run
}

#[test]
fn imported_runs_round_trip_through_json() {
    for fixture in load_fixtures() {
        for run in import_fixture_runs(&fixture) {
            let json = fwit_plan::json::to_compact_string(&run);
            let (again, view) = fwit_analysis::run::read_run_with_view(json.as_bytes())
                .unwrap_or_else(|error| panic!("{}: {error}", fixture.name));
            assert_eq!(again, run, "{}", fixture.name);
            assert_eq!(view.warnings, Vec::<String>::new(), "{}", fixture.name);
            assert!(view.file.source.is_some());
        }
    }
}

#[test]
fn truncated_files_yield_errors_or_valid_runs() {
    for fixture in load_fixtures() {
        let whole = fixture.bytes.len();
        let step = |bytes: usize| (bytes / common::fuzz_rounds() as usize).max(1);
        // More cuts at the beginning, which importers use to recognize a file.
        for cut in (0..whole.min(400)).step_by(step(200)).chain((0..whole).step_by(step(whole))) {
            assert_valid_runs_or_errors(&fixture, &fixture.bytes[..cut], &format!("cut at {cut}"));
        }
    }
}

/// Changes bytes, doubles and removes lines, and makes numbers huge, negative or invalid.
#[test]
fn corrupted_files_yield_errors_or_valid_runs() {
    for fixture in load_fixtures() {
        let mut random = common::Fuzzer::new(fixture.bytes.len() as u64);
        for round in 0..common::fuzz_rounds() {
            let bytes = random.corrupt(&fixture.bytes);
            assert_valid_runs_or_errors(&fixture, &bytes, &format!("damage {round}"));
        }
    }
}

#[allow(clippy::panic, reason = "it fails the test that calls it")]
fn assert_valid_runs_or_errors(fixture: &Fixture, bytes: &[u8], damage_description: &str) {
    let seen = import_bytes(&fixture.name, bytes);
    for ImportEntry { item, .. } in seen {
        match item {
            Ok(ImportedItem::Run(run)) => {
                let json = fwit_plan::json::to_compact_string(&run);
                if let Err(error) = fwit_analysis::run::read_run_with_view(json.as_bytes()) {
                    panic!("{}, {damage_description}: its run is invalid: {error}", fixture.name);
                }
            }
            Ok(_) => {}
            Err(ImportError::Malformed { location: place, reason: what, .. }) => {
                assert!(
                    !place.is_empty() && !what.is_empty(),
                    "{}, {damage_description}",
                    fixture.name
                );
            }
            Err(error) => assert!(!error.to_string().is_empty()),
        }
    }
}
