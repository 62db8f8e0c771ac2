//! Finds the latency groups of a run, from its file or from other data with a mean per client, and
//! computes their view. The statistical tests are in `fwit_stats::latency_groups`.
//!
//! Groups by home node are taken as they are. Otherwise, known labels are considered first, then the requests' histograms, then the clients' means. If
//! there is only one group, the text says so and why.

mod descriptions;
pub mod view;

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::Measure;
use fwit_quantities::units::parse_decimal;
use fwit_run_file::format::{ClientRecord, RunFile};
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_stats::buckets::BucketedSample;
use fwit_stats::histogram::{add_histogram, new_latency_histogram};
use fwit_stats::latency_groups::bimodal::find_bimodal_split;
use fwit_stats::latency_groups::clients::{
    ClientClustering, ClientMeanLatencies, DataAccessKind, OperationMeanLatency, PooledMeanLatency,
    cluster_clients,
};
use fwit_stats::latency_groups::labels::{LabelEffect, LatenciesByLabel, label_effect};
use fwit_stats::latency_groups::profile::{
    GroupProfile, LatencyGroupProfiles, profile_latency_groups,
};
use hdrhistogram::Histogram;

use self::descriptions::{
    assign_group_names, describe_detail, describe_evidence, describe_finding,
    describe_operation_grouping,
};
use self::view::{FOLLOWER_ROLE, LEADER_ROLE, NODE_LABEL, REDIRECT_LABEL, ROLE_LABEL};
use super::client_groups::{ClientGroups, Requests};

pub use self::view::{
    BimodalSplit, GroupMeanLatency, GroupingEvidence, LabelValueLatency, LatencyByRequestLabel,
    LatencyGroup, LatencyGroupsView, OperationGrouping,
};

/// A client's mean is used only if it has at least this many successful requests. With five, skewed
/// latencies would make equal clients differ by Cochran's Q in every second run (see the test in
/// `fwit_stats`).
const MIN_SAMPLES_PER_CLIENT: u64 = 30;
/// The smallest number of clients that can form two groups of 3.
const MIN_CLIENTS_FOR_GROUPS: usize = 6;

