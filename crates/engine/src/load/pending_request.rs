//! Measures one request of the load, from the time at which it is due to its last hop.

use std::cell::RefCell;

use fwit_plan::protocol::ProtocolRequest;
use fwit_quantities::sample::{BodyByteCounts, RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;

use super::guards::WaitingClientGuard;
use super::permits::ConnectionPermit;
use super::request_log::ResponseDetails;
use crate::environment::{Clock, TimingAvailability, Transport, TransportResponse};
use crate::recorder::HopOverhead;
use crate::request::exchange::{Hop, HopObserver};
use crate::run_state::SharedRunState;

/// Tracks a request from the time at which it is due. If it is dropped before it has ended, because
/// the run was stopped, it is counted as aborted, so every issued request is counted exactly once.
/// A request that never got a connection permit was never issued, and only its waiting time is
/// recorded.
pub(super) struct PendingRequest<'a, T: Transport, C: Clock> {
    shared: &'a SharedRunState<T, C>,
    /// The address that its client uses at each node.
    addresses: &'a RefCell<Vec<Option<usize>>>,
    pub sample: RequestSample,
    /// The node where its last hop is in flight, if one is.
    current_node: Option<u16>,
    /// Set once a hop has been redirected.
    hop_overhead: Option<HopOverhead>,
    issued: bool,
    is_pending: bool,
}

impl<'a, T: Transport, C: Clock> PendingRequest<'a, T, C> {
    pub fn new(
        shared: &'a SharedRunState<T, C>,
        addresses: &'a RefCell<Vec<Option<usize>>>,
        client: u32,
        op: u8,
        first_node: u16,
        due: Micros,
    ) -> Self {
        let sample = RequestSample {
            client,
            op,
            first_node,
            is_expected_refusal: false,
            responding_node: None,
            redirected: false,
            due,
            issued: due,
            sent: due,
            redirect: Micros::ZERO,
            redirect_overhead: Micros::ZERO,
            done: due,
            outcome: RequestOutcome::Aborted,
            bytes: BodyByteCounts::default(),
        };
        PendingRequest {
            shared,
            addresses,
            sample,
            current_node: None,
            hop_overhead: None,
            issued: false,
            is_pending: true,
        }
    }

    /// Waits for a connection permit for the client's address at a node. `is_next_hop` is set for
    /// every hop after a request's first. `None` if no new requests may be issued.
    pub async fn acquire_permit(&self, node: u16, is_next_hop: bool) -> Option<ConnectionPermit> {
        let address = self.address_for_node(node)?;
        let permits = &self.shared.routing.permits;
        let acquire = if is_next_hop {
            permits.acquire_for_next_hop(address)
        } else {
            permits.acquire(address)
        };
        // Without a wait, there is nothing to record.
        let _waiting = (!acquire.is_granted()).then(|| WaitingClientGuard::new(self.shared));
        acquire.await
    }

    fn address_for_node(&self, node: u16) -> Option<usize> {
        let mut addresses = self.addresses.borrow_mut();
        let index = usize::from(node);
        if addresses.len() <= index {
            addresses.resize(index + 1, None);
        }
        if addresses[index].is_none() {
            addresses[index] = self.shared.routing.topology.borrow_mut().assign_next_address(node);
        }
        addresses[index]
    }

    /// Records that the request got its permit and is being sent.
    pub fn record_issued(&mut self) {
        let shared = self.shared;
        let now = shared.clock.now();
        self.sample.issued = now;
        self.sample.sent = now;
        self.current_node = Some(self.sample.first_node);
        self.issued = true;
        shared.recording.recorder.borrow_mut().record_request_issued(
            self.sample.op,
            self.sample.first_node,
            now,
        );
    }

    /// Records that its next hop is being sent. `redirect` is the time of the previous hop and of
    /// finding the next node.
    fn record_next_hop(&mut self, node: u16, redirect: Micros) {
        let shared = self.shared;
        let now = shared.clock.now();
        self.current_node = Some(node);
        self.sample.redirected = true;
        self.sample.redirect += redirect;
        self.sample.sent = now;
        shared.recording.recorder.borrow_mut().record_next_hop(node, now);
    }

    pub fn record_outcome(
        &mut self,
        outcome: RequestOutcome,
        network_timing: TimingAvailability,
        now: Micros,
    ) {
        self.is_pending = false;
        self.sample.outcome = outcome;
        self.sample.done = now;
        let (known, pending_ticket) = match network_timing {
            TimingAvailability::Known(timing) => (Some(timing), None),
            TimingAvailability::Pending(ticket) => (None, Some(ticket)),
            TimingAvailability::Absent => (None, None),
        };
        self.sample.redirect_overhead =
            self.hop_overhead.as_ref().map_or(Micros::ZERO, |time| time.get());
        let mut recorder = self.shared.recording.recorder.borrow_mut();
        recorder.record_request_departure(self.sample.done);
        recorder.record_request_outcome(self.sample, self.current_node, known, pending_ticket);
        if let (Some(ticket), Some(overhead)) = (pending_ticket, self.hop_overhead.take()) {
            recorder.attach_hop_overhead(ticket, overhead);
        }
    }

    /// Records that the request never got a permit.
    fn record_never_issued(&mut self) {
        self.is_pending = false;
        self.sample.done = self.shared.clock.now();
        let mut recorder = self.shared.recording.recorder.borrow_mut();
        recorder.record_request_departure(self.sample.done);
        recorder.record_never_issued(&self.sample);
    }
}

impl<T: Transport, C: Clock> Drop for PendingRequest<'_, T, C> {
    fn drop(&mut self) {
        self.shared.workload.request_limit.record_end();
        match (self.is_pending, self.issued) {
            (false, _) => {}
            (true, true) => {
                let now = self.shared.clock.now();
                self.record_outcome(RequestOutcome::Aborted, TimingAvailability::Absent, now);
                self.shared.log_request(&self.sample, None, ResponseDetails::default());
            }
            (true, false) => self.record_never_issued(),
        }
    }
}

impl<T: Transport, C: Clock> HopObserver for PendingRequest<'_, T, C> {
    fn record_hop(&mut self, request: &ProtocolRequest<'_>, reply: Option<&TransportResponse>) {
        let sample = &mut self.sample;
        sample.bytes.sent += request.body_bytes().len() as u64;
        let Some(reply) = reply else { return };
        sample.bytes.merge(BodyByteCounts {
            sent: 0,
            received: (!reply.is_compressed).then_some(reply.bytes),
            transferred: reply.transferred_bytes,
        });
        sample.redirected |= reply.final_url.is_some();
        if reply.preflight {
            self.shared.recording.recorder.borrow_mut().record_preflight(
                sample.op,
                sample.first_node,
                sample.issued,
            );
        }
    }

    fn record_redirect(&mut self, timing: TimingAvailability) {
        let Some(node) = self.current_node.take() else { return };
        let mut recorder = self.shared.recording.recorder.borrow_mut();
        let now = self.shared.clock.now();
        recorder.record_hop_end(node, now);
        let overhead = self.hop_overhead.get_or_insert_default();
        recorder.time_earlier_hop((self.sample.sent, now), timing, overhead);
    }

    async fn begin_next_hop(&mut self, node: u16) -> Option<Hop> {
        let redirect = self.shared.clock.now().since(self.sample.sent);
        let permit = self.acquire_permit(node, true).await?;
        self.record_next_hop(node, redirect);
        Some(Hop { node, permit, sent: self.sample.sent })
    }
}
