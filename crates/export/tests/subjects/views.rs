//! Each subject has the same headline and figures in every view of it.

use std::cell::RefCell;
use std::io::Cursor;
use std::rc::Rc;

use fwit_analysis::run::client_groups::Requests;
use fwit_analysis::run::link::{
    LinkOptions, MAX_COMPARISON_LINK_CHARS, decode_run_link, encode_run_link,
};
use fwit_analysis::run::select::{ComparedPart, build_selection_view};
use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, RunFile};
use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::StopHandle;
use fwit_engine::load::request_log::{LoggedRequest, RequestLog, RequestOrigin};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_import::{ImportedItem, import_file};
use fwit_plan::plan::Plan;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::timeline::{TimelineEvent, TimelineEventKind};
use fwit_test_support::rest_api::RestApi;
use fwit_test_support::simulated::simulate_with_log;
use fwit_test_support::test_run::TestRun;
use fwit_view_model::document::RunFilters;
use fwit_view_model::document::live::{LiveInput, live_document};
use fwit_view_model::document::run::run_document;
use fwit_view_model::page::view_state::{ChartSubject, EnlargedView};

use super::*;

const ZOOM_S: (u32, u32) = (4, 16);

pub(super) struct Recorded {
    pub file: RunFile,
    /// The last one of the measured time.
    live: LiveSnapshot,
}

pub(super) fn record(
    plan: Plan,
    transport: impl Transport + 'static,
    clock: &VirtualClock,
) -> Recorded {
    let id = plan.name.clone();
    let run = TestRun::new(plan, transport, clock.clone(), id, None, StopHandle::default());
    let live = RefCell::new(LiveSnapshot::default());
    let observe = |run: &TestRun| {
        if (18.0..19.0).contains(&clock.now().as_secs()) {
            *live.borrow_mut() = run.live_snapshot(0);
        }
    };
    let ended = clock.block_on(run.execute(observe)).unwrap().unwrap();
    Recorded { file: run.to_run_file(ended, &Default::default()), live: live.into_inner() }
}

fn record_simulation(plan: &Value) -> Recorded {
    let plan = parse_plan(&plan.to_string()).unwrap();
    let clock = VirtualClock::default();
    let transport = SimTransport::new(plan.cluster.sim.as_ref().unwrap(), plan.seed, clock.clone());
    record(plan, transport, &clock)
}

pub(super) fn run_with_outage(pause_s: u32) -> Recorded {
    let election = json!({ "mean_ms": 1_000 * pause_s, "jitter_ms": 0 });
    let outages = json!([{ "node": "n1", "at_s": 5 }]);
    let mut recorded = record_simulation(&json!({
        "name": format!("paused for {pause_s} s"),
        "cluster": { "protocol": "sim", "sim": { "nodes": [{}, {}, {}], "election": election, "outages": outages } },
        "load": { "clients": 6, "warmup_s": 0, "duration_s": 20, "think_ms": 50 },
    }));
    // The simulator has its own outages, and takes no faults.
    for file in [&mut recorded.file, &mut recorded.live.view.file] {
        let (kind, description) = (TimelineEventKind::Fault, "stop n1".into());
        file.timeline.push(TimelineEvent { at_s: 5.0, until_s: 6.0, kind, description });
    }
    recorded
}

fn run_of_shop(name: &str, payment_ms: u64, failing_every: Option<u32>) -> Recorded {
    let api = RestApi::default();
    for (path, ms) in [("/products", 30), ("/pay", payment_ms)] {
        api.state().delays.insert(path.into(), Micros(1_000 * ms));
    }
    let mut payments = 0_u32;
    api.respond_instead(move |request, _| {
        payments += u32::from(request.path == "/pay");
        let fails =
            request.path == "/pay" && failing_every.is_some_and(|n| payments.is_multiple_of(n));
        Some((if fails { 502 } else { 200 }, json!({})))
    });
    let plan = json!({
        "name": name,
        "url": "http://shop.test",
        "load": { "clients": 4, "warmup_s": 0, "duration_s": 20 },
        "steps": [{ "get": "/products", "think": "50ms" }, { "get": "/pay" }],
    });
    record(parse_plan(&plan.to_string()).unwrap(), api.clone(), &api.clock)
}

