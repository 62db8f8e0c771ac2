//! What a client does after failures: it pauses, or uses another node until its own responds again.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;

use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

use crate::run_windows::TimeWindow;

/// Nodes that a client has failed over from, and when.
pub(crate) type AbandonedNodes = BTreeMap<u16, Micros>;

/// The node that a client uses if the protocol has no leader: its home node, or else the first
/// other one that it has not abandoned. `client_number` spreads the clients of a node over the
/// others.
pub(crate) fn failover_node(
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

/// Why a client pauses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ClientPauseReason {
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
    pub(crate) fn record_pause(
        &self,
        from: Micros,
        until: Micros,
        cause: ClientPauseReason,
        window: TimeWindow,
    ) {
        self.before.set(self.totals_in_window(window));
        self.last.set(Pause { from, until, cause });
    }

    /// How long the client has paused in this window.
    pub fn totals_in_window(&self, window: TimeWindow) -> ClientPauseTotals {
        let Pause { from, until, cause } = self.last.get();
        let time = window.overlap(from, until);
        let mut all = self.before.get();
        match cause {
            ClientPauseReason::Failure => all.after_failures += time,
            ClientPauseReason::RetryAfter => all.retry_after += time,
        }
        all
    }
}

/// Nodes that clients have abandoned, each with the time since which it responds again.
#[derive(Debug, Default)]
pub struct UnreachableNodes(RefCell<BTreeMap<u16, Option<Micros>>>);

impl UnreachableNodes {
    /// Records that a client has abandoned a node.
    pub(crate) fn mark_unreachable(&self, node: u16) {
        self.0.borrow_mut().insert(node, None);
    }

    /// Records that an abandoned node responds again.
    pub(super) fn mark_recovered(&self, node: u16, now: Micros) {
        self.0.borrow_mut().insert(node, Some(now));
    }

    /// The abandoned nodes that have not responded since.
    pub(super) fn unresponsive_nodes(&self) -> Vec<u16> {
        let nodes = self.0.borrow();
        nodes.iter().filter(|(_, back)| back.is_none()).map(|(node, _)| *node).collect()
    }

    /// Whether a node has responded since this time.
    pub(crate) fn has_recovered_since(&self, node: u16, since: Micros) -> bool {
        self.0.borrow().get(&node).is_some_and(|back| back.is_some_and(|back| back > since))
    }
}

/// The backoff after the first failed connection. It doubles with each further failure, up to the
/// maximum. Each pause is a random 50 to 100 % of that, so that clients don't retry at the same
/// time.
const INITIAL_BACKOFF: Micros = Micros(100_000);
const MAX_BACKOFF: Micros = Micros(1_000_000);

/// The pause after this many failed connections in a row. `random` is between 0 and 1.
pub(crate) fn backoff_duration(failures: u32, random: f64) -> Micros {
    let doubled = INITIAL_BACKOFF.0 << failures.saturating_sub(1).min(10);
    Micros((doubled.min(MAX_BACKOFF.0) as f64 * (0.5 + 0.5 * random)) as u64)
}

/// The plan's seed determines it.
pub(crate) fn home_node(plan: &Plan, client: u32) -> u16 {
    let nodes = plan.cluster.nodes.len() as u32;
    RandomStream::new(plan.seed, "home", client.into()).uniform_below(nodes.max(1)) as u16
}

#[cfg(test)]
mod tests {
    use super::*;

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
        let window = TimeWindow { from: Micros(100), to: Micros(200) };
        pauses.record_pause(Micros(50), Micros(120), ClientPauseReason::Failure, window);
        pauses.record_pause(Micros(130), Micros(900), ClientPauseReason::RetryAfter, window);
        let paused = |until| pauses.totals_in_window(TimeWindow { to: Micros(until), ..window });
        assert_eq!(
            paused(150),
            ClientPauseTotals { after_failures: Micros(20), retry_after: Micros(20) }
        );
        assert_eq!(
            paused(200),
            ClientPauseTotals { after_failures: Micros(20), retry_after: Micros(70) }
        );
    }

    #[test]
    fn backoff_doubles_up_to_the_maximum() {
        let backoff_ms: Vec<u64> = (1..8).map(|n| backoff_duration(n, 1.0).0 / 1_000).collect();
        assert_eq!(backoff_ms, [100, 200, 400, 800, 1_000, 1_000, 1_000]);
        assert_eq!(backoff_duration(u32::MAX, 0.0), Micros(500_000));
    }
}
