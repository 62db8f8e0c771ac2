//! Sends a client's passes through flows: measured during the load, and unmeasured after its end.

use std::ops::Range;
use std::pin::pin;

use futures_util::FutureExt;
use fwit_plan::protocol::{FlowStep, OperationKind, ThinkTime};
use fwit_quantities::sample::{RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;
use fwit_stats::error_groups::ErrorGroupKey;

use super::VirtualClient;
use crate::environment::{Clock, Transport};
use crate::identity::state::JarLoan;
use crate::load::pending_request::PendingRequest;
use crate::load::unfinished_passes::{Finishing, PolledStep, UnfinishedPass};
use crate::recorder::{PassSample, StepPlace};
use crate::request::exchange::OperationRequest;
use crate::request::unmeasured::RetryPolicy;
use crate::run_state::observer::RunObserver;
use crate::workload::pass::{PassRunner, PassSender, StepRequest};
use crate::workload::pass_cursor::{PassCursor, Readiness, StepSample, TryEnd};
use crate::workload::request_values::Pass;
use crate::workload::tracking::WriteTracker;
use crate::workload::upsert_check::UpsertCheck;

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    /// It has waited for a free client for the time `queued`, which is no part of the pass's duration.
    /// Returns the think time of the last step that was sent, if that has its own.
    pub(in crate::load) async fn execute_flow(
        &self,
        flow: usize,
        due: Micros,
        queued: Micros,
    ) -> Option<ThinkTime> {
        let runner = self.pass_runner(flow)?;
        let (loan, waited) = self.borrow_jar().await;
        let mut pending = PendingPass {
            client: self,
            flow,
            begun: due,
            pass: Pass::new(&self.shared.protocol, &loan),
            cursor: PassCursor::default(),
            polled: None,
            is_too_late: self.shared.routing.permits.is_closed_to_new_requests(),
        };
        let first = Some(FirstRequest { due, queued: queued + waited });
        let mut sender = MeasuredSteps { client: self, flow, first, polled: &mut pending.polled };
        runner.run(&pending.pass, &mut pending.cursor, &mut sender).await;
        pending.cursor.last_think_time(runner.steps)
    }

    /// Sends the remaining steps of a pass after the load. Returns whether none has failed.
    pub(crate) async fn finish_pass(
        &self,
        unfinished: UnfinishedPass,
        finishing: &Finishing,
    ) -> bool {
        let shared = &*self.shared;
        let mut guard =
            FinishingPass { client: self, unfinished, has_full_pauses: true, error: None };
        let unfinished = &mut guard.unfinished;
        let Some(mut runner) = self.pass_runner(unfinished.flow) else { return false };
        runner.steps = &runner.steps[..unfinished.steps.end];

        let longest_pass =
            shared.recording.recorder.borrow().longest_completed_pass(unfinished.flow);
        let last_end = unfinished.cursor.thinking_since().unwrap_or_else(|| shared.clock.now());
        let available = finishing.latest_end_of_pauses(unfinished, longest_pass).since(last_end);
        let needed =
            self.longest_pauses(runner.steps, unfinished.steps.clone(), &unfinished.cursor);
        guard.has_full_pauses = needed <= available;
        let pause_share =
            if needed > available { available.0 as f64 / needed.0 as f64 } else { 1.0 };

        let error = &mut guard.error;
        let mut sender = FinishingSteps { client: self, finishing, last_end, pause_share, error };
        let earlier = unfinished.cursor.ended_steps().len();
        runner.run(&unfinished.pass, &mut unfinished.cursor, &mut sender).await;
        !unfinished.cursor.ended_steps()[earlier..].iter().any(StepSample::is_failure)
    }

    /// Records a pass that could have been finished, but is not.
    pub(crate) fn abandon_pass(&self, unfinished: UnfinishedPass) {
        drop(FinishingPass { client: self, unfinished, has_full_pauses: true, error: None });
    }

    /// Records a step that the end has cut off between two tries, with its time and its outcome.
    fn record_polled_step(&self, step: PolledStep, cut_off_at: Micros, end: &StepSample) {
        let PolledStep { place, op, node } = step;
        let sample = RequestSample {
            earlier_tries: end.time,
            outcome: if end.is_failure() { end.outcome } else { RequestOutcome::Aborted },
            ..RequestSample::new(self.number, op as u8, node, cut_off_at)
        };
        self.shared.recording.recorder.borrow_mut().record_step_cut_off(place, &sample);
    }

    /// The think times before the `remaining` steps, at most.
    fn longest_pauses(
        &self,
        steps: &[FlowStep],
        remaining: Range<usize>,
        cursor: &PassCursor,
    ) -> Micros {
        let current = cursor.thinking_since().map(|_| cursor.last_think_time(steps));
        let later = steps[remaining.start..remaining.end - 1].iter().map(|step| step.think);
        let usual = self.population.model.think_time();
        Micros(current.into_iter().chain(later).map(|own| own.unwrap_or(usual).at(1.0).0).sum())
    }

    /// Records that the first request of a pass was due, but never sent.
    pub(in crate::load) fn record_unsent_pass(&self, flow: usize, due: Micros) {
        let shared = &*self.shared;
        let op = shared.protocol.flows()[flow].steps[0].op as u8;
        shared.recording.recorder.borrow_mut().record_request_arrival(due, shared.clock.now());
        let node = self.route().target();
        drop(PendingRequest::new(
            shared,
            &self.addresses,
            self.permit_group,
            self.number,
            op,
            node,
            due,
        ));
    }

    fn pass_runner(&self, flow: usize) -> Option<PassRunner<'_, T, C>> {
        let shared = &*self.shared;
        Some(PassRunner {
            shared,
            keys: self.keys.as_deref()?,
            identity: shared.identities.node_of(self.number),
            steps: &shared.protocol.flows().get(flow)?.steps,
        })
    }

    /// A client that the user has added during the load shares its identity, and may have to wait.
    /// Also returns for how long it did.
    async fn borrow_jar(&self) -> (JarLoan, Micros) {
        let shared = &*self.shared;
        let identity = shared.identities.node_of(self.number);
        let mut lending = pin!(identity.lend_jar());
        if let Some(loan) = lending.as_mut().now_or_never() {
            return (loan, Micros::ZERO);
        }
        let waiting_since = shared.clock.now();
        shared.workload.demand_of(&self.population).record_delay(self.number as usize);
        (lending.await, shared.clock.now().since(waiting_since))
    }
}

