//! Tests of what a comparison shows first.

use fwit_analysis::checks::{Check, CheckKind};
use fwit_analysis::grouping::labels::distinguishing_names;
use fwit_analysis::run::link::decode_run_link;
use fwit_analysis::run::operation_aliases::OperationAliases;
use fwit_analysis::run::sample::sample_run_file;
use fwit_analysis::run::select::ComparedPart;
use fwit_analysis::run::summary::{build_first_screen_view, build_run_view};
use fwit_analysis::run::view::{
    LeaderSpan, LeadershipHistory, OperationKind, RunFile, TimelineEvent, TimelineEventKind,
    WriteGap,
};
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::flows::{FlowResult, FlowStepResult};
use fwit_run_file::format::OperationRecord;
use fwit_run_file::health::ThresholdResult;
use fwit_run_file::import_source::LATENCY_STEP_US;

use super::*;
use crate::comparison::changes::list_differences;
use crate::document::{Block, Cause, DocumentTable, RowKind};
use crate::page::view_state::ResultTab;

/// A run with 20 + `more_per_s` requests per second, of which half are writes.
fn run(is_sticky: bool, read_ms: u64, write_ms: u64, more_per_s: usize) -> RunFile {
    let latencies =
        |_, op: &str| vec![if op == "get" { read_ms } else { write_ms }; 10 + more_per_s / 2];
    let mut file = sample_run_file("same", 20, latencies);
    file.plan.sticky = is_sticky;
    file
}

pub(crate) fn compare(files: &[RunFile], selection: &RunSelection) -> Document {
    compare_at(files, selection, Percentile::P50, BuiltTabs::All)
}

fn compare_at(
    files: &[RunFile],
    selection: &RunSelection,
    percentile: Percentile,
    tabs: BuiltTabs,
) -> Document {
    let whole: Vec<RunView> = files.iter().map(build_run_view).collect();
    let part = ComparedPart::new(files.iter(), selection.clone(), OperationAliases::new());
    let parts: Vec<RunView> = files.iter().map(|file| part.extract_from(file).1).collect();
    let whole_runs = &Vec::from_iter(&whole);
    let runs = &Vec::from_iter(&parts);
    let names = distinguishing_names(whole_runs);
    let styles = &RunStyle::for_names(&names);
    comparison_document(ComparisonInput {
        grouping: None,
        measure: Measure::Cluster,
        control: None,
        runs,
        whole_runs,
        styles,
        intervals: None,
        selection,
        percentile,
        tabs,
    })
}

fn headline(document: &Document) -> &str {
    &document.headline.text
}

fn reason(document: &Document) -> String {
    document.headline.reason()
}

fn differences(files: &[RunFile]) -> Vec<(String, String)> {
    let views = Vec::from_iter(files.iter().map(build_run_view));
    list_differences(&Vec::from_iter(&views))
}

/// The description and the note of each chart of the board.
fn chart_texts(document: &Document) -> Vec<String> {
    let text = |panel: &crate::document::ChartPanel| {
        let summary = panel.chart.clone().unwrap().map(|chart| chart.summary_text());
        format!("{} {}", summary.unwrap_or_default(), panel.note).trim().into()
    };
    document.board.iter().filter_map(|column| column.chart.as_ref()).map(text).collect()
}

fn tiles(document: &Document) -> Vec<String> {
    let tiles = document.board.iter().flat_map(|column| &column.tiles);
    tiles
        .map(|tile| tile.label_and_value())
        .map(|(label, value)| format!("{label}: {value}"))
        .collect()
}

fn main_table(document: &Document) -> &DocumentTable {
    let Block::Table(table) = &document.sections[0].blocks[0] else { panic!("no table") };
    table
}

#[test]
fn the_selected_percentile_changes_neither_the_headline_nor_its_figures() {
    let files = [run(true, 100, 100, 200), run(false, 22, 163, 200)];
    let at = |percentile| compare_at(&files, &RunSelection::default(), percentile, BuiltTabs::All);
    let median = at(Percentile::P50);
    assert!(headline(&median).contains("reads 4.5× faster"), "{}", headline(&median));
    for percentile in Percentile::ALL {
        let document = at(percentile);
        assert_eq!(headline(&document), headline(&median));
        let table = format!("{:?}", main_table(&document));
        assert!(table.contains("4.5× faster") && table.contains("p50"), "{percentile:?}: {table}");
    }
}

