//! Finds the nodes that are to blame for a run's errors.

use crate::judgement::failures;
use crate::run::view::{NodeRecord, RunView, StatsRow};

/// With fewer errors, their node may be chance.
const MIN_ERRORS_TO_NAME_NODE: u64 = 3;

#[derive(Clone, Debug)]
pub enum FailingNodes<'a> {
    Unresponsive(Vec<&'a NodeRecord>),
    /// The requests that ended at the node with most of the errors.
    MostErrors {
        node: String,
        errors: u64,
        requests: u64,
    },
}

impl FailingNodes<'_> {
    pub fn find(run: &RunView) -> Option<FailingNodes<'_>> {
        let silent =
            Vec::from_iter(run.file.nodes.iter().filter(|node| is_unresponsive(run, node)));
        if !silent.is_empty() {
            return Some(FailingNodes::Unresponsive(silent));
        }
        let rows = Vec::from_iter(run.by_node.iter().map(StatsRow::at_last_hop));
        let worst = rows.iter().max_by_key(|row| row.errors())?;
        let all_errors = run.total.errors();
        let has_most_errors =
            all_errors >= MIN_ERRORS_TO_NAME_NODE && 2 * worst.errors() > all_errors;
        // Without a quorum, all nodes fail alike, and the one with the most requests is not the cause.
        let is_healthier = |row: &StatsRow| {
            2.0 * row.error_share() < worst.error_share()
                && row.successes() > worst.successes() / 10
        };
        let stands_out = has_most_errors
            && failures::are_notable(worst.error_share())
            && rows.iter().any(is_healthier);
        if !stands_out {
            return None;
        }
        Some(FailingNodes::MostErrors {
            node: worst.node.clone()?,
            errors: worst.errors(),
            requests: worst.issued,
        })
    }
}

/// Whether a node did not respond to status requests while another node did.
pub fn is_unresponsive(run: &RunView, node: &NodeRecord) -> bool {
    let row = run.by_node.iter().find(|row| row.node.as_ref() == Some(&node.name));
    node.status_requests > 0
        && node.rtt_us.is_none()
        && run.file.nodes.iter().any(|other| other.rtt_us.is_some())
        && row.is_none_or(|row| row.successes() == 0)
}
