//! Adds up the requests that a run has sent, measured or not.

use fwit_plan::data::PROXY_AUTHORIZATION;
use fwit_run_file::traffic::TrafficCounts;

use super::SharedRunState;
use crate::environment::{Clock, Transport, TransportRequestCounts};
use crate::workload::session::WorkloadSession;

/// The counts at the start of a run. Earlier runs may have used its session and its transport.
#[derive(Clone, Copy, Debug)]
pub(super) struct SentBeforeRun {
    by_session: u64,
    by_transport: TransportRequestCounts,
}

impl SentBeforeRun {
    pub(super) fn read(session: &WorkloadSession, transport: &impl Transport) -> SentBeforeRun {
        SentBeforeRun {
            by_session: session.sent_request_count(),
            by_transport: transport.own_requests(),
        }
    }
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// What the load and everything around it have sent so far.
    pub fn traffic_counts(&self) -> TrafficCounts {
        let recorder = self.recording.recorder.borrow();
        let SentBeforeRun { by_session: sends_before, by_transport: own_before } =
            self.sent_before_run;
        let own = self.transport.own_requests();
        let sent = self.session.sent_request_count() - sends_before + own.followed_redirects
            - own_before.followed_redirects;
        let mut traffic = TrafficCounts {
            retries: own.retries - own_before.retries,
            unmeasured: sent.saturating_sub(recorder.issued_count() + recorder.traffic.redirects),
            ..recorder.traffic.clone()
        };
        traffic.combine_rare_redirects();
        traffic.other_pages.has_credentials =
            !traffic.other_pages.is_empty() && self.load_sends_credentials();
        traffic
    }

    /// Whether the load's requests have an API key, a token or a cookie.
    fn load_sends_credentials(&self) -> bool {
        let mut secret_headers = self.session.inputs.secret_headers.names();
        self.session.has_credentials(&self.protocol)
            || secret_headers.any(|name| name != PROXY_AUTHORIZATION)
            || self.protocol.has_credentials_in_requests()
    }
}
