//! The view of a run in progress.

use fwit_run_file::timeline::LiveRunPhase;
use serde::{Deserialize, Serialize};

use super::RunView;

/// A run in progress, sent about once a second: its view so far, with the seconds that were
/// completed since the last snapshot.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LiveSnapshot {
    /// During the warm-up, its tables are those of the warm-up.
    pub view: RunView,
    /// The run's current phase.
    pub phase: LiveRunPhase,
    /// Since the start of the warm-up, µs.
    pub elapsed_us: u64,
    /// Warm-up and measured window, µs.
    pub total_us: u64,
    /// Requests in flight now.
    pub in_flight: u32,
    /// Requests waiting for a connection now.
    pub waiting: u32,
    /// All clients, by the node that they contact first.
    #[serde(default)]
    pub clients_by_node: Vec<(String, u32)>,
    /// Events received by all subscribers.
    pub events_received: u64,
    /// Actions that the user is asked to perform, each with its index and text. Finished ones are
    /// removed.
    #[serde(rename = "asked")]
    pub pending_user_actions: Vec<(u32, String)>,
    /// The current target of the plan or the user: a number of clients, or requests per second.
    #[serde(rename = "wanted")]
    pub target_load: f64,
    /// The progress of the preloading or the cleanup, while one is running.
    pub progress: Option<String>,
    /// Whether the nodes don't offer the protocol's faults.
    #[serde(default)]
    pub lacks_faults: bool,
    /// What was known to go wrong before the load began. It is also the first headline.
    #[serde(default)]
    pub start_warning: Option<String>,
}
