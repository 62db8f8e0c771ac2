//! Finds problems in how requests use their connections.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::HealthInput;
use super::finding::Finding;

/// If a larger fraction of the requests opens a new connection, keep-alive is not working.
const MAX_NEW_CONNECTION_FRACTION: f64 = 0.01;
/// Up to this many new connections are normal, however few requests there are.
const TOLERATED_NEW_CONNECTIONS: u64 = 20;

/// Any number of responses from the browser's cache causes a warning.
pub(super) fn find_cached_responses(input: &HealthInput) -> Option<Finding<'static>> {
    let cached: u64 = input.recorder.node_tallies().iter().map(|n| n.cached).sum();
    (cached > 0).then_some(Finding::CachedResponses(cached))
}

/// New connections beyond those that the load needed and those that replaced a
/// connection lost to a failed request, unless the plan asks for them.
pub(super) fn find_new_connections(input: &HealthInput) -> Option<Finding<'static>> {
    if input.includes_connect_time || input.plan.cluster.protocol.has_closing_requests() {
        return None;
    }
    let new: u64 = input.recorder.node_tallies().iter().map(|n| n.new_connections).sum();
    let timed = input.recorder.measurements().time_sources.wire;
    let without_response =
        [RequestOutcome::Timeout, RequestOutcome::Network, RequestOutcome::Aborted];
    let without_response: u64 =
        without_response.map(|o| input.measured_counts().outcomes[o.index()]).iter().sum();
    let closed = new.saturating_sub(u64::from(input.connections_needed) + without_response);
    let is_excessive = closed > TOLERATED_NEW_CONNECTIONS
        && closed as f64 > MAX_NEW_CONNECTION_FRACTION * timed as f64;
    is_excessive.then_some(Finding::NewConnections { new, timed_requests: timed })
}

/// The time that `Connection: close` costs, and that latencies leave out.
pub(super) fn find_connect_time(input: &HealthInput) -> Option<Finding<'static>> {
    if input.includes_connect_time || !input.plan.cluster.protocol.has_closing_requests() {
        return None;
    }
    let nodes = input.recorder.node_tallies();
    let count: u64 = nodes.iter().map(|node| node.new_connections).sum();
    let total_us: u64 = nodes.iter().map(|node| node.connect_time.0).sum();
    Some(Finding::ConnectTime(Micros(total_us.checked_div(count)?)))
}

/// Chromium resends a POST if its reused connection is reset before the response. A page cannot
/// detect that.
pub(super) fn find_resent_writes(input: &HealthInput) -> Option<Finding<'static>> {
    let operations = input.plan.cluster.protocol.operations();
    let writes =
        |op: u8| operations.get(usize::from(op)).is_some_and(|o| o.kind != OperationKind::Read);
    let broken = input.recorder.errors.groups_by_frequency().into_iter();
    let broken = broken.filter(|(key, _)| key.outcome == RequestOutcome::Network && writes(key.op));
    let count: u64 = broken.map(|(_, tally)| tally.count).sum();
    (count > 0 && input.in_browser).then_some(Finding::ResentWrites(count))
}
