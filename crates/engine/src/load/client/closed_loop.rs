//! The loop of a client in a closed load: a pass, then its think time.

use super::VirtualClient;
use crate::environment::{Clock, Transport};
use crate::load::guards::ActiveClientGuard;

impl<T: Transport, C: Clock> VirtualClient<T, C> {
    /// Runs the closed loop of requests and think times, until the connection pool is closed or the
    /// future is dropped.
    pub async fn run_closed_loop(&self) {
        let shared = &*self.shared;
        shared.workload.parking.wait_until_active(self.number).await;
        let mut active_guard = ActiveClientGuard::new(shared);
        let round_trip = shared.routing.status_responses.max_rtt().min(shared.plan.load.warmup);
        let initial_delay = self.generator.borrow_mut().initial_delay(round_trip);
        shared.clock.sleep_until(shared.clock.now() + initial_delay).await;
        let mut due = shared.clock.now();
        let identity = shared.identities.of_client(self.number);
        loop {
            if shared.login().is_some() {
                Box::pin(shared.auth_for(identity).wait_for_token()).await;
                due = shared.clock.now();
            }
            if !shared.workload.request_limit.allows_more() {
                return;
            }
            shared.workload.request_limit.record_begin();
            // `due` is the latest reading of the clock.
            let own_think_time = self.execute_pass(due, due).await;
            if shared.routing.permits.is_closed_to_new_requests() {
                return;
            }
            let mut think_start = shared.clock.now();
            if !shared.workload.parking.is_active(self.number) {
                drop(active_guard);
                shared.workload.parking.wait_until_active(self.number).await;
                active_guard = ActiveClientGuard::new(shared);
                think_start = shared.clock.now();
            }
            let next = self.end_of_pause(think_start, own_think_time);
            // Without a pause, one reading of the clock is enough.
            due = think_start;
            if next > think_start {
                shared.clock.sleep_until(next).await;
                due = shared.clock.now();
            }
        }
    }
}
