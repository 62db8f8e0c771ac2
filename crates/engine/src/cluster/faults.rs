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
use super::fault_state::ActiveFault;
use super::node_probe::NodeProbe;
use crate::environment::{Clock, Transport, TransportRequest, with_timeout};
use crate::events::placement::SubscriberPlacement;
use crate::identity::revocation::ClientRevoker;
use crate::load::permits::ConnectionPermit;
use crate::request::error_message::body_excerpt;
use crate::run_state::SharedRunState;
use crate::run_state::load_level::LoadLevel;
use crate::run_state::observer::RunObserver;
use crate::start_error::RunStartError;

/// Timeout of the request that injects or undoes a fault.
const FAULT_REQUEST_TIMEOUT: Micros = Micros(10_000_000);

/// How long a fault waits for a leader during an election, and the poll interval.
const LEADER_WAIT_TIMEOUT: Micros = Micros(5_000_000);
const LEADER_POLL_INTERVAL: Micros = Micros(50_000);

/// How long the end of a run waits until its faults are undone.
const UNDO_TIMEOUT: Micros = Micros(3_000_000);
/// The same for faults that the protocol does not define: two commands of a day each.
const MAX_EXTERNAL_UNDO_TIME: Micros = Micros(172_801_000_000);
/// Number of attempts to undo a fault during the load, and the pause between them.
const MAX_UNDO_ATTEMPTS: u32 = 3;
const UNDO_RETRY_INTERVAL: Micros = Micros(1_000_000);

/// Maximum number of characters shown of a rejection's body.
const MAX_REJECTION_CHARS: usize = 80;

/// Injects and undoes the faults of a run.
pub(crate) struct FaultController<'a, T, C> {
    run: &'a SharedRunState<T, C>,
}

