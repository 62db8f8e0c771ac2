//! How fast a browser is by itself, without a cluster.

use serde::{Deserialize, Serialize};

/// The speed of the browser, measured with its own origin as a server that does no work.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BrowserCalibration {
    /// Highest rate, requests per second.
    pub requests_per_s: f64,
    /// Latency of single requests there: p50, µs.
    pub overhead_p50_us: u64,
    /// p99, µs.
    pub overhead_p99_us: u64,
    /// Requests in flight on one address at that rate.
    pub in_flight: u32,
    /// Time from the start of a request to its last byte, at that rate, from the browser's timing
    /// entries. The browser adds this time to the service time. p50, µs. `None` if the browser
    /// does not report such times, and in older files.
    #[serde(default)]
    pub service_p50_us: Option<u64>,
    /// The same by the page's clock, from `fetch` until our code gets the response. p50, µs.
    /// `None` in older files.
    #[serde(default)]
    pub page_p50_us: Option<u64>,
    /// The URL of the requests.
    pub url: String,
    /// RFC 3339, UTC.
    pub measured_at: String,
}
