//! Chooses the format version of an experiment's file.

use fwit_plan::plan::serialization::IDENTITIES_PLAN_VERSION;
use fwit_run_file::format::BASE_RUN_VERSION;

use super::{BenchmarkResults, ExperimentFile};

/// The newest version of the file format.
pub const EXPERIMENT_FORMAT_VERSION: u32 = 5;
/// The version for newer plans and benchmarks.
const NEW_PLAN_VERSION: u32 = 4;
/// The version written for files that use no later feature, so that earlier releases can read them.
pub(super) const BASE_VERSION: u32 = 3;
/// Maximum number of benchmark metrics in the base version.
const MAX_METRICS_IN_BASE_VERSION: usize = 32;

impl ExperimentFile {
    /// Sets the lowest version that supports everything in this file.
    pub fn set_required_version(&mut self) {
        self.base.version = self.base.min_format_version();
        let plans = self.variants.iter().filter_map(|variant| self.variant_plan(variant));
        let plan_version =
            plans.map(|plan| plan.min_format_version()).fold(self.base.version, u32::max);
        let has_new_plan = plan_version > 1;
        let has_new_benchmark = self.benchmark.as_ref().is_some_and(exceeds_base_version);
        let has_new_run = self.periods.iter().any(|period| period.run.version > BASE_RUN_VERSION);
        self.version = if has_new_run || plan_version >= IDENTITIES_PLAN_VERSION {
            EXPERIMENT_FORMAT_VERSION
        } else if has_new_plan || has_new_benchmark {
            NEW_PLAN_VERSION
        } else {
            BASE_VERSION
        };
    }
}

/// The base version has no zeros or absent values, and fewer metrics.
fn exceeds_base_version(benchmark: &BenchmarkResults) -> bool {
    let measured = benchmark.periods.iter().filter(|period| period.failure.is_none());
    let mut values = measured.flat_map(|period| &period.values);
    benchmark.metrics.len() > MAX_METRICS_IN_BASE_VERSION
        || values.any(|value| value.is_none_or(|value| value == 0.0))
}
