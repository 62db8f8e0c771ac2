//! Latency by percentile, on the axis of HdrHistogram: each additional nine takes the same length.

use super::axis::{self, ChartAxis, PlotMargins};
use super::color::{ColorName, Fill};
use super::decimate;
use super::figure::{
    Chart, ChartError, ChartTable, DrawnChart, check_ascending, check_length, step_cursor_through,
};
use super::line_decorations::spaced_marker_positions;
use super::number::AxisQuantity;
use super::readout::{CursorReadout, LegendEntry, LegendSymbol, ReadoutValue};
use super::scale::{AxisScale, PlotFrame, ScaleKind};
use super::scene::{
    ChartSize, DashPattern, MarkerShape, MeasureText, PixelPoint, Scene, SceneItem, Stroke,
};
use super::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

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
}

/// The highest rank with at least `min_samples_above` of the `n` samples above it.
pub fn max_reliable_rank(sample_count: u64, min_samples_above: u64) -> f64 {
    if sample_count == 0 {
        0.0
    } else {
        (1.0 - min_samples_above as f64 / sample_count as f64).max(0.0)
    }
}

/// A chart of latency over percentile rank.
#[derive(Clone, Debug)]
pub struct PercentileChart {
    title: String,
    x_axis: ChartAxis,
    y_axis: ChartAxis,
    curves: Vec<PercentileCurve>,
    /// All ranks of all curves, through which the cursor moves.
    ranks: Vec<f64>,
    /// For each curve, the index of its dash and marker style. If empty, dashes follow from the
    /// colours, and there are no markers.
    style_indices: Vec<usize>,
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
        for c in &curves {
            check_ascending(&c.label, &c.ranks)?;
            check_length(&c.label, c.values.len(), c.ranks.len())?;
            for edge in c.band.iter().flatten() {
                check_length(&format!("{} (band)", c.label), edge.len(), c.ranks.len())?;
            }
            for end in c.ranks.first().iter().chain(c.ranks.last().iter()) {
                if !(0.0..1.0).contains(*end) {
                    let subject = format!("{} (rank)", c.label);
                    let needed = "from 0 to below 1";
                    return Err(ChartError::InvalidValue { subject, needed, value: **end });
                }
            }
        }
        let mut ranks: Vec<f64> = curves.iter().flat_map(|c| c.ranks.iter().copied()).collect();
        ranks.sort_by(f64::total_cmp);
        ranks.dedup();
        let x_axis = ChartAxis {
            kind: ScaleKind::Percentile,
            ..ChartAxis::linear("percentile", AxisQuantity::Rank)
        };
        Ok(Self {
            title: title.to_owned(),
            x_axis,
            y_axis,
            curves,
            ranks,
            style_indices: Vec::new(),
        })
    }

    /// Sets the dash and marker style index of each curve. This gives a run the same style in
    /// several charts, and distinguishes more curves than dashes alone.
    pub fn with_style_indices(mut self, style_indices: Vec<usize>) -> Self {
        self.style_indices = style_indices;
        self
    }

    fn style_index(&self, curve: usize) -> usize {
        self.style_indices
            .get(curve)
            .copied()
            .unwrap_or(self.curves[curve].color.series_index_or(curve))
    }

    fn visible_curves<'a>(
        &'a self,
        view: &'a Viewport,
    ) -> impl Iterator<Item = (usize, &'a PercentileCurve)> {
        self.curves.iter().enumerate().filter(|(i, _)| view.is_series_visible(*i))
    }

    fn y_domain(&self, view: &Viewport, x: [f64; 2], height: f64) -> [f64; 2] {
        let log = self.y_axis.kind == ScaleKind::Log;
        let mut d: Option<[f64; 2]> = None;
        for (_, c) in self.visible_curves(view) {
            for y in std::iter::once(&c.values).chain(c.band.iter().flatten()) {
                if let Some([a, b]) = decimate::y_extent(&c.ranks, y, x, log) {
                    d = Some(d.map_or([a, b], |[lo, hi]| [lo.min(a), hi.max(b)]));
                }
            }
        }
        let [lo, hi] = d.unwrap_or(if log { [1.0, 10.0] } else { [0.0, 1.0] });
        let lo = if log { lo } else { lo.min(0.0) };
        self.y_axis
            .nice_domain(AxisScale::new(self.y_axis.kind, [lo, hi], [1.0, 0.0]).domain(), height)
    }

    /// The line of a curve, split at the last reliable rank into a normal and a grey part.
    fn split_at_reliable_rank(c: &PercentileCurve, frame: &PlotFrame) -> [Vec<PixelPoint>; 2] {
        let split = c.ranks.partition_point(|p| *p <= c.max_reliable_rank + 1e-12);
        let mut solid = Vec::new();
        let mut grey = Vec::new();
        decimate::decimate_line(
            &c.ranks[..split],
            &c.values[..split],
            &frame.x,
            &frame.y,
            &mut solid,
        );
        let from = split.saturating_sub(1);
        if split < c.ranks.len() {
            decimate::decimate_line(
                &c.ranks[from..],
                &c.values[from..],
                &frame.x,
                &frame.y,
                &mut grey,
            );
        }
        [solid, grey]
    }
}

/// The index of the value for rank `p`: that of the nearest rank at or above it, as in a histogram.
fn index_at_rank(c: &PercentileCurve, p: f64) -> Option<usize> {
    let i = c.ranks.partition_point(|r| *r < p - 1e-12);
    (i < c.ranks.len()).then_some(i)
}

