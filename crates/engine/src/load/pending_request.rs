//! Measures one request of the load, from the time at which it is due to its last hop.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use fwit_plan::protocol::{OperationKind, ProtocolRequest};
use fwit_plan::secret::ForeignText;
use fwit_quantities::sample::{BodyByteCounts, RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;
use fwit_run_file::other_pages::OtherPageCount;
use fwit_stats::error_groups::ErrorGroupKey;

use super::permits::{ConnectionPermit, PermitGroup};
use super::request_log::ResponseDetails;
use crate::environment::{Clock, HeaderDemand, TimingAvailability, Transport, TransportResponse};
use crate::recorder::sampler::{KeptRequest, SamplingDraw};
use crate::recorder::{HopOverhead, StepPlace};
use crate::records::SharedPoolItem;
use crate::request::error_message::{KEY_PLACEHOLDER, replace_item_key_with_placeholder};
use crate::request::exchange::{Exchange, Hop, HopObserver, OperationRequest};
use crate::request::sampled_texts::{SampledTexts, User};
use crate::run_state::SharedRunState;
use crate::run_state::observer::RunObserver;
use crate::workload::labels::ResultLabels;
use crate::workload::pass_cursor::Readiness;

/// Tracks a request from the time at which it is due. If it is dropped before it has ended, because
/// the run was stopped, it is counted as aborted, so every issued request is counted exactly once.
/// A request that never got a connection permit was never issued, and only its waiting time is
/// recorded.
pub(super) struct PendingRequest<'a, T: Transport, C: Clock> {
    shared: &'a SharedRunState<T, C>,
    /// The address that its client uses at each node.
    addresses: &'a RefCell<Vec<Option<usize>>>,
    permit_group: PermitGroup,
    pub sample: RequestSample,
    /// `None` outside a flow.
    pub step: Option<StepPlace>,
    /// The node where its last hop is in flight, if one is.
    current_node: Option<u16>,
    /// Set once a hop has been redirected.
    hop_overhead: Option<HopOverhead>,
    /// Set when a request of the measured window is issued.
    pub sampling: Option<(SamplingDraw, HeaderDemand)>,
    issued: bool,
    is_pending: bool,
}

impl<'a, T: Transport, C: Clock> PendingRequest<'a, T, C> {
    pub fn new(
        shared: &'a SharedRunState<T, C>,
        addresses: &'a RefCell<Vec<Option<usize>>>,
        permit_group: PermitGroup,
        client: u32,
        op: u8,
        first_node: u16,
        due: Micros,
    ) -> Self {
        PendingRequest {
            shared,
            addresses,
            permit_group,
            sample: RequestSample::new(client, op, first_node, due),
            step: None,
            current_node: None,
            hop_overhead: None,
            sampling: None,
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
            permits.acquire_for_next_hop(address, self.permit_group)
        } else {
            permits.acquire(address, self.permit_group)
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
        let mut recorder = shared.recording.recorder.borrow_mut();
        recorder.record_request_issued(self.sample.op, self.sample.first_node, now);
        self.sampling =
            shared.recording.is_measured(now).then(|| recorder.sampler.draw(&self.sample));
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
        if let Some(step) = self.step {
            recorder.record_step_latency(step, &self.sample, known.as_ref(), pending_ticket);
        }
        if let (Some(ticket), Some(overhead)) = (pending_ticket, self.hop_overhead.take()) {
            recorder.attach_hop_overhead(ticket, overhead);
        }
    }

    /// Records that it is a try of a polled step, and that another will follow.
    pub fn record_poll(&mut self, network_timing: TimingAvailability, now: Micros) {
        self.is_pending = false;
        self.sample.outcome = RequestOutcome::Ok;
        self.sample.done = now;
        let mut recorder = self.shared.recording.recorder.borrow_mut();
        recorder.record_request_departure(now);
        recorder.record_poll(&self.sample, self.current_node, network_timing.known());
    }

    /// Records that the request never got a permit.
    fn record_never_issued(&mut self) {
        self.is_pending = false;
        self.sample.done = self.shared.clock.now();
        let mut recorder = self.shared.recording.recorder.borrow_mut();
        recorder.record_request_departure(self.sample.done);
        recorder.record_never_issued(&self.sample, self.step);
    }
}

impl<T: Transport, C: Clock> Drop for PendingRequest<'_, T, C> {
    fn drop(&mut self) {
        self.shared.workload.limit.end_request(self.step.is_some());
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
    fn header_demand(&self) -> HeaderDemand {
        self.sampling.map_or(HeaderDemand::NONE, |(_, demand)| demand)
    }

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

/// Counts a client as waiting for a connection permit.
struct WaitingClientGuard<'a, T: Transport, C: Clock>(&'a SharedRunState<T, C>);

impl<'a, T: Transport, C: Clock> WaitingClientGuard<'a, T, C> {
    fn new(shared: &'a SharedRunState<T, C>) -> Self {
        shared.recording.recorder.borrow_mut().record_connection_wait_start(shared.clock.now());
        WaitingClientGuard(shared)
    }
}

impl<T: Transport, C: Clock> Drop for WaitingClientGuard<'_, T, C> {
    fn drop(&mut self) {
        self.0.recording.recorder.borrow_mut().record_connection_wait_end(self.0.clock.now());
    }
}

