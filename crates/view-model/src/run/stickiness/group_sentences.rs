//! Words the findings about groups of fast and slow clients.

use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_quantities::units::Micros;

use super::client_groups::{MAX_DESCRIBED_GROUPS, is_steady, mean_of_kind_us};
use super::place::{Place, is_on_leader};
use super::slowness_cause::{RoundTrips, SlownessCause, find_slowness_cause};
use crate::number_format::format_count_with_noun;

/// `9 clients on followers read in 66.0 ms, and 6 on the leader in 206 ms`. These are means.
pub fn describe_client_groups(run: &RunView, kind: OperationKind) -> Option<String> {
    let groups = &run.latency_groups.groups;
    let has_all_clients = run.latency_groups.of_client.iter().all(Option::is_some);
    if groups.is_empty()
        || groups.len() > MAX_DESCRIBED_GROUPS
        || !is_steady(run)
        || !has_all_clients
    {
        return None;
    }

    let mut text = String::new();
    for (index, group) in groups.iter().enumerate() {
        let count = group.clients.len();
        let place = Place::find(run, group).map(|place| place.describe()).unwrap_or_default();
        let time = Micros(mean_of_kind_us(group, kind)? as u64);
        if index == 0 {
            let all = if count == run.clients.len() && count > 1 { "all " } else { "" };
            let clients = format_count_with_noun(count as u64, "client");
            let verb = if kind == OperationKind::Read { "read" } else { "write" };
            let ending = if count == 1 { "s" } else { "" };
            text += &format!("{all}{clients}{place} {verb}{ending} in {time}");
        } else {
            let separator = if index + 1 == groups.len() { ", and " } else { ", " };
            text += &format!("{separator}{count}{place} in {time}");
        }
    }
    Some(text)
}

/// Why the slowest clients are slow: their nodes' distance, a redirect, or the nodes themselves.
pub fn describe_cause(run: &RunView, kind: OperationKind) -> Option<String> {
    let cause = find_slowness_cause(run, kind)?;
    let slow = run.latency_groups.groups.last()?;
    let (subject, bound) = match &slow.nodes[..] {
        _ if is_on_leader(slow) => ("The leader".into(), ""),
        [(name, _)] => (format!("Node {name}"), ""),
        _ => ("Each of the slow clients' nodes".into(), "at least "),
    };
    let compare = |RoundTrips { of_slow, of_fast }: RoundTrips| {
        format!("round-trip time is {bound}{of_slow}, against {of_fast}")
    };
    Some(match cause {
        SlownessCause::RedirectToLeader => {
            "Followers redirect these requests to the leader, which adds a round trip.".into()
        }
        SlownessCause::Distance(rtts) => {
            format!("{subject} is farther away: its {}.", compare(rtts))
        }
        SlownessCause::DistanceOfSomeNodes => {
            "Only some of the slow clients' nodes are farther away.".into()
        }
        SlownessCause::SlowNodes(rtts) => format!(
            "{subject} responds more slowly; distance does not explain it. Its {}.",
            compare(rtts)
        ),
    })
}
