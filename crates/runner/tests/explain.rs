//! A run's sample, from the engine to the headline. `cargo xtask prove explanations` measures the
//! error rates.

use fwit_analysis::run::explain::attributes::{AttributeTable, list_attributes};
use fwit_analysis::run::explain::group_changes::{GroupChanges, choose_split, has_other_median};
use fwit_analysis::run::link::{LinkOptions, decode_run_link, encode_run_link};
use fwit_analysis::run::select::{RunSelection, build_selection_view};
use fwit_analysis::run::summary::{build_first_screen_view, build_run_view};
use fwit_analysis::run::view::{Measure, RunView};
use fwit_quantities::sides::Sides;
use fwit_run_file::explanation::Attribute;
use fwit_run_file::sampled_requests::{
    MAX_SAMPLE_BYTES, MAX_SAMPLED_REQUESTS, OWN_VALUE, SampledRequest, SampledRequests,
};
use fwit_test_support::planted_cause::{Cause, run_with_cause};
use fwit_view_model::answer::Answer;

fn headline_of(run: &RunView) -> String {
    Answer::from_run(run).headline.to_line().replace(char::is_whitespace, " ")
}

#[test]
fn each_planted_cause_is_named_and_no_other() {
    for (cause, seed) in Cause::PLANTED.into_iter().chain(Cause::ABSENT).zip(1_000..) {
        let file = run_with_cause(cause, if seed % 2 == 0 { 2_000 } else { 12_000 }, seed);
        assert!(cause.is_named_in(&file), "{cause:?}: {}", headline_of(&build_run_view(&file)));
    }
}

/// In these runs, only the time or the latency decides the value of a header.
#[test]
fn a_header_that_alternates_with_the_time_or_rounds_the_latency_is_no_cause() {
    for (cause, requests, seed) in
        [(Cause::Bursts, 7_908, 56), (Cause::Bursts, 6_809, 98), (Cause::LongTail, 1_123, 13)]
    {
        let file = run_with_cause(cause, requests, seed);
        assert!(cause.is_named_in(&file), "{seed}: {}", headline_of(&build_run_view(&file)));
    }
}

#[test]
fn a_small_run_keeps_all_requests_and_a_large_one_their_number() {
    for (requests, is_complete) in [(1_000, true), (30_000, false)] {
        let file = run_with_cause(Cause::Header, requests, 1);
        let (sample, counts) = (&file.sample, &file.totals["get"]);
        assert_eq!(sample.is_complete(), is_complete);
        assert!(
            sample.requests.len() <= MAX_SAMPLED_REQUESTS
                && sample.requests.iter().all(|it| it.has_headers)
        );
        let estimate = sample.requests.iter().map(|request| request.weight).sum::<f64>()
            / counts.issued as f64;
        assert!((estimate - 1.0).abs() <= if is_complete { 0.0 } else { 0.06 }, "{estimate}");
        assert_eq!(sample.constant_labels["server"], "test");
        assert!(
            sample
                .requests
                .iter()
                .all(|it| matches!(it.label("?page"), Some("1" | "2" | "3" | "4")))
        );
    }
}

#[test]
fn the_headline_has_the_figures_of_a_recount() {
    let file = run_with_cause(Cause::TwoHeaders, 2_000, 2);
    let view = build_run_view(&file);
    let (group, explanation) = view.file.explanations.slow.clone().unwrap();
    let mut latencies_us =
        Vec::from_iter(file.sample.requests.iter().map(|request| request.took_us));
    latencies_us.sort_unstable();
    let (others, slow) =
        latencies_us.split_at(latencies_us.partition_point(|us| *us < group.from_us));
    assert_eq!(group.share, slow.len() as f64 / latencies_us.len() as f64);
    for (shown_us, all_us) in [(group.median_us, slow), (group.median_of_others_us, others)] {
        assert!((shown_us as f64 / all_us[(all_us.len() - 1) / 2] as f64 - 1.0).abs() < 0.002);
    }
    assert!((explanation.groups.iter().map(|group| group.share).sum::<f64>() - 1.0).abs() < 1e-9);
    let headline = headline_of(&view);
    assert!(headline.starts_with("Most requests take "), "{headline}");
    assert!(
        headline.ends_with("All of the slow ones have “X-Cache: MISS” and “X-Upstream: app-2”."),
        "{headline}"
    );
}

#[test]
fn a_link_keeps_the_finding_of_its_selection_without_the_sample() {
    let file = run_with_cause(Cause::StallOfNode, 3_000, 3);
    let selection = RunSelection { seconds: Some((2, 18)), ..RunSelection::default() };
    let options = LinkOptions { selection: selection.clone(), ..LinkOptions::default() };
    let linked = decode_run_link(&encode_run_link(&file, &options).unwrap()).unwrap();
    assert!(linked.sample.is_empty());
    let headline = headline_of(&build_run_view(&file));
    let period_s = (file.window.measured_s / 5.0).round();
    let expected = format!("went to n2, which stalled 5 times, about every {period_s} s.");
    assert!(headline.contains(&expected), "{headline}");
    assert_eq!(headline_of(&build_first_screen_view(&linked, Measure::Cluster)), headline);
    let [sent, received] =
        [&file, &linked].map(|file| headline_of(&build_selection_view(file, &selection).run));
    assert!(sent == received && sent != headline && sent.contains("n2"), "{sent}\n{received}");
}

