//! Starts and follows whatever a user asks for: runs, experiments, trials and connection checks. The
//! web worker and the CLI differ only in their [`TaskHost`] and [`simulation::SimulationHost`].
//!
//! Tested in tests/e2e and cli/tests.

pub mod check;
pub mod experiment;
mod host;
pub mod leftover_keys;
pub mod load;
mod run_handle;
pub mod simulation;
pub mod trial;
pub mod undo_fault;

use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::RunFile;
use fwit_plan::plan::{Plan, serialization};
use fwit_worker_protocol::OpenedRun;

pub use host::{HostRun, TaskHost};
pub use run_handle::RunHandle;

/// The error has one line per problem.
pub fn parse_plan(json: &str) -> Result<Plan, String> {
    serialization::parse_plan(json)
        .map_err(|problems| Vec::from_iter(problems.iter().map(ToString::to_string)).join("\n"))
}

pub fn to_opened_run(file: &RunFile) -> OpenedRun {
    OpenedRun::new(fwit_plan::json::to_compact_string(file), build_run_view(file))
}
