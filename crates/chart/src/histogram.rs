//! The distribution of values: logarithmic bins as bars, or as outlines if there are several.

use std::ops::Range;
use std::sync::Arc;

use crate::axis::ChartAxis;
use crate::color::{ColorName, Fill};
use crate::figure::{ChartError, check_ascending, check_length};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::number::AxisQuantity;
use crate::plot::{Canvas, LabelledValues, Layer, Plot, Stops};
use crate::scale::ScaleKind;
use crate::scene::{DashPattern, Rect, SceneItem, Stroke};
use crate::viewport::ChartCursor;
use crate::y_domain::ValueExtent;

/// Wider bars are separated by a gap of one pixel.
const MAX_TOUCHING_BAR_WIDTH_PX: f64 = 5.0;

/// One distribution.
#[derive(Clone, Debug, PartialEq)]
pub struct HistogramSeries {
    pub label: String,
    pub color: ColorName,
    /// Number of values in each bin.
    pub counts: Vec<u64>,
}

/// What the height of a bar represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BarHeightMode {
    /// The number of values.
    Count,
    /// The bin's fraction of all values in its distribution. Use it to compare distributions with
    /// different sample sizes.
    Fraction,
}

/// A plot of distributions. `edges` are the ascending bin boundaries, one more than there are bins.
///
/// # Errors
/// The edges are not ascending, or not above zero on a log axis, or a distribution does not have one
/// count for each bin.
pub fn histogram_plot(
    title: &str,
    axis: ChartAxis,
    edges: Vec<f64>,
    series: Vec<HistogramSeries>,
    height: BarHeightMode,
) -> Result<Plot, ChartError> {
    check_ascending("bin edges", &edges)?;
    if let (ScaleKind::Log, Some(&value)) = (axis.kind, edges.first().filter(|edge| **edge <= 0.0))
    {
        let needed = "above zero on a logarithmic axis";
        return Err(ChartError::InvalidValue { subject: "first bin edge".into(), needed, value });
    }
    series.iter().try_for_each(|it| {
        check_length(&it.label, it.counts.len(), edges.len().saturating_sub(1))
    })?;
    let middle = |ends: &[f64]| match axis.kind {
        ScaleKind::Log => (ends[0] * ends[1]).sqrt(),
        _ => f64::midpoint(ends[0], ends[1]),
    };
    let positions = Vec::from_iter(edges.windows(2).map(middle));
    // Empty bins at both ends are not shown.
    let occupied = Vec::from_iter(
        (0..positions.len()).filter(|bin| series.iter().any(|it| it.counts[*bin] > 0)),
    );
    let x_domain = occupied
        .first()
        .zip(occupied.last())
        .map_or([1.0, 10.0], |(first, last)| [edges[*first], edges[last + 1]]);
    let rows = occupied.iter().map(|bin| positions[*bin]).collect();
    let y_axis = match height {
        BarHeightMode::Count => ChartAxis::linear("requests", AxisQuantity::Count),
        BarHeightMode::Fraction => ChartAxis::linear("share of requests", AxisQuantity::Fraction),
    };
    let bins = Arc::new(Bins { edges, quantity: axis.quantity });
    let is_alone = series.len() == 1;
    let layers = Vec::from_iter(series.into_iter().enumerate().map(|(index, series)| BinLayer {
        series,
        index,
        bins: bins.clone(),
        height,
        is_alone,
    }));
    let label = Box::new(move |x| bins.format_ends(bins.index_at(x)).join(" to "));
    Ok(Plot::new(title, [axis, y_axis], x_domain, Stops::Columns { positions, rows, label })
        .with_layers(layers))
}

struct Bins {
    edges: Vec<f64>,
    quantity: AxisQuantity,
}

impl Bins {
    fn count(&self) -> usize {
        self.edges.len().saturating_sub(1)
    }

    /// The nearest one. There must be a bin.
    fn index_at(&self, x: f64) -> usize {
        self.edges.partition_point(|edge| *edge <= x).saturating_sub(1).min(self.count() - 1)
    }

    fn format_ends(&self, bin: usize) -> [String; 2] {
        [bin, bin + 1].map(|edge| self.quantity.format_value(self.edges[edge]))
    }

    fn overlapping(&self, [low, high]: [f64; 2]) -> Range<usize> {
        let from =
            self.edges.partition_point(|edge| *edge <= low).saturating_sub(1).min(self.count());
        from..self.edges.partition_point(|edge| *edge < high).clamp(from, self.count())
    }
}

struct BinLayer {
    series: HistogramSeries,
    index: usize,
    bins: Arc<Bins>,
    height: BarHeightMode,
    /// A single distribution has bars. Several have outlines, so that none hides another.
    is_alone: bool,
}

impl BinLayer {
    fn heights(&self) -> Vec<f64> {
        let total: u64 = self.series.counts.iter().sum();
        let unit = if self.height == BarHeightMode::Fraction { total.max(1) as f64 } else { 1.0 };
        self.series.counts.iter().map(|count| *count as f64 / unit).collect()
    }
}

impl Layer for BinLayer {
    fn legend_entry(&self) -> Option<LegendEntry> {
        let symbol = if self.is_alone {
            LegendSymbol::Patch
        } else {
            LegendSymbol::Line(DashPattern::for_series(self.index))
        };
        Some(LegendEntry {
            label: self.series.label.clone(),
            color: self.series.color,
            symbol,
            series: Some(self.index),
        })
    }

    fn include_in(&self, extent: &mut ValueExtent, x_domain: [f64; 2]) {
        extent.include(&self.heights()[self.bins.overlapping(x_domain)]);
    }

