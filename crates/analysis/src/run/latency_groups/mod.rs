//! Finds the latency groups of a run, from its file or from other data with a mean per client, and
//! computes their view. The statistical tests are in `fwit_stats::latency_groups`.
//!
//! Known labels are considered first, then the requests' histograms, then the clients' means. If
//! there is only one group, the text says so and why.

mod by_node;
mod client_split;
mod descriptions;
mod finding;
mod group_figures;
mod input;
pub mod view;
mod within_operation;

use fwit_run_file::format::RunFile;
use fwit_stats::buckets::BucketedSample;
use fwit_stats::latency_groups::clients::ClientMeanLatencies;
use fwit_stats::latency_groups::labels::LatenciesByLabel;
use fwit_stats::latency_groups::profile::profile_latency_groups;

use self::client_split::split_clients;
use self::descriptions::{assign_group_names, describe_detail, describe_finding};
use self::finding::GroupingFinding;
use self::group_figures::groups_from_profile;
pub use self::input::grouping_input_from_run;
pub use self::view::{
    BimodalSplit, GroupMeanLatency, GroupingEvidence, LabelValueLatency, LatencyByRequestLabel,
    LatencyGroup, LatencyGroupsView, OperationGrouping,
};
use self::within_operation::find_groups_within_operation;

/// A client's mean is used only if it has at least this many successful requests. With five, skewed
/// latencies would make equal clients differ by Cochran's Q in every second run (see the test in
/// `fwit_stats`).
const MIN_SAMPLES_PER_CLIENT: u64 = 30;
/// The smallest number of clients that can form two groups of 3.
pub(crate) const MIN_CLIENTS_FOR_GROUPS: usize = 6;

/// The input of the search for latency groups. Runs of fwit provide all of it; for other sources,
/// some lists are empty.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LatencyGroupInput {
    /// The clients with their means.
    pub clients: Vec<ClientMeanLatencies>,
    /// The nodes whose role is known: name, and whether it leads.
    pub roles: Vec<(String, bool)>,
    /// The requests of each operation.
    pub requests: Vec<OperationLatencies>,
    /// The clock's resolution, µs; 0 if it is finer than that of the histograms.
    pub clock_resolution_us: f64,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct OperationLatencies {
    pub op: String,
    /// Latencies at the cluster, µs.
    pub sample: BucketedSample,
    /// The same latencies, split by known properties of the requests.
    pub labels: Vec<LatenciesByLabel>,
}

/// Finds the latency groups of a run file.
pub fn latency_groups_of_run(file: &RunFile) -> LatencyGroupsView {
    find_latency_groups(&grouping_input_from_run(file))
}

/// Finds the latency groups in any data.
pub fn find_latency_groups(input: &LatencyGroupInput) -> LatencyGroupsView {
    let (split, evidence) = split_clients(&input.clients);
    let all_clients = 0..input.clients.len();
    let members = match &split {
        Some(split) => split.groups.clone(),
        None if all_clients.is_empty() => Vec::new(),
        None => vec![all_clients.clone().collect()],
    };
    let group_of = |client: usize| members.iter().position(|group| group.contains(&client));
    let of_operation = |requests| find_groups_within_operation(requests, input.clock_resolution_us);
    let mut view = LatencyGroupsView {
        by: split.as_ref().map(|split| split.operations.into()),
        of_client: all_clients.map(|client| group_of(client).map(|group| group as u32)).collect(),
        evidence,
        requests: input.requests.iter().map(of_operation).collect(),
        ..LatencyGroupsView::default()
    };
    if let Ok(profiles) = profile_latency_groups(&input.clients, &members) {
        view.correlation = profiles.pearson;
        view.rank_correlation = profiles.spearman;
        view.ops = profiles.ops.iter().map(|op| op.name.clone()).collect();
        view.groups = groups_from_profile(&profiles, &input.roles);
    }
    assign_group_names(&mut view.groups);
    view.headline = describe_finding(GroupingFinding::find(&view), &view);
    view.details = Vec::from_iter(describe_detail(&view));
    view
}

#[cfg(test)]
mod tests;
