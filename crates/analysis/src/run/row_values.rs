//! Computes a [`Statistic`] of a row, for thresholds, rules, tables, comparisons and exports.

use fwit_quantities::statistic::Statistic;

use super::view::{Measure, Percentile, PercentileVisibility, StatsRow, percentile_visibility};

impl StatsRow {
    /// In the unit of the statistic. `None` if a row has no such figure, or too few samples for it.
    pub fn value(&self, statistic: Statistic, measure: Measure) -> Option<f64> {
        let summary = self.latency(measure);
        let has_requests = self.issued > 0;
        match statistic {
            Statistic::Successes => Some(self.successes() as f64),
            Statistic::Throughput => has_requests.then_some(self.rate_per_s),
            Statistic::Mean => (summary.count > 0 && summary.has_mean())
                .then(|| summary.mean_including_censored_us()),
            Statistic::Percentile(quantile) => {
                let percentile = Percentile::from_quantile(quantile)?;
                summary.percentile_us_if_enough_samples(percentile).map(|us| us as f64)
            }
            Statistic::Max => (summary.count_including_censored() > 0 && summary.has_max())
                .then_some(summary.max_us as f64),
            Statistic::ERRORS => {
                self.error_count().unless_unknown(self.error_share()).filter(|_| has_requests)
            }
            Statistic::Redirected => {
                has_requests.then(|| self.redirected as f64 / self.issued as f64)
            }
            _ => None,
        }
    }

    pub(crate) fn has_enough_samples(&self, statistic: Statistic, measure: Measure) -> bool {
        let summary = self.latency(measure);
        let is_full =
            |quantile, count| percentile_visibility(quantile, count) == PercentileVisibility::Full;
        match statistic {
            Statistic::Mean => is_full(0.5, summary.count),
            Statistic::Percentile(quantile) => {
                is_full(quantile, summary.count_including_censored())
            }
            _ => self.value(statistic, measure).is_some(),
        }
    }

    /// Whether the value is only a lower bound, because the slower requests did not succeed.
    pub fn is_lower_bound(&self, statistic: Statistic, measure: Measure) -> bool {
        let summary = self.latency(measure);
        match Percentile::from_statistic(statistic) {
            Some(percentile) => summary.is_percentile_lower_bound(percentile),
            None => statistic == Statistic::Max && summary.is_max_lower_bound(),
        }
    }
}
