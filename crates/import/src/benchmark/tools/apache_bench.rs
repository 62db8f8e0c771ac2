//! The output of ApacheBench (`ab`).

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

use super::drafts::{
    check_duration, mean_us, new_draft, note_coarse_latencies, whole_percentiles, whole_us,
};
use super::{Tool, ToolRun, US_PER_MS, failed_fraction};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::Lines;
use crate::benchmark::units::first_number;
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft};
use crate::quotation::quote_line;
use crate::tools::reported_latency::ReportedLatency;
use crate::url::op_name_from_url;

pub(in crate::benchmark) const APACHE_BENCH: Tool = Tool {
    name: "ApacheBench",
    markers: &[&["Complete requests:"], &["This is ApacheBench"]],
    signature: "Complete requests:",
    starts: "This is ApacheBench|Server (Software|Hostname):|Document Path:|Concurrency Level:|Time taken for tests:",
    sections: "",
    header: "Server (Hostname|Port):|SSL/TLS Protocol:|Document Path:|Concurrency Level:",
    settings: r"This is ApacheBench|Copyright |Benchmarking |(Completed|Finished) \d+ requests|Server |SSL/TLS|TLS Server|Document |Concurrency Level:|Time taken for tests:",
    details: r"(Keep-Alive requests|Total transferred|Total body sent|HTML transferred|Time per request|Transfer rate|Connect|Processing|Waiting|Total): |\d+% \d|[\d.]+ kb/s ",
    has_several_tests: false,
    may_be_list_items: true,
    read: read_apache_bench,
};

/// Percentiles are whole milliseconds, so a smaller one may be off by more than 10 %.
const MIN_PRECISE_MS: f64 = 5.0;

const LATENCY_DEFINITION: LatencyDefinition = LatencyDefinition::new(
    "from connecting to the last byte of the response",
    "responses of any status. The mean is computed from the duration",
);

struct RequestCounts {
    total: f64,
    /// Responses other than 2xx.
    rejected: f64,
    /// Requests without a complete response.
    lost: f64,
    /// ApacheBench counts a body as failed if its length differs from that of the first one.
    other_lengths: f64,
    /// Failures that are taken to be among `rejected`.
    unexplained: f64,
}

fn read_counts(compared: &Lines<'_>) -> RequestCounts {
    let count = |label| compared.number(label).unwrap_or_default();
    let total = count("Complete requests:");
    let causes = compared.value(r"\(Connect:", |text| {
        let counts = text.split(|c: char| !c.is_ascii_digit()).filter_map(first_number);
        match Vec::from_iter(counts)[..] {
            [connect, receive, length, exceptions] => {
                Some([connect, receive.max(exceptions), length])
            }
            // Older versions don't count “Receive”.
            [connect, length, exceptions] => Some([connect, exceptions, length]),
            _ => None,
        }
    });
    let rejected = count("Non-2xx responses:").min(total);
    let failed = count("Failed requests:");
    // Without the line of causes, the failures may be these same responses.
    let unexplained = if causes.is_some() { 0.0 } else { failed.min(rejected) };
    let [connect, broken, length] = causes.unwrap_or([0.0, failed - unexplained, 0.0]);
    // One broken connection counts under “Receive”, “Exceptions”, “Length” and “Write errors”.
    let broken = broken.max(count("Write errors:"));
    let other_lengths = (length - broken).max(0.0);
    let lost = (connect + broken).min(total - rejected);
    RequestCounts { total, rejected, lost, other_lengths, unexplained }
}

fn read_apache_bench(lines: &Lines<'_>) -> Result<ToolRun, String> {
    let compared = lines.compared();
    let counts = read_counts(&compared);
    let rate = compared.number("Requests per second:");
    let mean = compared.except(".*across all concurrent").time_us("Time per request:");
    let mut draft = new_draft(
        "ApacheBench",
        "whole ms",
        LATENCY_DEFINITION,
        counts.total,
        rate.unwrap_or_default(),
    );
    if let Some(draft) = &mut draft {
        let op_node = add_settings(draft, lines);
        add_counts(draft, op_node, &counts);
        add_latencies(draft, op_node, lines, counts.total as u64, mean);
        warn_of_unclear_failures(draft, &counts);
        if !lines.has("Failed requests:") {
            draft.mark_failures_unknown();
        }
    }
    Ok(ToolRun {
        values: vec![
            rate.map(|rate| MetricValue::rate("Requests per second", rate)),
            mean.map(|us| MetricValue::latency("Time per request", us, MEDIAN_QUANTILE)),
            compared.number("95%").map(|ms| MetricValue::latency("95%", ms * US_PER_MS, 0.95)),
            // They may be closed connections, so they are compared, but do not fail the period.
            failed_fraction(counts.other_lengths, counts.total)
                .filter(|share| *share > 0.0)
                .map(|share| MetricValue::failure_percentage("responses of another length", share)),
        ],
        failed_share: failed_fraction(counts.rejected + counts.lost, counts.total),
        drafts: Vec::from_iter(draft),
        ..ToolRun::default()
    })
}

