//! The progress of a run in one or more other browsers. `fwit run` collects this data, and a page
//! reads it to display it.
//!
//! The page is tested in tests/e2e/tests/cli_run.rs.

mod history;

use fwit_quantities::units::Micros;
use serde::{Deserialize, Serialize};

pub use self::history::RemoteProgressWithHistory;
use super::view::LiveRunPhase;

/// The progress of a run, updated about once a second.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RemoteProgressSnapshot {
    /// The phase of the browser that is furthest behind.
    pub phase: LiveRunPhase,
    /// Since the load began, warm-up included.
    pub elapsed: Micros,
    /// Warm-up and measured window.
    pub total: Micros,
    /// All browsers together.
    pub sum: ProgressStats,
    pub browsers: Vec<BrowserProgress>,
    /// For an experiment: the current period. The other fields are about this period.
    pub period: Option<PeriodProgress>,
    /// Each browser's run so far, without its seconds. It may be up to five seconds old.
    #[serde(skip)]
    pub runs: Vec<std::sync::Arc<fwit_run_file::format::RunFile>>,
}

/// Statistics of the measured window so far, or of the warm-up while that is running.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ProgressStats {
    /// Successful requests per second.
    pub rate_per_s: f64,
    #[serde(rename = "answers")]
    pub successes: u64,
    /// Requests that failed.
    pub errors: u64,
    /// Median cluster latency. `None` without enough samples. For several browsers, it is computed
    /// from all their samples, which may be up to five seconds old.
    pub p50: Option<Micros>,
    /// The same, 99th percentile.
    pub p99: Option<Micros>,
    /// Requests in flight now.
    pub in_flight: u32,
    /// Requests waiting for a connection now.
    pub waiting: u32,
}

/// One browser.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BrowserProgress {
    /// `browser 1`.
    pub name: String,
    pub state: RemoteBrowserState,
    /// Its current phase, to which its numbers belong.
    pub phase: LiveRunPhase,
    /// Whether a checkpoint of its part has been saved here, so that this data survives if the
    /// browser is lost.
    #[serde(rename = "kept")]
    pub has_checkpoint: bool,
    /// Its own numbers; for a lost browser, the last known ones.
    pub numbers: ProgressStats,
}

/// The state of a browser.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RemoteBrowserState {
    /// It prepares for the common start.
    Starting,
    /// Its load is running or ending.
    Running,
    /// Its part has finished, and is saved here.
    Done,
    /// It was lost, for this reason. The saved data of its part is used.
    Gone(String),
}

/// The progress of an experiment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeriodProgress {
    /// Name of the variant.
    #[serde(rename = "arm")]
    pub variant: String,
    /// Number of the pair, from 1.
    pub pair: u32,
    /// Pairs planned.
    pub pairs: u32,
    /// Estimated maximum remaining time.
    pub left: Micros,
}
