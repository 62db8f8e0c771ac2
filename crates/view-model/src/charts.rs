//! Builds the charts of results.
//!
//! The functions return `Ok(None)` if there is nothing to draw, and a [`ChartError`] for invalid
//! data.

pub(crate) mod capacity;
pub(crate) mod client_groups;
pub mod cluster;
pub(crate) mod concurrency;
pub mod distributions;
pub(crate) mod errors;
pub mod explorer;
pub mod groups;
pub(crate) mod live;
mod measure;
pub mod over_time;
pub(crate) mod request_dots;
pub(crate) mod time_series;
pub(crate) mod timeline_marks;
pub(crate) mod value_axis;

use std::sync::Arc;

use fwit_analysis::run::view::Percentile;
use fwit_chart::figure::ChartError;
use fwit_chart::plot::Plot;

pub use self::measure::time_series_measure;

/// A chart to show; `None` if there is nothing to draw.
pub type OptionalChart = Option<Arc<Plot>>;

pub(crate) fn some_chart(chart: impl Into<Plot>) -> OptionalChart {
    Some(Arc::new(chart.into()))
}

pub(crate) struct ChartWithNote {
    pub chart: Result<OptionalChart, ChartError>,
    /// Where the chart deviates from the filter, or why there is none. It may be empty.
    pub note: String,
    /// That of all its lines, unless the chart names it.
    pub percentile: Option<Percentile>,
}

impl ChartWithNote {
    pub fn new(chart: Result<OptionalChart, ChartError>, note: impl Into<String>) -> ChartWithNote {
        ChartWithNote { chart, note: note.into(), percentile: None }
    }

    pub fn without_note(chart: Result<OptionalChart, ChartError>) -> ChartWithNote {
        ChartWithNote::new(chart, "")
    }

    /// Only the reason why there is nothing to draw.
    pub fn missing(reason: impl Into<String>) -> ChartWithNote {
        ChartWithNote::new(Ok(None), reason)
    }

    /// An error is not missing, because it is shown in place of the chart.
    pub fn is_missing(&self) -> bool {
        matches!(self.chart, Ok(None))
    }
}

impl std::fmt::Debug for ChartWithNote {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChartWithNote").field("note", &self.note).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;
