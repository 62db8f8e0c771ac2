//! The board of a comparison: lines over time for a pair, curves for a sweep, and otherwise bars.

use fwit_analysis::judgement::comparison::MetricValue;
use fwit_analysis::judgement::{Metric, Subject};
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::color::ColorName;

use super::brief::ranked_groups;
use super::metrics::board_metrics;
use super::subject::{name_of_passes, named_tile};
use super::tabs::{explorer_of, time_chart};
use super::{BASELINE, Compared, ONLY_ROW, Shape, focused_groups};
use crate::charts::groups::ChartedGroups;
use crate::charts::over_time::TimeCharts;
use crate::charts::{ChartWithNote, some_chart};
use crate::comparison::change::{ChangeDescription, capitalize_metric};
use crate::comparison::compared_runs::MAX_NAMED_GROUPS;
use crate::document::block::BOARD_CHART_HEIGHT;
use crate::document::{BoardColumn, ChartSync, MetricTile};
use crate::tone::ColorTone;

/// The height that a row of bars gets if the board has room, CSS pixels.
const BAR_ROW_HEIGHT: f64 = 36.0;
const HATCHED_NOTE: &str = "Hatched: more failures or misses, so not ranked.";

pub(super) fn comparison_board(compared: &Compared) -> Vec<BoardColumn> {
    let metrics = &compared.board_metrics;
    let charted = focused_groups(compared);
    if compared.figures.table.is_of_capacities() && compared.shape != Shape::Sweep {
        let Some(capacity) = metrics.first() else { return Vec::new() };
        let curves = ChartWithNote::without_note(charted.capacity_curves(compared.input.runs));
        let tiles = vec![metric_tile(compared, capacity)];
        return vec![BoardColumn::new(tiles, ChartSync::None, curves)];
    }

    let runs = compared.runs_of_first_row();
    let has_seconds =
        compared.is_side_by_side() && runs.whole.iter().all(|run| !run.seconds.is_empty());
    let charts = has_seconds.then(|| compared.input.time_charts(&runs));
    if let Some(charts) = charts.as_ref().filter(|_| compared.subject == Subject::Outage) {
        let tiles = metrics.iter().map(|metric| metric_tile(compared, metric)).collect();
        let column = BoardColumn::new(tiles, ChartSync::Time, charts.outage_lanes());
        return vec![column.with_explorer(charts.explore_throughput())];
    }
    let column = |metric: &Metric| {
        let step =
            metric.operation().filter(|_| name_of_passes(&compared.subject, metric).is_none());
        let column = match (&charts, step) {
            (Some(charts), None) => Some(time_column(compared, charts, metric)),
            (Some(charts), Some(op)) => {
                let chart = charts.step_of_each_run(metric, compared.labels.step_label_of(op));
                let tiles = vec![metric_tile(compared, metric)];
                chart.map(|chart| BoardColumn::new(tiles, ChartSync::Time, chart))
            }
            (None, _) => None,
        };
        let column = column.unwrap_or_else(|| groups_column(compared, &charted, metric));
        column.with_dots(dots_chart(compared, metric))
    };
    metrics.iter().map(column).collect()
}

/// The usual charts over time that are not on the board.
pub(super) fn spare_columns(compared: &Compared) -> Vec<BoardColumn> {
    let mut metrics = board_metrics(compared.input, compared.figures.table, compared.shape);
    metrics.retain(|metric| !compared.board_metrics.contains(metric));
    if metrics.is_empty() || !compared.is_side_by_side() {
        return Vec::new();
    }
    let runs = compared.runs_of_first_row();
    let charts = compared.input.time_charts(&runs);
    metrics.iter().map(|metric| time_column(compared, &charts, metric)).collect()
}

fn dots_chart(compared: &Compared, metric: &Metric) -> Option<ChartWithNote> {
    let Compared { figures, input, .. } = compared;
    let groups = compared.grouping().rows[ONLY_ROW].runs.iter();
    let whole_runs = groups.map(|runs| runs.iter().map(|run| input.whole_runs[*run]).collect());
    // A client has only its mean of the whole run.
    let has_dots = compared.shape != Shape::Sweep && input.selection.seconds.is_none();
    has_dots.then(|| figures.dots_chart(metric, whole_runs.collect(), input.selection))?
}

fn time_column(compared: &Compared, charts: &TimeCharts, metric: &Metric) -> BoardColumn {
    let judged = compared.figures.judged(ONLY_ROW, compared.focus.group, metric);
    let explorer = explorer_of(charts, metric).map(|explorer| explorer.judged_as(judged));
    let tiles = vec![metric_tile(compared, metric)];
    BoardColumn::new(tiles, ChartSync::Time, time_chart(charts, metric)).with_explorer(explorer)
}

