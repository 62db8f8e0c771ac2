//! A forest plot: one estimate with its confidence interval per row, a line for no effect, and
//! margins within which values count as equal.

use super::axis::{self, ChartAxis};
use super::color::{ColorName, Fill};
use super::figure::{
    Chart, ChartError, ChartTable, CursorReadout, DrawnChart, LegendEntry, LegendSymbol,
    ReadoutValue,
};
use super::scale::{AxisScale, PlotFrame};
use super::scene::{
    ChartSize, DashPattern, MarkerShape, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke,
    TextAnchor, TextBaseline, TextSize,
};
use super::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

/// One row of the chart: an estimate with its confidence interval.
#[derive(Clone, Debug, PartialEq)]
pub struct EstimateRow {
    /// What was estimated.
    pub label: String,
    /// The estimate, in the unit of the axis.
    pub value: f64,
    /// Lower and upper bound of the confidence interval.
    pub interval: [f64; 2],
    /// The colour of its verdict.
    pub color: ColorName,
    /// The marker of its verdict, so that the verdict is not shown by colour alone.
    pub shape: MarkerShape,
    /// The text of its verdict, or empty.
    pub verdict_label: String,
}

/// A forest plot.
#[derive(Clone, Debug)]
pub struct ConfidenceIntervalChart {
    title: String,
    axis: ChartAxis,
    rows: Vec<EstimateRow>,
    reference: f64,
    margins: Option<[f64; 2]>,
}

impl ConfidenceIntervalChart {
    /// A chart that compares estimates with `reference`. Values within `margins` count as equal to
    /// it.
    ///
    /// # Errors
    /// An interval is not finite, has its ends in the wrong order, or does not include its
    /// estimate.
    pub fn new(
        title: &str,
        axis: ChartAxis,
        rows: Vec<EstimateRow>,
        reference: f64,
        margins: Option<[f64; 2]>,
    ) -> Result<Self, ChartError> {
        for r in &rows {
            let [lo, hi] = r.interval;
            if !(lo.is_finite() && hi.is_finite() && lo <= r.value && r.value <= hi) {
                let needed = "inside a finite interval";
                return Err(ChartError::InvalidValue {
                    subject: r.label.clone(),
                    needed,
                    value: r.value,
                });
            }
        }
        let ends = margins.into_iter().flatten().chain([reference]);
        if let Some(value) = ends.into_iter().find(|v| !v.is_finite()) {
            return Err(ChartError::InvalidValue {
                subject: "reference or margin".into(),
                needed: "finite",
                value,
            });
        }
        Ok(Self { title: title.to_owned(), axis, rows, reference, margins })
    }

    fn format_estimate(&self, r: &EstimateRow) -> String {
        let q = self.axis.quantity;
        format!(
            "{} ({} to {})",
            q.format_value(r.value),
            q.format_value(r.interval[0]),
            q.format_value(r.interval[1])
        )
    }

    fn row_at_cursor(&self, view: &Viewport) -> Option<usize> {
        let y = view.cursor?.y?;
        Some((y.floor().max(0.0) as usize).min(self.rows.len().checked_sub(1)?))
    }
}

impl CursorNavigation for ConfidenceIntervalChart {
    fn x_domain(&self) -> [f64; 2] {
        let ends = self.rows.iter().flat_map(|r| r.interval).chain([self.reference]);
        let ends = ends.chain(self.margins.into_iter().flatten());
        let (lo, hi) =
            ends.fold((f64::INFINITY, f64::NEG_INFINITY), |(a, b), v| (a.min(v), b.max(v)));
        let s = AxisScale::new(self.axis.kind, [lo, hi], [0.0, 1.0]);
        [s.to_value(-0.06), s.to_value(1.06)]
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        let last = self.rows.len().checked_sub(1)?;
        let i = match (step, self.row_at_cursor(view)) {
            (CursorStep::First, _) | (CursorStep::Next | CursorStep::Down, None) => 0,
            (CursorStep::Last, _) | (CursorStep::Previous | CursorStep::Up, None) => last,
            (CursorStep::Previous | CursorStep::Up, Some(i)) => i.saturating_sub(1),
            (CursorStep::Next | CursorStep::Down, Some(i)) => (i + 1).min(last),
        };
        Some(ChartCursor {
            x: self.rows[i].value,
            y: Some(i as f64 + axis::row_data_center_and_height(frame).0),
        })
    }
}

