//! When a client sends its next request.

use fwit_plan::plan::LoadModel;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::{NotBefore, VirtualClient};
use crate::cluster::backoff::backoff_duration;
use crate::cluster::client_pauses::ClientPauseReason;
use crate::environment::{Clock, Transport};

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    /// Backs off after a failed connection and, if the protocol has no leader, abandons an
    /// unreachable node. Also backs off when this machine has run out of a resource, to leave it to
    /// other clients.
    pub(super) fn back_off_after_failure(&self, node: u16, outcome: RequestOutcome) {
        let shared = &*self.shared;
        let is_local_failure = outcome == RequestOutcome::Aborted;
        if !is_local_failure
            && !matches!(outcome, RequestOutcome::Network | RequestOutcome::Timeout)
        {
            self.consecutive_failures.set(0);
            return;
        }
        if !is_local_failure && !shared.plan.load.failover {
            return;
        }
        let now = shared.clock.now();
        if outcome != RequestOutcome::Timeout {
            self.consecutive_failures.set(self.consecutive_failures.get().saturating_add(1));
            let pause = backoff_duration(
                self.consecutive_failures.get(),
                self.backoff_rng.borrow_mut().uniform_unit(),
            );
            self.not_before
                .set(NotBefore { until: now + pause, cause: ClientPauseReason::Failure });
        }
        // Only a status request can show that an abandoned node is back.
        if !is_local_failure
            && !shared.protocol.supports_leader_discovery()
            && shared.protocol.sends_status_requests()
        {
            self.abandoned_nodes.borrow_mut().insert(node, now);
            shared.routing.unreachable_nodes.mark_unreachable(node);
        }
    }

    /// When the next request may follow one that has ended at `now`. `think` replaces the plan's
    /// think time.
    pub(crate) fn end_of_pause(&self, now: Micros, think: Option<Micros>) -> Micros {
        let next = now + think.unwrap_or_else(|| self.generator.borrow_mut().next_think_time());
        let NotBefore { until, cause } = self.not_before.get();
        // A fixed rate does not back off.
        if until <= next || matches!(self.shared.plan.load.model, LoadModel::Open { .. }) {
            return next;
        }
        let window = self.shared.recording.windows.get().measured();
        self.pauses.record_pause(next, until, cause, window);
        until
    }
}
