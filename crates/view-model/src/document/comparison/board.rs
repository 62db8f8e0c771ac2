//! The tiles and charts of a comparison: lines over time for a pair, curves for a sweep, and bars
//! for a ranking and for files without seconds.

use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::series::find_series;
use fwit_analysis::judgement::{Conclusion, Metric, Scope, Statistic};
use fwit_analysis::run::view::{OperationKind, Percentile, RunView};
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::color::ColorName;

use super::{Compared, Shape, pair_latencies};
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

pub(super) fn comparison_board(compared: &Compared) -> Vec<BoardColumn> {
    let Compared { input, figures, shape, board_metrics: metrics, .. } = compared;
    let tiles = metrics.iter().map(|metric| vec![metric_tile(compared, metric)]);
    let (runs, whole_runs, styles) = compared.runs_of_first_row();
    let over_time = input.time_charts(&runs, &whole_runs, &styles);
    let charted = focused_groups(compared);
    if figures.table.is_of_capacities() && *shape != Shape::Sweep {
        let curves = (charted.capacity_curves(input.runs), String::new());
        return tiles
            .zip([curves])
            .map(|(tiles, chart)| BoardColumn::new(tiles, ChartSync::None, chart))
            .collect();
    }
    if *shape == Shape::Pair && whole_runs.iter().all(|run| !run.seconds.is_empty()) {
        let column = |(tiles, metric): (_, &Metric)| {
            let judged = figures.judged(0, compared.answer.group, metric);
            let explorer =
                explorer_of(&over_time, metric).map(|explorer| explorer.judged_as(judged));
            BoardColumn::new(tiles, ChartSync::Time, time_chart(&over_time, metric))
                .with_explorer(explorer)
        };
        return tiles.zip(metrics).map(column).collect();
    }
    tiles
        .zip(metrics)
        .map(|(tiles, metric)| {
            let has_values = charted.extent(metric).is_some();
            let (chart, height) = match compared.grouping().rows[charted.rows[0]].position {
                _ if !has_values && input.selection.is_whole_run() => {
                    return BoardColumn { tiles, ..BoardColumn::default() };
                }
                _ if !has_values => {
                    let placeholder = (Ok(None), "No values with this filter.".into());
                    return BoardColumn::new(tiles, ChartSync::None, placeholder);
                }
                Some(_) if *shape == Shape::Sweep => {
                    (charted.across_number(metric), BOARD_CHART_HEIGHT)
                }
                _ => {
                    let bars = bar_chart(compared, &charted, metric);
                    let height =
                        bars.height().max((36.0 * bars.rows.len() as f64).min(BOARD_CHART_HEIGHT));
                    (Ok(some_chart(bars)), height)
                }
            };
            BoardColumn::new(tiles, ChartSync::None, (chart, String::new())).with_height(height)
        })
        .collect()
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
    let has_value = [0, group].iter().any(|side| figures.text(row, *side, metric) != "–");
    let mut tile = MetricTile {
        before: (group > 0 && has_value).then(|| figures.text(row, 0, metric)),
        value: figures.text(row, group, metric),
        change: figures
            .judged(row, group, metric)
            .map(|judged| ChangeDescription::new(judged).tone_and_text()),
        ..MetricTile::from_metric(metric)
    };
    if metric.counts_failures() && group == 0 && errors_of(&0) > 0.0 {
        tile.tone = ColorTone::Bad;
    }
    if compared.shape == Shape::Sweep {
        tile = tile.qualified(&format!("at {}", compared.grouping().rows[row].label));
    }
    if names.len() > 2 {
        tile.qualified(&format!("({} → {})", names[0], names[group]))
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
    let named = compared.answer.findings.iter().map(|finding| &finding.estimate.metric);
    let is_of_focus = |metric: &&Metric| {
        let judged = figures.judged(row, compared.answer.group, metric);
        !metric.counts_failures()
            && judged.is_some_and(|judged| compared.answer.findings.contains(judged))
    };
    let metric = named.clone().find(is_of_focus).unwrap_or(&compared.board_metrics[0]);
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

fn bar_chart(compared: &Compared, charted: &ChartedGroups, metric: &Metric) -> BarChart {
    let figures = &compared.figures;
    let grouping = compared.grouping();
    let shares_color = compared.shape == Shape::Ranking && figures.styles.len() > MAX_NAMED_GROUPS;
    let bar = |row: usize, group: usize, series: &str| {
        let style = match group {
            _ if metric.counts_failures() => BarStyle::Solid,
            _ if !figures.is_ranked(row, group) => BarStyle::Hatched,
            1.. if shares_color && group != compared.answer.group => BarStyle::Pale,
            _ => BarStyle::Solid,
        };
        let color = match group {
            _ if metric.counts_failures() && !figures.is_ranked(row, group) => ColorName::Bad,
            1.. if shares_color => ColorName::for_series(1),
            _ => figures.styles[group].color(),
        };
        let value = figures.value(row, group, metric).typical.unwrap_or_default();
        Bar { series: series.into(), value, text: figures.text(row, group, metric), color, style }
    };
    let rows = if compared.shape == Shape::Sweep {
        let bars_of = |row| {
            charted.groups.iter().map(|group| bar(row, *group, &grouping.names[*group])).collect()
        };
        charted
            .rows
            .iter()
            .map(|row| BarRow { name: grouping.rows[*row].label.clone(), bars: bars_of(*row) })
            .collect()
    } else {
        let groups = ranked_groups(compared, 0).into_iter();
        groups
            .map(|group| BarRow {
                name: grouping.names[group].clone(),
                bars: vec![bar(0, group, "")],
            })
            .collect()
    };
    BarChart { title: capitalize_metric(metric), rows }
}