#[test]
fn a_filter_changes_the_values_of_the_tiles_but_not_their_places() {
    let files = [run(true, 100, 100, 20), run(false, 22, 163, 12)];
    assert_eq!(
        tiles(&compare(&files, &RunSelection::default())),
        [
            "Reads p50: 100 → 22.0 ms (4.5× faster)",
            "Writes p50: 100 → 163 ms (63 % slower)",
            "Throughput: 40.0 → 32.0/s (20 % lower)"
        ]
    );
    let writes = RunSelection { kind: Some(OperationKind::Write), ..RunSelection::default() };
    assert_eq!(
        tiles(&compare(&files, &writes)),
        [
            "Reads p50: –",
            "Writes p50: 100 → 163 ms (63 % slower)",
            "Throughput: 20.0 → 16.0/s (20 % lower)"
        ]
    );
}

#[test]
fn a_percentile_with_too_few_samples_is_in_no_tile_chart_or_cell() {
    let files = [run(true, 100, 100, 20), run(false, 22, 163, 12)];
    let few = RunSelection {
        kind: Some(OperationKind::Write),
        seconds: Some((5, 14)),
        ..RunSelection::default()
    };
    let document = compare_at(&files, &few, Percentile::P99, BuiltTabs::All);
    assert_eq!(tiles(&document)[1], "Writes p99: –");
    assert_eq!(chart_texts(&document)[1], "Too few successful requests for p99.");
    let groups = Vec::from_iter(
        main_table(&document).headers.iter().filter_map(|header| header.group.as_ref()),
    );
    assert!(groups.iter().all(|(name, _)| name != "p99"), "{groups:?}");

    let enough = compare_at(&files, &RunSelection::default(), Percentile::P99, BuiltTabs::All);
    assert!(tiles(&enough)[1].starts_with("Writes p99: ≈100 → ≈163 ms"), "{:?}", tiles(&enough));
    assert!(chart_texts(&enough)[1].contains("not sticky: typically 16"));
}

#[test]
fn only_the_open_tab_is_built_and_each_cell_has_one_number() {
    let files = [run(true, 100, 100, 20), run(false, 22, 163, 12)];
    let open =
        |tab| compare_at(&files, &RunSelection::default(), Percentile::P50, BuiltTabs::Only(tab));
    assert!(
        open(ResultTab::Statistics)
            .sections
            .iter()
            .all(|section| section.tab == ResultTab::Details)
    );
    let document = open(ResultTab::Summary);
    assert!(
        document.tabs.len() <= 4
            && document.sections.iter().all(|section| section.tab == ResultTab::Summary)
    );
    let table = main_table(&document);
    let names = Vec::from_iter(
        table.rows.iter().map(|row| (row[0].text.as_str(), row[0].row == RowKind::Child)),
    );
    assert_eq!(names, [("Reads", false), ("get", true), ("Writes", false), ("set", true)]);
    for cell in table.rows.iter().chain(&table.total).flatten() {
        let numbers =
            cell.text.split(' ').filter(|word| word.contains(|c: char| c.is_ascii_digit()));
        assert!(numbers.count() <= 1, "{}", cell.text);
    }
}

#[test]
fn a_ranking_has_the_best_first_and_a_variant_with_more_errors_last() {
    let mut files = [("main", 100), ("failing", 5), ("slow", 150), ("cache", 50)]
        .map(|(name, ms)| RunFile { name: name.into(), ..run(true, ms, ms, 20) });
    let failing = &mut files[1];
    for counts in
        failing.counts.iter_mut().map(|entry| &mut entry.counts).chain(failing.totals.values_mut())
    {
        (counts.unavailable, counts.issued) = (counts.ok / 4, counts.ok + counts.ok / 4);
    }
    let document = compare(&files, &RunSelection::default());
    let order = Vec::from_iter(main_table(&document).rows.iter().map(|row| row[0].text.as_str()));
    assert_eq!(order, ["cache", "main", "slow", "failing"]);
    let is_explained = |text: &String| text.contains("Hatched");
    assert_eq!(
        Vec::from_iter(chart_texts(&document).iter().map(is_explained)),
        [true, true, true, false]
    );
    assert_eq!(tiles(&document)[3], "Errors (main → failing): 0 → 20.0 % (worse)");
}

