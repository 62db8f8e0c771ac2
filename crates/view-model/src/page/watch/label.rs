//! Says how far a watched run has come.

use fwit_analysis::run::remote_progress::RemoteProgressSnapshot;
use fwit_analysis::run::view::LiveRunPhase;

use crate::number_format::format_stopwatch_time;
use crate::run::messages;

/// The current period of an experiment, as a prefix: `pair 2 of 6, sticky: `. Empty for a plan.
pub fn period_prefix(progress: &RemoteProgressSnapshot) -> String {
    progress.period.as_ref().map_or_else(String::new, |period| {
        format!("pair {} of {}, {}: ", period.pair, period.pairs, period.variant)
    })
}

/// The progress: `measuring, 0:12 of 0:30`. For an experiment, the pair and the variant come first.
pub fn progress_label(progress: &RemoteProgressSnapshot) -> String {
    let period = period_prefix(progress);
    let phase = messages::phase_label(progress.phase, false);
    if progress.phase == LiveRunPhase::Starting {
        return format!("{period}{phase}");
    }
    let elapsed = progress.elapsed.min(progress.total);
    let total = progress.total;
    format!(
        "{period}{phase}, {} of {}",
        format_stopwatch_time(elapsed.0),
        format_stopwatch_time(total.0)
    )
}
