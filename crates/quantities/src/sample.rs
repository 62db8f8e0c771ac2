//! One finished request, with the time of each of its steps.
//!
//! A failed request is a sample with an outcome, never an `Err`. The tests of `fwit-engine` also
//! cover this module.

use serde::{Deserialize, Serialize};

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
    /// For the last try of a polled step, how long the step had lasted at `due`. It is a part of the
    /// service time.
    pub earlier_tries: Micros,
    /// How it ended.
    pub outcome: RequestOutcome,
    /// It counts as aborted, because its client was revoked. Its time is no lower bound.
    pub is_expected_refusal: bool,
    /// Size of its bodies.
    pub bytes: BodyByteCounts,
}

impl RequestSample {
    /// A request that is due, and counts as aborted unless it ends otherwise.
    pub fn new(client: u32, op: u8, first_node: u16, due: Micros) -> RequestSample {
        RequestSample {
            client,
            op,
            first_node,
            responding_node: None,
            redirected: false,
            due,
            issued: due,
            sent: due,
            redirect: Micros::ZERO,
            redirect_overhead: Micros::ZERO,
            done: due,
            earlier_tries: Micros::ZERO,
            outcome: RequestOutcome::Aborted,
            is_expected_refusal: false,
            bytes: BodyByteCounts::default(),
        }
    }

    /// Time in the client-side queue: waiting for a connection, over all hops.
    pub fn connection_wait_time(&self) -> Micros {
        self.sent.since(self.due) - self.redirect
    }

    /// Response time: what a user of the cluster would have waited, from due to done.
    pub fn response_time(&self) -> Micros {
        self.done - self.due + self.earlier_tries
    }

    /// Splits the response time into its parts. Each part begins where the previous one ends, so
    /// their sum is the response time, to the clock's resolution.
    #[inline]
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
            service: end.since(start) + self.earlier_tries,
            page_processing: done.since(end),
            first_byte: first.map(|first| first.since(start)),
        }
    }
}

/// How a request ended. Every issued request ends in exactly one of these.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestOutcome {
    /// The operation succeeded.
    Ok,
    /// The node responded that the key does not exist.
    NotFound,
    /// The node responded that another writer was first (compare-and-set failed, or the key
    /// exists).
    Conflict,
    /// The node is not the leader, and no redirect led to the leader.
    NotLeader,
    /// Rejected by a rate limit (HTTP 429).
    RateLimited,
    /// Rejected as invalid: bad request, missing or wrong credentials (other 4xx).
    Rejected,
    /// The node or its cluster can't serve now (5xx).
    Unavailable,
    /// No readable response: connection refused or broken, or blocked by CORS.
    Network,
    /// No response within the plan's timeout, or not the expected one by the deadline of `retry`.
    Timeout,
    /// Aborted by the end of the run, or because this machine lacked open files, ports or memory.
    /// It says nothing about the cluster.
    Aborted,
    /// The status means success, but the body does not belong to this protocol: a login page, or a
    /// truncated body.
    WrongAnswer,
}

impl RequestOutcome {
    pub const COUNT: usize = RequestOutcome::ALL.len();

    /// All outcomes, in the order of tables and files. Add new ones at the end, so that counts in
    /// older lists keep their positions.
    pub const ALL: [RequestOutcome; 11] = [
        RequestOutcome::Ok,
        RequestOutcome::NotFound,
        RequestOutcome::Conflict,
        RequestOutcome::NotLeader,
        RequestOutcome::RateLimited,
        RequestOutcome::Rejected,
        RequestOutcome::Unavailable,
        RequestOutcome::Network,
        RequestOutcome::Timeout,
        RequestOutcome::Aborted,
        RequestOutcome::WrongAnswer,
    ];

    /// The name in files.
    pub fn name(self) -> &'static str {
        match self {
            RequestOutcome::Ok => "ok",
            RequestOutcome::NotFound => "not_found",
            RequestOutcome::Conflict => "conflict",
            RequestOutcome::NotLeader => "not_leader",
            RequestOutcome::RateLimited => "rate_limited",
            RequestOutcome::Rejected => "rejected",
            RequestOutcome::Unavailable => "unavailable",
            RequestOutcome::Network => "network",
            RequestOutcome::Timeout => "timeout",
            RequestOutcome::Aborted => "aborted",
            RequestOutcome::WrongAnswer => "wrong_answer",
        }
    }

    /// The display name.
    pub fn label(self) -> &'static str {
        match self {
            RequestOutcome::NotFound => "not found",
            RequestOutcome::NotLeader => "not leader",
            RequestOutcome::RateLimited => "rate limited",
            RequestOutcome::WrongAnswer => "invalid response",
            other => other.name(),
        }
    }

    /// Its index in [`RequestOutcome::ALL`].
    pub fn index(self) -> usize {
        self as usize
    }

    /// Whether the cluster processed the request, so that its latency counts. "Not found" and
    /// "conflict" count as successful too.
    pub fn is_success(self) -> bool {
        matches!(self, RequestOutcome::Ok | RequestOutcome::NotFound | RequestOutcome::Conflict)
    }

    /// Whether it counts as an error. Aborted requests are neither successes nor errors.
    pub fn is_error(self) -> bool {
        !self.is_success() && self != RequestOutcome::Aborted
    }
}

