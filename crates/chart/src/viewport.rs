//! The state of a chart's view: zoom, cursor, selection and hidden series.
//!
//! It is stored in values, not pixels, so that it remains valid after a resize, and several charts
//! can share a cursor.

mod input;
mod kept_range;
mod keyboard;
mod navigation;
mod reducer;
mod zoom;

pub use input::{ChartInput, ChartKeyboardKey};
pub use navigation::{CursorNavigation, CursorStep};
pub use reducer::apply_input;

use crate::scale::PlotFrame;
use crate::scene::PixelPoint;

/// A drag shorter than this many pixels is a click.
const MIN_DRAG_PX: f64 = 4.0;

/// The position of the cursor, in values of the chart's axes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ChartCursor {
    /// Horizontal position.
    pub x: f64,
    /// Vertical position. `None` if the cursor comes from another chart, or is for a whole column.
    pub y: Option<f64>,
}

impl ChartCursor {
    /// `None` outside the plot, except during a drag.
    fn at_point(frame: &PlotFrame, p: PixelPoint, is_dragging: bool) -> Option<ChartCursor> {
        (is_dragging || frame.plot.contains(p)).then(|| ChartCursor {
            x: frame.x.to_clamped_value(p.x),
            y: Some(frame.y.to_clamped_value(p.y)),
        })
    }
}

/// A selected part of the x axis, in values. Its ends may be in any order.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RangeSelection {
    /// Where the selection began.
    pub anchor: f64,
    /// Its current end.
    pub head: f64,
}

impl RangeSelection {
    /// Its ends in ascending order.
    pub fn sorted_range(self) -> [f64; 2] {
        [self.anchor.min(self.head), self.anchor.max(self.head)]
    }

    /// Whether it is long enough not to be a click.
    fn is_drag(self, frame: &PlotFrame) -> bool {
        (frame.x.to_px(self.anchor) - frame.x.to_px(self.head)).abs() >= MIN_DRAG_PX
    }
}

/// The state of a chart's view.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Viewport {
    /// The visible part of the x axis; `None` for all of it.
    pub x_range: Option<[f64; 2]>,
    /// Indices of the hidden series, ascending.
    pub hidden_series: Vec<usize>,
    /// The position of the cursor.
    pub cursor: Option<ChartCursor>,
    /// The part selected by dragging, or with Shift and the arrow keys.
    pub selection: Option<RangeSelection>,
    /// The range that stays selected, in a chart that [keeps one](CursorNavigation::snap_range).
    pub range: Option<[f64; 2]>,
    /// Whether the user is dragging.
    pub dragging: bool,
}

impl Viewport {
    pub fn is_series_visible(&self, series_index: usize) -> bool {
        !self.hidden_series.contains(&series_index)
    }

    fn toggle_series(&mut self, series: usize) {
        match self.hidden_series.binary_search(&series) {
            Ok(index) => {
                self.hidden_series.remove(index);
            }
            Err(index) => self.hidden_series.insert(index, series),
        }
    }

    /// Hides all other series, or shows them again if exactly those are hidden.
    fn toggle_solo(&mut self, series: usize, series_count: usize) {
        let others: Vec<usize> = (0..series_count).filter(|other| *other != series).collect();
        self.hidden_series = if self.hidden_series == others { Vec::new() } else { others };
    }

    /// The part of `full_domain` that is shown.
    pub fn visible_domain(&self, full_domain: [f64; 2]) -> [f64; 2] {
        self.x_range.unwrap_or(full_domain)
    }

    /// Whether changing to `other` requires redrawing the data, not only the overlay.
    pub fn needs_redraw(&self, other: &Self) -> bool {
        self.x_range != other.x_range
            || self.hidden_series != other.hidden_series
            || self.range != other.range
    }
}
