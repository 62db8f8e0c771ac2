//! The output of redis-benchmark: plain, `-q` and `--csv`. It runs its tests one after another, so
//! each is a run.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::ASSUMED_DURATION;

use super::{Tool, ToolRun, US_PER_MS, mean_us, new_draft, whole_percentiles, whole_us};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::{Lines, Pattern, first_number, parse_decimal, parse_time_us};
use crate::tools::json_summary::ReportedLatency;

pub(in crate::benchmark) const REDIS_BENCHMARK: Tool = Tool {
    name: "redis-benchmark",
    markers: &[
        " requests completed in ",
        " requests per second, p50=",
        "ET: & requests per second",
        "\"test\",\"rps\"",
    ],
    signature: r#"\d+ requests completed in [\d.]+ seconds$|.*: [\d.]+ requests per second, p50=|[A-Z].*: [\d.]+ requests per second$|".+"(,"[\d.]+"){7}$"#,
    starts: r#"====== .* ======$|.*: [\d.]+ requests per second, p50=|[A-Z].*: [\d.]+ requests per second$|".+"(,"[\d.]+"){7}$"#,
    sections: "",
    header: "====== ",
    settings: r#"\d+ (parallel clients|bytes payload|requests completed)|keep alive:|host configuration|multi-thread:|threads:|cluster mode:|node \[|.*: rps=|"test","rps"|avg min p50|====== "#,
    details: r"[\d.]+% <=",
    has_several_tests: true,
    read: read_redis_benchmark,
};

const DEFAULT_REQUESTS: f64 = 100_000.0;
/// The percentiles in its summary, between the mean and the maximum.
const PERCENTILES: [f64; 4] = [0.0, 50.0, 95.0, 99.0];
const READS: [&str; 6] = ["GET", "PING", "LRANGE", "MGET", "HGET", "EXISTS"];

/// The percentiles that are taken from the cumulative distribution of versions before 6.2.
const BOUNDED_PERCENTILES: [f64; 5] = [50.0, 90.0, 95.0, 99.0, 99.9];

struct Summary<'a> {
    test: &'a str,
    rate: f64,
    /// The mean, the [`PERCENTILES`] and the maximum, ms.
    latencies_ms: Vec<Option<f64>>,
}

fn read_summary<'a>(lines: &Lines<'a>) -> Option<Summary<'a>> {
    let compared = lines.compared();
    let numbers = |row: &str, separator| -> Option<Vec<_>> {
        row.split(separator).map(|cell| parse_decimal(cell.trim_matches('"')).map(Some)).collect()
    };
    let quiet = compared.rows(r".*: \S+ requests per second, p50=", |label, median| {
        let (test, rate) = label.rsplit_once(": ")?;
        let latencies_ms = vec![None, None, Some(parse_time_us(median, "")? / US_PER_MS)];
        Some(Summary { test, rate: first_number(rate)?, latencies_ms })
    });
    // Before version 6.2, `-q` prints no latency.
    let older_quiet = compared.rows(r"[A-Z].*: \S+ requests per second$", |label, _| {
        let (test, rate) = label.rsplit_once(": ")?;
        Some(Summary { test, rate: first_number(rate)?, latencies_ms: Vec::new() })
    });
    let csv = compared.except(r#""test","rps""#).rows(r#"".+"(,"[^",]*"){7}$"#, |row, _| {
        let (test, cells) = row.split_at(row.rmatch_indices(",\"").nth(6)?.0);
        let mut latencies_ms = numbers(&cells[1..], ',')?;
        Some(Summary {
            test: &test[1..test.len() - 1],
            rate: latencies_ms.remove(0)?,
            latencies_ms,
        })
    });
    quiet.into_iter().chain(older_quiet).chain(csv).next().or_else(|| {
        let banner = lines
            .all
            .iter()
            .find_map(|line| line.text.strip_prefix("====== ")?.strip_suffix(" ======"));
        let rates = compared.rows(r"(throughput summary: )?\S+ requests per second$", |row, _| {
            first_number(row.trim_start_matches("throughput summary: "))
        });
        let (_, table) = compared.sections("avg min p50 ");
        let row = table.first().and_then(|table| {
            table.rows(r"\d\S*( \S+){5}$", |row, _| numbers(row, ' ')).into_iter().next()
        });
        Some(Summary {
            test: banner?,
            rate: *rates.first()?,
            latencies_ms: row.unwrap_or_default(),
        })
    })
}

