//! A run from a link is displayed like the original run, and lists its missing data.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use fwit_analysis::run::link::{
    LinkError, LinkOptions, MAX_LINK_CHARS, decode_run_link, encode_run_link,
};
use fwit_analysis::run::select::{ComparedPart, RunSelection, build_selection_view};
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{Measure, OperationKind, Percentile, StatsRow};
use fwit_run_file::percentiles::CensoredLatencies;
use fwit_run_file::read_run_file;

use crate::fixed_run;

#[test]
fn link_preserves_tables_and_verdicts() {
    let file = fixed_run::simulate_run_file("fixed");
    let link = encode_run_link(&file, &LinkOptions::default()).unwrap();
    assert!(link.len() <= MAX_LINK_CHARS && link.ends_with(|c: char| c.is_ascii_alphanumeric()));
    let back = decode_run_link(&link).unwrap();
    println!("{} characters; left out: {:?}", link.len(), back.left_out);
    let before = build_run_view(&file);
    let after = build_run_view(&back);
    assert!(before.file.left_out.is_empty() && !after.file.left_out.is_empty());
    let same = |a: &StatsRow, b: &StatsRow| {
        let counts = |row: &StatsRow| (row.issued, row.outcomes, row.redirected, row.completed);
        assert_eq!(counts(a), counts(b));
        assert_eq!(a.parts, b.parts);
        for measure in [Measure::Cluster, Measure::Response] {
            let first = a.latency(measure);
            let other = b.latency(measure);
            assert_eq!(
                (first.at_us, first.max_us, first.count),
                (other.at_us, other.max_us, other.count)
            );
            let without_mean = |it| CensoredLatencies { above_mean: (0, 0.0), ..it };
            assert_eq!(first.censored.map(without_mean), other.censored.map(without_mean));
            let [mean, linked] = [first, other].map(|it| it.mean_including_censored_us());
            assert!((mean - linked).abs() <= 0.002 * mean, "{mean} {linked}");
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
    let rows =
        |v: &fwit_analysis::run::view::RunView| [v.by_op.clone(), v.by_node.clone()].concat();
    rows(&before).iter().zip(&rows(&after)).for_each(|(a, b)| same(a, b));
    assert_eq!(before.file.health, after.file.health);
    assert_eq!(before.problems, after.problems);
    assert_eq!(before.file.verification, after.file.verification);
    assert_eq!(before.file.plan, after.file.plan);
    assert_eq!(before.cluster_curves.len(), after.cluster_curves.len());
    // Throughput by second is unchanged.
    let successes = |view: &fwit_analysis::run::view::RunView| -> Vec<u32> {
        view.seconds.iter().map(|second| second.successes).collect()
    };
    assert_eq!(successes(&before), successes(&after));
    // The result is a file like any other, and can be converted to a link again.
    let again = read_run_file(&serde_json::to_vec(&back).unwrap()).unwrap();
    assert_eq!(again, back);
    assert!(encode_run_link(&again, &LinkOptions::default()).is_ok());
}

#[test]
fn link_with_room_for_the_clients_preserves_their_latency_groups() {
    let mut file = fixed_run::simulate_run_file("fixed");
    file.series.seconds.clear();
    let back = decode_run_link(&encode_run_link(&file, &LinkOptions::default()).unwrap()).unwrap();
    let [before, after] = [&file, &back].map(|file| build_run_view(file).latency_groups);
    assert!(before.has_multiple_groups() && after.has_multiple_groups());
    assert_eq!(before.headline, after.headline);
}

#[test]
fn damaged_link_gives_specific_error() {
    let link =
        encode_run_link(&fixed_run::simulate_run_file("fixed"), &LinkOptions::default()).unwrap();
    for cut in (2..link.len()).step_by(97).chain([link.len() - 1]) {
        assert!(
            matches!(decode_run_link(&link[..cut]), Err(LinkError::Truncated(_))),
            "cut at {cut}"
        );
    }
    let mut changed = link.clone().into_bytes();
    changed[900] = if changed[900] == b'a' { b'b' } else { b'a' };
    assert_eq!(decode_run_link(std::str::from_utf8(&changed).unwrap()), Err(LinkError::Corrupted));
    assert_eq!(decode_run_link(&format!("3{}", &link[1..])), Err(LinkError::TooNew("3".into())));
    for foreign in ["", "x", "eJyrVkrLz1eyUkpKLFKqBQAdegQ0"] {
        assert_eq!(decode_run_link(foreign), Err(LinkError::NoRun), "{foreign}");
    }
}

/// A link for a comparison keeps the selected seconds exact, however coarse the others are.
#[test]
fn link_of_a_long_run_keeps_time_charts_and_their_filters() {
    let file = fwit_test_support::simulated::sample_run_file(600.0);
    let selection = RunSelection {
        seconds: Some((107, 333)),
        kind: Some(OperationKind::Write),
        ..RunSelection::default()
    };
    let options = LinkOptions {
        selection: selection.clone(),
        is_for_comparison: true,
        ..LinkOptions::default()
    };
    let link = encode_run_link(&file, &options).unwrap();
    let back = decode_run_link(&link).unwrap();
    assert!(back.series.resolution().histogram_s > 1, "the run must be too long for full detail");

    let [before, after] = [&file, &back].map(|file| build_selection_view(file, &selection).run);
    assert_eq!(
        (after.total.completed, after.total.cluster.count),
        (before.total.completed, before.total.cluster.count)
    );
    for (a, b) in before.total.cluster.at_us.into_iter().zip(after.total.cluster.at_us) {
        assert!((a as f64 / b as f64 - 1.0).abs() < 0.07, "{a} {b}");
    }
    assert!(
        after
            .buckets
            .list
            .iter()
            .all(|b| b.percentile_us(Measure::Cluster, Percentile::P95).is_some())
    );
    let totals = |file| {
        build_run_view(file).seconds.iter().map(|s| (s.successes, s.errors)).collect::<Vec<_>>()
    };
    assert_eq!(totals(&back), totals(&file));
    assert_eq!(build_run_view(&back).outages, build_run_view(&file).outages);
    // Merged seconds would hide the noise.
    assert!(build_run_view(&file).intervals.is_some() && build_run_view(&back).intervals.is_none());

    let too_short = LinkOptions { max_chars: 4_000, ..options };
    assert_eq!(encode_run_link(&file, &too_short), Err(LinkError::TooLong));
}

#[test]
fn link_keeps_the_ends_and_the_requests_of_a_range_in_a_chart() {
    let file = fwit_test_support::simulated::sample_run_file(600.0);
    let range = 107..333;
    let options = LinkOptions {
        chart_range_s: Some((range.start, range.end)),
        is_for_comparison: true,
        ..LinkOptions::default()
    };
    let back = decode_run_link(&encode_run_link(&file, &options).unwrap()).unwrap();
    assert!(back.series.resolution().histogram_s > 2, "the run must be too long for full detail");
    let recount = |from_s: u32, length_s: u32| -> u64 {
        let seconds = file
            .series
            .seconds
            .iter()
            .filter(|second| (from_s..from_s + length_s).contains(&second.t_s));
        seconds.flat_map(|second| second.ops.values()).map(|op| op.cluster.count()).sum()
    };

    // A complete run gets the same buckets as the link that it is compared with.
    let compared =
        ComparedPart::new([&file, &back].into_iter(), RunSelection::default(), Default::default());
    for view in [build_run_view(&back), compared.extract_from(&file).1] {
        let starts = Vec::from_iter(view.buckets.list.iter().map(|bucket| bucket.from_s));
        assert!(starts.contains(&range.start) && starts.contains(&range.end), "{starts:?}");
        for bucket in &view.buckets.list {
            let histograms = bucket.histograms.parts(Measure::Cluster, None);
            let count: u64 = histograms.iter().map(|histogram| histogram.count()).sum();
            assert_eq!(count, recount(bucket.from_s, bucket.length_s), "{}", bucket.from_s);
        }
    }
}
