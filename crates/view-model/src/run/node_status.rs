//! The status of a run's nodes, one row each: role, round-trip time, share of the requests and
//! errors.

use fwit_analysis::judgement::run_findings::is_unresponsive;
use fwit_analysis::run::view::Percentile;
use fwit_analysis::run::view::{NodeRecord, RunView, StatsRow};
use fwit_quantities::units::Micros;

use crate::number_format::{
    format_count_with_noun, format_integer, format_percent, join_some_with_and,
};
use crate::tone::ColorTone;

const MAX_NODES_SHOWN: usize = 8;

/// A node counts as slow or distant if its time is at least this multiple of the best node's, and
/// also exceeds it by [`SLOW_NODE_MIN_EXCESS_US`].
const SLOW_NODE_MIN_RATIO: u64 = 5;
const SLOW_NODE_MIN_EXCESS_US: u64 = 10_000;
/// A node needs this many successful requests to be reported as slow.
const SLOW_NODE_MIN_SUCCESSES: u64 = 20;

/// A node in the live view or a result.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeStatusRow {
    pub name: String,
    /// `leader`, or empty.
    pub role: &'static str,
    /// Its round-trip time, or the problem.
    pub state: String,
    /// Its share of a run's requests, 0 to 1.
    pub share: Option<f64>,
    /// A description of its requests and errors.
    pub requests: String,
    pub tone: ColorTone,
}

/// How many times longer a time is than the shortest of all, if that is worth a warning.
pub fn notable_slowdown_factor(us: u64, all: impl Iterator<Item = u64>) -> Option<u64> {
    let min_us = all.min()?.max(1);
    (us / min_us >= SLOW_NODE_MIN_RATIO && us - min_us >= SLOW_NODE_MIN_EXCESS_US)
        .then(|| us / min_us)
}

/// A warning if a node that received requests has a much higher RTT or latency than another.
pub fn describe_slow_node(run: &RunView, node: &NodeRecord) -> Option<String> {
    // Other tools also log samples without an address, such as scripts. These are not a node.
    let is_node = |node: &&NodeRecord| run.file.source.is_none() || !node.url.is_empty();
    let comparable = |node| {
        stats_row_for_node(run, node).filter(|row| row.successes() >= SLOW_NODE_MIN_SUCCESSES)
    };
    let rows = || run.file.nodes.iter().filter(is_node).filter_map(comparable);
    let row = Some(node).filter(is_node).and_then(comparable)?;
    let rtts = run.file.nodes.iter().filter_map(NodeRecord::round_trip_us);
    let problem = match node.round_trip_us().and_then(|us| notable_slowdown_factor(us, rtts)) {
        Some(times) => format!("has {times} times the round-trip time of the nearest node"),
        // Requests to a leader, and redirected ones, are slower for other reasons.
        None if node.leads == Some(true) || row.redirected > 0 => return None,
        None => {
            let times = notable_slowdown_factor(
                row.cluster.at_us[Percentile::P50],
                rows().map(|row| row.cluster.at_us[Percentile::P50]),
            )?;
            format!("takes {times} times as long as the fastest node")
        }
    };
    Some(format!("{} {problem}.", node.name))
}

fn stats_row_for_node<'a>(run: &'a RunView, node: &NodeRecord) -> Option<&'a StatsRow> {
    run.by_node.iter().find(|row| row.node.as_ref() == Some(&node.name))
}

/// `n1`, `n1 and n2`, `n1, n2 and 3 more`.
pub fn format_node_names(nodes: &[&NodeRecord]) -> String {
    join_some_with_and(&Vec::from_iter(nodes.iter().map(|node| &node.name)), 3)
}

