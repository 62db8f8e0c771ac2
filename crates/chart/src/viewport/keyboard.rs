//! Applies a key to a viewport.

use super::input::ChartKeyboardKey;
use super::navigation::{CursorNavigation, CursorStep};
use super::zoom::{clamp_zoom_range, pan_to_cursor, zoom_by};
use super::{RangeSelection, Viewport};
use crate::scale::PlotFrame;

/// A key divides or multiplies the visible length by this.
const ZOOM_FACTOR: f64 = 2.0;

pub(super) fn handle_key<C: CursorNavigation + ?Sized>(
    view: &mut Viewport,
    key: ChartKeyboardKey,
    shift: bool,
    frame: &PlotFrame,
    chart: &C,
) {
    let step = match key {
        ChartKeyboardKey::Left => CursorStep::Previous,
        ChartKeyboardKey::Right => CursorStep::Next,
        ChartKeyboardKey::Up => CursorStep::Up,
        ChartKeyboardKey::Down => CursorStep::Down,
        ChartKeyboardKey::Home => CursorStep::First,
        ChartKeyboardKey::End => CursorStep::Last,
        ChartKeyboardKey::Plus | ChartKeyboardKey::Enter => {
            match view.selection.take() {
                Some(s) => {
                    view.x_range =
                        clamp_zoom_range(chart, frame, chart.extend_to_periods(s.sorted_range()));
                }
                None if key == ChartKeyboardKey::Plus => {
                    zoom_by(view, 1.0 / ZOOM_FACTOR, frame, chart);
                }
                None => {}
            }
            return;
        }
        ChartKeyboardKey::Minus => return zoom_by(view, ZOOM_FACTOR, frame, chart),
        ChartKeyboardKey::Escape => {
            if view.selection.take().is_none() {
                view.x_range = None;
                view.cursor = None;
            }
            view.dragging = false;
            return;
        }
    };
    let Some(to) = chart.step_cursor(view, frame, step) else { return };
    let from = view.cursor.map_or(to.x, |c| c.x);
    view.selection = shift
        .then(|| RangeSelection { anchor: view.selection.map_or(from, |s| s.anchor), head: to.x });
    view.cursor = Some(to);
    pan_to_cursor(view, to.x, frame, chart);
}
