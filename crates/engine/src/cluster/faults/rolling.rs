//! Applies a fault to one node after another, as in a rolling upgrade.
//!
//! Invariant: a node is touched only after all nodes have responded for a few seconds and are
//! members of the cluster, and never after the load has ended.

use std::pin::pin;

use futures_util::future::{join_all, select};
use fwit_plan::plan::chaos::{FaultId, FaultTarget};
use fwit_quantities::units::Micros;
use fwit_run_file::faults::{FaultResult, RollingOutcome, RollingStep};

use super::FaultController;
use crate::cluster::node_probe::{NodeProbe, TOO_MANY_REQUESTS};
use crate::environment::{Clock, Transport, with_timeout};

/// The resolution of the measured downtime.
const PROBE_INTERVAL: Micros = Micros(100_000);

/// How long all nodes must respond before the cluster counts as recovered.
const STABLE_TIME: Micros = Micros(5_000_000);
/// For a node that limits the rate of probes.
const MAX_PROBE_INTERVAL: Micros = Micros(500_000);
const MEMBERSHIP_CHECK_INTERVAL: Micros = Micros(1_000_000);
const PROBE_TIMEOUT: Micros = Micros(2_000_000);

/// A rolling fault, as its line describes it.
pub(super) struct RollingFault<'a> {
    pub rule_text: &'a str,
    pub fault: &'a FaultId,
    /// How long to wait before the undo, if the fault has one.
    pub duration: Micros,
    /// How long the cluster may take to recover, from the end of a step's commands.
    pub timeout: Micros,
}

