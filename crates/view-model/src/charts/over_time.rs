//! The common time axis on which results and comparisons draw their charts over time.

mod explore;
mod lanes;
mod latency;

use std::collections::BTreeMap;
use std::sync::Arc;

use fwit_analysis::judgement::{Metric, Statistic};
use fwit_analysis::run::flows::{PassBucket, leading_flow};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::time_buckets::TimeBuckets;
use fwit_analysis::run::time_buckets::{
    BucketLatency, CommonTimeAxis, TimeBucket, end_of_complete_seconds,
};
use fwit_analysis::run::view::{HealthVerdict, Measure, Percentile, RunView};
use fwit_chart::annotations::{HighlightKind, HighlightedRange, TimeAnnotations};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineSeries, SeriesStyle};
use fwit_chart::number::AxisQuantity;

use super::measure::time_series_measure;
use super::timeline_marks::{MIN_MARK_DURATION_S, TimelineMarks, WARMUP_ROW};
use super::value_axis::{extent_of, latency_axis};
use super::{ChartWithNote, some_chart};
use crate::comparison::compared_runs::RunStyle;
use crate::page::view_state::percentile_label;
use crate::run::time_origin::time_origin_s;

pub(super) use self::latency::latency_title;

const THROUGHPUT_TITLE: &str = "Throughput";
const NEW_LEADER_ROW: &str = "New leader";
const ERRORS_TITLE: &str = "Errors per second";

#[derive(Clone, Copy, PartialEq, Eq)]
enum ChartedQuantity {
    Latency,
    Throughput,
    Errors,
}

/// A run in a chart over time.
#[derive(Clone, Copy, Debug)]
struct ChartedRun<'a> {
    /// Provides the length and the events.
    whole: &'a RunView,
    /// Provides the time buckets.
    selected: &'a RunView,
    style: &'a RunStyle,
    /// The second of the run at which the time axis is 0.
    origin_s: u32,
}

/// One run, or several on a common time axis.
#[derive(Debug)]
pub(crate) struct TimeCharts<'a> {
    runs: Vec<ChartedRun<'a>>,
    measure: Measure,
    percentile: Percentile,
    /// The warm-up is left out unless the selected seconds include it.
    from_s: u32,
    x_axis: ChartAxis,
}

