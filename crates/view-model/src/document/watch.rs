//! Builds the document of a run that other browsers are executing.

use fwit_analysis::run::remote_progress::RemoteProgressWithHistory;
use fwit_quantities::units::capitalize;

use super::block::new_section;
use super::{
    BoardColumn, BuiltTabs, ChartSync, Document, DocumentTable, Headline, MetricTile,
    SectionLayout, TableCell, number_column, text_column,
};
use crate::charts::ChartWithNote;
use crate::charts::live::LiveCharts;
use crate::charts::timeline_marks::TimelineMarks;
use crate::comparison::compared_runs::RunStyle;
use crate::number_format::{format_count_with_noun, format_integer};
use crate::page::view_state::ResultTab;
use crate::page::watch::{ProgressFigure, progress_label, watched_browser_rows};
use crate::tone::ColorTone;

pub fn watch_document(
    watched: &RemoteProgressWithHistory,
    is_over: bool,
    built: BuiltTabs,
) -> Document {
    let now = &watched.now;
    let sum = &watched.now.sum;
    let style = RunStyle { name: watched.name.clone(), ..RunStyle::default_for_index(0) };
    let rate = ProgressFigure::Rate.format(sum);
    let latency = |name, figure: ProgressFigure| {
        vec![MetricTile::new("Latency", name, figure.format(sum), "ms")]
    };
    let errors = MetricTile::from_failures(
        "Errors",
        sum.errors,
        &format_integer(sum.errors + sum.successes),
    );
    let charts = LiveCharts {
        run: None,
        seconds: &watched.seconds,
        marks: TimelineMarks::default(),
        total_s: 0.0,
        style: &style,
        previous: None,
    };
    let column =
        |tiles, chart| BoardColumn::new(tiles, ChartSync::None, ChartWithNote::without_note(chart));
    let board = vec![
        column(latency("p50", ProgressFigure::P50), charts.latency(None)),
        column(latency("p99", ProgressFigure::P99), charts.tail_latency()),
        column(vec![MetricTile::new("Throughput", "", rate, "/s"), errors], charts.throughput()),
    ];
    let headline = match is_over {
        true => Headline {
            text: "The run is over, or was ended.".into(),
            further: vec![
                "It is saved where fwit was started; its file can be dropped here.".into(),
            ],
            is_failure: false,
        },
        false => Headline::new(capitalize(&progress_label(now))),
    };
    let facts = vec![format_count_with_noun(now.browsers.len() as u64, "browser")];
    let document =
        Document { keys: vec![style], headline, board, ..Document::new(&watched.name, facts, "") };
    document.with_tabs(vec![ResultTab::Summary], built, &|_| {
        let headers = ["Browser", "state"]
            .map(text_column)
            .into_iter()
            .chain(ProgressFigure::ALL.map(|figure| number_column(figure.heading())));
        let rows = watched_browser_rows(now).into_iter().map(|browser| {
            let tone = if browser.is_warning { ColorTone::Bad } else { ColorTone::Plain };
            let state = TableCell::with_tone(browser.status, tone);
            [browser.name.into(), state]
                .into_iter()
                .chain(browser.cells.map(TableCell::from))
                .collect()
        });
        let table = DocumentTable::new("Browsers", headers.collect(), rows.collect());
        vec![new_section(SectionLayout::Main, "browsers", "Browsers", vec![table.into_block()])]
    })
}