/// Upper bounds of percentiles in µs, from rows such as `60.00% <= 0.4 milliseconds`.
fn read_bounded_percentiles(lines: &Lines<'_>) -> Vec<(f64, f64)> {
    let pattern = Pattern::new(r"([\d.]+)% <= (.*)");
    let rows = lines.read_fields(|line| {
        let found = pattern.groups(line)?;
        Some((found[1], parse_decimal(found[0]).zip(parse_time_us(found[1], ""))))
    });
    let bound = |percent: f64| Some((percent, rows.iter().find(|(share, _)| *share >= percent)?.1));
    BOUNDED_PERCENTILES.into_iter().filter_map(bound).collect()
}

fn read_redis_benchmark(lines: &Lines<'_>) -> Result<ToolRun, String> {
    if lines.has(".*Error from server") {
        return Err("redis-benchmark reports “Error from server”".into());
    }
    let Some(Summary { test: name, rate, latencies_ms }) = read_summary(lines) else {
        return Ok(ToolRun::default());
    };
    let us = |index: usize| Some((*latencies_ms.get(index)?)? * US_PER_MS);
    let leading_number = |label| lines.rows(label, |row, _| first_number(row)).into_iter().next();
    let count = leading_number(r"\S+ requests completed in");
    let latency = "from sending a request, or a pipeline of them, to its first response";
    let mut draft =
        new_draft("redis-benchmark", "ms", latency, [count.unwrap_or(DEFAULT_REQUESTS), rate]);
    if let Some(draft) = &mut draft {
        let is_preparation = name.contains("(needed to");
        let test = crate::error::truncate_to_line(
            name.split(" (").next().filter(|_| !is_preparation).unwrap_or(name),
        );
        let is_read = READS.iter().any(|read| test.to_uppercase().starts_with(read));
        let op_node = draft.op_node_index(
            &test,
            if is_read { OperationKind::Read } else { OperationKind::Write },
            "",
        );
        let requests = count.unwrap_or(DEFAULT_REQUESTS) as u64;
        draft.add_requests(op_node, RequestOutcome::Ok, requests);
        draft.clients_planned = leading_number(r"\S+ parallel clients").map(|n| n as u32);
        draft.environment.push(("test".into(), test));
        draft.environment.extend(
            leading_number(r"\S+ bytes payload")
                .map(|size| ("payload".into(), format!("{size} bytes"))),
        );
        let mut points = Vec::from_iter(
            PERCENTILES.into_iter().zip(1..).filter_map(|(p, index)| Some((p, us(index)?))),
        );
        if points.is_empty() && lines.has(r"[\d.]+% <= ") {
            points = read_bounded_percentiles(lines);
            let step_us = if lines.has(r"[\d.]+% <= \d+\.") { 100.0 } else { US_PER_MS };
            super::note_coarse_latencies(draft, step_us);
            draft.warn("Its percentiles are upper bounds, from the printed distribution.");
        }
        let reported = ReportedLatency {
            count: requests,
            mean_us: mean_us(us(0)),
            max_us: us(5).and_then(whole_us),
            percentiles: whole_percentiles(points),
            ..ReportedLatency::default()
        };
        reported.add_for_sole_operation(draft, op_node);
        if count.is_none() {
            draft.environment.push((ASSUMED_DURATION.into(), "that of 100,000 requests".into()));
            draft.warn("With -q or --csv, redis-benchmark prints only rates and latencies. The count and the duration assume its default of 100,000 requests.");
        }
    }
    let median = us(2).map(|us| MetricValue::latency(format!("{name} p50"), us, MEDIAN_QUANTILE));
    Ok(ToolRun {
        values: vec![Some(MetricValue::rate(name, rate)), median],
        drafts: Vec::from_iter(draft),
        ..ToolRun::default()
    })
}
