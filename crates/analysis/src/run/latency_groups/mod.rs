//! Finds the latency groups of a run, from its file or from other data with a mean per client, and
//! computes their view. The statistical tests are in `fwit_stats::latency_groups`.
//!
//! Known labels are considered first, then the requests' histograms, then the clients' means. If
//! there is only one group, the text says so and why.

mod by_node;
mod descriptions;
mod input;
pub mod view;

use std::collections::BTreeMap;

use fwit_run_file::format::RunFile;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_stats::buckets::BucketedSample;
use fwit_stats::latency_groups::clients::{
    ClientMeanLatencies, DataAccessKind, PooledMeanLatency, cluster_clients,
};
use fwit_stats::latency_groups::labels::{LabelEffect, LatenciesByLabel, label_effect};
use fwit_stats::latency_groups::pipeline::{MIN_REQUESTS_FOR_MODES, find_bimodal_split};
use fwit_stats::latency_groups::profile::{
    GroupProfile, LatencyGroupProfiles, profile_latency_groups,
};

pub use self::input::grouping_input_from_run;
pub use self::view::{
    BimodalSplit, GroupMeanLatency, GroupingEvidence, LabelValueLatency, LatencyByRequestLabel,
    LatencyGroup, LatencyGroupsView, OperationGrouping,
};

/// A client's mean is used only if it has at least this many successful requests. With five, skewed
/// latencies would make equal clients differ by Cochran's Q in every second run (see the test in
/// `fwit_stats`).
const MIN_SAMPLES_PER_CLIENT: u64 = 30;
/// The smallest number of clients that can form two groups of 3.
pub(crate) const MIN_CLIENTS_FOR_GROUPS: usize = 6;
/// A label with fewer groups is preferred if it explains at most this much less of the variation.
const SIMPLER_LABEL_TOLERANCE: f64 = 0.03;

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
        view.ops = profiles.ops.iter().map(|op| op.0.clone()).collect();
        view.groups = groups_from_profile(&profiles, &input.roles);
    }
    descriptions::assign_group_names(&mut view.groups);
    descriptions::fill_headline_and_details(&mut view, input, split.map(|split| split.kind));
    view
}

/// Several groups of clients, and the operations whose means separate them.
struct ClientSplit {
    /// The name of `kind` in a sentence.
    operations: &'static str,
    kind: DataAccessKind,
    /// The indexes of each group's clients.
    groups: Vec<Vec<usize>>,
}

/// The split by the first kind of operations that has one, and the results of the tests.
fn split_clients(clients: &[ClientMeanLatencies]) -> (Option<ClientSplit>, Vec<GroupingEvidence>) {
    let mut split = None;
    let mut evidence = Vec::new();
    for (operations, kind) in [
        ("reads", DataAccessKind::Read),
        ("writes", DataAccessKind::Write),
        ("other operations", DataAccessKind::Other),
    ] {
        let found = cluster_clients(&client_means(clients, kind)).ok();
        let has_groups = found.as_ref().is_some_and(|found| found.latency_groups.len() > 1);
        if split.is_none()
            && !has_groups
            && let Some(groups) = by_node::split_by_node(clients, kind)
        {
            split = Some(ClientSplit { operations, kind, groups });
            continue;
        }
        let Some(found) = found else { continue };
        let tested = found.latency_groups.iter().map(Vec::len).sum::<usize>();
        evidence.push(descriptions::build_grouping_evidence(operations, tested, &found));
        if split.is_none() && has_groups {
            split = Some(ClientSplit { operations, kind, groups: found.latency_groups });
        }
    }
    (split, evidence)
}

/// Slow clients complete the fewest requests, and must not drop out for that. Those with too few
/// get the mean of such clients at their node, with their own count as its weight.
fn client_means(
    clients: &[ClientMeanLatencies],
    kind: DataAccessKind,
) -> Vec<Option<PooledMeanLatency>> {
    let mut means = Vec::from_iter(clients.iter().map(|client| reliable_client_mean(client, kind)));
    if means.iter().flatten().count() < MIN_CLIENTS_FOR_GROUPS / 2 {
        return means;
    }
    let mut by_node = BTreeMap::<&str, Vec<usize>>::new();
    for (index, client) in clients.iter().enumerate().filter(|(index, _)| means[*index].is_none()) {
        client.node.iter().for_each(|node| by_node.entry(node).or_default().push(index));
    }
    for members in by_node.values() {
        let ops = members.iter().flat_map(|index| clients[*index].ops.clone()).collect();
        let together = ClientMeanLatencies { name: String::new(), node: None, ops };
        let Some(mean) = reliable_client_mean(&together, kind) else { continue };
        for index in members {
            let own = clients[*index].pooled_mean(|op| op.kind == kind);
            means[*index] = own.map(|own| PooledMeanLatency { count: own.count, ..mean });
        }
    }
    means
}