struct FirstRequest {
    due: Micros,
    queued: Micros,
}

struct MeasuredSteps<'a, T, C> {
    client: &'a VirtualClient<T, C>,
    flow: usize,
    /// `None` once it was sent.
    first: Option<FirstRequest>,
    polled: &'a mut Option<PolledStep>,
}

impl<T: Transport, C: Clock> MeasuredSteps<'_, T, C> {
    /// Counts a request after the first of its pass. False if the load is over.
    fn begin_later_request(&self, now: Micros) -> bool {
        let shared = &*self.client.shared;
        let windows = shared.recording.windows.get();
        let is_over = now >= windows.measured_to
            || shared.routing.permits.is_closed_to_new_requests()
            || !shared.workload.limit.allows_later_request();
        if is_over {
            return false;
        }
        shared.workload.limit.begin_later_request();
        if self.client.population.model.is_open() {
            shared.workload.due.increment(now >= windows.measured_from);
            shared.workload.due_later.update(|count| count + 1);
        }
        true
    }
}

impl<T: Transport, C: Clock> PassSender for MeasuredSteps<'_, T, C> {
    async fn think(&mut self, own: Option<ThinkTime>) {
        let clock = &self.client.shared.clock;
        let now = clock.now();
        let next = self.client.end_of_pause(now, own);
        if next > now {
            clock.sleep_until(next).await;
        }
    }

    async fn send(&mut self, request: StepRequest<'_>) -> Option<TryEnd> {
        let StepRequest { pass, index, reserved, retry_until, polled_since } = request;
        let now = self.client.shared.clock.now();
        let FirstRequest { due, queued } = self.first.take().or_else(|| {
            self.begin_later_request(now).then_some(FirstRequest { due: now, queued: Micros::ZERO })
        })?;
        let earlier_tries = polled_since.map_or(Micros::ZERO, |since| now.since(since));
        let place = StepPlace { flow: self.flow, index, retry_until, earlier_tries };
        *self.polled = None;
        let end = self.client.execute_request(reserved, Some(pass), Some(place), due, now).await?;
        let is_polled = end.readiness == Readiness::NotYet;
        *self.polled = is_polled.then_some(PolledStep { place, op: reserved.op, node: end.node });
        Some(TryEnd { due: due + queued, ..end })
    }
}

struct FinishingSteps<'a, T, C> {
    client: &'a VirtualClient<T, C>,
    finishing: &'a Finishing,
    /// When the last response arrived, which may have been during the load.
    last_end: Micros,
    /// The part of each think time that is kept, 0 to 1.
    pause_share: f64,
    /// The message of its first failed request.
    error: &'a mut Option<String>,
}

