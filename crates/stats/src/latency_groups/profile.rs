//! Profiles latency groups: the clients and nodes of each group, with all operations side by side.
//! This can show why there are two groups. For example, the clients with fast reads are often those
//! with slow writes.

use super::clients::{ClientMeanLatencies, DataAccessKind, PooledMeanLatency};
use crate::correlation::{pearson_correlation, spearman_correlation};
use crate::error::StatsError;

/// How many clients of a group are on one node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeClients {
    pub node: String,
    pub count: usize,
}

#[derive(Debug, Clone, PartialEq)]
pub struct GroupProfile {
    /// Names of its clients.
    pub members: Vec<String>,
    /// Their nodes, with the number of clients on each, most frequent first. Clients without a node
    /// are omitted.
    pub nodes: Vec<NodeClients>,
    /// Mean of each operation (in the order of [`LatencyGroupProfiles::ops`]); `None` if no client
    /// of the group has finished one.
    pub ops: Vec<Option<PooledMeanLatency>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProfiledOperation {
    pub name: String,
    pub kind: DataAccessKind,
}

/// All groups side by side.
#[derive(Debug, Clone, PartialEq)]
pub struct LatencyGroupProfiles {
    /// The operations, in the order of their first appearance.
    pub ops: Vec<ProfiledOperation>,
    /// The groups, in the order given.
    pub latency_groups: Vec<GroupProfile>,
    /// Pearson's correlation of the clients' mean latencies of reads and writes. `None` for fewer
    /// than 3 clients, or if the means don't vary.
    pub pearson: Option<f64>,
    /// Spearman's correlation of the same means.
    pub spearman: Option<f64>,
}

/// Profiles groups that are given as indices into `clients` (see
/// [`super::clients::cluster_clients`]).
pub fn profile_latency_groups(
    clients: &[ClientMeanLatencies],
    latency_groups: &[Vec<usize>],
) -> Result<LatencyGroupProfiles, StatsError> {
    if let Some(&bad) = latency_groups.iter().flatten().find(|&&i| i >= clients.len()) {
        let high = clients.len() as f64 - 1.0;
        return Err(StatsError::OutOfRange {
            subject: "a group's client",
            value: bad as f64,
            low: 0.0,
            high,
        });
    }
    let mut ops: Vec<ProfiledOperation> = Vec::new();
    for o in clients.iter().flat_map(|e| &e.ops) {
        if !ops.iter().any(|known| known.name == o.op) {
            ops.push(ProfiledOperation { name: o.op.clone(), kind: o.kind });
        }
    }
    let latency_groups: Vec<GroupProfile> =
        latency_groups.iter().map(|c| profile_one_group(clients, c, &ops)).collect();
    let mean_of =
        |kind| move |e: &ClientMeanLatencies| e.pooled_mean(|o| o.kind == kind).map(|m| m.mean_us);
    let (reads, writes): (Vec<f64>, Vec<f64>) = clients
        .iter()
        .filter_map(|e| {
            Some((mean_of(DataAccessKind::Read)(e)?, mean_of(DataAccessKind::Write)(e)?))
        })
        .unzip();
    let pearson = pearson_correlation(&reads, &writes);
    let spearman = spearman_correlation(&reads, &writes);
    Ok(LatencyGroupProfiles { ops, latency_groups, pearson, spearman })
}

fn profile_one_group(
    clients: &[ClientMeanLatencies],
    members: &[usize],
    ops: &[ProfiledOperation],
) -> GroupProfile {
    let mut nodes: Vec<NodeClients> = Vec::new();
    for node in members.iter().filter_map(|&i| clients[i].node.as_ref()) {
        match nodes.iter_mut().find(|known| known.node == *node) {
            Some(known) => known.count += 1,
            None => nodes.push(NodeClients { node: node.clone(), count: 1 }),
        }
    }
    nodes.sort_by(|a, b| b.count.cmp(&a.count).then(a.node.cmp(&b.node)));
    // All requests of the group together, as if a single client had sent them.
    let all = ClientMeanLatencies {
        name: String::new(),
        node: None,
        ops: members.iter().flat_map(|&i| clients[i].ops.iter().cloned()).collect(),
    };
    GroupProfile {
        members: members.iter().map(|&i| clients[i].name.clone()).collect(),
        nodes,
        ops: ops.iter().map(|op| all.pooled_mean(|o| o.op == op.name)).collect(),
    }
}
