//! The charts over time of results and comparisons: latency, throughput and errors.

mod annotations;
mod explore;

use std::collections::BTreeMap;
use std::sync::Arc;

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::time_buckets::{
    BucketLatency, CommonTimeAxis, TimeBucket, end_of_complete_seconds, first_measured_second,
};
use fwit_analysis::run::view::{
    Measure, OperationKind, Percentile, PercentileVisibility, RunView, percentile_visibility,
};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{Level, LineChart, LineSeries};
use fwit_chart::number::AxisQuantity;

use super::some_chart;
use super::time_series::{extent_of, latency_axis, time_series_measure};
use crate::comparison::compared_runs::RunStyle;
use crate::document::ChartWithNote;
use crate::page::view_state::{OPERATION_KINDS, percentile_label};
use crate::run::selection::time_origin_s;
use crate::run::stickiness::{dividing_kind, mean_of_kind_us};

/// The histograms of seconds round a latency by less than this factor.
const HISTOGRAM_TOLERANCE: f64 = 1.05;

const THROUGHPUT_TITLE: &str = "Throughput";
const ERRORS_TITLE: &str = "Errors per second";

fn latency_title(kind: Option<OperationKind>) -> &'static str {
    match kind {
        None => "Latency over time",
        Some(OperationKind::Read) => "Read latency over time",
        Some(_) => "Write latency over time",
    }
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

struct Line {
    label: String,
    color: ColorName,
    line_style: usize,
    is_secondary: bool,
    /// By the start of the bucket on the time axis, s.
    points: BTreeMap<u32, Point>,
}

#[derive(Clone, Copy)]
struct Point {
    value: f64,
    has_idle_second: bool,
}

/// The kind of operations whose requests the buckets split between the run's two groups of clients.
fn group_cut(run: &ChartedRun) -> Option<OperationKind> {
    let buckets = &run.selected.buckets;
    let (kind, cut_us) = buckets.client_gap?;
    let [fast, slow] = &run.whole.latency_groups.groups[..] else { return None };
    let is_selected = buckets.list.iter().any(|bucket| bucket.group_medians_us != [None; 2]);
    // With stages, the clients ran at different times.
    let has_stages = !run.whole.file.plan.load.stages.is_empty();
    if !is_selected || has_stages || dividing_kind(run.whole)? != kind {
        return None;
    }
    let between_groups_us = mean_of_kind_us(fast, kind)?..mean_of_kind_us(slow, kind)?;
    between_groups_us.contains(&(cut_us as f64)).then_some(kind)
}

