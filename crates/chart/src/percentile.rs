//! Latency by percentile, on the axis of HdrHistogram: each additional nine takes the same length.

use std::ops::Range;

use crate::axis::{self, ChartAxis, PlotMargins};
use crate::color::{ColorName, Fill};
use crate::cursor::step_cursor_through;
use crate::decimate;
use crate::figure::{Chart, ChartError, ChartTable, DrawnChart, check_ascending, check_length};
use crate::legend::{LegendEntry, LegendSymbol};
use crate::line_decorations::spaced_marker_positions;
use crate::number::AxisQuantity;
use crate::readout::{CursorReadout, ReadoutValue};
use crate::scale::{PlotFrame, ScaleKind, sanitize_domain};
use crate::scene::{
    ChartSize, DashPattern, MarkerShape, MeasureText, PixelPoint, Scene, SceneItem, Stroke,
};
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};
use crate::y_domain::ValueExtent;

/// A chart of latency over percentile rank.
#[derive(Clone, Debug)]
pub struct PercentileChart {
    title: String,
    x_axis: ChartAxis,
    y_axis: ChartAxis,
    curves: Vec<PercentileCurve>,
    /// All ranks of all curves, through which the cursor moves.
    ranks: Vec<f64>,
}

/// The ranks that the data table lists.
const TABLE_RANKS: [f64; 8] = [0.0, 0.5, 0.75, 0.9, 0.95, 0.99, 0.999, 0.9999];

impl PercentileChart {
    /// A chart of these curves. `y_axis` may be linear or logarithmic.
    ///
    /// # Errors
    /// The ranks are not ascending or not in 0..1, or a list does not have one value for each rank.
    pub fn new(
        title: &str,
        y_axis: ChartAxis,
        curves: Vec<PercentileCurve>,
    ) -> Result<Self, ChartError> {
        for curve in &curves {
            curve.validate()?;
        }
        let mut ranks: Vec<f64> = curves.iter().flat_map(|c| c.ranks.iter().copied()).collect();
        ranks.sort_by(f64::total_cmp);
        ranks.dedup();
        let x_axis = ChartAxis {
            kind: ScaleKind::Percentile,
            ..ChartAxis::linear("percentile", AxisQuantity::Rank)
        };
        Ok(Self { title: title.to_owned(), x_axis, y_axis, curves, ranks })
    }

    fn style_index(&self, index: usize) -> usize {
        let curve = &self.curves[index];
        curve.style_index.unwrap_or(curve.color.series_index_or(index))
    }

    fn visible_curves<'a>(
        &'a self,
        view: &'a Viewport,
    ) -> impl Iterator<Item = (usize, &'a PercentileCurve)> {
        self.curves.iter().enumerate().filter(|(i, _)| view.is_series_visible(*i))
    }

    fn y_domain(&self, view: &Viewport, x_domain: [f64; 2], height: f64) -> [f64; 2] {
        let mut extent = ValueExtent::new(&self.y_axis, None);
        for (_, curve) in self.visible_curves(view) {
            for y in std::iter::once(&curve.values).chain(curve.band.iter().flatten()) {
                extent.include_line(&curve.ranks, y, x_domain);
            }
        }
        extent.to_domain(true, height)
    }

    fn draw_curve(&self, index: usize, frame: &PlotFrame, items: &mut Vec<SceneItem>) {
        let curve = &self.curves[index];
        let style = self.style_index(index);
        let SplitLine { reliable, uncertain } = curve.split_at_reliable_rank(frame);

        let dotted =
            Stroke::solid(curve.color, 1.25).with_dash(DashPattern::Dotted).with_alpha(0.6);
        items.push(SceneItem::Path { points: uncertain, stroke: dotted });
        if curve.style_index.is_some() {
            items.push(SceneItem::Markers {
                points: spaced_marker_positions(&reliable, frame, index),
                shape: MarkerShape::for_series(style),
                radius: 3.5,
                fill: Fill::solid(curve.color),
                hollow: false,
            });
        }
        let stroke = Stroke::solid(curve.color, 2.0).with_dash(DashPattern::for_series(style));
        items.push(SceneItem::Path { points: reliable, stroke });
    }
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

impl CursorNavigation for PercentileChart {
    fn x_domain(&self) -> [f64; 2] {
        let first = if self.ranks.first().is_some_and(|rank| *rank >= 0.5) { 0.5 } else { 0.0 };
        let last = self.ranks.last().copied().unwrap_or(0.99);
        sanitize_domain(ScaleKind::Percentile, [first, last])
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        step_cursor_through(&self.ranks, view, frame, step)
    }
}