#[test]
fn stickiness_keeps_its_colour_in_either_order() {
    let files = [run(true, 1, 1, 0), run(false, 1, 1, 0)];
    let colors = |files: &[RunFile]| {
        Vec::from_iter(compare(files, &RunSelection::default()).keys.iter().map(|key| key.color))
    };
    assert_eq!(colors(&files), [1, 0]);
    assert_eq!(colors(&[files[1].clone(), files[0].clone()]), [0, 1]);
}

#[test]
fn headline_covers_latency_and_throughput_and_follows_the_filter() {
    let files = [run(true, 100, 100, 20), run(false, 22, 163, 12)];
    let all = compare(&files, &RunSelection::default());
    assert_eq!(
        headline(&all),
        "Not sticky: reads 4.5× faster, but writes 63 % slower (unconfirmed)."
    );
    assert_eq!(differences(&files)[0], ("Leader-sticky".into(), "yes → no".into()));

    assert!(chart_texts(&all)[0].contains("not sticky: typically 22"), "{:?}", chart_texts(&all));

    let writes = RunSelection { kind: Some(OperationKind::Write), ..RunSelection::default() };
    let writes = compare(&files, &writes);
    assert_eq!(
        headline(&writes),
        "Not sticky is 63 % slower, throughput 20 % lower (unconfirmed) (writes)."
    );
    assert!(
        chart_texts(&writes)[2].contains("not sticky: typically 16"),
        "{:?}",
        chart_texts(&writes)
    );
}

#[test]
fn fault_outage_and_new_leader_are_in_all_charts() {
    let span = |from_s, until_s, node: &str| LeaderSpan {
        from_s,
        until_s,
        node: Some(node.into()),
        term: None,
    };
    let mut faulty = run(true, 6, 6, 20);
    faulty.leadership = Some(LeadershipHistory {
        spans: vec![span(0.0, 12.0, "n1"), span(12.0, 22.0, "n2")],
        gaps: vec![WriteGap::new(7.0, 12.6)],
        ..LeadershipHistory::default()
    });
    let description = "pause n1".into();
    faulty.timeline = vec![TimelineEvent {
        at_s: 7.0,
        until_s: 12.0,
        kind: TimelineEventKind::Fault,
        description,
    }];
    let document = compare(&[run(true, 100, 100, 20), faulty], &RunSelection::default());
    assert_eq!(headline(&document), "Only “with fault” had a write outage of 5.60 s.");
    for text in &chart_texts(&document) {
        let marks = [
            "with fault: pause n1",
            "Outage: with fault: writes, 5.60 s",
            "New leader: with fault: n2",
        ];
        assert!(marks.iter().all(|mark| text.contains(mark)), "{text}");
    }
}

#[test]
fn charts_say_where_they_can_not_follow_the_filter() {
    let files = [run(true, 100, 100, 20), run(false, 22, 163, 12)];
    let node = RunSelection { nodes: vec!["n1".into()], ..RunSelection::default() };
    let document = compare(&files, &node);
    assert_eq!(chart_texts(&document)[0], "For single nodes, see Nodes and clients.");
    assert!(document.sections.iter().any(|section| section.id == "means"));
    let missing = RunSelection { ops: vec!["delete".into()], ..RunSelection::default() };
    assert_eq!(
        headline(&compare(&files, &missing)),
        "“sticky” has no requests to compare (delete)."
    );
}

