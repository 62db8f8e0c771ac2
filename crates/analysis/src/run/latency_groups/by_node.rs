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

/// The indexes of the fast clients, and of the slow ones.
pub(super) fn split_by_node(
    clients: &[ClientMeanLatencies],
    kind: DataAccessKind,
) -> Option<Vec<Vec<usize>>> {
    let mut by_node = BTreeMap::<&str, Vec<f64>>::new();
    for client in clients {
        let mean_us = client.pooled_mean(|op| op.kind == kind).map(|mean| mean.mean_us);
        by_node.entry(client.node.as_deref()?).or_default().extend(mean_us);
    }
    let mut nodes = Vec::<(f64, &str, Vec<f64>)>::new();
    for (name, mut means) in by_node {
        if means.len() < MIN_CLIENTS_PER_NODE {
            return None;
        }
        means.sort_unstable_by(f64::total_cmp);
        let median = means[means.len() / 2];
        nodes.insert(nodes.partition_point(|(other, ..)| *other < median), (median, name, means));
    }
    let gap = |index: &usize| nodes[*index].0 / nodes[index - 1].0;
    let cut = (1..nodes.len()).max_by(|a, b| gap(a).total_cmp(&gap(b)))?;
    let (fast, slow) = nodes.split_at(cut);
    let [a, b] =
        [fast, slow].map(|side| side.iter().map(|(.., means)| means.len() as f64).sum::<f64>());
    let count_faster = |us: &f64| {
        fast.iter().map(|(.., means)| means.partition_point(|other| other < us) as f64).sum::<f64>()
    };
    let share = slow.iter().flat_map(|(.., means)| means).map(count_faster).sum::<f64>() / (a * b);
    let z_score = (share - 0.5) / ((a + b + 1.0) / (12.0 * a * b)).sqrt();
    let (first, second) = (0..clients.len()).partition(|index| {
        fast.iter().any(|(_, name, _)| clients[*index].node.as_deref() == Some(name))
    });
    (gap(&cut) >= MIN_RATIO && share >= MIN_ORDERED_SHARE && z_score >= MIN_Z_SCORE)
        .then(|| vec![first, second])
}
