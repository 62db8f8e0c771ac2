//! Applies input to the range that stays selected in some charts.

use super::input::{ChartInput, ChartKeyboardKey};
use super::keyboard::handle_key;
use super::navigation::CursorNavigation;
use super::zoom::clamp_zoom_range;
use super::{ChartCursor, RangeSelection, Viewport};
use crate::scale::PlotFrame;
use crate::scene::PixelPoint;

/// Handles the input that selects, changes or uses a kept range. `None` for other input.
pub(super) fn apply_range_input<C: CursorNavigation + ?Sized>(
    view: &Viewport,
    input: ChartInput,
    frame: &PlotFrame,
    chart: &C,
) -> Option<Viewport> {
    let mut next = view.clone();
    match input {
        ChartInput::PointerDown(p) => {
            next.selection = Some(grab_range_edge(view.range?, p, frame)?);
            next.dragging = true;
        }
        ChartInput::PointerMove(p) | ChartInput::PointerUp(p) if view.dragging => {
            let selection =
                RangeSelection { head: frame.x.to_clamped_value(p.x), ..view.selection? };
            let has_ended = matches!(input, ChartInput::PointerUp(_));
            if selection.is_drag(frame) {
                next.range = chart.snap_range(selection.sorted_range());
            } else if has_ended {
                // A click beside the range clears it.
                next.range =
                    view.range.filter(|[from, to]| (*from..=*to).contains(&selection.head));
            }
            next.cursor = ChartCursor::at_point(frame, p, true);
            next.selection = if has_ended { None } else { Some(selection) };
            next.dragging = !has_ended;
        }
        ChartInput::Key { key: ChartKeyboardKey::Enter | ChartKeyboardKey::Plus, .. } => {
            next.x_range = clamp_zoom_range(chart, frame, next.range.take()?);
            next.selection = None;
        }
        ChartInput::Key { key: ChartKeyboardKey::Escape, .. } => {
            next.range.take()?;
            next.selection = None;
        }
        ChartInput::Key { key, shift: true } => {
            handle_key(&mut next, key, true, frame, chart);
            next.range = chart.snap_range(next.selection?.sorted_range());
        }
        _ => return None,
    }
    Some(next)
}

/// The selection that moves the edge of `range` near the pointer, and keeps the other edge.
fn grab_range_edge(range: [f64; 2], p: PixelPoint, frame: &PlotFrame) -> Option<RangeSelection> {
    /// How near a pointer or a finger must be to an edge.
    const GRAB_DISTANCE_PX: f64 = 12.0;
    let [to_start, to_end] = range.map(|edge| (frame.x.to_px(edge) - p.x).abs());
    if to_start.min(to_end) > GRAB_DISTANCE_PX || p.y > frame.plot.bottom() {
        return None;
    }
    let [start, end] = range;
    let (anchor, head) = if to_start < to_end { (end, start) } else { (start, end) };
    Some(RangeSelection { anchor, head })
}