/// Curves for a sweep across a number, and otherwise bars.
fn groups_column(compared: &Compared, charted: &ChartedGroups, metric: &Metric) -> BoardColumn {
    let tiles = vec![metric_tile(compared, metric)];
    if charted.extent(metric).is_none() {
        if compared.input.selection.is_whole_run() {
            return BoardColumn { tiles, ..BoardColumn::default() };
        }
        let placeholder = ChartWithNote::missing("No values with this filter.");
        return BoardColumn::new(tiles, ChartSync::None, placeholder);
    }

    let is_across_number = compared.grouping().rows[charted.rows[0]].position.is_some();
    if compared.shape == Shape::Sweep && is_across_number {
        let curves = ChartWithNote::without_note(charted.across_number(metric));
        return BoardColumn::new(tiles, ChartSync::None, curves);
    }
    let bars = bar_chart(compared, charted, metric);
    let note = if bars.has_hatched_bar() { HATCHED_NOTE } else { "" };
    let preferred_height = (BAR_ROW_HEIGHT * bars.rows.len() as f64).min(BOARD_CHART_HEIGHT);
    let height = bars.height().max(preferred_height);
    BoardColumn::new(
        tiles,
        ChartSync::None,
        ChartWithNote::new(Ok(some_chart(bars)), note.to_owned()),
    )
    .with_height(height)
}

/// The baseline and the group that the headline is about. In a ranking, errors are those of the
/// group that has most.
fn metric_tile(compared: &Compared, metric: &Metric) -> MetricTile {
    let figures = &compared.figures;
    let row = compared.focus.row;
    let names = &compared.grouping().names;
    let errors_of = |group: &usize| figures.value(row, *group, metric).typical.unwrap_or_default();
    let group = match compared.shape {
        Shape::Ranking if metric.counts_failures() => (1..names.len())
            .max_by(|a, b| errors_of(a).total_cmp(&errors_of(b)))
            .unwrap_or_default(),
        _ => compared.focus.group,
    };
    let mut tile =
        named_tile(figures.tile(row, group, metric), &compared.subject, &compared.labels, metric);
    if let Some(named) = compared.focus.figures.iter().find(|it| it.estimate.metric == *metric) {
        tile.change.get_or_insert_with(|| ChangeDescription::new(named).tone_and_text());
    }
    if metric.counts_failures() && group == BASELINE && errors_of(&BASELINE) > 0.0 {
        tile.tone = ColorTone::Bad;
    }
    if compared.shape == Shape::Sweep {
        tile = tile.qualified(&format!("at {}", compared.grouping().rows[row].label));
    }
    // The colours of many groups are shared, so only their names tell them apart.
    if names.len() > MAX_NAMED_GROUPS {
        tile.keys = None;
        tile = tile.qualified(&format!("({} → {})", names[BASELINE], names[group]));
    }
    tile
}

/// A sweep has a row of bars for each of its rows. Otherwise each group has a row with one bar.
fn bar_chart(compared: &Compared, charted: &ChartedGroups, metric: &Metric) -> BarChart {
    let grouping = compared.grouping();
    let mut rows = Vec::new();
    if compared.shape == Shape::Sweep {
        for &row in &charted.rows {
            let bars = charted.groups.iter().map(|&group| Bar {
                series: grouping.names[group].clone(),
                ..group_bar(compared, row, group, metric)
            });
            rows.push(BarRow { name: grouping.rows[row].label.clone(), bars: bars.collect() });
        }
    } else {
        for group in ranked_groups(compared, ONLY_ROW) {
            let bars = vec![group_bar(compared, ONLY_ROW, group, metric)];
            rows.push(BarRow { name: grouping.names[group].clone(), bars });
        }
    }
    BarChart { title: compared.labels.apply_to(&capitalize_metric(metric)), rows }
}

fn group_bar(compared: &Compared, row: usize, group: usize, metric: &Metric) -> Bar {
    let figures = &compared.figures;
    let has_many_groups =
        compared.shape == Shape::Ranking && figures.styles.len() > MAX_NAMED_GROUPS;
    let shares_color = has_many_groups && group != BASELINE;
    let has_more_failures = !figures.is_ranked(row, group);

    let style = if metric.counts_failures() {
        BarStyle::Solid
    } else if has_more_failures {
        BarStyle::Hatched
    } else if shares_color && group != compared.focus.group {
        BarStyle::Pale
    } else {
        BarStyle::Solid
    };
    let color = if metric.counts_failures() && has_more_failures {
        ColorName::Bad
    } else if shares_color {
        ColorName::for_series(1)
    } else {
        figures.styles[group].color()
    };
    let slowest_clients = figures.group_medians(row, group, metric).pop();
    let MetricValue { typical, of_failed_runs, .. } = figures.value(row, group, metric);
    let value = slowest_clients.or(typical).or(of_failed_runs).unwrap_or_default();
    Bar { series: String::new(), value, text: figures.text(row, group, metric), color, style }
}
