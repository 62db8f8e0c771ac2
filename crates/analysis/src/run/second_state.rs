//! Decides which seconds belong to an outage: requests were pending or failing, and none succeeded.

use std::ops::Range;

/// A gap without successful requests is reported if it lasts at least this many seconds.
pub(super) const MIN_GAP_S: usize = 3;

/// Leaves room for the moments between a client's requests, and for rounding.
const MIN_MEAN_PENDING: f32 = 0.9;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecondState {
    /// A request succeeded.
    Served,
    /// Requests failed, or were pending throughout.
    Unserved,
    /// The clients paused.
    Idle,
    /// fwit itself did not run.
    Unobserved,
}

impl SecondState {
    /// `mean_pending` counts the requests that were in flight or waiting.
    pub fn new(successes: u64, failures: u64, mean_pending: f32) -> SecondState {
        if successes > 0 {
            SecondState::Served
        } else if failures > 0 || mean_pending >= MIN_MEAN_PENDING {
            SecondState::Unserved
        } else {
            SecondState::Idle
        }
    }
}

/// The indices of each outage. Clients back off after failures, so idle seconds between two unserved
/// ones belong to it.
pub fn find_unserved_ranges(states: impl IntoIterator<Item = SecondState>) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut ongoing: Option<Range<usize>> = None;
    for (index, state) in states.into_iter().enumerate() {
        match state {
            SecondState::Unserved => ongoing.get_or_insert(index..index).end = index + 1,
            SecondState::Idle => {}
            SecondState::Served | SecondState::Unobserved => ranges.extend(ongoing.take()),
        }
    }
    ranges.extend(ongoing);
    ranges
}

/// Whether a time without a successful request is too long for the usual throughput.
pub fn is_unlikely_by_chance(usual_per_s: f64, length_s: f64) -> bool {
    /// With random arrivals, so many requests are missing once in e^15 times.
    const MIN_MISSING_REQUESTS: f64 = 15.0;
    usual_per_s * length_s >= MIN_MISSING_REQUESTS
}
