//! A node of a run, as its file has it.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeRecord {
    pub name: String,
    pub url: String,
    #[serde(rename = "lanes")]
    pub addresses: Vec<String>,
    /// Whether it reported that it leads, when last asked.
    pub leads: Option<bool>,
    /// `HTTP/1.1`, `HTTP/2`, `HTTP/3`, `unknown`.
    #[serde(rename = "protocol")]
    pub http_version: String,
    pub timing_header: Option<bool>,
    pub in_flight: f64,
    pub slots: u32,
    pub new_connections: u64,
    /// Hops that reached it in the measured window, redirected requests included.
    #[serde(default)]
    pub hops: u64,
    /// Status requests (leader polls) in the whole run. They are not part of the load.
    #[serde(default)]
    pub status_requests: u64,
    /// The shortest latency of any request, µs. Absent in older files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "away_us")]
    pub rtt_us: Option<u64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub discovered: bool,
}

impl NodeRecord {
    /// `None` without status requests, because a request of the load includes the server's work.
    pub fn round_trip_us(&self) -> Option<u64> {
        self.rtt_us.filter(|_| self.status_requests > 0)
    }
}
