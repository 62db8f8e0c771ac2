//! The charts of a run in progress.

use fwit_analysis::run::flows::PassBucket;
use fwit_analysis::run::time_buckets::{ChartedGroup, TimeBucket};
use fwit_analysis::run::view::{
    Measure, OperationKind, PerSecondView, Percentile, PercentileVisibility, RunView,
    percentile_visibility,
};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineKind, LineSeries, SeriesStyle};
use fwit_chart::number::AxisQuantity;

use super::over_time::latency_title;
use super::timeline_marks::TimelineMarks;
use super::value_axis::{extent_of, latency_axis};
use super::{OptionalChart, some_chart};
use crate::comparison::compared_runs::RunStyle;

/// The finished run that is drawn behind the one in progress.
#[derive(Clone, Copy, Debug)]
pub struct PreviousRun<'a> {
    pub run: &'a RunView,
    pub style: &'a RunStyle,
    /// Added to its times, so that both warm-ups end together.
    pub offset_s: f64,
}

impl<'a> PreviousRun<'a> {
    /// With the start and the end of each on the time axis, s.
    fn buckets(self) -> impl Iterator<Item = ([f64; 2], &'a TimeBucket)> {
        self.run.buckets.list.iter().map(move |bucket| {
            (
                [bucket.from_s, bucket.from_s + bucket.length_s]
                    .map(|t_s| f64::from(t_s) + self.offset_s),
                bucket,
            )
        })
    }

    /// The passes that ended around a bucket.
    fn passes_at(self, bucket: &TimeBucket) -> Option<&'a PassBucket> {
        self.run.buckets.passes.iter().rfind(|passes| passes.from_s <= bucket.from_s)
    }
}

/// The charts of a run in progress. Their time axis has the run's whole length from the start.
#[derive(Clone, Copy, Debug)]
pub struct LiveCharts<'a> {
    /// `None` for the progress of other browsers, which has only its seconds.
    pub run: Option<&'a RunView>,
    pub seconds: &'a [PerSecondView],
    pub marks: TimelineMarks<'a>,
    pub total_s: f64,
    pub style: &'a RunStyle,
    pub previous: Option<PreviousRun<'a>>,
}

type StyledSeries = (LineSeries, SeriesStyle);

