//! Decides which second of a run its charts and tables call 0.

use fwit_analysis::run::time_buckets::CommonTimeAxis;
use fwit_analysis::run::view::RunView;

/// The second of these runs' common time axis that charts and tables call 0. It is the end of the
/// warm-up, unless a run has times in its texts, which count from the start of the warm-up.
pub fn time_origin_s(runs: &[&RunView]) -> u32 {
    if runs.iter().any(|run| has_written_times(run)) {
        return 0;
    }
    CommonTimeAxis::new(runs.iter().map(|run| &run.file)).warmup_s
}

fn has_written_times(run: &RunView) -> bool {
    let file = &run.file;
    let has_leader_events = file
        .leadership
        .as_ref()
        .is_some_and(|history| !history.gaps.is_empty() || !history.elections().is_empty());
    let has_findings = file.verification.as_ref().is_some_and(|results| {
        !results.findings.is_empty()
            || results.linearizable.as_ref().is_some_and(|found| found.broken > 0)
    });
    let has_events = !file.timeline.is_empty() || !run.outages.is_empty();
    has_events || has_leader_events || has_findings || !file.plan.load.stages.is_empty()
}
