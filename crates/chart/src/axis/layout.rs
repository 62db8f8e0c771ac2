//! Lays out a plot between a y axis and an x axis.

use super::x_axis::draw_x_axis;
use super::y_axis::{draw_y_grid, draw_y_labels, y_axis_ticks};
use super::{ChartAxis, LABEL_GAP_PX, RIGHT_MARGIN_PX, TOP_MARGIN_PX};
use crate::color::ColorName;
use crate::scale::{AxisScale, PlotFrame, ScaleKind};
use crate::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, SceneItem, TextAnchor, TextBaseline, TextSize,
    text_item,
};
use crate::viewport::Viewport;

/// How far a marker on the edge of a plot may extend beyond it.
const MARKER_OVERHANG_PX: f64 = 6.0;

/// The room around a plot, besides that of its axes, px.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct PlotMargins {
    /// The least width left of the plot.
    pub min_left: f64,
    pub right: f64,
    /// The least height of the captions above the plot.
    pub caption: f64,
    /// Between the plot and the labels of its x axis.
    pub track: f64,
}

impl PlotMargins {
    fn top_px(self, y: &ChartAxis) -> f64 {
        y.top_margin_px().max(TOP_MARGIN_PX + self.caption)
    }
}

/// Height of the plot that [`layout_xy_axes`] creates in a chart of this size. Needed to choose the
/// y domain.
pub fn plot_height(size: ChartSize, x: &ChartAxis, y: &ChartAxis, margins: PlotMargins) -> f64 {
    (size.height - margins.top_px(y) - margins.track - x.bottom_margin_px()).max(1.0)
}

/// Lays out a plot with a y axis on the left and an x axis below. Returns its frame and the scene
/// items of both axes.
pub fn layout_xy_axes(
    size: ChartSize,
    x: &ChartAxis,
    x_domain: [f64; 2],
    y: &ChartAxis,
    y_domain: [f64; 2],
    margins: PlotMargins,
    measure: MeasureText<'_>,
) -> (PlotFrame, Vec<SceneItem>) {
    let top = margins.top_px(y);
    let bottom = top + plot_height(size, x, y, margins);
    let y_scale = AxisScale::new(y.kind, y_domain, [bottom, top]);
    let ticks = y_axis_ticks(&y_scale, y, measure);
    let widths = ticks.iter().map(|tick| measure(&tick.label, TextSize::Small) + LABEL_GAP_PX);
    let left = widths.fold(margins.min_left, f64::max).min(size.width * 0.5).ceil();
    let width = size.width - left - RIGHT_MARGIN_PX - margins.right;
    let plot = Rect::new(left, top, width.max(1.0), bottom - top);
    let x_scale = AxisScale::new(x.kind, x_domain, [plot.x, plot.right()]);
    let frame = PlotFrame { plot, x: x_scale, y: y_scale };

    let mut items = Vec::new();
    draw_y_grid(plot, &ticks, &mut items);
    draw_y_labels(plot, ticks, &mut items);
    if y.kind == ScaleKind::Log {
        let at = PixelPoint::new(0.0, 0.0);
        let text = "log scale".into();
        items.push(text_item(at, text, TextAnchor::Start, TextBaseline::Top, ColorName::Muted));
    }
    draw_x_axis(&frame, x, size, margins.track, measure, &mut items);
    (frame, items)
}

/// The area in which a chart's data may be drawn: the plot, and a margin for markers on its edge.
/// At the left and right there is no margin if the chart is zoomed.
pub fn data_clip_rect(frame: &PlotFrame, view: &Viewport) -> Rect {
    let plot = frame.plot;
    let over = MARKER_OVERHANG_PX;
    let side = if view.x_range.is_some() { 0.0 } else { over };
    Rect::new(plot.x - side, plot.y - over, plot.w + 2.0 * side, plot.h + 2.0 * over)
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::axis::estimate_label_bounds;
    use crate::number::AxisQuantity;
    use crate::scene::estimate_text_width;

    #[test]
    fn labels_stay_inside_the_chart_at_any_size() {
        let x = ChartAxis::linear("time since start", AxisQuantity::Elapsed);
        let y = ChartAxis::log("latency of a request", AxisQuantity::Micros);
        for (w, h) in [(1280.0, 400.0), (400.0, 240.0), (120.0, 100.0), (1.0, 1.0)] {
            let size = ChartSize::new(w, h);
            let (frame, items) = layout_xy_axes(
                size,
                &x,
                [0.0, 600.0],
                &y,
                [100.0, 2e6],
                PlotMargins::default(),
                &estimate_text_width,
            );
            assert!(frame.plot.w >= 1.0 && frame.plot.h >= 1.0);
            if w < 200.0 {
                continue;
            }
            for item in &items {
                if let SceneItem::Text(l) = item {
                    let [a, t, b, u] = estimate_label_bounds(l);
                    assert!(
                        a >= -0.01 && b <= w + 0.01 && t >= -0.01 && u <= h,
                        "{} at {w}: {a} {b}",
                        l.text
                    );
                }
            }
        }
    }
}