    fn draw(&self, canvas: &mut Canvas) {
        let (frame, edges, heights, color) =
            (canvas.frame, &self.bins.edges, self.heights(), self.series.color);
        let visible = self.bins.overlapping(frame.x.domain());
        let top_of =
            |bin: usize| [bin, bin + 1].map(|edge| frame.to_pixel_point(edges[edge], heights[bin]));
        if self.is_alone {
            let bar = |bin: usize| {
                let [left, right] = top_of(bin);
                let gap = if right.x - left.x > MAX_TOUCHING_BAR_WIDTH_PX { 1.0 } else { 0.0 };
                Rect::from_corners(left.x, left.y, right.x - gap, frame.y.to_px(0.0))
            };
            canvas.background.push(SceneItem::Rects {
                rects: visible.map(bar).collect(),
                fill: Fill::translucent(color, 0.85),
            });
            return;
        }
        let [first, last] = [visible.start, visible.end]
            .map(|edge| frame.to_pixel_point(edges.get(edge).copied().unwrap_or(1.0), 0.0));
        let points =
            Vec::from_iter([first].into_iter().chain(visible.flat_map(top_of)).chain([last]));
        let stroke = Stroke::solid(color, 1.5).with_dash(DashPattern::for_series(self.index));
        canvas
            .background
            .push(SceneItem::Area { points: points.clone(), fill: Fill::translucent(color, 0.16) });
        canvas.background.push(SceneItem::Path { points, stroke });
    }

    /// A count, or a fraction with its count: `12.5 % (40)`.
    fn values_at(&self, cursor: ChartCursor) -> LabelledValues {
        let bin = self.bins.index_at(cursor.x);
        let count = AxisQuantity::Count.format_value(self.series.counts[bin] as f64);
        let value = match self.height {
            BarHeightMode::Count => count,
            BarHeightMode::Fraction => {
                format!("{} ({count})", AxisQuantity::Fraction.format_value(self.heights()[bin]))
            }
        };
        vec![(self.series.label.clone(), value)]
    }

    fn describe(&self) -> String {
        let HistogramSeries { label, counts, .. } = &self.series;
        let total: u64 = counts.iter().sum();
        let Some(fullest) = (0..counts.len()).max_by_key(|bin| counts[*bin]).filter(|_| total > 0)
        else {
            return format!("{label}: no values.");
        };
        let (total, ends) =
            (AxisQuantity::Count.format_value(total as f64), self.bins.format_ends(fullest));
        format!("{label}: {total} values, with a peak between {}.", ends.join(" and "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::readout::CursorReadout;
    use crate::scene::{ChartSize, estimate_text_width};
    use crate::viewport::{CursorNavigation, Viewport};

    fn two_series_histogram(height: BarHeightMode) -> Plot {
        let edges = (0..=10).map(|i| 100.0 * 2f64.powi(i)).collect();
        let spread = |n: usize, counts: [u64; 10]| HistogramSeries {
            label: ["A", "B"][n].into(),
            color: ColorName::for_series(n),
            counts: counts.to_vec(),
        };
        let a = spread(0, [0, 0, 5, 20, 5, 0, 0, 0, 0, 0]);
        let b = spread(1, [0, 0, 0, 0, 0, 200, 600, 200, 0, 0]);
        let axis = ChartAxis::log("latency", AxisQuantity::Micros);
        histogram_plot("Latency of get", axis, edges, vec![a, b], height).unwrap()
    }

    #[test]
    fn empty_bins_at_the_ends_are_not_shown() {
        let [lo, hi] = two_series_histogram(BarHeightMode::Count).x_domain();
        assert!((lo - 400.0).abs() < 1e-9 && (hi - 25_600.0).abs() < 1e-9);
    }

    #[test]
    fn fraction_mode_normalizes_each_series() {
        let c = two_series_histogram(BarHeightMode::Fraction);
        let view =
            Viewport { cursor: Some(ChartCursor { x: 1000.0, y: None }), ..Viewport::default() };
        let f = c.draw(&view, ChartSize::new(400.0, 200.0), &estimate_text_width);
        let r = c.readout(&view, &f.frame);
        assert_eq!(
            (r.position_label.as_str(), r.value_for_series(0)),
            ("800 µs to 1.60 ms", Some("66.7 % (20)"))
        );
        assert!(f.frame.y.domain()[1] <= 1.0);
    }

    #[test]
    fn rejects_invalid_edges_and_draws_empty_histogram() {
        let axis = || ChartAxis::log("latency", AxisQuantity::Micros);
        assert!(histogram_plot("", axis(), vec![0.0, 1.0], vec![], BarHeightMode::Count).is_err());
        assert!(histogram_plot("", axis(), vec![2.0, 1.0], vec![], BarHeightMode::Count).is_err());
        let c = histogram_plot("", axis(), vec![], vec![], BarHeightMode::Count).unwrap();
        let view =
            Viewport { cursor: Some(ChartCursor { x: 2.0, y: None }), ..Viewport::default() };
        let f = c.draw(&view, ChartSize::new(300.0, 200.0), &estimate_text_width);
        assert_eq!(c.readout(&view, &f.frame), CursorReadout::default());
    }

    #[test]
    fn zoom_rescales_y_axis_to_visible_bins() {
        let view = Viewport { x_range: Some([400.0, 3000.0]), ..Viewport::default() };
        let f = two_series_histogram(BarHeightMode::Count).draw(
            &view,
            ChartSize::new(400.0, 200.0),
            &estimate_text_width,
        );
        assert!(f.frame.y.domain()[1] < 100.0);
    }
}
