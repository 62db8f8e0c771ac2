//! Converts the observed leaders into the run file's form.

use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::run_windows::TimeWindow;
use fwit_quantities::units::Micros;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::leadership::{LeaderSpan, LeadershipHistory, WriteGap};

/// The leadership of a run, up to `to` at the latest. `None` if nothing is known.
pub(crate) fn collect_leadership<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    to: Micros,
) -> Option<LeadershipHistory> {
    let shared = &run.shared;
    let start = shared.recording.windows.get().start;
    let roles = shared.recording.leadership.borrow();
    let end = shared.clock.now().min(to);
    let seconds = |at: Micros| round_to_three_decimals(at.min(end).since(start).as_secs());
    let until = roles.leader_spans().iter().skip(1).map(|span| span.from).chain([end]);
    let spans: Vec<LeaderSpan> = roles
        .leader_spans()
        .iter()
        .zip(until)
        .filter(|(span, until)| *until > span.from && span.from < end)
        .map(|(span, until)| LeaderSpan {
            from_s: seconds(span.from),
            until_s: seconds(until),
            node: span.leader.map(|node| shared.node_name(node)),
            term: span.term,
        })
        .collect();
    // If the load itself changes, a pause in writes does not mean an outage.
    let load_varies =
        !shared.plan.load.stages.is_empty() || shared.workload.load_override.get().is_some();
    let gaps = if load_varies {
        Vec::new()
    } else {
        shared.recording.write_gaps.borrow().significant_write_gaps(end.since(start))
    };
    let gaps: Vec<WriteGap> = gaps
        .into_iter()
        .map(|TimeWindow { from, to }| {
            let paused = shared.recording.disturbances.borrow().paused_between(from, to.min(end));
            WriteGap {
                paused_s: Some(round_to_three_decimals(paused.as_secs())),
                ..WriteGap::new(seconds(from), seconds(to))
            }
        })
        .collect();
    let writes = roles.write_routing();
    let finds_leader = shared.protocol.supports_leader_discovery();
    (finds_leader || !gaps.is_empty()).then(|| LeadershipHistory {
        polls: if finds_leader { roles.polls() } else { 0 },
        spans,
        gaps,
        writes: writes.known,
        to_leader: writes.to_leader,
        unknown: writes.unknown,
    })
}
