//! The script's options: the load as a scenario, and thresholds for the script's own metrics.

use std::collections::BTreeMap;

use fwit_analysis::judgement::failures::MOSTLY_FAILED_SHARE;
use fwit_plan::plan::threshold::{ComparisonOperator, LatencyStatistic, ThresholdMetric};
use fwit_plan::plan::{LoadConfig, LoadModel, Plan, StageRamp, Threshold};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use serde_json::{Value, json};

/// Applies to open loads. Each virtual user needs its own JavaScript engine.
const MAX_VIRTUAL_USERS: f64 = 10_000.0;
/// Shortest measured time before a threshold may end the run, s.
const ABORT_GRACE_S: f64 = 10.0;

/// k6's options for a plan.
pub(super) fn build_k6_options(plan: &Plan) -> Value {
    let converted = plan.thresholds.iter().flat_map(|threshold| {
        let own = convert_threshold(threshold, &plan.load).ok();
        let evidence = own.is_some().then(|| evidence_thresholds(threshold, &plan.load));
        own.into_iter().chain(evidence.into_iter().flatten())
    });
    let mut thresholds = BTreeMap::<String, Vec<Value>>::new();
    for (metric, entry) in converted.chain(default_checks(plan)) {
        let list = thresholds.entry(metric).or_default();
        if !list.contains(&entry) {
            list.push(entry);
        }
    }
    json!({
        "scenarios": { "load": build_scenario(&plan.load) },
        "thresholds": thresholds,
        "summaryTrendStats":
            ["count", "avg", "min", "p(50)", "p(90)", "p(95)", "p(99)", "p(99.9)", "max"],
        "systemTags": ["method", "status", "error_code", "proto"],
    })
}

pub(super) fn operations_with_error_threshold(plan: &Plan) -> Vec<&str> {
    error_thresholds(plan).filter_map(|threshold| threshold.op.as_deref()).collect()
}

fn error_thresholds(plan: &Plan) -> impl Iterator<Item = &Threshold> {
    plan.thresholds.iter().filter(|threshold| threshold.metric == ThresholdMetric::Errors)
}

fn operation_tag(threshold: &Threshold) -> String {
    threshold.op.as_ref().map(|op| format!(",op:{op}")).unwrap_or_default()
}

/// k6 passes a threshold on a metric without values.
fn has_successes(tags: &str) -> (String, Value) {
    (format!("fwit_requests{{phase:measured,answered:true{tags}}}"), json!("count>0"))
}

/// The checks that fwit makes without a threshold, as metrics with their conditions.
fn default_checks(plan: &Plan) -> Vec<(String, Value)> {
    let not_mostly = json!(format!("rate<={MOSTLY_FAILED_SHARE}"));
    let mut checks =
        vec![has_successes(""), ("fwit_common_page{phase:measured}".into(), not_mostly.clone())];
    if error_thresholds(plan).all(|threshold| threshold.op.is_some()) {
        checks.push(("fwit_errors{phase:measured,own_threshold:false}".into(), not_mostly));
    }
    let exempt = operations_with_error_threshold(plan);
    for operation in plan.operations_in_mix().filter(|op| !exempt.contains(&op.name.as_str())) {
        checks.push((
            format!("fwit_errors{{phase:measured,op:{}}}", operation.name),
            json!("rate<1"),
        ));
    }
    checks
}

/// What must also hold for a latency threshold to be proven.
fn evidence_thresholds(threshold: &Threshold, load: &LoadConfig) -> Vec<(String, Value)> {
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
    let few_timeouts =
        (format!("fwit_timeouts{{phase:measured{op}}}"), json!(format!("rate<={max_share}")));
    vec![has_successes(&op), few_timeouts]
}

