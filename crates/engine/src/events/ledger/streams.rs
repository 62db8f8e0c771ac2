//! Records when each subscriber's stream was open.

use fwit_quantities::units::Micros;

use super::{EventDeliveryLedger, EventStreamStatus};
use crate::run_windows::TimeWindow;

/// Maximum number of stored interruptions per stream.
const MAX_STORED_INTERRUPTIONS: usize = 10_000;

impl EventDeliveryLedger {
    /// Records that a subscriber's stream is open. If it was interrupted, the interruption ended at
    /// `reconnected_at`. `resumes`: the stream continues at the position of the last event that was
    /// received.
    pub fn record_stream_opened(
        &mut self,
        subscriber: usize,
        reconnected_at: Micros,
        now: Micros,
        resumes: bool,
    ) {
        if let Some(s) = self.subscribers.get_mut(subscriber) {
            if !resumes {
                s.subscribed_at = Some(now);
                if let Some(from) = s.unconfirmed_since.take() {
                    s.excused.add_range(from - self.timeout, now);
                }
            }
            s.first_opened_at.get_or_insert(now);
            // All interruptions are counted, but only a limited number is stored.
            if let Some(from) = s.interrupted_since.take()
                && s.interruptions.len() < MAX_STORED_INTERRUPTIONS
            {
                s.interruptions.push(TimeWindow { from, to: reconnected_at.max(from) });
            }
        }
    }

    /// Records that a subscriber's stream was interrupted.
    pub fn record_stream_error(&mut self, subscriber: usize, error: String, now: Micros) {
        if let Some(s) = self.subscribers.get_mut(subscriber) {
            // A failed attempt to open the stream again is not another disconnect.
            if s.first_opened_at.is_some() && s.interrupted_since.is_none() {
                s.disconnects += 1;
                s.interrupted_since = Some(now);
                s.unconfirmed_since.get_or_insert(now);
                s.end_subscribe_grace(now);
            }
            s.last_error = Some(error);
        }
    }

    /// Records that a subscriber could not receive events from `from` until `until`. Events that
    /// were still on their way then are excused too.
    pub fn excuse_losses(&mut self, subscriber: usize, from: Micros, until: Micros) {
        if let Some(s) = self.subscribers.get_mut(subscriber) {
            s.excused.add_range(from - self.timeout, until);
        }
    }

    /// How long a subscriber's stream was interrupted until `now`, since it was first open.
    pub fn stream_downtime(&self, subscriber: usize, now: Micros) -> Micros {
        let Some(s) = self.subscribers.get(subscriber) else { return Micros::ZERO };
        let open = s.interrupted_since.map(|from| TimeWindow { from, to: now });
        s.interruptions
            .iter()
            .copied()
            .chain(open)
            .fold(Micros::ZERO, |sum, gap| sum + gap.duration())
    }

    pub fn stream_status(&self, subscriber: usize) -> EventStreamStatus<'_> {
        self.subscribers.get(subscriber).map_or_else(EventStreamStatus::default, |s| {
            EventStreamStatus {
                disconnects: s.disconnects,
                last_error: s.last_error.as_deref(),
                was_opened: s.first_opened_at.is_some(),
            }
        })
    }
}
