//! How much load a run kept up, as its file has it.

use serde::{Deserialize, Serialize};

use super::is_zero_count;

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ConcurrencyStats {
    #[serde(rename = "entities")]
    pub clients: u32,
    /// Requests in flight, on average.
    pub effective: f64,
    /// Requests that waited for a connection, on average.
    pub waiting: f64,
    #[serde(rename = "closure")]
    pub littles_law_ratio: Option<f64>,
    /// Open model: arrivals that were due in the whole run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due: Option<u64>,
    /// Open model: arrivals that were dropped in the whole run, because the queue was full.
    #[serde(default, skip_serializing_if = "is_zero_count")]
    pub dropped: u64,
    /// Open model: arrivals per second that were due in the measured window.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offered_per_s: Option<f64>,
}
