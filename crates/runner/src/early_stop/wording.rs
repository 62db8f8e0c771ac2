//! Tells the user why the violation of a threshold was certain.

use fwit_analysis::run::columns::percentile_name;
use fwit_plan::plan::Threshold;
use fwit_plan::plan::threshold::{ComparisonOperator, LatencyStatistic, ThresholdMetric};
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_stats::sequential::ConfidenceBounds;

/// The bound that ended the run, as text: “p95 at least 51.2 ms, with the limit 50.0 ms”.
pub(super) fn describe_violated_bound(
    threshold: &Threshold,
    ConfidenceBounds { low, high }: ConfidenceBounds,
) -> Option<String> {
    let below = match threshold.operator {
        ComparisonOperator::Less | ComparisonOperator::AtMost => false,
        ComparisonOperator::More | ComparisonOperator::AtLeast => true,
        ComparisonOperator::Equal => high < threshold.limit,
    };
    let (bound, side) = if below { (high, "at most") } else { (low, "at least") };
    let format_value = |value: f64| match threshold.metric {
        ThresholdMetric::Latency(..) => Micros(value.round() as u64).to_string(),
        ThresholdMetric::Errors => format!("{}%", format_three_significant_digits(100.0 * value)),
        _ => format!("{}/s", format_three_significant_digits(value)),
    };
    let name = match threshold.metric {
        ThresholdMetric::Latency(_, LatencyStatistic::Percentile(p)) => percentile_name(p),
        ThresholdMetric::Latency(_, LatencyStatistic::Mean) => "mean".into(),
        ThresholdMetric::Latency(_, LatencyStatistic::Max) => "max".into(),
        ThresholdMetric::Errors => "errors".into(),
        ThresholdMetric::Rate => "rate".into(),
        // These have no bound, and the threshold's own text is enough.
        ThresholdMetric::Health
        | ThresholdMetric::Outage
        | ThresholdMetric::LostEvents
        | ThresholdMetric::LostEventShare => {
            return None;
        }
    };
    Some(format!(
        "{name} {side} {}, with the limit {}",
        format_value(bound),
        format_value(threshold.limit)
    ))
}
