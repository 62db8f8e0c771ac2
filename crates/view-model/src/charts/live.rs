//! The charts of a run in progress.

use fwit_analysis::run::view::{PerSecondView, PercentileVisibility, percentile_visibility};
use fwit_chart::axis::ChartAxis;
use fwit_chart::color::ColorName;
use fwit_chart::figure::ChartError;
use fwit_chart::line::{LineChart, LineSeries, SeriesStyle};
use fwit_chart::number::AxisQuantity;

use super::time_series::new_time_series_chart;
use super::timeline_marks::TimelineMarks;
use super::value_axis::{extent_of, latency_axis};
use super::{OptionalChart, some_chart};
use crate::comparison::compared_runs::RunStyle;

/// Indexes into [`PerSecondView::kind_medians_us`].
const READS: usize = 0;
const WRITES: usize = 1;
/// The index of the writes, or of p99, among the series of the latency chart.
const DASHED_SERIES: usize = 1;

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
        dashed: Option<usize>,
    ) -> Result<LineChart, ChartError> {
        let chart = new_time_series_chart(title, axis, self.seconds, self.marks)?
            .with_x_start(0.0)
            .with_x_end(self.total_s);
        series.into_iter().enumerate().try_fold(chart, |chart, (index, series)| {
            let style = SeriesStyle::line(self.style.line_style, dashed == Some(index));
            chart.with_styled_series(series, style)
        })
    }

    /// The medians of reads and writes, or else p50 and, with enough samples, p99.
    pub fn latency(&self, is_split: bool) -> Result<OptionalChart, ChartError> {
        let series = if is_split {
            let reads = self.series("reads", |second| second.kind_medians_us[READS]);
            let writes = self.series("writes", |second| second.kind_medians_us[WRITES]);
            vec![reads, LineSeries { color: self.style.second_tone(), ..writes }]
        } else {
            let count = self.seconds.iter().map(|second| u64::from(second.successes)).sum();
            let mut series =
                vec![self.series("p50", |second| second.cluster_us.map(|[p50, _]| p50))];
            if percentile_visibility(0.99, count) != PercentileVisibility::Hidden {
                series.push(self.series("p99", |second| second.cluster_us.map(|[_, p99]| p99)));
            }
            series
        };
        let axis =
            latency_axis(extent_of(series.iter().flat_map(|series| series.y.iter().copied())));
        self.chart("Latency over time", axis, series, Some(DASHED_SERIES)).map(some_chart)
    }

    pub fn throughput(&self) -> Result<OptionalChart, ChartError> {
        let mut series = vec![self.series("successful", |second| Some(second.successes))];
        if self.seconds.iter().any(|second| second.errors > 0) {
            series.push(LineSeries {
                color: ColorName::Bad,
                ..self.series("errors", |second| Some(second.errors))
            });
        }
        let axis = ChartAxis::linear("requests", AxisQuantity::PerSecond);
        self.chart("Throughput", axis, series, None).map(some_chart)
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
            let charts =
                LiveCharts { seconds, marks: TimelineMarks::default(), total_s: 9.0, style };
            charts.latency(false).unwrap().unwrap().legend().len()
        };
        assert_eq!([200, 400].map(line_count), [1, 2]);
    }
}