impl<'a> TimeCharts<'a> {
    /// `runs` are the parts of `whole_runs` that `selection` names. Repeats have the same style.
    pub fn new(
        runs: &[&'a RunView],
        whole_runs: &[&'a RunView],
        styles: &'a [RunStyle],
        selection: &RunSelection,
        measure: Measure,
        percentile: Percentile,
    ) -> TimeCharts<'a> {
        let axis = CommonTimeAxis::new(whole_runs.iter().map(|run| &run.file));
        let runs = whole_runs.iter().zip(runs).zip(styles).map(|((whole, selected), style)| {
            ChartedRun { whole, selected, style, origin_s: axis.origin_s(&whole.file) }
        });
        let from_s = selection.chart_start_s(axis.warmup_s);
        TimeCharts {
            runs: runs.collect(),
            measure: time_series_measure(measure),
            percentile,
            from_s,
            x_axis: ChartAxis::time(time_origin_s(whole_runs).into()),
        }
    }

    pub fn has_data(&self) -> bool {
        self.runs.iter().any(|run| !run.whole.seconds.is_empty())
    }

    /// Whether nodes are selected, for which files have only the mean of all operations.
    pub fn has_only_means(&self) -> bool {
        self.runs.iter().any(|run| run.selected.buckets.latency == BucketLatency::Mean)
    }

    /// The buckets of a run that are on the time axis and have a value.
    fn points(&self, run: &ChartedRun, value: &dyn Fn(&TimeBucket) -> Option<f64>) -> Points {
        let point = |bucket: &TimeBucket| {
            let t_s = self.start_on_axis_s(run, bucket)?;
            let has_idle_second = bucket.has_idle_second && bucket.length_s > 1;
            Some((t_s, Point { value: value(bucket)?, has_idle_second }))
        };
        run.selected.buckets.list.iter().filter_map(point).collect()
    }

    /// `None` for a bucket before the start of the charts.
    fn start_on_axis_s(&self, run: &ChartedRun, bucket: &TimeBucket) -> Option<u32> {
        bucket.from_s.checked_sub(run.origin_s).filter(|t_s| *t_s >= self.from_s)
    }

    fn line(
        &self,
        run: &ChartedRun,
        label: &str,
        value: &dyn Fn(&TimeBucket) -> Option<f64>,
    ) -> Line {
        Line {
            label: label.into(),
            color: run.style.color(),
            is_secondary: false,
            line_style: run.style.line_style,
            points: self.points(run, value),
        }
    }

    fn ignored_filter_notes(&self) -> Vec<String> {
        let note = |ChartedRun { whole, selected, style, .. }: &ChartedRun| match &selected.buckets
        {
            _ if whole.seconds.is_empty() => {
                Some(format!("“{}” has no data over time.", style.name))
            }
            buckets if buckets.ignores_operations => {
                Some(format!("All operations of “{}” are shown.", style.name))
            }
            buckets if buckets.ignores_nodes => Some("All nodes are shown.".into()),
            _ => None,
        };
        let mut notes = Vec::from_iter(self.runs.iter().filter_map(note));
        notes.dedup();
        notes
    }

    /// Of all runs, on the time axis, ascending.
    fn bucket_starts_s(&self) -> Vec<u32> {
        let mut times = Vec::new();
        for run in &self.runs {
            let buckets = run.selected.buckets.list.iter();
            times.extend(buckets.filter_map(|bucket| self.start_on_axis_s(run, bucket)));
        }
        times.sort_unstable();
        times.dedup();
        times
    }

    /// The start and the end of each bucket on the time axis, s.
    fn periods(&self) -> Vec<[f64; 2]> {
        let starts = self.bucket_starts_s();
        let ends_of_runs = self.runs.iter().filter_map(|run| {
            let last = run.selected.buckets.list.last()?;
            (last.from_s + last.length_s).checked_sub(run.origin_s)
        });
        let ends = starts.iter().copied().skip(1).chain(ends_of_runs.max());
        starts.iter().zip(ends).map(|(start, end)| [*start, end].map(f64::from)).collect()
    }

    /// Of the longest run, on the time axis.
    fn end_s(&self) -> u32 {
        let ends = self
            .runs
            .iter()
            .map(|run| end_of_complete_seconds(&run.whole.file).saturating_sub(run.origin_s));
        ends.max().unwrap_or_default()
    }

    /// Each run, or the repeats of each group.
    fn groups(&self) -> impl Iterator<Item = &[ChartedRun<'a>]> {
        self.runs.chunk_by(|a, b| a.style == b.style)
    }

    fn is_pair(&self) -> bool {
        self.groups().count() == 2
    }

    fn build_chart(
        &self,
        title: &str,
        quantity: ChartedQuantity,
        y_axis: ChartAxis,
        lines: &[Line],
    ) -> Result<LineChart, ChartError> {
        let lines = &merge_repeats(lines);
        let times = self.bucket_starts_s();
        let has_two_colors = matches!(&lines[..], [first, second] if first.color != second.color);
        let mut chart =
            LineChart::over_periods(title, self.x_axis.clone(), y_axis, self.periods())?
                .with_x_start(self.from_s.into())
                .with_x_end(self.end_s().into())
                .with_change_in_readout(
                    self.is_pair() && quantity != ChartedQuantity::Errors && has_two_colors,
                )
                .with_y_from_zero(true)
                .with_annotations(self.annotations())
                .with_error_bars();

        // An outage that is shorter than a bucket would be only a dip in its throughput.
        let marks_idle_seconds = quantity == ChartedQuantity::Throughput
            && self.runs.iter().any(|run| !run.whole.outages.is_empty());
        for line in lines {
            let series = LineSeries {
                label: line.label.clone(),
                color: line.color,
                y: line.values_at(&times, |point| Some(point.value)),
                band: if marks_idle_seconds { line.idle_bars(&times) } else { None },
            };
            let style = SeriesStyle::line(line.line_style, line.is_secondary);
            chart = chart.with_styled_series(series, style)?;
        }
        Ok(chart)
    }
}

struct Line {
    label: String,
    color: ColorName,
    line_style: usize,
    is_secondary: bool,
    points: Points,
}

#[derive(Clone, Copy)]
struct Point {
    value: f64,
    has_idle_second: bool,
}

impl Line {
    fn values(&self) -> impl Iterator<Item = f64> {
        self.points.values().map(|point| point.value)
    }

