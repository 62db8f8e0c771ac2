//! The rate limits that one node enforces. Events and data operations are limited separately.

use std::collections::HashMap;
use std::num::NonZeroU32;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use governor::clock::{Clock as _, DefaultClock};
use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};

use crate::route::DataRouteKind;

/// A node forgets the limiters of API keys if it has more.
const MAX_KEY_LIMITERS: usize = 100_000;

/// Requests per second. 0 means no limit.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Rates {
    pub data: u32,
    pub events: u32,
}

/// One limit of one API key. It includes the rate, so that a changed limit gets a new limiter.
#[derive(Debug, PartialEq, Eq, Hash)]
struct KeyLimit {
    namespace: String,
    is_for_events: bool,
    per_second: NonZeroU32,
}

#[derive(Debug)]
pub(crate) struct RateLimiters {
    data: Option<DefaultDirectRateLimiter>,
    events: Option<DefaultDirectRateLimiter>,
    /// Each is created by the first request that needs it.
    per_key: Mutex<HashMap<KeyLimit, DefaultDirectRateLimiter>>,
}

impl RateLimiters {
    /// `rates` apply to the requests of all API keys together.
    pub fn new(rates: Rates) -> Self {
        Self {
            data: NonZeroU32::new(rates.data).map(new_limiter),
            events: NonZeroU32::new(rates.events).map(new_limiter),
            per_key: Mutex::default(),
        }
    }

    /// Counts a request. If it exceeds the node's limit, returns how long to wait.
    pub fn check_node(&self, kind: DataRouteKind) -> Option<Duration> {
        let limiter = if kind == DataRouteKind::Event { &self.events } else { &self.data };
        count_request(limiter.as_ref()?)
    }

    /// The same for the `rates` of the API key that has this namespace.
    pub fn check_key(
        &self,
        namespace: &str,
        rates: Rates,
        kind: DataRouteKind,
    ) -> Option<Duration> {
        let is_for_events = kind == DataRouteKind::Event;
        let per_second = NonZeroU32::new(if is_for_events { rates.events } else { rates.data })?;
        let limit = KeyLimit { namespace: namespace.to_owned(), is_for_events, per_second };
        let mut limiters = self.per_key.lock().unwrap_or_else(PoisonError::into_inner);
        if limiters.len() >= MAX_KEY_LIMITERS {
            limiters.clear();
        }
        count_request(limiters.entry(limit).or_insert_with(|| new_limiter(per_second)))
    }
}

fn new_limiter(per_second: NonZeroU32) -> DefaultDirectRateLimiter {
    RateLimiter::direct(Quota::per_second(per_second))
}

fn count_request(limiter: &DefaultDirectRateLimiter) -> Option<Duration> {
    Some(limiter.check().err()?.wait_time_from(DefaultClock::default().now()))
}
