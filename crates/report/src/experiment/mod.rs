//! Experiments: variants that differ in some fields of a plan, run in alternating periods and
//! compared pair by pair.
//!
//! Invariants:
//! - The unit of replication is the pair of periods, never the request.
//! - The file contains every completed period, and all of them are analyzed.
//! - Both variants of a pair have the same seed and warm connections.
//!
//! Whole experiments are tested on virtual time in crates/runner/tests/experiment/.

mod analyze;
mod answer;
mod apply;
mod assemble;
pub mod benchmark;
mod changes;
mod check;
mod checks;
mod compare;
mod draft;
mod extend;
mod fields;
mod lighter;
pub(crate) mod merge;
mod metrics;
mod model;
mod name;
mod own_delay;
mod picks;
mod planned;
mod read;
#[cfg(any(test, feature = "sample"))]
pub mod sample;
mod sequence;
mod stand_out;
pub mod view;
pub mod wire;

pub use analyze::analyze_experiment;
pub use assemble::{ExperimentMetadata, PeriodId, finish_experiment, period_from_run};
pub use compare::{VariantComparisons, compare_variants};
pub use draft::{ExperimentDraft, ExperimentTemplate, VariantDraft};
pub use extend::{combine_experiments, extend_experiment};
pub use fwit_stats::verdict::more_pairs_label;
pub use lighter::with_half_load;
pub use metrics::PRIMARY_METRIC_NAMES;
pub use model::{
    Experiment, ExperimentVariant, MAX_VARIANTS, STICKINESS_PATHS, default_experiment_file,
    min_pairs_for_order, min_pairs_for_significance, stickiness_experiment,
};
pub use planned::{PriorExperiment, RequiredPairs};
pub use read::{ExperimentError, open_experiment, read_experiment};
pub use sequence::{ExperimentEvent, ExperimentOutcome, ExperimentStart, run_periods_in_order};
