//! Builds the charts of results.
//!
//! The functions return `Ok(None)` if there is nothing to draw, and a [`ChartError`] for invalid
//! data.

pub(crate) mod capacity;
pub(crate) mod concurrency;
pub mod distributions;
pub(crate) mod errors;
pub mod explorer;
pub mod groups;
pub(crate) mod heat_map;
pub(crate) mod histograms;
mod interval_band;
#[cfg(test)]
mod layout_tests;
pub(crate) mod live;
mod measure;
pub mod over_time;
pub(crate) mod percentiles;
pub(crate) mod time_series;
pub(crate) mod timeline_marks;
pub(crate) mod value_axis;

use std::sync::Arc;

use fwit_chart::figure::{Chart, ChartError};

pub use self::measure::time_series_measure;

/// A chart to show; `None` if there is nothing to draw.
pub type OptionalChart = Option<Arc<dyn Chart>>;

pub(crate) fn some_chart(chart: impl Chart + 'static) -> OptionalChart {
    Some(Arc::new(chart))
}

pub struct ChartWithNote {
    pub chart: Result<OptionalChart, ChartError>,
    /// Where the chart deviates from the filter, or why there is none. It may be empty.
    pub note: String,
}

impl ChartWithNote {
    pub fn new(chart: Result<OptionalChart, ChartError>, note: impl Into<String>) -> ChartWithNote {
        ChartWithNote { chart, note: note.into() }
    }

    pub fn without_note(chart: Result<OptionalChart, ChartError>) -> ChartWithNote {
        ChartWithNote::new(chart, "")
    }

    /// Only the reason why there is nothing to draw.
    pub fn missing(reason: impl Into<String>) -> ChartWithNote {
        ChartWithNote::new(Ok(None), reason)
    }

    /// An error is not missing, because it is shown in place of the chart.
    pub fn is_missing(&self) -> bool {
        matches!(self.chart, Ok(None))
    }
}

impl std::fmt::Debug for ChartWithNote {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChartWithNote").field("note", &self.note).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{
        LatencyHeatMap, LatencyPercentileCurve, LogHistogram, Measure, PerSecondView, RunView,
    };
    use fwit_chart::color::ColorName;

    use super::*;
    use crate::charts::heat_map::latency_heatmap;
    use crate::charts::histograms::latency_histogram;
    use crate::charts::percentiles::{CurveGrouping, percentile_curve, run_percentile_chart};
    use crate::charts::timeline_marks::TimelineMarks;

    fn run_with_chart_data(id: &str) -> RunView {
        let mut run = sample_run_view(id, 1.0);
        run.seconds = (0..30)
            .map(|t_s| PerSecondView {
                t_s,
                successes: 100 + t_s,
                cluster_us: Some([t_s + 1, t_s + 9]),
                ..PerSecondView::default()
            })
            .collect();
        let points = vec![(0.0, 100), (0.5, 200), (0.9, 400), (1.0, 900), (1.0, 950)];
        let curve = |op: Option<&str>, node: Option<&str>| LatencyPercentileCurve {
            op: op.map(Into::into),
            node: node.map(Into::into),
            count: 1_000,
            points: points.clone(),
        };
        run.cluster_curves =
            vec![curve(None, None), curve(Some("get"), None), curve(None, Some("n1"))];
        run.heat =
            LatencyHeatMap { column_s: 1, edges_us: vec![1.0, 2.0, 4.0], counts: vec![1, 0, 2, 3] };
        run.histograms = vec![LogHistogram {
            op: None,
            edges_us: vec![1.0, 2.0, 4.0],
            counts: vec![5, 6],
            modes: vec![1],
        }];
        run
    }

    #[test]
    fn empty_run_has_no_charts_and_no_errors() {
        let run = sample_run_view("a", 1.0);
        assert!(
            run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Operation)
                .unwrap()
                .is_none()
        );
        assert!(
            latency_heatmap(&run, TimelineMarks::default()).unwrap().is_none()
                && latency_histogram(&run).unwrap().is_none()
        );
    }

    #[test]
    fn each_chart_names_its_series() {
        let run = run_with_chart_data("a");
        let legend =
            |d: OptionalChart| d.unwrap().legend().into_iter().map(|e| e.label).collect::<Vec<_>>();
        assert_eq!(
            legend(run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Operation).unwrap())
                [..1],
            ["all"]
        );
        assert_eq!(
            legend(run_percentile_chart(&run, Measure::Cluster, CurveGrouping::Node).unwrap())[..1],
            ["n1"]
        );
        assert!(
            latency_heatmap(&run, TimelineMarks::default()).unwrap().is_some()
                && latency_histogram(&run).unwrap().is_some()
        );
    }

    #[test]
    fn percentile_curve_includes_maximum() {
        let run = run_with_chart_data("a");
        let c = percentile_curve("all", ColorName::Text, &run.cluster_curves[0]);
        assert_eq!(c.values.last(), Some(&950.0));
        assert!(c.ranks.last().is_some_and(|r| *r < 1.0 && *r > 0.999));
        assert!(c.ranks.windows(2).all(|w| w[0] < w[1]));
    }
}
