//! Adds a single request to every part of a draft that it belongs in.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

use super::RunDraft;
use super::early_samples::TimeSeriesSample;

/// One finished request, from a tool that lists each request.
#[derive(Clone, Debug)]
pub struct RequestSample<'a> {
    /// Its operation, by the tool's name for the request.
    pub op: &'a str,
    /// Whether it reads or writes, if the file says so.
    pub kind: Option<OperationKind>,
    /// Its address, of which only the origin is used. Empty if unknown.
    pub url: &'a str,
    /// When it began, µs since 1970 or since any other moment. `None` if unknown.
    pub began_us: Option<i64>,
    /// How long it took, µs. `None`: it is counted, but has no latency.
    pub latency_us: Option<u64>,
    /// How it ended.
    pub outcome: RequestOutcome,
    /// Whether the response was a redirect.
    pub redirected: bool,
    /// Which virtual user or thread sent it.
    pub client: Option<&'a str>,
    /// Its HTTP status; 0 if there is none.
    pub status: u16,
    /// The error message; empty if there was no error.
    pub error: &'a str,
}

impl RunDraft {
    /// Adds one request.
    pub fn add_sample(&mut self, s: &RequestSample<'_>) {
        let op_node = self.op_node_index(s.op, s.kind, s.url);
        self.has_samples = true;
        self.add_requests(op_node, s.outcome, 1);
        if s.redirected {
            self.add_redirects(op_node, 1);
        }
        match (s.latency_us, s.outcome) {
            (Some(us), outcome) if outcome.is_success() => self.add_latencies(op_node, us, 1),
            // As in fwit's own runs, a timeout is a lower bound, and other failures have no
            // latency.
            (Some(us @ 1..), RequestOutcome::Timeout) => self.add_censored_latency(op_node, us),
            _ => {}
        }
        let took = s.latency_us.unwrap_or_default();
        let ended = s.began_us.map(|began| began.saturating_add_unsigned(took));
        if let (Some(began), Some(ended)) = (s.began_us, ended) {
            self.add_or_buffer_series_sample(TimeSeriesSample {
                began,
                ended,
                op: op_node.op,
                outcome: s.outcome,
                latency_us: s.latency_us,
            });
        }
        let client_index = s.client.and_then(|name| self.add_client_sample(name, op_node, s));
        self.slowest.record_if_slow(op_node, s, client_index);
        if s.outcome.is_error() {
            self.add_error_sample(op_node, s, ended, client_index);
        }
    }
}
