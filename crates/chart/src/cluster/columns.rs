//! Chooses the columns of a cluster's picture. Short of room, followers fold into one.

use super::{ClusterChart, ClusterNode, NodeReads, NodeRole};

/// CSS pixels.
const MIN_COLUMN_WIDTH: f64 = 92.0;
/// Read latencies that differ by less are alike.
const MAX_ALIKE_RATIO: f64 = 1.5;

/// One node, or the sum of several.
#[derive(Clone, Debug)]
pub(super) struct Column {
    /// Indexes of the chart's nodes.
    members: Vec<usize>,
    /// With the fastest reads of its members.
    pub sum: ClusterNode,
    pub slowest_reads: NodeReads,
}

impl Column {
    pub fn only_member(&self) -> Option<usize> {
        if let [only] = self.members[..] { Some(only) } else { None }
    }

    pub fn member_count(&self) -> usize {
        self.members.len()
    }

    fn add(&mut self, other: Column) {
        let (sum, more) = (&mut self.sum, other.sum);
        self.members.extend(other.members);
        sum.clients = sum.clients.zip(more.clients).map(|(own, more)| own.saturating_add(more));
        sum.in_progress = sum.in_progress.zip(more.in_progress).map(|(own, more)| own + more);
        sum.share += more.share;
        sum.redirects_per_s += more.redirects_per_s;
        sum.forwards |= more.forwards;
        sum.reads = combine_reads(sum.reads, more.reads, f64::min);
        self.slowest_reads = combine_reads(self.slowest_reads, other.slowest_reads, f64::max);
        if sum.problem != more.problem {
            sum.problem = "problems".into();
        }
    }

    fn is_like(&self, other: &Column) -> bool {
        let have_alike_reads = match (self.sum.reads, other.sum.reads) {
            (NodeReads::MedianUs(a), NodeReads::MedianUs(b)) => {
                a.max(b) < MAX_ALIKE_RATIO * a.min(b)
            }
            (own, other) => own == other,
        };
        have_alike_reads && self.sum.problem == other.sum.problem
    }
}

fn combine_reads(a: NodeReads, b: NodeReads, choose: fn(f64, f64) -> f64) -> NodeReads {
    match (a, b) {
        (NodeReads::MedianUs(a), NodeReads::MedianUs(b)) => NodeReads::MedianUs(choose(a, b)),
        (NodeReads::None, _) | (_, NodeReads::MedianUs(_)) => b,
        _ => a,
    }
}

/// From left to right. It folds as little as the width allows: nothing, followers that are alike,
/// those that are equally healthy, or all followers.
pub(super) fn choose_columns(chart: &ClusterChart, width: f64) -> Vec<Column> {
    let steps: [fn(&Column, &Column) -> bool; 4] = [
        |_, _| false,
        Column::is_like,
        |a, b| a.sum.problem.is_empty() == b.sum.problem.is_empty(),
        |_, _| true,
    ];
    let mut columns = Vec::new();
    for belong_together in steps {
        columns = fold(chart, belong_together);
        if columns.len() as f64 * MIN_COLUMN_WIDTH <= width {
            break;
        }
    }
    let first_leader = columns
        .iter()
        .position(|it| it.only_member().is_some_and(|it| Some(it) == chart.first_leader));
    if let Some(position) = first_leader {
        let middle = columns.remove(position);
        columns.insert(columns.len() / 2, middle);
    }
    columns
}

fn fold(chart: &ClusterChart, belong_together: fn(&Column, &Column) -> bool) -> Vec<Column> {
    let mut columns = Vec::<Column>::new();
    let follows = |column: &Column| column.sum.role != NodeRole::Leader;
    for (index, node) in chart.nodes.iter().enumerate() {
        let own = Column { members: vec![index], sum: node.clone(), slowest_reads: node.reads };
        let takes = |it: &&mut Column| follows(it) && follows(&own) && belong_together(it, &own);
        match columns.iter_mut().find(takes) {
            Some(column) => column.add(own),
            None => columns.push(own),
        }
    }
    columns
}
