//! Injects one fault at one node, and undoes it when its time is over.

use fwit_plan::plan::chaos::{self, FaultId, FaultTarget};
use fwit_plan::protocol::ProtocolFault;
use fwit_quantities::units::Micros;
use fwit_run_file::faults::FaultResult;
use fwit_run_file::timeline::TimelineEventKind;
use fwit_stats::random::RandomStream;

use super::requests::{FaultChange, FaultError};
use super::{FaultController, duration_suffix};
use crate::cluster::fault_state::ActiveFault;
use crate::environment::{Clock, Transport};
use crate::load::permits::ConnectionPermit;

/// A fault whose node is known, and whose timeline entry has begun.
struct Injection<'a> {
    rule_text: &'a str,
    fault: &'a FaultId,
    node: u16,
    began: Micros,
    timeline_index: usize,
}

impl<T: Transport, C: Clock> FaultController<'_, T, C> {
    /// Without a `duration`, a fault that can be undone lasts until the load ends.
    pub(super) async fn inject_fault(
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

        let message = format!("{name} {}{}", self.run.node_name(node), duration_suffix(duration));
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
        let id = self.state.active.take_next_id();
        if can_undo {
            self.add_active_fault(id, &injection, reserved_permit);
        }
        if let Err(error) = self.send_injection(&injection, &second_node_id, can_undo).await {
            self.state.active.remove(id);
            return self.fail_injection(&injection, &error.to_string());
        }
        self.state.active.update(id, |active| active.is_injected = true);

        if let Some(duration) = duration {
            self.undo_fault_after(id, duration).await;
        } else if !can_undo {
            self.run.record_node_downtime(node, began);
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
        self.run.add_timeline_event(TimelineEventKind::Fault, &message);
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
        self.state.active.add(ActiveFault {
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
        second_node_id: &str,
        can_undo: bool,
    ) -> Result<(), FaultError> {
        let Injection { rule_text, fault, node, timeline_index, .. } = *injection;
        let expects_no_response =
            self.protocol_fault(fault).is_some_and(|known| known.expects_no_response);
        let injected = FaultResult { injected: 1, ..FaultResult::default() };
        match self.inject_or_undo_fault(fault, node, FaultChange::Inject { second_node_id }).await {
            Ok(()) => self.state.results.record(rule_text, &injected),
            Err(FaultError::NoResponse(_)) if expects_no_response => {
                self.state.results.record(rule_text, &injected);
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
        if let Some(other) = self.state.other_faulted_node(node) {
            self.state.results.record(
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
        self.state.add_faulted_node(index, node);
        index
    }

    pub(super) fn end_fault_entry(&self, timeline_index: usize, error: Option<&str>) {
        self.state.remove_faulted_node(timeline_index);
        self.run.recording.timeline.borrow_mut().end_entry(
            timeline_index,
            self.run.clock.now(),
            error,
        );
    }
}