fn cluster_plan(name: &str, distances_ms: [f64; 3], is_sticky: bool) -> Value {
    let nodes =
        distances_ms.map(|ms| json!({ "distance": { "mean_ms": ms, "jitter_ms": ms / 20.0 } }));
    json!({
        "name": name,
        "cluster": { "protocol": "sim", "sim": { "nodes": nodes } },
        "load": { "clients": 12, "warmup_s": 0, "duration_s": 20, "think_ms": 50 },
        "mix": { "get": 3, "set": 1 },
        "disable_leader_stickiness": !is_sticky,
    })
}

fn run_of_cluster(name: &str, distances_ms: [f64; 3], is_sticky: bool) -> Recorded {
    record_simulation(&cluster_plan(name, distances_ms, is_sticky))
}

const FAR_LEADER_MS: [f64; 3] = [90.0, 20.0, 20.0];

/// A part of the headline, the first tile's name, and the runs.
fn subjects() -> [(&'static str, &'static str, [Recorded; 2]); 5] {
    let shop = || run_of_shop("before", 40, None);
    let near = run_of_cluster("before", [20.0; 3], true);
    [
        ("the outage lasts", "Outage", [6, 3].map(run_with_outage)),
        ("so a pass takes", "Time per pass", [shop(), run_of_shop("after", 120, None)]),
        ("of the passes fail", "Time per pass", [shop(), run_of_shop("after", 40, Some(3))]),
        (
            "even out at",
            "Reads",
            [false, true].map(|it| run_of_cluster(&it.to_string(), FAR_LEADER_MS, it)),
        ),
        ("slower", "Reads", [near, run_of_cluster("after", [60.0; 3], true)]),
    ]
}

/// The document of a comparison, and its table as CSV.
pub fn show<const N: usize>(files: [&RunFile; N], selection: &RunSelection) -> (Document, String) {
    let whole = files.map(build_run_view);
    let part = ComparedPart::new(files.into_iter(), selection.clone(), Default::default());
    let selected = files.map(|file| part.extract_from(file).1);
    let names = Vec::from_iter(["a", "b", "c"].into_iter().take(N).map(String::from));
    let (runs, grouping) = (&selected.each_ref(), Grouping::of_single_runs(names.clone()));
    let [document, figures] = [BuiltTabs::All, BuiltTabs::Figures].map(|tabs| {
        comparison_document(ComparisonInput {
            measure: Measure::Cluster,
            control: None,
            runs,
            whole_runs: &whole.each_ref(),
            styles: &RunStyle::for_names(&names),
            intervals: None,
            selection,
            percentile: Percentile::P50,
            grouping: Some(&grouping),
            tabs,
        })
    });
    (document, fwit_export::render_groups_csv(&figures).unwrap())
}

fn through_link(file: &RunFile, selection: &RunSelection) -> RunFile {
    let selection = selection.clone();
    let options = LinkOptions { selection, is_for_comparison: true, ..LinkOptions::default() };
    decode_run_link(&encode_run_link(file, &options).unwrap()).unwrap()
}

fn through_report(document: &Document, files: [&RunFile; 2], selection: &RunSelection) -> Document {
    let state = ResultViewState { selection: selection.clone(), ..ResultViewState::default() };
    let report = fwit_export::render_html_report(document);
    let report = ReportView { state, compared: None }.embed_in(&report);
    let packed = files.map(|file| fwit_export::pack_file_for_report(&json!(file).to_string()));
    let report = fwit_export::embed_files_in_report(&report, &packed);
    let mut opened = Vec::new();
    import_file("report.html", Cursor::new(&report), &mut |_| true, &mut |entry| {
        let ImportedItem::Run(run) = entry.item.unwrap() else { panic!() };
        opened.push(*run);
    });
    show([&opened[0], &opened[1]], &ReportView::of_report(&report).unwrap().state.selection).0
}

/// Those of the tiles' values, without errors.
fn numbers_of_tiles(document: &Document) -> Vec<String> {
    let tiles = document.board.iter().flat_map(|column| &column.tiles);
    let texts =
        tiles.filter(|it| it.unit != "%").flat_map(|it| it.before.iter().chain([&it.value]));
    texts.flat_map(|text| text.split(" or ")).map(String::from).collect()
}

/// Its typical values as a tile would round them. Times are also given in seconds.
pub fn numbers_of_csv(csv: &str) -> Vec<String> {
    let mut lines = csv.lines().map(|line| Vec::from_iter(line.rsplit(',')));
    let column = lines.next().unwrap().iter().position(|name| *name == "typical").unwrap();
    let values = lines.filter_map(|cells| cells[column].parse::<f64>().ok());
    values.flat_map(|value| [value, value / 1e3]).map(format_three_significant_digits).collect()
}