    /// NaN where there is no point, or no value of it.
    fn values_at(&self, times: &[u32], value_of: fn(&Point) -> Option<f64>) -> Arc<[f64]> {
        times.iter().map(|t| self.points.get(t).and_then(value_of).unwrap_or(f64::NAN)).collect()
    }

    /// The ends of bars down to 0, in the buckets in which a second had no success.
    fn idle_bars(&self, times: &[u32]) -> Option<[Arc<[f64]>; 2]> {
        if !self.points.values().any(|point| point.has_idle_second) {
            return None;
        }
        let lower = self.values_at(times, |point| point.has_idle_second.then_some(0.0));
        let upper = self.values_at(times, |point| point.has_idle_second.then_some(point.value));
        Some([lower, upper])
    }
}

/// Repeats have the same style. Their lines become one at the median.
fn merge_repeats(lines: &[Line]) -> Vec<Line> {
    let is_alike = |a: &Line, b: &Line| (&a.label, a.color) == (&b.label, b.color);
    let mut merged = Vec::<Line>::new();
    for line in lines {
        if merged.iter().any(|known| is_alike(known, line)) {
            continue;
        }
        let repeats = lines.iter().filter(|other| is_alike(other, line));
        let points = median_points(&Vec::from_iter(repeats.map(|repeat| &repeat.points)));
        merged.push(Line { label: line.label.clone(), points, ..*line });
    }
    merged
}

/// By the start of the bucket on the time axis, s.
type Points = BTreeMap<u32, Point>;

/// At each time, the median of the repeats that have a point there.
fn median_points(repeats: &[&Points]) -> Points {
    let mut points = Points::new();
    for (t_s, point) in repeats.iter().flat_map(|repeat| repeat.iter()) {
        points.entry(*t_s).or_insert_with(|| {
            let mut values =
                Vec::from_iter(repeats.iter().filter_map(|repeat| Some(repeat.get(t_s)?.value)));
            values.sort_unstable_by(f64::total_cmp);
            let last = values.len() - 1;
            Point { value: f64::midpoint(values[last / 2], values[last.div_ceil(2)]), ..*point }
        });
    }
    points
}

impl TimeCharts<'_> {
    /// In a comparison, each mark is named after its run.
    fn annotations(&self) -> TimeAnnotations {
        let is_alone = self.runs.len() == 1;
        let mut highlights = Vec::new();
        for (index, run) in self.runs.iter().enumerate() {
            let origin_s = f64::from(run.origin_s);
            let marks = TimelineMarks::from_run(run.whole);
            for mut range in marks.to_time_annotations().highlights {
                range.from = (range.from - origin_s).max(0.0);
                range.to -= origin_s;
                if range.to <= f64::from(self.from_s) {
                    continue;
                }
                let is_shown = if range.row == WARMUP_ROW {
                    // The runs share one warm-up on the time axis.
                    index == 0
                } else if range.row == marks.disturbance_row() {
                    // Brief delays that did not affect the result are marked only in Details.
                    is_alone && run.whole.file.health.verdict != HealthVerdict::Healthy
                } else {
                    is_alone || range.kind != HighlightKind::State
                };
                if !is_shown {
                    continue;
                }
                // A fault that all runs had at the same time is marked once.
                let is_common = self.is_in_all_runs(&range);
                if is_common && index > 0 {
                    continue;
                }
                if !is_alone && !is_common && range.row != WARMUP_ROW {
                    range.label = format!("{}: {}", run.style.name, range.label);
                }
                highlights.push(range);
            }
            if !is_alone {
                highlights.extend(leader_changes(run));
            }
        }
        TimeAnnotations { highlights }
    }

