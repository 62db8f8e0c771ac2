//! One series of a line chart, with its appearance.

use std::sync::Arc;

use super::LineChart;
use crate::color::{ColorName, Fill};
use crate::cursor::nearest_index;
use crate::legend::{LegendEntry, LegendSymbol};
use crate::line_decorations::{band_outline, error_bar_segments};
use crate::plot::{Canvas, LabelledValues, Layer};
use crate::scale::PlotFrame;
use crate::scene::{DashPattern, MarkerShape, SceneItem, Stroke};
use crate::viewport::ChartCursor;
use crate::y_domain::ValueExtent;

/// One series: a value for each time of the chart, NaN if there is none.
#[derive(Clone, Debug)]
pub struct LineSeries {
    /// Empty for a line that only guides the eye.
    pub label: String,
    pub color: ColorName,
    /// A value for each time, in the unit of the y axis; NaN is a gap.
    pub y: Arc<[f64]>,
    /// Lower and upper bound of the confidence interval of each value, NaN if there is none.
    pub band: Option<[Arc<[f64]>; 2]>,
}

/// How the values of a series are connected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LineKind {
    #[default]
    Solid,
    /// For a series that shares its colour and marker with a solid one.
    Dashed,
    /// Each value has a marker, and there is no line.
    Scattered,
    /// For an earlier run behind the current one.
    Pale,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SeriesStyle {
    pub kind: LineKind,
    /// `None` for the marker that belongs to the series' colour.
    pub marker: Option<MarkerShape>,
}

impl SeriesStyle {
    /// A line with the marker of this style index, which gives a run the same marker in all charts.
    pub fn line(style_index: usize, is_dashed: bool) -> Self {
        let kind = if is_dashed { LineKind::Dashed } else { LineKind::Solid };
        Self { kind, marker: Some(MarkerShape::for_series(style_index)) }
    }

    pub fn scattered(marker: MarkerShape) -> Self {
        Self { kind: LineKind::Scattered, marker: Some(marker) }
    }
}

/// A series in a chart. It has one value for each x of the chart.
#[derive(Clone, Debug)]
pub(super) struct PlottedSeries {
    pub data: LineSeries,
    pub kind: LineKind,
    pub marker: MarkerShape,
    /// The indices of the values that its line connects. `None` for all of them, in order.
    pub path: Option<Vec<usize>>,
}

impl PlottedSeries {
    /// `index` is its position among the series of the chart.
    pub fn new(data: LineSeries, style: SeriesStyle, index: usize) -> Self {
        let of_color = MarkerShape::for_series(data.color.series_index_or(index));
        Self { data, kind: style.kind, marker: style.marker.unwrap_or(of_color), path: None }
    }

    /// A series without a label only guides the eye. It is in no legend or table.
    pub fn is_named(&self) -> bool {
        !self.data.label.is_empty()
    }

    /// Whether the n-th x is one of its own. A path or scattered markers have only those with a value.
    pub fn has_position(&self, n: usize) -> bool {
        self.path.is_none() && self.kind != LineKind::Scattered || self.data.y[n].is_finite()
    }

    pub fn opacity(&self) -> f64 {
        if self.kind == LineKind::Pale { 0.4 } else { 1.0 }
    }

    pub fn dash_pattern(&self) -> DashPattern {
        match self.kind {
            LineKind::Dashed => DashPattern::Dashed,
            LineKind::Solid | LineKind::Scattered | LineKind::Pale => DashPattern::Solid,
        }
    }
}

/// The values of a series, and their intervals. All lines are drawn together, above these.
pub(super) struct SeriesLayer {
    chart: Arc<LineChart>,
    index: usize,
    /// Whether the plot's y axis is that of its values.
    is_on_y_axis: bool,
}

impl SeriesLayer {
    pub fn all(chart: &Arc<LineChart>, is_on_y_axis: bool) -> impl Iterator<Item = SeriesLayer> {
        (0..chart.series.len()).map(move |index| SeriesLayer {
            chart: chart.clone(),
            index,
            is_on_y_axis,
        })
    }

    fn own(&self) -> &PlottedSeries {
        &self.chart.series[self.index]
    }

