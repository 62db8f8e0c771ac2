//! How many requests an HTTP/2 connection to each origin may carry.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

/// Clones share the limits, so that all threads know what one has learned.
#[derive(Clone, Debug, Default)]
pub(crate) struct StreamLimits(Arc<Mutex<BTreeMap<String, u32>>>);

impl StreamLimits {
    /// `None` if no thread has learned it.
    pub(crate) fn get(&self, origin: &str) -> Option<u32> {
        self.0.lock().ok()?.get(origin).copied()
    }

    pub(crate) fn set(&self, origin: &str, limit: u32) {
        // After a panic under the lock, `get` reports no limits either.
        if let Ok(mut limits) = self.0.lock() {
            limits.insert(origin.to_owned(), limit);
        }
    }
}