impl Chart for PercentileChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let mut out = format!("{}.", self.title);
        for c in &self.curves {
            let quoted: Vec<String> = [0.5, 0.99, 0.999]
                .into_iter()
                .filter_map(|p| c.index_at_rank(p).map(|i| (p, c.values[i])))
                .map(|(p, v)| {
                    let uncertainty_note = if c.is_uncertain(p) { " (few samples)" } else { "" };
                    format!(
                        "{} at {}{uncertainty_note}",
                        self.y_axis.quantity.format_value(v),
                        AxisQuantity::Rank.format_value(p)
                    )
                })
                .collect();
            let values = if quoted.is_empty() { "no values".to_owned() } else { quoted.join(", ") };
            out += &format!(" {}: {values}.", c.label);
        }
        out
    }

    fn legend(&self) -> Vec<LegendEntry> {
        let entry = |(i, c): (usize, &PercentileCurve)| LegendEntry {
            label: c.label.clone(),
            color: c.color,
            symbol: match c.style_index {
                Some(n) => LegendSymbol::LineWithMarker(
                    DashPattern::for_series(n),
                    MarkerShape::for_series(n),
                ),
                None => LegendSymbol::Line(DashPattern::for_series(self.style_index(i))),
            },
            series: Some(i),
        };
        let mut out: Vec<LegendEntry> = self.curves.iter().enumerate().map(entry).collect();
        if self.curves.iter().any(|c| c.ranks.last().is_some_and(|p| c.is_uncertain(*p))) {
            let label = "≈ too few samples".to_owned();
            out.push(LegendEntry {
                label,
                color: ColorName::Muted,
                symbol: LegendSymbol::Line(DashPattern::Dotted),
                series: None,
            });
        }
        out
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let x_domain = view.visible_domain(self.x_domain());
        let margins = PlotMargins::default();
        let height = axis::plot_height(size, &self.x_axis, &self.y_axis, margins);
        let y_domain = self.y_domain(view, x_domain, height);
        let (frame, axis_items) = axis::layout_xy_axes(
            size,
            &self.x_axis,
            x_domain,
            &self.y_axis,
            y_domain,
            margins,
            measure,
        );

        let mut data = Vec::from_iter(
            self.visible_curves(view).filter_map(|(_, curve)| curve.band_item(&frame)),
        );
        for (index, _) in self.visible_curves(view) {
            self.draw_curve(index, &frame, &mut data);
        }

        let mut scene = Scene::new(size);
        scene.items = axis_items;
        scene.items.push(SceneItem::Clip { rect: axis::data_clip_rect(&frame, view), items: data });
        DrawnChart { scene, frame }
    }

    fn draw_overlay(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> Scene {
        let mut scene = Scene::new(size);
        axis::draw_selection(view, frame, &mut scene.items);
        let at = self.readout(view, frame).position_label;
        axis::draw_crosshair(view, frame, &at, size, measure, &mut scene.items);
        let Some(cursor) = view.cursor else { return scene };
        for (n, c) in self.visible_curves(view) {
            let Some(i) = c.index_at_rank(cursor.x) else { continue };
            let p = frame.to_pixel_point(cursor.x, c.values[i]);
            if p.is_drawable() && frame.plot.contains(p) {
                let color = if c.is_uncertain(c.ranks[i]) { ColorName::Muted } else { c.color };
                let points = vec![p];
                let fill = Fill::solid(color);
                let shape = MarkerShape::for_series(self.style_index(n));
                scene.items.push(SceneItem::Markers {
                    points,
                    shape,
                    radius: 4.5,
                    fill,
                    hollow: false,
                });
            }
        }
        scene
    }

    fn readout(&self, view: &Viewport, _: &PlotFrame) -> CursorReadout {
        let Some(ChartCursor { x: rank, .. }) = view.cursor else {
            return CursorReadout::default();
        };
        let values = self.visible_curves(view).map(|(index, curve)| ReadoutValue {
            series: Some(index),
            label: curve.label.clone(),
            value: curve.format_at_rank(rank, self.y_axis.quantity),
        });
        CursorReadout { position_label: format_cursor_rank(rank), values: values.collect() }
    }

    fn data_table(&self) -> ChartTable<'_> {
        let mut headers = vec!["percentile".to_owned()];
        headers.extend(
            self.curves.iter().map(|c| format!("{} ({})", self.y_axis.column_header(), c.label)),
        );
        let [_, last] = self.x_domain();
        let rows: Vec<f64> = TABLE_RANKS.into_iter().filter(|p| *p <= last + 1e-9).collect();
        ChartTable::new(headers, rows.len(), move |i| {
            let mut row = vec![AxisQuantity::Rank.format_value(rows[i])];
            row.extend(self.curves.iter().map(|c| match c.index_at_rank(rows[i]) {
                Some(at) if c.is_uncertain(rows[i]) => {
                    format!("{} (few samples)", self.y_axis.quantity.format_value(c.values[at]))
                }
                Some(at) => self.y_axis.quantity.format_value(c.values[at]),
                None => "–".to_owned(),
            }));
            row
        })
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
    use crate::scene::estimate_text_width;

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

    fn chart_with_sample_count(n: u64) -> PercentileChart {
        PercentileChart::new(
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
            c.curves[0].split_at_reliable_rank(&f.frame);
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
            PercentileChart::new("", y(), vec![c]),
            Err(ChartError::Unsorted { index: 3, .. })
        ));
        let mut c = sample_curve("A", 10);
        c.ranks[39] = 1.0;
        assert!(matches!(
            PercentileChart::new("", y(), vec![c]),
            Err(ChartError::InvalidValue { .. })
        ));
    }

    #[test]
    fn no_curves_is_an_empty_chart() {
        let c =
            PercentileChart::new("", ChartAxis::log("latency", AxisQuantity::Micros), Vec::new())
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
