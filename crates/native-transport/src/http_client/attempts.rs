//! Sends a request until its response begins, and again if the server did not process it.

use std::sync::atomic::Ordering;

use fwit_engine::environment::{Clock as _, TransportError};
use fwit_quantities::units::Micros;

use super::ThreadHttpClient;
use super::lease::LeasedConnection;
use super::request::OutgoingRequest;
use super::response::UnreadResponse;
use crate::connection::{Processing, SendFailure};

/// How often a request is sent again after the server has refused it.
const MAX_REFUSALS: u32 = 3;
/// How often it is sent again in total. A server that closes a shared connection after a few requests
/// postpones all of its other streams.
const MAX_RESENDS: u32 = 100;
/// A server closes only a connection that has been idle for this long because it is idle.
const MIN_IDLE_TIME: Micros = Micros(50_000);
/// Such a close has crossed the request, so it arrives within a round trip and this time. A later
/// one means that the server has dropped the request.
const MAX_CLOSE_DELAY: Micros = Micros(100_000);

/// Counts how often one request is sent again.
#[derive(Default)]
struct ResendBudget {
    resends: u32,
    refusals: u32,
}

impl ResendBudget {
    /// Counts a failed attempt, and returns whether another one may follow.
    fn try_spend(&mut self, processing: Processing) -> bool {
        match processing {
            Processing::Possible => return false,
            Processing::Refused => self.refusals += 1,
            Processing::Postponed => {}
        }
        self.resends += 1;
        self.refusals <= MAX_REFUSALS && self.resends <= MAX_RESENDS
    }
}

impl ThreadHttpClient {
    /// What a failed attempt means for sending the request again. A read that has crossed the close
    /// of an idle connection counts as refused.
    fn classify_failure(
        &self,
        outgoing: &OutgoingRequest<'_>,
        lease: &LeasedConnection,
        failure: &SendFailure,
        sent_at: Micros,
    ) -> Processing {
        // A new connection that fails at once would fail again.
        if !failure.was_sent && lease.connect_time.is_some() {
            return if lease.stream.is_some() { Processing::Refused } else { Processing::Possible };
        }
        let has_crossed_close = outgoing.request.safe
            && lease.idle_since.is_some_and(|since| sent_at.since(since) >= MIN_IDLE_TIME)
            && self.settings.clock.now().since(sent_at)
                <= outgoing.origin.last_connect_time() + MAX_CLOSE_DELAY;
        match failure.processing {
            Processing::Possible if has_crossed_close => Processing::Refused,
            processing => processing,
        }
    }

    /// Sends a request, and waits for the first byte of the response. It is sent again only if the
    /// server did not process it. Any other failure is the server's.
    pub(super) async fn send_until_first_byte(
        &self,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<UnreadResponse, TransportError> {
        let origin = outgoing.origin;
        let clock = &self.settings.clock;
        let mut budget = ResendBudget::default();
        let mut first_sent_at = None;
        let mut queue_time = Micros::ZERO;
        let mut ticket = None;
        loop {
            let idle = match first_sent_at {
                None if !outgoing.is_single_use => self.take_idle_connection(origin).await,
                _ => None,
            };
            let mut lease = match idle {
                Some(idle) => idle,
                None => Box::pin(self.open_or_share_connection(
                    origin,
                    outgoing.is_single_use,
                    &mut ticket,
                ))
                .await
                .map_err(|error| self.add_certificate_advice(origin, error))?,
            };
            if first_sent_at.is_none() {
                queue_time += lease.queue_time;
            }

            let mut request = self.build_http_request(outgoing)?;
            lease.connection.set_request_target(&mut request, &origin.address, outgoing.path)?;
            let sent_at = clock.now();
            let failure = match lease.connection.send(request).await {
                Ok(response) => {
                    origin.record_response(&lease.connection);
                    let sent_at = first_sent_at.unwrap_or(sent_at);
                    return Ok(UnreadResponse {
                        response,
                        lease,
                        sent_at,
                        queue_time,
                        first_byte_at: clock.now(),
                    });
                }
                Err(failure) => failure,
            };

            lease.record_end();
            // The server had closed the idle connection already, so this was no attempt.
            if !failure.was_sent && lease.idle_since.is_some() {
                continue;
            }
            let processing = self.classify_failure(outgoing, &lease, &failure, sent_at);
            if !budget.try_spend(processing) {
                return Err(self.explain_failure(origin, failure.error));
            }
            if failure.was_sent {
                self.settings.own_requests.retries.fetch_add(1, Ordering::Relaxed);
                first_sent_at.get_or_insert(sent_at);
            }
        }
    }
}
