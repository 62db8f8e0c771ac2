//! Latency by percentile, on the axis of HdrHistogram: each additional nine takes the same length.

use std::ops::Range;

use crate::axis::ChartAxis;
use crate::color::{ColorName, Fill};
use crate::decimate;
use crate::figure::{ChartError, check_ascending, check_length};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::line_decorations::spaced_marker_positions;
use crate::number::AxisQuantity;
use crate::plot::{Canvas, LabelledValues, Layer, Plot, Stops};
use crate::scale::{PlotFrame, ScaleKind};
use crate::scene::{DashPattern, MarkerShape, PixelPoint, SceneItem, Stroke};
use crate::viewport::ChartCursor;
use crate::y_domain::ValueExtent;

/// The ranks that the data table lists.
const TABLE_RANKS: [f64; 8] = [0.0, 0.5, 0.75, 0.9, 0.95, 0.99, 0.999, 0.9999];

/// A plot of these curves. `y_axis` may be linear or logarithmic.
///
/// # Errors
/// The ranks are not ascending or not in 0..1, or a list does not have one value for each rank.
pub fn percentile_plot(
    title: &str,
    y_axis: ChartAxis,
    curves: Vec<PercentileCurve>,
) -> Result<Plot, ChartError> {
    curves.iter().try_for_each(PercentileCurve::validate)?;
    let mut positions = Vec::from_iter(curves.iter().flat_map(|curve| curve.ranks.iter().copied()));
    positions.sort_by(f64::total_cmp);
    positions.dedup();
    let first = if positions.first().is_some_and(|rank| *rank >= 0.5) { 0.5 } else { 0.0 };
    let last = positions.last().copied().unwrap_or(0.99);
    let rows = TABLE_RANKS.into_iter().filter(|rank| *rank <= last + 1e-9).collect();
    let has_uncertain =
        curves.iter().any(|it| it.ranks.last().is_some_and(|rank| it.is_uncertain(*rank)));
    let key = has_uncertain.then(|| LegendEntry {
        symbol: LegendSymbol::Line(DashPattern::Dotted),
        ..LegendEntry::patch("≈ too few samples".into(), ColorName::Muted)
    });
    let quantity = y_axis.quantity;
    let x_axis = ChartAxis {
        kind: ScaleKind::Percentile,
        ..ChartAxis::linear("percentile", AxisQuantity::Rank)
    };
    let stops = Stops::Columns { positions, rows, label: Box::new(format_cursor_rank) };
    let layers =
        curves.into_iter().enumerate().map(|(index, curve)| CurveLayer { curve, index, quantity });
    Ok(Plot::new(title, [x_axis, y_axis], [first, last], stops).with_layers(layers).with_keys(key))
}

/// The number of digits depends on the position on the axis: one more for each nine. A rank is
/// never rounded up to 100 %.
fn format_cursor_rank(rank: f64) -> String {
    let nines = (-(1.0 - rank).log10()).max(0.0).floor() as usize;
    let percent_decimals = nines + 1;
    let scale = 10f64.powi(percent_decimals as i32 + 2);
    let rounded = (rank * scale).round() / scale;
    AxisQuantity::Rank.format_value(rounded.min(rank.max(0.999_999)))
}

struct CurveLayer {
    curve: PercentileCurve,
    index: usize,
    quantity: AxisQuantity,
}

impl CurveLayer {
    fn style(&self) -> (DashPattern, MarkerShape) {
        let index = self.curve.style_index.unwrap_or(self.curve.color.series_index_or(self.index));
        (DashPattern::for_series(index), MarkerShape::for_series(index))
    }
}

impl Layer for CurveLayer {
    fn legend_entry(&self) -> Option<LegendEntry> {
        let (dash, marker) = self.style();
        let symbol = self
            .curve
            .style_index
            .map_or(LegendSymbol::Line(dash), |_| LegendSymbol::LineWithMarker(dash, marker));
        Some(LegendEntry {
            label: self.curve.label.clone(),
            color: self.curve.color,
            symbol,
            series: Some(self.index),
        })
    }

    fn include_in(&self, extent: &mut ValueExtent, x_domain: [f64; 2]) {
        for y in std::iter::once(&self.curve.values).chain(self.curve.band.iter().flatten()) {
            extent.include_line(&self.curve.ranks, y, x_domain);
        }
    }

    fn draw(&self, canvas: &mut Canvas) {
        let (curve, (dash, shape)) = (&self.curve, self.style());
        canvas.background.extend(curve.band_item(canvas.frame));
        let SplitLine { reliable, uncertain } = curve.split_at_reliable_rank(canvas.frame);
        let dotted =
            Stroke::solid(curve.color, 1.25).with_dash(DashPattern::Dotted).with_alpha(0.6);
        canvas.marks.push(SceneItem::Path { points: uncertain, stroke: dotted });
        if curve.style_index.is_some() {
            let points = spaced_marker_positions(&reliable, canvas.frame, self.index);
            canvas.marks.push(SceneItem::Markers {
                points,
                shape,
                radius: 3.5,
                fill: Fill::solid(curve.color),
                hollow: false,
            });
        }
        canvas.marks.push(SceneItem::Path {
            points: reliable,
            stroke: Stroke::solid(curve.color, 2.0).with_dash(dash),
        });
    }