/// The input of the search for latency groups. Runs of fwit provide all of it; for other sources,
/// some lists are empty.
#[derive(Clone, Debug, Default, PartialEq)]
struct LatencyGroupInput {
    /// The clients with their means.
    clients: Vec<ClientMeanLatencies>,
    /// The nodes whose role is known: name, and whether it leads.
    roles: Vec<(String, bool)>,
    /// The requests of each operation.
    requests: Vec<OperationLatencies>,
    /// The clock's resolution, µs; 0 if it is finer than that of the histograms.
    clock_resolution_us: f64,
    /// `None` if the home nodes are unknown, or explain nothing.
    by_home: Option<ClientSplit>,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct OperationLatencies {
    op: String,
    /// Latencies at the cluster, µs.
    sample: BucketedSample,
    /// The same latencies, split by known properties of the requests.
    labels: Vec<LatenciesByLabel>,
}

/// Finds the latency groups of a run file.
pub(super) fn latency_groups_of_run(file: &RunFile, by_home: &ClientGroups) -> LatencyGroupsView {
    find_latency_groups(&LatencyGroupInput {
        by_home: split_by_home(file, by_home),
        ..grouping_input_from_run(file)
    })
}

fn split_by_home(file: &RunFile, by_home: &ClientGroups) -> Option<ClientSplit> {
    let kind = by_home.dividing_kind()?;
    let members = by_home.groups_of(Requests::Kind(kind)).iter().map(|group| {
        Vec::from_iter(
            (0..file.clients.len())
                .filter(|client| group.homes.contains(&file.clients[*client].home)),
        )
    });
    let groups = Vec::from_iter(members);
    let operations = if kind == OperationKind::Read { "reads" } else { "writes" };
    groups.iter().all(|group| !group.is_empty()).then_some(ClientSplit { operations, groups })
}

/// Finds the latency groups in any data.
fn find_latency_groups(input: &LatencyGroupInput) -> LatencyGroupsView {
    let (searched, mut evidence) = split_clients(&input.clients);
    if let Some(split) = &input.by_home {
        // The tests of the clients' means need more requests, and may have missed these groups.
        evidence.retain(|tested| {
            tested.operations != split.operations || tested.groups as usize == split.groups.len()
        });
    }
    let split = input.by_home.clone().or(searched);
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

/// What is known of a request besides its operation.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Route<'a> {
    node: &'a str,
    is_redirected: bool,
}

fn grouping_input_from_run(file: &RunFile) -> LatencyGroupInput {
    let roles: Vec<(String, bool)> =
        file.nodes.iter().filter_map(|node| Some((node.name.clone(), node.leads?))).collect();
    let requests =
        file.operations.iter().filter_map(|op| operation_latencies(file, &op.name, &roles));
    let clock_step = file.environment.get("clock step").map_or("", String::as_str);
    LatencyGroupInput {
        clients: file.clients.iter().map(|client| client_latencies(file, client)).collect(),
        requests: requests.collect(),
        clock_resolution_us: parse_clock_resolution_us(clock_step),
        roles,
        by_home: None,
    }
}

fn client_latencies(file: &RunFile, client: &ClientRecord) -> ClientMeanLatencies {
    let mut ops = Vec::new();
    for op in &file.operations {
        let Some(stats) = client.ops.get(&op.name) else { continue };
        ops.push(OperationMeanLatency {
            op: op.name.clone(),
            kind: match op.kind {
                OperationKind::Read => DataAccessKind::Read,
                OperationKind::Write => DataAccessKind::Write,
                OperationKind::Publish => DataAccessKind::Other,
            },
            count: stats.count,
            mean_us: stats.mean_us,
            sd_us: Some(stats.sd_us),
        });
    }
    let node = client.sticky_node.as_ref().unwrap_or(&client.home);
    let has_one_node = !node.is_empty() && !file.plan.routing().reads().spreads_requests();
    ClientMeanLatencies { name: client.name.clone(), node: has_one_node.then(|| node.clone()), ops }
}

fn histograms_by_route<'a>(file: &'a RunFile, op: &str) -> BTreeMap<Route<'a>, Histogram<u64>> {
    let mut histograms = BTreeMap::new();
    for entry in &file.latency {
        if entry.op == op && entry.measure == Measure::Cluster {
            let route = Route { node: &entry.node, is_redirected: entry.redirected };
            entry.hist.add_to(histograms.entry(route).or_insert_with(new_latency_histogram));
        }
    }
    histograms
}