impl<T: Transport, C: Clock> PassSender for FinishingSteps<'_, T, C> {
    async fn think(&mut self, own: Option<ThinkTime>) {
        let think = self.client.generator.borrow_mut().next_think_time(own);
        let kept = Micros::from_secs(think.as_secs() * self.pause_share);
        self.client.shared.clock.sleep_until(self.last_end + kept).await;
    }

    async fn send(&mut self, step: StepRequest<'_>) -> Option<TryEnd> {
        let _permit = self.finishing.acquire_permit().await;
        let (client, StepRequest { pass, reserved, .. }) = (self.client, step);
        let (shared, keys, op) = (&*client.shared, client.keys.as_deref()?, reserved.op);
        let identity = shared.identities.node_of(client.number);
        let mut chosen = client.generate_request(op);
        let values = keys.prepare(shared, identity, reserved, &mut chosen).in_pass(Some(pass));
        let operation = &shared.protocol.operations()[op];
        let args = chosen.as_operation_args();
        let mut request = OperationRequest::new(operation, identity, &args, Some(Box::new(values)));
        request.retry_until = step.retry_until;

        let (is_write, issued) = (operation.kind != OperationKind::Read, shared.clock.now());
        let routed = client.route.borrow_mut().choose_node(is_write, client.cluster_view(), issued);
        let node = routed.unwrap_or_else(|| client.route().target());
        client.record_published_event(&chosen);
        let (mut exchange, items) = WriteTracker::new(shared)
            .send_unmeasured_operation(&chosen, &request, node, RetryPolicy::AtMostOnce)
            .await;
        pass.complete_step(shared, op, &request, &mut exchange, &items);
        client.update_keys_and_events(issued, &chosen, &exchange);
        if exchange.outcome != RequestOutcome::Ok {
            self.error.get_or_insert_with(|| shared.error_message(&request, &exchange));
        }

        let upserts = UpsertCheck::new(shared);
        if let Some(item) = items.first().filter(|item| upserts.must_repeat_create(op, item)) {
            let repeated = upserts.repeat_create(&mut chosen, request, item, exchange.node).await;
            pass.add_additional_items(op, repeated);
        }
        self.last_end = shared.clock.now();
        Some(exchange.to_try_end(issued, self.last_end))
    }
}

/// Records a pass when it is dropped, so that one that the end of the load cancels counts too. One
/// that is to be finished is recorded after that.
struct PendingPass<'a, T: Transport, C: Clock> {
    client: &'a VirtualClient<T, C>,
    flow: usize,
    begun: Micros,
    pass: Pass,
    cursor: PassCursor,
    polled: Option<PolledStep>,
    /// It began after the end of the load, so it sends nothing and is not recorded.
    is_too_late: bool,
}

impl<T: Transport, C: Clock> Drop for PendingPass<'_, T, C> {
    fn drop(&mut self) {
        if self.is_too_late {
            return;
        }
        let (shared, flow, begun) = (&*self.client.shared, self.flow, self.begun);
        let (steps, now) = (&shared.protocol.flows()[flow].steps, shared.clock.now());
        let is_write =
            |step: &FlowStep| shared.protocol.operations()[step.op].kind != OperationKind::Read;
        let cursor = std::mem::take(&mut self.cursor);
        shared.workload.limit.end_pass_of_flow();
        if let Some(steps) = cursor.steps_to_finish(steps, is_write) {
            return shared.workload.unfinished_passes.add(UnfinishedPass {
                client: self.client.number,
                flow,
                begun,
                cut_off_at: now.min(shared.recording.windows.get().measured_to - Micros(1)),
                steps,
                polled: self.polled,
                cursor,
                pass: std::mem::take(&mut self.pass),
            });
        }
        let is_at_end = cursor.is_at_end(steps);
        let samples = cursor.into_samples(steps, now);
        if let Some((step, end)) = self.polled.zip(samples.last()) {
            self.client.record_polled_step(step, now, end);
        }
        let sample = PassSample { flow, begun, steps: &samples, is_at_end };
        shared.recording.recorder.borrow_mut().record_pass(&sample, now);
    }
}

/// Records an unfinished pass when it is dropped. It counts as cut off, unless it has failed after
/// the load. The step that it was polling counts with its whole wait.
struct FinishingPass<'a, T: Transport, C: Clock> {
    client: &'a VirtualClient<T, C>,
    unfinished: UnfinishedPass,
    /// Otherwise the failure of a later step may be fwit's own doing.
    has_full_pauses: bool,
    error: Option<String>,
}

impl<T: Transport, C: Clock> Drop for FinishingPass<'_, T, C> {
    fn drop(&mut self) {
        let UnfinishedPass { flow, begun, cut_off_at, polled, .. } = self.unfinished;
        let (shared, first) = (&*self.client.shared, self.unfinished.steps.start);
        let steps = &shared.protocol.flows()[flow].steps;
        let mut samples =
            std::mem::take(&mut self.unfinished.cursor).into_samples(steps, shared.clock.now());

        if let Some((step, end)) = polled.zip(samples.iter().find(|it| it.index == first)) {
            self.client.record_polled_step(step, cut_off_at, end);
            if let Some(text) = self.error.take().filter(|_| end.is_failure()) {
                let (outcome, op, node) = (end.outcome, step.op as u8, step.node);
                let group = ErrorGroupKey { outcome, op, node, last_node: None, text };
                let client = self.client.number;
                RunObserver::new(shared).record_error(
                    group,
                    client,
                    end.status,
                    cut_off_at,
                    Vec::new(),
                );
            }
        }
        let unmeasured_from = first + usize::from(polled.is_some());
        let has_failed_later =
            samples.iter().any(|it| it.index >= unmeasured_from && it.is_failure());
        if !has_failed_later || !self.has_full_pauses {
            samples.retain(|step| step.index < unmeasured_from);
        }
        let sample = PassSample { flow, begun, steps: &samples, is_at_end: false };
        shared.recording.recorder.borrow_mut().record_pass(&sample, cut_off_at);
    }
}
