//! Per-second charts of a run: throughput, latency, concurrency and Little's law.

use std::sync::Arc;

use fwit_analysis::run::view::Outage;
use fwit_analysis::run::view::{
    DisturbanceSpan, LeaderSpan, LeadershipHistory, Measure, PerSecondView, RunView, TimelineEvent,
};
use fwit_chart::annotations::{self, HighlightKind, HighlightedRange, LaneSegment};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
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
    pub outages: &'a [Outage],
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
            outages: &run.outages,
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
        for outage in self.outages {
            let label = format!("{}, {}", outage.label(), outage.describe_duration());
            regions.push(region(outage.from_s, outage.until_s, &label, HighlightKind::Outage));
        }
        for election in self.leadership.iter().flat_map(|leadership| leadership.elections()) {
            let Some(leader) = election.to.filter(|to| *to != election.from) else { continue };
            let (at_s, kind) =
                (election.at_s + election.no_leader_s, HighlightKind::Moment(ColorName::Text));
            regions.push(region(
                at_s,
                at_s + MIN_MARK_DURATION_S,
                &format!("new leader {leader}"),
                kind,
            ));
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
        let color =
            |name: &String| names.iter().position(|n| *n == name).map(ColorName::for_series);
        let to_chart_span = |span: &LeaderSpan| LaneSegment {
            from: span.from_s,
            to: span.until_s,
            label: span.node.clone().unwrap_or_else(|| "no leader".into()),
            color: span.node.as_ref().and_then(color),
        };
        // A system without a leader would get one long “no leader” segment.
        spans.iter().filter(|_| !names.is_empty()).map(to_chart_span).collect()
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

/// A chart of a run in progress. Its time axis has the run's whole length from the start.
fn new_live_chart(
    title: &str,
    y: ChartAxis,
    seconds: &[PerSecondView],
    marks: TimelineMarks,
    total_s: f64,
) -> Result<LineChart, ChartError> {
    Ok(new_time_series_chart(title, y, seconds, marks)?.with_x_start(0.0).with_x_end(total_s))
}

/// Successful and failed requests per second of a run in progress.
pub fn live_throughput_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
    total_s: f64,
) -> Result<OptionalChart, ChartError> {
    if seconds.is_empty() {
        return Ok(None);
    }
    let axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
    let errors = seconds.iter().map(|s| f64::from(s.errors)).collect();
    let chart = new_live_chart("Throughput", axis, seconds, marks, total_s)?
        .with_series_from_values(
            "successful",
            seconds.iter().map(|s| Some(f64::from(s.successes))),
        )?
        .with_series(LineSeries {
            label: "errors".into(),
            color: ColorName::Bad,
            y: errors,
            band: None,
        })?;
    Ok(some_chart(chart))
}

/// The planned and the achieved rate of a fixed-rate load with stages.
pub fn planned_rate_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
) -> Result<OptionalChart, ChartError> {
    if seconds.iter().all(|s| s.target.is_none()) {
        return Ok(None);
    }
    let axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
    let chart = new_time_series_chart("Planned and achieved rate", axis, seconds, marks)?
        .with_series_from_values(
            "successful",
            seconds.iter().map(|s| Some(f64::from(s.successes))),
        )?
        .with_series_from_values("planned", seconds.iter().map(|s| s.target.map(f64::from)))?;
    Ok(some_chart(chart))
}

/// Above this ratio of the highest to the lowest latency, a linear axis would flatten most of them.
const MAX_LINEAR_LATENCY_RATIO: f64 = 20.0;

/// A linear or logarithmic axis, whichever fits these latencies.
pub(super) fn latency_axis(values_us: impl Iterator<Item = f64>) -> ChartAxis {
    let (low, high) =
        values_us.fold((f64::INFINITY, 0.0_f64), |(low, high), us| (low.min(us), high.max(us)));
    let axis = if high > MAX_LINEAR_LATENCY_RATIO * low.max(1.0) {
        ChartAxis::log
    } else {
        ChartAxis::linear
    };
    axis("latency", AxisQuantity::Micros)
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

/// A chart's title, with the kind of latency unless that is the default. Runs of other tools have
/// only one kind.
pub(super) fn title_with_measure(title: &str, is_imported: bool, measure: Measure) -> String {
    if is_imported || time_series_measure(measure) == Measure::Cluster {
        title.into()
    } else {
        format!("{title} (response time)")
    }
}

/// The first colours stand for compared runs.
pub(super) const P99_COLOR: ColorName = ColorName::for_series(7);

/// p50 and p99 of a run in progress.
pub fn live_latency_chart(
    seconds: &[PerSecondView],
    marks: TimelineMarks,
    total_s: f64,
) -> Result<OptionalChart, ChartError> {
    let percentile_series =
        |i: usize| seconds.iter().map(move |s| s.cluster_us.map(|us| f64::from(us[i])));
    let axis = latency_axis(percentile_series(0).chain(percentile_series(1)).flatten());
    let chart = new_live_chart("Latency over time", axis, seconds, marks, total_s)?
        .with_series_from_values("p50", percentile_series(0))?
        .with_series(LineSeries {
            label: "p99".into(),
            color: P99_COLOR,
            y: percentile_series(1).map(|us| us.unwrap_or(f64::NAN)).collect(),
            band: None,
        })?;
    Ok(some_chart(chart))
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
        new_time_series_chart("Share of request time that was recorded", axis, seconds, marks)?
            .with_series_from_values(
                "Little's law check (1 is complete)",
                seconds.iter().map(|s| s.littles_law_ratio.map(f64::from)),
            )?;
    Ok(some_chart(chart))
}

/// The colour of an operation, which is the same in all charts of a run. All operations together
/// have the text's colour.
pub(crate) fn operation_color(run: &RunView, op: Option<&str>) -> ColorName {
    let index = op.and_then(|op| run.ops.iter().position(|(known_op, _)| known_op == op));
    index.map_or(ColorName::Text, ColorName::for_series)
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
        let color = operation_color(run, Some(&op.op));
        chart = chart.with_series(LineSeries { label: op.op.clone(), color, y, band: None })?;
    }
    Ok(some_chart(chart))
}
