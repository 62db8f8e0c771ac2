//! A chart with the place that it takes in a document.

use crate::charts::{ChartWithNote, OptionalChart};

#[derive(Clone)]
pub struct ChartPanel {
    pub chart: Result<OptionalChart, String>,
    /// The least height of the chart in CSS pixels. The page adds the free height of its window.
    pub height: f64,
    pub link: ChartSync,
    /// Where the chart deviates from the filter, or why there is none.
    pub note: String,
}

impl std::fmt::Debug for ChartPanel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChartPanel").field("height", &self.height).finish_non_exhaustive()
    }
}

/// The state that a chart shares with the rest of the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ChartSync {
    None,
    /// The cursor and the selected seconds.
    Time,
    /// Its points are runs, which a click opens.
    Runs,
}

impl ChartPanel {
    /// The style sheet sets the free height where charts take it.
    pub fn css_height(&self) -> String {
        let grown = format!("calc({}px + var(--free-height, 0px))", self.height);
        match self.chart.iter().flatten().find_map(|chart| chart.max_height()) {
            Some(max) => format!("min({grown}, {}px)", max.max(self.height)),
            None => grown,
        }
    }

    pub(super) fn new(
        height: f64,
        link: ChartSync,
        ChartWithNote { chart, note }: ChartWithNote,
    ) -> ChartPanel {
        let drawn = chart.iter().flatten().next();
        let height = height + drawn.map_or(0.0, |chart| chart.extra_height());
        ChartPanel { chart: chart.map_err(|error| error.to_string()), height, link, note }
    }
}
