//! The charts of a run in progress.

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::time_buckets::TimeBucket;
use fwit_analysis::run::view::{
    Measure, OperationKind, PerSecondView, Percentile, PercentileVisibility, RunView,
    percentile_visibility,
};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineKind, LineSeries, SeriesStyle};
use fwit_chart::number::AxisQuantity;

use super::over_time::{TimeCharts, latency_title};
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

    fn splits_clients(self, kind: Option<OperationKind>) -> bool {
        let (runs, styles) = (&[self.run], std::slice::from_ref(self.style));
        TimeCharts::new(
            runs,
            runs,
            styles,
            &RunSelection::default(),
            Measure::Cluster,
            Percentile::P50,
        )
        .splits_clients(kind)
    }
}

/// The charts of a run in progress. Their time axis has the run's whole length from the start.
#[derive(Clone, Copy, Debug)]
pub struct LiveCharts<'a> {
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
    fn series(&self, label: &str, value: &dyn Fn(&PerSecondView) -> Option<u32>) -> StyledSeries {
        let y = (0..self.periods().len())
            .map(|index| self.seconds.get(index).and_then(value).map_or(f64::NAN, f64::from));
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

    /// The median of one kind of operations, or of all.
    pub fn latency(&self, kind: Option<OperationKind>) -> Result<OptionalChart, ChartError> {
        let mut series = self.previous_medians(kind);
        series.push(self.series("p50", &|second| match kind {
            Some(kind) => second.kind_medians_us[usize::from(kind != OperationKind::Read)],
            None => second.cluster_us.map(|[p50, _]| p50),
        }));
        self.latency_chart(latency_title(kind), series)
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
            series.push(self.series("p99", &|second| second.cluster_us.map(|[_, p99]| p99)));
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
        if self.previous.is_some_and(|previous| previous.splits_clients(kind)) {
            let sides = [", fast clients", ", slow clients"].into_iter().enumerate();
            return sides
                .filter_map(|(side, suffix)| {
                    self.previous_series(suffix, &|bucket| {
                        bucket.group_medians_us[side].map(f64::from)
                    })
                })
                .collect();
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
        series.push(self.series("successful", &|second| Some(second.successes)));
        if self.seconds.iter().any(|second| second.errors > 0) {
            let (errors, style) = self.series("", &|second| Some(second.errors));
            series.push((
                LineSeries { label: "errors".into(), color: ColorName::Bad, ..errors },
                style,
            ));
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
