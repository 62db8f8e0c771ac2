//! What the cluster stores about an API key that the admin API has created. The records are
//! replicated as values that no API key can address.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::namespace::Namespace;
use crate::node::ClusterNode;
use crate::raft::state::Keyspace;
use crate::rate_limits::{RateLimiters, Rates};
use crate::route::DataRouteKind;

/// Every key that the admin API creates begins with this.
pub const KEY_PREFIX: &str = "insi_fwit_";
/// insi's limits for a new key, per second.
const DEFAULT_DATA_RATE: f64 = 25.0;
const DEFAULT_EVENT_RATE: f64 = 10.0;

#[derive(Debug, Serialize, Deserialize)]
pub struct ApiKeyRecord {
    namespace: String,
    /// Per second. 0 means no limit.
    pub data_rate: f64,
    pub event_rate: f64,
}

impl ApiKeyRecord {
    pub fn with_default_rates(namespace: String) -> Self {
        Self { namespace, data_rate: DEFAULT_DATA_RATE, event_rate: DEFAULT_EVENT_RATE }
    }

    pub fn namespace(&self) -> Namespace {
        Namespace::with_id(&self.namespace)
    }

    /// Counts a request. If it exceeds the key's limit, returns how long to wait.
    pub fn check_rate(&self, limiters: &RateLimiters, kind: DataRouteKind) -> Option<Duration> {
        // Rounded up, because 0 would mean no limit.
        let rates =
            Rates { data: self.data_rate.ceil() as u32, events: self.event_rate.ceil() as u32 };
        limiters.check_key(&self.namespace, rates, kind)
    }
}

/// A record as this node has applied it.
#[derive(Debug)]
pub struct StoredRecord {
    /// The stored JSON, which a compare-and-swap must name.
    pub text: Arc<str>,
    pub record: ApiKeyRecord,
}

pub fn is_created_key(key: &str) -> bool {
    key.starts_with(KEY_PREFIX)
}

/// The key of an API key's record in the replicated state.
pub fn record_key(api_key: &str) -> Arc<str> {
    Namespace::with_id("keys").stored_key(api_key)
}

pub fn read_record(node: &ClusterNode, api_key: &str) -> Option<StoredRecord> {
    let text =
        node.machine.with_state(|state| state.get(Keyspace::Values, &record_key(api_key)))?;
    let record = serde_json::from_str(&text).ok()?;
    Some(StoredRecord { text, record })
}

/// Looks a second time after catching up, because a key may be so new that this node has not
/// applied it yet.
pub async fn find_key(node: &ClusterNode, api_key: &str) -> Option<ApiKeyRecord> {
    if let Some(stored) = read_record(node, api_key) {
        return Some(stored.record);
    }
    node.wait_until_up_to_date().await;
    read_record(node, api_key).map(|stored| stored.record)
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn a_rate_below_one_is_still_a_limit() {
        let record = ApiKeyRecord { namespace: "a".into(), data_rate: 0.5, event_rate: 0.5 };
        let limiters = RateLimiters::new(Rates { data: 0, events: 0 });
        assert!((0..100).any(|_| record.check_rate(&limiters, DataRouteKind::Event).is_some()));
    }
}
