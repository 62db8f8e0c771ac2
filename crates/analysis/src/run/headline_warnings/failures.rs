//! Warns that most requests failed.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::count_format::format_integer;
use fwit_run_file::format::{OutcomeCounts, RunFile};

use crate::run::view::{ErrorGroup, StatsRow};

/// How the requests before the measured time ended, if that explains why there are none in it.
pub(super) fn warmup_failures_warning(file: &RunFile) -> Option<String> {
    let mut sum = OutcomeCounts::default();
    file.warmup_totals.values().for_each(|counts| sum.merge(counts));
    let all = sum.issued;
    let ended = RequestOutcome::ALL.into_iter().zip(sum.counts_by_outcome());
    let failed = ended.filter(|(o, n)| o.is_error() && *n > 0);
    let (most_frequent, count) = failed.max_by_key(|(_, n)| *n).filter(|(_, n)| 2 * n > all)?;
    let pause = if most_frequent == RequestOutcome::RateLimited {
        " The clients then paused for as long as the nodes asked for."
    } else {
        ""
    };
    Some(format!(
        "Before the measured time, {} of {} requests ended as “{}”.{pause}",
        format_integer(count),
        format_integer(all),
        most_frequent.label()
    ))
}

/// A warning if more requests failed than succeeded.
pub(super) fn mostly_failed_warning(total: &StatsRow, errors: &[ErrorGroup]) -> Option<String> {
    let most_frequent = errors.iter().max_by_key(|error| error.count)?;
    let share = total.error_share();
    crate::judgement::failures::are_most_requests(share).then(|| {
        let extent = match total.successes() {
            0 => "Every request failed: ".into(),
            _ => format!("Most requests failed: {:.0} %, ", 100.0 * share),
        };
        format!(
            "{extent}most often “{}” at {} ({}).",
            most_frequent.text,
            most_frequent.failing_node(),
            most_frequent.kind_label()
        )
    })
}
