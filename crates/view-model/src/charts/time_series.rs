//! Per-second charts of a run: throughput, latency, concurrency and Little's law.

use std::sync::Arc;

use fwit_analysis::run::view::{
    DisturbanceSpan, LeaderSpan, LeadershipHistory, Measure, PerSecondView, RunView, TimelineEvent,
};
use fwit_chart::annotations::{self, HighlightKind, HighlightedRange, LaneSegment};
use fwit_chart::axis::ChartAxis;
use fwit_chart::colour::ColourName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineSeries};
use fwit_chart::number::AxisQuantity;

use crate::charts::{OptionalChart, some_chart};
use crate::run::messages;

/// What time series charts mark: the warm-up, periods of inaccurate timing, faults and other
/// events, and the leaders.
#[derive(Clone, Copy, Debug, Default)]
pub struct TimelineMarks<'a> {
    /// Length of the warm-up, s.
    pub warmup_s: f64,
    /// Periods in which the timing may be inaccurate.
    pub annotations: &'a [DisturbanceSpan],
    /// Faults, notes, changes of the load.
    pub timeline: &'a [TimelineEvent],
    /// The leader at each time.
    pub leadership: Option<&'a LeadershipHistory>,
    /// Whether the run is from another tool, which has only one kind of latency.
    pub is_imported: bool,
}

impl<'a> TimelineMarks<'a> {
    pub fn from_run(run: &'a RunView) -> TimelineMarks<'a> {
        TimelineMarks {
            warmup_s: run.file.window.warmup_s,
            annotations: &run.file.health.annotations,
            timeline: &run.file.timeline,
            leadership: run.file.leadership.as_ref(),
            is_imported: run.file.source.is_some(),
        }
    }

    pub fn to_time_annotations(&self) -> annotations::TimeAnnotations {
        let region = |from: f64, to: f64, label: &str, kind| HighlightedRange {
            from,
            to,
            label: label.into(),
            kind,
        };
        let mut regions = Vec::new();
        if self.warmup_s > 0.0 {
            regions.push(region(0.0, self.warmup_s, "warm-up", HighlightKind::Excluded));
        }
        for a in self.annotations.iter().filter(|a| messages::is_marked_in_charts(a)) {
            let until = a.until_s.max(a.at_s + MIN_MARK_DURATION_S);
            regions.push(region(a.at_s, until, &a.description, HighlightKind::InaccurateTiming));
        }
        for event in self.timeline {
            let until = event.until_s.max(event.at_s + MIN_MARK_DURATION_S);
            regions.push(region(event.at_s, until, &event.description, HighlightKind::Event));
        }
        annotations::TimeAnnotations {
            highlights: regions,
            lane: ("leader".into(), self.leader_spans()),
        }
    }

    /// The leader at each time. Each node has one colour, whatever the order in which they led.
    fn leader_spans(&self) -> Vec<LaneSegment> {
        let spans = self.leadership.map_or(&[][..], |l| &l.spans);
        let mut names: Vec<&String> = spans.iter().filter_map(|s| s.node.as_ref()).collect();
        names.sort_unstable();
        names.dedup();
        let colour =
            |name: &String| names.iter().position(|n| *n == name).map(ColourName::for_series);
        let to_chart_span = |span: &LeaderSpan| LaneSegment {
            from: span.from_s,
            to: span.until_s,
            label: span.node.clone().unwrap_or_else(|| "no leader".into()),
            colour: span.node.as_ref().and_then(colour),
        };
        spans.iter().map(to_chart_span).collect()
    }
}

/// Shorter events are widened to this duration so that they are visible.
const MIN_MARK_DURATION_S: f64 = 0.2;

/// A chart over the seconds of a run, with its marks.
pub(crate) fn new_time_series_chart(
    title: &str,
    y: ChartAxis,
    seconds: &[PerSecondView],
    marks: TimelineMarks,
) -> Result<LineChart, ChartError> {
    let x: Arc<[f64]> = seconds.iter().map(|s| f64::from(s.t_s)).collect();
    let end = x.last().map_or(0.0, |last| last + 1.0);
    let chart = LineChart::new(title, ChartAxis::linear("time", AxisQuantity::Elapsed), y, x)?
        .with_x_end(end);
    Ok(chart.with_y_from_zero(true).with_annotations(marks.to_time_annotations()))
}

/// The complete seconds of a run. An incomplete last one would look like a drop.
pub fn without_partial_last_second(run: &RunView) -> &[PerSecondView] {
    let end = run.file.window.warmup_s + run.file.window.measured_s + 0.05;
    let n = run.seconds.partition_point(|s| f64::from(s.t_s) + 1.0 <= end);
    run.seconds.get(..n).unwrap_or_default()
}

/// Successful requests per second, and errors if there are any.
pub fn throughput_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
) -> Result<OptionalChart, ChartError> {
    if seconds.is_empty() {
        return Ok(None);
    }
    let axis = ChartAxis::linear("answers", AxisQuantity::PerSecond);
    let mut chart = new_time_series_chart("Throughput", axis, seconds, marks)?
        .with_series_from_values("answers", seconds.iter().map(|s| Some(f64::from(s.successes))))?;
    // The stages of an open load are rates; those of a closed one are numbers of clients.
    if seconds.iter().any(|s| s.target.is_some())
        && seconds.iter().all(|s| s.littles_law_ratio.is_none())
    {
        chart = chart
            .with_series_from_values("due", seconds.iter().map(|s| s.target.map(f64::from)))?;
    }
    if seconds.iter().any(|s| s.errors > 0) {
        chart = chart
            .with_series_from_values("errors", seconds.iter().map(|s| Some(f64::from(s.errors))))?;
    }
    Ok(some_chart(chart))
}

