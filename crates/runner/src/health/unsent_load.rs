//! Finds out whether the load generator has sent less than the plan asks for.

use fwit_engine::cluster::failover::ClientPauseTotals;
use fwit_plan::plan::LoadModel;
use fwit_quantities::units::Micros;

use super::HealthInput;
use super::finding::Finding;

/// If a larger fraction of the clients waits for a connection, the connection limit is the
/// bottleneck, not the cluster.
const MAX_WAITING_CLIENT_FRACTION: f64 = 0.05;
/// In the open model, the achieved rate may fall short of the offered rate by this fraction.
const MAX_RATE_SHORTFALL: f64 = 0.01;
/// Pauses get a hint if they last at least the measured time divided by this number.
const NOTABLE_PAUSE_DIVISOR: u64 = 20;

/// Requests that fwit itself failed because the reported leader is at an address to which the
/// API key may not be sent.
pub(super) fn find_untrusted_leader<'a>(input: &HealthInput<'a>) -> Option<Finding<'a>> {
    let origins: Vec<_> =
        input.trust.untrusted_leaders().iter().map(|s| s.origin.as_str()).collect();
    let failed_requests = input.trust.failed_requests;
    (failed_requests > 0).then_some(Finding::UntrustedLeader {
        origins,
        failed_requests,
        in_browser: input.in_browser,
    })
}

/// Closed model: clients that wait for connections.
pub(super) fn find_connection_limit(input: &HealthInput) -> Option<Finding<'static>> {
    let in_flight = input.recorder.mean_in_flight(input.now);
    let waiting = input.recorder.mean_waiting(input.now);
    let active = input.recorder.mean_active_clients(input.now);
    (active > 0.0 && waiting > MAX_WAITING_CLIENT_FRACTION * active).then(|| {
        Finding::ClientsWaited {
            limit: input.connection_limit(),
            clients: active,
            waiting,
            in_flight,
        }
    })
}

/// Open model: requests that were dropped because the queue was full.
pub(super) fn find_dropped_requests(input: &HealthInput) -> Option<Finding<'static>> {
    (input.dropped > 0).then_some(Finding::DroppedRequests {
        dropped: input.dropped,
        due: input.due,
        queue_max: input.plan.load.queue_max,
    })
}

/// Open model: compares the requests that were due with those that ended.
pub(super) fn find_rate_not_sustained(input: &HealthInput) -> Option<Finding<'static>> {
    let seconds = input.measured_duration().as_secs();
    if !matches!(input.plan.load.model, LoadModel::Open { .. }) || input.is_too_short_to_evaluate()
    {
        return None;
    }
    let counts = input.measured_counts();
    let ended = counts.completed + counts.errors() + input.recorder.expected_refusals;
    let due = input.due as f64;
    let missing = input.due.saturating_sub(ended) as f64;
    // Allow for the number of requests that a healthy cluster would have in flight now. Requests
    // that were in flight when the window began have ended within it.
    let expected_in_flight = due / seconds * input.service_p50_us as f64 / 1e6 + 1.0;
    let in_flight = input.recorder.mean_in_flight(input.now);
    let waiting = input.recorder.mean_waiting(input.now);
    (missing > MAX_RATE_SHORTFALL * due + expected_in_flight).then(|| Finding::RateNotSustained {
        offered_per_s: due / seconds,
        reached_per_s: ended as f64 / seconds,
        limit: (waiting > in_flight).then(|| input.connection_limit()),
    })
}

pub(super) fn find_client_backoff(input: &HealthInput) -> Option<Finding<'static>> {
    let ClientPauseTotals { after_failures, retry_after } = input.paused;
    let longest = after_failures.max(retry_after);
    let is_notable =
        longest > Micros::ZERO && longest.0 * NOTABLE_PAUSE_DIVISOR >= input.measured_duration().0;
    is_notable.then_some(Finding::ClientsPaused(input.paused))
}
