//! The output of redis-benchmark: plain, `-q` and `--csv`. It runs its tests one after another, so
//! each is a run.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::ASSUMED_DURATION;

use super::drafts::{mean_us, new_draft, note_coarse_latencies, whole_percentiles, whole_us};
use super::{Tool, ToolRun, US_PER_MS};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::pattern::Pattern;
use crate::benchmark::text::Lines;
use crate::benchmark::units::{first_number, parse_decimal, parse_time_us};
use crate::draft::{LatencyDefinition, RunDraft};
use crate::quotation::quote_line;
use crate::tools::reported_latency::ReportedLatency;

pub(in crate::benchmark) const REDIS_BENCHMARK: Tool = Tool {
    name: "redis-benchmark",
    markers: &[
        &[" requests completed in "],
        &[" requests per second, p50="],
        &["ET:", "requests per second"],
        &["\"test\",\"rps\""],
    ],
    signature: r#"\d+ requests completed in [\d.]+ seconds$|.*: [\d.]+ requests per second, p50=|[A-Z].*: [\d.]+ requests per second$|".+"(,"[\d.]+"){7}$"#,
    starts: r#"====== .* ======$|.*: [\d.]+ requests per second, p50=|[A-Z].*: [\d.]+ requests per second$|".+"(,"[\d.]+"){7}$"#,
    sections: "",
    header: "====== ",
    settings: r#"\d+ (parallel clients|bytes payload|requests completed)|keep alive:|host configuration|multi-thread:|threads:|cluster mode:|node \[|.*: rps=|"test","rps"|avg min p50|====== "#,
    details: r"[\d.]+% <=",
    has_several_tests: true,
    may_be_list_items: false,
    read: read_redis_benchmark,
};

const DEFAULT_REQUESTS: f64 = 100_000.0;
const LATENCY_DEFINITION: LatencyDefinition = LatencyDefinition::without_scope(
    "from sending a request, or a pipeline of them, to its first response",
);
/// The step of a distribution that is printed with one decimal of a millisecond.
const FINE_STEP_US: f64 = 100.0;
/// The cells of a CSV row after the test's name: the rate and the [`Latencies`].
const CSV_NUMBER_CELLS: usize = 7;
/// The starts of the names of tests that only read.
const READS: [&str; 6] = ["GET", "PING", "LRANGE", "MGET", "HGET", "EXISTS"];

/// The percentiles that are taken from the cumulative distribution of versions before 6.2.
const BOUNDED_PERCENTILES: [f64; 5] = [50.0, 90.0, 95.0, 99.0, 99.9];

struct Summary<'a> {
    test: &'a str,
    rate: f64,
    latencies: Latencies,
}

/// In µs.
#[derive(Default)]
struct Latencies {
    mean: Option<f64>,
    min: Option<f64>,
    p50: Option<f64>,
    p95: Option<f64>,
    p99: Option<f64>,
    max: Option<f64>,
}

impl Latencies {
    /// The columns of the table and of the CSV, ms.
    fn from_columns(columns_ms: &[f64]) -> Latencies {
        let [mean, min, p50, p95, p99, max] =
            std::array::from_fn(|index| columns_ms.get(index).map(|ms| ms * US_PER_MS));
        Latencies { mean, min, p50, p95, p99, max }
    }

    fn percentiles(&self) -> Vec<(f64, f64)> {
        let all = [(0.0, self.min), (50.0, self.p50), (95.0, self.p95), (99.0, self.p99)];
        all.into_iter().filter_map(|(percent, us)| Some((percent, us?))).collect()
    }
}

fn parse_numbers(row: &str, separator: char) -> Option<Vec<f64>> {
    row.split(separator).map(|cell| parse_decimal(cell.trim_matches('"'))).collect()
}

fn read_summary<'a>(lines: &Lines<'a>) -> Option<Summary<'a>> {
    let compared = lines.compared();
    let quiet = compared.rows(r".*: \S+ requests per second, p50=", |label, median| {
        let (test, rate) = label.rsplit_once(": ")?;
        // Converted through ms, as in the other formats, so that all are rounded alike.
        let median_ms = parse_time_us(median, "")? / US_PER_MS;
        let latencies = Latencies { p50: Some(median_ms * US_PER_MS), ..Latencies::default() };
        Some(Summary { test, rate: first_number(rate)?, latencies })
    });
    // Before version 6.2, `-q` prints no latency.
    let older_quiet = compared.rows(r"[A-Z].*: \S+ requests per second$", |label, _| {
        let (test, rate) = label.rsplit_once(": ")?;
        Some(Summary { test, rate: first_number(rate)?, latencies: Latencies::default() })
    });
    let csv = compared
        .except(r#""test","rps""#)
        .rows(r#"".+"(,"[^",]*"){7}$"#, |row, _| parse_csv_row(row));
    quiet.into_iter().chain(older_quiet).chain(csv).next().or_else(|| read_plain_summary(&compared))
}

/// The test's name may contain commas and quotes, so the cells are counted from the end.
fn parse_csv_row(row: &str) -> Option<Summary<'_>> {
    let (numbers_at, _) = row.rmatch_indices(",\"").nth(CSV_NUMBER_CELLS - 1)?;
    let (quoted_test, cells) = row.split_at(numbers_at);
    let numbers = parse_numbers(&cells[1..], ',')?;
    let (rate, latencies_ms) = numbers.split_first()?;
    Some(Summary {
        test: &quoted_test[1..quoted_test.len() - 1],
        rate: *rate,
        latencies: Latencies::from_columns(latencies_ms),
    })
}

