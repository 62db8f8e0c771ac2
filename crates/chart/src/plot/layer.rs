//! What a plot asks of the things that it draws.

use crate::axis::PlotMargins;
use crate::legend::LegendEntry;
use crate::scale::PlotFrame;
use crate::scene::{ChartSize, MeasureText, SceneItem};
use crate::viewport::{ChartCursor, CursorStep, Viewport};
use crate::y_domain::ValueExtent;

/// Labels and values.
pub type LabelledValues = Vec<(String, String)>;

/// What a layer is drawn into.
pub(crate) struct Canvas<'a> {
    pub frame: &'a PlotFrame,
    pub view: &'a Viewport,
    pub size: ChartSize,
    pub measure: MeasureText<'a>,
    /// Below the marks of all layers.
    pub background: Vec<SceneItem>,
    pub marks: Vec<SceneItem>,
    /// They may be outside the plot.
    pub margins: Vec<SceneItem>,
}

pub(crate) trait Layer: Send + Sync {
    fn legend_entry(&self) -> Option<LegendEntry> {
        None
    }

    /// The series with which it is hidden.
    fn series(&self) -> Option<usize> {
        self.legend_entry()?.series
    }

    /// The room that it needs around the plot.
    fn margins(&self, _size: ChartSize, _measure: MeasureText<'_>) -> PlotMargins {
        PlotMargins::default()
    }

    /// Adds the values that the y axis must show.
    fn include_in(&self, _extent: &mut ValueExtent, _x_domain: [f64; 2]) {}

    fn draw(&self, canvas: &mut Canvas);

    fn values_at(&self, _cursor: ChartCursor) -> LabelledValues {
        Vec::new()
    }

    /// Its cells in the table's row for `x`, each with the header of its column.
    fn cells_at(&self, x: f64) -> LabelledValues {
        self.values_at(ChartCursor { x, y: None })
    }

    fn draw_cursor(&self, _cursor: ChartCursor, _frame: &PlotFrame) -> Vec<SceneItem> {
        Vec::new()
    }

    /// For a layer with rows: the cursor's y after a step that has led to `cursor`.
    fn step_y(&self, _cursor: ChartCursor, _step: CursorStep) -> Option<f64> {
        None
    }

    /// Sentences for screen readers. There may be none.
    fn describe(&self) -> String {
        String::new()
    }
}
