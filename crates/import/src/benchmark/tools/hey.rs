//! The output of hey, and that of oha, which imitates it.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::OmissionCorrection;

use super::drafts::{
    check_duration, mean_us, new_draft, note_coarse_latencies, whole_percentiles, whole_us,
};
use super::{Tool, ToolRun, US_PER_MS, failed_fraction};
use crate::benchmark::line::LineUse;
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::Lines;
use crate::benchmark::units::{first_number, parse_time_us};
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft};
use crate::request_classification::UNNAMED_OPERATION;
use crate::tools::reported_latency::ReportedLatency;
use crate::tools::status_counts::{add_status_count, add_transport_failures};

pub(in crate::benchmark) const HEY: Tool = Tool {
    name: "hey",
    markers: &[&["resp wait:"], &["Total:", " secs", "Average:", "Requests/sec:"]],
    signature: r"Average: \S+ secs|resp wait: ",
    starts: r"Summary:$|Total: \S+ secs$",
    sections: "",
    header: "",
    settings: "Total: ",
    details: r"(Slowest|Fastest|Total data|Size/request|Size/sec|Success rate|DNS\+dialup|DNS-lookup|req write|resp wait|resp read): |[\d.]+ ([\w ]+ )?\[\d+\]|NaN |[\d.]+%+ in ",
    has_several_tests: false,
    may_be_list_items: false,
    read: |lines| Ok(read_summary("hey", lines)),
};

