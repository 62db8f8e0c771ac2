//! Finds the whole seconds in which requests were pending or failing, and none succeeded.

use std::ops::Range;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{OperationSecondStats, RunFile};
use fwit_run_file::health::DisturbanceKind;

/// Leaves room for the moments between a client's requests, and for rounding.
const MIN_MEAN_PENDING: f32 = 0.9;
/// The usual throughput is that of so many seconds before a silence.
const USUAL_RATE_SECONDS: usize = 10;
/// With random arrivals, so many requests are missing once in e^15 times.
const MIN_MISSING_REQUESTS: f64 = 15.0;

#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    successes: u64,
    errors: u64,
    timeouts: u64,
}

/// A complete second of a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct SecondActivity {
    /// Since the start of the run.
    pub(super) t_s: u32,
    /// The mean number of requests in flight or waiting.
    pending: f32,
    all: Counts,
    reads: Counts,
}

impl SecondActivity {
    pub fn new(t_s: u32, pending: f32) -> SecondActivity {
        SecondActivity { t_s, pending, ..SecondActivity::default() }
    }

    /// Only for an operation that has successes in the run, because the errors of another show no outage.
    pub fn add(&mut self, kind: Option<OperationKind>, stats: &OperationSecondStats) {
        let timeouts = stats.kinds.get(&RequestOutcome::Timeout).copied().unwrap_or_default();
        let reads = (kind == Some(OperationKind::Read)).then_some(&mut self.reads);
        for counts in reads.into_iter().chain([&mut self.all]) {
            counts.successes += u64::from(stats.successes) + u64::from(stats.polls);
            counts.errors += u64::from(stats.errors);
            counts.timeouts += u64::from(timeouts);
        }
    }

    /// It is not known which of the pending requests are reads.
    pub(super) fn only_reads(&self) -> SecondActivity {
        SecondActivity { pending: 0.0, all: self.reads, ..*self }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SecondState {
    /// A request succeeded.
    Served,
    /// Requests failed, were pending throughout, or the clients backed off.
    Unserved,
    /// The clients paused as planned.
    Idle,
    /// fwit itself did not run.
    Unobserved,
}

/// The times without a success that are too long for the throughput before them, s. With
/// `is_continuous`, only their back-off can keep the clients quiet for a second.
pub(super) fn find_silences(
    file: &RunFile,
    seconds: &[SecondActivity],
    is_continuous: bool,
) -> Vec<Range<u32>> {
    let states = list_states(file, seconds, is_continuous);
    let is_too_long = |range: &Range<usize>| {
        let nearest = (0..range.start).rev().chain(range.end..seconds.len());
        let usual = nearest.filter(|index| states[*index] != SecondState::Unserved);
        let usual = usual.take(USUAL_RATE_SECONDS).map(|index| seconds[index].all.successes as f64);
        let usual_per_s = usual.clone().sum::<f64>() / usual.count().max(1) as f64;
        usual_per_s * range.len() as f64 >= MIN_MISSING_REQUESTS
    };
    let ranges = find_unserved_ranges(&states).into_iter().filter(is_too_long);
    ranges.map(|range| seconds[range.start].t_s..seconds[range.end - 1].t_s + 1).collect()
}

/// Scattered timeouts don't count as failures, because they still expire after the load has paused.
fn list_states(
    file: &RunFile,
    seconds: &[SecondActivity],
    is_continuous: bool,
) -> Vec<SecondState> {
    let max_scattered = max_scattered_timeouts(seconds);
    let mut is_backing_off = false;
    let state_of = |&SecondActivity { t_s, pending, all, .. }: &SecondActivity| {
        let failures = all.errors.saturating_sub(all.timeouts.min(max_scattered));
        is_backing_off = is_continuous && (failures > 0 || is_backing_off && all.successes == 0);
        if all.successes > 0 {
            SecondState::Served
        } else if failures == 0 && is_frozen(file, t_s) {
            SecondState::Unobserved
        } else if failures > 0 || pending >= MIN_MEAN_PENDING || is_backing_off {
            SecondState::Unserved
        } else {
            SecondState::Idle
        }
    };
    seconds.iter().map(state_of).collect()
}

/// The most timeouts in a second that are normal for this run: a multiple of their upper quartile
/// in the seconds with successful requests.
fn max_scattered_timeouts(seconds: &[SecondActivity]) -> u64 {
    const QUARTILE_FACTOR: u64 = 3;
    let active = seconds.iter().filter(|second| second.all.successes > 0);
    let mut counts = Vec::from_iter(active.map(|second| second.all.timeouts));
    counts.sort_unstable();
    counts.get(counts.len() * 3 / 4).map_or(0, |quartile| QUARTILE_FACTOR * quartile)
}

/// While fwit itself does not run, nobody waits for the cluster. A late timer does not count, since it
/// leaves a part of the second for requests.
fn is_frozen(file: &RunFile, t_s: u32) -> bool {
    let mut pauses = file.health.pauses_between(t_s.into(), f64::from(t_s) + 1.0);
    pauses.any(|span| span.kind != DisturbanceKind::Late)
}

/// Idle seconds between two unserved ones belong to their range.
fn find_unserved_ranges(states: &[SecondState]) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut ongoing: Option<Range<usize>> = None;
    for (index, state) in states.iter().enumerate() {
        match state {
            SecondState::Unserved => ongoing.get_or_insert(index..index).end = index + 1,
            SecondState::Idle => {}
            SecondState::Served | SecondState::Unobserved => ranges.extend(ongoing.take()),
        }
    }
    ranges.extend(ongoing);
    ranges
}