    /// The index of the point at `x`, unless the series only guides the eye.
    fn point_at(&self, x: f64) -> Option<usize> {
        nearest_index(&self.chart.points.x, x).filter(|_| self.own().is_named())
    }
}

impl Layer for SeriesLayer {
    fn legend_entry(&self) -> Option<LegendEntry> {
        let series = Some(self.own()).filter(|series| series.is_named())?;
        let symbol = if self.chart.series.len() > 1 {
            LegendSymbol::LineWithMarker(series.dash_pattern(), series.marker)
        } else {
            LegendSymbol::Line(DashPattern::Solid)
        };
        let LineSeries { label, color, .. } = &series.data;
        Some(LegendEntry { label: label.clone(), color: *color, symbol, series: Some(self.index) })
    }

    fn series(&self) -> Option<usize> {
        Some(self.index)
    }

    fn include_in(&self, extent: &mut ValueExtent, x_domain: [f64; 2]) {
        let LineSeries { y, band, .. } = &self.own().data;
        for y in std::iter::once(y).chain(band.iter().flatten()) {
            extent.include_line(&self.chart.points.x, y, x_domain);
        }
    }

    fn draw(&self, canvas: &mut Canvas) {
        let LineSeries { color, band: Some(band), .. } = &self.own().data else { return };
        let x = &self.chart.points.x;
        canvas.marks.extend(self.is_on_y_axis.then(|| match self.chart.has_error_bars {
            true => SceneItem::Segments {
                ends: error_bar_segments(x, band, canvas.frame),
                stroke: Stroke::solid(*color, 1.0).with_alpha(0.7),
            },
            false => SceneItem::Area {
                points: band_outline(x, band, canvas.frame),
                fill: Fill::translucent(*color, 0.12),
            },
        }));
    }

    fn values_at(&self, cursor: ChartCursor) -> LabelledValues {
        let LineSeries { label, y, band, .. } = &self.own().data;
        let point = self.point_at(cursor.x).filter(|point| self.own().has_position(*point));
        Vec::from_iter(point.map(|point| {
            let interval = band.as_ref().map(|[low, high]| [low[point], high[point]]);
            (label.clone(), self.chart.y_axis.quantity.format_with_interval(y[point], interval))
        }))
    }

    fn cells_at(&self, x: f64) -> LabelledValues {
        let Some(point) = self.point_at(x) else { return Vec::new() };
        let LineSeries { label, y, band, .. } = &self.own().data;
        let columns = [y].into_iter().chain(band.iter().flatten()).zip(["", ", low", ", high"]);
        let quantity = self.chart.y_axis.quantity;
        columns
            .map(|(y, suffix)| (format!("{label}{suffix}"), quantity.format_value(y[point])))
            .collect()
    }

    fn draw_cursor(&self, cursor: ChartCursor, frame: &PlotFrame) -> Vec<SceneItem> {
        let PlottedSeries { data, marker, .. } = self.own();
        let point = nearest_index(&self.chart.points.x, cursor.x)
            .map(|index| frame.to_pixel_point(cursor.x, data.y[index]))
            .filter(|point| {
                self.is_on_y_axis && point.is_drawable() && frame.plot.contains(*point)
            });
        Vec::from_iter(point.map(|point| SceneItem::Markers {
            points: vec![point],
            shape: *marker,
            radius: 4.5,
            fill: Fill::solid(data.color),
            hollow: false,
        }))
    }

    /// The median and the range of the values.
    fn describe(&self) -> String {
        let LineSeries { label, y, .. } = &self.own().data;
        if !self.own().is_named() {
            return String::new();
        }
        let mut sorted = Vec::from_iter(y.iter().copied().filter(|value| value.is_finite()));
        sorted.sort_unstable_by(f64::total_cmp);
        let (Some(&low), Some(&high)) = (sorted.first(), sorted.last()) else {
            return format!("{label}: no values.");
        };
        let quantity = self.chart.y_axis.quantity;
        let [median, low, high] =
            [sorted[sorted.len() / 2], low, high].map(|value| quantity.format_value(value));
        format!("{label}: typically {median}, between {low} and {high}.")
    }
}
