//! Describes a run's nodes: their status, traffic, speed and leadership.

use fwit_analysis::run::view::{
    LeaderElection, LeadershipHistory, NodeRecord, OperationKind, Percentile, RunView, StatsRow,
    WriteGap,
};
use fwit_quantities::units::Micros;

use super::duration_format::{format_duration, format_gap_length};
use super::stickiness::nothing_redirects;
use super::table_cells::format_error_outcomes;
use crate::number_format::{
    format_count_with_noun, format_elapsed, format_integer, format_percent,
};
use crate::tone::ColorTone;

const MAX_NODES_SHOWN: usize = 8;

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

#[derive(Debug)]
pub struct NodeStatusList {
    pub rows: Vec<NodeStatusRow>,
    /// The number of nodes without a row.
    pub omitted: usize,
}

/// If there are too many nodes, failing nodes, the leader and the busiest nodes come first.
pub fn list_node_statuses(run: &RunView, is_starting: bool) -> NodeStatusList {
    let mut nodes = Vec::from_iter(
        run.file.nodes.iter().map(|node| NodeCondition::find(run, node, is_starting)),
    );
    let omitted = nodes.len().saturating_sub(MAX_NODES_SHOWN);
    if omitted > 0 {
        let rank = |node: &NodeCondition| (node.is_failing(), node.is_leader);
        nodes.sort_by(|a, b| rank(b).cmp(&rank(a)).then(b.share.total_cmp(&a.share)));
        nodes.truncate(MAX_NODES_SHOWN);
    }
    NodeStatusList { rows: nodes.iter().map(|node| node_status_row(run, node)).collect(), omitted }
}

fn node_status_row(run: &RunView, condition: &NodeCondition) -> NodeStatusRow {
    NodeStatusRow {
        name: condition.node.name.clone(),
        role: if condition.is_leader { "leader" } else { "" },
        state: match condition.reachability {
            Reachability::RoundTrip(time) => format!("RTT {time}"),
            Reachability::Pending => "asking…".into(),
            Reachability::Unresponsive => "no response".into(),
            Reachability::Unknown => String::new(),
        },
        share: Some(condition.share),
        requests: describe_requests(run, condition),
        tone: tone_of(condition),
    }
}

fn tone_of(condition: &NodeCondition) -> ColorTone {
    match condition.reachability {
        _ if condition.is_failing() => ColorTone::Bad,
        Reachability::RoundTrip(_) if condition.is_slow => ColorTone::Warn,
        Reachability::Pending => ColorTone::Faint,
        _ => ColorTone::Plain,
    }
}

fn describe_requests(run: &RunView, condition: &NodeCondition) -> String {
    let served = &condition.served;
    let mut requests = describe_request_count(run, &condition.contacted, served);
    if condition.is_bypassed {
        requests += ": all clients use the leader";
    }
    if served.errors() > 0 {
        let share = format_percent(served.error_share());
        requests += &format!(", {share} failed ({})", format_error_outcomes(served));
    }
    if condition.is_slow {
        requests += &format!(", slow: p50 {}", Micros(median_us(served)));
    }
    requests
}

/// `contacted` has the requests whose first hop is the node, and `served` those whose last hop is.
fn describe_request_count(run: &RunView, contacted: &StatsRow, served: &StatsRow) -> String {
    let has_redirects = run.total.redirected > 0 && run.file.source.is_none();
    if has_redirects && contacted.issued + served.issued > 0 {
        let first_hops = format!("{} contacted first", format_integer(contacted.issued));
        if !knows_last_hops(run) {
            return first_hops;
        }
        format!("{} served, {first_hops}", format_integer(served.successes()))
    } else if served.issued == 0 {
        "no requests".into()
    } else {
        format_count_with_noun(served.issued, "request")
    }
}

/// A node with a larger share of errors counts as failing.
const FAILING_NODE_ERROR_SHARE: f64 = 0.5;

