//! One series of a line chart, with its appearance.

use std::sync::Arc;

use crate::color::ColorName;
use crate::number::AxisQuantity;
use crate::scene::{DashPattern, MarkerShape};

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

impl LineSeries {
    /// The n-th value, and its confidence interval if it has one.
    pub(super) fn format_with_interval(&self, n: usize, quantity: AxisQuantity) -> String {
        let interval = self.band.as_ref().map(|[low, high]| [low[n], high[n]]);
        quantity.format_with_interval(self.y[n], interval)
    }

    /// The median and the range of the values, for the chart's text summary.
    pub(super) fn describe(&self, quantity: AxisQuantity) -> String {
        let mut sorted = Vec::from_iter(self.y.iter().copied().filter(|value| value.is_finite()));
        sorted.sort_unstable_by(f64::total_cmp);
        let (Some(&low), Some(&high)) = (sorted.first(), sorted.last()) else {
            return format!(" {}: no values.", self.label);
        };
        let [median, low, high] =
            [sorted[sorted.len() / 2], low, high].map(|value| quantity.format_value(value));
        format!(" {}: typically {median}, between {low} and {high}.", self.label)
    }
}
