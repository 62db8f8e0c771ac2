//! Highlights the client under the cursor of a strip chart.

use super::{DotAtCursor, RowDots, StripChart};
use crate::axis;
use crate::color::{ColorName, Fill};
use crate::scale::PlotFrame;
use crate::scene::{ChartSize, MeasureText, PixelPoint, SceneItem};
use crate::viewport::Viewport;

/// Between a dot and the ring around it.
const RING_GAP_PX: f64 = 2.5;
/// With less room below a dot's centre, its badge is above it.
const BADGE_ROOM_PX: f64 = 30.0;
/// From the edge of a dot to the top of its badge.
const BADGE_ABOVE_PX: f64 = 22.0;
const BADGE_BELOW_PX: f64 = 5.0;

impl StripChart {
    /// Draws a ring around the client's dot in every row, and labels the dot under the cursor.
    pub(super) fn highlight_client(
        &self,
        hit: DotAtCursor,
        view: &Viewport,
        frame: &PlotFrame,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> Vec<SceneItem> {
        let client = &self.clients[hit.client];
        let mut items = Vec::new();
        for (row, strip) in self.strips.iter().enumerate() {
            let RowDots { dots, radius } = self.layout_dots(row, view, frame);
            let Some(&dot) = dots.get(hit.client) else { continue };
            if !(dot.is_drawable() && frame.plot.contains(dot)) {
                continue;
            }
            let color = if row == hit.strip { ColorName::Text } else { ColorName::Muted };
            items.push(SceneItem::Markers {
                points: vec![dot],
                shape: self.groups[client.group].marker,
                radius: radius + RING_GAP_PX,
                fill: Fill::solid(color),
                hollow: true,
            });
            if row == hit.strip {
                let value = self.x_axis.quantity.format_value(strip.means[hit.client]);
                let text = format!("{} {value}", client.label);
                let is_near_bottom = dot.y + BADGE_ROOM_PX > size.height;
                let top = if is_near_bottom {
                    dot.y - radius - BADGE_ABOVE_PX
                } else {
                    dot.y + radius + BADGE_BELOW_PX
                };
                let position = PixelPoint::new(dot.x, top);
                axis::draw_label_badge(position, &text, size, measure, &mut items);
            }
        }
        items
    }
}
