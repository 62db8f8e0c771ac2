//! Charts of a run's seconds: throughput, latency, concurrency, Little's law.

use std::sync::Arc;

use fwit_chart::axis::Axis;
use fwit_chart::colour::ColourName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, Series};
use fwit_chart::number::Quantity;
use fwit_chart::region::{self, Region, RegionKind, Stretch};
use fwit_report::run::view::{
    Annotation, LeaderSpan, Leadership, Measure, RunView, Second, TimelineEvent,
};

use crate::charts::{Drawn, drawn};
use crate::sentence;

/// What charts over time mark: the warm-up, disturbances of the measurement, faults and other
/// events, and the leaders.
#[derive(Clone, Copy, Debug, Default)]
pub struct Marks<'a> {
    /// Length of the warm-up, s.
    pub warmup_s: f64,
    /// Disturbances of the measurement.
    pub annotations: &'a [Annotation],
    /// Faults, notes, changes of the load.
    pub timeline: &'a [TimelineEvent],
    /// The leader at each time.
    pub leadership: Option<&'a Leadership>,
    /// Whether the run is from another tool, which has only one kind of latency.
    pub foreign: bool,
}

impl<'a> Marks<'a> {
    /// The marks of a run.
    pub fn of(run: &'a RunView) -> Marks<'a> {
        Marks {
            warmup_s: run.window.warmup_s,
            annotations: &run.health.annotations,
            timeline: &run.timeline,
            leadership: run.leadership.as_ref(),
            foreign: run.source.is_some(),
        }
    }

    /// The marks in the form that charts need.
    pub fn drawn(&self) -> region::Marks {
        let region =
            |from: f64, to: f64, label: &str, kind| Region { from, to, label: label.into(), kind };
        let mut regions = Vec::new();
        if self.warmup_s > 0.0 {
            regions.push(region(0.0, self.warmup_s, "warm-up", RegionKind::Excluded));
        }
        for a in self.annotations.iter().filter(|a| sentence::is_marked(a)) {
            let until = a.until_s.max(a.at_s + MARK_MIN);
            regions.push(region(a.at_s, until, &a.words, RegionKind::Disturbed));
        }
        for event in self.timeline {
            let until = event.until_s.max(event.at_s + MARK_MIN);
            regions.push(region(event.at_s, until, &event.words, RegionKind::Event));
        }
        region::Marks { regions, lane: ("leader".into(), self.lane()) }
    }

    /// The leader at each time. Each node has one colour, whatever the order in which they led.
    fn lane(&self) -> Vec<Stretch> {
        let spans = self.leadership.map_or(&[][..], |l| &l.spans);
        let mut names: Vec<&String> = spans.iter().filter_map(|s| s.node.as_ref()).collect();
        names.sort_unstable();
        names.dedup();
        let colour = |name: &String| names.iter().position(|n| *n == name).map(ColourName::series);
        let stretch = |span: &LeaderSpan| Stretch {
            from: span.from_s,
            to: span.until_s,
            label: span.node.clone().unwrap_or_else(|| "no leader".into()),
            colour: span.node.as_ref().and_then(colour),
        };
        spans.iter().map(stretch).collect()
    }
}

/// Shortest marked span, s, so that short events are visible.
const MARK_MIN: f64 = 0.2;

/// A chart over the seconds of a run, with its marks.
pub(crate) fn over_time(
    title: &str,
    y: Axis,
    seconds: &[Second],
    marks: Marks,
) -> Result<LineChart, ChartError> {
    let x: Arc<[f64]> = seconds.iter().map(|s| f64::from(s.t_s)).collect();
    let end = x.last().map_or(0.0, |last| last + 1.0);
    let chart = LineChart::new(title, Axis::linear("time", Quantity::Elapsed), y, x)?.until(end);
    Ok(chart.from_zero(true).with_marks(marks.drawn()))
}

/// The complete seconds of a run. An incomplete last one would look like a drop.
pub fn whole(run: &RunView) -> &[Second] {
    let end = run.window.warmup_s + run.window.measured_s + 0.05;
    let n = run.seconds.partition_point(|s| f64::from(s.t_s) + 1.0 <= end);
    run.seconds.get(..n).unwrap_or_default()
}

/// Answers per second, and errors if there are any.
pub fn throughput(seconds: &[Second], marks: Marks) -> Result<Drawn, ChartError> {
    if seconds.is_empty() {
        return Ok(None);
    }
    let axis = Axis::linear("answers", Quantity::PerSecond);
    let mut chart = over_time("Throughput", axis, seconds, marks)?
        .with_values("answers", seconds.iter().map(|s| Some(f64::from(s.answers))))?;
    // The stages of an open load are rates; those of a closed one are numbers of clients.
    if seconds.iter().any(|s| s.target.is_some())
        && seconds.iter().all(|s| s.littles_law_ratio.is_none())
    {
        chart = chart.with_values("due", seconds.iter().map(|s| s.target.map(f64::from)))?;
    }
    if seconds.iter().any(|s| s.errors > 0) {
        chart = chart.with_values("errors", seconds.iter().map(|s| Some(f64::from(s.errors))))?;
    }
    Ok(drawn(chart))
}

pub(crate) fn of_measure(second: &Second, measure: Measure) -> Option<[u32; 2]> {
    match series_measure(measure) {
        Measure::Response => second.response_us,
        _ => second.cluster_us,
    }
}

/// The latency that charts over time show instead of this one: by second, a run has only two.
pub fn series_measure(measure: Measure) -> Measure {
    match measure {
        Measure::Wait | Measure::Response => Measure::Response,
        _ => Measure::Cluster,
    }
}

/// A chart's title with the kind of latency. Runs of other tools have only one kind.
pub(super) fn named(what: &str, foreign: bool, measure: Measure) -> String {
    if foreign { what.into() } else { format!("{what} ({})", series_measure(measure).name()) }
}

/// p50 and p99 by second.
pub fn latency(seconds: &[Second], marks: Marks, measure: Measure) -> Result<Drawn, ChartError> {
    if seconds.iter().all(|s| of_measure(s, measure).is_none()) {
        return Ok(None);
    }
    let title = named("Latency over time", marks.foreign, measure);
    let at =
        |i: usize| seconds.iter().map(move |s| of_measure(s, measure).map(|l| f64::from(l[i])));
    let chart = over_time(&title, Axis::linear("latency", Quantity::Micros), seconds, marks)?
        .with_values("p50", at(0))?
        .with_values("p99", at(1))?;
    Ok(drawn(chart))
}

/// p50 and p99 of a run in progress. The time axis has its whole length from the start. The latency
/// axis changes only if a value leaves it.
pub fn live(seconds: &[Second], marks: Marks, total_s: f64) -> Result<Drawn, ChartError> {
    let none = [Second::default()];
    let seconds = if seconds.is_empty() { &none } else { seconds };
    let at = |i: usize| seconds.iter().map(move |s| s.cluster_us.map(|us| f64::from(us[i])));
    let chart =
        over_time("Latency over time", Axis::log("latency", Quantity::Micros), seconds, marks)?;
    let chart = chart.until(total_s).spanning(Some([1e3, 1e6]));
    Ok(drawn(chart.with_values("p50", at(0))?.with_values("p99", at(1))?))
}

/// Requests in flight, and requests waiting for a connection: means by second.
pub fn concurrency(seconds: &[Second], marks: Marks) -> Result<Drawn, ChartError> {
    if seconds.is_empty() {
        return Ok(None);
    }
    if marks.foreign {
        let axis = Axis::linear("users", Quantity::Plain);
        let users = seconds.iter().map(|s| Some(f64::from(s.in_flight)));
        return Ok(drawn(over_time("Users", axis, seconds, marks)?.with_values("users", users)?));
    }
    let axis = Axis::linear("requests", Quantity::Plain);
    let mut chart = over_time("In flight and waiting", axis, seconds, marks)?
        .with_values("in flight", seconds.iter().map(|s| Some(f64::from(s.in_flight))))?
        .with_values(
            "waiting for a connection",
            seconds.iter().map(|s| Some(f64::from(s.waiting))),
        )?;
    if seconds.iter().any(|s| s.target.is_some() && s.littles_law_ratio.is_some()) {
        chart = chart.with_values("planned", seconds.iter().map(|s| s.target.map(f64::from)))?;
    }
    Ok(drawn(chart))
}

/// Little's law over the last five seconds.
pub fn littles_law_ratio(seconds: &[Second], marks: Marks) -> Result<Drawn, ChartError> {
    if seconds.iter().all(|s| s.littles_law_ratio.is_none()) {
        return Ok(None);
    }
    let axis = Axis::linear("recorded ÷ counted", Quantity::Plain);
    let chart = over_time("Little's law: 1 where nothing was lost", axis, seconds, marks)?
        .with_values(
            "Little's law ratio",
            seconds.iter().map(|s| s.littles_law_ratio.map(f64::from)),
        )?;
    Ok(drawn(chart))
}

/// The colour of an operation, which is the same in all charts of a run. All operations together
/// have the text's colour.
pub(crate) fn op_colour(run: &RunView, op: Option<&str>) -> ColourName {
    let place = op.and_then(|op| run.ops.iter().position(|(known_op, _)| known_op == op));
    place.map_or(ColourName::Text, ColourName::series)
}

/// p50 by second, with one line per operation.
pub fn by_operation(run: &RunView, measure: Measure) -> Result<Drawn, ChartError> {
    if run.op_seconds.iter().flat_map(|o| &o.seconds).all(|s| of_measure(s, measure).is_none()) {
        return Ok(None);
    }
    let title = named("p50 by operation", run.source.is_some(), measure);
    let axis = Axis::linear("latency", Quantity::Micros);
    let seconds = whole(run);
    let mut chart = over_time(&title, axis, seconds, Marks::of(run))?;
    for op in &run.op_seconds {
        let values = op
            .seconds
            .iter()
            .take(seconds.len())
            .map(|s| of_measure(s, measure).map(|l| f64::from(l[0])));
        let y = values.map(|v| v.unwrap_or(f64::NAN)).collect();
        let colour = op_colour(run, Some(&op.op));
        chart = chart.with(Series { label: op.op.clone(), colour, y, band: None })?;
    }
    Ok(drawn(chart))
}