#[test]
fn a_failed_check_of_the_baseline_does_not_hide_that_of_the_new_run() {
    let [mut baseline, mut new] = [run(true, 100, 100, 20), run(false, 200, 200, 20)];
    for file in [&mut baseline, &mut new] {
        file.checks.push(Check::new(CheckKind::Threshold, "p50 < 1ms"));
        file.thresholds = vec![ThresholdResult {
            text: "p50 < 1ms".into(),
            value: Some(100.0),
            value_text: "100 ms".into(),
            pass: Some(false),
            stopped: false,
        }];
    }
    let document = compare(&[baseline, new], &RunSelection::default());
    let text = headline(&document);
    assert!(text.starts_with("Failed") && text.contains("(not sticky: "), "{text}");
}

#[test]
fn headline_reports_failed_requests_and_checks() {
    let mut broken = run(false, 1, 1, 20);
    for counts in
        broken.counts.iter_mut().map(|entry| &mut entry.counts).chain(broken.totals.values_mut())
    {
        (counts.unavailable, counts.issued) = (3 * counts.ok, 4 * counts.ok);
    }
    let both = compare(&[broken.clone(), broken.clone()], &RunSelection::default());
    assert_eq!(headline(&both), "Failed: the check “requests succeed”, 2 times.");
    let document = compare(&[run(true, 100, 100, 20), broken], &RunSelection::default());
    let text = headline(&document);
    assert!(text.starts_with("Not sticky: errors rose from 0\u{202f}% to 75.0"), "{text}");
}

#[test]
fn a_run_with_an_outage_is_not_ranked_first() {
    let broken =
        sample_run_file("same", 20, |t_s, _| vec![1; if (8..12).contains(&t_s) { 0 } else { 90 }]);
    let files = [
        run(true, 100, 100, 20),
        run(false, 22, 163, 12),
        RunFile { name: "broken".into(), ..broken },
    ];
    let document = compare(&files, &RunSelection::default());
    assert_eq!(headline(&document), "Only “broken” had an outage of at least 4 s.");
    assert!(
        reason(&document).starts_with("None is best in everything: run same, not sticky leads"),
        "{}",
        reason(&document)
    );
}

#[test]
fn runs_are_aligned_at_the_end_of_their_warmups() {
    let mut late = sample_run_file("same", 20, |t_s, _| vec![if t_s < 10 { 10 } else { 30 }; 20]);
    late.window.warmup_s = 7.0;
    let selection = RunSelection { seconds: Some((5, 8)), ..RunSelection::default() };
    let text = headline(&compare(&[run(true, 10, 10, 20), late], &selection)).to_owned();
    assert!(text.contains("reads 3.0× slower"), "seconds 10 to 13 of the second run: {text}");
}

#[test]
fn the_best_variant_must_lead_by_more_than_the_margin() {
    let headline_with = |rival_ms| {
        let files = [("main", 100), ("cache", 50), ("pool", rival_ms)]
            .map(|(name, ms)| RunFile { name: name.into(), ..run(true, ms, 100, 20) });
        headline(&compare(&files, &RunSelection::default())).to_owned()
    };
    assert_eq!(headline_with(70), "cache is best: reads 2.0× faster (unconfirmed).");
    assert_eq!(headline_with(51), "cache and pool are best: reads 2.0× faster (unconfirmed).");
    assert_eq!(headline_with(150), "cache is best: reads 2.0× faster (unconfirmed).");
}

#[test]
fn table_has_no_ratio_for_totals_of_another_mix() {
    let reads = |_, op: &str| if op == "get" { vec![1; 90] } else { vec![50; 10] };
    let files = [run(true, 1, 50, 0), sample_run_file("same", 20, reads)];
    let document = compare(&files, &RunSelection::default());
    let total = main_table(&document).total.clone();
    let texts = Vec::from_iter(total.unwrap().into_iter().map(|cell| cell.text));
    assert!(texts.contains(&"not comparable".into()) && !texts.contains(&"5×".into()), "{texts:?}");
}

#[test]
fn warns_of_different_tests_and_shows_durations_under_a_second() {
    let files = [("CPU", 0.2), ("memory", 0.4)].map(|(test, seconds)| {
        let mut file = run(true, 1, 1, 0);
        file.environment.insert("test".into(), test.into());
        file.window.measured_s = seconds;
        file
    });
    let document = compare(&files, &RunSelection::default());
    assert!(document.caveats.line(Cause::OtherTests).is_some());
    let (_, text) = differences(&files).into_iter().find(|(label, _)| label == "Duration").unwrap();
    assert_eq!(text, "200 ms → 400 ms");
}

