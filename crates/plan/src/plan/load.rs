//! Validates the section `load` of a plan file.

use fwit_quantities::units::Micros;

use super::fields::{CLOSED_MODEL, OPEN_MODEL, numeric_field_default};
use super::file::LoadSection;
use super::problem::ProblemCollector;
use super::{ArrivalDistribution, DEFAULT_QUEUE_CAPACITY, LoadConfig, LoadModel, stages};

pub(super) fn validate_load(file: &LoadSection, problems: &mut ProblemCollector) -> LoadConfig {
    problems.check_field_range("load.entities", f64::from(file.clients));
    problems.check_field_range("load.warmup_s", file.warmup_s);
    problems.check_field_range("load.duration_s", file.duration_s);
    problems.check_field_range("load.timeout_ms", file.timeout_ms);
    problems.check_field_range("load.queue_max", f64::from(file.queue_max.unwrap_or(1)));
    problems.check_field_range("load.requests", f64::from(file.requests));
    if file.requests > 0 && file.warmup_s > 0.0 {
        problems.add(
            "load.warmup_s",
            "must be 0 with a number of requests, because all of them are measured",
        );
    }

    let model = match file.model.as_str() {
        OPEN_MODEL => validate_open_model(file, problems),
        CLOSED_MODEL => validate_closed_model(file, problems),
        other => {
            problems.add("load.model", format!("“{other}” is not known; choose closed or open"));
            validate_closed_model(file, problems)
        }
    };
    let mut load = LoadConfig {
        model,
        clients: file.clients,
        warmup: Micros::from_secs(file.warmup_s),
        duration: Micros::from_secs(file.duration_s),
        requests: Some(file.requests).filter(|count| *count > 0),
        timeout: Micros::from_millis(file.timeout_ms),
        queue_max: file.queue_max.unwrap_or(DEFAULT_QUEUE_CAPACITY),
        failover: file.failover.unwrap_or(true),
        stages: stages::validate_stages(file, problems),
    };
    if !load.stages.is_empty() {
        apply_stages(&mut load);
    }
    load
}

fn validate_open_model(file: &LoadSection, problems: &mut ProblemCollector) -> LoadModel {
    let think_times =
        [("load.think_ms", file.think_ms), ("load.think_jitter_ms", file.think_jitter_ms)];
    for (field, value) in think_times {
        if value.is_some() {
            problems.add(field, "belongs to the closed model: the open one has no think time");
        }
    }

    let rate_per_s = checked_or_default("load.rate_per_s", file.rate_per_s, problems);
    let arrivals = match file.arrivals.as_deref() {
        None | Some("poisson") => ArrivalDistribution::Poisson,
        Some("constant") => ArrivalDistribution::Constant,
        Some(other) => {
            let text = format!("“{other}” is not known; choose poisson or constant");
            problems.add("load.arrivals", text);
            ArrivalDistribution::Poisson
        }
    };
    LoadModel::Open { rate_per_s, arrivals }
}

fn validate_closed_model(file: &LoadSection, problems: &mut ProblemCollector) -> LoadModel {
    if file.queue_max.is_some() {
        problems.add(
            "load.queue_max",
            "belongs to the open model: in the closed one, the number of clients limits the queue",
        );
    }
    if file.rate_per_s.is_some() || file.arrivals.is_some() {
        problems.add("load.rate_per_s", "belongs to the open model: set \"model\": \"open\"");
    }

    let think_ms = checked_or_default("load.think_ms", file.think_ms, problems);
    let jitter_ms = checked_or_default("load.think_jitter_ms", file.think_jitter_ms, problems);
    LoadModel::Closed {
        think: Micros::from_millis(think_ms),
        jitter: Micros::from_millis(jitter_ms),
    }
}

fn checked_or_default(field: &str, value: Option<f64>, problems: &mut ProblemCollector) -> f64 {
    let value = value.unwrap_or_else(|| numeric_field_default(field));
    problems.check_field_range(field, value);
    value
}

/// Stages determine the duration, and the number of clients or the rate.
fn apply_stages(load: &mut LoadConfig) {
    let peak_level = load.stages.iter().map(|stage| stage.target).fold(0.0, f64::max);
    load.duration = stages::total_duration(&load.stages) - load.warmup;
    match &mut load.model {
        LoadModel::Closed { .. } => load.clients = peak_level as u32,
        LoadModel::Open { rate_per_s, .. } => *rate_per_s = peak_level,
    }
}
