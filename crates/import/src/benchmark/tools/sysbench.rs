//! The output of sysbench. Its events are the requests.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::OmissionCorrection;

use super::drafts::{mean_us, new_draft, whole_percentiles, whole_us};
use super::{Tool, ToolRun};
use crate::benchmark::line::Line;
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::Lines;
use crate::benchmark::units::{first_number, parse_time_us};
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft};
use crate::tools::reported_latency::ReportedLatency;

pub(in crate::benchmark) const SYSBENCH: Tool = Tool {
    name: "sysbench",
    markers: &[&["Threads fairness:"], &["Running the test with following options:"]],
    signature: "Threads fairness:",
    starts: r"sysbench \d|Running the test with|Number of threads:|(SQL|OLTP test|General) statistics:|CPU speed:|File operations:|Total operations:",
    sections: "",
    header: "Number of threads:|Target transaction rate:|Running memory",
    settings: r"sysbench \d|Number of (threads|IO requests):|Report (intermediate|checkpoint)|Target transaction rate:|Warmup time:|Warming up|Prime numbers limit:|(block|total) size:|\d+ files, |\S+ total file size|Block size |Read/Write ratio|Periodic FSYNC|\[ \d+s \]",
    details: r"(read|write|other|total|reconnects|min|max|sum|events per second|events/s \(eps\)|Total operations):|(read|written), MiB/s:|\S+ MiB transferred|(events|execution time) \(avg/stddev\):|[\d.]+ \|",
    has_several_tests: false,
    may_be_list_items: false,
    read: read_sysbench,
};

fn read_sysbench(lines: &Lines<'_>) -> Result<ToolRun, String> {
    // Each checkpoint has a report, and resets all figures except the total time.
    let (first, mut others) = lines.sections(SYSBENCH.signature);
    others.pop();
    let mut checkpoint_s = None;
    let mut run = ToolRun::default();
    for report in [first].iter().chain(&others) {
        let end_s = report.compared().time_us("total time:|time elapsed:").map(|us| us / 1e6);
        run = read_report(lines, report, end_s.map(|s| s - checkpoint_s.unwrap_or(0.0)));
        if let Some((draft, s)) = run.drafts.first_mut().zip(checkpoint_s) {
            draft.warn(format!(
                "These figures cover only the time after the last checkpoint, at {s:.0} s."
            ));
        }
        checkpoint_s = end_s;
    }
    Ok(run)
}

/// `143 (138.33 per sec.)`
fn parse_count_and_rate(text: &str) -> Option<(f64, f64)> {
    first_number(text).zip(first_number(text.split_once('(')?.1))
}

/// The percentile that `--percentile` chose.
struct TailLatency<'a> {
    label: &'a str,
    percent: f64,
    us: f64,
}

