//! Draws the cursor and the selection over a plot.

use crate::color::{ColorName, Fill};
use crate::scale::PlotFrame;
use crate::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor, TextBaseline,
    TextSize, text_item,
};
use crate::truncation::truncate_to_width;
use crate::viewport::Viewport;

const BADGE_HEIGHT_PX: f64 = 17.0;
/// Left and right of a badge's text, together.
const BADGE_PADDING_PX: f64 = 8.0;

/// Draws the selection as a band over the plot.
pub fn draw_selection(view: &Viewport, frame: &PlotFrame, items: &mut Vec<SceneItem>) {
    let Some(selection) = view.selection else { return };
    let [left, right] =
        selection.sorted_range().map(|v| frame.x.to_px(v).clamp(frame.plot.x, frame.plot.right()));
    let plot = frame.plot;
    let rect = Rect::from_corners(left, plot.y, right, plot.bottom());
    items.push(SceneItem::Rects {
        rects: vec![rect],
        fill: Fill::translucent(ColorName::Muted, 0.18),
    });
    let edge = |x| [PixelPoint::new(x, plot.y), PixelPoint::new(x, plot.bottom())];
    items.push(SceneItem::Segments {
        ends: vec![edge(left), edge(right)],
        stroke: Stroke::hairline(ColorName::Muted),
    });
}

/// Draws a vertical line at the cursor, and labels its position on the x axis.
pub fn draw_crosshair(
    view: &Viewport,
    frame: &PlotFrame,
    position_label: &str,
    size: ChartSize,
    measure: MeasureText<'_>,
    items: &mut Vec<SceneItem>,
) {
    let Some(cursor) = view.cursor else { return };
    if !frame.x.contains(cursor.x) {
        return;
    }
    items.extend(cursor_line(frame, cursor.x));
    let position = PixelPoint::new(frame.x.to_px(cursor.x), frame.plot.bottom() + 2.0);
    draw_label_badge(position, position_label, size, measure, items);
}

/// A vertical line at this value, if it is visible.
pub fn cursor_line(frame: &PlotFrame, value: f64) -> Option<SceneItem> {
    let ends =
        [frame.plot.y, frame.plot.bottom()].map(|y| PixelPoint::new(frame.x.to_px(value), y));
    let stroke = Stroke::hairline(ColorName::Muted);
    frame.x.contains(value).then(|| SceneItem::Segments { ends: vec![ends], stroke })
}

/// Draws a small label with a background. Its top centre is at `position`, unless it has to be
/// moved to stay inside the chart.
pub fn draw_label_badge(
    position: PixelPoint,
    label: &str,
    size: ChartSize,
    measure: MeasureText<'_>,
    items: &mut Vec<SceneItem>,
) {
    let label = truncate_to_width(label, TextSize::Small, size.width - BADGE_PADDING_PX, measure);
    if label.is_empty() {
        return;
    }
    let w = measure(&label, TextSize::Small) + BADGE_PADDING_PX;
    let x = (position.x - w / 2.0).min(size.width - w).max(0.0);
    let rect = Rect::new(x, position.y, w, BADGE_HEIGHT_PX);
    items.push(SceneItem::Rects { rects: vec![rect], fill: Fill::solid(ColorName::Muted) });
    let middle = PixelPoint::new(x + w / 2.0, position.y + BADGE_HEIGHT_PX / 2.0);
    items.push(text_item(
        middle,
        label,
        TextAnchor::Middle,
        TextBaseline::Middle,
        ColorName::Surface,
    ));
}
