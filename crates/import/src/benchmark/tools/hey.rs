//! The output of hey, and that of oha, which imitates it.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::OmissionCorrection;

use super::{Tool, ToolRun, failed_fraction, mean_us, new_draft, whole_percentiles, whole_us};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::{Lines, first_number, parse_time_us};
use crate::tools::json_summary::{ReportedLatency, add_status_count, add_transport_failures};

pub(in crate::benchmark) const HEY: Tool = Tool {
    name: "hey",
    markers: &["resp wait:"],
    signature: "resp wait: ",
    starts: r"Summary:$|Total: \S+ secs$",
    sections: "",
    header: "",
    settings: "Total: ",
    details: r"(Slowest|Fastest|Total data|Size/request|Size/sec|Success rate|DNS\+dialup|DNS-lookup|req write|resp wait|resp read): |[\d.]+ ([\w ]+ )?\[\d+\]|NaN |[\d.]+%+ in ",
    has_several_tests: false,
    read: |lines| Ok(read_summary("hey", lines)),
};

pub(in crate::benchmark) const OHA: Tool = Tool {
    name: "oha",
    // Older versions have the headings of hey.
    markers: &["Response time distribution:", "Success rate: & DNS-lookup:"],
    signature: "Success rate: ",
    starts: "Summary:$",
    read: |lines| Ok(read_summary("oha", lines)),
    ..HEY
};

/// oha's text for a request that was in flight at the end of the run.
const DEADLINE_MESSAGE: &str = "aborted due to deadline";

/// hey lists at most this many responses, but divides the sum of all latencies by their number.
const MAX_LISTED_RESPONSES: f64 = 1e6;

/// `[200]` or `[12] message`.
fn number_in_brackets(text: &str) -> Option<f64> {
    first_number(text.strip_prefix('[')?.split(']').next()?)
}

fn read_summary(tool: &'static str, lines: &Lines<'_>) -> ToolRun {
    let (results, errors) = lines.compared().sections("Error distribution:");
    let statuses = results.rows(r"\[\d{3}\] ", |status, count| {
        Some((number_in_brackets(status)? as u16, first_number(count)?))
    });
    let errors = Vec::from_iter(errors.iter().take(1).flat_map(|lines| {
        // hey quotes the URL, whose query may have secrets.
        lines.rows(r"\[\d+\] .*", |row, _| {
            Some((row.split_once("] ")?.1.rsplit("\": ").next()?, number_in_brackets(row)?))
        })
    }));
    let responses: f64 = statuses.iter().map(|(_, count)| count).sum();
    let rejected: f64 =
        statuses.iter().filter(|(status, _)| *status >= 400).map(|(_, count)| count).sum();
    let unanswered: f64 = errors.iter().map(|(_, count)| count).sum();
    let lost: f64 =
        errors.iter().filter(|(text, _)| *text != DEADLINE_MESSAGE).map(|(_, count)| count).sum();
    // With `--stats-success-breakdown`, oha repeats the distribution for each class of status.
    let (summary, _) = lines.sections(r"Response time (histogram|distribution) \(");
    let rate = summary.compared().number("Requests/sec:");
    let total_s = summary.time_us("Total:").map(|us| us / 1e6);
    let sent = total_s.zip(rate).map_or(0.0, |(s, rate)| s * rate);
    let is_capped = tool == HEY.name && responses >= MAX_LISTED_RESPONSES;
    let all_responses = if is_capped { responses.max(sent - unanswered) } else { responses };
    let listed_share = if is_capped { responses / all_responses } else { 1.0 };
    let mean = summary.compared().time_us("Average:").map(|us| us * listed_share);
    let tail = summary.compared().time_us(r"95(\.0+)?%+ in ");
    let latency = "from the start of a request, connecting included, to the last byte of its response; responses of any status";
    let all = responses + unanswered;
    let mut draft =
        new_draft(tool, "four decimals of s or ms", latency, [all, rate.unwrap_or_default()]);
    if let Some(draft) = &mut draft {
        if tool == OHA.name {
            draft.source_info.corrected = OmissionCorrection::Unknown;
        }
        let op_node = draft.op_node_index("request", OperationKind::Read, "");
        for (status, count) in statuses {
            add_status_count(draft, op_node, status, count as u64);
        }
        for (message, count) in errors {
            match message {
                DEADLINE_MESSAGE => {
                    draft.add_requests(op_node, RequestOutcome::Aborted, count as u64);
                }
                _ => add_transport_failures(draft, op_node, message, count as u64),
            }
        }
        // hey prints 0 % for each percentile that it has too few responses for.
        let mut points = summary.except("0%+ in ").rows(r"[\d.]+%+ in ", |percent, time| {
            first_number(percent).zip(parse_time_us(time, ""))
        });
        points.extend(summary.time_us("Fastest:").map(|us| (0.0, us)));
        let reported = ReportedLatency {
            count: responses as u64,
            mean_us: mean_us(mean),
            max_us: summary.time_us("Slowest:").and_then(whole_us),
            percentiles: whole_percentiles(points),
            ..ReportedLatency::default()
        };
        reported.add_for_sole_operation(draft, op_node);
        super::check_duration(draft, total_s.filter(|_| !is_capped));
        if is_capped {
            draft.warn("Only the first million responses are listed. The counts, the duration and the percentiles are of those.");
        }
        if mean.is_some_and(|us| us < 1e3) && lines.has(r"Average: \S+ secs") {
            super::note_coarse_latencies(draft, 100.0);
        }
    }
    ToolRun {
        values: vec![
            rate.map(|rate| MetricValue::rate("Requests/sec", rate)),
            mean.map(|us| MetricValue::latency("Average", us, MEDIAN_QUANTILE)),
            tail.map(|us| MetricValue::latency("95%", us, 0.95)),
        ],
        failed_share: failed_fraction(rejected / listed_share + lost, all_responses + lost),
        drafts: Vec::from_iter(draft),
        ..ToolRun::default()
    }
}