/// `report` is the part of the run's `lines` since the last checkpoint, which covers `seconds`.
fn read_report(lines: &Lines<'_>, report: &Lines<'_>, seconds: Option<f64>) -> ToolRun {
    let compared = report.compared();
    let counted = |name: &str| compared.value(&format!("{name}:"), parse_count_and_rate);
    let rate_of = |name: &str| Some(MetricValue::rate(name, counted(name)?.1));
    let file_rate =
        |name: &str| Some(MetricValue::rate(name, compared.number(&format!("{name}:"))?));
    let time_us = |text| parse_time_us(text, "ms");
    let events = compared.number("total number of events:").unwrap_or_default();
    // Older versions count no transactions if the test skips them.
    let per_second = rate_of("transactions").filter(|rate| rate.value > 0.0).or_else(|| {
        Some(MetricValue::rate("events per second", events / seconds.filter(|s| *s > 0.0)?))
    });
    let tail = compared.rows(r"(approx\. )?\d+(th)? percentile:", |label, text| {
        let percent = label.trim_matches(|c: char| !c.is_ascii_digit());
        Some(TailLatency {
            label: label.trim_end_matches(':'),
            percent: first_number(percent)?,
            us: time_us(text)?,
        })
    });
    let mean = compared.value("avg:", time_us);
    let latency =
        LatencyDefinition::without_scope("of an event, such as a transaction with its retries");
    let rate = per_second.as_ref().map_or(0.0, |rate| rate.value);
    let mut draft = new_draft("sysbench", "two decimals of ms", latency, events, rate);
    if let Some(draft) = &mut draft {
        let op_node = add_settings(draft, lines);
        draft.add_requests(op_node, RequestOutcome::Ok, events as u64);
        let min = report.value("min:", time_us).map(|us| (0.0, us));
        let reported = ReportedLatency {
            count: events as u64,
            // The sum has more digits than the mean.
            mean_us: mean_us(report.value("sum:", time_us).map(|sum| sum / events).or(mean)),
            max_us: report.value("max:", time_us).and_then(whole_us),
            percentiles: whole_percentiles(
                tail.iter().map(|tail| (tail.percent, tail.us)).chain(min),
            ),
            ..ReportedLatency::default()
        };
        reported.add_for_sole_operation(draft, op_node);
        add_retried_errors(draft, report);
    }
    let values = vec![
        per_second,
        rate_of("queries"),
        file_rate("reads/s"),
        file_rate("writes/s"),
        file_rate("fsyncs/s"),
        mean.map(|us| MetricValue::latency("avg", us, MEDIAN_QUANTILE)),
        tail.first().map(|tail| MetricValue::latency(tail.label, tail.us, tail.percent / 100.0)),
        // sysbench retries these transactions, so they are compared, but do not fail the period.
        rate_of("ignored errors").map(MetricValue::into_failure_metric),
    ];
    ToolRun { values, drafts: Vec::from_iter(draft), ..ToolRun::default() }
}

/// Returns the run's only operation.
fn add_settings(draft: &mut RunDraft, lines: &Lines<'_>) -> OpNodeIndex {
    let test = ["SQL", "CPU", "File", "memory"]
        .into_iter()
        .rfind(|test| lines.has(&format!("(Running )?{test} (statistics|speed|operations)")));
    let is_write = lines.has("(write|writes/s): [1-9]|operation: write");
    let kind = if is_write { OperationKind::Write } else { OperationKind::Read };
    let op_node = draft.op_node_index("event", Some(kind), "");
    draft.version = lines
        .rows(r"sysbench \d[^ :]*", |banner, _| banner.rsplit(' ').next().map(String::from))
        .pop()
        .map(Into::into);
    draft.clients_planned = lines.number("Number of threads:").map(|n| n as u32);
    draft.offered_per_s = lines.number("Target transaction rate:");
    if draft.offered_per_s.is_some() {
        // With a rate, an event's latency includes its time in the queue.
        draft.source_info.corrected = OmissionCorrection::Corrected;
    }
    draft.environment.extend(test.map(|test| ("test".into(), test.into())));
    op_node
}

fn add_retried_errors(draft: &mut RunDraft, report: &Lines<'_>) {
    for name in ["ignored errors", "reconnects"] {
        if let Some(count) = report.number(&format!("{name}:")).filter(|count| *count > 0.0) {
            let warning = format!(
                "sysbench reports {count} {name}. It retried those events, which count as successful."
            );
            draft.add_uncounted_failures("retried errors", warning);
        }
    }
}

/// The indexes of the lines that may begin a run. sysbench prints complete results at each
/// checkpoint, and then continues the run.
pub(in crate::benchmark) fn indexes_outside_checkpoints(
    lines: &[Line],
) -> impl Iterator<Item = usize> {
    let mut is_in_checkpoint = false;
    (0..lines.len()).filter(move |index| {
        let text = &lines[*index].text;
        let is_report = is_in_checkpoint || text.ends_with("] Checkpoint report:");
        // The signature is the last heading of a report.
        is_in_checkpoint = is_report && !text.starts_with(SYSBENCH.signature);
        !is_report
    })
}
