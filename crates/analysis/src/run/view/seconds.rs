//! The figures of a run, second by second.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::slowest::SlowestRequestOfSecond;
use serde::{Deserialize, Serialize};

/// One second of the run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PerSecondView {
    /// Whole seconds since the start of the run, warm-up included.
    pub t_s: u32,
    /// Requests that succeeded in it.
    #[serde(rename = "answers")]
    pub successes: u32,
    /// Requests that failed in it.
    pub errors: u32,
    /// These failures by kind; empty if the file does not have them.
    #[serde(default)]
    pub kinds: Vec<(RequestOutcome, u32)>,
    /// Requests in flight, averaged over the second.
    pub in_flight: f32,
    /// Clients (or arrivals) waiting for a connection, averaged over the second.
    pub waiting: f32,
    /// Cluster latency, µs: p50, p99. `None` without successful requests.
    pub cluster_us: Option<[u32; 2]>,
    /// The median cluster latency of reads and of writes, µs. Only while the run is live.
    #[serde(default)]
    pub kind_medians_us: [Option<u32>; 2],
    /// Response time, µs: p50, p99.
    pub response_us: Option<[u32; 2]>,
    /// Little's law over the five seconds that end with this one; `None` before the run is over.
    pub littles_law_ratio: Option<f32>,
    /// The plan's target number of clients, or of arrivals per second, in the middle of this
    /// second, if the target varies.
    pub target: Option<f32>,
    /// Its slowest request; `None` if the file does not have it.
    pub slowest: Option<SlowestRequestOfSecond>,
}

/// The seconds of one operation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct OpSeries {
    pub op: String,
    /// Its seconds, as many as the run has.
    pub seconds: Vec<PerSecondView>,
}