/// One run, or several on a common time axis.
#[derive(Debug)]
pub struct TimeCharts<'a> {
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
        let from_s =
            selection.seconds.map_or(axis.warmup_s, |(from_s, _)| from_s.min(axis.warmup_s));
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

    fn line(
        &self,
        run: &ChartedRun,
        label: &str,
        value: &dyn Fn(&TimeBucket) -> Option<f64>,
    ) -> Line {
        let point = |bucket: &TimeBucket| {
            let t_s = bucket.from_s.checked_sub(run.origin_s).filter(|t_s| *t_s >= self.from_s)?;
            let has_idle_second = bucket.has_idle_second && bucket.length_s > 1;
            Some((t_s, Point { value: value(bucket)?, has_idle_second }))
        };
        Line {
            label: label.into(),
            color: run.style.color(),
            is_secondary: false,
            line_style: run.style.line_style,
            points: run.selected.buckets.list.iter().filter_map(point).collect(),
        }
    }

    /// More than two runs would have too many lines.
    fn shows_client_groups(&self, run: &ChartedRun, kind: Option<OperationKind>) -> bool {
        self.runs.len() <= 2 && kind.is_some() && group_cut(run) == kind
    }

    /// A line is drawn only if its tile has a value. The median of two groups of clients would jump
    /// between them, so each gets a line.
    fn latency_lines(
        &self,
        run: &ChartedRun,
        label: &str,
        kind: Option<OperationKind>,
        percentile: Percentile,
    ) -> Vec<Line> {
        if self.has_only_means() {
            return Vec::from_iter(
                kind.is_none().then(|| self.line(run, label, &|bucket| bucket.mean_us)),
            );
        }
        let summary = match kind {
            Some(kind) => run.selected.summary_of_kind(kind),
            None => Some(run.selected.total.latency(self.measure)),
        };
        let count = summary.map_or(0, |summary| summary.count_including_censored());
        if percentile_visibility(percentile.quantile(), count) == PercentileVisibility::Hidden {
            return Vec::new();
        }
        if percentile == Percentile::P50 && self.shows_client_groups(run, kind) {
            let line = |side: usize, clients| {
                self.line(run, &format!("{label}, {clients}"), &|bucket| {
                    bucket.group_medians_us[side].map(f64::from)
                })
            };
            return vec![
                line(0, "fast clients"),
                Line { is_secondary: true, ..line(1, "slow clients") },
            ];
        }
        let value = |bucket: &TimeBucket| match kind {
            Some(kind) => bucket.percentile_of_kind_us(kind, percentile),
            None => bucket.percentile_us(self.measure, percentile),
        };
        // Seconds count responses, so the first ones include those to requests of the warm-up.
        let max_us = summary.map_or(0, |summary| summary.max_us);
        let is_of_warmup = |bucket: &TimeBucket, us: u32| {
            let since_warmup_s = bucket.from_s.checked_sub(first_measured_second(&run.whole.file));
            let was_sent_in_warmup = since_warmup_s.is_some_and(|s| s <= us / 1_000_000);
            was_sent_in_warmup && max_us > 0 && f64::from(us) > HISTOGRAM_TOLERANCE * max_us as f64
        };
        let measured = |bucket: &TimeBucket| value(bucket).filter(|us| !is_of_warmup(bucket, *us));
        vec![self.line(run, label, &|bucket| measured(bucket).map(f64::from))]
    }

    /// For one run: its reads and writes, or else the chosen percentile, with p99 above the median.
    pub fn latency_of_run(&self, is_split: bool, level: Option<&Level>) -> ChartWithNote {
        let run = &self.runs[0];
        let lines = if self.has_only_means() {
            self.latency_lines(run, "mean", None, self.percentile)
        } else if is_split && !run.selected.by_kind.is_empty() {
            self.lines_by_kind(run)
        } else {
            self.lines_by_percentile(run)
        };
        self.latency_chart("Latency over time", &lines, self.percentile, level)
    }

    fn lines_by_kind(&self, run: &ChartedRun) -> Vec<Line> {
        let mut lines = Vec::new();
        for (kind, name) in OPERATION_KINDS {
            let mut of_kind = self.latency_lines(run, name, Some(kind), self.percentile);
            if kind == OperationKind::Write {
                for line in &mut of_kind {
                    line.color = run.style.second_tone();
                }
                if let Some(last) = of_kind.last_mut() {
                    last.is_secondary = true;
                }
            }
            lines.extend(of_kind);
        }
        lines
    }

    fn lines_by_percentile(&self, run: &ChartedRun) -> Vec<Line> {
        let lines_at =
            |percentile| self.latency_lines(run, &percentile_label(percentile), None, percentile);
        let mut lines = lines_at(self.percentile);
        if self.percentile == Percentile::P50 {
            let tail = lines_at(Percentile::P99).into_iter();
            lines.extend(tail.map(|line| Line { is_secondary: true, ..line }));
        }
        lines
    }

    /// Of one kind of operations, or of all, in each run.
    pub fn latency(&self, kind: Option<OperationKind>, percentile: Percentile) -> ChartWithNote {
        let lines = self
            .runs
            .iter()
            .flat_map(|run| self.latency_lines(run, &run.style.name, kind, percentile));
        let title = match kind {
            None if percentile != self.percentile => {
                format!("{} over time", percentile_label(percentile))
            }
            _ => latency_title(kind).into(),
        };
        self.latency_chart(&title, &Vec::from_iter(lines), percentile, None)
    }

    fn latency_chart(
        &self,
        title: &str,
        lines: &[Line],
        percentile: Percentile,
        level: Option<&Level>,
    ) -> ChartWithNote {
        let mut notes = self.ignored_filter_notes();
        if lines.iter().all(|line| line.points.is_empty()) {
            let note = match lines {
                _ if self.has_only_means() => "For single nodes, see Nodes and clients.".into(),
                [] => format!("Too few successful requests for {}.", percentile_label(percentile)),
                _ => format!("The files have no {} over time.", percentile_label(percentile)),
            };
            return (Ok(None), note);
        }
        for run in &self.runs {
            let buckets = &run.selected.buckets;
            if buckets.latency == BucketLatency::HighestReported && buckets.width_s > 1 {
                notes.push(format!("Each point of “{}” is its slowest second.", run.style.name));
            }
        }
        notes.extend(
            self.has_only_means()
                .then(|| "Means: files have no percentiles by node over time.".into()),
        );
        notes.dedup();
        let axis = latency_axis(extent_of(lines.iter().flat_map(Line::values)));
        let chart = self.build_chart(title, axis, lines);
        (chart.map(|chart| some_chart(chart.with_level(level.cloned()))), notes.join(" "))
    }

    pub fn throughput(&self) -> ChartWithNote {
        self.rate_chart(THROUGHPUT_TITLE, &self.throughput_lines())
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
        if run.whole.file.plan.load.is_open() && run.selected.total.issued == run.whole.total.issued
        {
            let target = |bucket: &TimeBucket| {
                let middle_s = bucket.from_s + bucket.length_s / 2;
                let index =
                    run.whole.seconds.binary_search_by_key(&middle_s, |second| second.t_s).ok()?;
                run.whole.seconds[index].target.map(f64::from)
            };
            let planned = Line {
                color: ColorName::Muted,
                is_secondary: true,
                ..self.line(run, "planned", &target)
            };
            lines.extend(Some(planned).filter(|line| !line.points.is_empty()));
        }
        lines
    }

    pub fn errors(&self) -> ChartWithNote {
        self.rate_chart(ERRORS_TITLE, &self.error_lines())
    }

    fn error_lines(&self) -> Vec<Line> {
        let lines = self
            .runs
            .iter()
            .map(|run| self.line(run, &run.style.name, &|bucket| Some(bucket.errors_per_s)));
        lines.collect()
    }

    fn rate_chart(&self, title: &str, lines: &[Line]) -> ChartWithNote {
        if lines.iter().all(|line| line.points.is_empty()) {
            return (Ok(None), "No complete second was measured.".into());
        }
        let axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
        let chart = self.build_chart(title, axis, lines);
        (chart.map(some_chart), self.ignored_filter_notes().join(" "))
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
        let starts =
            self.runs.iter().flat_map(|run| self.line(run, "", &|_| Some(0.0)).points.into_keys());
        let mut times = Vec::from_iter(starts);
        times.sort_unstable();
        times.dedup();
        times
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
        y_axis: ChartAxis,
        lines: &[Line],
    ) -> Result<LineChart, ChartError> {
        let lines = &merge_repeats(lines);
        let times = self.bucket_starts_s();
        let x = times.iter().map(|t| f64::from(*t)).collect();
        let has_two_colors = matches!(&lines[..], [first, second] if first.color != second.color);
        let mut chart = LineChart::new(title, self.x_axis.clone(), y_axis, x)?
            .with_x_start(self.from_s.into())
            .with_x_end(self.end_s().into())
            .with_change_in_readout(self.is_pair() && title != ERRORS_TITLE && has_two_colors)
            .with_y_from_zero(true)
            .with_secondary_series((0..lines.len()).filter(|i| lines[*i].is_secondary).collect())
            .with_style_indices(lines.iter().map(|line| line.line_style).collect())
            .with_annotations(self.annotations())
            .with_error_bars();

        // An outage that is shorter than a bucket would be only a dip in its throughput.
        let marks_idle_seconds =
            title == THROUGHPUT_TITLE && self.runs.iter().any(|run| !run.whole.outages.is_empty());
        for line in lines {
            chart = chart.with_series(LineSeries {
                label: line.label.clone(),
                color: line.color,
                y: line.values_at(&times, |point| Some(point.value)),
                band: if marks_idle_seconds { line.idle_bars(&times) } else { None },
            })?;
        }
        Ok(chart)
    }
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
        let repeats = Vec::from_iter(lines.iter().filter(|other| is_alike(other, line)));
        let mut points = BTreeMap::new();
        for (t_s, point) in repeats.iter().flat_map(|repeat| &repeat.points) {
            points.entry(*t_s).or_insert_with(|| {
                let mut values = Vec::from_iter(
                    repeats.iter().filter_map(|repeat| Some(repeat.points.get(t_s)?.value)),
                );
                values.sort_unstable_by(f64::total_cmp);
                let last = values.len() - 1;
                Point { value: f64::midpoint(values[last / 2], values[last.div_ceil(2)]), ..*point }
            });
        }
        merged.push(Line { label: line.label.clone(), points, ..*line });
    }
    merged
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_file;
    use fwit_analysis::run::summary::build_run_view;

    use super::*;

    #[test]
    fn responses_to_the_warm_up_are_not_drawn_above_the_measured_maximum() {
        let file = sample_run_file("a", 5, |t_s, _| vec![if t_s == 2 { 900 } else { 10 }; 50]);
        let drawn_seconds = |max_us| {
            let mut run = build_run_view(&file);
            run.total.cluster.max_us = max_us;
            let styles = [RunStyle::for_run(&run)];
            let all = RunSelection::default();
            let charts =
                TimeCharts::new(&[&run], &[&run], &styles, &all, Measure::Cluster, Percentile::P50);
            let lines = charts.latency_lines(&charts.runs[0], "", None, Percentile::P50);
            Vec::from_iter(lines[0].points.keys().copied())
        };
        assert_eq!(drawn_seconds(900_000), [2, 3, 4, 5, 6]);
        assert_eq!(drawn_seconds(10_000), [3, 4, 5, 6]);
    }
}