impl Chart for ConfidenceIntervalChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        let mut out = format!("{}.", self.title);
        if let Some([lo, hi]) = self.margins {
            let q = self.axis.quantity;
            out += &format!(
                " Between {} and {} counts as equal.",
                q.format_value(lo),
                q.format_value(hi)
            );
        }
        for r in &self.rows {
            let note = if r.verdict_label.is_empty() {
                String::new()
            } else {
                format!(", {}", r.verdict_label)
            };
            out += &format!(" {}: {}{note}.", r.label, self.format_estimate(r));
        }
        out
    }

    fn legend(&self) -> Vec<LegendEntry> {
        let margin = self.margins.map(|_| LegendEntry {
            label: "counts as equal".to_owned(),
            color: ColorName::Band,
            symbol: LegendSymbol::Patch,
            series: None,
        });
        let line = LegendEntry {
            label: "no difference".to_owned(),
            color: ColorName::Text,
            symbol: LegendSymbol::Line(DashPattern::Dashed),
            series: None,
        };
        let mut verdicts: Vec<LegendEntry> = Vec::new();
        for r in self.rows.iter().filter(|r| !r.verdict_label.is_empty()) {
            if verdicts.iter().all(|entry| entry.label != r.verdict_label) {
                let sign = LegendSymbol::Marker(r.shape);
                verdicts.push(LegendEntry {
                    label: r.verdict_label.clone(),
                    color: r.color,
                    symbol: sign,
                    series: None,
                });
            }
        }
        margin.into_iter().chain([line]).chain(verdicts).collect()
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let names: Vec<&str> = self.rows.iter().map(|r| r.label.as_str()).collect();
        let texts: Vec<String> = self.rows.iter().map(|r| self.format_estimate(r)).collect();
        let widest = texts.iter().map(|t| measure(t, TextSize::Small)).fold(0.0, f64::max);
        let beside = size.width >= 480.0 && widest + 16.0 <= size.width * 0.4;
        let right = if beside { widest + 12.0 } else { 0.0 };
        let rows = axis::layout_rows(
            size,
            &self.axis,
            view.visible_domain(self.x_domain()),
            &names,
            right,
            beside,
            measure,
        );
        let (frame, plot) = (rows.frame, rows.frame.plot);
        let mut data = Vec::new();
        if let Some([lo, hi]) = self.margins {
            let rect =
                Rect::from_corners(frame.x.to_px(lo), plot.y, frame.x.to_px(hi), plot.bottom());
            data.push(SceneItem::Rects {
                rects: vec![rect],
                fill: Fill::translucent(ColorName::Band, 0.35),
            });
        }
        let x = frame.x.to_px(self.reference);
        // The line is interrupted where names are drawn above their rows.
        let bottoms = (1..=self.rows.len()).map(|i| frame.y.to_px(i as f64));
        let ends = bottoms
            .map(|y| [PixelPoint::new(x, y - rows.data_height), PixelPoint::new(x, y)])
            .collect();
        data.push(SceneItem::Segments {
            ends,
            stroke: Stroke::solid(ColorName::Text, 1.0).with_dash(DashPattern::Dashed),
        });
        let mut value_labels = Vec::new();
        for (i, r) in self.rows.iter().enumerate() {
            let y = frame.y.to_px(i as f64 + rows.middle);
            let [a, b] = r.interval.map(|v| frame.x.to_px(v));
            let cap = 4.0;
            let up = |x: f64| [PixelPoint::new(x, y - cap), PixelPoint::new(x, y + cap)];
            let ends = vec![[PixelPoint::new(a, y), PixelPoint::new(b, y)], up(a), up(b)];
            data.push(SceneItem::Segments { ends, stroke: Stroke::solid(r.color, 2.0) });
            let points = vec![frame.to_pixel_point(r.value, i as f64 + rows.middle)];
            let fill = Fill::solid(r.color);
            data.push(SceneItem::Markers {
                points,
                shape: r.shape,
                radius: 4.5,
                fill,
                hollow: false,
            });
            let name = measure(&r.label, TextSize::Normal);
            let fits = rows.stacked && name + measure(&texts[i], TextSize::Small) + 16.0 <= plot.w;
            let at = if beside {
                Some((PixelPoint::new(size.width - 4.0, y), TextBaseline::Middle))
            } else {
                fits.then(|| {
                    (
                        PixelPoint::new(plot.right(), frame.y.to_px(i as f64) + 3.0),
                        TextBaseline::Top,
                    )
                })
            };
            if let Some((at, baseline)) = at {
                if !beside {
                    let w = measure(&texts[i], TextSize::Small) + 6.0;
                    let background = Rect::new(at.x - w, at.y - 1.0, w + 2.0, 13.0);
                    value_labels.push(SceneItem::Rects {
                        rects: vec![background],
                        fill: Fill::solid(ColorName::Surface),
                    });
                }
                value_labels.push(axis::text_item(
                    at,
                    texts[i].clone(),
                    TextAnchor::End,
                    baseline,
                    ColorName::Text,
                ));
            }
        }
        let mut scene = Scene::new(size);
        scene.items = rows.items;
        scene.items.push(SceneItem::Clip { rect: axis::data_clip_rect(&frame, view), items: data });
        scene.items.extend(value_labels);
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
        if let Some(i) = self.row_at_cursor(view) {
            let plot = frame.plot;
            let (top, bottom) = (frame.y.to_px(i as f64), frame.y.to_px(i as f64 + 1.0));
            let rects = vec![Rect::from_corners(plot.x, top, plot.right(), bottom)];
            scene
                .items
                .push(SceneItem::Rects { rects, fill: Fill::translucent(ColorName::Accent, 0.1) });
        }
        if let Some(c) = view.cursor {
            axis::draw_crosshair(
                view,
                frame,
                &self.axis.quantity.format_value(c.x),
                size,
                measure,
                &mut scene.items,
            );
        }
        scene
    }

    fn readout(&self, view: &Viewport, _: &PlotFrame) -> CursorReadout {
        let Some(i) = self.row_at_cursor(view) else { return CursorReadout::default() };
        let r = &self.rows[i];
        let mut values = vec![ReadoutValue {
            series: None,
            label: "estimate".to_owned(),
            value: self.format_estimate(r),
        }];
        if !r.verdict_label.is_empty() {
            values.push(ReadoutValue {
                series: None,
                label: "verdict".to_owned(),
                value: r.verdict_label.clone(),
            });
        }
        CursorReadout { position_label: r.label.clone(), values }
    }

    fn data_table(&self) -> ChartTable<'_> {
        let headers = ["name", "estimate", "low", "high", "verdict"].map(str::to_owned).to_vec();
        let q = self.axis.quantity;
        ChartTable::new(headers, self.rows.len(), move |i| {
            let r = &self.rows[i];
            let [lo, hi] = r.interval;
            vec![
                r.label.clone(),
                q.format_value(r.value),
                q.format_value(lo),
                q.format_value(hi),
                r.verdict_label.clone(),
            ]
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::number::AxisQuantity;
    use super::super::scene::estimate_text_width;
    use super::*;

    fn estimate_row(label: &str, value: f64, interval: [f64; 2]) -> EstimateRow {
        EstimateRow {
            label: label.into(),
            value,
            interval,
            color: ColorName::Good,
            shape: MarkerShape::TriangleUp,
            verdict_label: "faster".into(),
        }
    }

    fn sample_chart() -> ConfidenceIntervalChart {
        let rows = vec![
            estimate_row("get", -0.4, [-0.45, -0.35]),
            estimate_row("set", 0.02, [-0.01, 0.05]),
        ];
        let axis = ChartAxis::linear("change of the median", AxisQuantity::Change);
        ConfidenceIntervalChart::new("Sticky against not", axis, rows, 0.0, Some([-0.05, 0.05]))
            .unwrap()
    }

    #[test]
    fn the_axis_shows_reference_margins_and_all_intervals() {
        let [lo, hi] = sample_chart().x_domain();
        assert!(lo < -0.45 && hi > 0.05);
    }

    #[test]
    fn rejects_estimate_outside_its_interval() {
        for bad in [[0.1, 0.2], [f64::NAN, 1.0], [0.0, f64::INFINITY]] {
            let axis = ChartAxis::linear("", AxisQuantity::Change);
            assert!(
                ConfidenceIntervalChart::new(
                    "",
                    axis,
                    vec![estimate_row("get", 0.0, bad)],
                    0.0,
                    None
                )
                .is_err(),
                "{bad:?}"
            );
        }
    }

    #[test]
    fn wide_charts_show_values_beside_the_rows() {
        let wide = sample_chart().draw(
            &Viewport::default(),
            ChartSize::new(900.0, 200.0),
            &estimate_text_width,
        );
        assert!(wide.scene.labels().iter().any(|l| l.text.contains("to") && l.text.contains('(')));
        for w in [900.0, 400.0, 320.0] {
            let f = sample_chart().draw(
                &Viewport::default(),
                ChartSize::new(w, 220.0),
                &estimate_text_width,
            );
            for l in f.scene.labels() {
                let [a, _, b, _] = axis::estimate_label_bounds(l);
                assert!(a >= -0.01 && b <= w + 0.01, "{} at {w}", l.text);
            }
        }
    }

    #[test]
    fn legend_lists_each_verdict_marker_once() {
        let legend = sample_chart().legend();
        let marker_entries: Vec<_> = legend
            .iter()
            .filter(|e| e.symbol == LegendSymbol::Marker(MarkerShape::TriangleUp))
            .collect();
        assert_eq!(marker_entries.len(), 1, "{legend:?}");
        assert_eq!(marker_entries[0].label, "faster");
    }

    #[test]
    fn arrow_keys_move_between_rows() {
        let c = sample_chart();
        let mut view = Viewport::default();
        let frame = c.draw(&view, ChartSize::new(900.0, 200.0), &estimate_text_width).frame;
        view.cursor = c.step_cursor(&view, &frame, CursorStep::Down);
        assert_eq!(c.readout(&view, &frame).position_label, "get");
        view.cursor = c.step_cursor(&view, &frame, CursorStep::Down);
        let spoken = c.readout(&view, &frame).screen_reader_text();
        assert_eq!(spoken, "set: estimate +2.00 % (\u{2212}1.00 % to +5.00 %), verdict faster");
    }
}
