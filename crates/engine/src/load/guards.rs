//! Guards that count a client in a state until they are dropped.

use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

/// Counts a client as waiting for a connection permit.
pub(super) struct WaitingClientGuard<'a, T: Transport, C: Clock>(&'a SharedRunState<T, C>);

impl<'a, T: Transport, C: Clock> WaitingClientGuard<'a, T, C> {
    pub(super) fn new(shared: &'a SharedRunState<T, C>) -> Self {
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