fn read_plain_summary<'a>(compared: &Lines<'a>) -> Option<Summary<'a>> {
    let banner = compared
        .all
        .iter()
        .find_map(|line| line.text.strip_prefix("====== ")?.strip_suffix(" ======"));
    let rates = compared.rows(r"(throughput summary: )?\S+ requests per second$", |row, _| {
        first_number(row.trim_start_matches("throughput summary: "))
    });
    let (_, tables) = compared.sections("avg min p50 ");
    let columns_ms = tables.first().and_then(|table| {
        table.rows(r"\d\S*( \S+){5}$", |row, _| parse_numbers(row, ' ')).into_iter().next()
    });
    Some(Summary {
        test: banner?,
        rate: *rates.first()?,
        latencies: Latencies::from_columns(&columns_ms.unwrap_or_default()),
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
    let Some(summary) = read_summary(lines) else { return Ok(ToolRun::default()) };
    let Summary { test, rate, latencies } = &summary;
    let median =
        latencies.p50.map(|us| MetricValue::latency(format!("{test} p50"), us, MEDIAN_QUANTILE));
    Ok(ToolRun {
        values: vec![Some(MetricValue::rate(*test, *rate)), median],
        drafts: Vec::from_iter(build_draft(lines, &summary)),
        test: Some(short_test_name(test)),
        ..ToolRun::default()
    })
}

fn leading_number(lines: &Lines<'_>, label: &str) -> Option<f64> {
    lines.rows(label, |row, _| first_number(row)).into_iter().next()
}

/// The name without its remark in parentheses, unless that marks it as the preparation of another
/// test.
fn short_test_name(name: &str) -> String {
    let short = match name.split_once(" (") {
        Some((short, _)) if !name.contains("(needed to") => short,
        _ => name,
    };
    quote_line(short)
}

fn build_draft(lines: &Lines<'_>, summary: &Summary<'_>) -> Option<RunDraft> {
    let printed_count = leading_number(lines, r"\S+ requests completed in");
    let count = printed_count.unwrap_or(DEFAULT_REQUESTS);
    let mut draft = new_draft("redis-benchmark", "ms", LATENCY_DEFINITION, count, summary.rate)?;

    let test = short_test_name(summary.test);
    let is_read = READS.iter().any(|read| test.to_uppercase().starts_with(read));
    let kind = if is_read { OperationKind::Read } else { OperationKind::Write };
    let op_node = draft.op_node_index(&test, Some(kind), "");
    draft.add_requests(op_node, RequestOutcome::Ok, count as u64);
    draft.clients_planned = leading_number(lines, r"\S+ parallel clients").map(|n| n as u32);
    draft.environment.push(("test".into(), test.into()));
    if let Some(size) = leading_number(lines, r"\S+ bytes payload") {
        draft.environment.push(("payload".into(), format!("{size} bytes").into()));
    }

    let mut points = summary.latencies.percentiles();
    if points.is_empty() && lines.has(r"[\d.]+% <= ") {
        points = read_bounded_percentiles(lines);
        let step_us = if lines.has(r"[\d.]+% <= \d+\.") { FINE_STEP_US } else { US_PER_MS };
        note_coarse_latencies(&mut draft, step_us);
        draft.warn("Its percentiles are upper bounds, from the printed distribution.");
    }
    let reported = ReportedLatency {
        count: count as u64,
        mean_us: mean_us(summary.latencies.mean),
        max_us: summary.latencies.max.and_then(whole_us),
        percentiles: whole_percentiles(points),
        ..ReportedLatency::default()
    };
    reported.add_for_sole_operation(&mut draft, op_node);

    if printed_count.is_none() {
        draft.environment.push((ASSUMED_DURATION.into(), "that of 100,000 requests".into()));
        draft.warn("With -q or --csv, redis-benchmark prints only rates and latencies. The count and the duration assume its default of 100,000 requests.");
    }
    Some(draft)
}
