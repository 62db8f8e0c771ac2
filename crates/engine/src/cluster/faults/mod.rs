//! Injects the faults that a plan or the user requests during a run, and undoes them.

mod membership;
mod rolling;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::chaos::{self, ChaosAction, ChaosRule, ChaosSchedule, FaultId, FaultTarget};
use fwit_plan::protocol::{ProtocolFault, ProtocolRequest};
use fwit_quantities::units::Micros;
use fwit_run_file::faults::FaultResult;
use fwit_run_file::timeline::TimelineEventKind;
use fwit_stats::random::RandomStream;

use self::rolling::RollingFault;
use super::fault_state::{ActiveFault, FaultState};
use crate::environment::{Clock, Transport, TransportRequest, with_timeout};
use crate::request::error_message::masked_excerpt;
use crate::run_state::SharedRunState;
use crate::start_error::RunStartError;

/// Timeout of the request that injects or undoes a fault.
const FAULT_REQUEST_TIMEOUT: Micros = Micros(10_000_000);
/// How long the end of a run waits until its faults are undone.
const UNDO_TIMEOUT: Micros = Micros(3_000_000);
/// The same for faults that the protocol does not define: two commands of a day each.
const MAX_EXTERNAL_UNDO_TIME: Micros = Micros(172_801_000_000);
/// Number of attempts to undo a fault during the load, and the pause between them.
const MAX_UNDO_ATTEMPTS: u32 = 3;
const UNDO_RETRY_INTERVAL: Micros = Micros(1_000_000);
/// How long a fault waits for a leader during an election, and the poll interval.
const LEADER_WAIT_TIMEOUT: Micros = Micros(5_000_000);
const LEADER_POLL_INTERVAL: Micros = Micros(50_000);
/// Maximum number of manual actions that the user is prompted for at a time.
const MAX_PENDING_PROMPTS: usize = 20;
/// Maximum number of characters shown of a rejection's body.
const MAX_REJECTION_CHARS: usize = 80;

/// Why injecting or undoing a fault failed.
#[derive(Debug, thiserror::Error)]
enum FaultError {
    /// The node is not in the plan.
    #[error("it is not a node of the plan")]
    UntrustedLeader,
    /// There was no response. Contains the reason.
    #[error("no response ({0})")]
    NoResponse(String),
    /// A fault that the protocol does not define failed. Contains the reason.
    #[error("{0}")]
    External(String),
    /// The node rejected the request: HTTP status and body text.
    #[error("refused with HTTP {0}{colon}{1}", colon = if _1.is_empty() { "" } else { ": " })]
    Rejected(u16, String),
}

/// Injects and undoes the faults of a run.
pub(crate) struct FaultController<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    state: &'a FaultState,
}