/// What the status requests to a node have shown.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reachability {
    RoundTrip(Micros),
    /// The run is starting, so the node may still respond.
    Pending,
    Unresponsive,
    /// The file has no round-trip time, although nothing indicates a problem.
    Unknown,
}

/// Diagnoses the condition of one node of a run.
struct NodeCondition<'a> {
    node: &'a NodeRecord,
    /// The requests whose first hop is the node.
    contacted: StatsRow,
    /// The requests whose last hop is the node.
    served: StatsRow,
    /// The share of `served` among the run's requests, 0 to 1.
    share: f64,
    reachability: Reachability,
    is_leader: bool,
    /// Never true for the leader.
    is_slow: bool,
    /// Whether it is idle only because all clients use the leader.
    is_bypassed: bool,
}

impl<'a> NodeCondition<'a> {
    /// While the run `is_starting`, a node that has not responded yet is not unresponsive.
    fn find(run: &RunView, node: &'a NodeRecord, is_starting: bool) -> NodeCondition<'a> {
        let contacted = contacted_row(run, node);
        let served = contacted.at_last_hop();
        let is_leader = node.leads == Some(true);
        let is_slow = !is_leader && find_slowness(run, node).is_some();
        let may_still_respond = is_starting && served.errors() == 0 && !run.is_simulated();
        let reachability = match node.round_trip_us() {
            Some(us) => Reachability::RoundTrip(Micros(us)),
            None if may_still_respond => Reachability::Pending,
            None if run.silent_nodes.has_never_responded(node) => Reachability::Unresponsive,
            None => Reachability::Unknown,
        };
        let seems_healthy = match reachability {
            Reachability::RoundTrip(_) => !is_slow,
            Reachability::Unknown => true,
            Reachability::Pending | Reachability::Unresponsive => false,
        };
        NodeCondition {
            node,
            share: served.issued as f64 / run.total.issued.max(1) as f64,
            is_bypassed: served.issued == 0 && seems_healthy && do_all_clients_use_leader(run),
            contacted,
            served,
            reachability,
            is_leader,
            is_slow,
        }
    }

    fn is_failing(&self) -> bool {
        self.reachability == Reachability::Unresponsive
            || self.served.error_share() > FAILING_NODE_ERROR_SHARE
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

/// The requests whose first hop is this node. `None` if the run has no figures of it.
fn stats_row_for_node<'a>(run: &'a RunView, node: &NodeRecord) -> Option<&'a StatsRow> {
    run.by_node.iter().find(|row| row.node.as_ref() == Some(&node.name))
}

/// Like [`stats_row_for_node`], with an empty row in place of a missing one.
pub(crate) fn contacted_row(run: &RunView, node: &NodeRecord) -> StatsRow {
    stats_row_for_node(run, node).cloned().unwrap_or_default()
}

/// Older files count a redirected request only at its first hop.
fn knows_last_hops(run: &RunView) -> bool {
    run.by_node.iter().any(|row| row.last_hop_outcomes.is_some())
}

/// The successful requests that ended at each of the run's nodes. `None` if the file does not show
/// where redirects went.
pub(crate) fn served_by_node(run: &RunView) -> Option<Vec<f64>> {
    let has_redirects_to_leader = run.total.redirected > 0 && run.file.plan.has_leader();
    let served = |node| contacted_row(run, node).at_last_hop().successes() as f64;
    (!has_redirects_to_leader || knows_last_hops(run))
        .then(|| run.file.nodes.iter().map(served).collect())
}

/// Whether followers accepted writes. Clients can't see what those pass on to the leader.
pub(crate) fn may_forward(run: &RunView) -> bool {
    nothing_redirects(run) && run.by_kind.iter().any(|(kind, _)| *kind == OperationKind::Write)
}

/// A node counts as slow or distant if its time is at least this multiple of the best node's, and
/// also exceeds it by [`SLOW_NODE_MIN_EXCESS_US`].
const SLOW_NODE_MIN_RATIO: u64 = 5;
const SLOW_NODE_MIN_EXCESS_US: u64 = 10_000;
/// A node needs this many successful requests to be reported as slow.
const SLOW_NODE_MIN_SUCCESSES: u64 = 20;

/// How many times longer a time is than the shortest of all, if that is worth a warning.
fn notable_slowdown_factor(us: u64, all: impl Iterator<Item = u64>) -> Option<u64> {
    let min_us = all.min()?.max(1);
    (us / min_us >= SLOW_NODE_MIN_RATIO && us - min_us >= SLOW_NODE_MIN_EXCESS_US)
        .then(|| us / min_us)
}

/// How many times a node's time is that of the best node.
pub(crate) enum Slowness {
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

pub(super) fn find_slowness(run: &RunView, node: &NodeRecord) -> Option<Slowness> {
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

fn median_us(row: &StatsRow) -> u64 {
    row.cluster.at_us[Percentile::P50]
}

/// Further elections and gaps are only counted.
const MAX_LISTED_ELECTIONS: usize = 20;
const MAX_LISTED_GAPS: usize = 10;

/// The leaders, and the effects of elections; one sentence each.
pub fn describe_leadership(leadership: &LeadershipHistory) -> Vec<String> {
    let mut sentences = Vec::from_iter(describe_first_leader(leadership));

    let elections = leadership.elections();
    sentences.extend(elections.iter().take(MAX_LISTED_ELECTIONS).map(describe_election));
    if elections.len() > MAX_LISTED_ELECTIONS {
        let more = elections.len() - MAX_LISTED_ELECTIONS;
        sentences.push(format!("{more} more changes of the leader."));
    }

    let gaps =
        Vec::from_iter(leadership.gaps.iter().filter(|gap| !is_of_election(gap, &elections)));
    sentences.extend(gaps.iter().take(MAX_LISTED_GAPS).map(|gap| describe_write_gap(gap)));
    if gaps.len() > MAX_LISTED_GAPS {
        sentences.push(format!("{} more such gaps.", gaps.len() - MAX_LISTED_GAPS));
    }

    sentences.extend(describe_writes_to_leader(leadership));
    sentences
}

/// An election records the length of its gap, and its sentence reports that.
fn is_of_election(gap: &WriteGap, elections: &[LeaderElection]) -> bool {
    elections.iter().any(|election| election.write_gap == Some(*gap))
}

fn describe_write_gap(gap: &WriteGap) -> String {
    let length = format_gap_length(gap);
    format!("No write was acknowledged for {length} from {} on.", format_elapsed(gap.from_s))
}

fn describe_writes_to_leader(leadership: &LeadershipHistory) -> Option<String> {
    if leadership.writes == 0 {
        return None;
    }
    let share = format_percent(leadership.to_leader as f64 / leadership.writes as f64);
    let writes = format_integer(leadership.writes);
    let unknown = match leadership.unknown {
        0 => String::new(),
        count => format!("; {} more were issued while no leader was known", format_integer(count)),
    };
    Some(format!("{share} of {writes} writes were issued to the leader itself{unknown}."))
}

fn describe_first_leader(leadership: &LeadershipHistory) -> Option<String> {
    let Some(first) = leadership.spans.iter().find_map(|span| span.node.as_ref()) else {
        let unknown = "The leader is unknown: no node's status identified one of the plan's nodes as the leader.";
        return (leadership.polls > 0).then(|| unknown.into());
    };
    let has_always_led = leadership.spans.iter().all(|span| span.node.as_ref() == Some(first));
    Some(format!("{first} led {}.", if has_always_led { "throughout" } else { "first" }))
}

pub(crate) fn describe_election_outcome(e: &LeaderElection) -> String {
    match &e.to {
        Some(to) if *to == e.from => format!("{to} leads again"),
        Some(to) => format!("{to} took over from {}", e.from),
        None => format!("{} stopped leading, and there was no new leader", e.from),
    }
}

fn describe_election(e: &LeaderElection) -> String {
    let to = describe_election_outcome(e);
    let term = e.term.map(|term| format!(", term {term}")).unwrap_or_default();
    let mut cost = Vec::new();
    if e.no_leader_s > 0.0 {
        cost.push(format!("no leader seen for {}", format_duration(e.no_leader_s)));
    }
    cost.extend(
        e.write_gap.map(|gap| format!("no acknowledged write for {}", format_gap_length(&gap))),
    );
    let cost = if cost.is_empty() { String::new() } else { format!(": {}", cost.join(", ")) };
    // A new leader takes over at the end of the time without one.
    let at_s = if e.to.is_some() { e.at_s + e.no_leader_s } else { e.at_s };
    format!("At {} {to}{term}{cost}.", format_elapsed(at_s))
}

/// Long names of nodes usually differ at their end.
pub(crate) fn shorten_name(name: &str) -> String {
    const MAX_CHARS: usize = 14;
    let labels = name.split_once('.').filter(|(first, _)| first.contains(char::is_alphabetic));
    let host = labels.filter(|_| name.len() > MAX_CHARS).map_or(name, |(first, _)| first);
    match host.chars().count().checked_sub(MAX_CHARS) {
        Some(excess @ 2..) => String::from_iter(['…'].into_iter().chain(host.chars().skip(excess))),
        _ => host.into(),
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::silent_nodes::SilentNodes;
    use fwit_analysis::run::view::{LeaderSpan, NodeRecord};

    use super::*;

    fn node_with_rtt(name: String, rtt_us: Option<u64>) -> NodeRecord {
        NodeRecord { name, rtt_us, status_requests: 1, ..NodeRecord::default() }
    }

    #[test]
    fn truncated_list_includes_unresponsive_node() {
        let mut run = sample_run_view("a", 1.0);
        run.file.nodes = (0..20).map(|i| node_with_rtt(format!("n{i}"), Some(1_000))).collect();
        run.file.nodes[19].rtt_us = None;
        run.silent_nodes = SilentNodes::find(&run.file);
        let NodeStatusList { rows, omitted: more } = list_node_statuses(&run, false);
        assert_eq!((rows.len(), more), (8, 12));
        assert!(
            list_node_statuses(&run, true).rows.iter().all(|line| line.tone != ColorTone::Bad),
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
        run.silent_nodes = SilentNodes::find(&run.file);
        let rows = list_node_statuses(&run, false).rows;
        assert!(rows.iter().all(|line| line.state.is_empty() && line.tone == ColorTone::Plain));
    }

    fn leader_span(from_s: f64, until_s: f64, node: Option<&str>, term: Option<u64>) -> LeaderSpan {
        LeaderSpan { from_s, until_s, node: node.map(Into::into), term }
    }

    #[test]
    fn describes_stable_leader_in_one_sentence() {
        let mut l = LeadershipHistory {
            spans: vec![leader_span(0.0, 60.0, Some("n1"), Some(2))],
            writes: 2_000,
            to_leader: 1_900,
            ..LeadershipHistory::default()
        };
        assert_eq!(
            describe_leadership(&l),
            [
                "n1 led throughout.",
                "95.0\u{202f}% of 2000 writes were issued to the leader itself."
            ]
        );
        l.writes = 0;
        l.spans = Vec::new();
        assert!(describe_leadership(&l).is_empty());
    }

    #[test]
    fn describes_elections_and_write_outages_with_durations() {
        let l = LeadershipHistory {
            spans: vec![
                leader_span(0.0, 10.0, Some("n1"), Some(1)),
                leader_span(10.0, 12.5, None, Some(1)),
                leader_span(12.5, 60.0, Some("n2"), Some(2)),
            ],
            gaps: vec![WriteGap::new(9.5, 12.5), WriteGap::new(40.0, 42.0)],
            ..LeadershipHistory::default()
        };
        assert_eq!(
            describe_leadership(&l),
            [
                "n1 led first.",
                "At 0:12 n2 took over from n1, term 2: no leader seen for 2.50 s, no acknowledged \
                 write for 3.00 s.",
                "No write was acknowledged for 2.00 s from 0:40 on.",
            ]
        );
    }
}
