//! Assembles the script's `options`.

use std::collections::BTreeMap;

use fwit_plan::plan::Plan;
use serde_json::{Value, json};

use super::implied_checks::{default_checks, evidence_thresholds};
use super::scenario::build_scenario;
use super::thresholds::{K6Threshold, convert_threshold};

/// k6's options for a plan.
pub(super) fn build_k6_options(plan: &Plan) -> Value {
    let converted = plan.thresholds.iter().flat_map(|threshold| {
        let own = convert_threshold(threshold, &plan.load).ok();
        let evidence = own.is_some().then(|| evidence_thresholds(threshold, &plan.load));
        own.into_iter().chain(evidence.into_iter().flatten())
    });
    let mut thresholds = BTreeMap::<String, Vec<Value>>::new();
    for K6Threshold { metric, condition } in converted.chain(default_checks(plan)) {
        let list = thresholds.entry(metric).or_default();
        if !list.contains(&condition) {
            list.push(condition);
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
