//! The table rows of flows, in which passes take the place of requests.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::flows::FlowResult;
use fwit_run_file::format::RunFile;

use super::row_figures::{rate_per_second, summarize_with_censored};
use super::view::StatsRow;

pub fn build_flow_rows(file: &RunFile) -> Vec<StatsRow> {
    file.flows.iter().map(|flow| build_flow_row(flow, file.window.measured_s)).collect()
}

/// The duration is both its cluster latency and its response time.
fn build_flow_row(flow: &FlowResult, measured_s: f64) -> StatsRow {
    let duration =
        summarize_with_censored(&flow.durations.to_histogram(), &flow.timed_out.to_histogram());
    let timeouts = flow.timed_out.count().min(flow.failed());
    let mut outcomes = [0; RequestOutcome::COUNT];
    outcomes[RequestOutcome::Ok.index()] = flow.completed;
    outcomes[RequestOutcome::Timeout.index()] = timeouts;
    outcomes[RequestOutcome::Rejected.index()] = flow.failed() - timeouts;
    outcomes[RequestOutcome::Aborted.index()] = flow.cut_off;
    StatsRow {
        op: Some(flow.name.clone()),
        issued: outcomes.into_iter().fold(0, u64::saturating_add),
        outcomes,
        completed: flow.completed,
        rate_per_s: rate_per_second(flow.completed, measured_s),
        cluster: duration,
        response: duration,
        ..StatsRow::default()
    }
}
