//! Builds the document of a trend. A series among compared runs has the same board and table.

use fwit_analysis::judgement::series::{JudgedStep, main_step};
use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::view::Percentile;
use fwit_quantities::units::format_three_significant_digits;

use super::SectionLayout::{Main, Titled};
use super::block::new_section;
use super::table::table_row;
use super::{
    Block, BoardColumn, BuiltTabs, ChartSync, Document, DocumentTable, MetricTile, RowKind,
    TableCell, number_column, text_column,
};
use crate::answer::Answer;
use crate::charts::ChartWithNote;
use crate::comparison::change::format_number;
use crate::comparison::figures::error_metric;
use crate::findings::Results;
use crate::library::trend::{LeftOut, RunTrend, TrendRun};
use crate::number_format::{format_count_with_noun, format_ms};
use crate::page::route::Route;
use crate::page::view_state::ResultTab;
use crate::run::import_source::has_start_time;
use crate::tone::ColorTone;

const MAX_ROWS_IN_TEXT: usize = 20;

/// With one tab, it is for the page, and links to the runs.
pub fn trend_document(trend: &RunTrend, percentile: Percentile, built: BuiltTabs) -> Document {
    let mut facts = vec![format_count_with_noun(trend.runs.len() as u64, "run")];
    if let [first, .., last] = &trend.runs[..]
        && has_start_time(&first.card.started_at)
    {
        facts.push(format!("{} to {}", first.start_time.text, last.start_time.text));
    }
    let has_links = built != BuiltTabs::All;
    let tabs = [ResultTab::Summary]
        .into_iter()
        .chain((!trend.steps.is_empty()).then_some(ResultTab::Details));
    let Answer { headline, caveats, .. } = Answer::new(Results::Trend(trend));
    let document = Document {
        headline,
        caveats,
        board: trend_board(trend, percentile),
        ..Document::new("Trend", facts, "")
    };
    document.with_tabs(tabs.collect(), built, &|tab| {
        vec![match tab {
            ResultTab::Details => {
                new_section(Titled, "steps", "Steps", vec![steps_table(trend, has_links)])
            }
            _ => new_section(
                Main,
                "summary",
                "Runs",
                vec![runs_table(trend, has_links).into_block()],
            ),
        }]
    })
}

fn describe_left_out(reason: LeftOut) -> &'static str {
    match reason {
        LeftOut::NothingMeasured => "nothing measured",
        LeftOut::CapacitySearch => "capacity search",
    }
}

/// The chosen percentile, a further latency that the headline names, the throughput and the errors.
fn board_metrics(trend: &RunTrend, percentile: Percentile) -> Vec<Metric> {
    let chosen = Metric::new(Statistic::Percentile(percentile.quantile()), Scope::All);
    let findings =
        main_step(&trend.steps).into_iter().flat_map(|step| step.conclusion().findings());
    let named = findings.map(|judged| &judged.estimate.metric).find(|metric| metric.is_latency());
    let further = named.filter(|metric| **metric != chosen).cloned();
    let mut metrics = Vec::from_iter([chosen].into_iter().chain(further));
    metrics.push(Metric::new(Statistic::Throughput, Scope::All));
    metrics.extend(trend.measured_runs().any(|run| run.card.errors > 0).then(error_metric));
    metrics
}

/// A tile has the levels around the main step if that lasts, or else the last run's value. All tiles
/// are of one test: that of the step, or else the one that ran last.
pub(super) fn trend_board(trend: &RunTrend, percentile: Percentile) -> Vec<BoardColumn> {
    let step = main_step(&trend.steps);
    let tests = trend.tests();
    let of_step = |test: &&Vec<usize>| step.is_none_or(|step| test.contains(&step.run_after));
    let last = tests.iter().filter(of_step).filter_map(|test| test.last().copied()).max();
    let test_name = last
        .filter(|_| tests.len() > 1)
        .map(|run| format!("of “{}”, last run", trend.test_label(run, &tests)));
    let lasting = step.filter(|step| trend.lasts(step));
    let column = |metric: &Metric| {
        let judged =
            lasting.and_then(|step| step.judgement.all().find(|it| it.estimate.metric == *metric));
        let value = last.and_then(|run| trend.runs[run].value_of(metric));
        let mut tile = judged.map_or_else(
            || MetricTile {
                value: value.map_or("–".into(), |value| format_number(metric, value)),
                ..MetricTile::from_metric(metric)
                    .qualified(test_name.as_deref().unwrap_or("of the last run"))
            },
            MetricTile::from_change,
        );
        if let Some(operation) = metric.operation() {
            tile.name = trend.labels.step_label_of(operation).into();
        }
        BoardColumn::new(
            vec![tile],
            ChartSync::Runs,
            ChartWithNote::without_note(trend.metric_chart(metric)),
        )
    };
    board_metrics(trend, percentile).iter().map(column).collect()
}