/// The mean of a client's operations of one kind, if it has enough samples. A standard deviation
/// below 1 µs is raised to 1 µs.
fn reliable_client_mean(
    client: &ClientMeanLatencies,
    kind: DataAccessKind,
) -> Option<PooledMeanLatency> {
    let mean = client.pooled_mean(|o| o.kind == kind)?;
    let sd_us = mean.sd_us.map(|sd| sd.max(1.0));
    (mean.count >= MIN_SAMPLES_PER_CLIENT).then_some(PooledMeanLatency { sd_us, ..mean })
}

fn groups_from_profile(
    profiles: &LatencyGroupProfiles,
    roles: &[(String, bool)],
) -> Vec<LatencyGroup> {
    let to_mean = |pooled: PooledMeanLatency| GroupMeanLatency {
        count: pooled.count,
        mean_us: round_to_three_decimals(pooled.mean_us),
    };
    let mut groups = Vec::new();
    for group in &profiles.latency_groups {
        groups.push(LatencyGroup {
            clients: group.members.clone(),
            nodes: group.nodes.iter().map(|(node, count)| (node.clone(), *count as u32)).collect(),
            role: common_role(group, roles).map(String::from),
            ops: group.ops.iter().map(|pooled| pooled.map(to_mean)).collect(),
            read_us: mean_with_common_mix_us(profiles, group, DataAccessKind::Read),
            write_us: mean_with_common_mix_us(profiles, group, DataAccessKind::Write),
            ..LatencyGroup::default()
        });
    }
    groups
}

/// `None` unless all nodes of the group have the same known role. `roles` says which nodes lead.
fn common_role(group: &GroupProfile, roles: &[(String, bool)]) -> Option<&'static str> {
    let leads =
        |node: &String| roles.iter().find(|(name, _)| name == node).map(|(_, leads)| *leads);
    let (first_node, _) = group.nodes.first()?;
    let first = leads(first_node)?;
    let is_common = group.nodes.iter().all(|(node, _)| leads(node) == Some(first));
    is_common.then_some(if first { "leader" } else { "follower" })
}

/// All groups get the same mix: the operations that every group has, weighted by their total number
/// of successful requests.
fn mean_with_common_mix_us(
    profiles: &LatencyGroupProfiles,
    group: &GroupProfile,
    kind: DataAccessKind,
) -> Option<f64> {
    let mut weighted_sum_us = 0.0;
    let mut total_weight = 0.0;
    for (index, (op, pooled)) in profiles.ops.iter().zip(&group.ops).enumerate() {
        let counts =
            profiles.latency_groups.iter().map(|other| Some((*other.ops.get(index)?)?.count));
        if let Some((pooled, weight)) = pooled.zip(counts.sum::<Option<u64>>())
            && op.1 == kind
        {
            weighted_sum_us += pooled.mean_us * weight as f64;
            total_weight += weight as f64;
        }
    }
    (total_weight > 0.0).then(|| weighted_sum_us / total_weight)
}

fn find_groups_within_operation(
    requests: &OperationLatencies,
    clock_resolution_us: f64,
) -> OperationGrouping {
    let bimodal_split =
        find_bimodal_split(&requests.sample, clock_resolution_us).map(|found| BimodalSplit {
            cut_us: found.valley.boundary,
            below: found.valley.fraction_below,
            medians_us: [found.medians.0, found.medians.1],
            dip_p: found.dip.map(|dip| dip.p),
        });
    let mut labels =
        Vec::from_iter(requests.labels.iter().filter_map(label_effect).map(to_label_view));
    sort_best_label_first(&mut labels);
    let mut grouping = OperationGrouping {
        op: requests.op.clone(),
        count: requests.sample.sample_count(),
        bimodal_split,
        labels,
        description: String::new(),
    };
    grouping.description =
        descriptions::describe_operation_grouping(&grouping, MIN_REQUESTS_FOR_MODES);
    grouping
}

fn to_label_view(effect: LabelEffect) -> LatencyByRequestLabel {
    let groups = effect.groups.into_iter().map(|group| LabelValueLatency {
        name: group.name,
        count: group.count,
        p50_us: group.p50,
        p99_us: group.p99,
    });
    LatencyByRequestLabel {
        name: effect.label,
        eta_squared: effect.eta_squared,
        groups: groups.collect(),
    }
}

/// By how much they explain. If a label with fewer groups, such as the role, explains nearly as
/// much as the nodes do, it comes first.
fn sort_best_label_first(labels: &mut [LatencyByRequestLabel]) {
    labels.sort_by(|a, b| b.eta_squared.total_cmp(&a.eta_squared));
    let enough = labels.first().map_or(0.0, |best| best.eta_squared - SIMPLER_LABEL_TOLERANCE);
    let candidates = (0..labels.len()).filter(|index| labels[*index].eta_squared >= enough);
    if let Some(simplest) = candidates.min_by_key(|index| labels[*index].groups.len()) {
        labels[..=simplest].rotate_right(1);
    }
}

#[cfg(test)]
mod tests;
