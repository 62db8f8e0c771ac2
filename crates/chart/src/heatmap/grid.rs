//! Maps the cells of a heat map to times and latencies.

use crate::figure::ChartError;
use crate::viewport::ChartCursor;

/// Keeps a value on the edge of a cell from being rounded into the previous cell.
const CELL_EDGE_TOLERANCE: f64 = 1e-9;

/// The grid of a heatmap: columns of equal duration, and logarithmic bins.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct HeatmapGrid {
    /// Start of the first column, in the unit of the x axis.
    pub start: f64,
    /// Length of a column.
    pub step: f64,
    /// Number of columns.
    pub columns: usize,
    /// Lower end of the lowest bin, above zero, in the unit of the y axis.
    pub lowest: f64,
    /// Ratio of a bin's upper end to its lower end, above 1.
    pub ratio: f64,
    /// Number of bins.
    pub bins: usize,
}

/// A place in the grid.
#[derive(Clone, Copy)]
pub(super) struct GridCell {
    pub column: usize,
    /// `None` for the whole column.
    pub bin: Option<usize>,
}

impl HeatmapGrid {
    pub(super) fn validate(&self) -> Result<(), ChartError> {
        let positive = [
            ("column length", self.step),
            ("lowest bin", self.lowest),
            ("bin ratio", self.ratio - 1.0),
        ];
        for (subject, value) in positive {
            if !(value > 0.0 && value.is_finite()) {
                return Err(ChartError::InvalidValue {
                    subject: subject.into(),
                    needed: "above zero and finite",
                    value,
                });
            }
        }
        if !self.start.is_finite() {
            return Err(ChartError::InvalidValue {
                subject: "start".into(),
                needed: "finite",
                value: self.start,
            });
        }
        Ok(())
    }

    /// The cell nearest to the cursor. It has a bin if the cursor has a vertical position.
    pub(super) fn cell_at(&self, cursor: ChartCursor) -> Option<GridCell> {
        if self.columns == 0 || self.bins == 0 || cursor.x.is_nan() {
            return None;
        }
        let index = |position: f64, count: usize| {
            ((position + CELL_EDGE_TOLERANCE).floor().max(0.0) as usize).min(count - 1)
        };
        let column = index((cursor.x - self.start) / self.step, self.columns);
        let bin =
            cursor.y.map(|y| index(libm::log(y / self.lowest) / libm::log(self.ratio), self.bins));
        Some(GridCell { column, bin })
    }

    pub(super) fn bin_lower_edge(&self, bin: usize) -> f64 {
        self.lowest * self.ratio.powf(bin as f64)
    }

    pub(super) fn column_start(&self, column: usize) -> f64 {
        self.start + self.step * column as f64
    }
}
