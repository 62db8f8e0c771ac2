//! The tiles and charts of a comparison: lines over time for a pair, curves for a sweep, and bars
//! for a ranking and for files without seconds.

use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::series::find_series;
use fwit_analysis::judgement::{Conclusion, Metric, Scope, Statistic};
use fwit_analysis::run::view::{OperationKind, Percentile, RunView};
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::color::ColorName;

use super::metrics::pair_latencies;
use super::{BASELINE, Compared, ONLY_ROW, Shape};
use crate::charts::explorer::TimeExplorer;
use crate::charts::groups::{ChartedGroups, capitalize_metric};
use crate::charts::over_time::TimeCharts;
use crate::charts::some_chart;
use crate::comparison::change::ChangeDescription;
use crate::comparison::compared_runs::{MAX_COMPARED_RUNS, MAX_NAMED_GROUPS, RunStyle};
use crate::comparison::figures::{Figures, error_metric};
use crate::document::board::BOARD_CHART_HEIGHT;
use crate::document::{
    Block, BoardColumn, ChartSync, ChartWithNote, MetricTile, TAB_CHART_HEIGHT, charts_block,
};
use crate::page::view_state::ResultViewState;
use crate::run::import_source::has_start_time;
use crate::tone::ColorTone;

/// The height that a row of bars gets if the board has room, CSS pixels.
const BAR_ROW_HEIGHT: f64 = 36.0;

pub(super) fn comparison_board(compared: &Compared) -> Vec<BoardColumn> {
    let metrics = &compared.board_metrics;
    let charted = focused_groups(compared);
    if compared.figures.table.is_of_capacities() && compared.shape != Shape::Sweep {
        let Some(capacity) = metrics.first() else { return Vec::new() };
        let curves = (charted.capacity_curves(compared.input.runs), String::new());
        let tiles = vec![metric_tile(compared, capacity)];
        return vec![BoardColumn::new(tiles, ChartSync::None, curves)];
    }

    let runs = compared.runs_of_first_row();
    if compared.shape == Shape::Pair && runs.whole.iter().all(|run| !run.seconds.is_empty()) {
        let charts = compared.input.time_charts(&runs);
        return metrics.iter().map(|metric| time_column(compared, &charts, metric)).collect();
    }
    metrics.iter().map(|metric| groups_column(compared, &charted, metric)).collect()
}

fn time_column(compared: &Compared, charts: &TimeCharts, metric: &Metric) -> BoardColumn {
    let judged = compared.figures.judged(ONLY_ROW, compared.answer.group, metric);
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
        let placeholder = (Ok(None), "No values with this filter.".into());
        return BoardColumn::new(tiles, ChartSync::None, placeholder);
    }

    let is_across_number = compared.grouping().rows[charted.rows[0]].position.is_some();
    if compared.shape == Shape::Sweep && is_across_number {
        let curves = (charted.across_number(metric), String::new());
        return BoardColumn::new(tiles, ChartSync::None, curves);
    }
    let bars = bar_chart(compared, charted, metric);
    let preferred_height = (BAR_ROW_HEIGHT * bars.rows.len() as f64).min(BOARD_CHART_HEIGHT);
    let height = bars.height().max(preferred_height);
    BoardColumn::new(tiles, ChartSync::None, (Ok(some_chart(bars)), String::new()))
        .with_height(height)
}

fn kind_of(metric: &Metric) -> Option<OperationKind> {
    if let Scope::Kind(kind) = metric.scope { Some(kind) } else { None }
}

fn time_chart(charts: &TimeCharts, metric: &Metric) -> ChartWithNote {
    match metric.statistic {
        Statistic::Throughput => charts.throughput(),
        Statistic::Share(_) => charts.errors(),
        Statistic::Percentile(quantile) => charts.latency(
            kind_of(metric),
            Percentile::from_quantile(quantile).unwrap_or(Percentile::P50),
        ),
        _ => charts.latency(kind_of(metric), Percentile::P50),
    }
}

fn explorer_of(charts: &TimeCharts, metric: &Metric) -> Option<TimeExplorer> {
    match metric.statistic {
        Statistic::Throughput => charts.explore_throughput(),
        Statistic::Share(_) => charts.explore_errors(),
        _ => charts.explore_latency(kind_of(metric)),
    }
}

/// One chart for each of the board's metrics.
pub(super) fn time_charts(charts: &TimeCharts, metrics: &[Metric]) -> Vec<ChartWithNote> {
    metrics.iter().map(|metric| time_chart(charts, metric)).collect()
}

/// The board of a pair before it is judged. `runs` have the time buckets of the selection.
pub fn preview_board(
    runs: &[&RunView],
    styles: &[RunStyle],
    state: &ResultViewState,
) -> Vec<BoardColumn> {
    let statistic = Statistic::Percentile(state.percentile.quantile());
    let mut metrics = pair_latencies(runs, runs, state.measure, statistic);
    metrics.push(Metric::new(Statistic::Throughput, Scope::All));
    metrics.extend(runs.iter().any(|run| run.total.errors() > 0).then(error_metric));
    let charts =
        TimeCharts::new(runs, runs, styles, &state.selection, state.measure, state.percentile);
    let column = |(metric, chart)| {
        BoardColumn::new(vec![MetricTile::from_metric(metric)], ChartSync::Time, chart)
    };
    metrics.iter().zip(time_charts(&charts, &metrics)).map(column).collect()
}

