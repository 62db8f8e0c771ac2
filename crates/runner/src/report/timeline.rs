//! Converts a run's timeline into the run file's form.

use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::monitoring::timeline::RunTimelineEntry;
use fwit_quantities::units::Micros;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::timeline::TimelineEvent;

/// The events so far, up to `to`.
pub(crate) fn collect_timeline<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    to: Micros,
) -> Vec<TimelineEvent> {
    let shared = &run.shared;
    let start = shared.recording.windows.get().start;
    let end = shared.clock.now().min(to);
    let seconds = |at: Micros| round_to_three_decimals(at.since(start).as_secs());
    let timeline = shared.recording.timeline.borrow();
    let event = |happening: &RunTimelineEntry| TimelineEvent {
        at_s: seconds(happening.at),
        until_s: seconds(happening.until.unwrap_or(end).max(happening.at)),
        kind: happening.kind,
        description: happening.message.clone(),
    };
    timeline.entries().iter().map(event).collect()
}
