//! Converts one threshold of a plan to a threshold on the script's own metrics.

use fwit_plan::plan::threshold::{ComparisonOperator, LatencyStatistic, ThresholdMetric};
use fwit_plan::plan::{LoadConfig, Threshold};
use fwit_quantities::sample::Measure;
use serde_json::{Value, json};

use super::scenario::format_k6_duration;

/// Shortest measured time before a threshold may end the run, s.
const ABORT_GRACE_S: f64 = 10.0;

pub(super) struct K6Threshold {
    /// With its tags: `fwit_errors{phase:measured}`.
    pub metric: String,
    /// A text such as `rate<0.01`, or an object if it may end the run.
    pub condition: Value,
}

pub(super) fn operation_tag(threshold: &Threshold) -> String {
    threshold.op.as_ref().map(|op| format!(",op:{op}")).unwrap_or_default()
}

/// Converts a threshold for k6.
///
/// # Errors
/// k6 has no equivalent. The error is the reason, worded to follow “is left out: ”.
pub(super) fn convert_threshold(
    threshold: &Threshold,
    load: &LoadConfig,
) -> Result<K6Threshold, &'static str> {
    let operator = match threshold.operator {
        ComparisonOperator::Less => "<",
        ComparisonOperator::AtMost => "<=",
        ComparisonOperator::More => ">",
        ComparisonOperator::AtLeast => ">=",
        ComparisonOperator::Equal => "==",
    };
    let limit = threshold.limit;
    let (metric, extra_tags, aggregate, limit) = match threshold.metric {
        ThresholdMetric::Latency(Measure::Wait, _) => {
            return Err("requests of k6 wait in no queue");
        }
        ThresholdMetric::LostEvents | ThresholdMetric::LostEventShare => {
            return Err("the script has no subscribers");
        }
        ThresholdMetric::Health => return Err("k6 does not check its own health"),
        ThresholdMetric::Outage => return Err("k6 does not measure outages"),
        ThresholdMetric::Latency(measure, stat) => {
            let aggregate = match stat {
                LatencyStatistic::Percentile(p) => format!("p({})", (p * 1e5).round() / 1e3),
                LatencyStatistic::Mean => "avg".into(),
                LatencyStatistic::Max => "max".into(),
            };
            (format!("fwit_{}_with_timeouts", measure.name()), "", aggregate, limit / 1e3)
        }
        ThresholdMetric::Errors => ("fwit_errors".into(), "", "rate".into(), limit),
        // k6's own rate includes the warm-up.
        ThresholdMetric::Rate => {
            let successes = limit * load.duration.as_secs();
            ("fwit_requests".into(), ",answered:true", "count".into(), successes)
        }
    };
    let op = operation_tag(threshold);
    let text = format!("{aggregate}{operator}{limit}");
    let condition = if threshold.abort {
        // A count is too low until the end, so it is only checked then.
        let is_count = threshold.metric == ThresholdMetric::Rate;
        let after = if is_count { load.duration.as_secs() } else { ABORT_GRACE_S };
        let after = format_k6_duration(load.warmup.as_secs() + after.min(load.duration.as_secs()));
        json!({ "threshold": text, "abortOnFail": true, "delayAbortEval": after })
    } else {
        json!(text)
    };
    Ok(K6Threshold { metric: format!("{metric}{{phase:measured{extra_tags}{op}}}"), condition })
}
