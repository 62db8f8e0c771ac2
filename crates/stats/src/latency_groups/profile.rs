//! Profiles latency groups: the clients and nodes of each group, all operations side by side, and
//! the findings as text. This can show why there are two groups. For example, the clients with fast
//! reads are often those with slow writes.

use super::super::error::StatsError;
use super::clients::{ClientMeanLatencies, DataAccessKind, PooledMeanLatency};

/// Groups whose means differ by less than this fraction count as equally fast.
const MIN_REPORTED_DIFFERENCE: f64 = 0.10;
/// A weaker rank correlation of reads and writes, of either sign, is not mentioned.
const MIN_REPORTED_CORRELATION: f64 = 0.5;

#[derive(Debug, Clone, PartialEq)]
pub struct GroupProfile {
    /// Names of its clients.
    pub members: Vec<String>,
    /// Their nodes, with the number of clients on each, most frequent first. Clients without a node
    /// are omitted.
    pub nodes: Vec<(String, usize)>,
    /// Mean of each operation (in the order of [`LatencyGroupProfiles::ops`]); `None` if no client
    /// of the group has finished one.
    pub ops: Vec<Option<PooledMeanLatency>>,
}

/// All groups side by side.
#[derive(Debug, Clone, PartialEq)]
pub struct LatencyGroupProfiles {
    /// The operations, in the order of their first appearance.
    pub ops: Vec<(String, DataAccessKind)>,
    /// The groups, in the order given.
    pub latency_groups: Vec<GroupProfile>,
    /// Pearson's correlation of the clients' mean latencies of reads and writes. `None` for fewer
    /// than 3 clients, or if the means don't vary.
    pub pearson: Option<f64>,
    /// Spearman's correlation of the same means.
    pub spearman: Option<f64>,
    /// The findings as text.
    pub findings: Vec<String>,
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
    let mut ops: Vec<(String, DataAccessKind)> = Vec::new();
    for o in clients.iter().flat_map(|e| &e.ops) {
        if !ops.iter().any(|(name, _)| *name == o.op) {
            ops.push((o.op.clone(), o.kind));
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
    let spearman = pearson_correlation(&average_ranks(&reads), &average_ranks(&writes));
    let findings = describe_group_differences(&ops, &latency_groups, spearman);
    Ok(LatencyGroupProfiles { ops, latency_groups, pearson, spearman, findings })
}

fn profile_one_group(
    clients: &[ClientMeanLatencies],
    members: &[usize],
    ops: &[(String, DataAccessKind)],
) -> GroupProfile {
    let mut nodes: Vec<(String, usize)> = Vec::new();
    for node in members.iter().filter_map(|&i| clients[i].node.as_ref()) {
        match nodes.iter_mut().find(|(name, _)| name == node) {
            Some((_, count)) => *count += 1,
            None => nodes.push((node.clone(), 1)),
        }
    }
    nodes.sort_by(|(name_a, count_a), (name_b, count_b)| {
        count_b.cmp(count_a).then(name_a.cmp(name_b))
    });
    // All requests of the group together, as if a single client had sent them.
    let all = ClientMeanLatencies {
        name: String::new(),
        node: None,
        ops: members.iter().flat_map(|&i| clients[i].ops.iter().cloned()).collect(),
    };
    GroupProfile {
        members: members.iter().map(|&i| clients[i].name.clone()).collect(),
        nodes,
        ops: ops.iter().map(|(name, _)| all.pooled_mean(|o| o.op == *name)).collect(),
    }
}

/// The mean latencies of one operation in the first group and in another one.
struct OperationMeans<'a> {
    name: &'a str,
    first_us: f64,
    other_us: f64,
}

/// The operations at which the first group is clearly faster, or slower, than another one.
#[derive(Default)]
struct GroupDifferences<'a> {
    faster: Vec<OperationMeans<'a>>,
    slower: Vec<OperationMeans<'a>>,
}

impl<'a> GroupDifferences<'a> {
    fn find(
        ops: &'a [(String, DataAccessKind)],
        first: &GroupProfile,
        other: &GroupProfile,
    ) -> Self {
        let is_clearly_below = |a: f64, b: f64| a < b * (1.0 - MIN_REPORTED_DIFFERENCE);
        let mut differences = Self::default();
        for (index, (name, _)) in ops.iter().enumerate() {
            let (Some(first), Some(other)) = (first.ops[index], other.ops[index]) else { continue };
            let means = OperationMeans { name, first_us: first.mean_us, other_us: other.mean_us };
            if is_clearly_below(means.first_us, means.other_us) {
                differences.faster.push(means);
            } else if is_clearly_below(means.other_us, means.first_us) {
                differences.slower.push(means);
            }
        }
        differences
    }