impl LiveCharts<'_> {
    /// The seconds so far, and then the rest of the previous run.
    fn periods(&self) -> Vec<[f64; 2]> {
        let seconds = self.seconds.iter().map(|second| [second.t_s, second.t_s + 1].map(f64::from));
        let now_s = self.seconds.last().map_or(0.0, |last| f64::from(last.t_s + 1));
        let later = self
            .previous
            .into_iter()
            .flat_map(PreviousRun::buckets)
            .map(|([from, to], _)| [from.max(now_s), to.min(self.total_s)]);
        seconds.chain(later.filter(|[from, to]| from < to)).collect()
    }

    /// Beside a previous run, the run's name takes the place of `label`.
    fn series(&self, label: &str, value: &dyn Fn(&PerSecondView) -> Option<f64>) -> StyledSeries {
        let y = (0..self.periods().len())
            .map(|index| self.seconds.get(index).and_then(value).unwrap_or(f64::NAN));
        let label = if self.previous.is_some() { &self.style.name } else { label };
        (
            LineSeries {
                label: label.into(),
                color: self.style.color(),
                y: y.collect(),
                band: None,
            },
            SeriesStyle::line(self.style.line_style, false),
        )
    }

    fn failure_series(
        &self,
        label: &str,
        value: &dyn Fn(&PerSecondView) -> Option<f64>,
    ) -> StyledSeries {
        let (series, style) = self.series(label, value);
        (LineSeries { label: label.into(), color: ColorName::Bad, ..series }, style)
    }

    fn previous_series(
        &self,
        suffix: &str,
        value: &dyn Fn(&TimeBucket) -> Option<f64>,
    ) -> Option<StyledSeries> {
        let previous = self.previous?;
        let buckets = Vec::from_iter(previous.buckets());
        let value_at = |t_s: f64| {
            let ([from, _], bucket) =
                buckets.get(buckets.partition_point(|([_, to], _)| *to <= t_s))?;
            value(bucket).filter(|_| *from <= t_s)
        };
        let y = self.periods().into_iter().map(|[from, _]| value_at(from).unwrap_or(f64::NAN));
        let series = LineSeries {
            label: format!("{}{suffix}", previous.style.name),
            color: previous.style.color(),
            y: y.collect(),
            band: None,
        };
        Some((series, SeriesStyle { kind: LineKind::Pale, marker: Some(previous.style.marker()) }))
    }

    fn chart(
        &self,
        title: &str,
        axis: ChartAxis,
        series: Vec<StyledSeries>,
    ) -> Result<OptionalChart, ChartError> {
        let chart = LineChart::over_periods(title, self.marks.time_axis(), axis, self.periods())?
            .with_y_from_zero(true)
            .with_annotations(self.marks.to_time_annotations())
            .with_x_start(0.0)
            .with_x_end(self.total_s);
        series
            .into_iter()
            .try_fold(chart, |chart, (series, style)| chart.with_styled_series(series, style))
            .map(some_chart)
    }

    /// The median of one kind of operations, or of all. Each group of clients has its own.
    pub fn latency(&self, kind: Option<OperationKind>) -> Result<OptionalChart, ChartError> {
        let mut series = self.previous_medians(kind);
        let mut groups =
            self.run.map(|run| ChartedGroup::list(&run.client_groups)).unwrap_or_default();
        groups.retain(|charted| charted.kind == kind);
        if groups.is_empty() {
            series.push(self.series("p50", &|second| match kind {
                Some(_) => second.live.median_us(kind),
                None => second.cluster_us.map(|[p50, _]| p50.into()),
            }));
        }
        for (index, charted) in groups.iter().enumerate() {
            let (line, _) = self.series("", &|second| {
                second.live.median_of_group_us(&charted.group, charted.kind, &self.run?.file)
            });
            let place = format!("on {}", charted.group.place);
            let label =
                if line.label.is_empty() { place } else { format!("{}, {place}", line.label) };
            let style = SeriesStyle::line(self.style.line_style, index > 0);
            series.push((LineSeries { label, ..line }, style));
        }
        self.latency_chart(latency_title(kind), series)
    }

    pub fn time_per_pass(&self, flow: &str) -> Result<OptionalChart, ChartError> {
        let earlier = self.previous_series("", &|bucket| {
            Some(self.previous?.passes_at(bucket)?.durations_us[Percentile::P50]? as f64)
        });
        let current =
            self.series("p50", &|second| Some(second.live.passes_of(flow)?.median_us? as f64));
        self.latency_chart("Time per pass", earlier.into_iter().chain([current]).collect())
    }

    pub fn passes_per_second(&self, flow: &str) -> Result<OptionalChart, ChartError> {
        let mut series = Vec::from_iter(self.previous_series("", &|bucket| {
            let passes = self.previous?.passes_at(bucket)?;
            Some(passes.completed as f64 / f64::from(passes.length_s))
        }));
        let completed =
            |second: &PerSecondView| second.live.passes_of(flow).map_or(0, |it| it.completed);
        let failed = |second: &PerSecondView| second.live.passes_of(flow).map_or(0, |it| it.failed);
        series.push(self.series("completed", &|second| Some(completed(second) as f64)));
        if self.seconds.iter().any(|second| failed(second) > 0) {
            series.push(self.failure_series("failed", &|second| Some(failed(second) as f64)));
        }
        let axis = ChartAxis::linear("passes", AxisQuantity::PerSecond);
        self.chart("Passes per second", axis, series)
    }

    /// The p99 of all requests. A line begins when its run has enough samples.
    pub fn tail_latency(&self) -> Result<OptionalChart, ChartError> {
        let has_enough = |count| percentile_visibility(0.99, count) != PercentileVisibility::Hidden;
        let earlier = self.previous_series("", &|bucket| {
            bucket.percentile_us(Measure::Cluster, Percentile::P99).map(f64::from)
        });
        let mut series = Vec::from_iter(earlier.filter(|_| {
            self.previous.is_some_and(|previous| has_enough(previous.run.total.cluster.count))
        }));
        if has_enough(self.seconds.iter().map(|second| u64::from(second.successes)).sum()) {
            series.push(self.series("p99", &|second| second.cluster_us.map(|[_, p99]| p99.into())));
        }
        if series.is_empty() { Ok(None) } else { self.latency_chart("p99 over time", series) }
    }

    fn latency_chart(
        &self,
        title: &str,
        series: Vec<StyledSeries>,
    ) -> Result<OptionalChart, ChartError> {
        let values = series.iter().flat_map(|(series, _)| series.y.iter().copied());
        self.chart(title, latency_axis(extent_of(values)), series)
    }

    fn previous_medians(&self, kind: Option<OperationKind>) -> Vec<StyledSeries> {
        let Some(PreviousRun { run, .. }) = self.previous else { return Vec::new() };
        let groups = run.buckets.client_groups.iter().enumerate();
        let of_groups = groups.filter(|(_, it)| it.kind == kind).filter_map(|(index, charted)| {
            let suffix = format!(", on {}", charted.group.place);
            self.previous_series(&suffix, &|bucket| run.buckets.group_median_us(index, bucket))
        });
        let of_groups = Vec::from_iter(of_groups);
        if !of_groups.is_empty() {
            return of_groups;
        }
        let median_us = |bucket: &TimeBucket| match kind {
            Some(kind) => bucket.percentile_of_kind_us(kind, Percentile::P50),
            None => bucket.percentile_us(Measure::Cluster, Percentile::P50),
        };
        Vec::from_iter(self.previous_series("", &|bucket| median_us(bucket).map(f64::from)))
    }

    pub fn throughput(&self) -> Result<OptionalChart, ChartError> {
        let mut series =
            Vec::from_iter(self.previous_series("", &|bucket| Some(bucket.successes_per_s)));
        series.push(self.series("successful", &|second| Some(second.successes.into())));
        if self.seconds.iter().any(|second| second.errors > 0) {
            series.push(self.failure_series("errors", &|second| Some(second.errors.into())));
        }
        self.chart("Throughput", ChartAxis::linear("requests", AxisQuantity::PerSecond), series)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p99_is_drawn_only_with_enough_samples() {
        let line_count = |successes| {
            let seconds = &[PerSecondView {
                successes,
                cluster_us: Some([1, 9]),
                ..PerSecondView::default()
            }];
            let style = &RunStyle::default_for_index(0);
            let charts = LiveCharts {
                run: None,
                seconds,
                marks: TimelineMarks::default(),
                total_s: 9.0,
                style,
                previous: None,
            };
            charts.tail_latency().unwrap().iter().count()
        };
        assert_eq!([200, 400].map(line_count), [0, 1]);
    }
}
