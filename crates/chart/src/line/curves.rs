//! Builds a line chart from curves that each have their own positions on the x axis.

use super::LineChart;
use super::series::{LineKind, LineSeries, PlottedSeries, SeriesStyle};
use crate::axis::ChartAxis;
use crate::color::ColorName;
use crate::figure::ChartError;
use crate::scale::ScaleKind;

/// A series of [`LineChart::from_curves`].
#[derive(Clone, Debug)]
pub struct Curve {
    pub label: String,
    pub color: ColorName,
    pub is_dashed: bool,
    pub points: Vec<CurvePoint>,
}

#[derive(Clone, Debug)]
pub struct CurvePoint {
    pub x: f64,
    pub y: f64,
    /// The ends of its error bar.
    pub range: Option<[f64; 2]>,
    /// Names its position at the cursor.
    pub label: String,
}

impl LineChart {
    /// A chart whose series each have their own positions, which are connected in the given order.
    pub fn from_curves(
        title: &str,
        x_axis: ChartAxis,
        y_axis: ChartAxis,
        curves: Vec<Curve>,
    ) -> Result<Self, ChartError> {
        let mut x =
            Vec::from_iter(curves.iter().flat_map(|curve| &curve.points).map(|point| point.x));
        x.sort_unstable_by(f64::total_cmp);
        x.dedup();

        let mut chart = LineChart::new(title, x_axis, y_axis, x.as_slice().into())?
            .with_y_from_zero(true)
            .with_error_bars();
        chart.x_labels = vec![String::new(); x.len()];
        for curve in curves {
            chart.add_curve(curve);
        }
        if chart.x_axis.kind == ScaleKind::Linear && chart.x_axis.ticks.is_empty() {
            chart.x_start = Some(0.0);
        }
        Ok(chart)
    }

    /// The chart must have all of the curve's positions. At its other positions, the series is NaN.
    fn add_curve(&mut self, Curve { label, color, is_dashed, points }: Curve) {
        let mut y = vec![f64::NAN; self.x.len()];
        let mut low = y.clone();
        let mut high = y.clone();
        let mut path = Vec::new();
        for point in points {
            let index = self.x.partition_point(|x| *x < point.x);
            let [range_low, range_high] = point.range.unwrap_or([f64::NAN; 2]);
            y[index] = point.y;
            low[index] = range_low;
            high[index] = range_high;
            self.x_labels[index] = point.label;
            path.push(index);
        }

        let has_ranges = low.iter().any(|value| value.is_finite());
        let band = if has_ranges { Some([low.into(), high.into()]) } else { None };
        let data = LineSeries { label, color, y: y.into(), band };
        let kind = if is_dashed { LineKind::Dashed } else { LineKind::Solid };
        let series =
            PlottedSeries::new(data, SeriesStyle { kind, marker: None }, self.series.len());
        self.series.push(PlottedSeries { path: Some(path), ..series });
    }
}
