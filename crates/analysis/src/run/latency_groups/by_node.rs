//! Finds two groups of clients by their nodes. A rank test needs only a few requests per client,
//! so it also works for short and noisy runs.

use std::collections::BTreeMap;

use fwit_stats::latency_groups::clients::{ClientMeanLatencies, DataAccessKind};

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

/// The indexes of the fast clients, and of the slow ones.
pub(super) fn split_by_node(
    clients: &[ClientMeanLatencies],
    kind: DataAccessKind,
) -> Option<Vec<Vec<usize>>> {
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
