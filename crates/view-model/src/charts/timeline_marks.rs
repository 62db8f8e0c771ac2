//! Marks the events of a run on the time axis of a chart.

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{
    DisturbanceSpan, LeadershipHistory, Outage, PerSecondView, RunView, TimelineEvent,
    TimelineEventKind,
};
use fwit_chart::annotations::{self, HighlightKind, HighlightedRange};
use fwit_chart::axis::ChartAxis;

use crate::run::faults::is_marked_in_charts;
use crate::run::time_origin::time_origin_s;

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
    /// From the end of the highest stage until the latency had recovered, s.
    pub recovery: Option<[u32; 2]>,
    /// Whether the run is from another tool, which has only one kind of latency.
    pub is_imported: bool,
    /// Whether a browser sent the load.
    pub is_browser_run: bool,
    /// The second that the time axis labels as 0.
    pub origin_s: u32,
    /// The first second that is drawn.
    pub from_s: u32,
}

impl<'a> TimelineMarks<'a> {
    pub fn from_run(run: &'a RunView) -> TimelineMarks<'a> {
        TimelineMarks {
            warmup_s: run.file.window.warmup_s,
            annotations: &run.file.health.annotations,
            timeline: &run.file.timeline,
            leadership: run.file.leadership.as_ref(),
            outages: &run.outages,
            recovery: run.stages.as_ref().and_then(|stages| stages.recovery_period()),
            is_imported: run.file.source.is_some(),
            is_browser_run: run.is_browser_run(),
            origin_s: time_origin_s(&[run]),
            from_s: 0,
        }
    }

    /// For charts that begin at the 0 of their axis, unless the selected seconds begin earlier.
    pub fn for_selection(run: &'a RunView, selection: &RunSelection) -> TimelineMarks<'a> {
        let marks = TimelineMarks::from_run(run);
        let from_s = selection.chart_start_s(marks.origin_s);
        TimelineMarks { from_s, ..marks }
    }

    /// While a run is live, its times count from the start of the warm-up, as its clock does.
    pub fn from_live_run(run: &'a RunView) -> TimelineMarks<'a> {
        TimelineMarks { origin_s: 0, ..TimelineMarks::from_run(run) }
    }

    pub fn drawn_seconds<'s>(&self, seconds: &'s [PerSecondView]) -> &'s [PerSecondView] {
        &seconds[seconds.partition_point(|second| second.t_s < self.from_s)..]
    }

    pub fn time_axis(&self) -> ChartAxis {
        ChartAxis::time(self.origin_s.into())
    }

    /// The name of the row with the periods of inaccurate timing.
    pub fn disturbance_row(&self) -> &'static str {
        if self.is_browser_run { "Browser busy" } else { "Client busy" }
    }

    /// In the order of the event track's rows.
    pub fn to_time_annotations(self) -> annotations::TimeAnnotations {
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
            let label = describe_outage(outage);
            add("Outage", [outage.from_s, outage.until_s], &label, HighlightKind::Outage);
        }
        if let Some([from_s, to_s]) = self.recovery.filter(|[from_s, to_s]| from_s < to_s) {
            let label = format!("recovery, {} s", to_s - from_s);
            add("Recovery", [from_s, to_s].map(f64::from), &label, HighlightKind::Event);
        }
        for span in self.annotations.iter().filter(|span| is_marked_in_charts(span)) {
            add(self.disturbance_row(), [span.at_s, span.until_s], "", HighlightKind::Event);
        }
        if self.warmup_s > 0.0 {
            add(WARMUP_ROW, [0.0, self.warmup_s], "", HighlightKind::Shaded);
        }
        highlights.retain(|range| range.to > f64::from(self.from_s));
        annotations::TimeAnnotations { highlights }
    }
}

/// `5.17 s`, or `writes, 5.17 s`.
pub(super) fn describe_outage(outage: &Outage) -> String {
    let scope = outage.scope.plural().map(|it| format!("{it}, ")).unwrap_or_default();
    format!("{scope}{}", outage.describe_duration())
}

const TIMELINE_ROWS: [(TimelineEventKind, &str); 3] = [
    (TimelineEventKind::Fault, FAULT_ROW),
    (TimelineEventKind::Level, "Load"),
    (TimelineEventKind::Note, "Note"),
];
pub(super) const FAULT_ROW: &str = "Fault";
pub(super) const WARMUP_ROW: &str = "Warm-up";

/// Shorter events are widened to this duration so that they are visible.
pub(super) const MIN_MARK_DURATION_S: f64 = 0.2;

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_file;
    use fwit_analysis::run::summary::build_run_view;
    use fwit_analysis::run::view::{NodeMetricSeries, ServerMetrics};
    use fwit_chart::viewport::CursorNavigation;

    use super::*;
    use crate::charts::concurrency::concurrency_chart;
    use crate::charts::distributions::latency_heatmap;
    use crate::charts::errors::run_errors_chart;
    use crate::run::server_metrics::{ServerMetric, server_metric_chart};

    #[test]
    fn charts_leave_out_the_warmup_unless_it_is_selected() {
        let run = build_run_view(&sample_run_file("a", 10, |_, _| vec![5; 20]));
        let node = NodeMetricSeries {
            node: "n1".into(),
            cpu: vec![Some(1.0); 13],
            ..NodeMetricSeries::default()
        };
        let metrics = ServerMetrics { t_s: (0..13).map(f64::from).collect(), nodes: vec![node] };
        for (seconds, from_s) in [(None, 2.0), (Some((4, 6)), 2.0), (Some((1, 6)), 1.0)] {
            let marks = TimelineMarks::for_selection(
                &run,
                &RunSelection { seconds, ..RunSelection::default() },
            );
            for chart in [
                run_errors_chart(&run, marks, &[]),
                concurrency_chart(&run.seconds, marks),
                latency_heatmap(&run, marks),
                server_metric_chart(Some(&metrics), marks, ServerMetric::Cpu),
            ] {
                let chart = chart.unwrap().unwrap();
                assert_eq!(chart.x_domain(), [from_s, 12.0], "{}", chart.title());
                let has_event_track = chart.extra_height() > 0.0;
                assert_eq!(has_event_track, from_s < 2.0, "{}", chart.title());
            }
        }
    }
}
