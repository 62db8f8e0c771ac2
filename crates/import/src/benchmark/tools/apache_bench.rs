//! The output of ApacheBench (`ab`).

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

use super::{Tool, ToolRun, US_PER_MS, failed_fraction, mean_us, new_draft, whole_us};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::{Lines, parse_decimal};
use crate::draft::RunDraft;
use crate::tools::json_summary::{ReportedLatency, op_name_from_url};

pub(in crate::benchmark) const APACHE_BENCH: Tool = Tool {
    name: "ApacheBench",
    markers: &["Complete requests:", "This is ApacheBench"],
    signature: r"Complete requests: \d",
    starts: "This is ApacheBench|Server Software:|Concurrency Level:",
    settings: r"This is ApacheBench|Copyright |Benchmarking |(Completed|Finished) \d+ requests|Server |SSL/TLS|TLS Server|Document |Concurrency Level:|Time taken for tests:",
    details: r"(Keep-Alive requests|Total transferred|Total body sent|HTML transferred|Time per request|Transfer rate|Connect|Processing|Waiting|Total): |\d+% \d|[\d.]+ kb/s ",
    has_several_tests: false,
    read: read_apache_bench,
};

/// Percentiles are whole milliseconds, so a smaller one may be off by more than 10 %.
const MIN_PRECISE_MS: f64 = 5.0;

fn read_apache_bench(lines: Lines<'_>) -> Result<ToolRun, String> {
    let count = |pattern| lines.take_number(pattern).unwrap_or_default();
    let total = count(r"Complete requests: (\d+)");
    // ApacheBench counts a body as failed if its length differs from that of the first one.
    let other_lengths = count(r"\(Connect: .*Length: (\d+)");
    let rejected = count(r"Non-2xx responses: (\d+)").min(total);
    let lost = (count(r"Failed requests: (\d+)") - other_lengths + count(r"Write errors: (\d+)"))
        .clamp(0.0, total - rejected);
    let rate = lines.take_number(r"Requests per second: (\S+)");
    let mean =
        lines.take_number(r"Time per request: (\S+) \[ms\] \(mean\)").map(|ms| ms * US_PER_MS);
    let latency = "from connecting to the last byte of the response; responses of any status. The mean is computed from the duration";
    let mut draft =
        new_draft("ApacheBench", "whole ms", latency, [total, rate.unwrap_or_default()]);
    if let Some(draft) = &mut draft {
        add_results(draft, lines, [total, rejected, lost].map(|count| count as u64), mean);
        if other_lengths > 0.0 {
            draft.add_uncounted_failures(
                "responses of another length",
                format!(
                    "ApacheBench counts {other_lengths} responses as failed only because their lengths differ from the first one's. Here they count as successful, although closed connections look the same."
                ),
            );
        }
    }
    Ok(ToolRun {
        values: vec![
            rate.map(|rate| MetricValue::rate("Requests per second", rate)),
            mean.map(|us| MetricValue::latency("Time per request", us, MEDIAN_QUANTILE)),
            lines
                .take_number(r"95% (\d+)")
                .map(|ms| MetricValue::latency("95%", ms * US_PER_MS, 0.95)),
            // They may be closed connections, so they are compared, but do not fail the period.
            failed_fraction(other_lengths, total)
                .filter(|share| *share > 0.0)
                .map(|share| MetricValue::failure_percentage("responses of another length", share)),
        ],
        failed_share: failed_fraction(rejected + lost, total),
        draft,
        ..ToolRun::default()
    })
}

fn add_results(
    draft: &mut RunDraft,
    lines: Lines<'_>,
    [total, rejected, lost]: [u64; 3],
    mean: Option<f64>,
) {
    let text = |pattern| lines.find(pattern).map(|found| found[0]);
    let scheme = if lines.find("SSL/TLS Protocol:").is_some() { "https" } else { "http" };
    let origin = text(r"Server Hostname: (\S+)").zip(text(r"Server Port: (\d+)"));
    let origin = origin.map(|(host, port)| format!("{scheme}://{host}:{port}")).unwrap_or_default();
    let kind = if lines.find("Total body sent:").is_some() {
        OperationKind::Write
    } else {
        OperationKind::Read
    };
    let op = crate::error::truncate_to_line(op_name_from_url(
        text(r"Document Path: (\S+)").unwrap_or_default(),
    ));
    let op_node = draft.op_node_index(&op, kind, &origin);
    draft.clients_planned = lines.find_number(r"Concurrency Level: (\d+)").map(|n| n as u32);
    draft.environment.push((
        "keep-alive".into(),
        if lines.find("Keep-Alive requests:").is_some() { "on" } else { "off" }.into(),
    ));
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
    let rows = lines.find_all(r"(\d+)% (\d+)").into_iter();
    let (precise, coarse): (Vec<_>, Vec<_>) = rows
        .filter_map(|(_, row)| Some((parse_decimal(row[0])?, parse_decimal(row[1])?)))
        .partition(|(_, ms)| *ms >= MIN_PRECISE_MS);
    if coarse.is_empty() && precise.iter().any(|(_, ms)| *ms < 2.0 * MIN_PRECISE_MS) {
        super::note_coarse_latencies(draft, US_PER_MS);
    }
    if !coarse.is_empty() {
        draft.warn("Percentiles below 5 ms were left out, because ApacheBench rounds them to whole milliseconds.");
    }
    let reported = ReportedLatency {
        count: total,
        mean_us: mean_us(mean),
        max_us: lines
            .find_number(r"Total: .* (\d+)$")
            .filter(|ms| *ms >= MIN_PRECISE_MS)
            .and_then(|ms| whole_us(ms * US_PER_MS)),
        percentiles: precise
            .into_iter()
            .filter(|(p, _)| *p < 100.0)
            .filter_map(|(p, ms)| Some((p, whole_us(ms * US_PER_MS)?)))
            .collect(),
        ..ReportedLatency::default()
    };
    reported.add_for_sole_operation(draft, op_node);
}
