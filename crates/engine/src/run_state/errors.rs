//! Counts the failed requests of the measured window by their message.

use fwit_quantities::units::Micros;
use fwit_stats::error_groups::{ErrorGroupKey, ErrorSample};

use super::SharedRunState;
use crate::environment::{Clock, Transport};
use crate::run_windows::RunWindows;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Counts a request that failed because this machine ran out of a resource.
    pub(crate) fn record_local_resource_error(&self, message: String, issued: Micros) {
        self.recording.record_resource_error(message, issued);
    }

    /// Counts a failed request among the errors.
    pub fn record_error(&self, key: ErrorGroupKey, client: u32, status: u16, issued: Micros) {
        let now = self.clock.now();
        let RunWindows { start, measured_from, .. } = self.recording.windows.get();
        if issued < measured_from {
            return;
        }
        let sample =
            ErrorSample { at_us: now.since(start).0, client, status, took_us: now.since(issued).0 };
        self.recording.recorder.borrow_mut().errors.record(key, sample);
    }
}
