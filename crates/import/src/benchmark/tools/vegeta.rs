//! The text that `vegeta report` prints. Each line names its values in brackets, and the names
//! differ between versions.

use std::collections::BTreeMap;

use super::drafts::{PLAUSIBLE_DURATION_S, mean_us, whole_percentiles, whole_us};
use super::{Tool, ToolRun, failed_fraction};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::Lines;
use crate::benchmark::units::first_number;
use crate::tools::reported_latency::ReportedLatency;
use crate::tools::vegeta::ReportFigures;
use crate::units::parse_go_duration_us;

pub(in crate::benchmark) const VEGETA: Tool = Tool {
    name: "vegeta",
    markers: &[&["Requests", "[total", "Latencies", "mean, "]],
    signature: r"(Requests|Latencies) \[(total|min|mean)",
    starts: r"Requests \[total",
    sections: "",
    header: "",
    settings: r"Duration \[",
    details: r"(Bytes In|Bytes Out|Success) \[|Error Set:",
    has_several_tests: false,
    may_be_list_items: false,
    read: |lines| Ok(read_report(lines).unwrap_or_default()),
};

/// vegeta counts these as successes. A request without a response has status 0.
const SUCCESSFUL_STATUSES: std::ops::Range<u16> = 200..400;

/// The values of a line such as `Requests [total, rate] 500, 50.10`, by name.
fn read_named_values<'a>(
    lines: &Lines<'a>,
    label: &str,
    parse: fn(&str) -> Option<f64>,
) -> BTreeMap<&'a str, f64> {
    let values = lines.value(&format!(r"{label} \["), |text| {
        let (names, values) = text.split_once(']')?;
        let mut values = values.split(',').map(str::trim);
        names.split(',').map(|name| Some((name.trim(), parse(values.next()?)?))).collect()
    });
    values.unwrap_or_default()
}

fn read_statuses(lines: &Lines<'_>) -> Vec<(u16, u64)> {
    let statuses = lines.value(r"Status Codes \[code:count\]", |text| {
        let parse = |pair: &str| {
            let (status, count) = pair.split_once(':')?;
            Some((status.parse().ok()?, first_number(count)? as u64))
        };
        text.split_whitespace().map(parse).collect()
    });
    statuses.unwrap_or_default()
}

/// Nothing marks the end of the error set, so only status lines and Go's network errors are read.
fn read_error_texts<'a>(lines: &Lines<'a>) -> Vec<&'a str> {
    let (_, sections) = lines.sections("Error Set:");
    let Some(section) = sections.first() else { return Vec::new() };
    // A fragment of another report may have this line too. It is no heading of the next run.
    sections.iter().for_each(|section| _ = section.text("Error Set:"));
    let adjacent = section.all.chunk_by(|line, next| line.number + 1 == next.number).next();
    Lines::new(adjacent.unwrap_or_default().to_vec(), &[])
        .rows(r#"([345]\d\d [A-Z][a-z]|[A-Z][a-z]+ "?https?://).*"#, |text, _| Some(text))
}

fn read_report(lines: &Lines<'_>) -> Option<ToolRun> {
    let compared = lines.compared();
    let requests = read_named_values(&compared, "Requests", first_number);
    let durations_us = read_named_values(lines, "Duration", parse_go_duration_us);
    let latencies_us = read_named_values(&compared, "Latencies", parse_go_duration_us);
    let success_percent = read_named_values(lines, "Success", first_number).remove("ratio");
    let statuses = read_statuses(&compared);
    let errors = read_error_texts(lines);

    let total = *requests.get("total").filter(|total| **total > 0.0)?;
    let successes = if statuses.is_empty() {
        success_percent.map(|percent| (total * percent.min(100.0) / 100.0).round())
    } else {
        let successful = statuses.iter().filter(|(status, _)| SUCCESSFUL_STATUSES.contains(status));
        Some(successful.map(|(_, count)| *count as f64).sum())
    };
    let duration_s = find_duration_s(&requests, durations_us.get("total").copied(), successes)?;
    let latency_us = |name: &str| latencies_us.get(name).copied();
    let percentiles = latencies_us.iter().filter_map(|(name, us)| {
        Some((if *name == "min" { 0.0 } else { first_number(name)? }, *us))
    });
    let figures = ReportFigures {
        duration_s: Some(duration_s),
        rate_per_s: requests.get("rate").copied(),
        successes: successes.map(|count| count as u64),
        statuses,
        errors,
        latency: ReportedLatency {
            count: total as u64,
            mean_us: mean_us(latency_us("mean")),
            max_us: latency_us("max").and_then(whole_us),
            percentiles: whole_percentiles(percentiles),
            ..ReportedLatency::default()
        },
    };
    Some(ToolRun {
        values: vec![
            successes.map(|count| MetricValue::rate("throughput", count / duration_s)),
            latency_us("50").map(|us| MetricValue::latency("p50", us, MEDIAN_QUANTILE)),
            latency_us("95").map(|us| MetricValue::latency("p95", us, 0.95)),
        ],
        failed_share: successes.and_then(|count| failed_fraction(total - count, total)),
        drafts: vec![figures.into_draft("output")],
        ..ToolRun::default()
    })
}

/// From a minute on, the printed duration has whole seconds, and from an hour on whole minutes. The
/// throughput has two decimals, so it is more precise unless it is low.
fn find_duration_s(
    requests: &BTreeMap<&str, f64>,
    printed_us: Option<f64>,
    successes: Option<f64>,
) -> Option<f64> {
    const MIN_PRECISE_THROUGHPUT: f64 = 10.0;
    let throughput = requests
        .get("throughput")
        .filter(|rate| **rate >= MIN_PRECISE_THROUGHPUT || printed_us.is_none());
    let candidates = [
        successes.zip(throughput).map(|(count, rate)| count / rate),
        printed_us.map(|us| us / 1e6),
        requests.get("total").zip(requests.get("rate")).map(|(count, rate)| count / rate),
    ];
    candidates.into_iter().flatten().find(|seconds| PLAUSIBLE_DURATION_S.contains(seconds))
}