/// Size of bodies in bytes, without headers, over all hops.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BodyByteCounts {
    pub sent: u64,
    /// Uncompressed. `None` if any compressed body was not decompressed.
    #[serde(default)]
    pub received: Option<u64>,
    /// As the responses arrived. `None` if the load generator does not know that.
    #[serde(default)]
    pub transferred: Option<u64>,
}

impl Default for BodyByteCounts {
    fn default() -> BodyByteCounts {
        BodyByteCounts { sent: 0, received: Some(0), transferred: None }
    }
}

impl BodyByteCounts {
    pub fn merge(&mut self, other: BodyByteCounts) {
        self.sent = self.sent.saturating_add(other.sent);
        self.received = self.received.zip(other.received).map(|(a, b)| a.saturating_add(b));
        if let Some(more) = other.transferred {
            self.transferred = Some(more.saturating_add(self.transferred.unwrap_or_default()));
        }
    }
}

/// Times of a request's last hop, from the network stack. All instants are on the run's clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NetworkTiming {
    /// The request was sent (Resource Timing's `requestStart`).
    pub request_start: Micros,
    /// The first byte of the response arrived; `None` in a simulation, which has no bytes.
    pub response_start: Option<Micros>,
    /// The last byte of the response arrived.
    pub response_end: Micros,
    /// Connection set-up (DNS, TCP, TLS); zero on a reused connection.
    pub connect: Micros,
    /// Time before `request_start` in which the request waited for a free HTTP/2 stream.
    pub queue: Micros,
    /// Whether a new connection was opened.
    pub new_connection: bool,
    /// Whether the response came from the browser's cache, not from the node.
    pub from_cache: bool,
    /// The node's processing time, if it reports one (`Server-Timing`).
    pub server: Option<Micros>,
    /// The HTTP version of the connection.
    pub http_version: HttpVersion,
}

impl NetworkTiming {
    /// False if a browser tells only when the fetch began and when it ended: for an opaque redirect,
    /// and without `Timing-Allow-Origin`. Such a time includes the browser's queue.
    pub fn is_detailed(&self) -> bool {
        self.response_start.is_some() || self.http_version != HttpVersion::Unknown
    }

    /// Service time: request start to last byte.
    pub fn service_time(&self) -> Micros {
        self.response_end.since(self.request_start)
    }

    /// The node's processing time, unless it exceeds the service time. It is then that of another
    /// request, whose response a cache repeats.
    pub fn plausible_server_time(&self) -> Option<Micros> {
        /// Servers round to whole milliseconds, and a browser's clock is coarse.
        const ROUNDING: Micros = Micros(1_000);
        self.server.filter(|time| *time <= self.service_time() + ROUNDING)
    }
}

/// The HTTP version of a connection (Resource Timing's `nextHopProtocol`).
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum HttpVersion {
    /// Not reported (no `Timing-Allow-Origin`).
    #[default]
    Unknown,
    /// One request at a time per connection, six connections per origin.
    Http1,
    /// Many streams on one connection.
    Http2,
    /// HTTP/3 over QUIC.
    Http3,
}

impl HttpVersion {
    /// From ALPN names as browsers give them: `http/1.1`, `h2`, `h3`.
    pub fn from_alpn(name: &str) -> HttpVersion {
        match name {
            "http/1.1" | "http/1.0" => HttpVersion::Http1,
            "h2" | "h2c" => HttpVersion::Http2,
            "h3" => HttpVersion::Http3,
            _ => HttpVersion::Unknown,
        }
    }

    /// The name in text and files.
    pub fn label(self) -> &'static str {
        match self {
            HttpVersion::Unknown => "unknown",
            HttpVersion::Http1 => "HTTP/1.1",
            HttpVersion::Http2 => "HTTP/2",
            HttpVersion::Http3 => "HTTP/3",
        }
    }
}

/// The five parts of a response time, in order. Without times from the network stack, `service`
/// includes the browser's and the page's part, and those two are zero.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LatencyBreakdown {
    /// Waiting for a connection: before the first hop, and before each later one.
    pub wait: Micros,
    /// The network's time of earlier hops, and leader discovery.
    pub redirect: Micros,
    /// From handing over the last hop until its request starts: the browser's queue, connection,
    /// preflight. Also this machine's part of earlier hops.
    pub browser_queue: Micros,
    /// Request start to last byte.
    pub service: Micros,
    /// From the last byte until fwit has the response.
    pub page_processing: Micros,
    /// The part of the service time before the first byte; `None` without times from the network
    /// stack.
    pub first_byte: Option<Micros>,
}

impl LatencyBreakdown {
    /// Their sum: the response time.
    pub fn total(&self) -> Micros {
        self.wait + self.redirect + self.browser_queue + self.service + self.page_processing
    }

    /// The latency at the cluster: earlier hops plus the last one.
    pub fn redirect_plus_service_time(&self) -> Micros {
        self.redirect + self.service
    }
}