    fn values_at(&self, cursor: ChartCursor) -> LabelledValues {
        vec![(self.curve.label.clone(), self.curve.format_at_rank(cursor.x, self.quantity))]
    }

    fn draw_cursor(&self, cursor: ChartCursor, frame: &PlotFrame) -> Vec<SceneItem> {
        let curve = &self.curve;
        let marker = |index: usize| {
            let point = Some(frame.to_pixel_point(cursor.x, curve.values[index]))
                .filter(|it| frame.plot.contains(*it))?;
            let fill = Fill::solid(if curve.is_uncertain(curve.ranks[index]) {
                ColorName::Muted
            } else {
                curve.color
            });
            Some(SceneItem::Markers {
                points: vec![point],
                shape: self.style().1,
                radius: 4.5,
                fill,
                hollow: false,
            })
        };
        Vec::from_iter(curve.index_at_rank(cursor.x).and_then(marker))
    }

    fn describe(&self) -> String {
        let quote = |rank: f64| {
            let value =
                self.quantity.format_value(self.curve.values[self.curve.index_at_rank(rank)?]);
            let note = if self.curve.is_uncertain(rank) { " (few samples)" } else { "" };
            Some(format!("{value} at {}{note}", AxisQuantity::Rank.format_value(rank)))
        };
        let quoted =
            [0.5, 0.99, 0.999].into_iter().filter_map(quote).reduce(|all, next| all + ", " + &next);
        format!("{}: {}.", self.curve.label, quoted.as_deref().unwrap_or("no values"))
    }
}

/// Ranks that differ by less are equal, apart from rounding errors.
const RANK_TOLERANCE: f64 = 1e-12;

/// One curve: values at ascending percentile ranks.
#[derive(Clone, Debug)]
pub struct PercentileCurve {
    pub label: String,
    pub color: ColorName,
    /// Ascending ranks, from 0 to below 1.
    pub ranks: Vec<f64>,
    /// The value at each rank, in the unit of the axis.
    pub values: Vec<f64>,
    /// Lower and upper bound of the confidence interval at each rank, NaN if there is none.
    pub band: Option<[Vec<f64>; 2]>,
    /// The last rank with enough samples above it. The curve is grey beyond it. See
    /// [`max_reliable_rank`].
    pub max_reliable_rank: f64,
    /// Selects its dash pattern and marker, so that a run has the same ones in all charts. With
    /// `None`, the dashes follow from the colour, and the line has no markers.
    pub style_index: Option<usize>,
}

/// The line of a curve, in two parts that meet at the last reliable rank.
struct SplitLine {
    reliable: Vec<PixelPoint>,
    uncertain: Vec<PixelPoint>,
}

impl PercentileCurve {
    fn validate(&self) -> Result<(), ChartError> {
        check_ascending(&self.label, &self.ranks)?;
        check_length(&self.label, self.values.len(), self.ranks.len())?;
        for edge in self.band.iter().flatten() {
            check_length(&format!("{} (band)", self.label), edge.len(), self.ranks.len())?;
        }
        for &value in self.ranks.first().into_iter().chain(self.ranks.last()) {
            if !(0.0..1.0).contains(&value) {
                let subject = format!("{} (rank)", self.label);
                let needed = "from 0 to below 1";
                return Err(ChartError::InvalidValue { subject, needed, value });
            }
        }
        Ok(())
    }

    /// Whether too few samples are above this rank.
    fn is_uncertain(&self, rank: f64) -> bool {
        rank > self.max_reliable_rank
    }

    /// The index for a rank: that of the nearest rank at or above it, as in a histogram.
    fn index_at_rank(&self, rank: f64) -> Option<usize> {
        let index = self.ranks.partition_point(|own| *own < rank - RANK_TOLERANCE);
        (index < self.ranks.len()).then_some(index)
    }

    fn split_at_reliable_rank(&self, frame: &PlotFrame) -> SplitLine {
        let line = |part: Range<usize>| {
            let mut points = Vec::new();
            let ranks = &self.ranks[part.clone()];
            decimate::decimate_line(ranks, &self.values[part], &frame.x, &frame.y, &mut points);
            points
        };
        let count = self.ranks.len();
        let split = self.ranks.partition_point(|p| *p <= self.max_reliable_rank + RANK_TOLERANCE);
        let uncertain =
            if split < count { line(split.saturating_sub(1)..count) } else { Vec::new() };
        SplitLine { reliable: line(0..split), uncertain }
    }

