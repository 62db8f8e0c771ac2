//! The values of one distribution at ascending percentile ranks.

use std::ops::Range;

use crate::color::{ColorName, Fill};
use crate::decimate;
use crate::figure::{ChartError, check_ascending, check_length};
use crate::number::AxisQuantity;
use crate::scale::PlotFrame;
use crate::scene::{PixelPoint, SceneItem};

/// Ranks that differ by less are equal, apart from rounding errors.
const RANK_TOLERANCE: f64 = 1e-12;

/// One curve: values at ascending percentile ranks.
#[derive(Clone, Debug)]
pub struct PercentileCurve {
    pub label: String,
    pub color: ColorName,
    /// Ascending ranks, from 0 to below 1.
    pub ranks: Vec<f64>,
    /// The value at each rank, in the unit of the axis.
    pub values: Vec<f64>,
    /// Lower and upper bound of the confidence interval at each rank, NaN if there is none.
    pub band: Option<[Vec<f64>; 2]>,
    /// The last rank with enough samples above it. The curve is grey beyond it. See
    /// [`max_reliable_rank`].
    pub max_reliable_rank: f64,
    /// Selects its dash pattern and marker, so that a run has the same ones in all charts. With
    /// `None`, the dashes follow from the colour, and the line has no markers.
    pub style_index: Option<usize>,
}

/// The line of a curve, in two parts that meet at the last reliable rank.
pub(super) struct SplitLine {
    pub reliable: Vec<PixelPoint>,
    pub uncertain: Vec<PixelPoint>,
}

impl PercentileCurve {
    pub(super) fn validate(&self) -> Result<(), ChartError> {
        check_ascending(&self.label, &self.ranks)?;
        check_length(&self.label, self.values.len(), self.ranks.len())?;
        for edge in self.band.iter().flatten() {
            check_length(&format!("{} (band)", self.label), edge.len(), self.ranks.len())?;
        }
        for &value in self.ranks.first().into_iter().chain(self.ranks.last()) {
            if !(0.0..1.0).contains(&value) {
                let subject = format!("{} (rank)", self.label);
                let needed = "from 0 to below 1";
                return Err(ChartError::InvalidValue { subject, needed, value });
            }
        }
        Ok(())
    }

    /// Whether too few samples are above this rank.
    pub(super) fn is_uncertain(&self, rank: f64) -> bool {
        rank > self.max_reliable_rank
    }

    /// The index for a rank: that of the nearest rank at or above it, as in a histogram.
    pub(super) fn index_at_rank(&self, rank: f64) -> Option<usize> {
        let index = self.ranks.partition_point(|own| *own < rank - RANK_TOLERANCE);
        (index < self.ranks.len()).then_some(index)
    }

    pub(super) fn split_at_reliable_rank(&self, frame: &PlotFrame) -> SplitLine {
        let line = |part: Range<usize>| {
            let mut points = Vec::new();
            let ranks = &self.ranks[part.clone()];
            decimate::decimate_line(ranks, &self.values[part], &frame.x, &frame.y, &mut points);
            points
        };
        let count = self.ranks.len();
        let split = self.ranks.partition_point(|p| *p <= self.max_reliable_rank + RANK_TOLERANCE);
        let uncertain =
            if split < count { line(split.saturating_sub(1)..count) } else { Vec::new() };
        SplitLine { reliable: line(0..split), uncertain }
    }

    /// The area between the bounds of the confidence intervals.
    pub(super) fn band_item(&self, frame: &PlotFrame) -> Option<SceneItem> {
        let [low, high] = self.band.as_ref()?;
        let mut points = Vec::new();
        let mut lower_edge = Vec::new();
        decimate::decimate_line(&self.ranks, high, &frame.x, &frame.y, &mut points);
        decimate::decimate_line(&self.ranks, low, &frame.x, &frame.y, &mut lower_edge);
        points.extend(lower_edge.iter().rev());
        points.retain(|point| point.is_drawable());
        Some(SceneItem::Area { points, fill: Fill::translucent(self.color, 0.16) })
    }

    /// The value at a rank, and its confidence interval if it has one.
    pub(super) fn format_at_rank(&self, rank: f64, quantity: AxisQuantity) -> String {
        let Some(i) = self.index_at_rank(rank) else { return "–".to_owned() };
        // Tables mark uncertain values with the same symbol.
        let mark = if self.is_uncertain(self.ranks[i]) { "≈" } else { "" };
        let interval = self.band.as_ref().map(|[low, high]| [low[i], high[i]]);
        format!("{mark}{}", quantity.format_with_interval(self.values[i], interval))
    }
}

/// The highest rank with at least `min_samples_above` of the `n` samples above it.
pub fn max_reliable_rank(sample_count: u64, min_samples_above: u64) -> f64 {
    if sample_count == 0 {
        0.0
    } else {
        (1.0 - min_samples_above as f64 / sample_count as f64).max(0.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reliable_rank_leaves_ten_samples_above() {
        assert_eq!(max_reliable_rank(1000, 10), 0.99);
        assert_eq!((max_reliable_rank(0, 10), max_reliable_rank(5, 10)), (0.0, 0.0));
    }
}
