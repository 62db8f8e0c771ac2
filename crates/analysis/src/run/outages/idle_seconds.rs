//! Finds outages from the whole seconds without a successful request.

use std::collections::BTreeSet;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{PerSecondRecord, RunFile};

use super::Outage;
use super::own_pauses::was_frozen_in_second;
use crate::run::measured_seconds::{
    count_successes, end_of_complete_seconds, first_measured_second,
};

/// Seconds without a successful request are an outage only if the run's usual throughput would have
/// had this many requests in them. By chance, that happens once in e^15 times.
const MIN_MISSING_REQUESTS: f64 = 15.0;

/// Periods without a successful request, although requests were waiting or failing.
pub(super) fn idle_periods(file: &RunFile) -> Vec<Outage> {
    let measured = first_measured_second(file)..end_of_complete_seconds(file);
    let seconds = file.series.seconds.iter().filter(|second| measured.contains(&second.t_s));
    let (active, idle): (Vec<&PerSecondRecord>, Vec<_>) =
        seconds.partition(|second| count_successes(second) > 0);

    let max_scattered = max_scattered_timeouts(&active);
    let operations = active.iter().flat_map(|second| &second.ops);
    let working =
        BTreeSet::from_iter(operations.filter(|(_, op)| op.successes > 0).map(|(name, _)| name));
    let mut periods = Vec::<Outage>::new();
    for second in
        idle.into_iter().filter(|second| has_demand(file, second, max_scattered, &working))
    {
        let from_s = f64::from(second.t_s);
        let until_s = from_s + 1.0;
        match periods.last_mut() {
            Some(last) if last.until_s >= from_s => last.until_s = until_s,
            _ => periods.push(Outage { from_s, until_s, is_writes_only: false, is_exact: false }),
        }
    }

    let successes: u64 = active.iter().map(|second| count_successes(second)).sum();
    let usual_per_s = successes as f64 / active.len().max(1) as f64;
    periods.retain(|period| usual_per_s * (period.until_s - period.from_s) >= MIN_MISSING_REQUESTS);
    periods
}

/// Whether requests were pending or failing in a second. Scattered timeouts don't count, because
/// they still expire after the load has paused. Nor do the errors of an operation that never works.
fn has_demand(
    file: &RunFile,
    second: &PerSecondRecord,
    max_scattered_timeouts: u64,
    working: &BTreeSet<&String>,
) -> bool {
    let has_pending = second.in_flight + second.waiting > 0.0;
    let operations = second.ops.iter().filter(|(name, _)| working.contains(name));
    let errors: u64 = operations.map(|(_, op)| u64::from(op.errors)).sum();
    let was_waiting = has_pending && !was_frozen_in_second(file, second.t_s);
    let was_failing = errors > count_timeouts(second).min(max_scattered_timeouts);
    was_waiting || was_failing
}

/// The most timeouts in a second that are normal for this run: a multiple of their upper quartile
/// in the seconds with successful requests.
fn max_scattered_timeouts(active: &[&PerSecondRecord]) -> u64 {
    const QUARTILE_FACTOR: u64 = 3;
    let mut counts = Vec::from_iter(active.iter().map(|second| count_timeouts(second)));
    counts.sort_unstable();
    counts.get(counts.len() * 3 / 4).map_or(0, |quartile| QUARTILE_FACTOR * quartile)
}

fn count_timeouts(second: &PerSecondRecord) -> u64 {
    let counts = second.ops.values().filter_map(|op| op.kinds.get(&RequestOutcome::Timeout));
    counts.map(|count| u64::from(*count)).sum()
}
