//! Per-second charts of a run: its live throughput and latency, and its concurrency.

use std::sync::Arc;

use fwit_analysis::run::view::Outage;
use fwit_analysis::run::view::{
    DisturbanceSpan, LeadershipHistory, Measure, PerSecondView, RunView, TimelineEvent,
    TimelineEventKind,
};
use fwit_chart::annotations::{self, HighlightKind, HighlightedRange};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineSeries};
use fwit_chart::number::AxisQuantity;

use crate::charts::{OptionalChart, some_chart};
use crate::comparison::compared_runs::RunStyle;
use crate::run::messages;
use crate::run::selection::time_origin_s;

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
    /// Whether a browser sent the load.
    pub is_browser_run: bool,
    /// The second that the time axis labels as 0.
    pub origin_s: u32,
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
            is_browser_run: run.is_browser_run(),
            origin_s: time_origin_s(&[run]),
        }
    }

    /// While a run is live, its times count from the start of the warm-up, as its clock does.
    pub fn from_live_run(run: &'a RunView) -> TimelineMarks<'a> {
        TimelineMarks { origin_s: 0, ..TimelineMarks::from_run(run) }
    }

    pub fn time_axis(&self) -> ChartAxis {
        ChartAxis::time(self.origin_s.into())
    }

    /// The name of the row with the periods of inaccurate timing.
    pub fn disturbance_row(&self) -> &'static str {
        if self.is_browser_run { "Browser busy" } else { "Client busy" }
    }

    /// In the order of the event track's rows.
    pub fn to_time_annotations(&self) -> annotations::TimeAnnotations {
        let mut highlights = Vec::new();
        let mut add = |row, [from, to]: [f64; 2], label: &str, kind| {
            let to = to.max(from + MIN_MARK_DURATION_S);
            highlights.push(HighlightedRange { from, to, row, label: label.into(), kind });
        };
        for (kind, row) in TIMELINE_ROWS {
            for event in self.timeline.iter().filter(|event| event.kind == kind) {
                add(row, [event.at_s, event.until_s], &event.description, HighlightKind::Event);
            }
        }
        let changed = self.leadership.filter(|history| !history.elections().is_empty());
        for span in changed.iter().flat_map(|history| &history.spans) {
            if let Some(leader) = &span.node {
                add("Leader", [span.from_s, span.until_s], leader, HighlightKind::State);
            }
        }
        for outage in self.outages {
            let scope = if outage.is_writes_only { "writes, " } else { "" };
            let label = format!("{scope}{}", outage.describe_duration());
            add("Outage", [outage.from_s, outage.until_s], &label, HighlightKind::Outage);
        }
        for span in self.annotations.iter().filter(|span| messages::is_marked_in_charts(span)) {
            add(self.disturbance_row(), [span.at_s, span.until_s], "", HighlightKind::Event);
        }
        if self.warmup_s > 0.0 {
            add(WARMUP_ROW, [0.0, self.warmup_s], "", HighlightKind::Shaded);
        }
        annotations::TimeAnnotations { highlights }
    }
}

const TIMELINE_ROWS: [(TimelineEventKind, &str); 3] = [
    (TimelineEventKind::Fault, "Fault"),
    (TimelineEventKind::Level, "Load"),
    (TimelineEventKind::Note, "Note"),
];
pub(super) const WARMUP_ROW: &str = "Warm-up";

/// Shorter events are widened to this duration so that they are visible.
pub(super) const MIN_MARK_DURATION_S: f64 = 0.2;

/// A chart over the seconds of a run, with its marks.
pub(crate) fn new_time_series_chart(
    title: &str,
    y: ChartAxis,
    seconds: &[PerSecondView],
    marks: TimelineMarks,
) -> Result<LineChart, ChartError> {
    let x: Arc<[f64]> = seconds.iter().map(|s| f64::from(s.t_s)).collect();
    let end = x.last().map_or(0.0, |last| last + 1.0);
    let chart = LineChart::new(title, marks.time_axis(), y, x)?.with_x_end(end);
    Ok(chart.with_y_from_zero(true).with_annotations(marks.to_time_annotations()))
}