pub(in crate::benchmark) const OHA: Tool = Tool {
    name: "oha",
    // Older versions have the headings of hey.
    markers: &[&["Response time distribution:"], &["Success rate:", "Requests/sec:"]],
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

const LATENCY_DEFINITION: LatencyDefinition = LatencyDefinition::new(
    "from the start of a request, connecting included, to the last byte of its \
                  response",
    "responses of any status",
);
/// Four decimals of a second, which is coarse for a mean below a millisecond.
const SECONDS_STEP_US: f64 = 100.0;

/// The number of requests with each status, and with each error message.
struct Outcomes<'a> {
    statuses: Vec<(u16, f64)>,
    errors: Vec<(&'a str, f64)>,
}

impl<'a> Outcomes<'a> {
    fn read(lines: &Lines<'a>) -> Outcomes<'a> {
        let (results, error_sections) = lines.compared().sections("Error distribution:");
        let statuses = results.rows(r"\[\d{3}\] ", |status, count| {
            Some((number_in_brackets(status)? as u16, first_number(count)?))
        });
        let errors = error_sections.first().map(|section| {
            // hey quotes the URL, whose query may have secrets.
            section.rows(r"\[\d+\] .*", |row, _| {
                Some((row.split_once("] ")?.1.rsplit("\": ").next()?, number_in_brackets(row)?))
            })
        });
        Outcomes { statuses, errors: errors.unwrap_or_default() }
    }

    fn responses(&self) -> f64 {
        self.statuses.iter().map(|(_, count)| count).sum()
    }

    fn rejected(&self) -> f64 {
        self.statuses.iter().filter(|(status, _)| *status >= 400).map(|(_, count)| count).sum()
    }

    fn unanswered(&self) -> f64 {
        self.errors.iter().map(|(_, count)| count).sum()
    }

    /// The unanswered requests, without those that the end of the run cut off.
    fn lost(&self) -> f64 {
        self.errors
            .iter()
            .filter(|(text, _)| *text != DEADLINE_MESSAGE)
            .map(|(_, count)| count)
            .sum()
    }

    fn add_to_draft(&self, draft: &mut RunDraft, op_node: OpNodeIndex) {
        for &(status, count) in &self.statuses {
            add_status_count(draft, op_node, status, count as u64);
        }
        for &(message, count) in &self.errors {
            if message == DEADLINE_MESSAGE {
                draft.add_requests(op_node, RequestOutcome::Aborted, count as u64);
            } else {
                add_transport_failures(draft, op_node, message, count as u64);
            }
        }
    }
}

fn read_summary(tool: &'static str, lines: &Lines<'_>) -> ToolRun {
    let outcomes = Outcomes::read(lines);
    let responses = outcomes.responses();
    let unanswered = outcomes.unanswered();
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

    let unit = "four decimals of s or ms";
    // Without the lists of statuses and errors, only the summary counts the requests.
    let unlisted = if responses + unanswered == 0.0 { sent.round() } else { 0.0 };
    let mut draft = new_draft(
        tool,
        unit,
        LATENCY_DEFINITION,
        responses + unanswered + unlisted,
        rate.unwrap_or_default(),
    );
    if let Some(draft) = &mut draft {
        if tool == OHA.name {
            draft.source_info.corrected = OmissionCorrection::Unknown;
        }
        let op_node = draft.op_node_index(UNNAMED_OPERATION, None, "");
        draft.clients_planned = clients_of_command(tool, lines);
        outcomes.add_to_draft(draft, op_node);
        if unlisted > 0.0 {
            draft.add_requests(op_node, RequestOutcome::Ok, unlisted as u64);
            draft.mark_failures_unknown();
            draft.warn_of_loss("It has no “Status code distribution”. The number of requests follows from the rate.");
        }
        read_latency(&summary, (responses + unlisted) as u64, mean)
            .add_for_sole_operation(draft, op_node);
        if is_capped {
            draft.warn("Only the first million responses are listed. The counts, the duration and the percentiles are of those.");
        } else {
            check_duration(draft, total_s);
        }
        if mean.is_some_and(|us| us < US_PER_MS) && lines.has(r"Average: \S+ secs") {
            note_coarse_latencies(draft, SECONDS_STEP_US);
        }
    }

    let lost = outcomes.lost();
    ToolRun {
        values: vec![
            rate.map(|rate| MetricValue::rate("Requests/sec", rate)),
            mean.map(|us| MetricValue::latency("Average", us, MEDIAN_QUANTILE)),
            tail.map(|us| MetricValue::latency("95%", us, 0.95)),
        ],
        failed_share: failed_fraction(
            outcomes.rejected() / listed_share + lost,
            all_responses + lost,
        ),
        drafts: Vec::from_iter(draft),
        ..ToolRun::default()
    }
}

/// The output does not print them. `None` without a command between this output and the previous one.
fn clients_of_command(tool: &str, lines: &Lines<'_>) -> Option<u32> {
    /// Of both hey and oha.
    const DEFAULT_CLIENTS: u32 = 50;
    let mut between = lines.above.iter().rev().take_while(|it| it.usage.get() == LineUse::Ignored);
    let mut arguments = between.find_map(|line| line.arguments_of(tool))?;
    while let Some(word) = arguments.next() {
        match word.strip_prefix("-c").map(|value| value.trim_start_matches('=')) {
            Some("") => return arguments.next()?.parse().ok().filter(|count| *count > 0),
            Some(value) if let Ok(count @ 1..) = value.parse() => return Some(count),
            // The option may be on the next line.
            _ if word == "\\" => return None,
            _ => {}
        }
    }
    Some(DEFAULT_CLIENTS)
}

/// `mean` is in µs.
fn read_latency(summary: &Lines<'_>, count: u64, mean: Option<f64>) -> ReportedLatency {
    // hey prints 0 % for each percentile that it has too few responses for.
    let mut points = summary
        .except("0%+ in ")
        .rows(r"[\d.]+%+ in ", |percent, time| first_number(percent).zip(parse_time_us(time, "")));
    points.extend(summary.time_us("Fastest:").map(|us| (0.0, us)));
    ReportedLatency {
        count,
        mean_us: mean_us(mean),
        max_us: summary.time_us("Slowest:").and_then(whole_us),
        percentiles: whole_percentiles(points),
        ..ReportedLatency::default()
    }
}
