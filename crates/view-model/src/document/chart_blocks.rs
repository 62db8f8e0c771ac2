//! Puts charts into blocks.

use fwit_chart::bars::BarChart;
use fwit_chart::figure::ChartError;

use super::block::{Block, ChartPanel, ChartSync};
use crate::charts::{ChartWithNote, OptionalChart, some_chart};

/// Of the charts in tabs, CSS pixels.
pub(super) const TAB_CHART_HEIGHT: f64 = 220.0;
/// The space that each row of bars gets in addition, CSS pixels.
const BAR_ROW_PADDING: f64 = 6.0;

/// A block of the charts that have something to draw.
pub fn charts_block(
    height: f64,
    sync: ChartSync,
    charts: Vec<Result<OptionalChart, ChartError>>,
) -> Block {
    annotated_charts_block(
        height,
        sync,
        charts.into_iter().map(ChartWithNote::without_note).collect(),
    )
}

pub(super) fn annotated_charts_block(
    height: f64,
    link: ChartSync,
    charts: Vec<ChartWithNote>,
) -> Block {
    let drawn = charts.into_iter().filter(|chart| !chart.is_missing());
    Block::Charts(drawn.map(|chart| ChartPanel::new(height, link, chart)).collect())
}

pub(super) fn chart_block(height: f64, chart: Result<OptionalChart, ChartError>) -> Block {
    charts_block(height, ChartSync::None, vec![chart])
}

pub(super) fn bars_block(chart: BarChart) -> Block {
    chart_block(padded_height(&chart), Ok(some_chart(chart)))
}

pub(super) fn padded_height(chart: &BarChart) -> f64 {
    chart.height() + BAR_ROW_PADDING * chart.rows.len() as f64
}