pub(crate) fn p50_and_p99_us(second: &PerSecondView, measure: Measure) -> Option<[u32; 2]> {
    match time_series_measure(measure) {
        Measure::Response => second.response_us,
        _ => second.cluster_us,
    }
}

/// The latency measure that time series show in place of `measure`. Only two measures are recorded
/// per second.
pub fn time_series_measure(measure: Measure) -> Measure {
    match measure {
        Measure::Wait | Measure::Response => Measure::Response,
        _ => Measure::Cluster,
    }
}

/// A chart's title with the kind of latency. Runs of other tools have only one kind.
pub(super) fn title_with_measure(title: &str, is_imported: bool, measure: Measure) -> String {
    if is_imported {
        title.into()
    } else {
        format!("{title} ({})", time_series_measure(measure).name())
    }
}

/// p50 and p99 by second.
pub fn latency_time_series_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
    measure: Measure,
) -> Result<OptionalChart, ChartError> {
    if seconds.iter().all(|s| p50_and_p99_us(s, measure).is_none()) {
        return Ok(None);
    }
    let title = title_with_measure("Latency over time", marks.is_imported, measure);
    let percentile_series =
        |i: usize| seconds.iter().map(move |s| p50_and_p99_us(s, measure).map(|l| f64::from(l[i])));
    let chart = new_time_series_chart(
        &title,
        ChartAxis::linear("latency", AxisQuantity::Micros),
        seconds,
        marks,
    )?
    .with_series_from_values("p50", percentile_series(0))?
    .with_series_from_values("p99", percentile_series(1))?;
    Ok(some_chart(chart))
}

/// p50 and p99 of a run in progress. The time axis has its whole length from the start. The latency
/// axis changes only if a value leaves it.
pub fn live_latency_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
    total_s: f64,
) -> Result<OptionalChart, ChartError> {
    let none = [PerSecondView::default()];
    let seconds = if seconds.is_empty() { &none } else { seconds };
    let percentile_series =
        |i: usize| seconds.iter().map(move |s| s.cluster_us.map(|us| f64::from(us[i])));
    let chart = new_time_series_chart(
        "Latency over time",
        ChartAxis::log("latency", AxisQuantity::Micros),
        seconds,
        marks,
    )?;
    let chart = chart.with_x_end(total_s).with_y_range_including(Some([1e3, 1e6]));
    Ok(some_chart(
        chart
            .with_series_from_values("p50", percentile_series(0))?
            .with_series_from_values("p99", percentile_series(1))?,
    ))
}

/// Requests in flight, and requests waiting for a connection: means by second.
pub fn concurrency_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
) -> Result<OptionalChart, ChartError> {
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

/// Little's law over the last five seconds.
pub fn littles_law_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
) -> Result<OptionalChart, ChartError> {
    if seconds.iter().all(|s| s.littles_law_ratio.is_none()) {
        return Ok(None);
    }
    let axis = ChartAxis::linear("recorded ÷ counted", AxisQuantity::Plain);
    let chart =
        new_time_series_chart("Little's law: 1 where nothing was lost", axis, seconds, marks)?
            .with_series_from_values(
                "Little's law ratio",
                seconds.iter().map(|s| s.littles_law_ratio.map(f64::from)),
            )?;
    Ok(some_chart(chart))
}

/// The colour of an operation, which is the same in all charts of a run. All operations together
/// have the text's colour.
pub(crate) fn operation_colour(run: &RunView, op: Option<&str>) -> ColourName {
    let index = op.and_then(|op| run.ops.iter().position(|(known_op, _)| known_op == op));
    index.map_or(ColourName::Text, ColourName::for_series)
}

/// p50 by second, with one line per operation.
pub fn p50_by_operation_chart(
    run: &RunView,
    measure: Measure,
) -> Result<OptionalChart, ChartError> {
    if run.op_seconds.iter().flat_map(|o| &o.seconds).all(|s| p50_and_p99_us(s, measure).is_none())
    {
        return Ok(None);
    }
    let title = title_with_measure("p50 by operation", run.file.source.is_some(), measure);
    let axis = ChartAxis::linear("latency", AxisQuantity::Micros);
    let seconds = without_partial_last_second(run);
    let mut chart = new_time_series_chart(&title, axis, seconds, TimelineMarks::from_run(run))?;
    for op in &run.op_seconds {
        let values = op
            .seconds
            .iter()
            .take(seconds.len())
            .map(|s| p50_and_p99_us(s, measure).map(|l| f64::from(l[0])));
        let y = values.map(|v| v.unwrap_or(f64::NAN)).collect();
        let colour = operation_colour(run, Some(&op.op));
        chart = chart.with_series(LineSeries { label: op.op.clone(), colour, y, band: None })?;
    }
    Ok(some_chart(chart))
}
