//! The interface of all charts.

mod error;
mod table;

pub use error::{ChartError, check_ascending, check_length};
pub use table::ChartTable;

use crate::axis;
use crate::legend::LegendEntry;
use crate::readout::CursorReadout;
use crate::scale::{AxisScale, PlotFrame, ScaleKind};
use crate::scene::{ChartSize, MeasureText, Rect, Scene};
use crate::tooltip::Tooltip;
use crate::viewport::{CursorNavigation, Viewport};

/// A drawn chart: its scene, and the frame that maps data to pixels.
#[derive(Clone, Debug, PartialEq)]
pub struct DrawnChart {
    /// What to draw.
    pub scene: Scene,
    /// The plot and its scales.
    pub frame: PlotFrame,
}

impl DrawnChart {
    /// A diagram, which takes no cursor and no zoom.
    pub(crate) fn without_plot(scene: Scene) -> DrawnChart {
        let scale = AxisScale::new(ScaleKind::Linear, [0.0, 1.0], [0.0, 1.0]);
        DrawnChart { scene, frame: PlotFrame { plot: Rect::default(), x: scale, y: scale } }
    }
}

/// A chart: data with its meaning, drawn by pure functions.
pub trait Chart: CursorNavigation + Send + Sync {
    /// A short description.
    fn title(&self) -> &str;

    /// A text summary of the chart, in one or two sentences.
    fn summary_text(&self) -> String;

    /// Its series, which can be hidden, and symbols that need an explanation.
    fn legend(&self) -> Vec<LegendEntry> {
        Vec::new()
    }
    /// Whether the drawing names its series, or has only one, so that the legend need not be shown.
    fn has_direct_labels(&self) -> bool {
        self.legend().len() <= 1
    }

    /// The most that it fills, px. `None` if it fills any height.
    fn max_height(&self) -> Option<f64> {
        None
    }

    /// The height that it needs beyond that of a plain chart, px.
    fn extra_height(&self) -> f64 {
        0.0
    }

    /// The index of the item under the cursor, if the chart has items that can be selected.
    fn item_index_at_cursor(&self, _view: &Viewport, _frame: &PlotFrame) -> Option<usize> {
        None
    }

    /// Draws the data.
    fn draw(&self, view: &Viewport, size: ChartSize, measure: MeasureText<'_>) -> DrawnChart;

    /// The values at the cursor; empty if there is none.
    fn readout(&self, _view: &Viewport, _frame: &PlotFrame) -> CursorReadout {
        CursorReadout::default()
    }

    /// The readout as a table.
    fn tooltip(&self, view: &Viewport, frame: &PlotFrame) -> Tooltip {
        Tooltip::from_readout(self.readout(view, frame), &self.legend())
    }

    /// The figures of the selected range, for a chart that [keeps one](CursorNavigation::snap_range).
    fn describe_range(&self, _view: &Viewport) -> String {
        String::new()
    }

    /// Draws the overlay: the cursor, its values and the selection. `frame` comes from the chart
    /// drawn underneath.
    fn draw_overlay(
        &self,
        view: &Viewport,
        frame: &PlotFrame,
        size: ChartSize,
        measure: MeasureText<'_>,
    ) -> Scene {
        let mut scene = Scene::new(size);
        axis::draw_selection(view, frame, &mut scene.items);
        axis::draw_crosshair(
            view,
            frame,
            &self.readout(view, frame).position_label,
            size,
            measure,
            &mut scene.items,
        );
        scene
    }

    fn data_table(&self) -> ChartTable<'_>;
}