#[test]
fn a_preview_has_the_same_first_screen_as_the_whole_view() {
    let links = [
        include_str!("../../../../../tests/fixtures/formats/link-1.txt"),
        include_str!("../../../../../tests/fixtures/formats/link-2.txt"),
    ];
    let mut files = links.map(|link| decode_run_link(link.trim()).unwrap()).to_vec();
    files.push(RunFile {
        series: fwit_run_file::format::TimeSeriesRecord::new(Vec::new()),
        ..files[1].clone()
    });
    for file in files {
        let [preview, whole] =
            [build_first_screen_view(&file, Measure::Cluster), build_run_view(&file)].map(|view| {
                let document =
                    crate::document::run::first_screen_document(&view, Default::default());
                (format!("{:?}", document.text_lead()), chart_texts(&document))
            });
        assert_eq!(preview, whole);
    }
}

#[test]
fn a_difference_within_the_rounding_of_a_file_is_no_change() {
    let mut rounded = run(true, 10, 30, 0);
    rounded.environment.insert(LATENCY_STEP_US.into(), "10000".into());
    let document = compare(&[run(true, 7, 10, 0), rounded], &RunSelection::default());
    assert!(
        headline(&document).ends_with(": writes 3.0× slower (unconfirmed)."),
        "{}",
        headline(&document)
    );
}

#[test]
fn latency_groups_are_named_also_if_the_clocks_differ() {
    let mut files = [
        &include_bytes!("../../../../../tests/fixtures/distant-leader/sticky.json.gz")[..],
        include_bytes!("../../../../../tests/fixtures/distant-leader/not-sticky.json.gz"),
    ]
    .map(|bytes| fwit_analysis::run::read_run_with_view(bytes).unwrap().0);
    let with_one_clock = compare(&files, &RunSelection::default());
    assert!(
        reason(&with_one_clock).contains("reads split into 64.6 and 204 ms"),
        "{}",
        reason(&with_one_clock)
    );
    // As in WebKit, which does not time concurrent requests to one URL.
    files[0].time_sources.page_clock = files[0].time_sources.wire;
    let document = compare(&files, &RunSelection::default());
    assert!(
        reason(&document)
            .contains("9 clients on followers read in 64.6 ms, and 6 on the leader in 204 ms"),
        "{}",
        reason(&document)
    );
    assert!(document.caveats.line(Cause::Clocks).is_some());
}

/// A run against an API, with the same latencies in each second.
fn api_run(id: &str, length_s: u32, latencies_ms: impl Fn(&str) -> Vec<u64>) -> RunFile {
    let mut file = sample_run_file(id, length_s, |_, op| latencies_ms(op));
    let protocol = serde_json::json!({ "title": "API", "operations": [] });
    file.plan.cluster.custom = Some(serde_json::from_value(protocol).unwrap());
    file
}

#[test]
fn unclear_changes_are_ordered_by_the_worst_of_their_columns() {
    let before = api_run("a", 20, |_| vec![100; 20]);
    let after =
        api_run(
            "b",
            20,
            |op| if op == "get" { vec![101; 20] } else { [100, 100, 100, 104].repeat(5) },
        );
    let document = compare(&[before, after], &RunSelection::default());
    assert_eq!(main_table(&document).rows[0][0].text, "set");
}

#[test]
fn an_endpoint_with_too_few_requests_for_a_median_shows_its_maximum() {
    let files = [30, 90].map(|ms| {
        api_run(&ms.to_string(), 4, |op| if op == "get" { vec![10; 50] } else { vec![ms] })
    });
    let document = compare(&files, &RunSelection::default());
    let row = main_table(&document).rows.iter().find(|row| row[0].text == "set").unwrap();
    assert_eq!([&row[1].text, &row[2].text], ["max 30.0", "max 90.0"]);
}