/// The cluster latencies of an operation with their labels: redirected or not, the target node's
/// role, and that node. `None` without successful requests.
fn operation_latencies(
    file: &RunFile,
    op: &str,
    roles: &[(String, bool)],
) -> Option<OperationLatencies> {
    let histograms = histograms_by_route(file, op);
    let latencies_where = |is_included: &dyn Fn(&Route) -> bool| {
        let mut sum = new_latency_histogram();
        for (_, histogram) in histograms.iter().filter(|(route, _)| is_included(route)) {
            add_histogram(&mut sum, histogram);
        }
        BucketedSample::from_histogram(&sum)
    };
    let sample = latencies_where(&|_| true);
    if sample.sample_count() == 0 {
        return None;
    }

    let by_redirect = vec![
        ("direct".into(), latencies_where(&|route| !route.is_redirected)),
        ("redirected".into(), latencies_where(&|route| route.is_redirected)),
    ];
    let leads = |node: &str| roles.iter().find(|(name, _)| name == node).map(|(_, leads)| *leads);
    let by_role = vec![
        ("leader".into(), latencies_where(&|route| leads(route.node) == Some(true))),
        ("followers".into(), latencies_where(&|route| leads(route.node) == Some(false))),
    ];
    let mut by_node = Vec::new();
    for node in BTreeSet::from_iter(histograms.keys().map(|route| route.node)) {
        by_node.push((node.to_owned(), latencies_where(&|route| route.node == node)));
    }
    // If several labels explain the same amount, the first is used.
    let labels = vec![
        LatenciesByLabel { label: REDIRECT_LABEL.into(), groups: by_redirect },
        LatenciesByLabel { label: ROLE_LABEL.into(), groups: by_role },
        LatenciesByLabel { label: NODE_LABEL.into(), groups: by_node },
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

/// Several groups of clients, and the operations whose means separate them.
#[derive(Clone, Debug, PartialEq)]
struct ClientSplit {
    /// As in [`GroupingEvidence::operations`].
    operations: &'static str,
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
            && let Some(groups) = split_by_node(clients, kind)
        {
            split = Some(ClientSplit { operations, groups });
            continue;
        }
        let Some(found) = found else { continue };
        let tested = found.latency_groups.iter().map(Vec::len).sum::<usize>();
        evidence.push(build_grouping_evidence(operations, tested, &found));
        if split.is_none() && has_groups {
            split = Some(ClientSplit { operations, groups: found.latency_groups });
        }
    }
    (split, evidence)
}

fn build_grouping_evidence(
    operations: &str,
    clients: usize,
    found: &ClientClustering,
) -> GroupingEvidence {
    let noise = found.heterogeneity;
    let number = |v: f64| v.is_finite().then_some(v);
    GroupingEvidence {
        operations: operations.into(),
        clients: clients as u32,
        groups: found.latency_groups.len() as u32,
        q: noise.and_then(|h| number(h.q)),
        p: noise.and_then(|h| number(h.p)),
        i_squared: noise.and_then(|h| number(h.i_squared)),
        fit2: found.gvf2,
        fit3: found.gvf3,
        dip_p: number(found.dip_p),
        description: describe_evidence(operations, found),
    }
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

const MIN_CLIENTS_PER_NODE: usize = 3;
/// Between the median clients of the nodes on both sides of the gap.
const MIN_RATIO: f64 = 2.0;
/// Of all pairs of a fast and a slow client.
const MIN_ORDERED_SHARE: f64 = 0.95;
/// Of the Mann-Whitney test: p < 0.01.
const MIN_Z_SCORE: f64 = 2.58;

/// The clients of one node.
struct NodeClients<'a> {
    name: &'a str,
    /// Each client's mean, ascending.
    means_us: Vec<f64>,
    median_us: f64,
}

/// Finds two groups of clients by their nodes. A rank test needs only a few requests per client,
/// so it also works for short and noisy runs.
///
/// The indexes of the fast clients, and of the slow ones.
fn split_by_node(clients: &[ClientMeanLatencies], kind: DataAccessKind) -> Option<Vec<Vec<usize>>> {
    let nodes = nodes_fastest_first(clients, kind)?;
    let gap_before = |index: usize| nodes[index].median_us / nodes[index - 1].median_us;
    let cut = (1..nodes.len()).max_by(|a, b| gap_before(*a).total_cmp(&gap_before(*b)))?;
    let (fast, slow) = nodes.split_at(cut);
    let is_split = gap_before(cut) >= MIN_RATIO && are_separated(fast, slow);
    if !is_split {
        return None;
    }
    let is_fast = |client: &usize| {
        fast.iter().any(|node| clients[*client].node.as_deref() == Some(node.name))
    };
    let (fast_clients, slow_clients) = (0..clients.len()).partition(is_fast);
    Some(vec![fast_clients, slow_clients])
}

/// `None` if a client's node is unknown, or if a node has too few clients.
fn nodes_fastest_first(
    clients: &[ClientMeanLatencies],
    kind: DataAccessKind,
) -> Option<Vec<NodeClients<'_>>> {
    let mut by_node = BTreeMap::<&str, Vec<f64>>::new();
    for client in clients {
        let mean_us = client.pooled_mean(|op| op.kind == kind).map(|mean| mean.mean_us);
        by_node.entry(client.node.as_deref()?).or_default().extend(mean_us);
    }
    let mut nodes = Vec::<NodeClients>::new();
    for (name, mut means_us) in by_node {
        if means_us.len() < MIN_CLIENTS_PER_NODE {
            return None;
        }
        means_us.sort_unstable_by(f64::total_cmp);
        let median_us = means_us[means_us.len() / 2];
        let position = nodes.partition_point(|other| other.median_us < median_us);
        nodes.insert(position, NodeClients { name, means_us, median_us });
    }
    Some(nodes)
}

