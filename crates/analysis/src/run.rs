//! Computes the view of a run file, and compares views. It does no measuring.
//!
//! More tests are in crates/runner/tests/.

pub mod api;
pub mod client_groups;
pub mod compare;
mod error_count;
pub mod event_impact;
mod exact_figures;
pub mod explain;
pub mod fault_phases;
pub mod find_problems;
pub mod flows;
mod heat_map;
pub mod intervals;
pub mod latency_groups;
pub mod link;
pub mod live_second;
pub(crate) mod measured_seconds;
pub mod memory_growth;
pub mod merge;
pub mod node_costs;
pub mod operation_aliases;
pub mod outages;
mod passes;
mod plan_fields;
pub mod problem;
pub mod recovery;
pub mod remote_progress;
pub mod rough_percentiles;
mod row_figures;
mod row_values;
pub mod run_counts;
#[cfg(any(test, feature = "sample"))]
pub mod sample;
mod second_histograms;
pub mod select;
mod selection;
pub mod settings;
mod shared_scope;
pub mod silent_nodes;
pub mod single_runs_json;
mod stage_analysis;
pub mod stages;
pub mod struggling_clients;
pub mod summary;
pub mod threshold;
mod time_axis;
pub mod time_buckets;
pub(crate) mod useless_responses;
pub mod view;
pub mod warmup_check;

use fwit_run_file::format::RunFile;
use fwit_run_file::{RunFileError, read_run_file};

/// Reads a run file and computes its view.
pub fn read_run_with_view(bytes: &[u8]) -> Result<(RunFile, view::RunView), RunFileError> {
    let file = read_run_file(bytes)?;
    let view = summary::build_run_view(&file);
    Ok((file, view))
}
