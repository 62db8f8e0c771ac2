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
pub(crate) mod apply_changes;
mod assemble;
pub mod benchmark;
mod caveats;
mod checks;
mod client_delay;
mod combine;
mod compare;
mod evidence;
mod extend;
pub mod format;
mod from_runs;
pub(crate) mod merge;
mod metric_text;
mod metrics;
mod model;
mod name;
mod outcome;
mod outlier_detection;
mod overall;
mod paired;
mod period;
mod pooled_tails;
mod read;
mod responses;
#[cfg(any(test, feature = "sample"))]
pub mod sample;
mod sequence;
mod tested_evidence;
mod together;
mod validate;
pub mod view;

pub use crate::judgement::OverallVerdict;
pub use analyze::analyze_experiment;
pub use assemble::{ExperimentMetadata, assemble_experiment_result};
pub use combine::combine_experiments;
pub use compare::{VariantComparisons, compare_variants_with_first};
pub use extend::extend_experiment;
pub use from_runs::experiment_from_plans;
pub use metric_text::{displayed_effect, more_pairs_label};
pub use metrics::PRIMARY_METRIC_NAMES;
pub use model::{
    Experiment, ExperimentVariant, MAX_VARIANTS, PERIOD_RANGE_S, STICKINESS_PATHS,
    default_experiment_file, min_pairs_for_period_order, min_pairs_for_significance,
    stickiness_experiment,
};
pub use outcome::ExperimentOutcome;
pub use period::{PeriodId, period_from_run};
pub use read::{ExperimentReadError, read_and_analyze_experiment, read_experiment};
pub use sequence::{ExperimentEvent, ExperimentStartingPoint, run_periods_in_order};
pub use together::analyze_experiments_together;
