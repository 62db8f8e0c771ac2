//! Lays out charts that have named rows above one value axis.

use super::grid::draw_grid_lines;
use super::x_axis::draw_x_axis;
use super::{ChartAxis, RIGHT_MARGIN_PX, TOP_MARGIN_PX};
use crate::color::ColorName;
use crate::scale::{AxisScale, PlotFrame, ScaleKind};
use crate::scene::{
    ChartSize, MeasureText, PixelPoint, Rect, SceneItem, TextAnchor, TextBaseline, TextLabel,
    TextSize,
};
use crate::truncation::truncate_to_width;

/// Left edge of a plot whose row names are above the rows. If names are beside the plot, it begins
/// further right.
const STACKED_LEFT_MARGIN_PX: f64 = 8.0;
/// Names that need more of the chart's width go above their rows.
const MAX_NAME_WIDTH_SHARE: f64 = 0.3;
/// The height of a name above its row.
const STACKED_NAME_HEIGHT_PX: f64 = 15.0;
/// In a low row, the name gets less height, so that the data remains visible.
const MAX_NAME_HEIGHT_SHARE: f64 = 0.6;

/// The layout of a chart with named rows above one value axis.
#[derive(Clone, Debug, PartialEq)]
pub struct RowLayout {
    /// The plot area and its scales. `y` counts rows downwards: row `i` is between `i` and `i + 1`.
    pub frame: PlotFrame,
    /// The scene items for the axis, the grid and the row names.
    pub items: Vec<SceneItem>,
    pub data: RowDataArea,
}

/// The part of each row that is left for its data.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RowDataArea {
    /// Its position within the row, from 0 at the top to 1: 0.5, or lower if the name is above it.
    pub middle: f64,
    pub height_px: f64,
}

impl RowDataArea {
    /// `frame` must come from [`layout_rows`].
    pub fn from_frame(frame: &PlotFrame) -> Self {
        let [_, row_count] = frame.y.domain();
        let pitch = (frame.plot.h / row_count.max(1.0)).max(1.0);
        let is_stacked = frame.plot.x <= STACKED_LEFT_MARGIN_PX;
        let name_height = if is_stacked {
            STACKED_NAME_HEIGHT_PX.min(pitch * MAX_NAME_HEIGHT_SHARE)
        } else {
            0.0
        };
        Self { middle: 0.5 + name_height / pitch / 2.0, height_px: (pitch - name_height).max(1.0) }
    }
}

/// Lays out named rows. The names are beside the plot if they fit and `allow_names_beside` is set,
/// otherwise above each row. `right_margin` is the width to leave free on the right.
pub fn layout_rows(
    size: ChartSize,
    x: &ChartAxis,
    x_domain: [f64; 2],
    names: &[&str],
    right_margin: f64,
    allow_names_beside: bool,
    measure: MeasureText<'_>,
) -> RowLayout {
    let widest = names.iter().map(|name| measure(name, TextSize::Normal)).fold(0.0, f64::max);
    let stacked = !allow_names_beside || widest + 16.0 > size.width * MAX_NAME_WIDTH_SHARE;
    let left = if stacked { STACKED_LEFT_MARGIN_PX } else { (widest + 14.0).ceil() };
    let bottom = (size.height - x.bottom_margin_px()).max(TOP_MARGIN_PX + 1.0);
    let width = (size.width - left - RIGHT_MARGIN_PX - right_margin).max(1.0);
    let plot = Rect::new(left, TOP_MARGIN_PX, width, bottom - TOP_MARGIN_PX);
    let row_count = names.len().max(1) as f64;
    let frame = PlotFrame {
        plot,
        x: AxisScale::new(x.kind, x_domain, [plot.x, plot.right()]),
        y: AxisScale::new(ScaleKind::Linear, [0.0, row_count], [plot.y, plot.bottom()]),
    };

    let mut items = Vec::new();
    let ticks = draw_x_axis(&frame, x, size, 0.0, measure, &mut items);
    let upright = |px| [PixelPoint::new(px, plot.y), PixelPoint::new(px, plot.bottom())];
    draw_grid_lines(&mut items, ticks.into_iter().map(upright).collect());

    let separator_ends = [if stacked { plot.x } else { 0.0 }, plot.right() + right_margin];
    let separator =
        |row: usize| separator_ends.map(|x| PixelPoint::new(x, frame.y.to_px(row as f64)));
    draw_grid_lines(&mut items, (1..names.len()).map(separator).collect());

    let pitch = plot.h / row_count;
    for (row, name) in names.iter().enumerate() {
        let top = frame.y.to_px(row as f64);
        let label = if stacked {
            name_above_row(name, plot, top, measure)
        } else {
            name_beside_row(name, plot, top + pitch / 2.0, measure)
        };
        items.push(SceneItem::Text(label));
    }

    RowLayout { frame, items, data: RowDataArea::from_frame(&frame) }
}

fn name_above_row(name: &str, plot: Rect, row_top: f64, measure: MeasureText<'_>) -> TextLabel {
    TextLabel {
        position: PixelPoint::new(plot.x + 2.0, row_top + 2.0),
        text: truncate_to_width(name, TextSize::Normal, plot.w, measure),
        anchor: TextAnchor::Start,
        baseline: TextBaseline::Top,
        size: TextSize::Normal,
        color: ColorName::Text,
    }
}

fn name_beside_row(name: &str, plot: Rect, row_middle: f64, measure: MeasureText<'_>) -> TextLabel {
    TextLabel {
        position: PixelPoint::new(plot.x - 8.0, row_middle),
        text: truncate_to_width(name, TextSize::Normal, plot.x - 10.0, measure),
        anchor: TextAnchor::End,
        baseline: TextBaseline::Middle,
        size: TextSize::Normal,
        color: ColorName::Text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::number::AxisQuantity;
    use crate::scene::estimate_text_width;

    #[test]
    fn a_narrow_screen_puts_names_above_their_rows() {
        let x = ChartAxis::log("latency", AxisQuantity::Micros);
        let names = ["get", "blob delete of a long name"];
        let wide = layout_rows(
            ChartSize::new(900.0, 300.0),
            &x,
            [1.0, 10.0],
            &names,
            0.0,
            true,
            &estimate_text_width,
        );
        let narrow = layout_rows(
            ChartSize::new(300.0, 300.0),
            &x,
            [1.0, 10.0],
            &names,
            0.0,
            true,
            &estimate_text_width,
        );
        assert!(wide.data.middle == 0.5 && narrow.data.middle > 0.5 && narrow.frame.plot.x < 20.0);
    }
}