/// The graceful stop waits for requests in flight: up to the timeout, plus 5 s for those that
/// search for the leader.
fn build_scenario(load: &LoadConfig) -> Value {
    let graceful_stop = format_k6_duration(load.timeout.as_secs() + 5.0);
    let staged = !load.stages.is_empty();
    match load.model {
        LoadModel::Closed { .. } if staged => json!({
            "executor": "ramping-vus",
            "startVUs": 0,
            "stages": build_stages(load, 1.0),
            "gracefulRampDown": graceful_stop,
            "gracefulStop": graceful_stop,
        }),
        LoadModel::Closed { .. } => json!({
            "executor": "constant-vus",
            "vus": load.clients,
            "duration": format_k6_duration(load.total_duration().as_secs()),
            "gracefulStop": graceful_stop,
        }),
        LoadModel::Open { rate_per_s, .. } => {
            let (users, max_users) = preallocated_and_max_vus(load);
            // k6 accepts only integer rates.
            let unit = if has_integer_rates(load) { 1.0 } else { 1_000.0 };
            let mut scenario = json!({
                "executor": if staged { "ramping-arrival-rate" } else { "constant-arrival-rate" },
                "timeUnit": format_k6_duration(unit),
                "preAllocatedVUs": users,
                "maxVUs": max_users,
                "gracefulStop": graceful_stop,
            });
            if staged {
                scenario["startRate"] = json!(0);
                scenario["stages"] = build_stages(load, unit);
            } else {
                scenario["rate"] = json!((rate_per_s * unit).round() as u64);
                scenario["duration"] = json!(format_k6_duration(load.total_duration().as_secs()));
            }
            scenario
        }
    }
}

/// The virtual users of an open load: preallocated, and at most. A request occupies one until its
/// response arrives, so at most rate × timeout can be busy. No more than the plan's clients plus
/// its queue are needed.
pub(super) fn preallocated_and_max_vus(load: &LoadConfig) -> (u32, u32) {
    let busy = (peak_rate(load) * load.timeout.as_secs()).ceil();
    let needed = f64::from(load.clients) + f64::from(load.queue_max);
    let max_users = busy.min(needed).clamp(1.0, MAX_VIRTUAL_USERS) as u32;
    (load.clients.clamp(1, max_users), max_users)
}

fn peak_rate(load: &LoadConfig) -> f64 {
    match load.model {
        LoadModel::Open { rate_per_s, .. } if load.stages.is_empty() => rate_per_s,
        _ => load.stages.iter().map(|stage| stage.target).fold(0.0, f64::max),
    }
}

fn has_integer_rates(load: &LoadConfig) -> bool {
    match load.model {
        LoadModel::Open { rate_per_s, .. } if load.stages.is_empty() => rate_per_s.fract() == 0.0,
        _ => load.stages.iter().all(|stage| stage.target.fract() == 0.0),
    }
}

/// k6 has no steps. A step becomes a stage without duration, followed by a constant one.
fn build_stages(load: &LoadConfig, time_unit_s: f64) -> Value {
    let stage = |length: Micros, target: f64| {
        let duration = format_k6_duration(length.as_secs());
        let target = (target * time_unit_s).round() as u64;
        json!({ "duration": duration, "target": target })
    };
    let all = load.stages.iter().flat_map(|s| {
        let jump = (s.ramp == StageRamp::Step).then(|| stage(Micros::ZERO, s.target));
        jump.into_iter().chain([stage(s.duration, s.target)])
    });
    all.collect()
}

fn format_k6_duration(s: f64) -> String {
    if s.fract() == 0.0 { format!("{s}s") } else { format!("{}ms", (s * 1e3).round()) }
}

/// Converts a threshold for k6: the metric with its tags, and the condition.
///
/// # Errors
/// k6 has no equivalent. The error is the reason, worded to follow “is left out: ”.
pub(super) fn convert_threshold(
    threshold: &Threshold,
    load: &LoadConfig,
) -> Result<(String, Value), &'static str> {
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
    let entry = if threshold.abort {
        // A count is too low until the end, so it is only checked then.
        let all = threshold.metric == ThresholdMetric::Rate;
        let after = if all { load.duration.as_secs() } else { ABORT_GRACE_S };
        let after = format_k6_duration(load.warmup.as_secs() + after.min(load.duration.as_secs()));
        json!({ "threshold": text, "abortOnFail": true, "delayAbortEval": after })
    } else {
        json!(text)
    };
    Ok((format!("{metric}{{phase:measured{extra_tags}{op}}}"), entry))
}
