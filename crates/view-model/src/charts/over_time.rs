//! The common time axis on which results and comparisons draw their charts over time.

mod annotations;
mod client_groups;
mod explore;
mod explore_latency;
mod explore_rates;
mod latency;
mod line;
mod rates;

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::time_buckets::{
    BucketLatency, CommonTimeAxis, TimeBucket, end_of_complete_seconds,
};
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineSeries, SeriesStyle};

use self::line::{Line, Point, Points, merge_repeats};
use super::measure::time_series_measure;
use crate::comparison::compared_runs::RunStyle;
use crate::run::time_origin::time_origin_s;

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