/// A link to the comparison of two runs.
fn comparison_cell(text: &str, before: &TrendRun, after: &TrendRun) -> TableCell {
    let route = Route::Compare(vec![before.card.id.clone(), after.card.id.clone()].into());
    TableCell { link: Some(route.to_string()), ..text.into() }
}

/// The latest first. The first run after the main step is highlighted.
pub(super) fn runs_table(trend: &RunTrend, has_links: bool) -> DocumentTable {
    let latency = |name| number_column(name).with_unit("ms");
    let headers = vec![
        text_column("Run"),
        text_column("started").with_hide_priority(2),
        number_column("per second"),
        latency("p50"),
        latency("p95").with_hide_priority(1),
        latency("p99"),
        number_column("errors").with_unit("%"),
        text_column("checks"),
        text_column("left out"),
        text_column("changed in the plan").with_hide_priority(3),
        number_column("with the run before").with_hide_priority(3),
    ];
    let rows = (0..trend.runs.len()).rev().map(|index| run_row(trend, index, has_links));
    let table = DocumentTable::new("Runs of the trend", headers, rows.collect());
    DocumentTable { max_brief_rows: Some(MAX_ROWS_IN_TEXT), ..table }.without_empty_columns()
}

fn run_row(trend: &RunTrend, index: usize, has_links: bool) -> Vec<TableCell> {
    let run = &trend.runs[index];
    let card = &run.card;
    let is_step = main_step(&trend.steps).is_some_and(|step| step.run_after == index);
    let kind = if is_step { RowKind::Highlighted } else { RowKind::Plain };
    let name = TableCell {
        link: has_links.then(|| Route::Result(card.id.clone()).to_string()),
        ..TableCell::heading(run.name_and_commit(), kind)
    };
    let started = if has_start_time(&card.started_at) { run.start_time.text.as_str() } else { "" };
    if let Some(reason) = run.left_out {
        let reason = TableCell::with_tone(describe_left_out(reason), ColorTone::Faint);
        return table_row![name, started, "–", "–", "–", "–", "", "", reason, "", ""];
    }

    let rate = format_three_significant_digits(card.rate_per_s);
    let [p50, p95, p99] = [Percentile::P50, Percentile::P95, Percentile::P99].map(|percentile| {
        let mark = if card.figures.is_rough(percentile) { "≈" } else { "" };
        let us = card.value_of(percentile.statistic());
        us.map_or("–".into(), |us| format!("{mark}{}", format_ms(us)))
    });
    let has_error_column = trend.measured_runs().any(|other| !other.card.error_count().is_zero());
    let errors = if has_error_column {
        card.error_count().qualify(format_number(&error_metric(), card.error_share))
    } else {
        String::new()
    };
    let checks =
        if card.has_failed_check { TableCell::passed_if(false) } else { TableCell::default() };

    let changes = TableCell {
        tooltip: Some(run.plan_changes.join("\n")),
        ..run.summarize_plan_changes().into()
    };
    let before =
        trend.runs[..index].iter().rfind(|run| run.left_out.is_none()).filter(|_| has_links);
    let compare = before.map(|before| comparison_cell("compare", before, run)).unwrap_or_default();
    table_row![name, started, rate, p50, p95, p99, errors, checks, "", changes, compare]
}

