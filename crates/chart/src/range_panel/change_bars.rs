//! Draws changes as upright bars from zero.

use super::{BAR_ALPHA, COLUMN_LABEL_GAP_PX};
use crate::color::{ColorName, Fill};
use crate::scale::PlotFrame;
use crate::scene::{
    MarkerShape, MeasureText, PixelPoint, Rect, SceneItem, TextAnchor, TextBaseline, TextSize,
    text_item,
};
use crate::truncation::truncate_to_width;

const CHANGE_BAR_WIDTH_PX: f64 = 12.0;
/// Of the arrow on a bar that ends above the plot.
const ARROW_RADIUS_PX: f64 = 5.0;

#[derive(Clone, Debug, PartialEq)]
pub struct ChangeBar {
    pub label: String,
    /// 0 for no change.
    pub change: f64,
    pub color: ColorName,
}

pub(super) fn draw_change_bars(
    bars: &[ChangeBar],
    frame: &PlotFrame,
    measure: MeasureText<'_>,
    items: &mut Vec<SceneItem>,
) {
    let plot = frame.plot;
    let pitch = plot.w / bars.len().max(1) as f64;
    for (index, ChangeBar { label, change, color }) in bars.iter().enumerate() {
        let middle = plot.x + pitch * (index as f64 + 0.5);
        let end_y = frame.y.to_px(*change).clamp(plot.y, plot.bottom());
        let half_width = CHANGE_BAR_WIDTH_PX / 2.0;
        let bar =
            Rect::from_corners(middle - half_width, frame.y.to_px(0.0), middle + half_width, end_y);
        let fill = Fill::translucent(*color, BAR_ALPHA);
        items.push(SceneItem::Rects { rects: vec![bar], fill });
        if *change > frame.y.domain()[1] {
            let points = vec![PixelPoint::new(middle, plot.y)];
            let shape = MarkerShape::TriangleUp;
            items.push(SceneItem::Markers {
                points,
                shape,
                radius: ARROW_RADIUS_PX,
                fill,
                hollow: false,
            });
        }
        let label = truncate_to_width(label, TextSize::Small, pitch, measure);
        let at = PixelPoint::new(middle, plot.bottom() + COLUMN_LABEL_GAP_PX);
        items.push(text_item(at, label, TextAnchor::Middle, TextBaseline::Top, ColorName::Muted));
    }
}
