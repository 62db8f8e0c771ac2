//! Collects what all enlarged charts have in common.

use super::TimeCharts;
use super::line::Points;
use crate::charts::explorer::{ExploredQuantity, ExploredSide, TimeExplorer};

impl TimeCharts<'_> {
    /// One value for each start of a bucket, NaN where there is no point.
    pub(super) fn values_by_period(&self, points: &Points) -> Vec<f64> {
        let value = |start_s| points.get(&start_s).map_or(f64::NAN, |point| point.value);
        self.bucket_starts_s().into_iter().map(value).collect()
    }

    /// `None` if no run has a bucket on the time axis.
    pub(super) fn explorer(
        &self,
        title: &'static str,
        quantity: ExploredQuantity,
        sides: Vec<ExploredSide>,
    ) -> Option<TimeExplorer> {
        let periods = Some(self.periods()).filter(|periods| !periods.is_empty())?;
        Some(TimeExplorer {
            title,
            quantity,
            sides,
            periods,
            x_axis: self.x_axis.clone(),
            x_domain: [self.from_s, self.end_s()].map(f64::from),
            annotations: self.annotations(),
            is_pair: self.is_pair(),
            is_comparable: false,
            delay_us: 0.0,
            rounding_error: 0.0,
        })
    }
}
