//! Rows of spans on a time axis, for example the operations of each client.

use crate::axis::{self, ChartAxis, RowDataArea};
use crate::color::{ColorName, Fill};
use crate::figure::{Chart, ChartError, ChartTable, DrawnChart};
use crate::legend::LegendEntry;
use crate::number::format_run_time;
use crate::readout::{CursorReadout, ReadoutValue};
use crate::scale::PlotFrame;
use crate::scene::{
    ChartSize, DashPattern, MeasureText, PixelPoint, Rect, Scene, SceneItem, Stroke, TextAnchor,
    TextBaseline, TextSize, text_item,
};
use crate::truncation::truncate_to_width;
use crate::viewport::{ChartCursor, CursorNavigation, CursorStep, Viewport};

const SPAN_HEIGHT_PX: f64 = 22.0;
/// In a low row, a span takes this share of the height for data.
const MAX_SPAN_HEIGHT_SHARE: f64 = 0.8;
/// The time before and after the spans, as a share of their whole extent.
const DOMAIN_PADDING_SHARE: f64 = 0.06;
/// Keeps the shortest spans visible.
const MIN_SPAN_WIDTH_PX: f64 = 3.0;
/// A span without an end extends this far beyond the plot, so that it looks open.
const OPEN_END_OVERHANG_PX: f64 = 8.0;
/// Between a label and the edge of its span.
const LABEL_GAP_PX: f64 = 4.0;
/// In a narrower chart, the names are above the rows.
const MIN_WIDTH_FOR_NAMES_BESIDE_PX: f64 = 480.0;

/// A span of time.
#[derive(Clone, Debug, PartialEq)]
pub struct SpanChartBar {
    /// Index of its row.
    pub row: usize,
    /// When it began, seconds since the start.
    pub from: f64,
    /// When it ended; `None` if it did not.
    pub to: Option<f64>,
    /// A short label, drawn in or beside the span.
    pub text: String,
    pub color: ColorName,
}

impl SpanChartBar {
    /// The fill and the outline. Without an end, the outline is dashed, and open on the right.
    fn box_items(&self, rect: Rect) -> [SceneItem; 2] {
        let horizontal = |y| [PixelPoint::new(rect.x, y), PixelPoint::new(rect.right(), y)];
        let vertical = |x| [PixelPoint::new(x, rect.y), PixelPoint::new(x, rect.bottom())];
        let mut ends = vec![horizontal(rect.y), horizontal(rect.bottom()), vertical(rect.x)];
        if self.to.is_some() {
            ends.push(vertical(rect.right()));
        }
        let dash = if self.to.is_some() { DashPattern::Solid } else { DashPattern::Dashed };
        [
            SceneItem::Rects { rects: vec![rect], fill: Fill::translucent(self.color, 0.3) },
            SceneItem::Segments { ends, stroke: Stroke::solid(self.color, 1.5).with_dash(dash) },
        ]
    }

    /// The label is inside the span if it fits, or else after or before it. `None` if that place is
    /// outside the plot.
    fn label_item(
        &self,
        [left, right]: [f64; 2],
        y: f64,
        plot: Rect,
        measure: MeasureText<'_>,
    ) -> Option<SceneItem> {
        let visible_left = left.max(plot.x);
        let visible_right = right.min(plot.right());
        let needed_width = measure(&self.text, TextSize::Small) + 2.0 * LABEL_GAP_PX;
        let (x, anchor) = if needed_width <= visible_right - visible_left {
            ((visible_left + visible_right) / 2.0, TextAnchor::Middle)
        } else if right + needed_width <= plot.right() {
            (right + LABEL_GAP_PX, TextAnchor::Start)
        } else {
            (left - LABEL_GAP_PX, TextAnchor::End)
        };
        if !(plot.x..=plot.right()).contains(&x) {
            return None;
        }
        let text = truncate_to_width(&self.text, TextSize::Small, plot.w, measure);
        let at = PixelPoint::new(x, y);
        Some(text_item(at, text, anchor, TextBaseline::Middle, ColorName::Text))
    }
}

/// A timeline with rows of spans.
#[derive(Clone, Debug)]
pub struct TimelineChart {
    title: String,
    summary: String,
    axis: ChartAxis,
    rows: Vec<String>,
    spans: Vec<SpanChartBar>,
    legend: Vec<LegendEntry>,
}

