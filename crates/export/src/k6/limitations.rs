//! Lists the parts of a plan that its k6 script omits or does differently.

use fwit_plan::plan::{ArrivalDistribution, LoadModel, Plan};

use super::options;

/// Describes, in sentences for users, what the script omits or does differently. The limitations
/// that are specific to this plan come first.
pub fn describe_limitations(plan: &Plan) -> Vec<String> {
    let mut list = Vec::new();
    let mut add = |applies: bool, text: String| list.extend(applies.then_some(text));
    add(
        plan.subscribers > 0,
        format!(
            "Subscribers: events are published, but the plan's {} do not listen, and none is \
             accounted for.",
            plan.subscribers
        ),
    );
    add(plan.verify, "Verification: no key is read back, and no history is checked.".into());
    add(plan.cleanup, "Cleanup: the keys that k6 writes remain.".into());
    add(
        plan.cluster.protocol.has_optional_login(),
        "The login: FWIT_API_KEY must be a token, not user:password.".into(),
    );
    add(
        plan.load.failover && plan.cluster.nodes.len() > 1,
        "Failover: if a node can't be reached, k6 neither pauses nor uses another one.".into(),
    );
    let faults: Vec<String> = plan.chaos.iter().map(|c| format!("“{}”", c.text)).collect();
    add(!faults.is_empty(), format!("Faults: {} must be injected manually.", faults.join(", ")));
    for threshold in &plan.thresholds {
        match options::convert_threshold(threshold, &plan.load) {
            Err(reason) => add(true, format!("The threshold “{}”: {reason}.", threshold.text)),
            Ok(_) => add(
                threshold.abort,
                format!(
                    "“{}” ends the run as soon as the figure is past its limit, not only where \
                     that is certain.",
                    threshold.text
                ),
            ),
        }
    }
    if let LoadModel::Open { arrivals, .. } = plan.load.model {
        add(
            arrivals == ArrivalDistribution::Poisson,
            "Poisson arrivals: k6 spaces requests evenly, which is easier for a cluster.".into(),
        );
        let (_, max_users) = options::preallocated_and_max_vus(&plan.load);
        add(
            true,
            format!(
                "The queue: a request that is due takes a virtual user at once, {max_users} at most. \
                 What is due beyond is dropped (dropped_iterations)."
            ),
        );
    }
    add(
        plan.cluster.nodes.iter().any(|node| !node.extra_addresses.is_empty()),
        "Extra addresses: k6 opens as many connections as it needs, to the nodes' own addresses."
            .into(),
    );
    add(
        true,
        "An operation that always fails also fails the script if it has fewer than 20 requests."
            .into(),
    );
    add(
        true,
        "Leader history, elections, server metrics and load generator health are not recorded."
            .into(),
    );
    add(
        true,
        "Users share nothing: each finds the leader by itself, and has its own random \
         numbers."
            .into(),
    );
    list
}
