//! Holds a request's latencies back until the network stack has reported its times.

use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;

use super::{Recorder, SampleAwaitingTiming};

impl Recorder {
    /// The times of a request arrived from the network stack. The transport delivers them only
    /// after [`Recorder::record_request_outcome`].
    pub fn record_network_timing(&mut self, ticket: u64, timing: Option<&NetworkTiming>) {
        if let (Some(hop), Some(timing)) = (self.pending_hops.remove(&ticket), timing) {
            hop.add_overhead(timing);
        }
        if let Some(SampleAwaitingTiming { mut sample, hop_overhead }) =
            self.pending_timings.remove(&ticket)
        {
            sample.redirect_overhead = hop_overhead.map_or(Micros::ZERO, |time| time.get());
            self.record_latencies(&sample, timing.filter(|timing| timing.is_detailed()));
        }
    }

    /// Stops waiting for the network stack's times of requests that ended before `before`, and uses
    /// the page's clock for them.
    pub fn expire_pending_timings(&mut self, before: Micros) {
        self.pending_hops.retain(|_, hop| hop.done >= before);
        let mut expired: Vec<u64> = self
            .pending_timings
            .iter()
            .filter(|(_, p)| p.sample.done < before)
            .map(|(t, _)| *t)
            .collect();
        expired.sort_unstable();
        for ticket in expired {
            if let Some(pending) = self.pending_timings.remove(&ticket) {
                self.record_latencies(&pending.sample, None);
            }
        }
    }

    /// Number of requests whose times from the network stack have not arrived yet.
    pub fn pending_timing_count(&self) -> usize {
        self.pending_timings.len()
    }
}