/// How the step at one node has ended.
struct StepEnd {
    /// Whether the fault was injected and undone.
    is_applied: bool,
    /// The leader after the step.
    recovery: Result<Option<u16>, Instability>,
}

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    pub(super) async fn run_rolling_fault(&self, rolling: RollingFault<'_>) {
        // Two at once would take two nodes down.
        while self.run.faults.is_rolling() {
            self.run.clock.sleep_until(self.run.clock.now() + PROBE_INTERVAL).await;
        }
        let nodes = self.run.plan.cluster.nodes.len();
        self.run.faults.begin_rolling(nodes);
        self.run.faults.results.record(rolling.rule_text, &FaultResult::default());
        let probes = join_all((0..nodes as u16).map(|node| self.probe_continuously(node)));
        select(pin!(self.apply_to_each_node(&rolling)), pin!(probes)).await;
        self.run.faults.end_rolling();
    }

    async fn apply_to_each_node(&self, rolling: &RollingFault<'_>) {
        self.set_rolling_outcome(rolling, RollingOutcome::Unfinished, None);
        let mut remaining: Vec<u16> = (0..self.run.plan.cluster.nodes.len() as u16).collect();
        let mut leader = match self.wait_until_stable(rolling.timeout).await {
            Ok(leader) => leader,
            Err(problem) => {
                return self.set_rolling_outcome(
                    rolling,
                    RollingOutcome::NotStarted,
                    Some(&problem),
                );
            }
        };

        while !remaining.is_empty() && !self.run.routing.permits.is_closed_to_new_requests() {
            // The leader comes last.
            let follower = remaining.iter().position(|node| Some(*node) != leader);
            let node = remaining.remove(follower.unwrap_or_default());
            let StepEnd { is_applied, recovery } = self.run_step(rolling, node, leader).await;
            match recovery {
                Err(problem) => {
                    return self.set_rolling_outcome(
                        rolling,
                        RollingOutcome::NotRecovered,
                        Some(&problem),
                    );
                }
                Ok(_) if !is_applied => return,
                Ok(current) => leader = current,
            }
            if remaining.is_empty() {
                self.set_rolling_outcome(rolling, RollingOutcome::Completed, None);
            }
        }
    }

    /// Applies the fault to one node, and waits for the cluster to recover.
    async fn run_step(
        &self,
        rolling: &RollingFault<'_>,
        node: u16,
        leader: Option<u16>,
    ) -> StepEnd {
        let step = self.begin_step(node, leader);
        self.run
            .faults
            .results
            .update_rolling(rolling.rule_text, &|result| result.steps.push(step.clone()));
        let save_step = |p50_after_us| {
            let step = RollingStep { p50_after_us, ..self.measure_step(node, step.clone()) };
            self.run.faults.results.update_rolling(rolling.rule_text, &|result| {
                if let Some(last) = result.steps.last_mut() {
                    last.clone_from(&step);
                }
            });
        };

        let mut work = pin!(async {
            let is_applied = self.inject_rolling_step(rolling, node).await;
            StepEnd { is_applied, recovery: self.wait_until_stable(rolling.timeout).await }
        });
        // The run may end at any time, so the step's result is always up to date.
        let end = loop {
            match with_timeout(&self.run.clock, PROBE_INTERVAL, work.as_mut()).await {
                Some(end) => break end,
                None => save_step(None),
            }
        };
        save_step(self.healthy_median_us().filter(|_| end.recovery.is_ok()));
        end
    }

    /// Injects and undoes the fault at one node. Returns whether both succeeded.
    async fn inject_rolling_step(&self, rolling: &RollingFault<'_>, node: u16) -> bool {
        let RollingFault { rule_text, fault, duration, .. } = *rolling;
        let duration = (self.can_undo_fault(fault) == Some(true)).then_some(duration);
        let mut random = self.manual_fault_rng();
        self.inject_fault(rule_text, fault, FaultTarget::Node(node), duration, &mut random).await;

        let has_failed = self.run.faults.results.has_failed(rule_text);
        !has_failed && self.run.faults.active.all().iter().all(|active| active.line != rule_text)
    }

    fn set_rolling_outcome(
        &self,
        rolling: &RollingFault<'_>,
        outcome: RollingOutcome,
        problem: Option<&Instability>,
    ) {
        self.run.faults.results.update_rolling(rolling.rule_text, &|result| {
            result.outcome = outcome;
            result.problem = problem.map(|problem| problem.describe(rolling.timeout));
        });
    }

    fn healthy_median_us(&self) -> Option<u64> {
        self.run.faults.rolling_observations()?.median_latency_us()
    }

    fn begin_step(&self, node: u16, leader: Option<u16>) -> RollingStep {
        self.run.faults.observe_rolling(|seen| seen.begin_step(self.run.clock.now()));
        RollingStep {
            node: self.run.routing.node_name(node),
            was_leader: leader == Some(node),
            p50_before_us: self.healthy_median_us(),
            ..RollingStep::default()
        }
    }

    /// Adds what was observed since the step began.
    fn measure_step(&self, node: u16, step: RollingStep) -> RollingStep {
        let seen = self.run.faults.rolling_observations();
        let now = self.run.clock.now();
        let Some(seen) = seen.as_deref() else { return step };
        let downtimes = (0..).zip(&seen.nodes).map(|(index, state)| {
            (index, state.downtime + now.since(state.down_since.unwrap_or(now)))
        });
        let (own, others): (Vec<_>, Vec<_>) =
            downtimes.filter(|(_, time)| time.0 > 0).partition(|(index, _)| *index == node);
        RollingStep {
            downtime_us: own.first().map_or(0, |(_, time)| time.0),
            outage_us: seen
                .outages
                .longest_until(now, &self.run.recording.disturbances.borrow())
                .map(|outage| outage.duration.0),
            errors: seen.errors,
            also_down: others
                .into_iter()
                .map(|(index, _)| self.run.routing.node_name(index))
                .collect(),
            ..step
        }
    }

    /// Waits until all nodes have responded for [`STABLE_TIME`] from now on and have rejoined, and
    /// returns the leader.
    ///
    /// # Errors
    /// What was missing after the timeout.
    async fn wait_until_stable(&self, timeout: Micros) -> Result<Option<u16>, Instability> {
        let clock = &self.run.clock;
        self.run.faults.observe_rolling(|seen| seen.healthy_since = None);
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
        self.run.faults.rolling_observations()?.healthy_since
    }

    /// Some clusters never name a leader, such as insi on one host.
    fn has_ever_had_leader(&self) -> bool {
        let leadership = self.run.recording.leadership.borrow();
        leadership.leader_spans().iter().any(|span| span.leader.is_some())
    }

    fn names_of_down_nodes(&self) -> Vec<String> {
        let seen = self.run.faults.rolling_observations();
        let nodes = seen.iter().flat_map(|seen| (0..).zip(&seen.nodes));
        let down = nodes.filter(|(_, state)| state.down_since.is_some());
        down.map(|(node, _)| self.run.routing.node_name(node)).collect()
    }

    /// Never returns.
    async fn probe_continuously(&self, node: u16) {
        let mut interval = PROBE_INTERVAL;
        loop {
            let sent = self.run.clock.now();
            let (has_status, is_rate_limited) = if self.run.protocol.supports_leader_discovery() {
                let status = with_timeout(
                    &self.run.clock,
                    PROBE_TIMEOUT,
                    NodeProbe::new(self.run).fetch_node_status(node),
                )
                .await;
                let is_limited = self.run.routing.node_reports.was_rate_limited_since(node, sent);
                (status.flatten().is_some(), is_limited)
            } else {
                let status = NodeProbe::new(self.run).probe_status_code(node).await;
                (status.is_some_and(|status| status < 500), status == Some(TOO_MANY_REQUESTS))
            };
            if is_rate_limited {
                interval = (interval + interval).min(MAX_PROBE_INTERVAL);
            }
            let is_up = has_status || is_rate_limited;
            self.run
                .faults
                .observe_rolling(|seen| seen.record_probe(node, is_up, sent, self.run.clock.now()));
            self.run.clock.sleep_until(self.run.clock.now() + interval).await;
        }
    }
}

/// Why the cluster was not stable within the timeout. The lists have the names of nodes.
enum Instability {
    NoLeader,
    Unjoined(Vec<String>),
    Down(Vec<String>),
}

impl Instability {
    fn describe(&self, timeout: Micros) -> String {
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