    /// `range` is on the time axis.
    fn is_in_all_runs(&self, range: &HighlightedRange) -> bool {
        const TOLERANCE_S: f64 = 0.5;
        self.runs.iter().all(|run| {
            run.whole.file.timeline.iter().any(|event| {
                let from = event.at_s - f64::from(run.origin_s);
                event.description == range.label && (from - range.from).abs() < TOLERANCE_S
            })
        })
    }

    pub fn throughput(&self) -> ChartWithNote {
        self.rate_chart(THROUGHPUT_TITLE, ChartedQuantity::Throughput, &self.throughput_lines())
    }

    /// Successful requests per second. A single run also has its failed and its planned requests.
    fn throughput_lines(&self) -> Vec<Line> {
        let successes = |run, label| self.line(run, label, &|bucket| Some(bucket.successes_per_s));
        let [run] = &self.runs[..] else {
            let lines = self.runs.iter().map(|run| successes(run, &run.style.name));
            return lines.collect();
        };
        let mut lines = vec![successes(run, "successful")];
        let errors = self.line(run, "errors", &|bucket| Some(bucket.errors_per_s));
        if errors.values().any(|per_s| per_s > 0.0) {
            lines.push(Line { color: ColorName::Bad, ..errors });
        }
        // The rate of a flow counts passes.
        if run.whole.file.flows.is_empty() && run.selected.total.issued == run.whole.total.issued {
            let target =
                |bucket: &TimeBucket| target_rate(run.whole, bucket.from_s, bucket.length_s);
            let planned = Line {
                color: ColorName::Muted,
                is_secondary: true,
                ..self.line(run, "planned", &target)
            };
            lines.extend(Some(planned).filter(|line| !line.points.is_empty()));
        }
        lines
    }

    /// Of a single run. A file without passes over time shows its requests.
    pub fn passes_per_second(&self) -> ChartWithNote {
        let run = &self.runs[0];
        if run.selected.buckets.passes.is_empty() {
            return with_note_on_requests(self.throughput());
        }
        let mut lines = vec![pass_series(run, "completed", &|bucket| {
            Some(bucket.completed as f64 / f64::from(bucket.length_s))
        })];
        let failed = pass_series(run, "failed", &|bucket| {
            Some(bucket.failed as f64 / f64::from(bucket.length_s))
        });
        if failed.y.iter().any(|per_s| *per_s > 0.0) {
            lines.push(LineSeries { color: ColorName::Bad, ..failed });
        }
        let share = share_of_leading_flow(run);
        let planned = pass_series(run, "planned", &|bucket| {
            Some(share? * target_rate(run.whole, bucket.from_s, bucket.length_s)?)
        });
        if planned.y.iter().any(|per_s| per_s.is_finite()) {
            lines.push(LineSeries { color: ColorName::Muted, ..planned });
        }
        self.pass_chart(
            "Passes per second",
            ChartAxis::linear("passes", AxisQuantity::PerSecond),
            lines,
        )
    }

    pub fn time_per_pass(&self, percentiles: &[Percentile]) -> ChartWithNote {
        let run = &self.runs[0];
        if run.selected.buckets.passes.is_empty() {
            return with_note_on_requests(self.latency_of_run(false, None));
        }
        let line = |percentile: &Percentile| {
            pass_series(run, &percentile_label(*percentile), &|bucket| {
                bucket.durations_us[*percentile].map(|us| us as f64)
            })
        };
        let lines = Vec::from_iter(percentiles.iter().map(line));
        let values =
            lines.iter().flat_map(|line| line.y.iter().copied()).filter(|us| us.is_finite());
        self.pass_chart("Time per pass", latency_axis(extent_of(values)), lines)
    }

