//! The output of sysbench. Its events are the requests.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::OmissionCorrection;

use super::{Tool, ToolRun, US_PER_MS, mean_us, new_draft, whole_us};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::{Lines, parse_decimal};
use crate::tools::json_summary::ReportedLatency;

pub(in crate::benchmark) const SYSBENCH: Tool = Tool {
    name: "sysbench",
    markers: &["Threads fairness:", "Running the test with following options:"],
    signature: "Threads fairness:",
    starts: r"sysbench \d|Running the test with|SQL statistics:|General statistics:",
    settings: r"sysbench \d|Number of (threads|IO requests):|Report (intermediate|checkpoint)|Target transaction rate:|Warmup time:|Warming up|Prime numbers limit:|(block|total) size:|\d+ files, |\S+ total file size|Block size |Read/Write ratio|Periodic FSYNC|\[ \d+s \]",
    details: r"(read|write|other|total|reconnects|min|max|sum|events per second|events/s \(eps\)|Total operations):|(read|written), MiB/s:|\S+ MiB transferred|(events|execution time) \(avg/stddev\):|[\d.]+ \|",
    has_several_tests: false,
    read: read_sysbench,
};

fn read_sysbench(lines: Lines<'_>) -> Result<ToolRun, String> {
    let rate =
        |name: &str, pattern: &str| Some(MetricValue::rate(name, lines.take_number(pattern)?));
    let events = lines.take_number(r"total number of events: (\d+)").unwrap_or_default();
    // A checkpoint resets all figures except the total time.
    let times = lines.take_all(r"(?:total time|time elapsed): ([\d.]+)s");
    let mut times = times.iter().rev().filter_map(|found| parse_decimal(found[0]));
    let (end_s, checkpoint_s) = (times.next(), times.next());
    let seconds = end_s.map(|s| s - checkpoint_s.unwrap_or_default()).filter(|s| *s > 0.0);
    let per_second = rate("transactions", r"transactions: \d+ \(([\d.]+) per sec")
        .or_else(|| Some(MetricValue::rate("events per second", events / seconds?)));
    let tail = lines.take_all(r"((\d+)th percentile): ([\d.]+)").pop();
    let tail = tail.and_then(|found| {
        Some((found[0], parse_decimal(found[1])?, parse_decimal(found[2])? * US_PER_MS))
    });
    let mean = lines.take_number(r"avg: ([\d.]+)").map(|ms| ms * US_PER_MS);
    // sysbench retries these transactions, so they are compared, but do not fail the period.
    let errors = rate("ignored errors", r"ignored errors: \d+ \(([\d.]+) per sec");
    let latency = "of an event, such as a transaction with its retries";
    let mut draft = new_draft(
        "sysbench",
        "two decimals of ms",
        latency,
        [events, per_second.as_ref().map_or(0.0, |rate| rate.value)],
    );
    if let Some(draft) = &mut draft {
        if let Some(s) = checkpoint_s {
            draft.warn(format!(
                "These figures cover only the time after the last checkpoint, at {s:.0} s."
            ));
        }
        let test = lines
            .find("(SQL|CPU|File|Running memory) (?:statistics|speed|operations)")
            .map(|found| found[0].trim_start_matches("Running "));
        let is_write = lines.find(r"(?:write|writes/s): [1-9]|operation: write").is_some();
        let op_node = draft.op_node_index(
            "event",
            if is_write { OperationKind::Write } else { OperationKind::Read },
            "",
        );
        draft.add_requests(op_node, RequestOutcome::Ok, events as u64);
        draft.version = lines.find(r"sysbench (\d\S*)").map(|found| found[0].into());
        draft.clients_planned = lines.find_number(r"Number of threads: (\d+)").map(|n| n as u32);
        draft.offered_per_s = lines.find_number(r"Target transaction rate: (\d+)");
        if draft.offered_per_s.is_some() {
            // With a rate, an event's latency includes its time in the queue.
            draft.source_info.corrected = OmissionCorrection::Corrected;
        }
        draft.environment.extend(test.map(|test| ("test".into(), test.into())));
        let us = |pattern| lines.find_number(pattern).map(|ms| ms * US_PER_MS);
        let points = [us(r"min: ([\d.]+)").map(|us| (0.0, us)), tail.map(|(_, p, us)| (p, us))];
        let reported = ReportedLatency {
            count: events as u64,
            // The sum has more digits than the mean.
            mean_us: mean_us(us(r"sum: ([\d.]+)").map(|sum| sum / events).or(mean)),
            max_us: us(r"max: ([\d.]+)").and_then(whole_us),
            percentiles: points
                .into_iter()
                .flatten()
                .filter_map(|(p, us)| Some((p, whole_us(us)?)))
                .collect(),
            ..ReportedLatency::default()
        };
        reported.add_for_sole_operation(draft, op_node);
        for found in lines.find_all(r"(ignored errors|reconnects): ([1-9]\d*)") {
            draft.add_uncounted_failures(
                "retried errors",
                format!(
                    "sysbench reports {} {}. It retried those events, which count as successful.",
                    found.1[1], found.1[0]
                ),
            );
        }
    }
    let values = vec![
        per_second,
        rate("queries", r"queries: \d+ \(([\d.]+) per sec"),
        rate("reads/s", r"reads/s: ([\d.]+)"),
        rate("writes/s", r"writes/s: ([\d.]+)"),
        rate("fsyncs/s", r"fsyncs/s: ([\d.]+)"),
        mean.map(|us| MetricValue::latency("avg", us, MEDIAN_QUANTILE)),
        tail.map(|(name, p, us)| MetricValue::latency(name, us, p / 100.0)),
        errors.map(MetricValue::into_failure_metric),
    ];
    Ok(ToolRun { values, draft, ..ToolRun::default() })
}
