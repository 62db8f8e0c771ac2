//! Reads the value of a threshold's metric from the measurements.

use fwit_plan::plan::Threshold;
use fwit_plan::plan::threshold::{LatencyStatistic, ThresholdMetric};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::health::HealthVerdict;
use fwit_run_file::text_format::format_integer;

use super::ThresholdInput;
use crate::run::view::{
    Measure, Percentile, PercentileVisibility, StatsRow, percentile_visibility,
};

/// Minimum measured time to evaluate a rate, s.
const MIN_S_FOR_RATE: f64 = 2.0;
/// Minimum number of requests to evaluate an error fraction during a run.
const MIN_REQUESTS_FOR_ERROR_SHARE: u64 = 20;

/// A metric's value, in the unit of [`Threshold::limit`].
#[derive(Clone, Copy, Debug)]
pub(super) enum Reading {
    Exact(f64),
    AtLeast(f64),
    AtMost(f64),
}

impl Reading {
    pub(super) fn value(self) -> f64 {
        match self {
            Reading::Exact(value) | Reading::AtLeast(value) | Reading::AtMost(value) => value,
        }
    }

    pub(super) fn describe(self, metric: ThresholdMetric, health: HealthVerdict) -> String {
        let value = self.value();
        let text = match metric {
            ThresholdMetric::Latency(..) | ThresholdMetric::Outage => {
                Micros(value.round() as u64).to_string()
            }
            ThresholdMetric::LostEvents => format_integer(value as u64),
            ThresholdMetric::Errors | ThresholdMetric::LostEventShare => {
                format!("{}%", format_three_significant_digits(100.0 * value))
            }
            ThresholdMetric::Rate => format!("{}/s", format_three_significant_digits(value)),
            ThresholdMetric::Health => health.name().to_string(),
        };
        match self {
            Reading::Exact(_) => text,
            Reading::AtLeast(_) => format!("at least {text}"),
            Reading::AtMost(_) => format!("at most {text}"),
        }
    }
}

/// `None` if there is too little data.
pub(super) fn read_metric(
    threshold: &Threshold,
    row: &StatsRow,
    input: &ThresholdInput,
) -> Option<Reading> {
    let min_requests = if input.is_final { 1 } else { MIN_REQUESTS_FOR_ERROR_SHARE };
    let lost = input.events.total_lost() as f64;
    let expected_events = input.events.total_delivered() as f64 + lost;
    let value = match threshold.metric {
        ThresholdMetric::Latency(measure, stat) => latency_stat_us(row, measure, stat),
        ThresholdMetric::Errors => {
            (row.successes() + row.errors() >= min_requests).then(|| row.error_share())
        }
        ThresholdMetric::Rate => (input.measured_s >= MIN_S_FOR_RATE).then_some(row.rate_per_s),
        ThresholdMetric::Health => {
            (input.health != HealthVerdict::NotJudged).then(|| f64::from(input.health as u8))
        }
        ThresholdMetric::LostEvents => (expected_events > 0.0).then_some(lost),
        ThresholdMetric::LostEventShare => (expected_events > 0.0).then(|| lost / expected_events),
        ThresholdMetric::Outage => input.longest_outage.map(|outage| outage.0 as f64),
    };
    match value {
        Some(value) => Some(Reading::Exact(value)),
        None if input.is_final => deciding_bound_us(row, threshold),
        None => None,
    }
}

/// The value in µs; `None` if tables would not show it either.
pub(super) fn latency_stat_us(
    row: &StatsRow,
    measure: Measure,
    stat: LatencyStatistic,
) -> Option<f64> {
    let summary = row.latency(measure);
    let timeouts = row.outcome_count(RequestOutcome::Timeout) as f64;
    match stat {
        _ if summary.count_including_censored() == 0 => None,
        LatencyStatistic::Mean if summary.count == 0 => None,
        // The longest cluster latency is then the timeout.
        LatencyStatistic::Mean if summary.censored.is_some() && measure != Measure::Wait => Some(
            summary.mean_us
                + (row.cluster.max_us as f64 - summary.mean_us).max(0.0) * timeouts
                    / (timeouts + summary.count as f64),
        ),
        LatencyStatistic::Mean => Some(summary.mean_us),
        LatencyStatistic::Max => Some(summary.max_us as f64),
        LatencyStatistic::Percentile(p) => {
            let percentile = Percentile::from_quantile(p)?;
            (percentile_visibility(p, summary.count_including_censored())
                != PercentileVisibility::Hidden)
                .then(|| summary.at_us[percentile] as f64)
        }
    }
}

/// A percentile with too few samples lies between a lower one and the maximum. If the limit does
/// not, this is the bound nearer to it.
fn deciding_bound_us(row: &StatsRow, threshold: &Threshold) -> Option<Reading> {
    let ThresholdMetric::Latency(measure, LatencyStatistic::Percentile(_)) = threshold.metric
    else {
        return None;
    };
    let summary = Some(row.latency(measure)).filter(|summary| summary.count > 0)?;
    let shown = Percentile::ALL
        .into_iter()
        .filter_map(|lower| summary.percentile_us_if_enough_samples(lower));
    let low = shown.max().unwrap_or(summary.at_us[Percentile::P50]) as f64;
    let high = summary.max_us as f64;
    if low > threshold.limit {
        return Some(Reading::AtLeast(low));
    }
    let has_timeouts = row.outcome_count(RequestOutcome::Timeout) > 0;
    (high < threshold.limit && !has_timeouts).then_some(Reading::AtMost(high))
}
