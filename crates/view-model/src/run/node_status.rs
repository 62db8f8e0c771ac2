//! Displays the condition of a run's nodes, one row each.

use fwit_analysis::run::view::{RunView, StatsRow};
use fwit_quantities::units::Micros;

use super::node_condition::{NodeCondition, Reachability};
use super::node_traffic::knows_last_hops;
use super::slow_nodes::median_us;
use super::table_cells::format_error_outcomes;
use crate::number_format::{format_count_with_noun, format_integer, format_percent};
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

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::NodeRecord;

    use super::*;

    fn node_with_rtt(name: String, rtt_us: Option<u64>) -> NodeRecord {
        NodeRecord { name, rtt_us, status_requests: 1, ..NodeRecord::default() }
    }

    #[test]
    fn truncated_list_includes_unresponsive_node() {
        let mut run = sample_run_view("a", 1.0);
        run.file.nodes = (0..20).map(|i| node_with_rtt(format!("n{i}"), Some(1_000))).collect();
        run.file.nodes[19].rtt_us = None;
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
        let rows = list_node_statuses(&run, false).rows;
        assert!(rows.iter().all(|line| line.state.is_empty() && line.tone == ColorTone::Plain));
    }
}
