//! The status of a run's nodes, one row each: role, round-trip time, share of the requests and
//! errors.

use fwit_analysis::judgement::run_findings::is_unresponsive;
use fwit_analysis::run::view::Percentile;
use fwit_analysis::run::view::{NodeRecord, RunView, StatsRow};
use fwit_quantities::units::Micros;

use super::table_cells::format_error_outcomes;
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
/// A node with a larger share of errors is shown as failing.
const FAILING_NODE_ERROR_SHARE: f64 = 0.5;
const MAX_NAMED_NODES: usize = 3;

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

/// How many times a node's time is that of the best node.
enum Slowness {
    RoundTrip(u64),
    Latency(u64),
}

/// The figures of a node, if they can be compared with those of other nodes.
fn comparable_row<'a>(run: &'a RunView, node: &NodeRecord) -> Option<&'a StatsRow> {
    // Other tools also log samples without an address, such as scripts. These are not a node.
    if run.file.source.is_some() && node.url.is_empty() {
        return None;
    }
    stats_row_for_node(run, node).filter(|row| row.successes() >= SLOW_NODE_MIN_SUCCESSES)
}

fn find_slowness(run: &RunView, node: &NodeRecord) -> Option<Slowness> {
    let row = comparable_row(run, node)?;
    let rtts = run.file.nodes.iter().filter_map(NodeRecord::round_trip_us);
    if let Some(times) = node.round_trip_us().and_then(|us| notable_slowdown_factor(us, rtts)) {
        return Some(Slowness::RoundTrip(times));
    }
    // Requests to a leader, and redirected ones, are slower for other reasons.
    if node.leads == Some(true) || row.redirected > 0 {
        return None;
    }
    let rows = run.file.nodes.iter().filter_map(|other| comparable_row(run, other));
    notable_slowdown_factor(median_us(row), rows.map(median_us)).map(Slowness::Latency)
}

/// A warning if a node that received requests has a much higher RTT or latency than another.
pub fn describe_slow_node(run: &RunView, node: &NodeRecord) -> Option<String> {
    let name = &node.name;
    Some(match find_slowness(run, node)? {
        Slowness::RoundTrip(times) => {
            format!("{name} has {times} times the round-trip time of the nearest node.")
        }
        Slowness::Latency(times) => {
            format!("{name} takes {times} times as long as the fastest node.")
        }
    })
}

fn median_us(row: &StatsRow) -> u64 {
    row.cluster.at_us[Percentile::P50]
}

fn stats_row_for_node<'a>(run: &'a RunView, node: &NodeRecord) -> Option<&'a StatsRow> {
    run.by_node.iter().find(|row| row.node.as_ref() == Some(&node.name))
}

/// `n1`, `n1 and n2`, `n1, n2 and 3 more`.
pub fn format_node_names(nodes: &[&NodeRecord]) -> String {
    join_some_with_and(&Vec::from_iter(nodes.iter().map(|node| &node.name)), MAX_NAMED_NODES)
}

/// The rows of a run's nodes, and the number of nodes omitted. If there are many, failing nodes,
/// the leader and the busiest nodes come first. While the run `is_starting`, a node that has not
/// responded yet is not reported as failing.
pub fn node_status_rows(run: &RunView, is_starting: bool) -> (Vec<NodeStatusRow>, usize) {
    let mut rows =
        Vec::from_iter(run.file.nodes.iter().map(|node| node_status_row(run, node, is_starting)));
    let omitted = rows.len().saturating_sub(MAX_NODES_SHOWN);
    if omitted > 0 {
        let rank = |row: &NodeStatusRow| (row.tone == ColorTone::Bad, !row.role.is_empty());
        let share = |row: &NodeStatusRow| row.share.unwrap_or(0.0);
        rows.sort_by(|a, b| rank(b).cmp(&rank(a)).then(share(b).total_cmp(&share(a))));
        rows.truncate(MAX_NODES_SHOWN);
    }
    (rows, omitted)
}

fn node_status_row(run: &RunView, node: &NodeRecord, is_starting: bool) -> NodeStatusRow {
    let contacted = stats_row_for_node(run, node).cloned().unwrap_or_default();
    let served = contacted.at_last_hop();
    let is_leader = node.leads == Some(true);
    let is_slow = !is_leader && find_slowness(run, node).is_some();
    let (tone, state) = match node.round_trip_us() {
        Some(us) => {
            let tone = if is_slow { ColorTone::Warn } else { ColorTone::Plain };
            (tone, format!("RTT {}", Micros(us)))
        }
        None if is_starting && served.errors() == 0 && !run.is_simulated() => {
            (ColorTone::Faint, "asking…".into())
        }
        None if is_unresponsive(run, node) => (ColorTone::Bad, "no response".into()),
        None => (ColorTone::Plain, String::new()),
    };

    let mut requests = describe_request_count(run, &contacted, &served);
    if served.issued == 0 && tone == ColorTone::Plain && do_all_clients_use_leader(run) {
        requests += ": all clients use the leader";
    }
    if served.errors() > 0 {
        let share = format_percent(served.error_share());
        requests += &format!(", {share} failed ({})", format_error_outcomes(&served));
    }
    if is_slow {
        requests += &format!(", slow: p50 {}", Micros(median_us(&served)));
    }

    NodeStatusRow {
        name: node.name.clone(),
        role: if is_leader { "leader" } else { "" },
        state,
        share: Some(served.issued as f64 / run.total.issued.max(1) as f64),
        requests,
        tone: if served.error_share() > FAILING_NODE_ERROR_SHARE { ColorTone::Bad } else { tone },
    }
}

fn do_all_clients_use_leader(run: &RunView) -> bool {
    let has_all_requests = |node: &NodeRecord| {
        stats_row_for_node(run, node).is_some_and(|row| row.issued == run.total.issued)
    };
    run.total.issued > 0
        && run.is_sticky()
        && run.file.nodes.iter().any(|node| node.leads == Some(true) && has_all_requests(node))
}

/// `contacted` has the requests whose first hop is the node, and `served` those whose last hop is.
fn describe_request_count(run: &RunView, contacted: &StatsRow, served: &StatsRow) -> String {
    let has_redirects = run.total.redirected > 0 && run.file.source.is_none();
    if has_redirects && contacted.issued + served.issued > 0 {
        let first_hops = format!("{} contacted first", format_integer(contacted.issued));
        let knows_last_hops = run.by_node.iter().any(|row| row.last_hop_outcomes.is_some());
        if !knows_last_hops {
            return first_hops;
        }
        format!("{} served, {first_hops}", format_integer(served.successes()))
    } else if served.issued == 0 {
        "no requests".into()
    } else {
        format_count_with_noun(served.issued, "request")
    }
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
