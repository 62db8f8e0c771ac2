//! The chart of the requests in flight over time.

use fwit_analysis::run::view::PerSecondView;
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::number::AxisQuantity;

use super::time_series::new_time_series_chart;
use super::timeline_marks::TimelineMarks;
use super::{OptionalChart, some_chart};

/// Requests in flight, and requests waiting for a connection: means by second.
pub fn concurrency_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
) -> Result<OptionalChart, ChartError> {
    let seconds = marks.drawn_seconds(seconds);
    if seconds.is_empty() {
        return Ok(None);
    }
    if marks.is_imported {
        let axis = ChartAxis::linear("users", AxisQuantity::Plain);
        let users = seconds.iter().map(|s| Some(f64::from(s.in_flight)));
        return Ok(some_chart(
            new_time_series_chart("Users", axis, seconds, marks)?
                .with_series_from_values("users", users)?,
        ));
    }
    let axis = ChartAxis::linear("requests", AxisQuantity::Plain);
    let mut chart = new_time_series_chart("In flight and waiting", axis, seconds, marks)?
        .with_series_from_values("in flight", seconds.iter().map(|s| Some(f64::from(s.in_flight))))?
        .with_series_from_values(
            "waiting for a connection",
            seconds.iter().map(|s| Some(f64::from(s.waiting))),
        )?;
    if seconds.iter().any(|s| s.target.is_some() && s.littles_law_ratio.is_some()) {
        chart = chart
            .with_series_from_values("planned", seconds.iter().map(|s| s.target.map(f64::from)))?;
    }
    Ok(some_chart(chart))
}
