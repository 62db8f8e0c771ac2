//! The charts of a comparison that has no verdict yet.

use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::view::RunView;

use super::metrics::pair_latencies;
use super::over_time::time_charts;
use super::pages::chart_pages;
use crate::charts::over_time::TimeCharts;
use crate::comparison::compared_runs::RunStyle;
use crate::comparison::figures::{Figures, error_metric};
use crate::document::chart_blocks::TAB_CHART_HEIGHT;
use crate::document::{Block, BoardColumn, ChartSync, MetricTile, charts_block};
use crate::page::view_state::ResultViewState;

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
