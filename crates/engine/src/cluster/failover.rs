//! What clients do when a node is unreachable, modelled on client libraries. They back off after a
//! failed connection. If the protocol has no leader, they use another node until their own responds
//! again.
//!
//! They never retry a write whose outcome is unknown.

use std::cell::Cell;
use std::collections::BTreeMap;

use futures_util::future::join_all;
use fwit_quantities::units::Micros;

use crate::environment::{Clock, Transport, TransportRequest, with_timeout};
use crate::run_state::SharedRunState;

/// The backoff after the first failed connection. It doubles with each further failure, up to the
/// maximum. Each pause is a random 50 to 100 % of that, so that clients don't retry at the same
/// time.
const INITIAL_BACKOFF: Micros = Micros(100_000);
const MAX_BACKOFF: Micros = Micros(1_000_000);
/// Interval and timeout of the probes that check whether an abandoned node responds again.
const PROBE_INTERVAL: Micros = Micros(1_000_000);
const PROBE_TIMEOUT: Micros = Micros(3_000_000);

/// The pause after this many failed connections in a row. `random` is between 0 and 1.
pub fn backoff_duration(failures: u32, random: f64) -> Micros {
    let doubled = INITIAL_BACKOFF.0 << failures.saturating_sub(1).min(10);
    Micros((doubled.min(MAX_BACKOFF.0) as f64 * (0.5 + 0.5 * random)) as u64)
}

/// Why a client pauses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClientPauseReason {
    /// Its connection failed.
    #[default]
    Failure,
    /// The node asked for it (`Retry-After`).
    RetryAfter,
}

/// How long a client paused, by cause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClientPauseTotals {
    pub after_failures: Micros,
    pub retry_after: Micros,
}

#[derive(Clone, Copy, Debug, Default)]
struct Pause {
    from: Micros,
    until: Micros,
    cause: ClientPauseReason,
}

/// The pauses of a client.
#[derive(Debug, Default)]
pub struct ClientPauseTracker {
    last: Cell<Pause>,
    /// All before it, as far as they were in the measured window.
    before: Cell<ClientPauseTotals>,
}

impl ClientPauseTracker {
    /// Records a pause that begins when the last one is over.
    pub fn record_pause(
        &self,
        from: Micros,
        until: Micros,
        cause: ClientPauseReason,
        window: (Micros, Micros),
    ) {
        self.before.set(self.totals_in_window(window));
        self.last.set(Pause { from, until, cause });
    }

    /// How long the client has paused in this window.
    pub fn totals_in_window(
        &self,
        (window_from, window_to): (Micros, Micros),
    ) -> ClientPauseTotals {
        let Pause { from, until, cause } = self.last.get();
        let time = until.min(window_to).since(from.max(window_from));
        let mut all = self.before.get();
        match cause {
            ClientPauseReason::Failure => all.after_failures += time,
            ClientPauseReason::RetryAfter => all.retry_after += time,
        }
        all
    }
}

/// Nodes that a client has failed over from, and when.
pub type AbandonedNodes = BTreeMap<u16, Micros>;

/// The node that a client uses if the protocol has no leader: its home node, or else the first
/// other one that it has not abandoned. `client_number` spreads the clients of a node over the
/// others.
pub fn failover_node(
    home: u16,
    client_number: u32,
    node_count: u16,
    abandoned: &AbandonedNodes,
) -> u16 {
    let others = u32::from(node_count.saturating_sub(1));
    let other = |i: u32| {
        let index = ((client_number + i) % others.max(1)) as u16;
        if index < home { index } else { index + 1 }
    };
    let mut all = std::iter::once(home).chain((0..others).map(other));
    all.find(|node| !abandoned.contains_key(node)).unwrap_or(home)
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Whether a node sends any response to a status request.
    pub async fn is_node_reachable(&self, node: u16) -> bool {
        self.probe_status_code(node).await.is_some()
    }

    /// The HTTP status of a status request. `None` without a response.
    pub(crate) async fn probe_status_code(&self, node: u16) -> Option<u16> {
        let (address, base) = self.routing.topology.borrow().first_address(node)?;
        let request = self.protocol.status_request();
        let probe = async {
            let _permit = self.routing.permits.acquire_with_priority(address).await;
            self.recording.recorder.borrow_mut().record_status_request(node);
            let call = TransportRequest::new(address, &base, &request);
            self.auth().send(&call).await.ok().map(|response| response.status)
        };
        with_timeout(&self.clock, PROBE_TIMEOUT, probe).await.flatten()
    }

    /// Probes abandoned nodes until they respond again. Never returns.
    pub(crate) async fn probe_unreachable_nodes(&self) {
        loop {
            self.clock.sleep_until(self.clock.now() + PROBE_INTERVAL).await;
            let absent = self.routing.unreachable_nodes.unresponsive_nodes();
            join_all(absent.into_iter().map(|node| async move {
                if self.is_node_reachable(node).await {
                    self.routing.unreachable_nodes.mark_recovered(node, self.clock.now());
                }
            }))
            .await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_doubles_up_to_the_maximum() {
        let backoff_ms: Vec<u64> = (1..8).map(|n| backoff_duration(n, 1.0).0 / 1_000).collect();
        assert_eq!(backoff_ms, [100, 200, 400, 800, 1_000, 1_000, 1_000]);
        assert_eq!(backoff_duration(u32::MAX, 0.0), Micros(500_000));
    }

    #[test]
    fn clients_of_a_dead_node_spread_over_the_others() {
        let abandoned = AbandonedNodes::from([(1, Micros(5))]);
        let used: Vec<u16> = (0..4).map(|client| failover_node(1, client, 3, &abandoned)).collect();
        assert_eq!(used, [0, 2, 0, 2]);
        assert_eq!(failover_node(1, 0, 3, &AbandonedNodes::default()), 1);
        let all = AbandonedNodes::from([(0, Micros(5)), (1, Micros(5)), (2, Micros(5))]);
        assert_eq!(failover_node(1, 0, 3, &all), 1, "without another node, the client stays");
        assert_eq!(failover_node(0, 7, 1, &AbandonedNodes::from([(0, Micros(5))])), 0);
    }

    #[test]
    fn only_pauses_in_the_measured_window_count() {
        let pauses = ClientPauseTracker::default();
        let window = (Micros(100), Micros(200));
        pauses.record_pause(Micros(50), Micros(120), ClientPauseReason::Failure, window);
        pauses.record_pause(Micros(130), Micros(900), ClientPauseReason::RetryAfter, window);
        let paused = |until| pauses.totals_in_window((window.0, Micros(until)));
        assert_eq!(
            paused(150),
            ClientPauseTotals { after_failures: Micros(20), retry_after: Micros(20) }
        );
        assert_eq!(
            paused(200),
            ClientPauseTotals { after_failures: Micros(20), retry_after: Micros(70) }
        );
    }
}
