//! A column of the board of a result: a chart below the tiles that title it.

use std::sync::Arc;

use super::tile::MetricTile;
use super::{ChartPanel, ChartSync};
use crate::charts::ChartWithNote;
use crate::charts::explorer::{ExploredChart, TimeExplorer};

/// With these heights in CSS pixels, a result fits into a window of 1280 × 800.
pub(super) const BOARD_CHART_HEIGHT: f64 = 172.0;
const ENLARGED_CHART_HEIGHT: f64 = 372.0;
/// Leaves room for the traffic diagram.
pub(super) const LIVE_CHART_HEIGHT: f64 = 116.0;

#[derive(Clone, Debug, Default)]
pub struct BoardColumn {
    pub tiles: Vec<MetricTile>,
    /// `None` if the files lack the data. A panel without a chart keeps its place instead.
    pub chart: Option<ChartPanel>,
    pub is_wide: bool,
    /// The data of its enlarged chart. Without any, that is the same chart.
    pub explorer: Option<Arc<TimeExplorer>>,
}

impl BoardColumn {
    pub(super) fn new(
        tiles: Vec<MetricTile>,
        link: ChartSync,
        chart: ChartWithNote,
    ) -> BoardColumn {
        let has_place = !chart.is_missing() || !chart.note.is_empty();
        let chart = has_place.then(|| ChartPanel::new(BOARD_CHART_HEIGHT, link, chart));
        BoardColumn { tiles, chart, is_wide: false, explorer: None }
    }

    /// Its part of the width of `board`, for renderers without CSS layout.
    pub fn width_in(&self, board: &[BoardColumn], board_width: f64) -> f64 {
        let share = |column: &BoardColumn| if column.is_wide { 2.0 } else { 1.0 };
        board_width / board.iter().map(share).sum::<f64>() * share(self)
    }

    #[must_use]
    pub fn has_chart(&self) -> bool {
        self.chart.as_ref().is_some_and(|panel| matches!(panel.chart, Ok(Some(_))))
    }

    /// Its chart at the height of an enlarged one, or else the `explored` chart of its data.
    pub fn enlarged_panel(&self, explored: Option<&ExploredChart>) -> Option<ChartPanel> {
        let mut panel = self.chart.clone()?;
        if let Some(explored) = explored {
            panel.chart = Ok(Some(explored.chart.clone()));
        }
        let chart = panel.chart.iter().flatten().next();
        let max_height = chart.and_then(|chart| chart.max_height());
        panel.height = max_height
            .map_or(ENLARGED_CHART_HEIGHT, |max| max.min(ENLARGED_CHART_HEIGHT).max(panel.height));
        Some(panel)
    }

    pub(super) fn with_explorer(self, explorer: Option<TimeExplorer>) -> BoardColumn {
        BoardColumn { explorer: explorer.map(Arc::new), ..self }
    }

    /// In place of [`BOARD_CHART_HEIGHT`].
    pub(super) fn with_height(mut self, height: f64) -> BoardColumn {
        self.chart.iter_mut().for_each(|panel| panel.height += height - BOARD_CHART_HEIGHT);
        self
    }
}
