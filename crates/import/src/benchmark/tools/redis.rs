//! The output of redis-benchmark: plain, `-q` and `--csv`. It runs its tests one after another, so
//! each is a run.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::ASSUMED_DURATION;

use super::{Tool, ToolRun, US_PER_MS, mean_us, new_draft, whole_us};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::{Lines, parse_decimal};
use crate::tools::json_summary::ReportedLatency;

pub(in crate::benchmark) const REDIS_BENCHMARK: Tool = Tool {
    name: "redis-benchmark",
    markers: &[" requests completed in ", " requests per second, p50=", "\"test\",\"rps\""],
    signature: r#"\d+ requests completed in [\d.]+ seconds$|.*: [\d.]+ requests per second, p50=|".+"(,"[\d.]+"){7}$"#,
    starts: r#"====== .* ======$|.*: [\d.]+ requests per second, p50=|".+"(,"[\d.]+"){7}$"#,
    settings: r#"\d+ (parallel clients|bytes payload|requests completed)|keep alive:|host configuration|multi-thread:|threads:|cluster mode:|node \[|.*: rps=|"test","rps"|avg min p50|====== "#,
    details: r"[\d.]+% <=",
    has_several_tests: true,
    read: read_redis_benchmark,
};

const DEFAULT_REQUESTS: f64 = 100_000.0;
/// The percentiles in its summary, between the mean and the maximum.
const PERCENTILES: [f64; 4] = [0.0, 50.0, 95.0, 99.0];
const READS: [&str; 6] = ["GET", "PING", "LRANGE", "MGET", "HGET", "EXISTS"];

/// The test's name, its rate, and the texts of its mean and its percentiles, which may be empty.
fn read_summary(lines: Lines<'_>) -> Option<(&str, f64, Vec<&str>)> {
    if let Some(found) =
        lines.take_all(r"(.*): ([\d.]+) requests per second, p50=([\d.]+) msec").pop()
    {
        return Some((found[0], parse_decimal(found[1])?, vec!["", "", found[2]]));
    }
    if let Some(found) = lines.take_all(r#""(.+?)","([\d.]+)",((?:"[\d.]+",?){6})$"#).pop() {
        let cells = found[2].split(',').map(|cell| cell.trim_matches('"'));
        return Some((found[0], parse_decimal(found[1])?, cells.collect()));
    }
    let name = lines.find_all("====== (.*) ======$").first()?.1[0];
    let rate = lines.take_number(r"(?:throughput summary: )?([\d.]+) requests per second$")?;
    let row = lines.take_all(r"((?:[\d.]+ ){5}[\d.]+)$").pop();
    Some((name, rate, row.iter().flat_map(|row| row[0].split(' ')).collect()))
}

fn read_redis_benchmark(lines: Lines<'_>) -> Result<ToolRun, String> {
    if lines.find(".*Error from server").is_some() {
        return Err("redis-benchmark reports “Error from server”".into());
    }
    let Some((name, rate, cells)) = read_summary(lines) else { return Ok(ToolRun::default()) };
    let us = |index: usize| Some(parse_decimal(cells.get(index)?)? * US_PER_MS);
    let count = lines.find_number(r"(\d+) requests completed in");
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
        draft.clients_planned = lines.find_number(r"(\d+) parallel clients").map(|n| n as u32);
        draft.environment.push(("test".into(), test));
        draft.environment.extend(
            lines.find(r"(\d+ bytes) payload").map(|found| ("payload".into(), found[0].into())),
        );
        let points =
            PERCENTILES.iter().zip(1..).filter_map(|(p, index)| Some((*p, whole_us(us(index)?)?)));
        let reported = ReportedLatency {
            count: requests,
            mean_us: mean_us(us(0)),
            max_us: us(5).and_then(whole_us),
            percentiles: points.collect(),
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
        draft,
        ..ToolRun::default()
    })
}
