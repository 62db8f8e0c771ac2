//! A node's rate limiters for the API keys.

use std::collections::HashMap;
use std::num::NonZeroU32;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use governor::clock::{Clock as _, DefaultClock};
use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};

/// A node forgets its limiters if it has more.
const MAX_LIMITERS: usize = 100_000;

/// One limit of one API key. It includes the rate, so that a changed limit gets a new limiter.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(super) struct KeyLimit {
    pub(super) namespace: String,
    /// Events and data operations are limited separately.
    pub(super) is_for_events: bool,
    pub(super) per_second: NonZeroU32,
}

/// The rate limiters of one node. Each is created by the first request that needs it.
#[derive(Debug, Default)]
pub struct KeyRateLimiters(Mutex<HashMap<KeyLimit, DefaultDirectRateLimiter>>);

impl KeyRateLimiters {
    /// Counts a request. If it exceeds the limit, returns how long to wait.
    pub(super) fn check(&self, limit: KeyLimit) -> Option<Duration> {
        let mut limiters = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if limiters.len() >= MAX_LIMITERS {
            limiters.clear();
        }
        let quota = Quota::per_second(limit.per_second);
        let limiter = limiters.entry(limit).or_insert_with(|| RateLimiter::direct(quota));
        Some(limiter.check().err()?.wait_time_from(DefaultClock::default().now()))
    }
}
