//! Converts a finished run to a period of an experiment.

use fwit_run_file::checks::Check;
use fwit_run_file::format::RunFile;
use fwit_run_file::sampled_requests::MAX_SAMPLE_BYTES;
use fwit_stats::sparse::SparseHistogram;

use super::format::PeriodRecord;

/// Identifies a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeriodId {
    /// Index of the pair.
    pub pair: usize,
    /// Attempt at this pair, from 1.
    pub attempt: u32,
    /// Index of the variant.
    pub variant: usize,
}

impl PeriodId {
    /// Distinguishes it from the other periods of its pair, which have the same seed.
    pub fn number_in_pair(self) -> u32 {
        self.attempt << 16 | self.variant as u32
    }
}

/// Creates a period from its run. `started_s` is relative to the start of the experiment. `leader`
/// contains the leader at the start and at the end of the period.
pub fn period_from_run(
    id: PeriodId,
    started_s: f64,
    leader: [Option<String>; 2],
    mut run: RunFile,
) -> PeriodRecord {
    strip_unused_run_data(&mut run);
    let number = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);
    let pair = number(id.pair);
    let variant = number(id.variant);
    PeriodRecord { pair, attempt: id.attempt, variant, started_s, leader, invalid: None, run }
}

/// The periods share the room of one sample.
const USUAL_PERIOD_COUNT: usize = 20;

/// Removes data that the analysis does not use, because an experiment's file has twenty or more
/// runs.
fn strip_unused_run_data(run: &mut RunFile) {
    for op in run.series.seconds.iter_mut().flat_map(|s| s.ops.values_mut()) {
        op.response = SparseHistogram::default();
    }
    run.environment.clear();
    run.sample = std::mem::take(&mut run.sample).thinned(MAX_SAMPLE_BYTES / USUAL_PERIOD_COUNT);
    // Checks are evaluated over all periods of a variant.
    run.checks = run.checks.iter().map(|check| Check::new(check.kind, &check.name)).collect();
}
