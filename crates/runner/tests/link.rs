//! A run from a link is displayed like the original run, and lists its missing data.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use crate::hashed_run;
use fwit_report::run::link::{LINK_MAX, LinkError, from_link, to_link};
use fwit_report::run::summary::view;
use fwit_report::run::view::{Measure, Row};
use fwit_run::read;

#[test]
fn tables_and_verdicts_come_through_a_link_as_they_are() {
    let file = hashed_run::file("fixed");
    let link = to_link(&file).unwrap();
    assert!(link.len() <= LINK_MAX && link.ends_with(|c: char| c.is_ascii_alphanumeric()));
    let back = from_link(&link).unwrap();
    println!("{} characters; left out: {:?}", link.len(), back.left_out);
    let (before, after) = (view(&file), view(&back));
    assert!(before.is_whole() && !after.is_whole());
    let same = |a: &Row, b: &Row| {
        let counts = |row: &Row| (row.issued, row.outcomes, row.redirected, row.completed);
        assert_eq!(counts(a), counts(b));
        assert_eq!(a.parts, b.parts);
        for measure in [Measure::Cluster, Measure::Response] {
            let (first, other) = (a.measure(measure), b.measure(measure));
            assert_eq!(
                (first.at_us, first.max_us, first.count),
                (other.at_us, other.max_us, other.count)
            );
            assert_eq!(first.censored, other.censored);
            assert!(
                (first.mean_us - other.mean_us).abs() < 0.01,
                "{} {}",
                first.mean_us,
                other.mean_us
            );
        }
    };
    same(&before.total, &after.total);
    assert_eq!(
        (before.by_op.len(), before.by_node.len()),
        (after.by_op.len(), after.by_node.len())
    );
    let rows = |v: &fwit_report::run::view::RunView| [v.by_op.clone(), v.by_node.clone()].concat();
    rows(&before).iter().zip(&rows(&after)).for_each(|(a, b)| same(a, b));
    assert_eq!(before.health, after.health);
    assert_eq!(before.headlines, after.headlines);
    assert_eq!(before.verification, after.verification);
    assert_eq!(before.plan, after.plan);
    assert_eq!(before.latency_groups.found(), after.latency_groups.found());
    assert_eq!(before.latency_groups.headline, after.latency_groups.headline);
    assert_eq!(before.cluster_curves.len(), after.cluster_curves.len());
    // Throughput by second is unchanged.
    let answers = |view: &fwit_report::run::view::RunView| -> Vec<u32> {
        view.seconds.iter().map(|second| second.answers).collect()
    };
    assert_eq!(answers(&before), answers(&after));
    // The result is a file like any other, and can be converted to a link again.
    let again = read(&serde_json::to_vec(&back).unwrap()).unwrap();
    assert_eq!(again, back);
    assert!(to_link(&again).is_ok());
}

#[test]
fn a_link_that_is_no_whole_one_says_why() {
    let link = to_link(&hashed_run::file("fixed")).unwrap();
    for cut in (2..link.len()).step_by(97).chain([link.len() - 1]) {
        assert!(matches!(from_link(&link[..cut]), Err(LinkError::CutOff(_))), "cut at {cut}");
    }
    let mut changed = link.clone().into_bytes();
    changed[900] = if changed[900] == b'a' { b'b' } else { b'a' };
    assert_eq!(from_link(std::str::from_utf8(&changed).unwrap()), Err(LinkError::Changed));
    assert_eq!(from_link(&link.replacen("1.", "2.", 1)), Err(LinkError::TooNew("2".into())));
    for foreign in ["", "x", "eJyrVkrLz1eyUkpKLFKqBQAdegQ0"] {
        assert_eq!(from_link(foreign), Err(LinkError::NoRun), "{foreign}");
    }
}
