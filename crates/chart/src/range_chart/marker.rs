//! Draws the selected range over the plot of a range chart.

use crate::color::{ColorName, Fill};
use crate::scale::PlotFrame;
use crate::scene::{
    MeasureText, PixelPoint, Rect, SceneItem, Stroke, TextAnchor, TextBaseline, TextLabel, TextSize,
};

/// Of the strip above the plot that has the range's name and handles.
pub(super) const STRIP_HEIGHT_PX: f64 = 22.0;
const HANDLE_WIDTH_PX: f64 = 4.0;
/// The room that the range's name needs besides its own width.
const NAME_PADDING_PX: f64 = 12.0;
/// Between the strip and a name that doesn't fit into it.
const NAME_GAP_PX: f64 = 8.0;

/// The shading of the range, and its strip with `text` and a handle at each end.
pub(super) fn draw_range(
    range: [f64; 2],
    text: String,
    frame: &PlotFrame,
    measure: MeasureText<'_>,
) -> Vec<SceneItem> {
    let plot = frame.plot;
    let [left, right] = range.map(|end| frame.x.to_px(end).clamp(plot.x, plot.right()));
    if right <= left {
        return Vec::new();
    }
    let top = plot.y - STRIP_HEIGHT_PX;
    let grey =
        |rects, alpha| SceneItem::Rects { rects, fill: Fill::translucent(ColorName::Muted, alpha) };
    let edge = |x| [PixelPoint::new(x, plot.y), PixelPoint::new(x, plot.bottom())];
    let handle =
        |x: f64| Rect::new(x - HANDLE_WIDTH_PX / 2.0, top, HANDLE_WIDTH_PX, STRIP_HEIGHT_PX);
    let width = measure(&text, TextSize::Strong);
    let text_left = match width + NAME_PADDING_PX {
        needed if needed <= right - left => (left + right - width) / 2.0,
        needed if needed <= plot.right() - right => right + NAME_GAP_PX,
        _ => (left - NAME_GAP_PX - width).max(plot.x),
    };
    vec![
        grey(vec![Rect::from_corners(left, plot.y, right, plot.bottom())], 0.08),
        grey(vec![Rect::from_corners(left, top, right, plot.y)], 0.16),
        SceneItem::Segments {
            ends: vec![edge(left), edge(right)],
            stroke: Stroke::hairline(ColorName::Axis),
        },
        grey(vec![handle(left), handle(right)], 1.0),
        SceneItem::Text(TextLabel {
            position: PixelPoint::new(text_left, top + STRIP_HEIGHT_PX / 2.0),
            text,
            anchor: TextAnchor::Start,
            baseline: TextBaseline::Middle,
            size: TextSize::Strong,
            color: ColorName::Text,
        }),
    ]
}