    /// A line for each run, with the latency of a step of its flow. `None` if a run has no such line.
    pub fn step_of_each_run(&self, metric: &Metric, label: &str) -> Option<ChartWithNote> {
        let Statistic::Percentile(quantile) = metric.statistic else { return None };
        let (op, percentile) = (metric.operation()?, Percentile::from_quantile(quantile)?);
        let lines = Vec::from_iter(self.runs.iter().map(|run| {
            let TimeBuckets { passes, other_passes, .. } = &run.selected.buckets;
            let has_step =
                |all: &&Vec<PassBucket>| all.iter().any(|it| it.steps_us.contains_key(op));
            let all =
                [passes].into_iter().chain(other_passes.values()).find(has_step).unwrap_or(passes);
            self.pass_line(run, all, &|passes| Some(passes.steps_us.get(op)?[percentile]? as f64))
        }));
        if self.measure != Measure::Cluster || lines.iter().any(|line| line.points.is_empty()) {
            return None;
        }
        let axis = latency_axis(extent_of(lines.iter().flat_map(Line::values)));
        let chart = self.build_chart(label, ChartedQuantity::Latency, axis, &lines);
        Some(ChartWithNote::without_note(chart.map(some_chart)))
    }

    /// Passes have wider buckets than requests, and each run has its own width.
    fn pass_line(
        &self,
        run: &ChartedRun,
        all: &[PassBucket],
        value: &dyn Fn(&PassBucket) -> Option<f64>,
    ) -> Line {
        self.line(run, &run.style.name, &|bucket| {
            all.iter().rfind(|passes| passes.from_s <= bucket.from_s).and_then(value)
        })
    }

    /// A line for each run, with the time, the rate or the failures of the passes of `metric`.
    pub fn passes_of_each_run(&self, metric: &Metric) -> ChartWithNote {
        let value = |passes: &PassBucket| match metric.statistic {
            Statistic::Throughput => Some(passes.completed as f64 / f64::from(passes.length_s)),
            Statistic::Share(_) => Some(passes.failed as f64 / f64::from(passes.length_s)),
            _ => passes.durations_us[self.percentile].map(|us| us as f64),
        };
        let line = |run: &ChartedRun| {
            let file = &run.selected.file;
            let flow = leading_flow(file).map(|index| file.flows[index].name.as_str());
            let TimeBuckets { passes, other_passes, .. } = &run.selected.buckets;
            let of_other = metric.operation().and_then(|name| other_passes.get(name));
            let all = of_other.or((flow == metric.operation()).then_some(passes));
            self.pass_line(run, all.map_or(&[], Vec::as_slice), &value)
        };
        let lines = Vec::from_iter(self.runs.iter().map(line));
        if lines.iter().all(|line| line.points.is_empty()) {
            return ChartWithNote::missing("The files have no passes over time.");
        }
        let rate_axis = ChartAxis::linear("passes", AxisQuantity::PerSecond);
        let (title, quantity, axis) = match metric.statistic {
            Statistic::Throughput => ("Passes per second", ChartedQuantity::Throughput, rate_axis),
            Statistic::Share(_) => ("Failed passes per second", ChartedQuantity::Errors, rate_axis),
            _ => {
                let axis = latency_axis(extent_of(lines.iter().flat_map(Line::values)));
                ("Time per pass", ChartedQuantity::Latency, axis)
            }
        };
        ChartWithNote::without_note(self.build_chart(title, quantity, axis, &lines).map(some_chart))
    }