/// The complete seconds of a run. An incomplete last one would look like a drop.
pub fn without_partial_last_second(run: &RunView) -> &[PerSecondView] {
    /// A second that lacks no more than this counts as complete.
    const TOLERANCE_S: f64 = 0.05;
    let end = run.file.window.warmup_s + run.file.window.measured_s + TOLERANCE_S;
    let n = run.seconds.partition_point(|s| f64::from(s.t_s) + 1.0 <= end);
    run.seconds.get(..n).unwrap_or_default()
}

/// Above this ratio of the highest to the lowest latency, a linear axis would flatten most of them.
const MAX_LINEAR_LATENCY_RATIO: f64 = 20.0;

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

/// The lowest and the highest value.
pub(crate) fn extent_of(values: impl Iterator<Item = f64>) -> Option<[f64; 2]> {
    let finite = values.filter(|value| value.is_finite());
    finite
        .map(|value| [value; 2])
        .reduce(|[low, high], [value, _]| [low.min(value), high.max(value)])
}

/// A linear or logarithmic axis, whichever fits latencies with this extent.
pub(crate) fn latency_axis(extent_us: Option<[f64; 2]>) -> ChartAxis {
    let is_wide =
        extent_us.is_some_and(|[low, high]| high > MAX_LINEAR_LATENCY_RATIO * low.max(1.0));
    let axis = if is_wide { ChartAxis::log } else { ChartAxis::linear };
    axis("latency", AxisQuantity::Micros)
}

/// The charts of a run in progress. Their time axis has the run's whole length from the start.
#[derive(Clone, Copy, Debug)]
pub struct LiveCharts<'a> {
    pub seconds: &'a [PerSecondView],
    pub marks: TimelineMarks<'a>,
    pub total_s: f64,
    pub style: &'a RunStyle,
}

impl LiveCharts<'_> {
    fn series(&self, label: &str, value: fn(&PerSecondView) -> Option<u32>) -> LineSeries {
        let y =
            self.seconds.iter().map(|second| value(second).map_or(f64::NAN, f64::from)).collect();
        LineSeries { label: label.into(), color: self.style.color(), y, band: None }
    }

    fn chart(
        &self,
        title: &str,
        axis: ChartAxis,
        series: Vec<LineSeries>,
    ) -> Result<LineChart, ChartError> {
        let chart = new_time_series_chart(title, axis, self.seconds, self.marks)?
            .with_x_start(0.0)
            .with_x_end(self.total_s)
            .with_style_indices(vec![self.style.line_style; series.len()]);
        series.into_iter().try_fold(chart, LineChart::with_series)
    }

    /// The medians of reads and writes, or else p50 and p99.
    pub fn latency(&self, is_split: bool) -> Result<OptionalChart, ChartError> {
        let series = if is_split {
            vec![
                self.series("reads", |second| second.kind_medians_us[0]),
                LineSeries {
                    color: self.style.second_tone(),
                    ..self.series("writes", |second| second.kind_medians_us[1])
                },
            ]
        } else {
            vec![
                self.series("p50", |second| Some(second.cluster_us?[0])),
                self.series("p99", |second| Some(second.cluster_us?[1])),
            ]
        };
        let axis =
            latency_axis(extent_of(series.iter().flat_map(|series| series.y.iter().copied())));
        let chart = self.chart("Latency over time", axis, series)?;
        Ok(some_chart(chart.with_secondary_series(vec![1])))
    }

    pub fn throughput(&self) -> Result<OptionalChart, ChartError> {
        let mut series = vec![self.series("successful", |second| Some(second.successes))];
        if self.seconds.iter().any(|second| second.errors > 0) {
            series.push(LineSeries {
                color: ColorName::Bad,
                ..self.series("errors", |second| Some(second.errors))
            });
        }
        self.chart("Throughput", ChartAxis::linear("requests", AxisQuantity::PerSecond), series)
            .map(some_chart)
    }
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

/// The colour of an operation, which is the same in all charts of a run. All operations together
/// have the text's colour.
pub(crate) fn operation_color(run: &RunView, op: Option<&str>) -> ColorName {
    let index = op.and_then(|op| run.ops.iter().position(|(known_op, _)| known_op == op));
    let of_all = if run.by_op.len() > 1 { ColorName::Text } else { RunStyle::for_run(run).color() };
    index.map_or(of_all, ColorName::for_series)
}
