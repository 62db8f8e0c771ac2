//! Extracts the metrics that are compared from a period's run.

mod distribution;
mod operation_group;
mod selector;

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_run_file::format::RunFile;
use fwit_stats::histogram::new_latency_histogram;

pub(super) use self::distribution::LatencyDistribution;
pub(super) use self::operation_group::OperationGroup;
pub use self::selector::PRIMARY_METRIC_NAMES;
pub(super) use self::selector::{PeriodMetricSelector, exploratory_metrics, primary_metrics};

/// One period's metrics. Latencies are in microseconds. They are cluster latencies (redirects and
/// service), or response times if the variants' clocks differ.
#[derive(Clone, Debug)]
pub(super) struct PeriodMetrics {
    /// Successful requests per second.
    pub throughput: f64,
    /// In the order of [`OperationGroup::IN_ORDER`].
    pub groups: [LatencyDistribution; 3],
    /// One entry per operation and per flow.
    pub by_op: BTreeMap<String, LatencyDistribution>,
    /// Fraction of requests that failed.
    pub error_share: f64,
    pub client_delay: ClientDelay,
}

/// How late the load generator's timers were.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClientDelay {
    pub mean_us: f64,
    pub p99_us: f64,
}

impl PeriodMetrics {
    pub(super) fn group_latencies(&self, group: OperationGroup) -> &LatencyDistribution {
        &self.groups[group as usize]
    }
}

/// The requests that were not aborted.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct EndedRequests {
    pub successes: u64,
    pub errors: u64,
}

impl EndedRequests {
    pub(super) fn count(run: &RunFile, group: OperationGroup) -> EndedRequests {
        let mut ended = EndedRequests::default();
        for (_, counts) in run.totals.iter().filter(|(op, _)| group.includes(kind_of(run, op))) {
            for (outcome, count) in RequestOutcome::ALL.into_iter().zip(counts.counts_by_outcome())
            {
                if outcome.is_success() {
                    ended.successes = ended.successes.saturating_add(count);
                }
                if outcome.is_error() {
                    ended.errors = ended.errors.saturating_add(count);
                }
            }
        }
        ended
    }

    fn error_share(self) -> f64 {
        self.errors as f64 / self.successes.saturating_add(self.errors).max(1) as f64
    }
}

fn kind_of(run: &RunFile, op: &str) -> Option<OperationKind> {
    run.operations.iter().find(|known| known.name == op).map(|known| known.kind)
}

/// Extracts the metrics of a period, using the given latency measure.
pub(super) fn extract_period_metrics(run: &RunFile, measure: Measure) -> PeriodMetrics {
    let [mean_us, p99_us] = run.health.own_delay_us.unwrap_or_default().map(|us| us as f64);
    PeriodMetrics {
        throughput: throughput_of(run),
        groups: OperationGroup::IN_ORDER.map(|group| latencies_of_group(run, measure, group)),
        by_op: latencies_by_operation(run, measure),
        error_share: EndedRequests::count(run, OperationGroup::All).error_share(),
        client_delay: ClientDelay { mean_us, p99_us },
    }
}

fn throughput_of(run: &RunFile) -> f64 {
    /// Stands for no successful request, because a rate of 0 has no ratio.
    const HALF_A_REQUEST: f64 = 0.5;
    let completed =
        run.counts.iter().map(|counts| counts.successes_for_rate()).fold(0, u64::saturating_add);
    let seconds = run.window.measured_s;
    if seconds > 0.0 { (completed as f64).max(HALF_A_REQUEST) / seconds } else { 0.0 }
}

fn latencies_of_group(
    run: &RunFile,
    measure: Measure,
    group: OperationGroup,
) -> LatencyDistribution {
    let latencies = sum_latencies(run, measure, |op| group.includes(kind_of(run, op)));
    let ended = EndedRequests::count(run, group);
    if ended.errors > ended.successes {
        return latencies.with_timeout_as_fallback(run.plan.load.timeout_ms * 1e3);
    }
    latencies
}

/// The durations of flows are among them.
fn latencies_by_operation(
    run: &RunFile,
    measure: Measure,
) -> BTreeMap<String, LatencyDistribution> {
    let exact = run.latency.iter().filter(|entry| entry.measure == measure).map(|entry| &entry.op);
    let censored =
        run.censored.iter().filter(|entry| entry.measure == measure).map(|entry| &entry.op);
    let mut by_op = BTreeMap::new();
    for op in exact.chain(censored) {
        by_op
            .entry(op.clone())
            .or_insert_with(|| sum_latencies(run, measure, |name| name == op.as_str()));
    }
    for flow in &run.flows {
        let durations = LatencyDistribution::from_histograms(
            &flow.durations.to_histogram(),
            &flow.timed_out.to_histogram(),
        );
        by_op.insert(flow.name.clone(), durations);
    }
    by_op
}

fn sum_latencies(
    run: &RunFile,
    measure: Measure,
    includes_op: impl Fn(&str) -> bool,
) -> LatencyDistribution {
    let mut successes = new_latency_histogram();
    for entry in
        run.latency.iter().filter(|entry| entry.measure == measure && includes_op(&entry.op))
    {
        entry.hist.add_to(&mut successes);
    }
    let mut lower_bounds = new_latency_histogram();
    for entry in
        run.censored.iter().filter(|entry| entry.measure == measure && includes_op(&entry.op))
    {
        entry.hist.add_to(&mut lower_bounds);
    }
    LatencyDistribution::from_histograms(&successes, &lower_bounds)
}
