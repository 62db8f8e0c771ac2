//! Comparisons of simulated clusters name the true winner, and keep their subject in every output.

mod bounds;
pub mod views;

use fwit_analysis::grouping::{Grouping, GroupingChoice};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{LatencySummary, Measure, OperationKind, Percentile, RunView};
use fwit_export::ReportView;
use fwit_plan::plan::serialization::parse_plan;
use fwit_stats::random::RandomStream;
use fwit_test_support::simulated::simulate_plan;
use fwit_view_model::answer::Answer;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::comparison::{ComparisonInput, comparison_document};
use fwit_view_model::document::{BuiltTabs, Document};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::view_state::{ResultTab, ResultViewState};
use serde_json::{Value, json};

const ROUTINGS: [&str; 4] = ["leader", "home", "followers", "nearest"];

fn simulate(plan: &Value, id: &str) -> RunView {
    let plan = parse_plan(&plan.to_string()).unwrap();
    build_run_view(&simulate_plan(plan, id, None, &Default::default()))
}

pub fn compare(runs: &[&RunView], tabs: BuiltTabs) -> Document {
    let grouping = Grouping::new(runs, &[], &GroupingChoice::default());
    let names = grouping.run_names(runs);
    comparison_document(ComparisonInput {
        measure: Measure::Cluster,
        control: None,
        runs,
        whole_runs: runs,
        styles: &RunStyle::for_names(&names),
        intervals: None,
        selection: &RunSelection::default(),
        percentile: Percentile::P50,
        grouping: Some(&grouping),
        tabs,
    })
}

/// The name of each run is its routing. The first node leads.
fn run_with_routing(distances_ms: [f64; 3], clients: u32, routing: &str) -> RunView {
    let nodes =
        distances_ms.map(|ms| json!({ "distance": { "mean_ms": ms, "jitter_ms": ms / 20.0 } }));
    let plan = json!({
        "name": routing,
        "cluster": { "protocol": "sim", "sim": { "nodes": nodes } },
        "load": { "clients": clients, "warmup_s": 1, "duration_s": 6 },
        "mix": { "get": 3, "set": 1 },
        "read_from": routing,
    });
    simulate(&plan, &format!("{routing}{clients}"))
}

/// The mean read of the slowest client and of all, the mean write, and the time per request.
fn costs(run: &RunView) -> [f64; 4] {
    let get = run.ops.iter().position(|(name, _)| name == "get").unwrap();
    let reads = run.clients.iter().map(|client| client.ops[get].mean_us);
    [
        reads.clone().fold(0.0, f64::max),
        reads.sum::<f64>() / run.clients.len() as f64,
        run.summary_of_kind(OperationKind::Write).unwrap().mean_us,
        1.0 / run.total.rate_per_s,
    ]
}

/// Whether `a` is 30 % better in something, and worse in nothing by more than `tolerance`.
fn leads(a: &RunView, b: &RunView, tolerance: f64) -> bool {
    let ratios = Vec::from_iter(costs(a).into_iter().zip(costs(b)).map(|(a, b)| b / a));
    ratios.iter().all(|ratio| *ratio >= 1.0 - tolerance) && ratios.iter().any(|ratio| *ratio >= 1.3)
}

/// Sorted.
fn winners(document: &Document) -> Vec<&'static str> {
    let text = document.headline.text.to_lowercase();
    let named = text.split_once(" is best").or(text.split_once(" are best"));
    let (names, _) = named.filter(|(names, _)| *names != "none").unwrap_or_default();
    ROUTINGS.into_iter().filter(|routing| names.contains(routing)).collect()
}

#[test]
fn the_winner_is_never_dominated_and_depends_on_no_baseline() {
    let mut random = RandomStream::new(1, "clusters", 0);
    let (mut with_leader, mut named) = (0, 0);
    for _ in 0..100 {
        let distances_ms = [(); 3].map(|()| 10.0 + f64::from(random.uniform_below(110)));
        let runs = ROUTINGS.map(|routing| run_with_routing(distances_ms, 12, routing));
        let documents = Vec::from_iter((0..runs.len()).map(|baseline| {
            let mut order = Vec::from_iter(&runs);
            order.rotate_left(baseline);
            compare(&order, BuiltTabs::Only(ResultTab::Summary))
        }));
        let best = winners(&documents[0]);
        let context = format!("{distances_ms:?}: {:?}", documents[0].headline);
        for document in &documents {
            assert_eq!(winners(document), best, "{:?} after {context}", document.headline);
        }
        for run in &runs {
            let mut others = runs.iter().filter(|other| other.file.id != run.file.id);
            let is_best = best.contains(&run.file.name.as_str());
            assert!(!is_best || !others.clone().any(|other| leads(other, run, 0.0)), "{context}");
            if others.all(|other| leads(run, other, 0.05)) {
                with_leader += 1;
                named += u32::from(is_best && best.len() == 1);
            }
        }
    }
    println!("the winner is named in {named} of {with_leader} clusters with a clear one");
    assert!(with_leader >= 20 && 100 * named >= 95 * with_leader, "{named} of {with_leader}");
}

#[test]
fn a_sweep_names_its_winner_and_the_tiles_show_it() {
    let loads = [4, 8, 16].into_iter();
    let runs = loads
        .flat_map(|clients| ROUTINGS.map(|it| run_with_routing([60.0, 5.0, 30.0], clients, it)));
    let runs = Vec::from_iter(runs);
    let document = compare(&Vec::from_iter(&runs), BuiltTabs::All);
    assert!(
        document.headline.text.contains("nearest nodes are best throughout"),
        "{:?}",
        document.headline
    );
    for tile in document.board.iter().flat_map(|column| &column.tiles) {
        assert!(tile.keys.as_ref().unwrap().candidate.name.contains("nearest"), "{tile:?}");
    }
    let report = fwit_export::render_html_report(&document);
    assert_eq!(report.matches("✓ reads from the nearest").count(), 3);
}

