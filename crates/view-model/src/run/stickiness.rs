//! What leader stickiness did in a run: which clients were slow, whether it had any effect, and
//! what to compare it with.

use fwit_analysis::run::latency_groups::view::LatencyGroup;
use fwit_analysis::run::view::{OperationKind, RunView, VirtualClientView};
use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;

use crate::number_format::{format_count_with_noun, join_with_and};

/// Groups that differ by less are left to the tab Clients.
const MIN_GROUP_RATIO: f64 = 1.5;
const MAX_DESCRIBED_GROUPS: usize = 3;
const MAX_NAMED_NODES: usize = 4;

pub fn mean_of_kind_us(group: &LatencyGroup, kind: OperationKind) -> Option<f64> {
    if kind == OperationKind::Read { group.read_us } else { group.write_us }
}

/// The means of clients are for the whole run, and leave out failures.
fn is_steady(run: &RunView) -> bool {
    run.outages.is_empty()
        && run.total.error_share() < 0.01
        && run.file.capacity.is_none()
        && run.file.plan.load.stages.is_empty()
        && run.file.leadership.iter().all(|history| history.elections().is_empty())
}

/// The kind of operations in which groups of clients differ clearly.
pub fn dividing_kind(run: &RunView) -> Option<OperationKind> {
    let (kind, _) = crate::page::view_state::OPERATION_KINDS
        .into_iter()
        .find(|(_, name)| run.latency_groups.by.as_deref() == Some(name))?;
    let groups = &run.latency_groups.groups;
    (is_steady(run)
        && groups.len() <= MAX_DESCRIBED_GROUPS
        && mean_of_kind_us(groups.last()?, kind)?
            >= MIN_GROUP_RATIO * mean_of_kind_us(groups.first()?, kind)?)
    .then_some(kind)
}

/// ` on the leader`. Empty if its nodes have clients of other groups too, and so explain nothing.
fn describe_place(run: &RunView, group: &LatencyGroup) -> String {
    let others = || run.latency_groups.groups.iter().filter(|other| *other != group);
    let mut names = Vec::from_iter(
        group.nodes.iter().map(|(name, _)| name.as_str()).filter(|name| !name.is_empty()),
    );
    match group.role.as_deref() {
        _ if names.is_empty()
            || others()
                .flat_map(|other| &other.nodes)
                .any(|(name, _)| names.contains(&name.as_str())) =>
        {
            String::new()
        }
        Some("leader") => " on the leader".into(),
        Some(_) if others().all(|other| other.role.as_deref() == Some("leader")) => {
            " on followers".into()
        }
        _ if names.len() > MAX_NAMED_NODES => format!(" on {} nodes", names.len()),
        _ => {
            names.sort_unstable();
            format!(" on {}", join_with_and(&names))
        }
    }
}

/// `9 clients on followers read in 66.0 ms, and 6 on the leader in 206 ms`. These are means.
pub fn describe_client_groups(run: &RunView, kind: OperationKind) -> Option<String> {
    let verb = if kind == OperationKind::Read { "read" } else { "write" };
    let describe = |(index, group): (usize, &LatencyGroup)| {
        let count = group.clients.len();
        let place = describe_place(run, group);
        let time = Micros(mean_of_kind_us(group, kind)? as u64);
        let all = if count == run.clients.len() && count > 1 { "all " } else { "" };
        Some(if index == 0 {
            format!(
                "{all}{}{place} {verb}{} in {time}",
                format_count_with_noun(count as u64, "client"),
                if count == 1 { "s" } else { "" }
            )
        } else {
            format!("{count}{place} in {time}")
        })
    };
    let parts =
        run.latency_groups.groups.iter().enumerate().map(describe).collect::<Option<Vec<_>>>()?;
    let has_all_clients = run.latency_groups.of_client.iter().all(Option::is_some);
    ((1..=MAX_DESCRIBED_GROUPS).contains(&parts.len()) && is_steady(run) && has_all_clients)
        .then(|| parts.join(", and ").replacen(", and ", ", ", parts.len().saturating_sub(2)))
}

/// Why the slowest clients are slow: their nodes' distance, a redirect, or the nodes themselves.
pub fn describe_cause(run: &RunView, kind: OperationKind) -> Option<String> {
    let fast = run.latency_groups.groups.first()?;
    let slow = run.latency_groups.groups.last()?;
    if describe_place(run, slow).is_empty() {
        return None;
    }
    let rtts = |group: &LatencyGroup| {
        let rtt = |(name, _): &(String, u32)| {
            run.file.nodes.iter().find(|node| *name == node.name)?.round_trip_us().map(Micros)
        };
        group.nodes.iter().map(rtt).collect::<Option<Vec<_>>>()
    };
    let near = rtts(fast)?.into_iter().max()?;
    let far = rtts(slow)?;
    let gap_us = mean_of_kind_us(slow, kind)? - mean_of_kind_us(fast, kind)?;
    let far_count = far.iter().filter(|rtt| 2.0 * rtt.since(near).0 as f64 > gap_us).count();
    let is_leader = slow.role.as_deref() == Some("leader");
    let (subject, bound) = match &slow.nodes[..] {
        _ if is_leader => ("The leader".into(), ""),
        [(name, _)] => (format!("Node {name}"), ""),
        _ => ("Each of the slow clients' nodes".into(), "at least "),
    };
    let rtts = format!("round-trip time is {bound}{}, against {near}", far.iter().min()?);
    let is_redirected = !is_leader
        && run
            .by_op
            .iter()
            .zip(&run.ops)
            .any(|(row, op)| op.1 == kind && row.is_often_redirected());
    // Only distance can't come from a browser that is the limit.
    let is_limited = super::browser_limit::find_browser_limit(run).is_some();
    match far_count {
        count if is_limited && (is_redirected || count < far.len()) => None,
        _ if is_redirected && fast.role.as_deref() == Some("leader") => {
            Some("Followers redirect these requests to the leader, which adds a round trip.".into())
        }
        count if count == far.len() => Some(format!("{subject} is farther away: its {rtts}.")),
        1.. => Some("Only some of the slow clients' nodes are farther away.".into()),
        _ if is_redirected => None,
        _ => Some(format!(
            "{subject} responds more slowly; distance does not explain it. Its {rtts}."
        )),
    }
}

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

/// A button's label, and the plan that differs from the run in where the clients go. `None` if
/// there is no such plan.
pub fn opposite_stickiness(run: &RunView, plan: Plan) -> Option<(&'static str, Plan)> {
    let label = if run.is_sticky() {
        "Run again with stickiness off"
    } else {
        "Run again with stickiness on"
    };
    match (nothing_redirects(run), run.is_sticky()) {
        (false, _) => Some((label, plan.with_stickiness_toggled())),
        _ if !has_known_leader(run) => None,
        (true, false) => {
            Some((label, Plan { send_to_leader: true, ..plan.with_stickiness_toggled() }))
        }
        (true, true) => Some((
            "Run again with all clients on the leader",
            Plan {
                send_to_leader: true,
                name: String::from_iter(plan.name.chars().take(80)) + ", all on the leader",
                ..plan
            },
        )),
    }
}