    fn describe(&self) -> String {
        let faster = list_operations(&self.faster);
        let slower = list_operations(&self.slower);
        match (self.faster.as_slice(), self.slower.as_slice()) {
            ([], []) => "within 10 % of each other at every operation".to_owned(),
            (_, []) => format!("faster at {faster}"),
            ([], _) => format!("slower at {slower}"),
            _ => format!("faster at {faster}, but slower at {slower}"),
        }
    }
}

/// "get (1.20 ms against 14.0 ms), set (…)".
fn list_operations(operations: &[OperationMeans<'_>]) -> String {
    let texts = operations.iter().map(|means| {
        let first = format_us_as_ms(means.first_us);
        let other = format_us_as_ms(means.other_us);
        format!("{} ({first} against {other})", means.name)
    });
    Vec::from_iter(texts).join(", ")
}

/// One sentence for each group after the first, and one for a strong correlation.
fn describe_group_differences(
    ops: &[(String, DataAccessKind)],
    latency_groups: &[GroupProfile],
    spearman: Option<f64>,
) -> Vec<String> {
    let [first, _, ..] = latency_groups else { return Vec::new() };
    let mut sentences = Vec::new();
    for (index, other) in latency_groups.iter().enumerate().skip(1) {
        sentences.push(format!(
            "Latency group 1 ({}) against group {} ({}): {}.",
            describe_group_members(first),
            index + 1,
            describe_group_members(other),
            GroupDifferences::find(ops, first, other).describe()
        ));
    }
    if let Some(correlation) = spearman
        && correlation.abs() >= MIN_REPORTED_CORRELATION
    {
        sentences.push(describe_read_write_correlation(correlation));
    }
    sentences
}

fn describe_read_write_correlation(correlation: f64) -> String {
    let size = correlation.abs();
    if correlation < 0.0 {
        format!(
            "Clients that read fast write slowly (rank correlation \u{2212}{size:.2}): as when \
             each node serves reads itself and forwards writes to the leader."
        )
    } else {
        format!(
            "Clients that read fast also write fast (rank correlation {size:.2}): as when a whole \
             node is near or idle."
        )
    }
}

/// "12 clients, all on n1", "38 clients: 20 on n2, 18 on n3".
fn describe_group_members(group: &GroupProfile) -> String {
    let n = group.members.len();
    let clients = if n == 1 { "1 client".to_owned() } else { format!("{n} clients") };
    match group.nodes.as_slice() {
        [] => clients,
        [(node, count)] if *count == n => format!("{clients}, all on {node}"),
        nodes => {
            let list: Vec<String> =
                nodes.iter().map(|(node, count)| format!("{count} on {node}")).collect();
            format!("{clients}: {}", list.join(", "))
        }
    }
}

fn format_us_as_ms(us: f64) -> String {
    let ms = us / 1000.0;
    if ms >= 100.0 {
        format!("{ms:.0} ms")
    } else if ms >= 10.0 {
        format!("{ms:.1} ms")
    } else {
        format!("{ms:.2} ms")
    }
}

/// Pearson's correlation. `None` for fewer than 3 pairs, or if one side does not vary.
pub fn pearson_correlation(x: &[f64], y: &[f64]) -> Option<f64> {
    let n = x.len();
    if n < 3 || n != y.len() {
        return None;
    }
    let mean = |v: &[f64]| v.iter().sum::<f64>() / n as f64;
    let mx = mean(x);
    let my = mean(y);
    let mut xy = 0.0;
    let mut xx = 0.0;
    let mut yy = 0.0;
    for (a, b) in x.iter().zip(y) {
        xy += (a - mx) * (b - my);
        xx += (a - mx) * (a - mx);
        yy += (b - my) * (b - my);
    }
    let scale = (xx * yy).sqrt();
    (scale > 0.0 && scale.is_finite()).then(|| (xy / scale).clamp(-1.0, 1.0))
}

/// Ranks from 1. Equal values share their mean rank. The correlation of the ranks is Spearman's.
pub fn average_ranks(x: &[f64]) -> Vec<f64> {
    let mut order: Vec<usize> = (0..x.len()).collect();
    order.sort_by(|a, b| x[*a].total_cmp(&x[*b]));
    let mut out = vec![0.0; x.len()];
    let mut from = 0;
    for group in order.chunk_by(|a, b| x[*a] == x[*b]) {
        let to = from + group.len();
        for i in group {
            out[*i] = (from + to + 1) as f64 / 2.0;
        }
        from = to;
    }
    out
}
