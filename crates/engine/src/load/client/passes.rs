//! Sends a client's passes through flows: measured during the load, and unmeasured after its end.

use std::pin::pin;

use futures_util::FutureExt;
use fwit_plan::protocol::ThinkTime;
use fwit_quantities::units::Micros;

use super::VirtualClient;
use crate::environment::{Clock, Transport};
use crate::identity::state::JarLoan;
use crate::load::pending_request::PendingRequest;
use crate::load::unfinished_passes::UnfinishedPass;
use crate::recorder::{PassSample, StepPlace};
use crate::request::exchange::OperationRequest;
use crate::request::unmeasured::RetryPolicy;
use crate::workload::pass::{PassRunner, PassSender, StepRequest};
use crate::workload::pass_cursor::{PassCursor, StepSample, TryEnd};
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
            pass: Pass::new(&self.shared.protocol, &loan),
            cursor: PassCursor::default(),
            is_too_late: self.shared.routing.permits.is_closed_to_new_requests(),
        };
        let first = Some(FirstRequest { due, queued: queued + waited });
        let mut sender = MeasuredSteps { client: self, flow, first };
        runner.run(&pending.pass, &mut pending.cursor, &mut sender).await;
        pending.cursor.last_think_time(runner.steps)
    }

    /// Sends the remaining steps of a pass after the load. Returns whether all have succeeded.
    pub(crate) async fn finish_pass(&self, unfinished: UnfinishedPass) -> bool {
        let UnfinishedPass { flow, mut cursor, pass, .. } = unfinished;
        let Some(runner) = self.pass_runner(flow) else { return false };
        let earlier = cursor.ended_steps().len();
        runner.run(&pass, &mut cursor, &mut UnmeasuredSteps { client: self }).await;
        cursor.is_at_end(runner.steps)
            && !cursor.ended_steps()[earlier..].iter().any(StepSample::is_failure)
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
            identity: shared.identities.of_client(self.number),
            steps: &shared.protocol.flows().get(flow)?.steps,
        })
    }

    /// A client that the user has added during the load shares its identity, and may have to wait.
    /// Also returns for how long it did.
    async fn borrow_jar(&self) -> (JarLoan, Micros) {
        let shared = &*self.shared;
        let identity = shared.identities.of_client(self.number);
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
        let StepRequest { pass, index, reserved, retry_until } = request;
        let now = self.client.shared.clock.now();
        let FirstRequest { due, queued } = self.first.take().or_else(|| {
            self.begin_later_request(now).then_some(FirstRequest { due: now, queued: Micros::ZERO })
        })?;
        let place = StepPlace { flow: self.flow, index, retry_until };
        let end = self.client.execute_request(reserved, Some(pass), Some(place), due, now).await?;
        Some(TryEnd { due: due + queued, ..end })
    }
}

struct UnmeasuredSteps<'a, T, C> {
    client: &'a VirtualClient<T, C>,
}

impl<T: Transport, C: Clock> PassSender for UnmeasuredSteps<'_, T, C> {
    async fn send(&mut self, step: StepRequest<'_>) -> Option<TryEnd> {
        let (client, StepRequest { pass, reserved, .. }) = (self.client, step);
        let (shared, keys, op) = (&*client.shared, client.keys.as_deref()?, reserved.op);
        let identity = shared.identities.of_client(client.number);
        let mut chosen = client.generate_request(op);
        let values = keys.prepare(shared, identity, reserved, &mut chosen).in_pass(Some(pass));
        let operation = &shared.protocol.operations()[op];
        let args = chosen.as_operation_args();
        let mut request = OperationRequest::new(operation, identity, &args, Some(Box::new(values)));
        request.retry_until = step.retry_until;

        let (node, issued) = (client.route().target(), shared.clock.now());
        client.record_published_event(&chosen);
        let (mut exchange, items) = WriteTracker::new(shared)
            .send_unmeasured_operation(&chosen, &request, node, RetryPolicy::AtMostOnce)
            .await;
        pass.complete_step(shared, op, &request, &mut exchange, &items);
        client.update_keys_and_events(issued, &chosen, &exchange);

        let upserts = UpsertCheck::new(shared);
        if let Some(item) = items.first().filter(|item| upserts.must_repeat_create(op, item)) {
            let repeated = upserts.repeat_create(&mut chosen, request, item, exchange.node).await;
            pass.add_additional_items(op, repeated);
        }
        Some(exchange.to_try_end(issued, shared.clock.now()))
    }
}

/// Records a pass when it is dropped, so that one that the end of the load cancels counts too.
struct PendingPass<'a, T: Transport, C: Clock> {
    client: &'a VirtualClient<T, C>,
    flow: usize,
    pass: Pass,
    cursor: PassCursor,
    /// It began after the end of the load, so it sends nothing and is not recorded.
    is_too_late: bool,
}

impl<T: Transport, C: Clock> Drop for PendingPass<'_, T, C> {
    fn drop(&mut self) {
        if self.is_too_late {
            return;
        }
        let (shared, flow) = (&*self.client.shared, self.flow);
        let steps = &shared.protocol.flows()[flow].steps;
        let is_at_end = self.cursor.is_at_end(steps);
        let sample = PassSample { flow, steps: self.cursor.ended_steps(), is_at_end };
        shared.recording.recorder.borrow_mut().record_pass(&sample, shared.clock.now());
        shared.workload.limit.end_pass_of_flow();
        if self.cursor.can_continue(steps) {
            shared.workload.unfinished_passes.add(UnfinishedPass {
                client: self.client.number,
                flow,
                cursor: std::mem::take(&mut self.cursor),
                pass: std::mem::take(&mut self.pass),
            });
        }
    }
}