/// Counts a client as active.
pub(super) struct ActiveClientGuard<'a, T: Transport, C: Clock>(&'a SharedRunState<T, C>);

impl<'a, T: Transport, C: Clock> ActiveClientGuard<'a, T, C> {
    pub(super) fn new(shared: &'a SharedRunState<T, C>) -> Self {
        shared.recording.recorder.borrow_mut().record_client_active(shared.clock.now());
        ActiveClientGuard(shared)
    }
}

impl<T: Transport, C: Clock> Drop for ActiveClientGuard<'_, T, C> {
    fn drop(&mut self) {
        self.0.recording.recorder.borrow_mut().record_client_inactive(self.0.clock.now());
    }
}

const SEE_OTHER: u16 = 303;

/// A request of the load that has ended.
pub(super) struct CompletedRequest<'a, 'r, T, C> {
    pub shared: &'a SharedRunState<T, C>,
    pub sample: &'a RequestSample,
    pub key: &'a str,
    pub request: &'a OperationRequest<'r>,
    pub exchange: &'a Exchange,
    /// The item that it has created.
    pub new_item: Option<&'a SharedPoolItem>,
    pub draw: Option<SamplingDraw>,
}

impl<T: Transport, C: Clock> CompletedRequest<'_, '_, T, C> {
    pub fn record(&self) {
        let CompletedRequest { shared, sample, exchange, .. } = *self;
        if shared.recording.is_measured(sample.issued) && exchange.readiness != Readiness::NotYet {
            shared.recording.recorder.borrow_mut().record_status(exchange.received_status());
            self.record_redirects();
            self.record_if_slow();
            self.offer_to_sample();
        }
        let error = (!sample.outcome.is_success()).then(|| self.record_failure());
        if shared.transport.request_log().is_some() {
            let request_id = self.request_id();
            let details = ResponseDetails {
                status: Some(exchange.received_status()).filter(|status| *status > 0),

                data_lines: &self.request.data_lines(),
                request_id: request_id.as_deref(),
                error: error.as_deref(),
            };
            let timing = exchange.reply().and_then(|reply| reply.network_timing.known());
            shared.log_request(&self.sample_with_partial_response(), timing, details);
        }
    }

    /// The statistics count only complete responses.
    fn sample_with_partial_response(&self) -> RequestSample {
        let mut sample = *self.sample;
        if let Some(partial) = self.exchange.partial {
            sample.bytes.merge(BodyByteCounts {
                transferred: Some(partial.bytes),
                ..BodyByteCounts::default()
            });
            sample.responding_node = Some(self.exchange.node);
        }
        sample
    }

    fn request_id(&self) -> Option<String> {
        let id = self.exchange.reply()?.id.as_ref()?;
        Some(self.shared.redactor_for(self.request).redact(id))
    }

    fn record_redirects(&self) {
        let Some(chain) = self.exchange.redirect_chain(|target| self.label_for_target(target))
        else {
            return;
        };
        let traffic = &mut self.shared.recording.recorder.borrow_mut().traffic;
        let is_other_page =
            self.exchange.other_page().is_some() && !self.exchange.is_expected_refusal;
        // A page with the record's own key is about that record.
        if is_other_page && !chain.target.contains(KEY_PLACEHOLDER) {
            traffic.other_pages.add(OtherPageCount {
                op: self.request.operation.name.clone(),
                page: chain.target.clone(),
                is_see_other: chain.first_status == SEE_OTHER,
                is_login_page: self.has_ended_at_login_page(chain.first_status),
                count: 1,
            });
        }
        if !self.exchange.has_ended_with_redirect() {
            traffic.add_redirect_chain(chain);
        }
    }

    /// A write's result may be told where to return to, as a login page is, but a read's can't.
    fn has_ended_at_login_page(&self, first_status: u16) -> bool {
        let operation = self.request.operation;
        let is_read = operation.kind == OperationKind::Read;
        !operation.expects_status(first_status)
            && (self.exchange.has_reached_login_path(&self.request.http.path)
                || is_read && self.exchange.has_reached_interstitial())
    }

