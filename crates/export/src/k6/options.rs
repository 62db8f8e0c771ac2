//! The script's options: the load as a scenario, and thresholds for the script's own metrics.

use fwit_model::plan::threshold::{Metric, Sign, Stat};
use fwit_model::plan::{Load, Model, Plan, Ramp, Threshold};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use serde_json::{Map, Value, json};

/// Most virtual users of an open load: each needs its own JavaScript engine.
const USERS_MAX: f64 = 10_000.0;
/// Shortest measured time before a threshold may end the run, s.
const GRACE_S: f64 = 10.0;

/// k6's options for a plan.
pub(super) fn options(plan: &Plan) -> Value {
    let mut thresholds = Map::new();
    for threshold in &plan.thresholds {
        let Ok((metric, entry)) = threshold_entry(threshold, &plan.load) else { continue };
        let list = thresholds.entry(metric).or_insert_with(|| Value::Array(Vec::new()));
        if let Value::Array(list) = list {
            list.push(entry);
        }
    }
    json!({
        "scenarios": { "load": scenario(&plan.load) },
        "thresholds": thresholds,
        "summaryTrendStats":
            ["count", "avg", "min", "p(50)", "p(90)", "p(95)", "p(99)", "p(99.9)", "max"],
        "systemTags": ["method", "status", "error_code", "proto"],
    })
}

/// At the end, k6 waits for requests in flight: up to the timeout, and 5 s for those that search
/// for the leader.
fn scenario(load: &Load) -> Value {
    let end = seconds(load.timeout.as_secs() + 5.0);
    let staged = !load.stages.is_empty();
    match load.model {
        Model::Closed { .. } if staged => json!({
            "executor": "ramping-vus",
            "startVUs": 0,
            "stages": stages(load, 1.0),
            "gracefulRampDown": end,
            "gracefulStop": end,
        }),
        Model::Closed { .. } => json!({
            "executor": "constant-vus",
            "vus": load.clients,
            "duration": seconds(load.total().as_secs()),
            "gracefulStop": end,
        }),
        Model::Open { rate_per_s, .. } => {
            let (users, most) = users(load);
            // k6 accepts only integer rates.
            let unit = if whole_rates(load) { 1.0 } else { 1_000.0 };
            let mut scenario = json!({
                "executor": if staged { "ramping-arrival-rate" } else { "constant-arrival-rate" },
                "timeUnit": seconds(unit),
                "preAllocatedVUs": users,
                "maxVUs": most,
                "gracefulStop": end,
            });
            if staged {
                scenario["startRate"] = json!(0);
                scenario["stages"] = stages(load, unit);
            } else {
                scenario["rate"] = json!((rate_per_s * unit).round() as u64);
                scenario["duration"] = json!(seconds(load.total().as_secs()));
            }
            scenario
        }
    }
}

/// Virtual users of an open load: at the start, and at most. A due request uses one until it is
/// answered. So no more than the rate times the timeout can be busy, and no more than the plan's
/// clients and its queue together are needed.
pub(super) fn users(load: &Load) -> (u32, u32) {
    let busy = (peak(load) * load.timeout.as_secs()).ceil();
    let wanted = f64::from(load.clients) + f64::from(load.queue_max);
    let most = busy.min(wanted).clamp(1.0, USERS_MAX) as u32;
    (load.clients.clamp(1, most), most)
}

fn peak(load: &Load) -> f64 {
    match load.model {
        Model::Open { rate_per_s, .. } if load.stages.is_empty() => rate_per_s,
        _ => load.stages.iter().map(|stage| stage.target).fold(0.0, f64::max),
    }
}

fn whole_rates(load: &Load) -> bool {
    match load.model {
        Model::Open { rate_per_s, .. } if load.stages.is_empty() => rate_per_s.fract() == 0.0,
        _ => load.stages.iter().all(|stage| stage.target.fract() == 0.0),
    }
}

/// k6 has no steps. A step becomes a stage without duration, followed by a constant one.
fn stages(load: &Load, unit: f64) -> Value {
    let stage = |length: Micros, target: f64| {
        let (duration, target) = (seconds(length.as_secs()), (target * unit).round() as u64);
        json!({ "duration": duration, "target": target })
    };
    let all = load.stages.iter().flat_map(|s| {
        let jump = (s.ramp == Ramp::Step).then(|| stage(Micros::ZERO, s.target));
        jump.into_iter().chain([stage(s.duration, s.target)])
    });
    all.collect()
}

/// A duration in k6's notation.
fn seconds(s: f64) -> String {
    if s.fract() == 0.0 { format!("{s}s") } else { format!("{}ms", (s * 1e3).round()) }
}

/// Converts a threshold for k6: the metric with its tags, and the condition.
///
/// # Errors
/// k6 has no equivalent. The error is the reason, worded to follow “is left out: ”.
pub(super) fn threshold_entry(
    threshold: &Threshold,
    load: &Load,
) -> Result<(String, Value), &'static str> {
    let sign = match threshold.sign {
        Sign::Less => "<",
        Sign::AtMost => "<=",
        Sign::More => ">",
        Sign::AtLeast => ">=",
        Sign::Equal => "==",
    };
    let limit = threshold.limit;
    let (metric, more, what, limit) = match threshold.metric {
        Metric::Latency(Measure::Wait, _) => {
            return Err("requests of k6 wait in no queue");
        }
        Metric::LostEvents | Metric::LostEventShare => return Err("the script has no subscribers"),
        Metric::Health => return Err("k6 does not judge itself"),
        Metric::Latency(measure, stat) => {
            let what = match stat {
                Stat::Percentile(p) => format!("p({})", (p * 1e5).round() / 1e3),
                Stat::Mean => "avg".into(),
                Stat::Max => "max".into(),
            };
            (format!("fwit_{}", measure.name()), "", what, limit / 1e3)
        }
        Metric::Errors => ("fwit_errors".into(), "", "rate".into(), limit),
        // k6's own rate includes the warm-up.
        Metric::Rate => {
            let answers = limit * load.duration.as_secs();
            ("fwit_requests".into(), ",answered:true", "count".into(), answers)
        }
    };
    let op = threshold.op.as_ref().map(|op| format!(",op:{op}")).unwrap_or_default();
    let text = format!("{what}{sign}{limit}");
    let entry = if threshold.abort {
        // A count is too low until the end, so it is only checked then.
        let all = threshold.metric == Metric::Rate;
        let after = if all { load.duration.as_secs() } else { GRACE_S };
        let after = seconds(load.warmup.as_secs() + after.min(load.duration.as_secs()));
        json!({ "threshold": text, "abortOnFail": true, "delayAbortEval": after })
    } else {
        json!(text)
    };
    Ok((format!("{metric}{{phase:measured{more}{op}}}"), entry))
}