impl<'a, T, C> FaultController<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        FaultController { run }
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
            ChaosAction::Prompt(message) => self.run.faults.manual_actions.prompt(message),
            ChaosAction::RevokeClient => {
                Box::pin(ClientRevoker::new(self.run).revoke_client(rule_text, random)).await;
            }
            ChaosAction::RemoveClient(duration) => self.remove_client(*duration).await,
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

    fn record_failed_fault(&self, rule_text: &str, error: &str) {
        let failed = FaultResult { failed: 1, error: Some(error.into()), ..Default::default() };
        self.run.faults.results.record(rule_text, &failed);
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

    /// Records that the user has performed a manual action.
    pub(crate) fn confirm_manual_action(&self, index: usize) {
        let message = self.run.faults.manual_actions.finish(index);
        if let Some(message) = message {
            RunObserver::new(self.run).add_timeline_event(TimelineEventKind::Fault, &message);
        }
    }

    /// Without a `duration`, the client does not return.
    async fn remove_client(&self, duration: Option<Micros>) {
        let run = self.run;
        let message = format!("a client removed{}", duration_suffix(duration));
        let now = run.clock.now();
        self.run.faults.remove_client(LoadLevel::new(run).target_load().round() as u32);
        LoadLevel::new(run).update_active_clients();
        let Some(duration) = duration else {
            return RunObserver::new(run).add_timeline_event(TimelineEventKind::Fault, &message);
        };

        let timeline = &run.recording.timeline;
        let entry = timeline.borrow_mut().begin_entry(TimelineEventKind::Fault, &message, now);
        run.clock.sleep_until(now + duration).await;
        self.run.faults.restore_client();
        LoadLevel::new(run).update_active_clients();
        timeline.borrow_mut().end_entry(entry, run.clock.now(), None);
    }

    /// Without a `duration`, a fault that can be undone lasts until the load ends.
    async fn inject_fault(
        &self,
        rule_text: &str,
        fault: &FaultId,
        target_node: FaultTarget,
        duration: Option<Micros>,
        random: &mut RandomStream,
    ) {
        let protocol_fault = self.protocol_fault(fault);
        let name = match (fault, protocol_fault) {
            (FaultId::External(name), _) => name,
            (_, Some(known)) => &known.name,
            (_, None) => return,
        };
        let Some(node) = self.wait_for_fault_target(target_node, random).await else {
            return self.record_missing_leader(rule_text, name);
        };

        let message =
            format!("{name} {}{}", self.run.routing.node_name(node), duration_suffix(duration));
        let began = self.run.clock.now();
        let timeline_index = self.begin_fault_entry(rule_text, &message, node);
        let injection = Injection { rule_text, fault, node, began, timeline_index };
        let Some(can_undo) = self.can_undo_fault(fault) else {
            let error = chaos::unknown_fault_message(name, &self.run.protocol);
            return self.fail_injection(&injection, &error);
        };
        let mut second_node_id = String::new();
        if protocol_fault.is_some_and(ProtocolFault::needs_second_node) {
            let Some(id) = self.fetch_other_node_id(node).await else {
                return self.fail_injection(&injection, "no other node reports its id");
            };
            second_node_id = id;
        }

        let needs_undo_request = can_undo && protocol_fault.is_some();
        let reserved_permit =
            if needs_undo_request { self.reserve_undo_connection(node).await } else { None };
        let id = self.run.faults.active.take_next_id();
        if can_undo {
            self.add_active_fault(id, &injection, reserved_permit);
        }
        let change = FaultChange::Inject { second_node_id: &second_node_id, duration };
        if let Err(error) = self.send_injection(&injection, change, can_undo).await {
            self.run.faults.active.remove(id);
            return self.fail_injection(&injection, &error.to_string());
        }
        self.run.faults.active.update(id, |active| active.is_injected = true);

        if let Some(duration) = duration {
            self.undo_fault_after(id, duration).await;
        } else if !can_undo {
            SubscriberPlacement::new(self.run).record_node_downtime(node, began);
            self.end_fault_entry(timeline_index, None);
        }
    }

    /// `None` for an external fault, and if the protocol has no such fault.
    fn protocol_fault(&self, fault: &FaultId) -> Option<&ProtocolFault> {
        match fault {
            FaultId::Protocol(index) => self.run.protocol.faults().get(*index),
            FaultId::External(_) => None,
        }
    }

    fn record_missing_leader(&self, rule_text: &str, fault_name: &str) {
        // If the load has ended in the meantime, the fault was not due any more.
        if !self.run.routing.permits.is_closed_to_new_requests() {
            self.record_failed_fault(rule_text, "no leader is known");
        }
        let message = format!("{fault_name}: no leader is known");
        RunObserver::new(self.run).add_timeline_event(TimelineEventKind::Fault, &message);
    }

    fn fail_injection(&self, injection: &Injection<'_>, error: &str) {
        self.record_failed_fault(injection.rule_text, error);
        self.end_fault_entry(injection.timeline_index, Some(error));
    }

    /// A paused node blocks all connections to an address, so one is kept for the request that
    /// undoes the fault. `None` if the load does not use the node's own address.
    async fn reserve_undo_connection(&self, node: u16) -> Option<ConnectionPermit> {
        let (address, base) = self.run.routing.topology.borrow().first_address(node)?;
        if self.planned_node_url(node).as_deref() != Some(&*base) {
            return None;
        }
        self.run.routing.permits.acquire_with_priority(address).await
    }

    fn add_active_fault(
        &self,
        id: u64,
        injection: &Injection<'_>,
        reserved_permit: Option<ConnectionPermit>,
    ) {
        self.run.faults.active.add(ActiveFault {
            id,
            timeline_index: injection.timeline_index,
            fault: injection.fault.clone(),
            node: injection.node,
            line: injection.rule_text.to_owned(),
            began: injection.began,
            is_injected: false,
            reserved_permit,
            undo_error: None,
        });
    }

    /// # Errors
    /// If the injection has failed, and left nothing to undo.
    async fn send_injection(
        &self,
        injection: &Injection<'_>,
        change: FaultChange<'_>,
        can_undo: bool,
    ) -> Result<(), FaultError> {
        let Injection { rule_text, fault, node, timeline_index, .. } = *injection;
        let expects_no_response =
            self.protocol_fault(fault).is_some_and(|known| known.expects_no_response);
        let injected = FaultResult { injected: 1, ..FaultResult::default() };
        match self.inject_or_undo_fault(fault, node, change).await {
            Ok(()) => self.run.faults.results.record(rule_text, &injected),
            Err(FaultError::NoResponse(_)) if expects_no_response => {
                self.run.faults.results.record(rule_text, &injected);
            }
            // Without a response, or if only a part of it failed, the fault may still have
            // happened. So it is undone too.
            Err(error @ (FaultError::NoResponse(_) | FaultError::External(_))) if can_undo => {
                let error = error.to_string();
                self.record_failed_fault(rule_text, &error);
                self.run.recording.timeline.borrow_mut().append_to_message(timeline_index, &error);
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Adds a fault to the timeline, and records if another node still has one.
    fn begin_fault_entry(&self, rule_text: &str, message: &str, node: u16) -> usize {
        if let Some(other) = self.run.faults.other_faulted_node(node) {
            self.run.faults.results.record(
                rule_text,
                &FaultResult {
                    overlapped: Some(self.run.routing.node_name(other)),
                    ..FaultResult::default()
                },
            );
        }
        let index = self.run.recording.timeline.borrow_mut().begin_entry(
            TimelineEventKind::Fault,
            message,
            self.run.clock.now(),
        );
        self.run.faults.add_faulted_node(index, node);
        index
    }

    fn end_fault_entry(&self, timeline_index: usize, error: Option<&str>) {
        self.run.faults.remove_faulted_node(timeline_index);
        self.run.recording.timeline.borrow_mut().end_entry(
            timeline_index,
            self.run.clock.now(),
            error,
        );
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
                NodeProbe::new(self.run).fetch_node_status(other),
            )
            .await
            .flatten();
            if let Some(id) = status.and_then(|status| status.id) {
                return Some(id);
            }
        }
        None
    }

    async fn undo_fault_after(&self, id: u64, duration: Micros) {
        let clock = &self.run.clock;
        clock.sleep_until(clock.now() + duration).await;
        for _ in 0..MAX_UNDO_ATTEMPTS {
            if self.undo_fault(id).await {
                return;
            }
            clock.sleep_until(clock.now() + UNDO_RETRY_INTERVAL).await;
        }
    }

    /// Undoes a fault, and returns whether that succeeded. Until then, the fault stays active.
    async fn undo_fault(&self, id: u64) -> bool {
        let (fault, node, timeline_index);
        {
            let all = self.run.faults.active.all();
            let Some(active) = all.iter().find(|active| active.id == id) else { return true };
            fault = active.fault.clone();
            node = active.node;
            timeline_index = active.timeline_index;
            SubscriberPlacement::new(self.run).record_node_downtime(node, active.began);
        }

        // If another action has injected the same fault at this node and is still active, undoing
        // that one undoes both.
        let is_duplicate = |other: &ActiveFault| {
            other.is_injected && other.id != id && other.fault == fault && other.node == node
        };
        let has_duplicate = self.run.faults.active.all().iter().any(is_duplicate);
        if !has_duplicate
            && let Err(error) = self.inject_or_undo_fault(&fault, node, FaultChange::Undo).await
        {
            self.run.faults.active.update(id, |active| active.undo_error = Some(error.to_string()));
            return false;
        }
        self.run.faults.active.remove(id);
        self.end_fault_entry(timeline_index, None);
        true
    }

    /// Undoes all active faults at the end of the load.
    pub(crate) async fn undo_all_faults(&self) {
        let ids: Vec<u64> = self.run.faults.active.all().iter().map(|active| active.id).collect();
        let is_external = |active: &ActiveFault| matches!(active.fault, FaultId::External(_));
        let has_external = self.run.faults.active.all().iter().any(is_external);
        // The injector limits the time of its commands.
        let timeout = if has_external { MAX_EXTERNAL_UNDO_TIME } else { UNDO_TIMEOUT };
        let mut undoing: FuturesUnordered<_> =
            ids.into_iter().map(|id| self.undo_fault(id)).collect();
        let all = async { while undoing.next().await.is_some() {} };
        with_timeout(&self.run.clock, timeout, all).await;
    }

    /// Reports the faults that even the last attempt has not undone.
    pub(crate) async fn give_up_remaining_faults(&self) {
        if let Some(injector) = self.run.transport.fault_injector() {
            injector.wait_for_injections().await;
        }
        for active in self.run.faults.active.take_all() {
            self.record_not_undone(&active);
        }
    }

    fn record_not_undone(&self, active: &ActiveFault) {
        SubscriberPlacement::new(self.run).excuse_event_losses_at_node(
            active.node,
            active.began,
            Micros::MAX,
        );
        let result = FaultResult {
            not_undone: 1,
            error: active.undo_error.clone(),
            ..FaultResult::default()
        };
        self.run.faults.results.record(&active.line, &result);

        let detail = match &active.undo_error {
            Some(error) => format!("could not be undone: {error}"),
            None => "could not be undone".to_string(),
        };
        let mut timeline = self.run.recording.timeline.borrow_mut();
        timeline.end_entry(active.timeline_index, self.run.clock.now(), Some(&detail));
    }

    /// Injects or undoes a fault at a node.
    ///
    /// # Errors
    /// If the node rejected the request or did not respond, or a command failed.
    async fn inject_or_undo_fault(
        &self,
        fault: &FaultId,
        node: u16,
        change: FaultChange<'_>,
    ) -> Result<(), FaultError> {
        match fault {
            FaultId::Protocol(fault) => {
                let request = match change {
                    FaultChange::Inject { second_node_id, duration } => {
                        self.run.protocol.fault_request(*fault, second_node_id, duration)
                    }
                    FaultChange::Undo => self.run.protocol.undo_fault_request(*fault),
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
                faults.inject_or_undo(name, node, change == FaultChange::Undo).await.map_err(
                    |output| {
                        FaultError::External(self.run.session.redactor().redact(&output.into()))
                    },
                )
            }
        }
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
                Err(FaultError::NoResponse(self.run.session.redactor().redact(&error.message())))
            }
            Some(Ok(reply)) if (200..300).contains(&reply.status) => Ok(()),
            Some(Ok(reply)) => {
                let text = body_excerpt(&reply, MAX_REJECTION_CHARS, &self.run.session.redactor());
                Err(FaultError::Rejected(reply.status, text))
            }
        }
    }

    /// A node's own URL, if the node is in the plan.
    fn planned_node_url(&self, node: u16) -> Option<String> {
        Some(self.run.plan.cluster.nodes.get(usize::from(node))?.url.to_string())
    }

    /// The error message for the first fault in the plan that can't be injected with this
    /// transport.
    pub(crate) fn unsupported_fault_message(&self) -> Option<String> {
        let can_undo = |name: &str| self.run.transport.fault_injector()?.can_undo(name);
        self.run
            .plan
            .unsupported_fault_problems(can_undo)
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
                FaultId::Protocol(_) if self.run.faults.is_unsupported() => {
                    "The nodes offer no faults.".into()
                }
                _ if !lacks_leader => return None,
                _ if self.run.routing.node_reports.is_leader_unidentified() => {
                    RunStartError::UnidentifiedLeader.to_string()
                }
                _ => "No node names the leader at present. Name a node instead.".into(),
            };
            Some(format!("“{}” can't be injected. {reason}", rule.text))
        })
    }
}

fn duration_suffix(duration: Option<Micros>) -> String {
    duration
        .filter(|duration| duration.0 > 0)
        .map(|duration| format!(" for {duration}"))
        .unwrap_or_default()
}

/// A fault whose node is known, and whose timeline entry has begun.
struct Injection<'a> {
    rule_text: &'a str,
    fault: &'a FaultId,
    node: u16,
    began: Micros,
    timeline_index: usize,
}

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

/// Whether a fault begins or ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FaultChange<'a> {
    /// The id is empty unless the fault needs a second node.
    Inject {
        second_node_id: &'a str,
        duration: Option<Micros>,
    },
    Undo,
}
