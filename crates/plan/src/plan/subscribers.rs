//! Validates the number of subscribers, whose streams may use up a browser's connections.

use super::problem::ProblemCollector;
use super::{BaseUrl, NodeConfig};
use crate::protocol::Protocol;

/// Number of connections that a browser opens to an origin over HTTP/1.1.
const CONNECTIONS_PER_ORIGIN: usize = 6;
/// The search for the limit ends here, far above the range of the field.
const MAX_SEARCHED_SUBSCRIBERS: usize = 1_000;

pub(super) fn validate_subscribers(
    count: u32,
    protocol: Option<&Protocol>,
    nodes: &[NodeConfig],
    problems: &mut ProblemCollector,
) {
    problems.check_field_range("subscribers", f64::from(count));
    let Some(protocol) = protocol else { return };
    if count > 0 && !protocol.supports_event_subscriptions() {
        problems.add("subscribers", "this protocol has no event stream to listen to: write 0");
    }
    if protocol.stream_occupies_connection() {
        let limit = max_subscribers_within_connection_limit(nodes);
        if count > limit {
            let text = format!(
                "each uses one of the browser's six connections to an address: up to {limit} here"
            );
            problems.add("subscribers", text);
        }
    }
}

/// The maximum number of subscribers if each stream occupies a connection. Subscribers are assigned
/// round-robin to nodes, and within a node to its addresses. Each address keeps one connection for
/// requests.
fn max_subscribers_within_connection_limit(nodes: &[NodeConfig]) -> u32 {
    if nodes.is_empty() {
        return 0;
    }
    for subscriber in 0..MAX_SEARCHED_SUBSCRIBERS {
        let addresses = Vec::from_iter(nodes[subscriber % nodes.len()].request_target_urls());
        let earlier_at_node = subscriber / nodes.len();
        let address = addresses[earlier_at_node % addresses.len()];
        let streams_at_address = earlier_at_node / addresses.len() + 1;
        if streams_at_address >= connections_of(address, nodes) {
            return subscriber as u32;
        }
    }
    MAX_SEARCHED_SUBSCRIBERS as u32
}

/// Addresses with the same origin share its connections.
fn connections_of(address: &BaseUrl, nodes: &[NodeConfig]) -> usize {
    let origin = address.without_path();
    let addresses = nodes.iter().flat_map(NodeConfig::request_target_urls);
    let sharing = addresses.filter(|other| other.without_path() == origin).count();
    (CONNECTIONS_PER_ORIGIN / sharing.max(1)).max(1)
}