impl<'a, T, C> FaultController<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        FaultController { run, state: &run.faults }
    }
}

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    /// Injects the plan's faults, each at its time.
    pub async fn run_planned_faults(&self) {
        let mut lines: FuturesUnordered<_> = (0..)
            .zip(&self.run.plan.chaos)
            .map(|(i, line)| self.run_fault_schedule(i, line))
            .collect();
        while lines.next().await.is_some() {}
    }

    async fn run_fault_schedule(&self, rule_index: u64, rule: &ChaosRule) {
        let start = self.run.recording.windows.get().start;
        let mut random = RandomStream::new(self.run.plan.seed, "chaos", rule_index);
        match rule.schedule {
            ChaosSchedule::At(offset) => {
                self.run.clock.sleep_until(start + offset).await;
                self.execute_chaos_action(&rule.text, &rule.action, &mut random).await;
            }
            ChaosSchedule::Every(every, probability) => {
                for turn in 1.. {
                    let due = start + Micros(every.0.saturating_mul(turn));
                    self.run.clock.sleep_until(due).await;
                    if random.uniform_unit() < probability {
                        self.execute_chaos_action(&rule.text, &rule.action, &mut random).await;
                    }
                }
            }
        }
    }

    /// The random stream for faults that the user injects.
    pub(crate) fn manual_fault_rng(&self) -> RandomStream {
        RandomStream::new(self.run.plan.seed, "by hand", self.run.clock.now().0)
    }

    /// Executes an action, and undoes it when its time is over. `rule_text` is the text of its
    /// rule.
    pub(crate) async fn execute_chaos_action(
        &self,
        rule_text: &str,
        action: &ChaosAction,
        random: &mut RandomStream,
    ) {
        // No faults are injected after the load.
        if self.run.routing.permits.is_closed_to_new_requests() {
            return;
        }
        match action {
            ChaosAction::Prompt(message) => self.prompt_manual_action(message),
            ChaosAction::RevokeClient => Box::pin(self.run.revoke_client(rule_text, random)).await,
            ChaosAction::RemoveClient(duration) => {
                let message = format!("a client removed{}", duration_suffix(*duration));
                let now = self.run.clock.now();
                // No more clients can be removed than there are.
                let max_removed = self.run.target_load().round() as u32;
                self.state
                    .removed_clients
                    .set((self.state.removed_clients.get() + 1).min(max_removed));
                self.run.update_active_clients();
                let Some(duration) = duration else {
                    return self.run.add_timeline_event(TimelineEventKind::Fault, &message);
                };
                let timeline_index = self.run.recording.timeline.borrow_mut().begin_entry(
                    TimelineEventKind::Fault,
                    &message,
                    now,
                );
                self.run.clock.sleep_until(now + *duration).await;
                self.state.removed_clients.set(self.state.removed_clients.get().saturating_sub(1));
                self.run.update_active_clients();
                self.run.recording.timeline.borrow_mut().end_entry(
                    timeline_index,
                    self.run.clock.now(),
                    None,
                );
            }
            ChaosAction::Fault { fault, target: FaultTarget::Rolling(timeout), duration } => {
                let duration = duration.unwrap_or_default();
                Box::pin(self.run_rolling_fault(RollingFault {
                    rule_text,
                    fault,
                    duration,
                    timeout: *timeout,
                }))
                .await;
            }
            ChaosAction::Fault { fault, target: target_node, duration } => {
                self.inject_fault(rule_text, fault, *target_node, *duration, random).await;
            }
        }
    }

    pub(crate) fn record_failed_fault(&self, rule_text: &str, error: &str) {
        let failed = FaultResult { failed: 1, error: Some(error.into()), ..Default::default() };
        self.state.record_result(rule_text, &failed);
    }

    /// `None` if there is no such fault.
    fn can_undo_fault(&self, fault: &FaultId) -> Option<bool> {
        match fault {
            FaultId::Protocol(index) => {
                self.run.protocol.faults().get(*index).map(ProtocolFault::has_undo)
            }
            FaultId::External(name) => self.run.transport.fault_injector()?.can_undo(name),
        }
    }

    /// Injects and undoes the fault at one node. Returns whether both succeeded.
    async fn inject_rolling_step(&self, rolling: &RollingFault<'_>, node: u16) -> bool {
        let RollingFault { rule_text, fault, duration, .. } = *rolling;
        let duration = (self.can_undo_fault(fault) == Some(true)).then_some(duration);
        self.inject_fault(
            rule_text,
            fault,
            FaultTarget::Node(node),
            duration,
            &mut self.manual_fault_rng(),
        )
        .await;
        let has_failed = self
            .state
            .results
            .borrow()
            .iter()
            .any(|result| result.text == rule_text && result.failed > 0);
        !has_failed && self.state.active.borrow().iter().all(|open| open.line != rule_text)
    }

    /// Adds a fault to the timeline, and records if another node still has one.
    fn begin_fault_entry(&self, rule_text: &str, message: &str, node: u16) -> usize {
        let other = self
            .state
            .faulted_nodes
            .borrow()
            .iter()
            .map(|(_, other)| *other)
            .find(|other| *other != node);
        if let Some(other) = other {
            self.state.record_result(
                rule_text,
                &FaultResult {
                    overlapped: Some(self.run.node_name(other)),
                    ..FaultResult::default()
                },
            );
        }
        let index = self.run.recording.timeline.borrow_mut().begin_entry(
            TimelineEventKind::Fault,
            message,
            self.run.clock.now(),
        );
        self.state.faulted_nodes.borrow_mut().push((index, node));
        index
    }

    fn end_fault_entry(&self, timeline_index: usize, error: Option<&str>) {
        self.state.faulted_nodes.borrow_mut().retain(|(index, _)| *index != timeline_index);
        self.run.recording.timeline.borrow_mut().end_entry(
            timeline_index,
            self.run.clock.now(),
            error,
        );
    }

    async fn inject_fault(
        &self,
        rule_text: &str,
        fault: &FaultId,
        target_node: FaultTarget,
        duration: Option<Micros>,
        random: &mut RandomStream,
    ) {
        let protocol_fault = match fault {
            FaultId::Protocol(index) => self.run.protocol.faults().get(*index),
            FaultId::External(_) => None,
        };
        let name = match (fault, protocol_fault) {
            (FaultId::External(name), _) => name,
            (_, Some(known)) => &known.name,
            (_, None) => return,
        };
        let Some(node) = self.wait_for_fault_target(target_node, random).await else {
            // If the load has ended in the meantime, the fault was not due any more.
            if !self.run.routing.permits.is_closed_to_new_requests() {
                self.record_failed_fault(rule_text, "no leader is known");
            }
            return self.run.add_timeline_event(
                TimelineEventKind::Fault,
                &format!("{name}: no leader is known"),
            );
        };
        let message = format!("{name} {}{}", self.run.node_name(node), duration_suffix(duration));
        let began = self.run.clock.now();
        let index = self.begin_fault_entry(rule_text, &message, node);
        let end = |error: Option<&str>| {
            error.into_iter().for_each(|error| self.record_failed_fault(rule_text, error));
            self.end_fault_entry(index, error);
        };
        let Some(can_undo) = self.can_undo_fault(fault) else {
            return end(Some(&chaos::unknown_fault_message(name, &self.run.protocol)));
        };
        let target = match protocol_fault.is_some_and(ProtocolFault::needs_second_node) {
            true => match self.fetch_other_node_id(node).await {
                Some(id) => id,
                None => return end(Some("no other node reports its id")),
            },
            false => String::new(),
        };
        // A paused node blocks all connections to an address. So keep one for the request that
        // undoes the fault.
        let own_address = match self.run.routing.topology.borrow().first_address(node) {
            Some((address, base)) if self.planned_node_url(node).as_deref() == Some(&*base) => {
                Some(address)
            }
            _ => None,
        };
        let reserved_permit = match own_address.filter(|_| can_undo && protocol_fault.is_some()) {
            Some(address) => self.run.routing.permits.acquire_with_priority(address).await,
            None => None,
        };
        let number = self.state.next_id.get();
        self.state.next_id.set(number + 1);
        if can_undo {
            let fault = fault.clone();
            let rule_text = rule_text.to_owned();
            let open = ActiveFault {
                id: number,
                timeline_index: index,
                fault,
                node,
                line: rule_text,
                began,
                is_injected: false,
                reserved_permit,
                undo_error: None,
            };
            self.state.active.borrow_mut().push(open);
        }
        let injected = FaultResult { injected: 1, ..FaultResult::default() };
        match self.inject_or_undo_fault(fault, node, Some(&target)).await {
            Ok(()) => self.state.record_result(rule_text, &injected),
            Err(FaultError::NoResponse(_))
                if protocol_fault.is_some_and(|f| f.expects_no_response) =>
            {
                self.state.record_result(rule_text, &injected);
            }
            // Without a response, or if only a part of it failed, the fault may still have
            // happened. So it is undone too.
            Err(reason @ (FaultError::NoResponse(_) | FaultError::External(_))) if can_undo => {
                self.record_failed_fault(rule_text, &reason.to_string());
                self.run
                    .recording
                    .timeline
                    .borrow_mut()
                    .append_to_message(index, &reason.to_string());
            }
            Err(reason) => {
                self.state.active.borrow_mut().retain(|open| open.id != number);
                return end(Some(&reason.to_string()));
            }
        }
        let mark_injected = |open: &mut ActiveFault| open.is_injected |= open.id == number;
        self.state.active.borrow_mut().iter_mut().for_each(mark_injected);
        let Some(duration) = duration else {
            // A fault that can be undone lasts until the load ends.
            if !can_undo {
                self.run.record_node_downtime(node, began);
                end(None);
            }
            return;
        };
        self.run.clock.sleep_until(self.run.clock.now() + duration).await;
        for _ in 0..MAX_UNDO_ATTEMPTS {
            if self.undo_fault(number).await {
                return;
            }
            self.run.clock.sleep_until(self.run.clock.now() + UNDO_RETRY_INTERVAL).await;
        }
    }

    /// Undoes a fault, and returns whether that succeeded. Until then, the fault stays active.
    async fn undo_fault(&self, active_fault_id: u64) -> bool {
        let found = |open: &&ActiveFault| open.id == active_fault_id;
        let details =
            |open: &ActiveFault| (open.timeline_index, open.fault.clone(), open.node, open.began);
        let open = self.state.active.borrow().iter().find(found).map(details);
        let Some((timeline_index, fault, node, began)) = open else { return true };
        self.run.record_node_downtime(node, began);
        // Another action has injected the same fault at this node, and is still active. Undoing
        // that one undoes both.
        let same = |o: &ActiveFault| {
            o.is_injected && o.id != active_fault_id && (&o.fault, o.node) == (&fault, node)
        };
        if self.state.active.borrow().iter().any(same) {
            self.state.active.borrow_mut().retain(|open| open.id != active_fault_id);
            self.end_fault_entry(timeline_index, None);
            return true;
        }
        if let Err(reason) = self.inject_or_undo_fault(&fault, node, None).await {
            let mut open = self.state.active.borrow_mut();
            let open = open.iter_mut().find(|open| open.id == active_fault_id);
            open.into_iter().for_each(|open| open.undo_error = Some(reason.to_string()));
            return false;
        }
        self.state.active.borrow_mut().retain(|open| open.id != active_fault_id);
        self.end_fault_entry(timeline_index, None);
        true
    }

    /// Undoes all active faults at the end of the load. With `is_last_attempt`, reports those that
    /// can't be undone.
    pub(crate) async fn undo_all_faults(&self, is_last_attempt: bool) {
        let open: Vec<u64> = self.state.active.borrow().iter().map(|open| open.id).collect();
        let outside = |open: &ActiveFault| matches!(open.fault, FaultId::External(_));
        let any_outside = self.state.active.borrow().iter().any(outside);
        // The injector limits the time of its commands.
        let timeout = if any_outside { MAX_EXTERNAL_UNDO_TIME } else { UNDO_TIMEOUT };
        let mut undoing: FuturesUnordered<_> =
            open.into_iter().map(|n| self.undo_fault(n)).collect();
        let all = async { while undoing.next().await.is_some() {} };
        with_timeout(&self.run.clock, timeout, all).await;
        if is_last_attempt {
            if let Some(injector) = self.run.transport.fault_injector() {
                injector.wait_for_injections().await;
            }
            for open in self.state.active.take() {
                self.run.excuse_event_losses_at_node(open.node, open.began, Micros::MAX);
                let error = open.undo_error.clone();
                self.state.record_result(
                    &open.line,
                    &FaultResult { not_undone: 1, error, ..Default::default() },
                );
                let reason =
                    open.undo_error.map(|reason| format!(": {reason}")).unwrap_or_default();
                let detail = format!("could not be undone{reason}");
                self.run.recording.timeline.borrow_mut().end_entry(
                    open.timeline_index,
                    self.run.clock.now(),
                    Some(&detail),
                );
            }
        }
    }

    /// Prompts the user for a manual action, unless the same prompt is already pending.
    fn prompt_manual_action(&self, message: &str) {
        let mut prompts = self.state.manual_actions.borrow_mut();
        let open = prompts.iter().flatten();
        let (count, same) =
            open.fold((0, false), |(n, same), other| (n + 1, same || other == message));
        if !same && count < MAX_PENDING_PROMPTS {
            prompts.push(Some(message.to_string()));
        }
    }

    /// Injects a fault at a node. `target` is the id of another node, if the fault needs one. With
    /// `None`, undoes the fault.
    ///
    /// # Errors
    /// If the node rejected the request or did not respond, or a command failed.
    async fn inject_or_undo_fault(
        &self,
        fault: &FaultId,
        node: u16,
        target: Option<&str>,
    ) -> Result<(), FaultError> {
        match fault {
            FaultId::Protocol(fault) => {
                let request = match target {
                    Some(target) => self.run.protocol.fault_request(*fault, target),
                    None => self.run.protocol.undo_fault_request(*fault),
                };
                match request {
                    Some(request) => self.send_fault_request(node, &request).await,
                    None => Ok(()),
                }
            }
            FaultId::External(name) => {
                // The name of a leader that was found elsewhere comes from the cluster.
                let node = self.run.plan.cluster.nodes.get(usize::from(node));
                let node = node.ok_or(FaultError::UntrustedLeader)?;
                let Some(faults) = self.run.transport.fault_injector() else { return Ok(()) };
                faults
                    .inject_or_undo(name, node, target.is_none())
                    .await
                    .map_err(|output| FaultError::External(self.run.session.mask(&output)))
            }
        }
    }

    /// The error message for the first fault in the plan that can't be injected with this
    /// transport.
    pub(crate) fn unsupported_fault_message(&self) -> Option<String> {
        let outside = |name: &str| self.run.transport.fault_injector()?.can_undo(name);
        self.run
            .plan
            .unsupported_fault_problems(outside)
            .into_iter()
            .next()
            .map(|problem| problem.message)
    }

    /// The first fault of the plan that can't be injected, according to the nodes' statuses.
    pub(crate) fn describe_impossible_fault(&self) -> Option<String> {
        let cache = &self.run.routing.leader_cache;
        self.run.plan.chaos.iter().find_map(|rule| {
            let ChaosAction::Fault { fault, target, .. } = &rule.action else { return None };
            let lacks_leader = matches!(target, FaultTarget::Leader | FaultTarget::Follower)
                && cache.cached_leader().is_none();
            let (ChaosSchedule::At(first) | ChaosSchedule::Every(first, _)) = rule.schedule;
            let reason = match fault {
                _ if first >= self.run.plan.load.total_duration() => {
                    "The load ends before it.".into()
                }
                FaultId::Protocol(_) if self.state.is_unsupported.get() => {
                    "The nodes offer no faults.".into()
                }
                _ if !lacks_leader => return None,
                _ if cache.is_leader_unidentified() => {
                    RunStartError::UnidentifiedLeader.to_string()
                }
                _ => "No node names the leader at present. Name a node instead.".into(),
            };
            Some(format!("“{}” can't be injected. {reason}", rule.text))
        })
    }

    /// Sends the request of a fault to a node's own address.
    async fn send_fault_request(
        &self,
        node: u16,
        request: &ProtocolRequest<'_>,
    ) -> Result<(), FaultError> {
        let Some((address, _)) = self.run.routing.topology.borrow().first_address(node) else {
            return Err(FaultError::UntrustedLeader);
        };
        let Some(base) = self.planned_node_url(node) else {
            return Err(FaultError::UntrustedLeader);
        };
        let call = TransportRequest::with_text(address, &base, request);
        match with_timeout(&self.run.clock, FAULT_REQUEST_TIMEOUT, self.run.auth().send(&call))
            .await
        {
            None => Err(FaultError::NoResponse("in time".into())),
            Some(Err(error)) => {
                Err(FaultError::NoResponse(self.run.session.mask(&error.to_string())))
            }
            Some(Ok(reply)) if (200..300).contains(&reply.status) => Ok(()),
            Some(Ok(reply)) => {
                let text = reply.text.unwrap_or_default();
                let text =
                    masked_excerpt(&text, MAX_REJECTION_CHARS, &|text| self.run.session.mask(text));
                Err(FaultError::Rejected(reply.status, text))
            }
        }
    }

    /// A node's own URL, if the node is in the plan.
    fn planned_node_url(&self, node: u16) -> Option<String> {
        Some(self.run.plan.cluster.nodes.get(usize::from(node))?.url.to_string())
    }

    /// The node that a fault applies to. If that depends on the leader, waits for one.
    async fn wait_for_fault_target(
        &self,
        target_node: FaultTarget,
        random: &mut RandomStream,
    ) -> Option<u16> {
        let deadline = self.run.clock.now() + LEADER_WAIT_TIMEOUT;
        // No faults are injected after the load.
        while !self.run.routing.permits.is_closed_to_new_requests() {
            let node = self.resolve_fault_target(target_node, random);
            if node.is_some() || self.run.clock.now() >= deadline {
                return node;
            }
            self.run.clock.sleep_until(self.run.clock.now() + LEADER_POLL_INTERVAL).await;
        }
        None
    }

    /// The node that a fault applies to now. `None` if that depends on the leader, and no leader is
    /// known.
    fn resolve_fault_target(
        &self,
        target_node: FaultTarget,
        random: &mut RandomStream,
    ) -> Option<u16> {
        let nodes = self.run.plan.cluster.nodes.len() as u16;
        let leader = || {
            self.run
                .recording
                .leadership
                .borrow()
                .current_leader()
                .or_else(|| self.run.routing.leader_cache.cached_leader())
        };
        match target_node {
            FaultTarget::Node(node) => Some(node),
            FaultTarget::Rolling(_) => None,
            FaultTarget::Any => (nodes > 0).then(|| random.uniform_below(u32::from(nodes)) as u16),
            FaultTarget::Leader => leader(),
            FaultTarget::Follower => {
                let leader = leader()?;
                let followers: Vec<u16> = (0..nodes).filter(|node| *node != leader).collect();
                let index = random.uniform_below(followers.len().max(1) as u32) as usize;
                followers.get(index).copied()
            }
        }
    }

    /// The id of any other node.
    async fn fetch_other_node_id(&self, node: u16) -> Option<String> {
        let others = (0..self.run.plan.cluster.nodes.len() as u16).filter(|other| *other != node);
        for other in others {
            let status = with_timeout(
                &self.run.clock,
                FAULT_REQUEST_TIMEOUT,
                self.run.fetch_node_status(other),
            )
            .await
            .flatten();
            if let Some(id) = status.and_then(|status| status.id) {
                return Some(id);
            }
        }
        None
    }

    /// Records that the user has performed a manual action.
    pub(crate) fn confirm_manual_action(&self, index: usize) {
        let message = self.state.manual_actions.borrow_mut().get_mut(index).and_then(Option::take);
        if let Some(message) = message {
            self.run.add_timeline_event(TimelineEventKind::Fault, &message);
        }
    }
}

fn duration_suffix(duration: Option<Micros>) -> String {
    duration
        .filter(|duration| duration.0 > 0)
        .map(|duration| format!(" for {duration}"))
        .unwrap_or_default()
}
