//! The output of hey, and that of oha, which imitates it.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::OmissionCorrection;

use super::{Tool, ToolRun, failed_fraction, mean_us, new_draft, whole_us};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::{Lines, parse_decimal};
use crate::benchmark::units::parse_duration_us;
use crate::tools::json_summary::{ReportedLatency, add_status_count, add_transport_failures};

pub(in crate::benchmark) const HEY: Tool = Tool {
    name: "hey",
    markers: &["resp wait:"],
    signature: "resp wait: ",
    starts: "Summary:$",
    settings: "Total: ",
    details: r"(Slowest|Fastest|Total data|Size/request|Size/sec|Success rate|DNS\+dialup|DNS-lookup|req write|resp wait|resp read): |[\d.]+ (\w+ )?\[\d+\]|NaN |[\d.]+%+ in ",
    has_several_tests: false,
    read: |lines| Ok(read_summary("hey", lines)),
};

pub(in crate::benchmark) const OHA: Tool = Tool {
    name: "oha",
    markers: &["Response time distribution:"],
    signature: r"Success rate: \S+%$",
    read: |lines| Ok(read_summary("oha", lines)),
    ..HEY
};

/// oha's text for a request that was in flight at the end of the run.
const DEADLINE_MESSAGE: &str = "aborted due to deadline";

fn time_us(groups: &[&str]) -> Option<f64> {
    let [.., value, unit] = groups else { return None };
    parse_duration_us(parse_decimal(value)?, unit)
}

fn read_summary(tool: &'static str, lines: Lines<'_>) -> ToolRun {
    let (results, errors) = lines.sections("Error distribution:");
    let count = |text| parse_decimal(text).unwrap_or_default();
    let statuses = results.take_all(r"\[(\d{3})\] (\d+) responses");
    let errors = errors.first().map(|lines| lines.take_all(r"\[(\d+)\] (.*)")).unwrap_or_default();
    let sum = |rows: &[Vec<&str>], column: usize, counts: &dyn Fn(&[&str]) -> bool| {
        rows.iter()
            .filter(|row| counts(row))
            .map(|row| parse_decimal(row[column]).unwrap_or_default())
            .sum::<f64>()
    };
    let responses = sum(&statuses, 1, &|_| true);
    let lost = sum(&errors, 0, &|row| row[1] != DEADLINE_MESSAGE);
    let rate = lines.take_number(r"Requests/sec: (\S+)");
    let mean = lines.take_all(r"Average: (\S+) (\S+)").pop().and_then(|found| time_us(&found));
    let tail =
        lines.take_all(r"95(?:\.0+)?%+ in (\S+) (\S+)").pop().and_then(|found| time_us(&found));
    let latency = "from the start of a request, connecting included, to the last byte of its response; responses of any status";
    let all = responses + sum(&errors, 0, &|_| true);
    let mut draft =
        new_draft(tool, "four decimals of s or ms", latency, [all, rate.unwrap_or_default()]);
    if let Some(draft) = &mut draft {
        if tool == OHA.name {
            draft.source_info.corrected = OmissionCorrection::Unknown;
        }
        let op_node = draft.op_node_index("request", OperationKind::Read, "");
        for status in &statuses {
            add_status_count(draft, op_node, count(status[0]) as u16, count(status[1]) as u64);
        }
        for error in &errors {
            // hey quotes the URL, whose query may have secrets.
            let message = error[1].rsplit("\": ").next().unwrap_or_default();
            match message {
                DEADLINE_MESSAGE => {
                    draft.add_requests(op_node, RequestOutcome::Aborted, count(error[0]) as u64);
                }
                _ => add_transport_failures(draft, op_node, message, count(error[0]) as u64),
            }
        }
        let us = |name: &str| time_us(&lines.find(&format!(r"{name}: (\S+) (\S+)"))?);
        let points = lines.find_all(r"([\d.]+)%+ in (\S+) (\S+)").into_iter();
        let points = points
            .filter_map(|(_, found)| Some((parse_decimal(found[0])?, whole_us(time_us(&found)?)?)));
        let reported = ReportedLatency {
            count: responses as u64,
            mean_us: mean_us(mean),
            max_us: us("Slowest").and_then(whole_us),
            percentiles: us("Fastest")
                .and_then(whole_us)
                .map(|us| (0.0, us))
                .into_iter()
                .chain(points)
                .collect(),
            ..ReportedLatency::default()
        };
        reported.add_for_sole_operation(draft, op_node);
        if us("Total")
            .zip(draft.duration_s)
            .is_some_and(|(us, counted_s)| us > 1.05e6 * counted_s + 1e3)
        {
            draft.warn("Only the first million responses are listed. The counts and the duration are of those.");
        }
        if mean.is_some_and(|us| us < 1e3) && lines.find(r"Average: \S+ secs").is_some() {
            super::note_coarse_latencies(draft, 100.0);
        }
    }
    ToolRun {
        values: vec![
            rate.map(|rate| MetricValue::rate("Requests/sec", rate)),
            mean.map(|us| MetricValue::latency("Average", us, MEDIAN_QUANTILE)),
            tail.map(|us| MetricValue::latency("95%", us, 0.95)),
        ],
        failed_share: failed_fraction(
            sum(&statuses, 1, &|row| row[0] >= "400") + lost,
            responses + lost,
        ),
        draft,
        ..ToolRun::default()
    }
}
