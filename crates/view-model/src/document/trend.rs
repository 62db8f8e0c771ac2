//! Builds the document of a trend. A series among compared runs has the same board and table.

use fwit_analysis::judgement::series::{JudgedStep, MIN_SERIES_LENGTH, main_step};
use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::view::Percentile;
use fwit_quantities::units::format_three_significant_digits;

use super::SectionLayout::{Main, Titled};
use super::block::new_section;
use super::table::table_row;
use super::{
    Block, BoardColumn, BuiltTabs, Cause, Caveats, ChartSync, Document, DocumentTable, Headline,
    MetricTile, RowKind, TableCell, number_column, text_column,
};
use crate::charts::ChartWithNote;
use crate::comparison::change::format_number;
use crate::comparison::figures::error_metric;
use crate::comparison::headline::{describe_step, steps_headline};
use crate::library::trend::{RunTrend, TrendRun};
use crate::number_format::{format_count_with_noun, format_ms};
use crate::page::route::Route;
use crate::page::view_state::ResultTab;
use crate::run::import_source::has_start_time;

const MAX_ROWS_IN_TEXT: usize = 20;

pub fn trend_headline(trend: &RunTrend) -> Headline {
    let runs = format_count_with_noun(trend.runs.len() as u64, "run");
    let failed = trend.runs.iter().filter(|run| run.card.has_failed_check).count();
    steps_headline(trend, &trend.steps, |run| trend.short_label(run))
        .unwrap_or_else(|| Headline::new(describe_lack_of_steps(trend, &runs)))
        .below((failed > 0).then(|| format!("Failed: a check in {failed} of {runs}.")))
}

/// What was not examined is not called free of steps.
fn describe_lack_of_steps(trend: &RunTrend, runs: &str) -> String {
    match trend.examined_run_count() {
        0 => format!("Finding a step takes {MIN_SERIES_LENGTH} runs of one series."),
        examined if examined == trend.runs.len() => {
            format!("No step to a new level was found in {runs}.")
        }
        examined => {
            format!("No step was found in {examined} of {runs}; the others have other plans.")
        }
    }
}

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
    let document = Document {
        headline: trend_headline(trend),
        caveats: list_caveats(trend),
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

fn list_caveats(trend: &RunTrend) -> Caveats {
    let mut caveats = Caveats::default();
    if let plans @ 2.. = trend.distinct_plan_count() {
        let line = format!(
            "There are {plans} plans. A line ends where the plan changes, which may explain a difference."
        );
        caveats.add(Cause::OtherLoad, line);
    }
    if trend.without_time > 0 {
        let runs = format_count_with_noun(trend.without_time as u64, "run");
        caveats.add(Cause::MissingValues, format!("Left out for lack of a start time: {runs}."));
    }
    if trend.runs.iter().any(|run| run.card.simulated) {
        caveats.add(Cause::Simulated, "Simulated runs say nothing of a real cluster.".to_owned());
    }
    caveats
}

/// A tile has the levels around the main step if that is the last, or else the last run's value.
pub(super) fn trend_board(trend: &RunTrend, percentile: Percentile) -> Vec<BoardColumn> {
    let mut metrics = vec![
        Metric::new(Statistic::Percentile(percentile.quantile()), Scope::All),
        Metric::new(Statistic::Throughput, Scope::All),
    ];
    metrics.extend(trend.runs.iter().any(|run| run.card.errors > 0).then(error_metric));
    let column = |metric: &Metric| {
        let step = main_step(&trend.steps)
            .filter(|step| trend.steps.last() == Some(step))
            .and_then(|step| step.judgement.all().find(|judged| judged.estimate.metric == *metric));
        let last = trend.runs.last().and_then(|run| run.value_of(metric));
        let tile = step.map_or_else(
            || MetricTile {
                value: last.map_or("–".into(), |value| format_number(metric, value)),
                ..MetricTile::from_metric(metric).qualified("of the last run")
            },
            MetricTile::from_change,
        );
        BoardColumn::new(
            vec![tile],
            ChartSync::Runs,
            ChartWithNote::without_note(trend.metric_chart(metric)),
        )
    };
    metrics.iter().map(column).collect()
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

    let rate = format_three_significant_digits(card.rate_per_s);
    let [p50, p95, p99] = [card.p50_us, card.p95_us, card.p99_us]
        .map(|us| us.map_or("–".into(), |us| format_ms(us as f64)));
    let has_error_column = trend.runs.iter().any(|other| !other.card.error_count().is_zero());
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
    let compare = if has_links && index > 0 {
        comparison_cell("compare", &trend.runs[index - 1], run)
    } else {
        TableCell::default()
    };
    table_row![name, started, rate, p50, p95, p99, errors, checks, changes, compare]
}

/// The latest first.
fn steps_table(trend: &RunTrend, has_links: bool) -> Block {
    let row = |step: &JudgedStep| {
        let is_last = trend.steps.last() == Some(step);
        let text = describe_step(step, &trend.short_label(step.run_after), is_last);
        let (before, after) = (&trend.runs[step.run_before], &trend.runs[step.run_after]);
        let compare = if has_links {
            comparison_cell("Compare before and after", before, after)
        } else {
            TableCell::default()
        };
        table_row![text, compare]
    };
    let headers = vec![text_column("Step"), number_column("runs")];
    let rows = trend.steps.iter().rev().map(row);
    DocumentTable::new("Steps", headers, rows.collect()).into_block()
}
