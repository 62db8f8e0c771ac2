//! What a chart has to tell about its values, so that input can move through them.

use super::{ChartCursor, Viewport};
use crate::scale::PlotFrame;

/// Where a key moves the cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CursorStep {
    Previous,
    Next,
    Up,
    Down,
    /// To the first visible value.
    First,
    /// To the last visible value.
    Last,
}

/// How the cursor moves through a chart's values.
pub trait CursorNavigation {
    /// The full range of the x axis.
    fn x_domain(&self) -> [f64; 2] {
        [0.0, 1.0]
    }

    /// The next position of the cursor. Without a cursor, it starts at the first visible value.
    /// `None` if there are no values.
    fn step_cursor(
        &self,
        _view: &Viewport,
        _frame: &PlotFrame,
        _step: CursorStep,
    ) -> Option<ChartCursor> {
        None
    }

    /// Extends a range of x values to the whole periods that they represent.
    fn extend_to_periods(&self, range: [f64; 2]) -> [f64; 2] {
        range
    }

    /// The whole periods that a selection covers, if the chart keeps it as its range. Other charts
    /// zoom in on a selection.
    fn snap_range(&self, _selection: [f64; 2]) -> Option<[f64; 2]> {
        None
    }
}