    /// A redirect's target without secrets, and with a placeholder for the record's key.
    fn label_for_target(&self, target: &ForeignText) -> String {
        // Otherwise each new ID would be a target of its own.
        let captured = self.exchange.captured.iter().flat_map(|captured| &captured.values);
        let is_captured = |segment: &str| captured.clone().any(|(_, value)| value.text == segment);
        let segments = target
            .unmasked()
            .split('/')
            .map(|segment| if is_captured(segment) { "…" } else { segment });
        let masked = self
            .shared
            .redactor_for(self.request)
            .redact(&Vec::from_iter(segments).join("/").into());
        let new_key = self.new_item.map(|item| item.borrow().key.clone());
        let key =
            self.shared.session.redactor().redact(&new_key.unwrap_or_else(|| self.key.into()));
        // A “key” from the address of a login page is one of its words.
        if key.chars().all(char::is_alphabetic) {
            return masked;
        }
        let segments =
            masked.split('/').map(|segment| if segment == key { KEY_PLACEHOLDER } else { segment });
        replace_item_key_with_placeholder(Vec::from_iter(segments).join("/"), &key)
    }

    fn record_if_slow(&self) {
        let slowest = &mut self.shared.recording.recorder.borrow_mut().slowest;
        if !slowest.should_retain(self.sample) {
            return;
        }
        let key = match self.new_item.or(self.request.item()) {
            Some(item) => ResultLabels::new(self.shared).label_for_item(&item.borrow()),
            None if self.request.operation.sends_key() => self.key.into(),
            None => String::new(),
        };
        slowest.add(*self.sample, &key, self.request_id().as_deref());
    }

    fn offer_to_sample(&self) {
        let CompletedRequest { shared, sample, exchange, .. } = *self;
        let Some(draw) = self.draw.filter(|_| sample.outcome != RequestOutcome::Aborted) else {
            return;
        };
        let timing = exchange.reply().map(|reply| &reply.network_timing);
        let known = timing.and_then(TimingAvailability::known);
        let latency = sample.latency_breakdown(known).redirect_plus_service_time();
        let selected = shared.recording.recorder.borrow_mut().sampler.select(draw, sample, latency);
        let Some(importance) = selected else { return };

        let leader = shared.recording.leadership.borrow().current_leader();
        let kept = KeptRequest {
            timed: Rc::new(Cell::new((*sample, known.copied()))),
            status: exchange.received_status(),
            is_at_leader: leader.zip(sample.responding_node).map(|(leader, node)| leader == node),
            texts: self.texts_for_sample(),
        };
        let mut recorder = shared.recording.recorder.borrow_mut();
        if let Some(TimingAvailability::Pending(ticket)) = timing {
            recorder.attach_kept_request(*ticket, &kept.timed);
        }
        recorder.sampler.keep(draw, importance, kept);
    }

    fn texts_for_sample(&self) -> SampledTexts {
        let CompletedRequest { shared, sample, request, exchange, .. } = *self;
        let operation = request.operation;
        let has_own_state =
            shared.plan.has_identity_per_client() || request.keeps_cookies(&shared.protocol);
        let user = User {
            client: has_own_state.then_some(sample.client),
            data_lines: request.data_lines(),
        };
        // The key of an item is from a response.
        let has_generated_key = request.item().is_none() && operation.has_generated_key;
        let captured = exchange.captured.iter().flat_map(|captured| &captured.values);
        let mut new_values = Vec::from_iter(captured.map(|(_, value)| value.text.clone()));
        new_values.extend(self.new_item.map(|item| item.borrow().key.unmasked().to_owned()));
        let reply = exchange.reply();
        SampledTexts::new(
            &operation.generated_values_in(&request.http.path),
            reply.and_then(|reply| reply.all_headers.as_ref()),
            (
                reply.and_then(|reply| reply.id.as_ref()),
                if has_generated_key { self.key } else { "" },
            ),
            user,
            &shared.redactor_for(request).with_secrets(&new_values),
        )
    }

    /// Returns the message.
    fn record_failure(&self) -> String {
        let CompletedRequest { shared, sample, exchange, .. } = *self;
        if exchange.is_expected_refusal {
            return "refused as expected, because the client was revoked".into();
        }
        let message = shared.error_message(self.request, exchange);
        if sample.outcome == RequestOutcome::Aborted {
            shared.recording.recorder.borrow_mut().traffic.unsent +=
                u64::from(exchange.reply().is_none() && exchange.partial.is_none());
            shared.recording.record_resource_error(message.clone(), sample.issued);
            return message;
        }
        let text = replace_item_key_with_placeholder(
            message,
            &shared.session.redactor().redact(&self.key.into()),
        );
        let group = ErrorGroupKey {
            outcome: sample.outcome,
            op: sample.op,
            node: sample.first_node,
            last_node: Some(exchange.node).filter(|node| *node != sample.first_node),
            text: text.clone(),
        };
        RunObserver::new(shared).record_error(
            group,
            sample.client,
            exchange.received_status(),
            sample.issued,
            self.request.data_lines(),
        );
        text
    }
}
