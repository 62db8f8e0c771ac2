//! Divides the time axis into the periods of an enlarged chart.

use super::line::Points;
use super::{ChartedRun, TimeCharts};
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
        let starts = self.bucket_starts_s();
        let ends = self.runs.iter().filter_map(|run| {
            let last = run.selected.buckets.list.last()?;
            (last.from_s + last.length_s).checked_sub(run.origin_s)
        });
        let last_end = ends.max().filter(|_| !starts.is_empty())?;
        let period = |(index, start): (usize, &u32)| {
            [*start, starts.get(index + 1).copied().unwrap_or(last_end)].map(f64::from)
        };
        Some(TimeExplorer {
            title,
            quantity,
            sides,
            periods: starts.iter().enumerate().map(period).collect(),
            x_axis: self.x_axis.clone(),
            x_domain: [self.from_s, self.end_s()].map(f64::from),
            annotations: self.annotations(),
            is_pair: self.is_pair(),
            is_comparable: false,
            delay_us: 0.0,
            is_approximate: self.runs.iter().any(has_coarse_histograms),
        })
    }
}

/// A link merges neighbouring buckets of its histograms to stay short.
fn has_coarse_histograms(run: &ChartedRun) -> bool {
    run.whole.file.series.resolution().bucket_step > 1
}
