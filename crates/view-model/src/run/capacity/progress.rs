//! Tells the user what load a capacity search is sending, or is about to send.

use fwit_analysis::run::view::{CapacityFinding, CapacityResult};
use fwit_quantities::units::Micros;

use super::rate_format::{format_rate, format_sustained_rate};
use crate::number_format::join_some_with_and;
use crate::run::messages::format_planned_duration;

/// A search with a lower target is pausing between two steps.
const MAX_IDLE_RATE_PER_S: f64 = 0.1;

const MAX_NAMED_NODES: usize = 5;

/// The load that a search will send, shown before it starts.
pub fn capacity_search_load_warning(at_most_per_s: f64, nodes: &[&str], length: Micros) -> String {
    format!(
        "Sends up to {} requests/s to {}, for at most {}.",
        format_rate(at_most_per_s),
        join_some_with_and(nodes, MAX_NAMED_NODES),
        format_planned_duration(length)
    )
}

/// What the search is doing.
pub fn capacity_search_progress_message(capacity: &CapacityResult, target_per_s: f64) -> String {
    let now = if target_per_s < MAX_IDLE_RATE_PER_S {
        "Waiting for the cluster to recover".to_string()
    } else {
        format!("Trying {} requests/s", format_rate(target_per_s))
    };
    match capacity.interval_per_s {
        Some([low, high]) => {
            format!(
                "{now}. The capacity is between {} and {}.",
                format_rate(low),
                format_rate(high)
            )
        }
        None if capacity.found == CapacityFinding::AtLeast => {
            format!(
                "{now}. {} is met up to {}.",
                capacity.limit,
                format_sustained_rate(capacity.per_s)
            )
        }
        None => format!("{now}."),
    }
}