#[test]
fn slow_requests_without_a_cause_are_called_so() {
    let mut file = run_with_cause(Cause::Chance, 2_000, 4);
    // As if these clients had got most of them.
    for client in file.clients.iter_mut().take(10) {
        client.ops.values_mut().for_each(|op| (op.mean_us, op.sd_us) = (1e6, 1.0));
    }
    let run = build_run_view(&file);
    let headline = headline_of(&run);
    assert!(
        run.latency_groups.has_multiple_groups() && !headline.contains("clients"),
        "{headline}"
    );
    assert!(headline.contains("Nothing that fwit records sets the slow ones apart."), "{headline}");
}

fn group_changes(runs: [&[&RunView]; 2]) -> GroupChanges {
    let split = choose_split(&runs.concat()).unwrap();
    GroupChanges::find(&split, Sides::new(runs[0].to_vec(), runs[1].to_vec())).unwrap()
}

#[test]
fn a_comparison_tells_a_grown_group_from_a_slower_one_also_in_repeats_and_links() {
    let slow_misses = run_with_cause(Cause::Header, 2_000, 2);
    // Its slow requests have no condition, so its link needs the split of the other run.
    let fast_misses = run_with_cause(Cause::Chance, 2_000, 2);
    let mut few_misses = slow_misses.clone();
    few_misses.sample.requests.retain(|it| it.label("x-cache") == Some("HIT") || it.at_us % 3 == 0);

    let after = build_run_view(&slow_misses);
    let options = LinkOptions {
        is_for_comparison: true,
        split: choose_split(&[&after]),
        ..LinkOptions::default()
    };
    let linked =
        |file| build_run_view(&decode_run_link(&encode_run_link(file, &options).unwrap()).unwrap());
    for (file, has_grown) in [(&few_misses, true), (&fast_misses, false)] {
        let before = build_run_view(file);
        let of_pair = group_changes([&[&before], &[&after]]);
        for changes in [&of_pair, &group_changes([&[&before; 3], &[&after; 2]])] {
            let [misses, hits] = &changes.groups[..] else { panic!("{changes:?}") };
            assert_eq!(changes.has_other_share(misses), has_grown, "{changes:?}");
            assert_eq!([misses, hits].map(has_other_median), [Some(!has_grown), Some(false)]);
        }
        let of_links = group_changes([&[&linked(file)], &[&linked(&slow_misses)]]);
        let figures = |it: &GroupChanges| {
            Vec::from_iter(
                it.groups.iter().map(|group| group.as_ref().map(|it| (it.sampled, it.p50_us))),
            )
        };
        assert_eq!(figures(&of_links), figures(&of_pair));
    }
}

#[test]
fn a_header_with_a_rounded_latency_is_no_attribute_but_one_with_a_numbered_name_is() {
    let usual = run_with_cause(Cause::Chance, 100, 1).sample.requests.remove(0);
    let request = |index: u64| {
        let took_us = if index.is_multiple_of(50) { 90_000 } else { 1_600 };
        let is_slow = u8::from(took_us > 2_000);
        let labels = [
            ("x-backend", format!("app-{}", 2 + is_slow)),
            ("x-response-time", format!("{}ms", took_us / 1_000)),
            ("x-retries", is_slow.to_string()),
            ("x-runtime", format!("{:.1}", took_us as f64 / 1e6)),
        ];
        SampledRequest {
            at_us: 100_000 * index,
            took_us,
            labels: labels.into_iter().map(|(name, value)| (name.into(), value.into())).collect(),
            ..usual.clone()
        }
    };
    let requests = Vec::from_iter((0..500).map(request));
    let expected = ["x-backend", "x-retries"].map(|name| Attribute::Label(name.into()));
    assert_eq!(list_attributes(&Vec::from_iter(&requests)), expected);
}

#[test]
fn a_few_consecutive_requests_differ_in_nothing() {
    let file = run_with_cause(Cause::Chance, 1_000, 5);
    let requests = Vec::from_iter(&file.sample.requests);
    let has_difference = |selected: &&[&SampledRequest]| {
        let is_selected = |request: &SampledRequest| selected.contains(&request);
        let attributes = vec![Attribute::Client, Attribute::Key];
        !AttributeTable::new(&requests, attributes, &is_selected).rank_terms().is_empty()
    };
    assert_eq!(requests.chunks(4).take(30).filter(has_difference).count(), 0);
}

#[test]
fn a_missing_header_with_many_values_is_a_cause_and_a_masked_value_is_none() {
    let mut file = run_with_cause(Cause::Chance, 2_000, 4);
    let from_us = build_run_view(&file).file.explanations.slow.unwrap().0.from_us;
    let mut requests = std::mem::take(&mut file.sample.requests);
    for (index, request) in requests.iter_mut().enumerate() {
        let is_slow = request.took_us >= from_us;
        request.labels = vec![("a-plan".into(), if is_slow { OWN_VALUE } else { "free" }.into())];
        request.labels.extend((!is_slow).then(|| ("age".into(), index.to_string().into())));
    }
    file.sample = SampledRequests::new(requests, MAX_SAMPLE_BYTES);
    let headline = headline_of(&build_run_view(&file));
    assert!(headline.ends_with("All of the slow ones have no Age."), "{headline}");
}
