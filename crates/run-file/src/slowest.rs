//! The slowest requests of a run, in the format of its file.

use fwit_quantities::sample::RequestOutcome;
use serde::{Deserialize, Serialize};

/// One of the slowest requests of its operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlowRequest {
    pub op: String,
    /// When it was sent, µs since the start of the run.
    pub at_us: u64,
    /// The latency at the cluster, µs; without a response, how long the client waited.
    pub took_us: u64,
    /// The client's number; `None` if another tool does not report it.
    #[serde(default)]
    pub client: Option<u32>,
    /// The node of the first hop.
    #[serde(default)]
    pub node: String,
    /// The node that responded, if it is another one.
    #[serde(default)]
    #[serde(rename = "answered")]
    pub responding_node: String,
    #[serde(default)]
    pub key: String,
    #[serde(default = "default_outcome")]
    pub outcome: RequestOutcome,
    /// The request's id, as reported by the node.
    #[serde(default)]
    pub id: String,
    /// The latency breakdown, µs: connection wait, redirects, browser queue, network and server,
    /// page processing. Zeros if it is unknown.
    #[serde(default)]
    pub parts_us: [u64; 5],
}

fn default_outcome() -> RequestOutcome {
    RequestOutcome::Ok
}

/// The slowest request that ended in a second: operation, node of the first hop, and µs.
pub type SlowestRequestOfSecond = (String, String, u32);
