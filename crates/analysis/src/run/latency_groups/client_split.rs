//! Splits clients into groups by their mean latencies.

use std::collections::BTreeMap;

use fwit_stats::latency_groups::clients::{
    ClientClustering, ClientMeanLatencies, DataAccessKind, PooledMeanLatency, cluster_clients,
};

use super::by_node::split_by_node;
use super::descriptions::describe_evidence;
use super::view::GroupingEvidence;
use super::{MIN_CLIENTS_FOR_GROUPS, MIN_SAMPLES_PER_CLIENT};

/// Several groups of clients, and the operations whose means separate them.
pub(super) struct ClientSplit {
    /// As in [`GroupingEvidence::operations`].
    pub operations: &'static str,
    /// The indexes of each group's clients.
    pub groups: Vec<Vec<usize>>,
}

/// The split by the first kind of operations that has one, and the results of the tests.
pub(super) fn split_clients(
    clients: &[ClientMeanLatencies],
) -> (Option<ClientSplit>, Vec<GroupingEvidence>) {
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