/// The rows of a run's nodes, and the number of nodes omitted. If there are many, failing nodes,
/// the leader and the busiest nodes come first. While the run `is_starting`, a node that has not
/// responded yet is not reported as failing.
pub fn node_status_rows(run: &RunView, is_starting: bool) -> (Vec<NodeStatusRow>, usize) {
    let line = |node: &NodeRecord| {
        let first = stats_row_for_node(run, node).cloned().unwrap_or_default();
        let row = first.at_last_hop();
        let is_slow = node.leads != Some(true) && describe_slow_node(run, node).is_some();
        let (tone, state) = match node.round_trip_us() {
            Some(us) => (
                if is_slow { ColorTone::Warn } else { ColorTone::Plain },
                format!("RTT {}", Micros(us)),
            ),
            None if is_starting && row.errors() == 0 && !run.is_simulated() => {
                (ColorTone::Faint, "asking…".into())
            }
            None if is_unresponsive(run, node) => (ColorTone::Bad, "no response".into()),
            None => (ColorTone::Plain, String::new()),
        };
        let mut requests = if run.total.redirected > 0
            && run.file.source.is_none()
            && first.issued + row.issued > 0
        {
            let is_known = run.by_node.iter().any(|row| row.last_hop_outcomes.is_some());
            let served = if is_known {
                format!("{} served, ", format_integer(row.successes()))
            } else {
                String::new()
            };
            format!("{served}{} contacted first", format_integer(first.issued))
        } else if row.issued == 0 {
            "no requests".into()
        } else {
            format_count_with_noun(row.issued, "request")
        };
        if row.issued == 0 && tone == ColorTone::Plain && run.total.issued > 0 && run.is_sticky() {
            let has_all = |node| {
                stats_row_for_node(run, node).is_some_and(|row| row.issued == run.total.issued)
            };
            if run.file.nodes.iter().any(|other| other.leads == Some(true) && has_all(other)) {
                requests += ": all clients use the leader";
            }
        }
        if row.errors() > 0 {
            requests += &format!(
                ", {} failed ({})",
                format_percent(row.error_share()),
                crate::run::table_cells::format_error_outcomes(&row)
            );
        }
        if is_slow {
            requests += &format!(", slow: p50 {}", Micros(row.cluster.at_us[Percentile::P50]));
        }
        NodeStatusRow {
            name: node.name.clone(),
            role: if node.leads == Some(true) { "leader" } else { "" },
            state,
            share: Some(row.issued as f64 / run.total.issued.max(1) as f64),
            requests,
            tone: if row.error_share() > 0.5 { ColorTone::Bad } else { tone },
        }
    };
    let mut all: Vec<NodeStatusRow> = run.file.nodes.iter().map(line).collect();
    if all.len() > MAX_NODES_SHOWN {
        let rank = |line: &NodeStatusRow| (line.tone == ColorTone::Bad, !line.role.is_empty());
        all.sort_by(|a, b| {
            rank(b).cmp(&rank(a)).then(b.share.unwrap_or(0.0).total_cmp(&a.share.unwrap_or(0.0)))
        });
    }
    let more = all.len().saturating_sub(MAX_NODES_SHOWN);
    all.truncate(MAX_NODES_SHOWN);
    (all, more)
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    fn node_with_rtt(name: String, rtt_us: Option<u64>) -> NodeRecord {
        NodeRecord { name, rtt_us, status_requests: 1, ..NodeRecord::default() }
    }

    #[test]
    fn truncated_list_includes_unresponsive_node() {
        let mut run = sample_run_view("a", 1.0);
        run.file.nodes = (0..20).map(|i| node_with_rtt(format!("n{i}"), Some(1_000))).collect();
        run.file.nodes[19].rtt_us = None;
        let (rows, more) = node_status_rows(&run, false);
        assert_eq!((rows.len(), more), (8, 12));
        assert!(
            node_status_rows(&run, true).0.iter().all(|line| line.tone != ColorTone::Bad),
            "it may still answer"
        );
        assert!(
            rows[0].tone == ColorTone::Bad
                && rows[0].name == "n19"
                && rows[0].state == "no response"
        );
        assert_eq!(rows[1].state, "RTT 1.00 ms");
    }

    #[test]
    fn older_files_show_no_rtt() {
        let mut run = sample_run_view("a", 1.0);
        run.file.nodes = vec![node_with_rtt("n1".into(), None), node_with_rtt("n2".into(), None)];
        let (rows, _) = node_status_rows(&run, false);
        assert!(rows.iter().all(|line| line.state.is_empty() && line.tone == ColorTone::Plain));
    }
}
