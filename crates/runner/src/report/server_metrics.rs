//! Converts the nodes' own metrics into the run file's series.

use fwit_engine::environment::{Clock, Transport};
use fwit_engine::live_run::LiveRun;
use fwit_engine::monitoring::server_metrics::ServerMetricsSample;
use fwit_quantities::units::Micros;
use fwit_run_file::histogram_codec::round_to_three_decimals;
use fwit_run_file::server_metrics::{NodeMetricSeries, ServerMetrics};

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

/// A sample is `None` in a round in which the node did not respond.
fn to_metric_series(node: String, samples: &[Option<ServerMetricsSample>]) -> NodeMetricSeries {
    let column = |metric: fn(&ServerMetricsSample) -> f64| {
        samples.iter().map(|sample| rounded(metric(sample.as_ref()?))).collect()
    };
    let cpu = (0..samples.len())
        .map(|round| cores_in_use(samples[round.checked_sub(1)?]?, samples[round]?));
    NodeMetricSeries {
        node,
        cpu: cpu.collect(),
        memory_bytes: column(ServerMetricsSample::memory_bytes),
        tasks: column(ServerMetricsSample::tasks),
        open_files: column(ServerMetricsSample::open_files),
    }
}

fn cores_in_use(before: ServerMetricsSample, now: ServerMetricsSample) -> Option<f64> {
    let cpu_s = now.cpu_seconds() - before.cpu_seconds();
    // The CPU time of a restarted node begins again at 0.
    rounded(cpu_s / now.at.since(before.at).as_secs()).filter(|cores| *cores >= 0.0)
}

/// `None` for a metric that the node does not report.
fn rounded(value: f64) -> Option<f64> {
    Some(round_to_three_decimals(value)).filter(|value| value.is_finite())
}
