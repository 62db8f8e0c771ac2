//! From how many failed requests on a run or a period says nothing about speed.

use fwit_run_file::checks::CheckStatus;

use crate::run::view::RunView;

pub const MOSTLY_FAILED_SHARE: f64 = 0.5;
/// Above this share, failures matter more than a run's latency, and a benchmark's period is excluded.
const NOTABLE_FAILED_SHARE: f64 = 0.05;
/// This many failed periods end a benchmark.
pub const MAX_FAILED_PERIODS: u32 = 3;

pub(crate) fn are_most_requests(failed_share: f64) -> bool {
    failed_share > MOSTLY_FAILED_SHARE
}

pub fn are_notable(failed_share: f64) -> bool {
    failed_share > NOTABLE_FAILED_SHARE
}

/// A capacity search overloads the cluster on purpose.
pub fn has_mostly_failed(run: &RunView) -> bool {
    run.file.capacity.is_none() && are_most_requests(run.total.error_share())
}

/// The check that a benchmark does not fail with the candidate alone.
pub(crate) fn judge_failed_periods(of_baseline: u32, of_candidate: u32) -> CheckStatus {
    match (of_baseline, of_candidate) {
        (0, MAX_FAILED_PERIODS..) => CheckStatus::Failed,
        (_, 0) => CheckStatus::Passed,
        _ => CheckStatus::Inconclusive,
    }
}
