//! Applies a fault to one node after another, as in a rolling upgrade.
//!
//! Invariant: a node is touched only after all nodes have responded for [`STABLE_TIME`] and are
//! members of the cluster, and never after the load has ended.

use std::pin::pin;

use futures_util::future::{join_all, select};
use fwit_plan::plan::chaos::FaultId;
use fwit_quantities::units::Micros;
use fwit_run_file::faults::{FaultResult, RollingOutcome, RollingResult, RollingStep};

use super::FaultController;
use crate::cluster::leader_search::TOO_MANY_REQUESTS;
use crate::cluster::rolling_state::RollingObservations;
use crate::environment::{Clock, Transport, with_timeout};

const STABLE_TIME: Micros = Micros(5_000_000);
/// The resolution of the measured downtime.
const PROBE_INTERVAL: Micros = Micros(100_000);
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

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    pub(super) async fn run_rolling_fault(&self, rolling: RollingFault<'_>) {
        // Two at once would take two nodes down.
        while self.state.rolling.borrow().is_some() {
            self.run.clock.sleep_until(self.run.clock.now() + PROBE_INTERVAL).await;
        }
        let nodes = self.run.plan.cluster.nodes.len();
        self.state.rolling.replace(Some(Box::new(RollingObservations::new(nodes))));
        self.state.record_result(rolling.rule_text, &FaultResult::default());
        let probes = join_all((0..nodes as u16).map(|node| self.probe_continuously(node)));
        select(pin!(self.apply_to_each_node(&rolling)), pin!(probes)).await;
        self.state.rolling.take();
    }

    async fn apply_to_each_node(&self, rolling: &RollingFault<'_>) {
        let update = |change: &dyn Fn(&mut RollingResult)| {
            self.update_rolling_result(rolling.rule_text, change);
        };
        let end = |outcome, problem: Option<String>| {
            update(&|result| (result.outcome, result.problem) = (outcome, problem.clone()));
        };
        end(RollingOutcome::Unfinished, None);
        let mut remaining: Vec<u16> = (0..self.run.plan.cluster.nodes.len() as u16).collect();
        let mut leader = match self.wait_until_stable(rolling.timeout).await {
            Ok(leader) => leader,
            Err(problem) => return end(RollingOutcome::NotStarted, Some(problem)),
        };
        while !remaining.is_empty() && !self.run.routing.permits.is_closed_to_new_requests() {
            let follower = remaining.iter().position(|node| Some(*node) != leader);
            let node = remaining.remove(follower.unwrap_or_default());
            let step = self.begin_step(node, leader);
            update(&|result| result.steps.push(step.clone()));
            let save_step = |p50_after_us| {
                let step = RollingStep { p50_after_us, ..self.measure_step(node, step.clone()) };
                update(&|result| {
                    result.steps.last_mut().into_iter().for_each(|last| last.clone_from(&step));
                });
            };
            let mut work = pin!(async {
                (
                    self.inject_rolling_step(rolling, node).await,
                    self.wait_until_stable(rolling.timeout).await,
                )
            });
            // The run may end at any time, so the step's result is always up to date.
            let (is_applied, recovery) = loop {
                match with_timeout(&self.run.clock, PROBE_INTERVAL, work.as_mut()).await {
                    Some(result) => break result,
                    None => save_step(None),
                }
            };
            save_step(self.healthy_median_us().filter(|_| recovery.is_ok()));
            match recovery {
                Err(problem) => return end(RollingOutcome::NotRecovered, Some(problem)),
                Ok(_) if !is_applied => return,
                Ok(current) => leader = current,
            }
            if remaining.is_empty() {
                end(RollingOutcome::Completed, None);
            }
        }
    }

    fn update_rolling_result(&self, rule_text: &str, change: &dyn Fn(&mut RollingResult)) {
        if let Some(result) =
            self.state.results.borrow_mut().iter_mut().find(|result| result.text == rule_text)
        {
            change(result.rolling.get_or_insert_default());
        }
    }

    fn healthy_since(&self) -> Option<Micros> {
        self.state.rolling.borrow().as_ref()?.healthy_since
    }

    fn healthy_median_us(&self) -> Option<u64> {
        self.state.rolling.borrow().as_ref()?.median_latency_us()
    }

    fn begin_step(&self, node: u16, leader: Option<u16>) -> RollingStep {
        self.state
            .rolling
            .borrow_mut()
            .iter_mut()
            .for_each(|seen| seen.begin_step(self.run.clock.now()));
        RollingStep {
            node: self.run.node_name(node),
            was_leader: leader == Some(node),
            p50_before_us: self.healthy_median_us(),
            ..RollingStep::default()
        }
    }

    /// Adds what was observed since the step began.
    fn measure_step(&self, node: u16, step: RollingStep) -> RollingStep {
        let seen = self.state.rolling.borrow();
        let now = self.run.clock.now();
        let Some(seen) = seen.as_ref() else { return step };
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
            also_down: others.into_iter().map(|(index, _)| self.run.node_name(index)).collect(),
            ..step
        }
    }

    /// Waits until all nodes have responded for [`STABLE_TIME`] from now on and have rejoined, and
    /// returns the leader.
    ///
    /// # Errors
    /// What was missing after the timeout.
    async fn wait_until_stable(&self, timeout: Micros) -> Result<Option<u16>, String> {
        self.state.rolling.borrow_mut().iter_mut().for_each(|seen| seen.healthy_since = None);
        let deadline = self.run.clock.now() + timeout;
        loop {
            self.run.clock.sleep_until(self.run.clock.now() + PROBE_INTERVAL).await;
            let now = self.run.clock.now();
            let healthy_since = self.healthy_since();
            if healthy_since.is_some_and(|since| now.since(since) >= STABLE_TIME) {
                // Some clusters never name a leader, such as insi on one host.
                let has_leader = self
                    .run
                    .recording
                    .leadership
                    .borrow()
                    .leader_spans()
                    .iter()
                    .any(|span| span.leader.is_some());
                let leader = self.run.recording.leadership.borrow().current_leader();
                match leader {
                    None if has_leader && now >= deadline => {
                        return Err(format!("no leader was elected within {timeout}"));
                    }
                    None if has_leader => {}
                    _ => match self.find_unjoined_nodes().await.as_slice() {
                        [] if self.healthy_since() == healthy_since => return Ok(leader),
                        nodes @ [_, ..] if now >= deadline => {
                            return Err(format!(
                                "{} did not rejoin within {timeout}: it responds, but names another leader than the other nodes, or none and completes no operation",
                                nodes.join(", ")
                            ));
                        }
                        _ => self.run.clock.sleep_until(now + MEMBERSHIP_CHECK_INTERVAL).await,
                    },
                }
            } else if now >= deadline && healthy_since.is_none() {
                let seen = self.state.rolling.borrow();
                let nodes = seen.iter().flat_map(|seen| (0..).zip(&seen.nodes));
                let down: Vec<String> = nodes
                    .filter(|(_, state)| state.down_since.is_some())
                    .map(|(node, _)| self.run.node_name(node))
                    .collect();
                if !down.is_empty() {
                    return Err(format!("{} did not return within {timeout}", down.join(", ")));
                }
            }
        }
    }

    /// Never returns.
    async fn probe_continuously(&self, node: u16) {
        let mut interval = PROBE_INTERVAL;
        loop {
            let sent = self.run.clock.now();
            let (has_status, is_rate_limited) = if self.run.protocol.supports_leader_discovery() {
                let status =
                    with_timeout(&self.run.clock, PROBE_TIMEOUT, self.run.fetch_node_status(node))
                        .await;
                let is_limited = self.run.routing.leader_cache.was_rate_limited_since(node, sent);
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
                .rolling
                .borrow_mut()
                .iter_mut()
                .for_each(|seen| seen.record_probe(node, is_up, sent, self.run.clock.now()));
            self.run.clock.sleep_until(self.run.clock.now() + interval).await;
        }
    }
}
