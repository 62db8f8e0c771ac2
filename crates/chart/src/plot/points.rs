//! The positions on an x axis at which some series have their values.

use std::ops::Range;
use std::sync::Arc;

use crate::axis::ChartAxis;
use crate::cursor::nearest_index;

#[derive(Clone, Debug)]
pub(crate) struct Points {
    /// Ascending.
    pub x: Arc<[f64]>,
    /// The start and the end of the period around each value of `x`. Empty if they are moments.
    pub periods: Vec<[f64; 2]>,
    /// A name for each position. If empty, its value is shown.
    pub labels: Vec<String>,
}

impl Points {
    /// The indices of the points in a range, or of the periods that overlap it. `None` if there are
    /// none.
    pub fn indices_in(&self, [from, to]: [f64; 2]) -> Option<Range<usize>> {
        let indices = if self.periods.is_empty() {
            self.x.partition_point(|x| *x < from)..self.x.partition_point(|x| *x <= to)
        } else {
            let first = self.periods.partition_point(|[_, end]| *end <= from);
            first..self.periods.partition_point(|[start, _]| *start < to)
        };
        (!indices.is_empty()).then_some(indices)
    }

    /// The index of the visible point that is nearest to `x`.
    pub fn nearest_visible(&self, x: f64, [from, to]: [f64; 2]) -> Option<usize> {
        // After a pan by keyboard, rounding may leave the cursor's point just outside.
        let visible = self.indices_in([from.min(x), to.max(x)])?;
        Some(visible.start + nearest_index(&self.x[visible], x)?)
    }

    pub fn label(&self, index: usize, axis: &ChartAxis) -> String {
        match (self.labels.get(index), self.periods.get(index)) {
            (Some(label), _) => label.clone(),
            (None, Some(period)) => axis.format_range(*period),
            (None, None) => axis.format_value(self.x[index]),
        }
    }

    /// From the start of the first period or value to the end of the last.
    pub fn extent(&self) -> Option<[f64; 2]> {
        Some(self.extend_to_periods([*self.x.first()?, *self.x.last()?]))
    }

    pub fn extend_to_periods(&self, [from, to]: [f64; 2]) -> [f64; 2] {
        let period_at = |x| self.periods.get(nearest_index(&self.x, x)?);
        match (period_at(from), period_at(to)) {
            (Some([start, _]), Some([_, end])) => [*start, *end],
            _ => [from, to],
        }
    }

    /// The range whose events belong to a point. That of a moment reaches to the next one.
    pub fn range_of_events(&self, index: usize) -> [f64; 2] {
        let next = self.x.get(index + 1).copied().unwrap_or(f64::INFINITY);
        self.periods.get(index).copied().unwrap_or([self.x[index], next])
    }
}