    fn pass_chart(&self, title: &str, y_axis: ChartAxis, lines: Vec<LineSeries>) -> ChartWithNote {
        let run = &self.runs[0];
        let periods = run
            .selected
            .buckets
            .passes
            .iter()
            .map(|bucket| [bucket.from_s, bucket.from_s + bucket.length_s].map(f64::from));
        let chart = LineChart::over_periods(title, self.x_axis.clone(), y_axis, periods.collect())
            .and_then(|chart| {
                let chart = chart
                    .with_x_start(self.from_s.into())
                    .with_x_end(self.end_s().into())
                    .with_y_from_zero(true)
                    .with_annotations(self.annotations());
                lines.into_iter().enumerate().try_fold(chart, |chart, (index, line)| {
                    let is_dashed = index > 0 && line.color != ColorName::Bad;
                    chart.with_styled_series(
                        line,
                        SeriesStyle::line(run.style.line_style, is_dashed),
                    )
                })
            });
        ChartWithNote::new(chart.map(some_chart), String::new())
    }

    pub fn errors(&self) -> ChartWithNote {
        self.rate_chart(ERRORS_TITLE, ChartedQuantity::Errors, &self.error_lines())
    }

    fn error_lines(&self) -> Vec<Line> {
        let lines = self
            .runs
            .iter()
            .map(|run| self.line(run, &run.style.name, &|bucket| Some(bucket.errors_per_s)));
        lines.collect()
    }

    fn rate_chart(&self, title: &str, quantity: ChartedQuantity, lines: &[Line]) -> ChartWithNote {
        if lines.iter().all(|line| line.points.is_empty()) {
            return ChartWithNote::missing("No complete second was measured.");
        }
        let axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
        let chart = self.build_chart(title, quantity, axis, lines);
        ChartWithNote::new(chart.map(some_chart), self.ignored_filter_notes().join(" "))
    }
}

/// The mean rate that the stages plan for these seconds. `None` without stages of rates.
fn target_rate(run: &RunView, from_s: u32, length_s: u32) -> Option<f64> {
    let later = &run.seconds[run.seconds.partition_point(|second| second.t_s < from_s)..];
    let seconds = later.iter().take_while(|second| second.t_s < from_s + length_s);
    let targets = Vec::from_iter(seconds.filter_map(|second| second.target.map(f64::from)));
    (run.file.plan.load.is_open() && !targets.is_empty())
        .then(|| targets.iter().sum::<f64>() / targets.len() as f64)
}

/// Its share of the shared load. `None` if it has a load of its own.
fn share_of_leading_flow(run: &ChartedRun) -> Option<f64> {
    let (file, plan) = (&run.selected.file, &run.whole.file.plan);
    let name = &file.flows[leading_flow(file)?].name;
    let shared = plan.mix.iter().filter(|(name, _)| !plan.load.flows.contains_key(*name));
    let (_, weight) = shared.clone().find(|(other, _)| *other == name)?;
    Some(f64::from(*weight) / shared.map(|(_, weight)| f64::from(*weight)).sum::<f64>())
}

fn pass_series(
    run: &ChartedRun,
    label: &str,
    value: &dyn Fn(&PassBucket) -> Option<f64>,
) -> LineSeries {
    let y = run.selected.buckets.passes.iter().map(|bucket| value(bucket).unwrap_or(f64::NAN));
    LineSeries { label: label.into(), color: run.style.color(), y: y.collect(), band: None }
}

fn with_note_on_requests(chart: ChartWithNote) -> ChartWithNote {
    ChartWithNote { note: "Single requests: this result has no passes over time.".into(), ..chart }
}

/// When another node became the leader, on the time axis, and its name.
fn list_new_leaders(run: &ChartedRun) -> Vec<(f64, String)> {
    let elections = run.whole.file.leadership.iter().flat_map(|history| history.elections());
    let changes = elections.filter_map(|election| {
        let leader = election.to.filter(|to| *to != election.from)?;
        Some((election.at_s + election.no_leader_s - f64::from(run.origin_s), leader))
    });
    changes.collect()
}

/// A comparison has no room for the times of all leaders.
fn leader_changes(run: &ChartedRun) -> impl Iterator<Item = HighlightedRange> {
    list_new_leaders(run).into_iter().map(|(from, leader)| HighlightedRange {
        from,
        to: from + MIN_MARK_DURATION_S,
        row: NEW_LEADER_ROW,
        label: format!("{}: {leader}", run.style.name),
        kind: HighlightKind::Event,
    })
}