    /// The area between the bounds of the confidence intervals.
    fn band_item(&self, frame: &PlotFrame) -> Option<SceneItem> {
        let [low, high] = self.band.as_ref()?;
        let mut points = Vec::new();
        let mut lower_edge = Vec::new();
        decimate::decimate_line(&self.ranks, high, &frame.x, &frame.y, &mut points);
        decimate::decimate_line(&self.ranks, low, &frame.x, &frame.y, &mut lower_edge);
        points.extend(lower_edge.iter().rev());
        points.retain(|point| point.is_drawable());
        Some(SceneItem::Area { points, fill: Fill::translucent(self.color, 0.16) })
    }

    /// The value at a rank, and its confidence interval if it has one.
    fn format_at_rank(&self, rank: f64, quantity: AxisQuantity) -> String {
        let Some(i) = self.index_at_rank(rank) else { return "–".to_owned() };
        // Tables mark uncertain values with the same symbol.
        let mark = if self.is_uncertain(self.ranks[i]) { "≈" } else { "" };
        let interval = self.band.as_ref().map(|[low, high]| [low[i], high[i]]);
        format!("{mark}{}", quantity.format_with_interval(self.values[i], interval))
    }
}

/// The highest rank with at least `min_samples_above` of the `n` samples above it.
pub fn max_reliable_rank(sample_count: u64, min_samples_above: u64) -> f64 {
    if sample_count == 0 {
        0.0
    } else {
        (1.0 - min_samples_above as f64 / sample_count as f64).max(0.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::{ChartSize, estimate_text_width};
    use crate::viewport::{CursorNavigation, CursorStep, Viewport};

    fn sample_curve(label: &str, n: u64) -> PercentileCurve {
        let ranks: Vec<f64> = (0..40).map(|i| 1.0 - 10f64.powf(-f64::from(i) / 10.0)).collect();
        let values = ranks.iter().map(|p| 1000.0 / (1.0 - p).sqrt()).collect();
        PercentileCurve {
            label: label.into(),
            color: ColorName::for_series(0),
            ranks,
            values,
            band: None,
            max_reliable_rank: max_reliable_rank(n, 10),
            style_index: None,
        }
    }

    fn chart_with_sample_count(n: u64) -> Plot {
        percentile_plot(
            "Latency of get",
            ChartAxis::log("latency", AxisQuantity::Micros),
            vec![sample_curve("A", n)],
        )
        .unwrap()
    }

    #[test]
    fn tail_with_few_samples_is_grey_and_mentioned_in_summary() {
        let c = chart_with_sample_count(1000);
        let f = c.draw(&Viewport::default(), ChartSize::new(500.0, 300.0), &estimate_text_width);
        let SplitLine { reliable: solid, uncertain: grey } =
            sample_curve("A", 1000).split_at_reliable_rank(&f.frame);
        let limit = f.frame.x.to_px(0.99);
        assert!(solid.iter().all(|p| p.x <= limit + 1e-6) && solid.len() > 10);
        assert!(
            grey.len() > 10 && (grey[0].x - limit).abs() < 1e-6,
            "the grey part starts where the other ends"
        );
        assert!(c.summary_text().contains("99.9% (few samples)"));
        assert_eq!(c.legend().len(), 2);
        assert!(chart_with_sample_count(10_000_000).legend().len() == 1);
    }

    #[test]
    fn the_value_at_a_rank_is_that_of_the_next_rank() {
        let c = sample_curve("A", 1000);
        assert_eq!(c.index_at_rank(0.0), Some(0));
        assert_eq!(c.index_at_rank(0.5), Some(4));
        assert_eq!(c.index_at_rank(0.99999), None);
    }

    #[test]
    fn rejects_unsorted_or_out_of_range_ranks() {
        let y = || ChartAxis::log("latency", AxisQuantity::Micros);
        let mut c = sample_curve("A", 10);
        c.ranks[3] = 0.0;
        assert!(matches!(
            percentile_plot("", y(), vec![c]),
            Err(ChartError::Unsorted { index: 3, .. })
        ));
        let mut c = sample_curve("A", 10);
        c.ranks[39] = 1.0;
        assert!(matches!(percentile_plot("", y(), vec![c]), Err(ChartError::InvalidValue { .. })));
    }

    #[test]
    fn no_curves_is_an_empty_chart() {
        let c = percentile_plot("", ChartAxis::log("latency", AxisQuantity::Micros), Vec::new())
            .unwrap();
        let f = c.draw(&Viewport::default(), ChartSize::new(300.0, 200.0), &estimate_text_width);
        assert!(c.step_cursor(&Viewport::default(), &f.frame, CursorStep::Next).is_none());
    }

    #[test]
    fn reliable_rank_leaves_ten_samples_above() {
        assert_eq!(max_reliable_rank(1000, 10), 0.99);
        assert_eq!((max_reliable_rank(0, 10), max_reliable_rank(5, 10)), (0.0, 0.0));
    }
}
