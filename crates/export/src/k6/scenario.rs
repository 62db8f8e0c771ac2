//! Converts a plan's load to a scenario of k6.

use fwit_plan::plan::{LoadConfig, LoadModel, StageRamp};
use fwit_quantities::units::Micros;
use serde_json::{Value, json};

/// Applies to open loads. Each virtual user needs its own JavaScript engine.
const MAX_VIRTUAL_USERS: f64 = 10_000.0;
/// How much longer than the timeout a request may take if it searches for the leader, s.
const LEADER_SEARCH_S: f64 = 5.0;

/// The graceful stop waits for requests in flight.
pub(super) fn build_scenario(load: &LoadConfig) -> Value {
    let graceful_stop = format_k6_duration(load.timeout.as_secs() + LEADER_SEARCH_S);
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
            let max_users = max_virtual_users(load);
            let users = load.clients.clamp(1, max_users);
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

/// For an open load. A request occupies a virtual user until its response arrives, so at most
/// rate × timeout can be busy. No more than the plan's clients plus its queue are needed.
pub(super) fn max_virtual_users(load: &LoadConfig) -> u32 {
    let busy = (peak_rate(load) * load.timeout.as_secs()).ceil();
    let needed = f64::from(load.clients) + f64::from(load.queue_max);
    busy.min(needed).clamp(1.0, MAX_VIRTUAL_USERS) as u32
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

pub(super) fn format_k6_duration(s: f64) -> String {
    if s.fract() == 0.0 { format!("{s}s") } else { format!("{}ms", (s * 1e3).round()) }
}