#[test]
fn a_comparison_has_the_same_headline_and_figures_in_every_view() {
    let zoom = RunSelection { seconds: Some(ZOOM_S), ..RunSelection::default() };
    for (clause, first_tile, runs) in subjects() {
        let files = runs.each_ref().map(|run| &run.file);
        for selection in [&RunSelection::default(), &zoom] {
            let (screen, csv) = show(files, selection);
            let shown = (&screen.headline.text, tiles(&screen));
            let context = format!("{:?}: {shown:?}", selection.seconds);
            assert!(shown.0.contains(clause) && shown.1[0].starts_with(first_tile), "{context}");

            let linked = files.map(|file| through_link(file, selection));
            let (link, _) = show(linked.each_ref(), selection);
            for other in [link, through_report(&screen, files, selection)] {
                assert_eq!((&other.headline.text, tiles(&other)), shown);
            }
            assert_eq!(csv.lines().next().unwrap().contains(",filter,"), !selection.is_whole_run());
            let markdown = fwit_export::render_markdown_summary(&screen);
            assert!(markdown.contains(clause), "{markdown}");
            for number in numbers_of_tiles(&screen) {
                assert!(markdown.contains(&number), "{number} of {context} in {markdown}");
                assert!(numbers_of_csv(&csv).contains(&number), "{number} of {context} in {csv}");
            }
        }
    }
}

fn line_labels(document: &Document) -> Vec<String> {
    let chart = document.board[0].chart.clone().unwrap().chart.unwrap().unwrap();
    chart.legend().into_iter().map(|entry| entry.label).collect()
}

#[test]
fn the_live_view_has_the_subject_of_its_run() {
    let style = &RunStyle::default_for_index(0);
    let document_of = |run: &Recorded| {
        let live = &run.live;
        assert_eq!(live.phase, LiveRunPhase::Measuring);
        let seconds = &live.view.seconds;
        let input = LiveInput {
            live,
            next: None,
            seconds,
            total_s: 20.0,
            style,
            baseline: None,
            findings: &[],
        };
        live_document(input, BuiltTabs::Only(ResultTab::Summary))
    };
    let groups = document_of(&run_of_cluster("a", FAR_LEADER_MS, false));
    assert_eq!(line_labels(&groups), ["on followers", "on the leader"]);

    let passes = document_of(&run_of_shop("a", 120, None));
    assert_eq!(passes.headline.text, "So far, passes take 154 ms.");
    assert_eq!(
        tiles(&passes)[..2],
        ["Time per pass p50 so far: 154 ms", "GET /pay p50 so far: 122 ms"]
    );

    let outage = document_of(&run_with_outage(6));
    assert!(outage.headline.text.contains("the outage lasted"), "{:?}", outage.headline);
    assert!(
        tiles(&outage).iter().any(|tile| tile.starts_with("Outage so far: 6.")),
        "{:?}",
        tiles(&outage)
    );
}

/// The client, the end and the latency of each successful read.
#[derive(Debug, Default)]
struct Reads(RefCell<Vec<(usize, Micros, Micros)>>);

impl RequestLog for Reads {
    fn record(&self, request: &LoggedRequest<'_>) {
        if let RequestOrigin::Load { client, .. } = request.origin
            && request.operation == "get"
            && request.outcome.is_success()
        {
            let LoggedRequest { issued, latency, .. } = *request;
            self.0.borrow_mut().push((client as usize, issued + latency, latency));
        }
    }
}

