//! Draws the y axis of a plot. Its last label has the unit.

use super::grid::draw_grid_lines;
use super::{ChartAxis, LABEL_GAP_PX};
use crate::color::ColorName;
use crate::scale::AxisScale;
use crate::scene::{MeasureText, PixelPoint, Rect, SceneItem, TextAnchor, TextBaseline, text_item};
use crate::ticks::{self, AxisOrientation, Tick};

/// How far a label may extend above or below the plot.
const LABEL_OVERHANG_PX: f64 = 8.0;

/// The ticks of a y axis. The last one has the unit.
pub(crate) fn y_axis_ticks(
    scale: &AxisScale,
    y: &ChartAxis,
    measure: MeasureText<'_>,
) -> Vec<Tick> {
    let [bottom, top] = scale.range();
    let orientation =
        AxisOrientation::Vertical([top - LABEL_OVERHANG_PX, bottom + LABEL_OVERHANG_PX]);
    let mut ticks = ticks::fit_ticks(scale, y.quantity, orientation, measure);
    if let Some(last) = ticks.major.last_mut() {
        last.label += &y.last_tick_suffix(ticks.unit);
    }
    ticks.major
}

pub(crate) fn draw_y_grid(plot: Rect, ticks: &[Tick], items: &mut Vec<SceneItem>) {
    let across = |px| [PixelPoint::new(plot.x, px), PixelPoint::new(plot.right(), px)];
    draw_grid_lines(items, ticks.iter().map(|tick| across(tick.px)).collect());
}

pub(crate) fn draw_y_labels(plot: Rect, ticks: Vec<Tick>, items: &mut Vec<SceneItem>) {
    items.extend(ticks.into_iter().map(|tick| {
        let at = PixelPoint::new(plot.x - LABEL_GAP_PX, tick.label_px);
        text_item(at, tick.label, TextAnchor::End, TextBaseline::Middle, ColorName::Muted)
    }));
}
