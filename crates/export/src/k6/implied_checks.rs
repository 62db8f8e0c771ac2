//! The thresholds that make k6 as strict as fwit, although the plan does not state them.

use fwit_analysis::judgement::failures::MOSTLY_FAILED_SHARE;
use fwit_plan::plan::threshold::{LatencyStatistic, ThresholdMetric};
use fwit_plan::plan::{LoadConfig, Plan, Threshold};
use serde_json::json;

use super::thresholds::{K6Threshold, operation_tag};

pub(super) fn operations_with_error_threshold(plan: &Plan) -> Vec<&str> {
    error_thresholds(plan).filter_map(|threshold| threshold.op.as_deref()).collect()
}

fn error_thresholds(plan: &Plan) -> impl Iterator<Item = &Threshold> {
    plan.thresholds.iter().filter(|threshold| threshold.metric == ThresholdMetric::Errors)
}

/// k6 passes a threshold on a metric without values.
fn has_successes(tags: &str) -> K6Threshold {
    K6Threshold {
        metric: format!("fwit_requests{{phase:measured,answered:true{tags}}}"),
        condition: json!("count>0"),
    }
}

/// The checks that fwit makes without a threshold.
pub(super) fn default_checks(plan: &Plan) -> Vec<K6Threshold> {
    let not_mostly = |metric: &str| K6Threshold {
        metric: metric.into(),
        condition: json!(format!("rate<={MOSTLY_FAILED_SHARE}")),
    };
    let mut checks = vec![has_successes(""), not_mostly("fwit_common_page{phase:measured}")];
    if error_thresholds(plan).all(|threshold| threshold.op.is_some()) {
        checks.push(not_mostly("fwit_errors{phase:measured,own_threshold:false}"));
    }
    let exempt = operations_with_error_threshold(plan);
    for operation in plan.operations_in_mix().filter(|op| !exempt.contains(&op.name.as_str())) {
        checks.push(K6Threshold {
            metric: format!("fwit_errors{{phase:measured,op:{}}}", operation.name),
            condition: json!("rate<1"),
        });
    }
    checks
}

/// What must also hold for a latency threshold to be proven.
pub(super) fn evidence_thresholds(threshold: &Threshold, load: &LoadConfig) -> Vec<K6Threshold> {
    let ThresholdMetric::Latency(_, statistic) = threshold.metric else { return Vec::new() };
    let op = operation_tag(threshold);
    // The latency of a timeout is only a lower bound, which can't prove that a limit is met.
    let max_share = match statistic {
        LatencyStatistic::Percentile(_) if threshold.limit < load.timeout.0 as f64 => {
            return vec![has_successes(&op)];
        }
        LatencyStatistic::Percentile(quantile) => ((1.0 - quantile) * 1e5).round() / 1e5,
        LatencyStatistic::Mean | LatencyStatistic::Max => 0.0,
    };
    let few_timeouts = K6Threshold {
        metric: format!("fwit_timeouts{{phase:measured{op}}}"),
        condition: json!(format!("rate<={max_share}")),
    };
    vec![has_successes(&op), few_timeouts]
}
