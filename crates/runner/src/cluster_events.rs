//! Converts what the engine observed at the cluster into the form of files and views: leadership,
//! faults and notes, and server metrics.

use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::monitoring::server_metrics::ServerMetricsSample;
use fwit_engine::monitoring::timeline::RunTimelineEntry;
use fwit_quantities::units::Micros;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::leadership::{LeaderSpan, LeadershipHistory, WriteGap};
use fwit_run_file::server_metrics::{NodeMetricSeries, ServerMetrics};
use fwit_run_file::timeline::TimelineEvent;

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
    let gaps =
        if load_varies { Vec::new() } else { roles.significant_write_gaps(end.since(start)) };
    let gaps: Vec<WriteGap> = gaps
        .into_iter()
        .map(|(from, to)| {
            let paused = shared.recording.disturbances.borrow().paused_between(from, to.min(end));
            WriteGap {
                paused_s: Some(round_to_three_decimals(paused.as_secs())),
                ..WriteGap::new(seconds(from), seconds(to))
            }
        })
        .collect();
    let finds_leader = shared.protocol.supports_leader_discovery();
    (finds_leader || !gaps.is_empty()).then(|| LeadershipHistory {
        polls: if finds_leader { roles.polls } else { 0 },
        spans,
        gaps,
        writes: roles.writes.known,
        to_leader: roles.writes.to_leader,
        unknown: roles.writes.unknown,
    })
}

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

/// The actions that the user is prompted to perform, each with its index in the list.
pub(crate) fn pending_user_prompts<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
) -> Vec<(u32, String)> {
    let prompts = run.shared.faults.manual_actions.borrow();
    (0..)
        .zip(prompts.iter())
        .filter_map(|(index, message)| Some((index, message.clone()?)))
        .collect()
}

/// The server metrics of a run, up to `to` at the latest; `None` if no node reported any.
pub(crate) fn collect_server_metrics<T: Transport, C: Clock>(
    run: &LiveRun<T, C>,
    to: Micros,
) -> Option<ServerMetrics> {
    let shared = &run.shared;
    let start = shared.recording.windows.get().start;
    let metrics = shared.recording.server_metrics.borrow();
    let rounds = metrics.round_start_times();
    let finished = rounds.iter().take_while(|at| **at <= to);
    let t_s = Vec::from_iter(finished.map(|at| round_to_three_decimals(at.since(start).as_secs())));
    let mut nodes = Vec::new();
    for (node, samples) in metrics.samples_by_node() {
        let by_round =
            Vec::from_iter((0..t_s.len()).map(|round| samples.get(round).copied().flatten()));
        nodes.push(to_metric_series(shared.node_name(node), &by_round));
    }
    (!nodes.is_empty()).then_some(ServerMetrics { t_s, nodes })
}

/// The positions in a sample's values.
const CPU_SECONDS: usize = 0;
const MEMORY_BYTES: usize = 1;
const TASKS: usize = 2;
const OPEN_FILES: usize = 3;

/// A sample is `None` in a round in which the node did not respond.
fn to_metric_series(node: String, samples: &[Option<ServerMetricsSample>]) -> NodeMetricSeries {
    let column =
        |metric: usize| samples.iter().map(|sample| rounded((*sample)?.values[metric])).collect();
    let cpu = (0..samples.len())
        .map(|round| cores_in_use(samples[round.checked_sub(1)?]?, samples[round]?));
    NodeMetricSeries {
        node,
        cpu: cpu.collect(),
        memory_bytes: column(MEMORY_BYTES),
        tasks: column(TASKS),
        open_files: column(OPEN_FILES),
    }
}

fn cores_in_use(before: ServerMetricsSample, now: ServerMetricsSample) -> Option<f64> {
    let cpu_s = now.values[CPU_SECONDS] - before.values[CPU_SECONDS];
    // The CPU time of a restarted node begins again at 0.
    rounded(cpu_s / now.at.since(before.at).as_secs()).filter(|cores| *cores >= 0.0)
}

/// `None` for a metric that the node does not report.
fn rounded(value: f64) -> Option<f64> {
    Some(round_to_three_decimals(value)).filter(|value| value.is_finite())
}