#[test]
fn a_flow_that_begins_to_fail_comes_first_with_its_tail_and_steps_that_filter() {
    let files = [(0, 10), (200, 50)].map(|(failed, get_ms)| {
        let mut file =
            api_run(&failed.to_string(), 20, |op| vec![if op == "get" { get_ms } else { 20 }; 100]);
        let of_step = file.latency.iter().find(|latency| latency.op == "set").unwrap();
        file.flows = vec![FlowResult {
            name: "buy".into(),
            steps: vec![FlowStepResult { op: "set".into(), failed, ..Default::default() }],
            completed: 2_000,
            durations: of_step.hist.clone(),
            ..FlowResult::default()
        }];
        file
    });
    let document = compare(&files, &RunSelection::default());
    let [flow, step, ..] = &main_table(&document).rows[..] else { panic!("no flow") };
    assert!(flow[0].text.starts_with("buy"), "{}", flow[0].text);
    assert!(flow.len() > 4 && flow.iter().all(|cell| !cell.is_dash()), "{flow:?}");
    assert_eq!(step[0].selects_operation.as_deref(), Some("set"));
}

#[test]
fn the_operation_that_the_headline_names_stays_visible_in_a_closed_group() {
    let files = [20, 200].map(|ms| {
        let rare = sample_run_file("rare", 20, |_, op| vec![ms; if op == "set" { 10 } else { 0 }]);
        let renamed =
            serde_json::to_string(&rare).unwrap().replace(r#""op":"set""#, r#""op":"bump""#);
        let rare: RunFile = serde_json::from_str(&renamed).unwrap();
        let mut file = sample_run_file(&ms.to_string(), 20, |_, _| vec![10; 2_000]);
        file.operations.push(OperationRecord::new("bump".into(), OperationKind::Write));
        file.totals.extend(rare.totals.into_values().map(|counts| ("bump".into(), counts)));
        file.counts.extend(rare.counts);
        file.latency.extend(rare.latency);
        file
    });
    let document = compare(&files, &RunSelection::default());
    assert!(headline(&document).contains("bump"), "{}", headline(&document));
    let pinned = main_table(&document).rows.iter().filter(|row| row[0].is_pinned);
    assert_eq!(Vec::from_iter(pinned.map(|row| &row[0].text)), ["bump"]);
}

/// Compares ten seconds of a healthy run with one that has these successes, timeouts and other errors
/// in each second.
fn rows_with_failures(of_get: [usize; 3], of_set: [usize; 3]) -> Vec<String> {
    let counts = |op: &str| if op == "get" { of_get } else { of_set };
    let healthy = api_run("a", 20, |op| vec![10; counts(op).iter().sum()]);
    let mut broken = api_run("b", 20, |op| vec![10; counts(op)[0]]);
    for (op, stats) in broken.series.seconds.iter_mut().flat_map(|second| &mut second.ops) {
        let [_, timeouts, others] = counts(op);
        (0..timeouts).for_each(|_| stats.count_outcome(RequestOutcome::Timeout));
        (0..others).for_each(|_| stats.count_outcome(RequestOutcome::Unavailable));
    }
    broken.plan.load.timeout_ms = 1_000.0;
    let range = RunSelection { seconds: Some((5, 15)), ..RunSelection::default() };
    let document = compare(&[healthy, broken], &range);
    let rows = main_table(&document).rows.iter();
    rows.map(|row| Vec::from_iter(row.iter().map(|cell| cell.text.as_str())).join("|")).collect()
}

#[test]
fn a_run_that_mostly_failed_keeps_its_lower_bounds_and_the_order_of_its_errors() {
    let rows = rows_with_failures([20, 30, 0], [1, 49, 0]);
    assert!(rows[0].starts_with("set|10.0|>1000|"), "{rows:?}");
}

#[test]
fn timeouts_show_a_slowdown_unless_most_requests_have_other_errors() {
    let rows = rows_with_failures([86, 4, 0], [1, 5, 44]);
    assert!(rows[0].starts_with("set|10.0|>1000|–|"), "{rows:?}");
    assert!(rows[1].contains("|≈10.0|>1000|>100× slower|"), "{rows:?}");
    // The headline would add a row for all writes.
    assert_eq!(rows.len(), 2, "{rows:?}");
}
