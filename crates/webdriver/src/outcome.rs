//! The results of a run or an experiment.

use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::run::merge::ClockOffset;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;

/// The result of running a plan.
#[derive(Clone, Debug)]
pub struct BrowserRunOutcome {
    /// The run, merged if there were several browsers.
    pub file: RunFile,
    /// How each browser ended.
    pub browsers: Vec<BrowserSessionResult>,
}

/// The result of running an experiment.
#[derive(Clone, Debug)]
pub struct BrowserExperimentOutcome {
    /// The experiment with its periods and comparisons.
    pub file: ExperimentFile,
    /// How each browser ended.
    pub browsers: Vec<BrowserSessionResult>,
}

/// How one browser ended, and its own run.
#[derive(Clone, Debug, PartialEq)]
pub struct BrowserSessionResult {
    /// `browser 1`.
    pub name: String,
    /// Which browser it was: `chrome 150.0.1 on linux`.
    pub description: String,
    /// How far its clock is ahead of this machine's.
    pub clock_offset: ClockOffset,
    pub completion: BrowserCompletion,
    /// If there were several browsers: its own run's file, complete or as far as it was saved.
    pub run: Option<String>,
}

/// How a browser ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BrowserCompletion {
    /// Its part is complete.
    Complete,
    /// It was lost. Its part counts up to that moment of the run.
    Recovered {
        reason: String,
        /// The saved length of its part, warm-up included.
        until: Micros,
    },
    /// It was lost, for this reason, before any of its part was saved. For an experiment, the pairs
    /// until then are saved.
    Lost(String),
}

impl BrowserCompletion {
    /// Why the browser was lost. `None` if it was not.
    pub(crate) fn loss_reason(&self) -> Option<&str> {
        match self {
            BrowserCompletion::Complete => None,
            BrowserCompletion::Recovered { reason, .. } | BrowserCompletion::Lost(reason) => {
                Some(reason)
            }
        }
    }
}