impl TimelineChart {
    /// Creates a chart of spans, ordered by their start. `summary` describes the chart, and
    /// `legend` explains the colours.
    ///
    /// # Errors
    /// A span is not finite, ends before it begins, or has no row.
    pub fn new(
        title: &str,
        summary: &str,
        axis: ChartAxis,
        rows: Vec<String>,
        spans: Vec<SpanChartBar>,
        legend: Vec<LegendEntry>,
    ) -> Result<Self, ChartError> {
        for span in &spans {
            let end = span.to.unwrap_or(span.from);
            if !(span.from.is_finite() && end.is_finite() && span.from <= end) {
                let needed = "finite and not before the start";
                return Err(ChartError::InvalidValue {
                    subject: span.text.clone(),
                    needed,
                    value: end,
                });
            }
            if span.row >= rows.len() {
                let value = span.row as f64;
                return Err(ChartError::InvalidValue {
                    subject: span.text.clone(),
                    needed: "a row",
                    value,
                });
            }
        }
        let title = title.to_owned();
        let summary = summary.to_owned();
        Ok(Self { title, summary, axis, rows, spans, legend })
    }

    fn format_time_range(span: &SpanChartBar) -> String {
        match span.to {
            Some(to) => format!("{} to {}", format_run_time(span.from), format_run_time(to)),
            None => format!("from {}, no response", format_run_time(span.from)),
        }
    }

    /// The span whose start is nearest to the cursor. If the cursor is in a row, only its spans are
    /// considered.
    fn span_at_cursor(&self, view: &Viewport) -> Option<usize> {
        let cursor = view.cursor?;
        let row = cursor.y.map(|y| y.floor().max(0.0) as usize);
        let in_row = |i: &usize| row.is_none_or(|row| self.spans[*i].row == row);
        let distance = |i: &usize| {
            let span = &self.spans[*i];
            let inside = span.from <= cursor.x && span.to.is_none_or(|to| cursor.x <= to);
            if inside { 0.0 } else { (span.from - cursor.x).abs() }
        };
        (0..self.spans.len()).filter(in_row).min_by(|a, b| distance(a).total_cmp(&distance(b)))
    }
}

impl CursorNavigation for TimelineChart {
    fn x_domain(&self) -> [f64; 2] {
        let ends = self.spans.iter().flat_map(|s| [s.from, s.to.unwrap_or(s.from)]);
        let (lo, hi) =
            ends.fold((f64::INFINITY, f64::NEG_INFINITY), |(a, b), v| (a.min(v), b.max(v)));
        if lo > hi {
            return [0.0, 1.0];
        }
        let padding = ((hi - lo) * DOMAIN_PADDING_SHARE).max(1e-6);
        [lo - padding, hi + padding]
    }

    fn step_cursor(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        step: CursorStep,
    ) -> Option<ChartCursor> {
        let last = self.spans.len().checked_sub(1)?;
        let i = match (step, self.span_at_cursor(view)) {
            (CursorStep::First, _) | (CursorStep::Next | CursorStep::Down, None) => 0,
            (CursorStep::Last, _) | (CursorStep::Previous | CursorStep::Up, None) => last,
            (CursorStep::Previous | CursorStep::Up, Some(i)) => i.saturating_sub(1),
            (CursorStep::Next | CursorStep::Down, Some(i)) => (i + 1).min(last),
        };
        let span = &self.spans[i];
        let middle = RowDataArea::from_frame(frame).middle;
        Some(ChartCursor { x: span.from, y: Some(span.row as f64 + middle) })
    }
}

impl Chart for TimelineChart {
    fn title(&self) -> &str {
        &self.title
    }

    fn summary_text(&self) -> String {
        self.summary.clone()
    }

