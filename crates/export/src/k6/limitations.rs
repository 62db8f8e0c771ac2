//! Lists the parts of a plan that its k6 script omits or does differently.

use fwit_plan::plan::{ArrivalDistribution, LoadConfig, LoadModel, Plan, Threshold};

use super::scenario::max_virtual_users;
use super::thresholds::convert_threshold;

const LIMITATIONS_OF_EVERY_SCRIPT: [&str; 3] = [
    "An operation that always fails also fails the script if it has fewer than 20 requests.",
    "Leader history, elections, server metrics and load generator health are not recorded.",
    "Users share nothing: each finds the leader by itself, and has its own random numbers.",
];

/// Describes, in sentences for users, what the script omits or does differently. The limitations
/// that are specific to this plan come first.
pub fn describe_limitations(plan: &Plan) -> Vec<String> {
    let mut list = omitted_features(plan);
    list.extend(
        plan.thresholds.iter().filter_map(|threshold| threshold_limitation(threshold, &plan.load)),
    );
    list.extend(load_limitations(plan));
    list.extend(LIMITATIONS_OF_EVERY_SCRIPT.map(String::from));
    list
}

fn omitted_features(plan: &Plan) -> Vec<String> {
    let mut list = Vec::new();
    if plan.subscribers > 0 {
        list.push(format!(
            "Subscribers: events are published, but the plan's {} do not listen, and none is \
             accounted for.",
            plan.subscribers
        ));
    }
    if plan.verify {
        list.push("Verification: no key is read back, and no history is checked.".into());
    }
    if plan.cleanup {
        list.push("Cleanup: the keys that k6 writes remain.".into());
    }
    if plan.cluster.protocol.has_optional_login() {
        list.push("The login: FWIT_API_KEY must be a token, not user:password.".into());
    }
    if plan.load.failover && plan.cluster.nodes.len() > 1 {
        list.push(
            "Failover: if a node can't be reached, k6 neither pauses nor uses another one.".into(),
        );
    }
    if !plan.chaos.is_empty() {
        let faults = Vec::from_iter(plan.chaos.iter().map(|step| format!("“{}”", step.text)));
        list.push(format!("Faults: {} must be injected manually.", faults.join(", ")));
    }
    list
}

fn threshold_limitation(threshold: &Threshold, load: &LoadConfig) -> Option<String> {
    let text = &threshold.text;
    match convert_threshold(threshold, load) {
        Err(reason) => Some(format!("The threshold “{text}”: {reason}.")),
        Ok(_) if threshold.abort => Some(format!(
            "“{text}” ends the run as soon as the figure is past its limit, not only where that \
             is certain."
        )),
        Ok(_) => None,
    }
}

/// How k6 sends the load differently.
fn load_limitations(plan: &Plan) -> Vec<String> {
    let mut list = Vec::new();
    if let LoadModel::Open { arrivals, .. } = plan.load.model {
        if arrivals == ArrivalDistribution::Poisson {
            list.push(
                "Poisson arrivals: k6 spaces requests evenly, which is easier for a cluster."
                    .into(),
            );
        }
        let max_users = max_virtual_users(&plan.load);
        list.push(format!(
            "The queue: a request that is due takes a virtual user at once, {max_users} at most. \
             What is due beyond is dropped (dropped_iterations)."
        ));
    }
    if plan.cluster.nodes.iter().any(|node| !node.extra_addresses.is_empty()) {
        list.push(
            "Extra addresses: k6 opens as many connections as it needs, to the nodes' own \
             addresses."
                .into(),
        );
    }
    list
}
