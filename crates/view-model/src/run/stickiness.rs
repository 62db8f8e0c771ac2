//! Recognizes runs in which leader stickiness had no effect.

mod client_groups;
mod group_sentences;
mod opposite_plan;
mod place;
mod slowness_cause;

use fwit_analysis::run::view::{RunView, VirtualClientView};

pub use self::client_groups::{dividing_kind, mean_of_kind_us};
pub use self::group_sentences::{describe_cause, describe_client_groups};
pub use self::opposite_plan::opposite_stickiness;

fn has_known_leader(run: &RunView) -> bool {
    run.file.nodes.iter().any(|node| node.leads == Some(true))
}

/// Whether no node made a client move, so that followers kept their clients.
pub(crate) fn nothing_redirects(run: &RunView) -> bool {
    /// Sticky clients send a smaller share of their writes to followers, even around an election.
    const MIN_SHARE_AT_FOLLOWERS: f64 = 0.25;
    let file = &run.file;
    let has_no_redirects = file.plan.has_leader()
        && file.source.is_none()
        && run.total.redirected == 0
        && !run.clients.is_empty()
        && run.by_node.iter().filter(|row| row.successes() > 0).count() > 1;
    let has_sent_to_leader = file.plan.send_to_leader && run.is_sticky() && has_known_leader(run);
    if !has_no_redirects || has_sent_to_leader {
        return false;
    }
    let is_at_home = |client: &VirtualClientView| {
        client.sticky_node.as_ref().is_none_or(|node| *node == client.home)
    };
    // After a failure, clients move to other nodes for that reason.
    let has_written_to_followers = file.leadership.as_ref().is_some_and(|history| {
        history.writes.saturating_sub(history.to_leader) as f64
            > MIN_SHARE_AT_FOLLOWERS * history.writes as f64
    });
    has_written_to_followers || run.total.errors() == 0 && run.clients.iter().all(is_at_home)
}

pub fn stickiness_note(run: &RunView) -> Option<String> {
    let remedy = if has_known_leader(run) {
        "With `send_to_leader`, all clients use the leader."
    } else {
        "The leader is unknown: if the nodes share a host, give each its `raft` address."
    };
    (run.is_sticky() && nothing_redirects(run))
        .then(|| format!("Nothing redirected, so stickiness had no effect. {remedy}"))
}
