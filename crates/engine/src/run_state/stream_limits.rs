//! Adapts the limit on an address's requests in flight to its HTTP version.

use fwit_quantities::sample::HttpVersion;

use super::SharedRunState;
use crate::environment::{Clock, ConcurrencyLimits, Transport};

/// Concurrent requests per address with HTTP/2 or HTTP/3. Browsers assume a limit of 100 streams
/// until the server sends another one.
pub const MAX_MULTIPLEXED_STREAMS: u32 = 100;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// A connection of HTTP/2 or HTTP/3 carries many requests. A browser opens only one.
    pub(super) fn update_limits_of_multiplexed_addresses(&self) {
        let connections = match self.transport.concurrency_limits() {
            ConcurrencyLimits::BROWSER => 1,
            limits => limits.per_address,
        };
        let recorder = self.recording.recorder.borrow();
        let topology = self.routing.topology.borrow();
        let nodes = recorder.node_tallies().iter().zip(&topology.nodes);
        let multiplexed = nodes.filter(|(node, _)| {
            matches!(node.http_version, HttpVersion::Http2 | HttpVersion::Http3)
        });
        for address in multiplexed.flat_map(|(_, node)| &node.addresses) {
            let streams =
                self.transport.stream_limit(&topology.addresses[*address].url).unwrap_or(u32::MAX);
            self.routing.permits.set_address_limit(
                *address,
                connections.saturating_mul(streams.min(MAX_MULTIPLEXED_STREAMS)),
            );
        }
    }
}
