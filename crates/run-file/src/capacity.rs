//! The capacity of a cluster: the highest rate at which a limit is still met.

use fwit_quantities::sample::RequestOutcome;
use serde::{Deserialize, Serialize};

/// What a search has found so far.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(expecting = "struct Capacity")]
pub struct CapacityResult {
    /// The limit, as a threshold.
    pub limit: String,
    /// The highest rate that could be tried.
    pub at_most_per_s: f64,
    pub found: CapacityFinding,
    /// The estimate. For `at_least` and `missed`, the rate that was tried.
    pub per_s: f64,
    /// The 95 % confidence interval for `between`.
    pub interval_per_s: Option<[f64; 2]>,
    /// What was late or failed first at higher rates.
    #[serde(rename = "gave_way")]
    pub bottleneck: Option<Bottleneck>,
    pub steps: Vec<CapacityStep>,
    /// The names of the plan's checks that the search skips. Absent in older files.
    #[serde(default)]
    pub skipped_checks: Vec<String>,
}

/// What is known of the capacity.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CapacityFinding {
    /// Nothing yet.
    #[default]
    Nothing,
    /// The capacity is in the interval.
    Between,
    /// The limit was met at the highest rate, or up to what the load generator can send.
    AtLeast,
    /// The limit was missed even at the lowest rate.
    Missed,
}

/// What is late or fails first above the capacity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Bottleneck {
    /// The load generator could not send that many requests.
    Client,
    /// Requests failed with this outcome.
    Errors(RequestOutcome),
    /// The requests to this node.
    Node { name: String, leads: bool },
    /// The requests of this operation.
    Operation(String),
    /// All requests alike.
    Cluster,
}

/// A rate that was tried.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CapacityStep {
    /// The first measured second since the start of the run, and the second after the last one.
    pub from_s: u32,
    pub to_s: u32,
    pub rate_per_s: f64,
    #[serde(rename = "answers_per_s")]
    pub successes_per_s: f64,
    /// Share of the requests that were late or failed, 0 to 1.
    pub late: f64,
    pub p50_us: u64,
    pub p99_us: u64,
}
