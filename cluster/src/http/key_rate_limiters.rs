//! A node's rate limiters for the API keys.

use std::collections::HashMap;
use std::num::NonZeroU32;
use std::sync::Mutex;

use governor::DefaultDirectRateLimiter;

/// The rate limiters of one node, by namespace, kind of request and rate.
#[derive(Debug, Default)]
pub struct KeyRateLimiters(
    pub(super) Mutex<HashMap<(String, bool, NonZeroU32), DefaultDirectRateLimiter>>,
);