/// Compared runs may differ by this much in the fraction of responses timed by the page's clock.
const MAX_PAGE_CLOCK_FRACTION_GAP: f64 = 0.01;

/// The clock that a service time comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TimeSource {
    /// The browser's network stack (Resource Timing, `Timing-Allow-Origin` sent), or the
    /// simulation.
    Wire,
    /// The page's clock around `fetch`: includes the browser's own overhead.
    PageClock,
}

/// How many service times come from each clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TimeSourceCounts {
    /// Responses timed by the browser's network stack.
    pub wire: u64,
    /// Responses timed by the page's clock.
    pub page_clock: u64,
}

impl TimeSourceCounts {
    /// Counts one more response.
    pub fn increment(&mut self, source: TimeSource) {
        match source {
            TimeSource::Wire => self.wire += 1,
            TimeSource::PageClock => self.page_clock += 1,
        }
    }

    /// Adds other counts to these.
    pub fn merge(&mut self, other: TimeSourceCounts) {
        self.wire = self.wire.saturating_add(other.wire);
        self.page_clock = self.page_clock.saturating_add(other.page_clock);
    }

    /// The fraction of responses timed by the page's clock (0 to 1); `None` without responses.
    pub fn page_clock_fraction(&self) -> Option<f64> {
        let all = self.wire.saturating_add(self.page_clock);
        (all > 0).then(|| self.page_clock as f64 / all as f64)
    }

    /// Whether runs with these page-clock fractions were timed by different clocks. If so, only
    /// their response times are comparable, because the page's clock measures those for all
    /// requests.
    pub fn have_different_clocks(page_clock_fractions: impl Iterator<Item = f64>) -> bool {
        let (min, max) =
            page_clock_fractions.fold((1.0_f64, 0.0_f64), |(a, b), s| (a.min(s), b.max(s)));
        max - min > MAX_PAGE_CLOCK_FRACTION_GAP
    }

    /// `wire`, `page clock`, or a mix of both with its percentage; `none` without responses.
    pub fn label(&self) -> String {
        match (self.wire, self.page_clock) {
            (0, 0) => "none".into(),
            (_, 0) => "wire".into(),
            (0, _) => "page clock".into(),
            (wire, page) => {
                format!("wire, {:.1}% page clock", 100.0 * page as f64 / (wire + page) as f64)
            }
        }
    }
}

/// The kinds of latency for which percentiles are computed. They are never mixed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Measure {
    /// The latency at the cluster: redirects, leader discovery and service.
    Cluster,
    /// Last hop's request start to last byte.
    Service,
    /// Time in the client-side queue.
    Wait,
    /// From due to done: what a user of the cluster would have waited.
    Response,
    /// Last hop's request start to first byte, for responses timed by the network stack.
    FirstByte,
}

impl Measure {
    pub const COUNT: usize = Measure::ALL.len();

    /// All of them, in the order of files.
    pub const ALL: [Measure; 5] =
        [Measure::Cluster, Measure::Service, Measure::Wait, Measure::Response, Measure::FirstByte];

    /// Name in files.
    pub fn name(self) -> &'static str {
        match self {
            Measure::Cluster => "cluster",
            Measure::Service => "service",
            Measure::Wait => "wait",
            Measure::Response => "response",
            Measure::FirstByte => "first_byte",
        }
    }

    /// The display name.
    pub fn label(self) -> &'static str {
        match self {
            Measure::FirstByte => "first byte",
            other => other.name(),
        }
    }

    /// A definition, phrased as the end of a sentence.
    pub fn description(self) -> &'static str {
        match self {
            Measure::Cluster => "total time in the cluster, including redirects",
            Measure::Service => "the last hop, request start to last byte",
            Measure::Wait => "time queued for a free connection before the request is sent",
            Measure::Response => {
                "end to end: from the scheduled start to the response, as a user would see it"
            }
            Measure::FirstByte => "the last hop, request start to first byte",
        }
    }
}

/// Whether requests with these counts, in the order of [`RequestOutcome::ALL`], have no latency:
/// none succeeded or timed out, and some failed. Their times would look like those of a fast server.
pub fn are_all_refused(outcomes: &[u64; RequestOutcome::COUNT]) -> bool {
    let occurred = || RequestOutcome::ALL.into_iter().filter(|it| outcomes[it.index()] > 0);
    occurred().any(RequestOutcome::is_error)
        && !occurred().any(|it| it.is_success() || it == RequestOutcome::Timeout)
}

/// The fraction of failed requests among those that were not aborted. 0 without requests.
pub fn error_share(errors: u64, successes: u64) -> f64 {
    errors as f64 / errors.saturating_add(successes).max(1) as f64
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
            earlier_tries: Micros::ZERO,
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

    #[test]
    fn each_outcome_matches_its_index_and_has_one_category() {
        for (i, outcome) in RequestOutcome::ALL.into_iter().enumerate() {
            assert_eq!(outcome.index(), i);
            let kinds =
                [outcome.is_success(), outcome.is_error(), outcome == RequestOutcome::Aborted];
            assert_eq!(kinds.iter().filter(|k| **k).count(), 1, "{outcome:?}");
        }
    }
}
