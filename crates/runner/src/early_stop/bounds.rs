//! Computes the confidence bounds of a threshold's metric.

use std::borrow::Cow;

use fwit_analysis::run::view::StatsRow;
use fwit_plan::plan::Threshold;
use fwit_plan::plan::threshold::{LatencyStatistic, ThresholdMetric};
use fwit_quantities::sample::Measure;
use fwit_run_file::health::ThresholdResult;
use fwit_stats::histogram::{histogram_mean, recorded_buckets};
use fwit_stats::sequential::{self, BatchedRatioEstimator, ConfidenceBounds};
use hdrhistogram::Histogram;

use super::ThresholdCheckInput;

impl ThresholdCheckInput<'_> {
    /// Adds the current data to `batches` and returns confidence bounds for the metric; `None` if
    /// there are none yet.
    pub(super) fn update_confidence_bounds(
        &self,
        threshold: &Threshold,
        result: &ThresholdResult,
        batches: &mut BatchedRatioEstimator,
    ) -> Option<ConfidenceBounds> {
        let empty_row = StatsRow::default();
        let row = self.live.view.row(threshold.op.as_deref()).unwrap_or(&empty_row);
        match threshold.metric {
            ThresholdMetric::Latency(measure, statistic) => {
                self.update_latency_bounds(threshold, measure, statistic, batches)
            }
            ThresholdMetric::Errors => {
                let errors = row.errors() as f64;
                let successes = row.successes() as f64;
                batches.record_cumulative_sums(errors, errors + successes);
                sequential::proportion_bounds(batches, self.alpha)
            }
            // The rate is measured from the end of the window's first request on: the time before
            // that depends on how long requests take, not on the rate.
            ThresholdMetric::Rate => {
                let successes = row.successes() as f64;
                let seconds = self.measured.as_secs();
                if self.is_first_with_data || !self.has_finished_request {
                    batches.set_initial_sums(successes, seconds);
                } else {
                    batches.record_cumulative_sums(successes, seconds);
                }
                sequential::rate_bounds(batches, self.alpha)
            }
            ThresholdMetric::Health => result.value.map(|v| ConfidenceBounds { low: v, high: v }),
            ThresholdMetric::LostEvents | ThresholdMetric::LostEventShare => None,
            // The longest outage can only grow.
            ThresholdMetric::Outage => {
                result.value.map(|ms| ConfidenceBounds { low: ms * 1e3, high: f64::INFINITY })
            }
        }
    }

    fn update_latency_bounds(
        &self,
        threshold: &Threshold,
        measure: Measure,
        statistic: LatencyStatistic,
        batches: &mut BatchedRatioEstimator,
    ) -> Option<ConfidenceBounds> {
        let matches_op = |op: &str, _: &str| threshold.op.as_ref().is_none_or(|name| name == op);
        let mut flows = self.live.view.file.flows.iter();
        let histogram = match flows.find(|flow| threshold.op.as_ref() == Some(&flow.name)) {
            Some(flow) => Cow::Owned(flow.durations.to_histogram()),
            None => self.recorder.measurements().success_latency_histogram(measure, &matches_op),
        };
        let n = histogram.len() as f64;
        match statistic {
            // The maximum can only grow.
            LatencyStatistic::Max => (n > 0.0)
                .then(|| ConfidenceBounds { low: histogram.max() as f64, high: f64::INFINITY }),
            LatencyStatistic::Mean => {
                batches.record_cumulative_sums(histogram_mean(&histogram) * n, n);
                sequential::mean_bounds(&histogram, batches, self.alpha)
            }
            LatencyStatistic::Percentile(p) => {
                batches.record_cumulative_sums(count_at_or_above(&histogram, threshold.limit), n);
                sequential::quantile_bounds(&histogram, p, batches, self.alpha)
            }
        }
    }
}

pub(super) fn count_at_or_above(histogram: &Histogram<u64>, limit: f64) -> f64 {
    let buckets = recorded_buckets(histogram).into_iter();
    let counts = buckets.filter(|(lowest, _)| *lowest as f64 >= limit).map(|(_, count)| count);
    counts.sum::<u64>() as f64
}
