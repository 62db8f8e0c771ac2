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
pub mod benchmark;
pub mod caveat;
mod caveats;
mod checks;
mod client_groups;
mod combine;
mod compare;
mod comparisons_json;
mod evidence;
pub mod format;
pub mod judged;
pub(crate) mod merge;
mod metrics;
mod model;
mod outlier_detection;
mod paired;
mod period;
mod read;
#[cfg(any(test, feature = "sample"))]
pub mod sample;
mod sequence;
mod test_results;
mod validate;
pub mod view;

pub use self::analyze::{
    ExperimentMetadata, ExperimentOutcome, analyze_experiment, assemble_experiment_result,
};
pub use self::benchmark::describe_failed_periods;
pub use self::combine::{analyze_experiments_together, combine_experiments, experiment_from_plans};
pub use self::compare::{VariantComparisons, compare_variants_with_first};
pub use self::metrics::{PRIMARY_METRIC_NAMES, displayed_effect, more_pairs_label};
pub use self::model::{
    Experiment, ExperimentVariant, MAX_VARIANTS, PERIOD_RANGE_S, default_experiment_file,
    min_pairs_for_period_order, min_pairs_for_significance, stickiness_experiment,
};
pub use self::period::{PeriodId, period_from_run};
pub use self::read::{ExperimentReadError, read_and_analyze_experiment, read_experiment};
pub use self::sequence::{
    ExperimentEvent, ExperimentStartingPoint, extend_experiment, run_periods_in_order,
};
pub use crate::judgement::OverallVerdict;
