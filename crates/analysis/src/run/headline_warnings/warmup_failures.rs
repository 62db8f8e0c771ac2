//! Finds the failures in the warm-up that explain why no request was measured.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_run_file::text_format::format_integer;

/// The error with which most requests before the measured time ended.
#[derive(Clone, Copy)]
pub(super) struct WarmupFailures {
    outcome: RequestOutcome,
    count: u64,
    issued: u64,
}

impl WarmupFailures {
    pub(super) fn find(file: &RunFile) -> Option<WarmupFailures> {
        let mut sum = OutcomeCounts::default();
        file.warmup_totals.values().for_each(|counts| sum.merge(counts));
        let ended = RequestOutcome::ALL.into_iter().zip(sum.counts_by_outcome());
        let failed = ended.filter(|(outcome, count)| outcome.is_error() && *count > 0);
        let (outcome, count) = failed.max_by_key(|(_, count)| *count)?;
        (2 * count > sum.issued).then_some(WarmupFailures { outcome, count, issued: sum.issued })
    }

    pub(super) fn to_warning(self) -> String {
        let pause = if self.outcome == RequestOutcome::RateLimited {
            " The clients then paused for as long as the nodes asked for."
        } else {
            ""
        };
        format!(
            "Before the measured time, {} of {} requests ended as “{}”.{pause}",
            format_integer(self.count),
            format_integer(self.issued),
            self.outcome.label()
        )
    }
}