fn tiles(document: &Document) -> Vec<String> {
    let tiles = document.board.iter().flat_map(|column| &column.tiles);
    tiles
        .map(|tile| tile.label_and_value())
        .map(|(label, value)| format!("{label}: {value}"))
        .collect()
}

#[test]
fn two_faults_are_compared_by_their_outages() {
    let [long, short] = [6, 3].map(|pause_s| build_run_view(&views::run_with_outage(pause_s).file));
    let document = compare(&[&long, &short], BuiltTabs::All);
    let [before, after] =
        [&long, &short].map(|run| format!("{:.2}", run.outages[0].duration().as_secs()));
    let clause = format!("the outage lasts {after} s instead of {before} s");
    assert!(document.headline.text.contains(&clause), "{:?}", document.headline);
    assert!(
        tiles(&document)[0].starts_with(&format!("Outage: {before} → {after} s")),
        "{:?}",
        tiles(&document)
    );
    for text in [
        fwit_export::render_markdown_summary(&document),
        fwit_export::render_html_report(&document),
    ] {
        assert!(text.contains("the outage lasts") && text.contains("s shorter"), "{text}");
    }
}

#[test]
fn a_report_has_its_view_and_names_no_other_source() {
    let address = "#/compare/b,a?names=%22new%22%3C,old&pairs=x,y&baseline=old";
    let Route::Compare(runs) = Route::parse(&format!("{address}&from=https://other.example/b,"))
    else {
        panic!()
    };
    let state = ResultViewState { percentile: Percentile::P99, ..ResultViewState::default() };
    let report =
        ReportView { state: state.clone(), compared: Some(runs) }.embed_in("<title>a</title>");
    let opened = ReportView::of_report(&report).unwrap();
    assert_eq!(
        (opened.state, Route::Compare(opened.compared.unwrap())),
        (state, Route::parse(address))
    );
}

#[test]
fn the_csv_has_the_medians_of_the_groups_of_clients() {
    let runs = ["leader", "home"].map(|routing| run_with_routing([80.0, 20.0, 20.0], 12, routing));
    let csv =
        fwit_export::render_groups_csv(&compare(&runs.each_ref(), BuiltTabs::Figures)).unwrap();
    let line = csv.lines().rfind(|line| line.contains("read p50 on followers,ms,")).unwrap();
    let typical_ms: f64 =
        line.split_once(",ms,").unwrap().1.split(',').next().unwrap().parse().unwrap();
    assert!((19.0..23.0).contains(&typical_ms) && line.ends_with(",better,cluster"), "{line}");
}

#[test]
fn a_change_of_the_median_of_all_reads_is_not_shown_beside_the_medians_of_groups() {
    let nodes = [50, 20, 20].map(|ms| json!({ "distance": { "mean_ms": ms, "jitter_ms": 4 } }));
    // The two reads take different times, so no group has one median of both.
    let runs = [1, 2].map(|seed| {
        let plan = json!({
            "seed": seed,
            "cluster": { "protocol": "sim", "sim": { "nodes": nodes, "factors": { "blob_get": 300 } } },
            "load": { "clients": 12, "warmup_s": 0, "duration_s": 20, "think_ms": 50 },
            "mix": { "get": 3, "blob_get": 1, "set": 1 },
            "read_from": "home",
        });
        simulate(&plan, &seed.to_string())
    });
    let document = compare(&runs.each_ref(), BuiltTabs::All);
    let mut tiles = document.board.iter().flat_map(|column| &column.tiles);
    let reads = tiles.find(|tile| tile.name == "Reads").unwrap();
    assert!(reads.value.contains(" to ") && reads.change.is_none(), "{reads:?}");
}

#[test]
fn groups_of_clients_explain_a_changed_median_but_no_changed_tail() {
    let before = run_with_routing([60.0, 5.0, 5.0], 12, "home");
    let reason_with = |change: fn(&mut LatencySummary)| {
        let mut after = before.clone();
        (after.file.id, after.file.name) = ("after".into(), "after".into());
        let writes = after.by_kind.iter_mut().filter(|(kind, _)| *kind == OperationKind::Write);
        writes.for_each(|(_, latency)| change(latency));
        let rows = after.by_op.iter_mut().filter(|row| row.op.as_deref() == Some("set"));
        rows.for_each(|row| change(&mut row.cluster));
        let headline = compare(&[&before, &after], BuiltTabs::All).headline;
        assert!(headline.text.contains("slower"), "{headline:?}");
        headline.reason()
    };
    let of_median = reason_with(|it| it.at_us = it.at_us.map(|us| 5 * us));
    assert!(of_median.contains("clients on followers"), "{of_median}");
    let of_tail = reason_with(|it| it.at_us[1..].iter_mut().for_each(|us| *us *= 5));
    assert!(!of_tail.contains("clients on"), "{of_tail}");
}

#[test]
fn sticky_clients_are_not_placed_on_the_node_that_they_have_left() {
    let nodes = [60.0, 5.0, 5.0].map(|ms| json!({ "distance": { "mean_ms": ms } }));
    for (sticky, place) in [(false, "clients on "), (true, "clients from ")] {
        // With few writes, sticky clients stay at home for most of their reads.
        let plan = json!({
            "cluster": { "protocol": "sim", "sim": { "nodes": nodes } },
            "load": { "clients": 12, "warmup_s": 0, "duration_s": 3 },
            "mix": { "get": 100, "set": 1 },
            "sticky": sticky,
        });
        let reason = Answer::from_run(&simulate(&plan, "a")).headline.reason();
        assert!(reason.contains(place), "{reason}");
    }
}
