//! Each `wording/NAME.in` lists the requests of some runs, and `NAME.out` has the headline and the
//! caveats of each run and of their comparison. `UPDATE_GOLDEN=1` writes those.
//!
//! A line `run NAME` begins a run. A line such as `970 GET /a 200 20ms` adds requests with that
//! status and latency, spread evenly over 20 s. The status 0 is a timeout.

use std::fmt::Write;
use std::fs;
use std::path::Path;

use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::RunView;
use fwit_plan::plan::Target;
use fwit_run_file::labels::UserLabels;
use fwit_view_model::document::run::first_screen_document;
use fwit_view_model::document::{BuiltTabs, Document, RunFilters};

use crate::recount::formats::record;
use crate::recount::reference::{Log, OPERATIONS, Request};
use crate::subjects::compare;

const LENGTH_MS: u64 = 20_000;

fn parse_requests(line: &str) -> impl Iterator<Item = Request> + use<> {
    let [count, method, path, status, latency] = Vec::from_iter(line.split(' '))[..] else {
        panic!("“{line}” is not a line of requests");
    };
    let op = OPERATIONS.iter().position(|op| *op == format!("{method} {path}")).unwrap();
    let (count, status): (u64, _) = (count.parse().unwrap(), status.parse().unwrap());
    let latency_ms = latency.strip_suffix("ms").unwrap().parse().unwrap();
    (0..count).map(move |index| {
        let start_ms = index * LENGTH_MS / count;
        Request { op, first_node: 0, last_node: 0, start_ms, latency_ms, status }
    })
}

fn parse_run(text: &str) -> RunView {
    let mut lines = text.lines().filter(|line| !line.is_empty());
    let name = lines.next().unwrap();
    let requests = lines.flat_map(parse_requests).collect();
    let mut file = record(&Log { window_ms: Some((0, LENGTH_MS)), requests });
    (file.id, file.name) = (name.into(), name.into());
    build_run_view(&file)
}

fn sentences_on(input: &str) -> String {
    let runs = Vec::from_iter(input.split("run ").skip(1).map(parse_run));
    let mut text = String::new();
    let mut add = |title: &str, Document { headline, caveats, .. }| {
        let (reason, first) = (headline.reason(), headline.text);
        writeln!(text, "# {title}\n{}", format!("{first}\n{reason}").trim_end()).unwrap();
        for (cause, line) in caveats.iter() {
            writeln!(text, "- {}: {line}", cause.title()).unwrap();
        }
    };
    for run in &runs {
        add(&run.file.name, first_screen_document(run, RunFilters::default()));
    }
    add("comparison", compare(&Vec::from_iter(&runs), BuiltTabs::All));
    text
}

#[test]
fn findings_have_the_sentences_of_their_files() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/wording");
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let inputs = Vec::from_iter(paths.filter(|path| path.extension().unwrap() == "in"));
    assert!(!inputs.is_empty());
    for input in inputs {
        let (found, output) =
            (sentences_on(&fs::read_to_string(&input).unwrap()), input.with_extension("out"));
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            fs::write(&output, &found).unwrap();
        }
        assert_eq!(found, fs::read_to_string(&output).unwrap(), "{}", input.display());
    }
}

#[test]
fn a_rerun_with_another_routing_in_a_browser_names_both_changes_first() {
    let input = include_str!("wording/gain-with-too-few-requests.in");
    let mut runs = Vec::from_iter(input.split("run ").skip(1).map(parse_run));
    for (run, reads) in runs.iter_mut().zip([Target::RoundRobin, Target::LeastBusy]) {
        (run.file.source, run.file.name) = (None, "shop".into());
        run.file.plan.read_from = Some(reads);
    }
    runs[0].file.environment.insert("client".into(), "native".into());
    let headline = compare(&Vec::from_iter(&runs), BuiltTabs::All).headline;
    assert!(headline.text.contains("least busy"), "{headline:?}");
    assert_eq!(headline.further[0], "Changed: load generator native client → browser.");
}

#[test]
fn a_changed_setting_does_not_take_the_place_of_an_open_tail() {
    let input = include_str!("wording/gain-with-too-few-requests.in");
    let mut runs = Vec::from_iter(input.split("run ").skip(1).map(parse_run));
    for (run, tags) in runs.iter_mut().zip(["pool=20", "pool=5"]) {
        run.file.labels = UserLabels::from_user_input(tags, "").unwrap();
    }
    let further = compare(&Vec::from_iter(&runs), BuiltTabs::All).headline.further;
    assert!(further[0].starts_with("Too few requests"), "{further:?}");
    assert!(further[1].starts_with("Changed: pool"), "{further:?}");
}
