//! Finds the latency groups of a run, from its file or from other data with a mean per client, and
//! computes their view. The statistical tests are in `fwit_stats::latency_groups`.
//!
//! Known labels are considered first, then the requests' histograms, then the clients' means. If
//! there is only one group, the text says so and why.

mod by_node;
mod descriptions;
pub mod view;

use std::collections::BTreeMap;

use hdrhistogram::Histogram;

pub use self::view::{
    BimodalSplit, GroupMeanLatency, GroupingEvidence, LabelValueLatency, LatencyByRequestLabel,
    LatencyGroup, LatencyGroupsView, OperationGrouping,
};
use super::view::Measure;
use fwit_plan::protocol::OperationKind;
use fwit_quantities::units::parse_decimal;
use fwit_run_file::format::RunFile;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_stats::buckets::BucketedSample;
use fwit_stats::histogram::new_latency_histogram;
use fwit_stats::latency_groups::clients::{
    ClientMeanLatencies, DataAccessKind, OperationMeanLatency, PooledMeanLatency, cluster_clients,
};
use fwit_stats::latency_groups::labels::{LatenciesByLabel, label_effect};
use fwit_stats::latency_groups::pipeline::{MIN_REQUESTS_FOR_MODES, find_bimodal_split};
use fwit_stats::latency_groups::profile::profile_latency_groups;
use fwit_stats::latency_groups::profile::{GroupProfile, LatencyGroupProfiles};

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

type HistogramsByOpAndNode = BTreeMap<(String, String, bool), Histogram<u64>>;

pub fn grouping_input_from_run(file: &RunFile) -> LatencyGroupInput {
    let mut histograms = HistogramsByOpAndNode::new();
    for entry in file.latency.iter().filter(|l| l.measure == Measure::Cluster) {
        let key = (entry.op.clone(), entry.node.clone(), entry.redirected);
        entry.hist.add_to(histograms.entry(key).or_insert_with(new_latency_histogram));
    }
    let roles: Vec<(String, bool)> =
        file.nodes.iter().filter_map(|n| n.leads.map(|leads| (n.name.clone(), leads))).collect();
    let kind = |op: &str| {
        file.operations.iter().find(|o| o.name == op).map_or(DataAccessKind::Other, |o| {
            match o.kind {
                OperationKind::Read => DataAccessKind::Read,
                OperationKind::Write => DataAccessKind::Write,
                OperationKind::Publish => DataAccessKind::Other,
            }
        })
    };
    let client = |e: &fwit_run_file::format::ClientRecord| ClientMeanLatencies {
        name: e.name.clone(),
        node: Some(e.sticky_node.as_ref().unwrap_or(&e.home).clone()).filter(|n| !n.is_empty()),
        ops: file
            .operations
            .iter()
            .filter_map(|o| e.ops.get(&o.name).map(|m| (o, m)))
            .map(|(o, m)| OperationMeanLatency {
                op: o.name.clone(),
                kind: kind(&o.name),
                count: m.count,
                mean_us: m.mean_us,
                sd_us: Some(m.sd_us),
            })
            .collect(),
    };
    let requests: Vec<OperationLatencies> = file
        .operations
        .iter()
        .filter_map(|o| labelled_operation_latencies(&histograms, &o.name, &roles))
        .collect();
    LatencyGroupInput {
        clients: file.clients.iter().map(client).collect(),
        roles,
        clock_resolution_us: parse_clock_resolution_us(
            file.environment.get("clock step").map_or("", String::as_str),
        ),
        requests,
    }
}

/// The latencies of an operation with their labels: target node, its role, redirected or not.
fn labelled_operation_latencies(
    histograms: &HistogramsByOpAndNode,
    op: &str,
    roles: &[(String, bool)],
) -> Option<OperationLatencies> {
    let latencies_of = |requested: &dyn Fn(&str, bool) -> bool| {
        let mut sum = new_latency_histogram();
        for ((o, node, redirected), h) in histograms {
            if o == op && requested(node, *redirected) {
                fwit_stats::histogram::add_histogram(&mut sum, h);
            }
        }
        BucketedSample::from_histogram(&sum)
    };
    let sample = latencies_of(&|_, _| true);
    if sample.sample_count() == 0 {
        return None;
    }
    let mut nodes: Vec<&String> = Vec::new();
    for (o, node, _) in histograms.keys() {
        if o == op && !nodes.contains(&node) {
            nodes.push(node);
        }
    }
    let leads = |node: &str| roles.iter().find(|r| r.0 == node).map(|r| r.1);
    let role = |requested: bool| latencies_of(&|node, _| leads(node) == Some(requested));
    let label = |label: &str, groups| LatenciesByLabel { label: label.into(), groups };
    // If several labels explain the same amount, the first is used.
    let labels = vec![
        label(
            "redirect",
            vec![
                ("direct".into(), latencies_of(&|_, r| !r)),
                ("redirected".into(), latencies_of(&|_, r| r)),
            ],
        ),
        label("role", vec![("leader".into(), role(true)), ("followers".into(), role(false))]),
        label(
            "node",
            nodes.into_iter().map(|node| (node.clone(), latencies_of(&|n, _| n == node))).collect(),
        ),
    ];
    Some(OperationLatencies { op: op.into(), sample, labels })
}