#[test]
fn a_zoom_has_the_medians_of_its_own_seconds_for_each_group_of_clients() {
    let mut plan = cluster_plan("a", FAR_LEADER_MS, false);
    for node in plan["cluster"]["sim"]["nodes"].as_array_mut().unwrap() {
        node["distance"]["jitter_ms"] = json!(8);
    }
    let reads = Rc::new(Reads::default());
    let mut file = simulate_with_log(parse_plan(&plan.to_string()).unwrap(), "a", reads.clone());
    let start = reads.0.borrow().iter().map(|(_, end, latency)| *end - *latency).min().unwrap();
    let selection = RunSelection { seconds: Some((7, 9)), ..RunSelection::default() };
    let recount_us = |is_on_leader: bool| {
        let reads = reads.0.borrow();
        let own = reads.iter().filter(|(client, end, _)| {
            (file.clients[*client].home == "n1") == is_on_leader
                && (7.0..9.0).contains(&end.since(start).as_secs())
        });
        let mut latencies = Vec::from_iter(own.map(|(.., latency)| latency.0));
        latencies.sort_unstable();
        latencies[(latencies.len() - 1) / 2] as f64
    };
    let medians_us = |run: &RunView| run.client_groups.medians_us(Requests::READS);
    let zoomed = medians_us(&build_selection_view(&file, &selection).run);
    assert_eq!(zoomed.len(), 2);
    for (found, expected) in zoomed.iter().zip([false, true].map(recount_us)) {
        assert!((found / expected - 1.0).abs() < 0.01, "{found} for {expected}");
    }

    // An older file has the groups only for the whole run.
    let ops = file.series.seconds.iter_mut().flat_map(|second| second.ops.values_mut());
    ops.for_each(|op| op.homes.clear());
    let (whole, part) = (build_run_view(&file), build_selection_view(&file, &selection));
    assert!(medians_us(&part.run) == medians_us(&whole) && medians_us(&whole) != zoomed);
    let document =
        run_document(&whole, RunFilters { selection: Some(&part), ..RunFilters::default() });
    assert!(document.caveats.lines().concat().contains("those of the whole run"));
    assert_eq!(line_labels(&document)[..2], ["reads, on followers", "reads, on the leader"]);
}

#[test]
fn a_long_link_has_the_exact_tails_of_the_groups_if_they_are_shown() {
    let mut plan = cluster_plan("a", FAR_LEADER_MS, false);
    plan["load"]["duration_s"] = json!(300);
    let file = record_simulation(&plan).file;
    let tails_us = |file: &RunFile| {
        let clients = build_run_view(file).client_groups;
        let groups = clients.groups_of(Requests::READS).iter();
        Vec::from_iter(groups.map(|it| clients.sample_of(it, Requests::READS).quantile_us(0.99)))
    };
    let linked = |percentile| {
        let options = LinkOptions { percentile, ..LinkOptions::default() };
        tails_us(&decode_run_link(&encode_run_link(&file, &options).unwrap()).unwrap())
    };
    assert_eq!(linked(Percentile::P99), tails_us(&file));
    assert_ne!(linked(Percentile::P50), tails_us(&file));
}

#[test]
fn filtered_markdown_has_the_failures_of_the_screen_and_names_what_is_unfiltered() {
    let file = run_of_shop("a", 40, Some(3)).file;
    let selection = RunSelection { seconds: Some((4, 6)), ..RunSelection::default() };
    let (whole, part) = (build_run_view(&file), build_selection_view(&file, &selection));
    let markdown_of = |selection| {
        let document = run_document(&whole, RunFilters { selection, ..RunFilters::default() });
        fwit_export::render_markdown_summary(&document)
    };
    let passes_of = |run: &RunView| format!("| {} |", run.file.flows[0].completed);
    let (filtered, unfiltered) = (markdown_of(Some(&part)), markdown_of(None));
    let (lead, details) = filtered.split_once("<details>").unwrap();
    assert!(
        unfiltered.contains(&passes_of(&whole)) && !unfiltered.contains("· whole run"),
        "{unfiltered}"
    );
    assert!(lead.contains(&passes_of(&part.run)) && !lead.contains(&passes_of(&whole)), "{lead}");
    assert!(details.contains("Checks and timing · whole run"), "{details}");
}

/// Two reads with similar latencies, and clients in two groups.
fn run_with_two_reads(seed: u64, read_from: &str) -> RunFile {
    let mut plan = cluster_plan(&format!("{read_from}{seed}"), [50.0, 30.0, 30.0], true);
    for node in plan["cluster"]["sim"]["nodes"].as_array_mut().unwrap() {
        node["distance"]["jitter_ms"] = json!(4);
    }
    plan["load"]["duration_s"] = json!(60);
    plan["mix"] = json!({ "get": 3, "blob_get": 1, "set": 1 });
    plan["read_from"] = json!(read_from);
    plan["seed"] = json!(seed);
    record_simulation(&plan).file
}

