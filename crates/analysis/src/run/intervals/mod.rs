//! Confidence intervals for separate runs and for their ratios, from six sections of each run
//! (`fwit_stats::sections`).
//!
//! An interval covers the noise within the runs, never what changed between them. If there is no
//! interval, a message says why and what to do. The same files always give the same intervals. The
//! work is done in steps, so that a worker can report its progress and be stopped.

mod comparison;
mod control;
mod job;
mod missing;
mod per_second;
pub mod regression;
mod single_run;
pub mod view;
mod widening;

pub use fwit_stats::sections::MIN_SECONDS_FOR_INTERVAL;

pub use self::comparison::add_intervals_to_comparison;
pub use self::control::{have_same_settings, settings_hash};
pub use self::job::ComparisonIntervalsJob;
pub use self::per_second::PerSecondLatencies;
pub(super) use self::single_run::single_run_intervals;
pub use self::view::{
    CONFIDENCE_LEVEL, ComparisonIntervals, INTERVAL_QUANTILES, IntervalEstimate,
    OperationIntervals, RatioIntervalEstimates, RunIntervalEstimates, interval_quantile_index,
};

#[cfg(test)]
mod tests;