/// Whether nearly every client of the fast nodes is faster than every one of the slow nodes, and
/// the Mann-Whitney test rules out chance.
fn are_separated(fast: &[NodeClients], slow: &[NodeClients]) -> bool {
    let mut ordered_pairs = 0;
    for slow_us in slow.iter().flat_map(|node| &node.means_us) {
        for node in fast {
            ordered_pairs += node.means_us.partition_point(|fast_us| fast_us < slow_us);
        }
    }
    let fast_count = count_clients(fast) as f64;
    let slow_count = count_clients(slow) as f64;
    let ordered_share = ordered_pairs as f64 / (fast_count * slow_count);
    let variance = (fast_count + slow_count + 1.0) / (12.0 * fast_count * slow_count);
    let z_score = (ordered_share - 0.5) / variance.sqrt();
    ordered_share >= MIN_ORDERED_SHARE && z_score >= MIN_Z_SCORE
}

fn count_clients(nodes: &[NodeClients]) -> usize {
    nodes.iter().map(|node| node.means_us.len()).sum()
}

/// A label with fewer groups is preferred if it explains at most this much less of the variation.
const SIMPLER_LABEL_TOLERANCE: f64 = 0.03;

/// Finds groups among the requests of one operation.
fn find_groups_within_operation(
    requests: &OperationLatencies,
    clock_resolution_us: f64,
) -> OperationGrouping {
    let bimodal_split =
        find_bimodal_split(&requests.sample, clock_resolution_us).map(|found| BimodalSplit {
            cut_us: found.valley.boundary,
            below: found.valley.fraction_below,
            medians_us: [found.fast_median, found.slow_median],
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
    grouping.description = describe_operation_grouping(&grouping);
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

/// Computes the figures of each group of clients.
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
            nodes: group.nodes.iter().map(|on| (on.node.clone(), on.count as u32)).collect(),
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
    let first_node = &group.nodes.first()?.node;
    let first = leads(first_node)?;
    let is_common = group.nodes.iter().all(|on| leads(&on.node) == Some(first));
    is_common.then_some(if first { LEADER_ROLE } else { FOLLOWER_ROLE })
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
            && op.kind == kind
        {
            weighted_sum_us += pooled.mean_us * weight as f64;
            total_weight += weight as f64;
        }
    }
    (total_weight > 0.0).then(|| weighted_sum_us / total_weight)
}

/// Decides what the search for latency groups has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum GroupingFinding {
    SeveralGroups,
    /// The data has no clients' means.
    NoClients,
    TooFewClients,
    /// The clients have too few requests for any test.
    TooFewRequests,
    /// The clients form one group, but the requests of an operation don't.
    OnlyRequestsDiffer,
    /// Neither clients nor requests form groups.
    NoGroups,
}

impl GroupingFinding {
    fn find(view: &LatencyGroupsView) -> GroupingFinding {
        let clients = view.of_client.len();
        if view.has_multiple_groups() {
            GroupingFinding::SeveralGroups
        } else if clients == 0 {
            GroupingFinding::NoClients
        } else if clients < MIN_CLIENTS_FOR_GROUPS {
            GroupingFinding::TooFewClients
        } else if view.evidence.is_empty() {
            GroupingFinding::TooFewRequests
        } else if view.requests.iter().any(has_groups) {
            GroupingFinding::OnlyRequestsDiffer
        } else {
            GroupingFinding::NoGroups
        }
    }
}

fn has_groups(requests: &OperationGrouping) -> bool {
    requests.bimodal_split.is_some()
        || requests.labels.first().is_some_and(LatencyByRequestLabel::explains_latency_groups)
}

#[cfg(test)]
mod tests {
    use fwit_stats::latency_groups::clients::{DataAccessKind, OperationMeanLatency};
    use fwit_stats::random::RandomStream;

    use super::*;

    fn operation_mean(name: &str, kind: DataAccessKind, mean_us: f64) -> OperationMeanLatency {
        OperationMeanLatency {
            op: name.into(),
            kind,
            count: 400,
            mean_us,
            sd_us: Some(0.3 * mean_us),
        }
    }

