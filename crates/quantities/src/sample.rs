//! One finished request, with the time of each of its steps.
//!
//! A failed request is a sample with an outcome, never an `Err`. The tests of `fwit-engine` also
//! cover this module.

mod body_bytes;
mod breakdown;
mod http_version;
mod measure;
mod network_timing;
mod outcome;
mod time_source;

pub use body_bytes::BodyByteCounts;
pub use breakdown::LatencyBreakdown;
pub use http_version::HttpVersion;
pub use measure::Measure;
pub use network_timing::NetworkTiming;
pub use outcome::RequestOutcome;
pub use time_source::{TimeSource, TimeSourceCounts};

use crate::units::Micros;

/// One finished request. It may have several hops: a node that redirected it or responded that it
/// is not the leader, and the node that it was sent to next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestSample {
    /// Index of the client that sent it.
    pub client: u32,
    /// Index of the operation in the protocol's table.
    pub op: u8,
    /// Index of the node of its first hop.
    pub first_node: u16,
    /// Index of the node that responded, if known.
    pub responding_node: Option<u16>,
    /// Whether it had more than one hop.
    pub redirected: bool,
    /// When it was due: the end of the think time, or the arrival's time in the schedule.
    pub due: Micros,
    /// When its first hop got a connection and was handed to the network stack.
    pub issued: Micros,
    /// When its last hop got a connection and was handed to the network stack.
    pub sent: Micros,
    /// Time before `sent` that was spent in earlier hops and in leader discovery.
    pub redirect: Micros,
    /// The part of `redirect` that those hops spent on this machine instead of on the network.
    pub redirect_overhead: Micros,
    /// When fwit received the response or learned of the failure.
    pub done: Micros,
    /// How it ended.
    pub outcome: RequestOutcome,
    /// It counts as aborted, because its client was revoked. Its time is no lower bound.
    pub is_expected_refusal: bool,
    /// Size of its bodies.
    pub bytes: BodyByteCounts,
}

impl RequestSample {
    /// Time in the client-side queue: waiting for a connection, over all hops.
    pub fn connection_wait_time(&self) -> Micros {
        self.sent.since(self.due) - self.redirect
    }

    /// Response time: what a user of the cluster would have waited, from due to done.
    pub fn response_time(&self) -> Micros {
        self.done - self.due
    }

    /// Splits the response time into its parts. Each part begins where the previous one ends, so
    /// their sum is the response time, to the clock's resolution.
    pub fn latency_breakdown(&self, timing: Option<&NetworkTiming>) -> LatencyBreakdown {
        let sent = self.sent;
        let done = self.done.max(self.sent);
        let (start, first, end) = match timing {
            // The times of the Resource Timing entry are rounded, and some browsers use another
            // clock for them.
            Some(timing) => {
                let start = timing.request_start.clamp(sent, done);
                let end = timing.response_end.clamp(start, done);
                (start, timing.response_start.map(|first| first.clamp(start, end)), end)
            }
            None => (sent, None, done),
        };
        // All hops are timed by the same clock.
        let overhead = timing.map_or(Micros::ZERO, |_| self.redirect_overhead.min(self.redirect));
        let queue = timing.map_or(Micros::ZERO, |timing| timing.queue.min(start.since(sent)));
        LatencyBreakdown {
            wait: self.connection_wait_time() + queue,
            redirect: self.redirect - overhead,
            browser_queue: start.since(sent) - queue + overhead,
            service: end.since(start),
            page_processing: done.since(end),
            first_byte: first.map(|first| first.since(start)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn redirected_sample() -> RequestSample {
        RequestSample {
            client: 0,
            op: 0,
            first_node: 0,
            is_expected_refusal: false,
            responding_node: Some(1),
            redirected: true,
            due: Micros(10),
            issued: Micros(25),
            sent: Micros(60),
            redirect: Micros(20),
            redirect_overhead: Micros::ZERO,
            done: Micros(125),
            outcome: RequestOutcome::Ok,
            bytes: BodyByteCounts::default(),
        }
    }

    fn network_timing(request_start: u64, response_end: u64) -> NetworkTiming {
        NetworkTiming {
            request_start: Micros(request_start),
            response_start: Some(Micros(response_end)),
            response_end: Micros(response_end),
            connect: Micros::ZERO,
            queue: Micros::ZERO,
            new_connection: false,
            from_cache: false,
            server: None,
            http_version: HttpVersion::Http1,
        }
    }

    #[test]
    fn latency_parts_sum_to_response_time() {
        let s = redirected_sample();
        let parts = s.latency_breakdown(Some(&network_timing(62, 120)));
        let expected = LatencyBreakdown {
            wait: Micros(30),
            redirect: Micros(20),
            browser_queue: Micros(2),
            service: Micros(58),
            page_processing: Micros(5),
            first_byte: Some(Micros(58)),
        };
        assert_eq!((parts, parts.total()), (expected, s.response_time()));
        assert_eq!(parts.redirect_plus_service_time(), Micros(78));
        let unsplit = s.latency_breakdown(None);
        assert_eq!((unsplit.service, unsplit.total()), (Micros(65), s.response_time()));
        assert_eq!(unsplit.first_byte, None);
    }

    #[test]
    fn skewed_timestamps_do_not_break_the_sum() {
        let s = redirected_sample();
        for (start, end) in [(0, 120), (62, 900), (900, 950), (100, 70), (0, 0)] {
            assert_eq!(
                s.latency_breakdown(Some(&network_timing(start, end))).total(),
                s.response_time(),
                "{start} {end}"
            );
        }
    }
}
