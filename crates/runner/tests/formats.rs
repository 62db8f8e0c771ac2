//! Every version of every format can be read. There is one original file for each.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use fwit_model::plan::wire;
use fwit_model::protocol;
use fwit_report::experiment;
use fwit_report::run::{self, link::from_link};

macro_rules! fixture {
    ($name:literal) => {
        include_bytes!(concat!("../../../tests/fixtures/formats/", $name)).as_slice()
    };
}

fn text(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).unwrap()
}

#[test]
fn plans_and_protocols_open() {
    let plan = wire::read(text(fixture!("plan-1.json"))).unwrap();
    assert_eq!((plan.cluster.nodes.len(), plan.thresholds.is_empty()), (3, false));
    let protocol = protocol::read("custom", text(fixture!("dialect-1.json"))).unwrap();
    assert!(protocol.operations().len() > 3 && protocol.finds_leader() && protocol.has_events());
}

#[test]
fn runs_open_with_all_that_they_had() {
    let (_, first) = run::open(fixture!("run-1.json")).unwrap();
    // The service time of version 1 is the latency at the cluster.
    assert_eq!(first.total.cluster.count, first.total.answers());
    assert!(first.verification.is_some() && first.thresholds.len() == 2, "{:?}", first.thresholds);
    let (_, second) = run::open(fixture!("run-2.json.gz")).unwrap();
    assert!(second.total.answers() > 20 && second.verification.is_some());
    assert_eq!((second.nodes.len(), second.thresholds.len()), (3, 1));
    let linked = from_link(text(fixture!("link-1.txt")).trim()).unwrap();
    assert_eq!(run::summary::view(&linked).total.outcomes, second.total.outcomes);
}

#[test]
fn experiments_open_and_are_written_in_todays_version() {
    let (file, stopped) = experiment::open(fixture!("experiment-1.json")).unwrap();
    assert!(file.version == 3 && stopped.pairs_used == 0 && !stopped.periods.is_empty());
    let (_, second) = experiment::open(fixture!("experiment-2.json.gz")).unwrap();
    let (_, third) = experiment::open(fixture!("experiment-3.json.gz")).unwrap();
    assert_eq!((second.pairs_used, third.pairs_used), (4, 4));
    let medians = |view: &experiment::view::ExperimentView| {
        let run = view.variants.iter().filter_map(|variant| variant.run.as_ref());
        run.map(|run| run.total.cluster.at_us[0]).collect::<Vec<_>>()
    };
    assert_eq!(medians(&second), medians(&third));
}

/// A load must not be sent to an address that browsers interpret differently, but existing results
/// can be read.
#[test]
fn what_was_carried_out_on_an_address_that_is_refused_today_opens() {
    let (mut file, _) = experiment::open(fixture!("experiment-3.json.gz")).unwrap();
    file.base.cluster.protocol = "insi".into();
    file.base.cluster.sim = None;
    file.base.cluster.nodes = serde_json::from_str(
        r#"[{"name":"n1","url":"http://127.1:7101"},{"name":"n2","url":"http://node.1"}]"#,
    )
    .unwrap();
    let bytes = serde_json::to_vec(&file).unwrap();
    let (again, view) = experiment::open(&bytes).unwrap();
    assert_eq!(again.base, file.base);
    assert_eq!(view.pairs_used, 4);
    assert!(experiment::read(&bytes).is_err(), "it can't be carried out again");
    file.periods.clear();
    assert!(experiment::open(&serde_json::to_vec(&file).unwrap()).is_err());
}