impl CursorNavigation for PercentileChart {
    fn x_domain(&self) -> [f64; 2] {
        let first = self.ranks.first().filter(|rank| **rank >= 0.5).map_or(0.0, |_| 0.5);
        let last = self.ranks.last().copied().unwrap_or(0.99);
        AxisScale::new(ScaleKind::Percentile, [first, last], [0.0, 1.0]).domain()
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
                .filter_map(|p| index_at_rank(c, p).map(|i| (p, c.values[i])))
                .map(|(p, v)| {
                    let uncertainty_note =
                        if p > c.max_reliable_rank { " (few samples)" } else { "" };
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
            symbol: match self.style_indices.get(i) {
                Some(n) => LegendSymbol::LineWithMarker(
                    DashPattern::for_series(*n),
                    MarkerShape::for_series(*n),
                ),
                None => LegendSymbol::Line(DashPattern::for_series(self.style_index(i))),
            },
            series: Some(i),
        };
        let mut out: Vec<LegendEntry> = self.curves.iter().enumerate().map(entry).collect();
        if self.curves.iter().any(|c| c.ranks.last().is_some_and(|p| *p > c.max_reliable_rank)) {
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
        let mut data = Vec::new();
        for (_, c) in self.visible_curves(view) {
            if let Some([low, high]) = &c.band {
                let mut points = Vec::new();
                let mut under = Vec::new();
                decimate::decimate_line(&c.ranks, high, &frame.x, &frame.y, &mut points);
                decimate::decimate_line(&c.ranks, low, &frame.x, &frame.y, &mut under);
                points.extend(under.iter().rev());
                points.retain(|p| p.is_drawable());
                data.push(SceneItem::Area { points, fill: Fill::translucent(c.color, 0.16) });
            }
        }
        for (i, c) in self.visible_curves(view) {
            let [solid, uncertain] = Self::split_at_reliable_rank(c, &frame);
            let stroke =
                Stroke::solid(c.color, 1.25).with_dash(DashPattern::Dotted).with_alpha(0.6);
            data.push(SceneItem::Path { points: uncertain, stroke });
            if self.style_indices.get(i).is_some() {
                let points = spaced_marker_positions(&solid, &frame, i);
                let shape = MarkerShape::for_series(self.style_index(i));
                let fill = Fill::solid(c.color);
                data.push(SceneItem::Markers { points, shape, radius: 3.5, fill, hollow: false });
            }
            data.push(SceneItem::Path {
                points: solid,
                stroke: Stroke::solid(c.color, 2.0)
                    .with_dash(DashPattern::for_series(self.style_index(i))),
            });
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
            let Some(i) = index_at_rank(c, cursor.x) else { continue };
            let p = frame.to_pixel_point(cursor.x, c.values[i]);
            if p.is_drawable() && frame.plot.contains(p) {
                let color =
                    if c.ranks[i] > c.max_reliable_rank { ColorName::Muted } else { c.color };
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
        let Some(p) = view.cursor.map(|c| c.x) else { return CursorReadout::default() };
        let q = self.y_axis.quantity;
        let values = self
            .visible_curves(view)
            .map(|(n, c)| {
                let value = index_at_rank(c, p).map_or("–".to_owned(), |i| {
                    // Tables mark uncertain values with the same symbol.
                    let uncertainty_note =
                        if c.ranks[i] > c.max_reliable_rank { "≈" } else { "" };
                    match &c.band {
                        Some([l, h]) if l[i].is_finite() && h[i].is_finite() => {
                            format!(
                                "{uncertainty_note}{} ({} to {})",
                                q.format_value(c.values[i]),
                                q.format_value(l[i]),
                                q.format_value(h[i])
                            )
                        }
                        _ => format!("{uncertainty_note}{}", q.format_value(c.values[i])),
                    }
                });
                ReadoutValue { series: Some(n), label: c.label.clone(), value }
            })
            .collect();
        // The number of digits depends on the position on the axis: one more for each nine.
        let digits = (-(1.0 - p).log10()).max(0.0).floor() as usize + 1;
        let rounded = (p * 10f64.powi(digits as i32 + 2)).round() / 10f64.powi(digits as i32 + 2);
        CursorReadout {
            position_label: AxisQuantity::Rank.format_value(rounded.min(p.max(0.999_999))),
            values,
        }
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
            row.extend(self.curves.iter().map(|c| match index_at_rank(c, rows[i]) {
                Some(at) if rows[i] > c.max_reliable_rank => {
                    format!("{} (few samples)", self.y_axis.quantity.format_value(c.values[at]))
                }
                Some(at) => self.y_axis.quantity.format_value(c.values[at]),
                None => "–".to_owned(),
            }));
            row
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::scene::estimate_text_width;
    use super::*;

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
    fn reliable_rank_leaves_ten_samples_above() {
        assert_eq!(max_reliable_rank(1000, 10), 0.99);
        assert_eq!((max_reliable_rank(0, 10), max_reliable_rank(5, 10)), (0.0, 0.0));
    }

    #[test]
    fn tail_with_few_samples_is_grey_and_mentioned_in_summary() {
        let c = chart_with_sample_count(1000);
        let f = c.draw(&Viewport::default(), ChartSize::new(500.0, 300.0), &estimate_text_width);
        let [solid, grey] = PercentileChart::split_at_reliable_rank(&c.curves[0], &f.frame);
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
        assert_eq!(index_at_rank(&c, 0.0), Some(0));
        assert_eq!(index_at_rank(&c, 0.5), Some(4));
        assert_eq!(index_at_rank(&c, 0.99999), None);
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
}
