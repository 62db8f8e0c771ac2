//! Draws the grid lines of a plot.

use crate::color::ColorName;
use crate::scene::{PixelPoint, SceneItem, Stroke};

pub(super) fn draw_grid_lines(items: &mut Vec<SceneItem>, ends: Vec<[PixelPoint; 2]>) {
    if !ends.is_empty() {
        items.push(SceneItem::Segments { ends, stroke: Stroke::hairline(ColorName::Grid) });
    }
}