    fn legend(&self) -> Vec<LegendEntry> {
        self.legend.clone()
    }

    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart {
        let names: Vec<&str> = self.rows.iter().map(String::as_str).collect();
        let domain = view.visible_domain(self.x_domain());
        let beside = size.width >= MIN_WIDTH_FOR_NAMES_BESIDE_PX;
        let rows = axis::layout_rows(size, &self.axis, domain, &names, 0.0, beside, measure);
        let (frame, plot) = (rows.frame, rows.frame.plot);
        let span_height = SPAN_HEIGHT_PX.min(rows.data.height_px * MAX_SPAN_HEIGHT_SHARE);
        let mut data = Vec::new();
        let mut texts = Vec::new();
        for span in &self.spans {
            let y = frame.y.to_px(span.row as f64 + rows.data.middle);
            let from = frame.x.to_px(span.from);
            let to = span.to.map_or(plot.right() + OPEN_END_OVERHANG_PX, |to| frame.x.to_px(to));
            let to = to.max(from + MIN_SPAN_WIDTH_PX);
            let rect = Rect::from_corners(from, y - span_height / 2.0, to, y + span_height / 2.0);
            data.extend(span.box_items(rect));
            texts.extend(span.label_item([from, to], y, plot, measure));
        }

        let mut scene = Scene::new(size);
        scene.items = rows.items;
        scene.items.push(SceneItem::Clip { rect: axis::data_clip_rect(&frame, view), items: data });
        scene.items.extend(texts);
        DrawnChart { scene, frame }
    }

    fn readout(&self, view: &Viewport, _: &PlotFrame) -> CursorReadout {
        let Some(span) = self.span_at_cursor(view).map(|i| &self.spans[i]) else {
            return CursorReadout::default();
        };
        let value = Self::format_time_range(span);
        CursorReadout {
            position_label: self.rows.get(span.row).cloned().unwrap_or_default(),
            values: vec![ReadoutValue { series: None, label: span.text.clone(), value }],
        }
    }

    fn data_table(&self) -> ChartTable<'_> {
        let headers = ["who", "what", "when"].map(str::to_owned).to_vec();
        ChartTable::new(headers, self.spans.len(), move |i| {
            let span = &self.spans[i];
            let row = self.rows.get(span.row).cloned().unwrap_or_default();
            vec![row, span.text.clone(), Self::format_time_range(span)]
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::number::AxisQuantity;
    use crate::scene::estimate_text_width;

    fn sample_bar(row: usize, from: f64, to: Option<f64>, text: &str) -> SpanChartBar {
        SpanChartBar { row, from, to, text: text.into(), color: ColorName::for_series(row) }
    }

    fn sample_chart() -> TimelineChart {
        let rows = vec!["client 12".into(), "client 4".into()];
        let spans =
            vec![sample_bar(0, 3.1, None, "writes B"), sample_bar(1, 3.3, Some(3.4), "reads A")];
        let axis = ChartAxis::linear("time", AxisQuantity::Elapsed);
        let legend = vec![LegendEntry::patch("A".into(), ColorName::for_series(0))];
        TimelineChart::new("One key", "It contradicts itself.", axis, rows, spans, legend).unwrap()
    }

    #[test]
    fn span_labels_stay_inside_the_chart() {
        for width in [900.0, 400.0, 320.0] {
            let drawn = sample_chart().draw(
                &Viewport::default(),
                ChartSize::new(width, 180.0),
                &estimate_text_width,
            );
            let labels = drawn.scene.labels();
            assert!(labels.iter().any(|l| l.text == "writes B"), "{width}");
            for label in labels {
                let [a, _, b, _] = axis::estimate_label_bounds(label);
                assert!(a >= -0.01 && b <= width + 0.01, "{} at {width}", label.text);
            }
        }
    }

    #[test]
    fn arrow_keys_move_between_spans() {
        let chart = sample_chart();
        let mut view = Viewport::default();
        let frame = chart.draw(&view, ChartSize::new(900.0, 180.0), &estimate_text_width).frame;
        view.cursor = chart.step_cursor(&view, &frame, CursorStep::Down);
        assert!(chart.readout(&view, &frame).screen_reader_text().contains("no response"));
        view.cursor = chart.step_cursor(&view, &frame, CursorStep::Down);
        assert_eq!(chart.readout(&view, &frame).position_label, "client 4");
        assert_eq!(chart.data_table().rows(0, 9).count(), 2);
    }

    #[test]
    fn rejects_invalid_spans() {
        for bad in [
            sample_bar(0, 2.0, Some(1.0), ""),
            sample_bar(7, 0.0, None, ""),
            sample_bar(0, f64::NAN, None, ""),
        ] {
            let axis = ChartAxis::linear("", AxisQuantity::Elapsed);
            assert!(TimelineChart::new("", "", axis, vec!["a".into()], vec![bad], vec![]).is_err());
        }
    }
}
