//! The block with a dot for each client's mean latency.

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::RunView;

use super::chart_blocks::annotated_charts_block;
use super::{Block, ChartSync};
use crate::charts::ChartWithNote;
use crate::charts::distributions::comparison_client_chart;
use crate::comparison::compared_runs::RunStyle;

/// Of the chart of clients, CSS pixels.
const CLIENT_ROW_HEIGHT: f64 = 44.0;
const CLIENT_AXIS_HEIGHT: f64 = 50.0;

/// One dot for each client of these whole runs.
pub(super) fn clients_block(
    runs: &[&RunView],
    styles: &[RunStyle],
    selection: &RunSelection,
) -> Block {
    let (chart, rows) = comparison_client_chart(runs, styles, selection);
    let note = if selection.seconds.is_some() { "The whole run is shown." } else { "" };
    annotated_charts_block(
        CLIENT_AXIS_HEIGHT + CLIENT_ROW_HEIGHT * rows as f64,
        ChartSync::None,
        vec![ChartWithNote::new(chart, note)],
    )
}
