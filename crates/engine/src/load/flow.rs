//! Sends the steps of a flow in order, and records how the pass ends.

use fwit_plan::plan::LoadModel;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::client::VirtualClient;
use crate::environment::{Clock, Transport};
use crate::recorder::PassSample;
use crate::run_state::SharedRunState;
use crate::workload::pass_state::Pass;

/// Records a pass when it is dropped, so that one that the end of the load cancels counts too.
struct PendingPass<'a, T: Transport, C: Clock> {
    shared: &'a SharedRunState<T, C>,
    sample: PassSample,
}

impl<T: Transport, C: Clock> Drop for PendingPass<'_, T, C> {
    fn drop(&mut self) {
        self.shared
            .recording
            .recorder
            .borrow_mut()
            .record_pass(&self.sample, self.shared.clock.now());
    }
}

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    /// Returns the think time of the last step that was sent, if that has its own.
    pub(super) async fn execute_flow(
        &self,
        flow: usize,
        due: Micros,
        now: Micros,
    ) -> Option<Micros> {
        let shared = &*self.shared;
        let keys = self.keys.as_deref()?;
        let steps = &shared.protocol.flows().get(flow)?.steps;
        let identity = shared.identities.of_client(self.number);
        let pass = Pass::default();
        let sample = PassSample {
            flow,
            due,
            step: 0,
            outcome: RequestOutcome::Aborted,
            duration: Micros::ZERO,
        };
        let mut pending = PendingPass { shared, sample };
        let mut think = None;
        for (index, step) in steps.iter().enumerate() {
            if index > 0 {
                self.pause_between_steps(think).await;
            }
            pass.fix_values(shared, step, &keys.values(shared, identity, None));
            let reserved = pass.reserve(shared, step).await?;
            let (due, now) = if index == 0 {
                (due, now)
            } else {
                self.begin_later_step().map(|now| (now, now))?
            };
            let end = self.execute_request(&reserved, Some(&pass), due, now).await?;
            think = step.think;
            pending.sample.step = index;
            pending.sample.duration += end.response_time;
            if end.outcome != RequestOutcome::Ok {
                pending.sample.outcome = end.outcome;
                break;
            }
            if index + 1 == steps.len() {
                pending.sample.outcome = RequestOutcome::Ok;
            }
            pass.delete_additional_items(shared, step, end.node).await;
        }
        think
    }

    async fn pause_between_steps(&self, think: Option<Micros>) {
        let shared = &*self.shared;
        let now = shared.clock.now();
        let next = self.end_of_pause(now, think);
        if next > now {
            shared.clock.sleep_until(next).await;
        }
    }

    /// Counts a request after the first of its pass, and returns the time. `None` if the load is over.
    fn begin_later_step(&self) -> Option<Micros> {
        let shared = &*self.shared;
        let now = shared.clock.now();
        let windows = shared.recording.windows.get();
        let is_over = now >= windows.measured_to
            || shared.routing.permits.is_closed_to_new_requests()
            || !shared.workload.request_limit.allows_more();
        if is_over {
            return None;
        }
        shared.workload.request_limit.record_begin();
        if matches!(shared.plan.load.model, LoadModel::Open { .. }) {
            shared.workload.due.increment(now >= windows.measured_from);
        }
        Some(now)
    }
}