/// Returns the run's only operation.
fn add_settings(draft: &mut RunDraft, lines: &Lines<'_>) -> OpNodeIndex {
    let scheme = if lines.has("SSL/TLS Protocol:") { "https" } else { "http" };
    let origin = lines.text("Server Hostname:").zip(lines.number("Server Port:"));
    let origin = origin.map(|(host, port)| format!("{scheme}://{host}:{port}")).unwrap_or_default();
    let kind =
        if lines.has("Total body sent:") { OperationKind::Write } else { OperationKind::Read };
    let op = quote_line(op_name_from_url(lines.text("Document Path:").unwrap_or_default()));
    let op_node = draft.op_node_index(&op, Some(kind), &origin);
    check_duration(draft, lines.number("Time taken for tests:"));
    draft.clients_planned = lines.number("Concurrency Level:").map(|n| n as u32);
    draft.environment.push((
        "keep-alive".into(),
        if lines.has("Keep-Alive requests:") { "on" } else { "off" }.into(),
    ));
    op_node
}

fn add_counts(draft: &mut RunDraft, op_node: OpNodeIndex, counts: &RequestCounts) {
    let total = counts.total as u64;
    let rejected = counts.rejected as u64;
    let lost = counts.lost as u64;
    draft.add_requests(op_node, RequestOutcome::Ok, total.saturating_sub(rejected + lost));
    for (outcome, count, text) in [
        (RequestOutcome::Rejected, rejected, "responses other than 2xx"),
        (RequestOutcome::Network, lost, "connecting, sending or receiving failed"),
    ] {
        if count > 0 {
            draft.add_requests(op_node, outcome, count);
            draft.add_error_details(op_node, outcome, text, count, None);
        }
    }
}

fn warn_of_unclear_failures(draft: &mut RunDraft, counts: &RequestCounts) {
    let RequestCounts { unexplained, other_lengths, .. } = *counts;
    if unexplained > 0.0 {
        draft.warn(format!(
            "The output does not say why requests failed. {unexplained} of them are counted among the responses other than 2xx, but may be further failures."
        ));
    }
    if other_lengths > 0.0 {
        draft.add_uncounted_failures(
            "responses of another length",
            format!(
                "ApacheBench counts {other_lengths} responses as failed only because their lengths differ from the first one's. Here they count as successful, although closed connections look the same."
            ),
        );
    }
}

/// `mean` is in µs.
fn add_latencies(
    draft: &mut RunDraft,
    op_node: OpNodeIndex,
    lines: &Lines<'_>,
    total: u64,
    mean: Option<f64>,
) {
    let rows = lines.rows(r"\d+% ", |percent, ms| first_number(percent).zip(first_number(ms)));
    let (precise, coarse): (Vec<_>, Vec<_>) =
        rows.into_iter().partition(|(_, ms)| *ms >= MIN_PRECISE_MS);
    if coarse.is_empty() && precise.iter().any(|(_, ms)| *ms < 2.0 * MIN_PRECISE_MS) {
        note_coarse_latencies(draft, US_PER_MS);
    }
    if !coarse.is_empty() {
        draft.warn(format!("Percentiles below {MIN_PRECISE_MS} ms were left out, because ApacheBench rounds them to whole milliseconds."));
    }
    let reported = ReportedLatency {
        count: total,
        mean_us: mean_us(mean),
        max_us: lines
            .value("Total:", |columns| first_number(columns.rsplit(' ').next()?))
            .filter(|ms| *ms >= MIN_PRECISE_MS)
            .and_then(|ms| whole_us(ms * US_PER_MS)),
        percentiles: whole_percentiles(
            precise.into_iter().filter(|(p, _)| *p < 100.0).map(|(p, ms)| (p, ms * US_PER_MS)),
        ),
        ..ReportedLatency::default()
    };
    reported.add_for_sole_operation(draft, op_node);
}