/// The latest first.
fn steps_table(trend: &RunTrend, has_links: bool) -> Block {
    let row = |step: &JudgedStep| {
        let (run, lasts) = (&trend.short_label(step.run_after), trend.lasts(step));
        let text = Answer::new(Results::Step { step, run, lasts, plan_change: None }).headline.text;
        let (before, after) = (&trend.runs[step.run_before], &trend.runs[step.run_after]);
        let compare = if has_links {
            comparison_cell("Compare before and after", before, after)
        } else {
            TableCell::default()
        };
        table_row![trend.labels.apply_to(&text), compare]
    };
    let headers = vec![text_column("Step"), number_column("runs")];
    let rows = trend.steps.iter().rev().map(row);
    DocumentTable::new("Steps", headers, rows.collect()).into_block()
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_file;
    use fwit_analysis::run::summary::build_run_view;
    use fwit_analysis::run::view::{LatencyBreakdown, RunFile};
    use serde_json::json;

    use super::*;
    use crate::document::Cause;
    use crate::library::LibraryCard;
    use crate::library::trend::LocalTime;

    fn card_of(file: &RunFile) -> LibraryCard {
        LibraryCard::from_run(&build_run_view(file), 0)
    }

    fn card(latency_ms: u64) -> LibraryCard {
        card_of(&sample_run_file("a", 10, |_, _| vec![latency_ms; 20]))
    }

    /// The runs are named by their positions, from 1.
    fn document_of(cards: impl IntoIterator<Item = LibraryCard>) -> Document {
        let cards = Vec::from_iter(cards.into_iter().zip(1..).map(|(card, number)| LibraryCard {
            id: format!("{number:02}"),
            name: format!("Run {number}"),
            ..card
        }));
        let trend = RunTrend::from_cards(&Vec::from_iter(&cards), false, |_| LocalTime::default());
        trend_document(&trend, Percentile::P50, BuiltTabs::All)
    }

    fn tiles(document: &Document) -> Vec<String> {
        let pairs = document.board.iter().map(|column| column.tiles[0].label_and_value());
        pairs.map(|(label, value)| format!("{label}: {value}")).collect()
    }

    /// The cells of one column of a chart's data.
    fn charted(column: &BoardColumn, series: usize) -> Vec<String> {
        let chart = column.chart.clone().unwrap().chart.unwrap().unwrap();
        let table = chart.data_table();
        table.rows(0, table.len).map(|row| row[series].clone()).collect()
    }

    #[test]
    fn a_trend_says_if_its_latest_run_is_back() {
        let ending_with = |ms| document_of([23, 23, 23, 23, 23, 47, 47, 47, 47, ms].map(card));
        let back = ending_with(22);
        assert_eq!(back.headline.text, "The latest run is back: p50 22.0 ms.");
        assert!(back.headline.reason().starts_with("At “Run 6”: p50 2.0× slower"), "{back:?}");
        assert_eq!(tiles(&back)[0], "Latency p50 of the last run: 22.0 ms");
        for still_slow in [47, 35].map(ending_with) {
            assert!(still_slow.headline.text.starts_with("Since “Run 6”"), "{still_slow:?}");
            assert!(still_slow.board[0].tiles[0].change.is_some());
        }
    }

    #[test]
    fn no_run_is_back_from_a_step_that_the_load_generator_could_explain() {
        let delayed = |ms| {
            let mut run = build_run_view(&sample_run_file("a", 10, |_, _| vec![ms; 20]));
            run.total.parts = Some(LatencyBreakdown { page_us: 90e3, ..Default::default() });
            LibraryCard::from_run(&run, 0)
        };
        let headline = document_of([23, 23, 23, 23, 23, 47, 47, 47, 47, 22].map(delayed)).headline;
        assert!(headline.text.contains("“Run 6”: p50 changed, but"), "{headline:?}");
    }

    #[test]
    fn a_rough_tail_has_its_steps_and_its_mark() {
        // Of 400 requests, fewer than 20 are slow, so only the rough p99 shows them.
        let with_tail = |ms| {
            let latencies_ms =
                |t_s: u32, _: &str| [vec![20; 19], vec![if t_s < 8 { ms } else { 20 }]].concat();
            card_of(&sample_run_file("a", 10, latencies_ms))
        };
        let document = document_of([25, 25, 25, 25, 25, 300, 300, 300].map(with_tail));
        assert!(
            document.headline.text.starts_with("Since “Run 6”: p99"),
            "{:?}",
            document.headline
        );
        let Block::Table(table) = &document.sections[0].blocks[0] else { panic!("no table") };
        let marked = table.rows[0].iter().filter(|cell| cell.text.starts_with('≈'));
        assert_eq!(Vec::from_iter(marked.map(|cell| cell.text.as_str())), ["≈300"]);
    }

    #[test]
    fn runs_without_comparable_figures_are_gaps() {
        let stopped = card_of(&sample_run_file("a", 0, |_, _| vec![20; 20]));
        let search = LibraryCard { is_capacity_search: true, setting: 1, ..card(5) };
        let steady = [20; 6].map(card);
        let document =
            document_of(steady.into_iter().chain([search.clone(), search.clone(), stopped]));
        assert_eq!(document.headline.text, "No step to a new level was found in 6 runs.");
        assert_eq!(tiles(&document)[1], "Throughput of the last run: 40.0/s");
        assert_eq!(charted(&document.board[1], 1)[5..], ["40.0/s", "–", "–", "–"]);
        assert_eq!(Vec::from_iter(document.caveats.causes()), [Cause::RunsLeftOut]);

        let of_searches = document_of([search.clone(), search]);
        assert_eq!(of_searches.caveats.line(Cause::RunsLeftOut), None);
    }

    #[test]
    fn the_endpoint_that_has_stepped_has_a_chart_and_its_label() {
        let card = |slow_ms| {
            let mut file = sample_run_file("a", 10, |_, op| match op {
                "get" => vec![slow_ms; 10],
                _ => vec![10; 2_000],
            });
            let request = json!({ "method": "GET", "path": "/pay" });
            let pay =
                json!({ "name": "get_pay", "kind": "read", "key": "any", "request": request });
            let protocol = json!({ "title": "API", "operations": [pay] });
            file.plan.cluster.custom = Some(serde_json::from_value(protocol).unwrap());
            let aliases = [("get".into(), "get_pay".into())].into();
            fwit_analysis::run::operation_aliases::rename_operations(&mut file, &aliases);
            card_of(&file)
        };
        let document = document_of([10, 10, 10, 10, 80, 80, 80, 80].map(card));
        assert!(document.headline.text.contains("“GET /pay” 8.0× slower"), "{document:?}");
        assert!(tiles(&document)[1].starts_with("GET /pay p50: 10.0 → 80.1 ms"), "{document:?}");
        assert_eq!(charted(&document.board[1], 1)[3..5], ["10.0 ms", "80.1 ms"]);
    }

    #[test]
    fn each_test_has_its_line_and_the_tiles_are_of_one() {
        let mut other = LibraryCard { setting: 1, rate_per_s: 7.0, ..card(5) };
        other.test.id = "other".into();
        let slowing = [20, 20, 20, 20, 60, 60, 60, 60].map(card);
        let document = document_of(slowing.into_iter().flat_map(|run| [run, other.clone()]));
        assert!(tiles(&document)[0].contains("20.0 → 60.0"), "{document:?}");
        assert_eq!(tiles(&document)[1], "Throughput of “Run 15”, last run: 40.0/s");
        let legend = document.board[0].chart.clone().unwrap().chart.unwrap().unwrap().legend();
        assert!(legend.len() >= 2 && legend[0].color != legend[1].color, "{legend:?}");
    }

    #[test]
    fn only_a_failed_check_of_the_latest_run_takes_the_headline() {
        let failed = LibraryCard { has_failed_check: true, ..card(20) };
        let headline = document_of([card(20), failed.clone()]).headline;
        let (reason, text) = (headline.reason(), headline.text);
        assert_eq!(text, "Failed: a check in 1 of 2 runs.");
        assert!(reason.starts_with("Finding a step takes 6 runs"), "{reason}");
        let headline = document_of([failed, card(20)]).headline;
        let (reason, text) = (headline.reason(), headline.text);
        assert!(text.starts_with("Finding a step takes 6 runs"), "{text}");
        assert_eq!(reason, "A check failed in 1 of 2 runs, but not in the latest.");
    }
}
