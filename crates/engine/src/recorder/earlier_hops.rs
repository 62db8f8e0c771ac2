//! Times the hops before a request's last one in the same way as the last one. Otherwise this
//! machine's delay would count only against clients that are redirected.

use std::cell::Cell;
use std::rc::Rc;

use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;

use super::Recorder;
use crate::environment::TimingAvailability;

/// The time that a request's earlier hops spent on this machine. A browser reports their timings
/// later, but before that of the last hop.
pub type HopOverhead = Rc<Cell<Micros>>;

#[derive(Debug)]
pub(super) struct EarlierHop {
    sent: Micros,
    pub done: Micros,
    overhead: HopOverhead,
}

impl EarlierHop {
    pub fn add_overhead(&self, timing: &NetworkTiming) {
        let start = timing.request_start.clamp(self.sent, self.done);
        let network_time = timing.response_end.clamp(start, self.done).since(start);
        self.overhead.update(|sum| sum + (self.done.since(self.sent) - network_time));
    }
}

impl Recorder {
    /// Adds the overhead of a redirected hop, now or when its timing arrives.
    pub fn time_earlier_hop(
        &mut self,
        (sent, done): (Micros, Micros),
        timing: TimingAvailability,
        overhead: &HopOverhead,
    ) {
        let hop = EarlierHop { sent, done: done.max(sent), overhead: overhead.clone() };
        match timing {
            TimingAvailability::Known(timing) => hop.add_overhead(&timing),
            TimingAvailability::Pending(ticket) => drop(self.pending_hops.insert(ticket, hop)),
            TimingAvailability::Absent => {}
        }
    }

    /// Lets the request that waits for the timing with this ticket see overhead that is added later.
    pub fn attach_hop_overhead(&mut self, ticket: u64, overhead: HopOverhead) {
        if let Some(pending) = self.pending_timings.get_mut(&ticket) {
            pending.hop_overhead = Some(overhead);
        }
    }
}