    /// Clients on nodes: (number, node, read mean, write mean).
    fn clients_on_nodes(groups: &[(usize, &str, f64, f64)]) -> Vec<ClientMeanLatencies> {
        let mut s = RandomStream::new(3, "camps", 0);
        let mut out = Vec::new();
        for &(n, node, read, write) in groups {
            for _ in 0..n {
                let near =
                    |mean: f64, s: &mut RandomStream| mean * (1.0 + 0.01 * s.standard_normal());
                out.push(ClientMeanLatencies {
                    name: format!("entity-{}", out.len()),
                    node: Some(node.into()),
                    ops: vec![
                        operation_mean("set", DataAccessKind::Write, near(write, &mut s)),
                        operation_mean("get", DataAccessKind::Read, near(read, &mut s)),
                    ],
                });
            }
        }
        out
    }

    fn three_node_roles() -> Vec<(String, bool)> {
        vec![("n1".into(), true), ("n2".into(), false), ("n3".into(), false)]
    }

    fn input_with_two_groups() -> LatencyGroupInput {
        LatencyGroupInput {
            clients: clients_on_nodes(&[
                (16, "n1", 2_500.0, 10_000.0),
                (17, "n2", 1_200.0, 13_000.0),
                (17, "n3", 1_200.0, 13_000.0),
            ]),
            roles: three_node_roles(),
            ..LatencyGroupInput::default()
        }
    }

    #[test]
    fn describes_two_groups_with_nodes_role_and_speed() {
        let view = find_latency_groups(&input_with_two_groups());
        assert_eq!(
            view.headline,
            "Two groups of clients: 34 on n2, n3 (followers) and 16 on n1 (leader)."
        );
        let detail = &view.details[0];
        assert!(detail.starts_with("The follower group reads 2.1 times faster (1.2"), "{detail}");
        assert!(detail.contains(" and writes 1.3 times slower ("), "{detail}");
        assert_eq!((view.by.as_deref(), view.groups.len()), (Some("reads"), 2));
        assert_eq!((view.of_client[0], view.of_client[49]), (Some(1), Some(0)));
        assert_eq!(view.groups[0].nodes, [("n2".into(), 17), ("n3".into(), 17)]);
        assert_eq!(view.groups[1].name, "leader group");
        assert_eq!(view.groups[0].ops[1].unwrap().count, 34 * 400);
        assert!(view.rank_correlation.unwrap() < -0.5);
        let reads = &view.evidence[0];
        assert!(
            reads.groups == 2
                && reads.fit2 > 0.95
                && reads.description.contains("two groups explain 99 %"),
            "{reads:?}"
        );
    }

    #[test]
    fn describes_a_single_group_with_its_evidence() {
        let mut input = input_with_two_groups();
        input.clients =
            clients_on_nodes(&[(25, "n1", 2_000.0, 9_000.0), (25, "n2", 2_000.0, 9_000.0)]);
        let view = find_latency_groups(&input);
        assert!(
            view.headline.starts_with("All clients are about equally fast"),
            "{}",
            view.headline
        );
        assert!(
            !view.has_multiple_groups()
                && view.groups.len() == 1
                && view.of_client.iter().all(|c| *c == Some(0))
        );
        assert!(
            view.evidence[0].description.contains("no further apart than"),
            "{:?}",
            view.evidence
        );
    }

    #[test]
    fn describes_three_groups_on_nodes_without_a_role() {
        let view = find_latency_groups(&LatencyGroupInput {
            clients: clients_on_nodes(&[
                (10, "n1", 500.0, 9e3),
                (10, "n2", 1_000.0, 9e3),
                (10, "n3", 2_000.0, 9e3),
            ]),
            ..LatencyGroupInput::default()
        });
        assert_eq!(view.headline, "Three groups of clients: 10 on n1, 10 on n2 and 10 on n3.");
        let means = Vec::from_iter(
            view.groups.iter().map(|group| (group.read_us.unwrap() / 100.0).round()),
        );
        assert_eq!([means[0], means[2]], [5.0, 20.0]);
    }