#[test]
fn a_link_has_the_exact_medians_of_groups_or_marks_them() {
    let files =
        [(1, "home"), (2, "home"), (3, "followers")].map(|(seed, it)| run_with_two_reads(seed, it));
    let max_chars = MAX_COMPARISON_LINK_CHARS / files.len();
    let options = LinkOptions { max_chars, is_for_comparison: true, ..LinkOptions::default() };
    let linked = files
        .each_ref()
        .map(|it| decode_run_link(&encode_run_link(it, &options).unwrap()).unwrap());
    assert!(linked.iter().all(|file| file.series.coarse.is_some()));

    for (file, linked) in files.iter().zip(&linked) {
        let [own, of_link] = [file, linked].map(|file| build_run_view(file).client_groups);
        for requests in [Requests::All, Requests::READS, Requests::Operation("get")] {
            assert_eq!(of_link.medians_us(requests), own.medians_us(requests), "{requests:?}");
        }
    }
    let all = RunSelection::default();
    let [screen, link] = [&files, &linked].map(|files| show(files.each_ref(), &all).0);
    assert!(tiles(&screen)[0].contains(" or "), "{:?}", tiles(&screen));
    assert_eq!(
        (tiles(&link), &link.headline, &link.facts),
        (tiles(&screen), &screen.headline, &screen.facts)
    );

    // The reader chooses another filter. Its figures are exact until the seconds must be coarse.
    let zoom = RunSelection { seconds: Some(ZOOM_S), ..RunSelection::default() };
    let zoomed_tile = |file: &RunFile| {
        let part = build_selection_view(file, &zoom);
        let filters = RunFilters { selection: Some(&part), ..RunFilters::default() };
        tiles(&run_document(&build_run_view(file), filters)).remove(0)
    };
    let mut ever_shorter = (5..=21).rev().map(|thousands| {
        let options = LinkOptions { max_chars: 1_000 * thousands, ..options.clone() };
        decode_run_link(&encode_run_link(&files[0], &options).unwrap()).unwrap()
    });
    assert_eq!(zoomed_tile(&ever_shorter.next().unwrap()), zoomed_tile(&files[0]));
    let tile = zoomed_tile(&ever_shorter.find(|file| file.series.coarse.is_some()).unwrap());
    assert!(tile.contains(": ≈") && tile.contains(" or "), "{tile}");
}

#[test]
fn an_enlarged_chart_stays_when_a_filter_gives_its_column_away() {
    let runs = [6, 3].map(run_with_outage);
    let files = runs.each_ref().map(|run| &run.file);
    let after_outage = RunSelection { seconds: Some((14, 20)), ..RunSelection::default() };
    let [whole, part] = [RunSelection::default(), after_outage].map(|it| show(files, &it).0);
    let title = |document: &Document, view| {
        let state = ResultViewState { enlarged: Some(view), ..ResultViewState::default() };
        let panel = document.clone().as_viewed(&state).enlarged.unwrap().chart.unwrap();
        panel.chart.unwrap().unwrap().title().to_owned()
    };
    assert_ne!(title(&whole, whole.enlarge(0)), title(&part, part.enlarge(0)));
    assert_eq!(title(&part, whole.enlarge(0)), title(&whole, whole.enlarge(0)));
    let subject = Some(ChartSubject::Latency(Some(OperationKind::Write)));
    let of_writes = EnlargedView { column: 1, subject, ..EnlargedView::default() };
    assert_eq!(title(&whole, of_writes), "Write latency over time");
}

#[test]
fn a_report_has_the_enlarged_chart_with_its_keys_and_its_range() {
    let runs = [20.0, 60.0].map(|ms| run_of_cluster(&ms.to_string(), [ms; 3], true).file);
    let document = show(runs.each_ref(), &RunSelection::default()).0;
    let view = EnlargedView { shows_difference: true, range: Some((4, 8)), ..document.enlarge(1) };
    let state = ResultViewState { enlarged: Some(view), ..ResultViewState::default() };
    let [plain, enlarged] = [document.clone(), document.as_viewed(&state)]
        .map(|it| fwit_export::render_html_report(&it));
    for part in ["Write latency over time: change", "within noise"] {
        assert!(enlarged.contains(part) && !plain.contains(part), "{part}");
    }
    // The notes of rough percentiles have these words too.
    let [before, after] = [&plain, &enlarged].map(|it| it.matches("successful requests").count());
    assert!(after > before, "{before}, {after}");
    assert!(
        plain.contains("Read latency over time") && !enlarged.contains("Read latency over time")
    );
}

#[test]
fn the_picture_of_a_small_chart_names_its_percentile() {
    let run = run_with_routing([5.0; 3], 6, "home");
    let filters = RunFilters { percentile: Some(Percentile::P95), ..RunFilters::default() };
    let board = run_document(&run, filters).board;
    let panel = board[0].chart.as_ref().unwrap();
    let chart = panel.chart.clone().unwrap().unwrap();
    let title = panel.caption(&chart, &Default::default()).title;
    assert!(title.ends_with(" (p95)"), "{title}");
}