/// The curves of a sweep in progress.
pub fn sweep_charts_block(table: &GroupTable) -> Block {
    let figures = Figures {
        table,
        details: Vec::new(),
        only_kind: None,
        styles: RunStyle::for_names(&table.grouping.names),
    };
    let is_main = |metric: &&Metric| metric.operation().is_none() && !metric.is_tail();
    let metrics = Vec::from_iter(table.metrics.iter().filter(is_main).cloned());
    let Some(charted) = chart_pages(&figures).into_iter().next() else {
        return Block::Charts(Vec::new());
    };
    charts_block(
        TAB_CHART_HEIGHT,
        ChartSync::None,
        metrics.iter().map(|metric| charted.across_number(metric)).collect(),
    )
}

/// Each further dimension has its own charts, and so have groups beyond the number of colours.
pub(super) fn chart_pages<'a>(figures: &'a Figures) -> Vec<ChartedGroups<'a>> {
    let rows = &figures.table.grouping.rows;
    let group_count = figures.styles.len();
    let mut pages = Vec::new();
    for facet in Vec::from_iter(0..rows.len()).chunk_by(|a, b| rows[*a].facet == rows[*b].facet) {
        for first in (1..group_count.max(2)).step_by(MAX_COMPARED_RUNS - 1) {
            let groups = [0].into_iter().chain((first..group_count).take(MAX_COMPARED_RUNS - 1));
            pages.push(ChartedGroups { figures, rows: facet.to_vec(), groups: groups.collect() });
        }
    }
    pages
}

/// The page with the cell that the headline is about.
fn focused_groups<'a>(Compared { figures, answer, .. }: &'a Compared) -> ChartedGroups<'a> {
    let has_focus = |page: &ChartedGroups| {
        page.rows.contains(&answer.row) && page.groups.contains(&answer.group)
    };
    chart_pages(figures).into_iter().find(has_focus).unwrap_or(ChartedGroups {
        figures,
        rows: vec![0],
        groups: vec![0],
    })
}

/// The baseline and the group that the headline is about. In a ranking, errors are those of the
/// group that has most.
fn metric_tile(compared: &Compared, metric: &Metric) -> MetricTile {
    let figures = &compared.figures;
    let row = compared.answer.row;
    let names = &compared.grouping().names;
    let errors_of = |group: &usize| figures.value(row, *group, metric).typical.unwrap_or_default();
    let group = match compared.shape {
        Shape::Ranking if metric.counts_failures() => (1..names.len())
            .max_by(|a, b| errors_of(a).total_cmp(&errors_of(b)))
            .unwrap_or_default(),
        _ => compared.answer.group,
    };
    let has_value =
        figures.has_value(row, BASELINE, metric) || figures.has_value(row, group, metric);
    let mut tile = MetricTile {
        before: (group != BASELINE && has_value).then(|| figures.text(row, BASELINE, metric)),
        value: figures.text(row, group, metric),
        change: figures
            .judged(row, group, metric)
            .map(|judged| ChangeDescription::new(judged).tone_and_text()),
        ..MetricTile::from_metric(metric)
    };
    if metric.counts_failures() && group == BASELINE && errors_of(&BASELINE) > 0.0 {
        tile.tone = ColorTone::Bad;
    }
    if compared.shape == Shape::Sweep {
        tile = tile.qualified(&format!("at {}", compared.grouping().rows[row].label));
    }
    if names.len() > 2 {
        tile.qualified(&format!("({} → {})", names[BASELINE], names[group]))
    } else {
        tile
    }
}

/// `None` unless each group is one run of a series, with a start time of its own.
fn groups_of_dated_series(compared: &Compared) -> Option<Vec<usize>> {
    let grouping = compared.grouping();
    let runs = compared.input.whole_runs;
    let order = find_series(grouping, runs)?;
    let start_of = |run: usize| &runs[run].file.started_at;
    let is_dated = order
        .windows(2)
        .all(|pair| has_start_time(start_of(pair[0])) && start_of(pair[0]) != start_of(pair[1]));
    let group_of = |run: &usize| grouping.rows[0].runs.iter().position(|group| group[..] == [*run]);
    order.iter().map(group_of).collect::<Option<_>>().filter(|_| is_dated)
}

/// The groups of a row, the best first, by the metric that the headline names. Those with
/// materially more failures come last. A series keeps the order of time.
pub(super) fn ranked_groups(compared: &Compared, row: usize) -> Vec<usize> {
    let figures = &compared.figures;
    let mut groups = Vec::from_iter(0..figures.styles.len());
    if compared.shape != Shape::Ranking {
        return groups;
    }
    if let Some(in_time_order) = groups_of_dated_series(compared) {
        return in_time_order;
    }
    let is_of_focus = |metric: &&Metric| {
        let judged = figures.judged(row, compared.answer.group, metric);
        !metric.counts_failures()
            && judged.is_some_and(|judged| compared.answer.findings.contains(judged))
    };
    let metric = compared.named_metrics().find(is_of_focus).unwrap_or(&compared.board_metrics[0]);
    let cost = |group: usize| {
        let value = figures.value(row, group, metric).typical;
        value.map_or(f64::INFINITY, |value| if metric.is_higher_better() { -value } else { value })
    };
    // The group that the headline calls best may not lead in this one metric.
    let conclusion = Conclusion::new(&figures.table.judgements_of(compared.answer.group));
    let is_best = matches!(conclusion, Conclusion::Changed { .. }) && !conclusion.has_cost();
    let class =
        |group: usize| (!figures.is_ranked(row, group), !is_best || group != compared.answer.group);
    groups.sort_by(|a, b| class(*a).cmp(&class(*b)).then(cost(*a).total_cmp(&cost(*b))));
    groups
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
    BarChart { title: capitalize_metric(metric), rows }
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
    } else if shares_color && group != compared.answer.group {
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
    let value = figures.value(row, group, metric).typical.unwrap_or_default();
    Bar { series: String::new(), value, text: figures.text(row, group, metric), color, style }
}
