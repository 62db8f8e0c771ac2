//! Waits until the cluster has recovered from a step of a rolling fault.

use fwit_quantities::units::Micros;

use super::PROBE_INTERVAL;
use crate::cluster::faults::FaultController;
use crate::cluster::leader_search::TOO_MANY_REQUESTS;
use crate::environment::{Clock, Transport, with_timeout};

/// How long all nodes must respond before the cluster counts as recovered.
const STABLE_TIME: Micros = Micros(5_000_000);
/// For a node that limits the rate of probes.
const MAX_PROBE_INTERVAL: Micros = Micros(500_000);
const MEMBERSHIP_CHECK_INTERVAL: Micros = Micros(1_000_000);
const PROBE_TIMEOUT: Micros = Micros(2_000_000);

/// Why the cluster was not stable within the timeout. The lists have the names of nodes.
pub(super) enum Instability {
    NoLeader,
    Unjoined(Vec<String>),
    Down(Vec<String>),
}

impl Instability {
    pub(super) fn describe(&self, timeout: Micros) -> String {
        match self {
            Instability::NoLeader => format!("no leader was elected within {timeout}"),
            Instability::Unjoined(nodes) => format!(
                "{} did not rejoin within {timeout}: it responds, but names another leader than \
                 the other nodes, or none and completes no operation",
                nodes.join(", ")
            ),
            Instability::Down(nodes) => {
                format!("{} did not return within {timeout}", nodes.join(", "))
            }
        }
    }
}

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    /// Waits until all nodes have responded for [`STABLE_TIME`] from now on and have rejoined, and
    /// returns the leader.
    ///
    /// # Errors
    /// What was missing after the timeout.
    pub(super) async fn wait_until_stable(
        &self,
        timeout: Micros,
    ) -> Result<Option<u16>, Instability> {
        let clock = &self.run.clock;
        self.state.observe_rolling(|seen| seen.healthy_since = None);
        let deadline = clock.now() + timeout;
        loop {
            clock.sleep_until(clock.now() + PROBE_INTERVAL).await;
            let now = clock.now();
            let is_overdue = now >= deadline;
            let Some(healthy_since) = self.healthy_since() else {
                let down = self.names_of_down_nodes();
                if is_overdue && !down.is_empty() {
                    return Err(Instability::Down(down));
                }
                continue;
            };
            if now.since(healthy_since) < STABLE_TIME {
                continue;
            }

            let leader = self.run.recording.leadership.borrow().current_leader();
            if leader.is_none() && self.has_ever_had_leader() {
                if is_overdue {
                    return Err(Instability::NoLeader);
                }
                continue;
            }

            let unjoined = self.find_unjoined_nodes().await;
            if unjoined.is_empty() && self.healthy_since() == Some(healthy_since) {
                return Ok(leader);
            }
            if is_overdue && !unjoined.is_empty() {
                return Err(Instability::Unjoined(unjoined));
            }
            clock.sleep_until(now + MEMBERSHIP_CHECK_INTERVAL).await;
        }
    }

    fn healthy_since(&self) -> Option<Micros> {
        self.state.rolling_observations()?.healthy_since
    }

    /// Some clusters never name a leader, such as insi on one host.
    fn has_ever_had_leader(&self) -> bool {
        let leadership = self.run.recording.leadership.borrow();
        leadership.leader_spans().iter().any(|span| span.leader.is_some())
    }

    fn names_of_down_nodes(&self) -> Vec<String> {
        let seen = self.state.rolling_observations();
        let nodes = seen.iter().flat_map(|seen| (0..).zip(&seen.nodes));
        let down = nodes.filter(|(_, state)| state.down_since.is_some());
        down.map(|(node, _)| self.run.node_name(node)).collect()
    }

    /// Never returns.
    pub(super) async fn probe_continuously(&self, node: u16) {
        let mut interval = PROBE_INTERVAL;
        loop {
            let sent = self.run.clock.now();
            let (has_status, is_rate_limited) = if self.run.protocol.supports_leader_discovery() {
                let status =
                    with_timeout(&self.run.clock, PROBE_TIMEOUT, self.run.fetch_node_status(node))
                        .await;
                let is_limited = self.run.routing.node_reports.was_rate_limited_since(node, sent);
                (status.flatten().is_some(), is_limited)
            } else {
                let status = self.run.probe_status_code(node).await;
                (status.is_some_and(|status| status < 500), status == Some(TOO_MANY_REQUESTS))
            };
            if is_rate_limited {
                interval = (interval + interval).min(MAX_PROBE_INTERVAL);
            }
            let is_up = has_status || is_rate_limited;
            self.state
                .observe_rolling(|seen| seen.record_probe(node, is_up, sent, self.run.clock.now()));
            self.run.clock.sleep_until(self.run.clock.now() + interval).await;
        }
    }
}
