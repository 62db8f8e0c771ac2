//! The sentences that sum up the latency groups of a run.

use fwit_run_file::text_format::{format_count_with_noun, join_with_and};

use super::numbers::format_ms_without_unit;
use crate::run::latency_groups::finding::GroupingFinding;
use crate::run::latency_groups::view::{LatencyGroup, LatencyGroupsView};
use crate::run::latency_groups::{MIN_CLIENTS_FOR_GROUPS, MIN_SAMPLES_PER_CLIENT};

/// Below this ratio, latencies are called neither faster nor slower.
const MIN_NOTABLE_RATIO: f64 = 1.1;

/// `finding` is that of the `view`, whose groups must have their places.
pub(in crate::run::latency_groups) fn describe_finding(
    finding: GroupingFinding,
    view: &LatencyGroupsView,
) -> String {
    let n = view.of_client.len();
    let clients = format_count_with_noun(n as u64, "client");
    match finding {
        GroupingFinding::SeveralGroups => {
            let members: Vec<String> = view.groups.iter().map(describe_group_members).collect();
            let count = if view.groups.len() == 2 { "Two" } else { "Three" };
            format!("{count} groups of clients: {}.", join_with_and(&members))
        }
        GroupingFinding::NoClients => {
            "No groups of clients: this run has no clients’ means.".into()
        }
        GroupingFinding::TooFewClients => format!(
            "Too few clients to fall into groups: {n}, and two groups take \
             {MIN_CLIENTS_FOR_GROUPS} at least."
        ),
        GroupingFinding::TooFewRequests => format!(
            "Too few successful requests to look for groups: hardly any of the {n} clients has \
             {MIN_SAMPLES_PER_CLIENT} of one operation. Use a longer run."
        ),
        GroupingFinding::NoGroups => format!(
            "All clients are about equally fast: the means of the {clients} form no groups, and \
             neither do their requests."
        ),
        GroupingFinding::OnlyRequestsDiffer => {
            format!("One group of clients: the means of the {clients} form no groups.")
        }
    }
}

/// The sentence that follows the headline. The groups must have their names.
pub(in crate::run::latency_groups) fn describe_detail(view: &LatencyGroupsView) -> Option<String> {
    if let [fast, slow] = &view.groups[..] {
        let reads = describe_relative_speed("reads", fast.read_us, slow.read_us);
        let writes = describe_relative_speed("writes", fast.write_us, slow.write_us);
        let kinds = Vec::from_iter(reads.into_iter().chain(writes));
        return (!kinds.is_empty())
            .then(|| format!("The {} {}.", fast.name, join_with_and(&kinds)));
    }
    let split = view.requests.iter().filter(|requests| requests.bimodal_split.is_some());
    let operations = Vec::from_iter(split.map(|requests| requests.op.clone()));
    if view.has_multiple_groups() || operations.is_empty() {
        return None;
    }
    Some(format!("But requests fall into two groups, at {}.", join_with_and(&operations)))
}

/// `reads 2.1 times faster (1.20 ms instead of 2.50)`.
fn describe_relative_speed(verb: &str, mean: Option<f64>, other: Option<f64>) -> Option<String> {
    /// From here on, the ratio has two digits without a decimal.
    const ROUNDS_TO_TEN: f64 = 9.95;
    let mean = mean.filter(|v| *v > 0.0)?;
    let other = other.filter(|v| *v > 0.0)?;
    let ratio = (other / mean).max(mean / other);
    if ratio < MIN_NOTABLE_RATIO {
        return Some(format!(
            "{verb} as fast ({} ms and {})",
            format_ms_without_unit(mean),
            format_ms_without_unit(other)
        ));
    }
    let word = if mean < other { "faster" } else { "slower" };
    let times = if ratio < ROUNDS_TO_TEN { format!("{ratio:.1}") } else { format!("{ratio:.0}") };
    Some(format!(
        "{verb} {times} times {word} ({} ms instead of {})",
        format_ms_without_unit(mean),
        format_ms_without_unit(other)
    ))
}

/// `16 on n1 (leader)`.
fn describe_group_members(group: &LatencyGroup) -> String {
    let n = group.clients.len();
    if group.place.is_empty() { n.to_string() } else { format!("{n} on {}", group.place) }
}
