//! The interface of all charts.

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

    /// The most that it fills in a report, which narrow screens can only scale down, px.
    fn static_width(&self) -> Option<f64> {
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

/// The data of a chart as a table. Rows are built on demand.
pub struct ChartTable<'a> {
    /// Names of the columns, units included.
    pub headers: Vec<String>,
    /// How many rows there are.
    pub len: usize,
    build_row: Box<dyn Fn(usize) -> Vec<String> + 'a>,
}

impl std::fmt::Debug for ChartTable<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChartTable")
            .field("headers", &self.headers)
            .field("len", &self.len)
            .finish_non_exhaustive()
    }
}

impl<'a> ChartTable<'a> {
    /// A table with `len` rows. `row` is called for `0..len` only.
    pub fn new(headers: Vec<String>, len: usize, row: impl Fn(usize) -> Vec<String> + 'a) -> Self {
        Self { headers, len, build_row: Box::new(row) }
    }

    /// The rows from `start`, at most `count`. Each has as many cells as there are headers.
    pub fn rows(&self, start: usize, count: usize) -> impl Iterator<Item = Vec<String>> + '_ {
        let from = start.min(self.len);
        (from..from.saturating_add(count).min(self.len)).map(|i| (self.build_row)(i))
    }
}

/// Why a chart can't be made from the data.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum ChartError {
    /// Two lists that must have the same length do not.
    #[error("“{subject}” has {found} values where {expected} are needed: give one value for each")]
    LengthMismatch {
        /// Which list.
        subject: String,
        /// How long it is.
        found: usize,
        /// How long it must be.
        expected: usize,
    },
    /// Values that must be strictly ascending are not.
    #[error(
        "“{subject}” must rise, but value {index} ({value}) does not: sort them and drop repeats"
    )]
    Unsorted {
        /// Which list.
        subject: String,
        /// Index of the first wrong value.
        index: usize,
        /// The wrong value.
        value: f64,
    },
    /// A value that can't be shown in the chart.
    #[error("“{subject}” must be {needed}, but is {value}")]
    InvalidValue {
        /// Which value.
        subject: String,
        /// The condition that it must meet.
        needed: &'static str,
        value: f64,
    },
}

/// Returns an error unless all values are finite and strictly ascending.
pub(crate) fn check_ascending(subject: &str, values: &[f64]) -> Result<(), ChartError> {
    let mut last = f64::NEG_INFINITY;
    for (index, &value) in values.iter().enumerate() {
        if !value.is_finite() || value <= last {
            return Err(ChartError::Unsorted { subject: subject.to_owned(), index, value });
        }
        last = value;
    }
    Ok(())
}

/// Returns an error unless both lengths are equal.
pub(crate) fn check_length(subject: &str, found: usize, expected: usize) -> Result<(), ChartError> {
    if found == expected {
        return Ok(());
    }
    Err(ChartError::LengthMismatch { subject: subject.to_owned(), found, expected })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_builds_only_rows_in_range() {
        let t = ChartTable::new(vec!["n".into()], 5, |i| {
            assert!(i < 5);
            vec![i.to_string()]
        });
        assert_eq!(t.rows(3, 10).count(), 2);
        assert_eq!(t.rows(9, usize::MAX).count(), 0);
        assert_eq!(t.rows(0, usize::MAX).count(), 5);
    }

    #[test]
    fn errors_say_what_is_wrong_and_where() {
        let e = check_ascending("time", &[0.0, 1.0, 1.0]).unwrap_err();
        assert_eq!(
            e.to_string(),
            "“time” must rise, but value 2 (1) does not: sort them and drop repeats"
        );
        assert!(check_ascending("time", &[0.0, f64::NAN]).is_err());
        assert!(check_length("get", 3, 4).unwrap_err().to_string().contains("3 values where 4"));
    }
}