/// Parses the clock's resolution from the run's environment: `100 µs`, `1.00 ms`; 0 if it is
/// missing.
fn parse_clock_resolution_us(text: &str) -> f64 {
    let (number, unit) = text.split_once(' ').unwrap_or((text, ""));
    let number = parse_decimal(number).unwrap_or(0.0);
    number * if unit == "ms" { 1_000.0 } else { 1.0 }
}

/// Finds the latency groups of a run file.
pub fn latency_groups_of_run(file: &RunFile) -> LatencyGroupsView {
    find_latency_groups(&grouping_input_from_run(file))
}

/// Finds the latency groups in any data.
pub fn find_latency_groups(input: &LatencyGroupInput) -> LatencyGroupsView {
    let mut evidence = Vec::new();
    let mut split: Option<(&'static str, DataAccessKind, Vec<Vec<usize>>)> = None;
    for (operations, kind) in [
        ("reads", DataAccessKind::Read),
        ("writes", DataAccessKind::Write),
        ("other operations", DataAccessKind::Other),
    ] {
        let means = client_means(&input.clients, kind);
        let found = cluster_clients(&means).ok();
        if split.is_none()
            && found.as_ref().is_none_or(|found| found.latency_groups.len() < 2)
            && let Some(groups) = by_node::split_by_node(&input.clients, kind)
        {
            split = Some((operations, kind, groups));
            continue;
        }
        let Some(found) = found else { continue };
        let clients = found.latency_groups.iter().map(Vec::len).sum::<usize>();
        let latency_groups = found.latency_groups.len();
        evidence.push(descriptions::build_grouping_evidence(operations, clients, &found));
        if latency_groups > 1 && split.is_none() {
            split = Some((operations, kind, found.latency_groups));
        }
    }
    let all: Vec<usize> = (0..input.clients.len()).collect();
    let members = match &split {
        Some((_, _, latency_groups)) => latency_groups.clone(),
        None if all.is_empty() => Vec::new(),
        None => vec![all],
    };
    let mut out = LatencyGroupsView {
        by: split.as_ref().map(|p| p.0.into()),
        of_client: (0..input.clients.len())
            .map(|i| members.iter().position(|c| c.contains(&i)).map(|c| c as u32))
            .collect(),
        evidence,
        requests: input
            .requests
            .iter()
            .map(|r| find_groups_within_operation(r, input.clock_resolution_us))
            .collect(),
        ..LatencyGroupsView::default()
    };
    if let Ok(p) = profile_latency_groups(&input.clients, &members) {
        out.correlation = p.pearson;
        out.rank_correlation = p.spearman;
        out.ops = p.ops.iter().map(|o| o.0.clone()).collect();
        out.groups = groups_from_profile(&p, &input.roles);
    }
    descriptions::assign_group_names(&mut out.groups);
    descriptions::fill_headline_and_details(&mut out, input, split.map(|p| p.1));
    out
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
    r: &OperationLatencies,
    clock_resolution_us: f64,
) -> OperationGrouping {
    let bimodal_split =
        find_bimodal_split(&r.sample, clock_resolution_us).map(|found| BimodalSplit {
            cut_us: found.valley.boundary,
            below: found.valley.fraction_below,
            medians_us: [found.medians.0, found.medians.1],
            dip_p: found.dip.map(|d| d.p),
        });
    let mut labels: Vec<LatencyByRequestLabel> = r
        .labels
        .iter()
        .filter_map(label_effect)
        .map(|e| LatencyByRequestLabel {
            name: e.label,
            eta_squared: e.eta_squared,
            groups: e
                .groups
                .into_iter()
                .map(|g| LabelValueLatency {
                    name: g.name,
                    count: g.count,
                    p50_us: g.p50,
                    p99_us: g.p99,
                })
                .collect(),
        })
        .collect();
    labels.sort_by(|a, b| b.eta_squared.total_cmp(&a.eta_squared));
    // If a label with fewer groups, such as the role, explains nearly as much as the nodes do, it
    // is preferred.
    let enough = labels.first().map_or(0.0, |l| l.eta_squared - 0.03);
    let simplest = labels
        .iter()
        .enumerate()
        .filter(|(_, l)| l.eta_squared >= enough)
        .min_by_key(|(_, l)| l.groups.len())
        .map(|(i, _)| i);
    if let Some(i) = simplest {
        labels[..=i].rotate_right(1);
    }
    let mut out = OperationGrouping {
        op: r.op.clone(),
        count: r.sample.sample_count(),
        bimodal_split,
        labels,
        description: String::new(),
    };
    out.description = descriptions::describe_operation_grouping(&out, MIN_REQUESTS_FOR_MODES);
    out
}

#[cfg(test)]
mod tests;
