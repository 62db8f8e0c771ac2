//! The frame that all charts with one point per second share.

use fwit_analysis::run::time_buckets::end_of_complete_seconds;
use fwit_analysis::run::view::{PerSecondView, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::line::LineChart;

use super::timeline_marks::TimelineMarks;

/// A chart over the seconds of a run, with its marks.
pub(super) fn new_time_series_chart(
    title: &str,
    y: ChartAxis,
    seconds: &[PerSecondView],
    marks: TimelineMarks,
) -> Result<LineChart, ChartError> {
    let periods =
        seconds.iter().map(|second| [second.t_s, second.t_s + 1].map(f64::from)).collect();
    let chart = LineChart::over_periods(title, marks.time_axis(), y, periods)?;
    Ok(chart.with_y_from_zero(true).with_annotations(marks.to_time_annotations()))
}

/// The complete seconds of a run. An incomplete last one would look like a drop.
pub fn without_partial_last_second(run: &RunView) -> &[PerSecondView] {
    let end_s = end_of_complete_seconds(&run.file);
    &run.seconds[..run.seconds.partition_point(|second| second.t_s < end_s)]
}
