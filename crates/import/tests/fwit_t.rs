//! Tests of fwit-t's texts that the figures of the fixtures do not cover.
#![allow(
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "a test fails there"
)]

use fwit_import::ImportedItem;
use fwit_run_file::format::RunFile;

use crate::common::{Fixture, import_bytes, import_fixture_runs, load_fixtures};

fn fwit_t_fixture(name: &str) -> Fixture {
    load_fixtures().into_iter().find(|f| f.folder == "fwit-t" && f.name == name).unwrap()
}

#[test]
fn client_means_reveal_latency_groups() {
    let fixture = fwit_t_fixture("three-runs.markdown");
    let view = |run: &RunFile| fwit_analysis::run::summary::build_run_view(run).latency_groups;
    let found: Vec<_> = import_fixture_runs(&fixture).iter().map(view).collect();
    let sizes: Vec<usize> = found[0].groups.iter().map(|g| g.clients.len()).collect();
    assert_eq!(
        (found[0].has_multiple_groups(), sizes),
        (true, vec![30, 20]),
        "{}",
        found[0].headline
    );
    assert!(!found[1].has_multiple_groups(), "{}", found[1].headline);
}

#[test]
fn imports_subscribers_with_lost_events() {
    let fixture = fwit_t_fixture("three-runs.markdown");
    let lists: Vec<_> = import_fixture_runs(&fixture).into_iter().map(|r| r.subscribers).collect();
    let lost = |run: usize| lists[run].list.iter().map(|s| s.lost).collect::<Vec<u64>>();
    assert_eq!((lost(0), lost(1), lost(2)), (vec![0, 0], vec![3, 0], vec![0, 0]));
    assert_eq!(lists[0].list[0].node, "entity-33 at red.example:443");
    let received: u64 = lists[1].list.iter().map(|s| s.received).sum();
    assert_eq!(lists[1].published, received + 3);
}

/// Wherever the text is truncated, earlier runs and complete rows are preserved.
#[test]
fn truncation_leaves_earlier_runs_unchanged() {
    let fixture = fwit_t_fixture("three-runs.markdown");
    let whole = import_fixture_runs(&fixture);
    let text = std::str::from_utf8(&fixture.bytes).unwrap();
    let second = text.find("# After the update").unwrap();
    for cut in (second..text.len()).step_by(211) {
        let found = import_bytes("three-runs.markdown", &fixture.bytes[..cut]);
        let Ok(ImportedItem::Run(first)) = &found[0].item else {
            panic!("cut at {cut}: {:?}", found[0])
        };
        let same = |a: &RunFile, b: &RunFile| {
            a.totals == b.totals && a.reported == b.reported && a.clients == b.clients
        };
        assert!(same(first, &whole[0]), "cut at {cut}");
        let later_runs = found.iter().skip(1).filter_map(|f| f.item.as_ref().ok());
        for (item, run) in later_runs.zip(&whole[1..]) {
            let ImportedItem::Run(part) = item else { continue };
            for (a, b) in part.clients.iter().zip(&run.clients).filter(|(a, _)| !a.ops.is_empty()) {
                assert_eq!(a.ops, b.ops, "cut at {cut}");
            }
        }
    }
}
