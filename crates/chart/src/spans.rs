//! Rows of spans on a time axis, for example the operations of each client.

use std::sync::Arc;

use crate::axis::{ChartAxis, RowDataArea};
use crate::color::{ColorName, Fill};
use crate::figure::ChartError;
use crate::legend::LegendEntry;
use crate::number::format_run_time;
use crate::plot::{Canvas, Item, Items, Layer, Layout, Plot, Stops};
use crate::scale::PlotFrame;
use crate::scene::{
    DashPattern, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextSize, text_item,
};
use crate::truncation::truncate_to_width;
use crate::viewport::Viewport;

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
    fn format_time_range(&self) -> String {
        match self.to {
            Some(to) => format!("{} to {}", format_run_time(self.from), format_run_time(to)),
            None => format!("from {}, no response", format_run_time(self.from)),
        }
    }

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

/// A plot of spans, ordered by their start. `summary` describes it, and `legend` explains the colours.
///
/// # Errors
/// A span is not finite, ends before it begins, or has no row.
pub fn timeline_plot(
    title: &str,
    summary: &str,
    axis: ChartAxis,
    rows: Vec<String>,
    spans: Vec<SpanChartBar>,
    legend: Vec<LegendEntry>,
) -> Result<Plot, ChartError> {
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

    let first = spans.iter().map(|span| span.from).reduce(f64::min).unwrap_or(0.0);
    let last =
        spans.iter().map(|span| span.to.unwrap_or(span.from)).reduce(f64::max).unwrap_or(1.0);
    let padding = ((last - first) * DOMAIN_PADDING_SHARE).max(1e-6);

    let spans = Arc::<[SpanChartBar]>::from(spans);
    let (described, placed, names) = (spans.clone(), spans.clone(), rows.clone());
    let items = Items {
        header: "who".into(),
        ids: (0..spans.len()).collect(),
        describe: Box::new(move |id| {
            let span = &described[id];
            let values = [("what", span.text.clone()), ("when", span.format_time_range())];
            (names[span.row].clone(), values.map(|(label, value)| (label.into(), value)).into())
        }),
        place: Box::new(move |_: &Viewport, frame: &PlotFrame| {
            let middle = RowDataArea::from_frame(frame).middle;
            let item = |(id, span): (usize, &SpanChartBar)| Item {
                id,
                row: span.row,
                x: span.from,
                x_end: span.to.unwrap_or(f64::INFINITY),
                y: span.row as f64 + middle,
            };
            placed.iter().enumerate().map(item).collect()
        }),
    };
    let layout =
        Layout::Rows { names: rows, min_width_for_names_beside_px: MIN_WIDTH_FOR_NAMES_BESIDE_PX };
    let mut plot = Plot::with_layout(
        title,
        axis,
        [first - padding, last + padding],
        layout,
        Stops::Items(items),
    );
    plot.introduction = summary.into();
    Ok(plot.with_layers(spans.iter().cloned()).with_keys(legend))
}

impl Layer for SpanChartBar {
    fn draw(&self, canvas: &mut Canvas) {
        let (frame, row) = (canvas.frame, RowDataArea::from_frame(canvas.frame));
        let half_height = SPAN_HEIGHT_PX.min(row.height_px * MAX_SPAN_HEIGHT_SHARE) / 2.0;
        let y = frame.y.to_px(self.row as f64 + row.middle);
        let from = frame.x.to_px(self.from);
        let to = self.to.map_or(frame.plot.right() + OPEN_END_OVERHANG_PX, |to| frame.x.to_px(to));
        let to = to.max(from + MIN_SPAN_WIDTH_PX);
        canvas.marks.extend(self.box_items(Rect::from_corners(
            from,
            y - half_height,
            to,
            y + half_height,
        )));
        canvas.margins.extend(self.label_item([from, to], y, frame.plot, canvas.measure));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::axis;
    use crate::number::AxisQuantity;
    use crate::scene::{ChartSize, estimate_text_width};
    use crate::viewport::{CursorNavigation, CursorStep};

    fn sample_bar(row: usize, from: f64, to: Option<f64>, text: &str) -> SpanChartBar {
        SpanChartBar { row, from, to, text: text.into(), color: ColorName::for_series(row) }
    }

    fn sample_chart() -> Plot {
        let rows = vec!["client 12".into(), "client 4".into()];
        let spans =
            vec![sample_bar(0, 3.1, None, "writes B"), sample_bar(1, 3.3, Some(3.4), "reads A")];
        let axis = ChartAxis::linear("time", AxisQuantity::Elapsed);
        let legend = vec![LegendEntry::patch("A".into(), ColorName::for_series(0))];
        timeline_plot("One key", "It contradicts itself.", axis, rows, spans, legend).unwrap()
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
            assert!(timeline_plot("", "", axis, vec!["a".into()], vec![bad], vec![]).is_err());
        }
    }
}
