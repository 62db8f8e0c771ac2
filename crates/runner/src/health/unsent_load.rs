//! Warnings that the load generator has sent less than the plan asks for.

use fwit_engine::cluster::failover::ClientPauseTotals;
use fwit_engine::environment::ConcurrencyLimits;
use fwit_plan::plan::{LoadModel, Plan};
use fwit_quantities::units::{Micros, format_three_significant_digits};

use super::HealthInput;

/// If a larger fraction of the clients waits for a connection, the connection limit is the
/// bottleneck, not the cluster.
const MAX_WAITING_CLIENT_FRACTION: f64 = 0.05;
/// In the open model, the achieved rate may fall short of the offered rate by this fraction.
const MAX_RATE_SHORTFALL: f64 = 0.01;
/// Pauses get a hint if they last at least the measured time divided by this number.
const NOTABLE_PAUSE_DIVISOR: u64 = 20;

/// Warns if fwit itself failed requests because the reported leader is at an address to which the
/// API key may not be sent.
pub(super) fn untrusted_leader_warning(input: &HealthInput) -> Option<String> {
    let origins: Vec<_> =
        input.trust.untrusted_leaders().iter().map(|s| s.origin.as_str()).collect();
    (input.trust.failed_requests > 0).then(|| {
        format!(
            "Nodes name a leader at {}, which the plan does not name: the API key was not \
             sent there ({} requests failed as not leader). Add the node, or trust its origin{}.",
            origins.join(", "),
            input.trust.failed_requests,
            if input.in_browser { "" } else { " (--trust)" }
        )
    })
}

/// What limits the requests in flight, and how to allow more.
pub(crate) fn limit_and_remedy(
    plan: &Plan,
    limits: ConcurrencyLimits,
) -> (&'static str, &'static str) {
    match plan.cluster.sim {
        Some(_) => ("the simulation's connection limit", "Raise it"),
        None if limits == ConcurrencyLimits::BROWSER => {
            ("the browser's connection limit", "Give the nodes extra addresses")
        }
        None if limits.per_address == ConcurrencyLimits::UNBOUNDED.per_address => {
            ("this machine's open file limit", "Raise it (`ulimit -n`)")
        }
        None => ("the connection limit", "Raise it"),
    }
}

/// Closed model: warns if clients wait for connections.
pub(super) fn connection_limit_warning(input: &HealthInput) -> Option<String> {
    let (effective, waiting) = input.recorder.mean_in_flight_and_waiting(input.now);
    let active = input.recorder.mean_active_clients(input.now);
    (active > 0.0 && waiting > MAX_WAITING_CLIENT_FRACTION * active).then(|| {
        let (limit, remedy) = limit_and_remedy(input.plan, input.concurrency_limits);
        // If clients are added or removed during the run, their average is not a whole number.
        let whole = (active - active.round()).abs() < 0.05;
        let all =
            if whole { format!("{active:.0}") } else { format_three_significant_digits(active) };
        format!(
            "{} of {all} clients waited for a connection on average, because of {limit}. \
             There were {} requests in flight. {remedy}, or take the wait into account.",
            format_three_significant_digits(waiting),
            format_three_significant_digits(effective),
        )
    })
}

/// Open model: requests that were dropped because the queue was full.
pub(super) fn dropped_requests_warning(input: &HealthInput) -> Option<String> {
    (input.dropped > 0).then(|| {
        format!(
            "{} of {} requests were dropped when they were due: {} were already waiting for a \
             connection. Latencies do not include them. Lower the rate, or increase the queue \
             size.",
            input.dropped, input.due, input.plan.load.queue_max
        )
    })
}

/// Open model: compares the requests that were due with those that ended.
pub(super) fn rate_not_sustained_warning(input: &HealthInput) -> Option<String> {
    let seconds = input.measured_duration().as_secs();
    if !matches!(input.plan.load.model, LoadModel::Open { .. }) || input.is_too_short_to_evaluate()
    {
        return None;
    }
    let ended = input.measured_counts().completed + input.measured_counts().errors();
    let due = input.due as f64;
    let missing = input.due.saturating_sub(ended) as f64;
    // Allow for the number of requests that a healthy cluster would have in flight now. Requests
    // that were in flight when the window began have ended within it.
    let expected_in_flight = due / seconds * input.service_p50_us as f64 / 1e6 + 1.0;
    let (effective, waiting) = input.recorder.mean_in_flight_and_waiting(input.now);
    (missing > MAX_RATE_SHORTFALL * due + expected_in_flight).then(|| {
        let (limit, remedy) = limit_and_remedy(input.plan, input.concurrency_limits);
        let reason = match waiting > effective {
            true => format!("Requests waited because of {limit}. {remedy}."),
            false => "The cluster could not handle more requests.".into(),
        };
        format!(
            "Offered {}/s, reached {}/s: the rate was not sustained. {reason} Response times grow \
             with the length of such a run.",
            format_three_significant_digits(due / seconds),
            format_three_significant_digits(ended as f64 / seconds),
        )
    })
}

/// How long a client paused on average, and why.
pub(super) fn mean_pauses_by_reason(input: &HealthInput) -> Vec<(Micros, &'static str)> {
    let ClientPauseTotals { after_failures, retry_after } = input.paused;
    let all =
        [(after_failures, "after failed connections"), (retry_after, "because of Retry-After")];
    all.into_iter().filter(|(time, _)| *time > Micros::ZERO).collect()
}

pub(super) fn client_backoff_hint(input: &HealthInput) -> Option<String> {
    let pauses = mean_pauses_by_reason(input);
    let is_notable = |time: Micros| time.0 * NOTABLE_PAUSE_DIVISOR >= input.measured_duration().0;
    if !pauses.iter().any(|(time, _)| is_notable(*time)) {
        return None;
    }
    let all: Vec<String> = pauses.iter().map(|(time, reason)| format!("{time} {reason}")).collect();
    Some(format!("On average, each client paused for {}.", all.join(", and for ")))
}