    #[test]
    fn reports_too_few_clients_or_samples() {
        let none = find_latency_groups(&LatencyGroupInput::default());
        assert!(none.headline.contains("no clients") && none.groups.is_empty());
        let few = find_latency_groups(&LatencyGroupInput {
            clients: clients_on_nodes(&[(4, "n1", 1e3, 1e3)]),
            ..LatencyGroupInput::default()
        });
        assert_eq!(
            few.headline,
            "Too few clients to fall into groups: 4, and two groups take 6 at least."
        );
        let mut rare = input_with_two_groups();
        rare.clients.iter_mut().for_each(|client| client.node = None);
        rare.clients.iter_mut().flat_map(|e| &mut e.ops).for_each(|o| o.count = 1);
        assert!(
            find_latency_groups(&rare).headline.starts_with("Too few successful requests"),
            "{}",
            find_latency_groups(&rare).headline
        );
    }

    #[test]
    fn detects_bimodal_requests_within_one_client_group() {
        let mut s = RandomStream::new(5, "requests", 0);
        let mut draw = |n: usize, median: f64| -> BucketedSample {
            let v: Vec<f64> = (0..n).map(|_| s.lognormal(median, 0.1).round()).collect();
            BucketedSample::from_values(&v, 1.0).unwrap()
        };
        let near = draw(2_000, 1_200.0);
        let far = draw(1_500, 2_500.0);
        let both = BucketedSample::new([near.buckets(), far.buckets()].concat());
        // The two histograms do not overlap here, so their buckets can simply be concatenated.
        let sample = both.unwrap();
        let labels = vec![
            LatenciesByLabel {
                label: "role".into(),
                groups: vec![("leader".into(), far.clone()), ("followers".into(), near.clone())],
            },
            LatenciesByLabel {
                label: "node".into(),
                groups: vec![("n1".into(), far), ("n2".into(), near)],
            },
        ];
        let input = LatencyGroupInput {
            clients: clients_on_nodes(&[(20, "n1", 1_700.0, 9e3)]),
            requests: vec![OperationLatencies { op: "get".into(), sample, labels }],
            ..LatencyGroupInput::default()
        };
        let view = find_latency_groups(&input);
        assert_eq!(
            view.headline,
            "One group of clients: the means of the 20 clients form no groups."
        );
        assert!(view.details[0].contains("two groups, at get"), "{:?}", view.details);
        assert!(view.requests[0].description.contains("the role of the node asked explains 9"));
        let get = &view.requests[0];
        assert!(
            get.description.starts_with("Two groups: 57 % around 1.2")
                && get.bimodal_split.unwrap().dip_p.unwrap() < 0.01,
            "{get:?}"
        );
    }

    #[test]
    fn the_clock_step_is_read_from_the_environment() {
        assert_eq!(
            (
                parse_clock_resolution_us("100 µs"),
                parse_clock_resolution_us("1.00 ms"),
                parse_clock_resolution_us("unknown"),
                parse_clock_resolution_us("")
            ),
            (100.0, 1_000.0, 0.0, 0.0)
        );
    }

    #[test]
    fn few_noisy_requests_show_a_slow_node_but_rarely_invent_one() {
        let count_found = |leader_us: f64, per_node: usize| {
            (0..200)
                .filter(|seed| {
                    let mut random = RandomStream::new(*seed, "noise", 0);
                    let mut clients = clients_on_nodes(
                        &[("n1", leader_us), ("n2", 1e3), ("n3", 1e3)]
                            .map(|(node, us)| (per_node, node, us, 1e3)),
                    );
                    for op in clients.iter_mut().flat_map(|client| &mut client.ops) {
                        (op.count, op.mean_us) = (5, random.lognormal(op.mean_us, 0.5));
                    }
                    find_latency_groups(&LatencyGroupInput { clients, ..Default::default() })
                        .has_multiple_groups()
                })
                .count()
        };
        for per_node in [4, 17] {
            assert!(count_found(1e4, per_node) >= 190 && count_found(1e3, per_node) <= 6);
        }
    }
}
