//! Passes the load's requests on to the trackers of the cluster's availability.

use fwit_quantities::sample::RequestSample;
use fwit_quantities::units::Micros;

use super::SharedRunState;
use crate::cluster::rolling_state::proves_membership;
use crate::cluster::write_outage::{LongestOutage, WriteOutageTracker};
use crate::environment::{Clock, Transport};

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The longest write outage of the measured window so far. `None` if no write was attempted.
    pub fn longest_outage(&self) -> Option<LongestOutage> {
        self.recording
            .write_outages
            .borrow()
            .longest_until(self.clock.now(), &self.recording.disturbances.borrow())
    }

    /// Updates the outages and the observations of a rolling fault when a write is issued. It
    /// counts from when it was due, because hanging reads may have occupied all connections since
    /// then.
    pub(crate) fn observe_write_attempt(&self, due: Micros) {
        self.recording.write_outages.borrow_mut().record_attempt(due);
        self.faults.observe_rolling(|seen| seen.outages.record_attempt(due));
    }

    /// The same when any request ends.
    pub(crate) fn observe_request_end(&self, is_write: bool, sample: &RequestSample) {
        let record = |outages: &mut WriteOutageTracker| {
            if is_write {
                outages.record_end(
                    sample.due,
                    sample.outcome,
                    sample.done,
                    &self.recording.disturbances.borrow(),
                );
            }
        };
        record(&mut self.recording.write_outages.borrow_mut());
        self.faults.observe_rolling(|seen| {
            seen.record_request(sample.outcome, sample.done.since(sample.issued));
            record(&mut seen.outages);
            let operation = &self.protocol.operations()[usize::from(sample.op)];
            if let Some(node) = sample.responding_node
                && proves_membership(&self.protocol, operation, sample.outcome)
            {
                seen.record_served(node);
            }
        });
    }
}
