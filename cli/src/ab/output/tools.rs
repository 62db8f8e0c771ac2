//! Parses the default output of well-known benchmark tools.
//!
//! Each parser extracts the throughput, the typical and the tail latency, and the failures. It
//! ignores settings such as the duration. Metrics keep the names that the tool prints.

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use fwit_analysis::experiment::view::MetricUnit;
use regex_lite::Regex;

use super::units::{parse_duration_us, parse_number, per_second_factor, time_unit_us};
use super::{MEDIAN_QUANTILE, MetricValue, ParsedBenchmarkOutput};

const US_PER_MS: f64 = 1e3;
const US_PER_SECOND: f64 = 1e6;

struct BenchmarkTool {
    name: &'static str,
    /// A regular expression that only this tool's output matches.
    signature: &'static str,
    /// Whether the signature appears exactly once per run of the tool.
    has_one_signature_per_run: bool,
    parse: fn(&str) -> Result<ParsedBenchmarkOutput>,
}

const TOOLS: [BenchmarkTool; 8] = [
    BenchmarkTool {
        name: "pgbench",
        signature: "^number of transactions actually processed:",
        has_one_signature_per_run: true,
        parse: parse_pgbench,
    },
    BenchmarkTool {
        name: "sysbench",
        signature: "^Threads fairness:",
        has_one_signature_per_run: true,
        parse: parse_sysbench,
    },
    BenchmarkTool {
        name: "redis-benchmark",
        signature: r#"^ +\d+ requests completed in |^\S.*: [\d.]+ requests per second, p50=|^"test","rps""#,
        has_one_signature_per_run: false,
        parse: parse_redis_benchmark,
    },
    BenchmarkTool {
        name: "hey",
        signature: r"^Details \(average, fastest, slowest\):",
        has_one_signature_per_run: true,
        parse: parse_hey,
    },
    BenchmarkTool {
        name: "ApacheBench",
        signature: r"^Complete requests: +\d",
        has_one_signature_per_run: true,
        parse: parse_apache_bench,
    },
    BenchmarkTool {
        name: "k6",
        signature: r"^\W*iteration_duration\.*: +avg=",
        has_one_signature_per_run: true,
        parse: parse_k6,
    },
    BenchmarkTool {
        name: "Locust",
        signature: r"# reqs +# fails +\|",
        has_one_signature_per_run: false,
        parse: parse_locust,
    },
    BenchmarkTool {
        name: "go test",
        signature: r"^Benchmark\S*\s+\d+\s+[\d.]+ ns/op",
        has_one_signature_per_run: false,
        parse: parse_go_test,
    },
];

/// Parses the output of a known tool. Returns `None` for any other output.
///
/// # Errors
/// When the tool reports that it failed.
pub(super) fn parse_known_tool_output(text: &str) -> Result<Option<ParsedBenchmarkOutput>> {
    let mut known = TOOLS.iter().map(|tool| (tool, capture_groups(text, tool.signature).len()));
    let Some((tool, count)) = known.find(|(_, count)| *count > 0) else { return Ok(None) };
    let mut output = (tool.parse)(text)?;
    // If the tool ran several times, the last run counts.
    let mut names = BTreeSet::new();
    let values = std::mem::take(&mut output.values);
    let total = values.len();
    output.values =
        values.into_iter().rev().filter(|v| names.insert(v.number.name.clone())).collect();
    output.values.reverse();
    output.tool = Some(tool.name.into());
    if tool.has_one_signature_per_run && count > 1 || output.values.len() < total {
        output
            .warnings
            .push(format!("{} ran several times. Only its last results are compared.", tool.name));
    }
    let others = known.filter(|(_, count)| *count > 0);
    output
        .warnings
        .extend(others.map(|(other, _)| format!("The output of {} is ignored.", other.name)));
    Ok(Some(output))
}

/// The capture groups of each match, without the whole match. `^` and `$` match at line boundaries.
fn capture_groups<'t>(text: &'t str, pattern: &str) -> Vec<Vec<&'t str>> {
    // The patterns are constants and the tests cover them, so they compile.
    let Ok(regex) = Regex::new(&format!("(?m){pattern}")) else { return Vec::new() };
    let groups = |found: regex_lite::Captures<'t>| {
        found.iter().skip(1).map(|group| group.map_or("", |group| group.as_str())).collect()
    };
    regex.captures_iter(text).map(groups).collect()
}

/// These tools never print thousands separators, so a comma is a decimal separator.
fn parse_decimal(text: &str) -> Option<f64> {
    Some(parse_number(&text.replace(',', "."))?.0)
}

/// The number in the first group of the last match.
fn last_matched_number(text: &str, pattern: &str) -> Option<f64> {
    parse_decimal(capture_groups(text, pattern).last()?.first()?)
}

fn failed_fraction(failed: f64, total: f64) -> Option<f64> {
    (total > 0.0).then(|| (failed / total).clamp(0.0, 1.0))
}

fn build_parsed_output(
    values: impl IntoIterator<Item = Option<MetricValue>>,
    failed_share: Option<f64>,
) -> ParsedBenchmarkOutput {
    let values = values.into_iter().flatten().collect();
    ParsedBenchmarkOutput { values, failed_share, ..ParsedBenchmarkOutput::default() }
}

fn parse_pgbench(text: &str) -> Result<ParsedBenchmarkOutput> {
    let processed = last_matched_number(text, r"^number of transactions actually processed: (\d+)");
    let failed =
        last_matched_number(text, r"^number of failed transactions: (\d+)").unwrap_or_default();
    let values = [
        last_matched_number(text, r"^tps = (\S+)").map(|tps| MetricValue::rate("tps", tps)),
        last_matched_number(text, r"^latency average ?[=:] (\S+) ms")
            .map(|ms| MetricValue::latency("latency average", ms * US_PER_MS, MEDIAN_QUANTILE)),
    ];
    Ok(build_parsed_output(values, failed_fraction(failed, failed + processed.unwrap_or_default())))
}

fn parse_sysbench(text: &str) -> Result<ParsedBenchmarkOutput> {
    let rate = |name: &str, pattern: &str| {
        Some(MetricValue::rate(name, last_matched_number(text, pattern)?))
    };
    let events = || {
        let seconds = last_matched_number(text, r"^ +(?:total time|time elapsed): +([\d.]+)s")
            .filter(|s| *s > 0.0)?;
        Some(MetricValue::rate(
            "events per second",
            last_matched_number(text, r"total number of events: +(\d+)")? / seconds,
        ))
    };
    let transactions = rate("transactions", r"^ +transactions: +\d+ +\(([\d.]+) per sec");
    let tail =
        capture_groups(text, r"^ +((\d+)th percentile): +([\d.]+)").pop().and_then(|found| {
            Some(MetricValue::latency(
                found[0],
                parse_decimal(found[2])? * US_PER_MS,
                parse_decimal(found[1])? / 100.0,
            ))
        });
    // sysbench retries these transactions, so they are compared, but do not fail the period.
    let errors = rate("ignored errors", r"^ +ignored errors: +\d+ +\(([\d.]+) per sec");
    let values = [
        transactions.or_else(events),
        rate("queries", r"^ +queries: +\d+ +\(([\d.]+) per sec"),
        rate("reads/s", r"^ +reads/s: +([\d.]+)"),
        rate("writes/s", r"^ +writes/s: +([\d.]+)"),
        rate("fsyncs/s", r"^ +fsyncs/s: +([\d.]+)"),
        last_matched_number(text, r"^ +avg: +([\d.]+)")
            .map(|ms| MetricValue::latency("avg", ms * US_PER_MS, MEDIAN_QUANTILE)),
        tail,
        errors.map(MetricValue::into_failure_metric),
    ];
    Ok(build_parsed_output(values, None))
}

fn parse_redis_benchmark(text: &str) -> Result<ParsedBenchmarkOutput> {
    if let Some(error) = capture_groups(text, "^(Error from server)").first() {
        bail!("redis-benchmark reports “{}”", error[0]);
    }
    // Each format has the test's name, its rate, and its median in ms.
    let formats = [
        r#"^"([^"]+)","([\d.]+)","[\d.]+","[\d.]+","([\d.]+)""#,
        r"^(\S.*): ([\d.]+) requests per second, p50=([\d.]+) msec",
        r"^====== (.+) ======$(?s:.*?)throughput summary: ([\d.]+) .*\n.*\n.*\n +\S+ +\S+ +([\d.]+)",
        r"^====== (.+) ======$(?s:.*?)^([\d.]+) requests per second()",
    ];
    let tests =
        formats.iter().map(|format| capture_groups(text, format)).find(|tests| !tests.is_empty());
    let values = tests.unwrap_or_default().into_iter().flat_map(|test| {
        let median =
            |ms| MetricValue::latency(format!("{} p50", test[0]), ms * US_PER_MS, MEDIAN_QUANTILE);
        [
            parse_decimal(test[1]).map(|rate| MetricValue::rate(test[0], rate)),
            parse_decimal(test[2]).map(median),
        ]
    });
    Ok(build_parsed_output(values, None))
}

fn parse_hey(text: &str) -> Result<ParsedBenchmarkOutput> {
    let text = text.rsplit_once("Summary:").map_or(text, |(_, last_run)| last_run);
    let (mut failed, mut total) = (0.0, 0.0);
    for status in capture_groups(text, r"^ +\[(\d{3})\]\s+(\d+) responses") {
        let count = parse_decimal(status[1]).unwrap_or_default();
        total += count;
        failed += if status[0] >= "400" { count } else { 0.0 };
    }
    let (_, errors) = text.split_once("Error distribution:").unwrap_or_default();
    let errors: f64 =
        capture_groups(errors, r"^ +\[(\d+)\]").iter().filter_map(|e| parse_decimal(e[0])).sum();
    let latency = |name, pattern, p| {
        Some(MetricValue::latency(name, last_matched_number(text, pattern)? * US_PER_SECOND, p))
    };
    let values = [
        last_matched_number(text, r"^ +Requests/sec:\s+(\S+)")
            .map(|rate| MetricValue::rate("Requests/sec", rate)),
        latency("Average", r"^ +Average:\s+(\S+) secs", MEDIAN_QUANTILE),
        latency("95%", r"^ +95%+ in (\S+) secs", 0.95),
    ];
    Ok(build_parsed_output(values, failed_fraction(failed + errors, total + errors)))
}

fn parse_apache_bench(text: &str) -> Result<ParsedBenchmarkOutput> {
    let text = text.rfind("Complete requests:").map_or(text, |last_run| &text[last_run..]);
    let count = |pattern| last_matched_number(text, pattern).unwrap_or_default();
    // ApacheBench counts a body as failed if its length differs from that of the first one.
    let failed = count(r"^Failed requests: +(\d+)") - count(r"^ +\(Connect: .*Length: (\d+)")
        + count(r"^Non-2xx responses: +(\d+)")
        + count(r"^Write errors: +(\d+)");
    let latency = |name, pattern, p| {
        Some(MetricValue::latency(name, last_matched_number(text, pattern)? * US_PER_MS, p))
    };
    let values = [
        last_matched_number(text, r"^Requests per second: +(\S+)")
            .map(|r| MetricValue::rate("Requests per second", r)),
        latency("Time per request", r"^Time per request: +(\S+) \[ms\] \(mean\)", MEDIAN_QUANTILE),
        latency("95%", r"^ +95% +(\d+)", 0.95),
    ];
    Ok(build_parsed_output(values, failed_fraction(failed, count(r"^Complete requests: +(\d+)"))))
}

fn parse_k6(text: &str) -> Result<ParsedBenchmarkOutput> {
    let mut values = Vec::new();
    for name in ["http_reqs", "iterations"] {
        let rate = last_matched_number(text, &format!(r"^\W*{name}\.*: +\d+ +([\d.]+)/s"));
        values.push(rate.map(|rate| MetricValue::rate(name, rate)));
    }
    let time = |text: &str| {
        let (value, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.')?);
        parse_duration_us(parse_decimal(value)?, unit)
    };
    let mut trends = capture_groups(text, r"^\W*(\w+)\.*: +avg=.*?med=(\S+)(?:.*?p\(95\)=(\S+))?");
    // The phases of a request are parts of its duration, and an iteration includes the sleeps.
    trends.retain(|trend| trend[0] == "http_req_duration" || !trend[0].starts_with("http_req_"));
    if trends.iter().any(|trend| trend[0].ends_with("_req_duration")) {
        trends.retain(|trend| trend[0] != "iteration_duration");
    }
    for trend in trends {
        for (statistic, text, p) in [("med", trend[1], MEDIAN_QUANTILE), ("p(95)", trend[2], 0.95)]
        {
            let name = format!("{} {statistic}", trend[0]);
            values.push(time(text).map(|us| MetricValue::latency(name, us, p)));
        }
    }
    let percent = |name: &str| {
        Some(last_matched_number(text, &format!(r"^\W*{name}\.*: +([\d.]+)%"))? / 100.0)
    };
    let failed_checks = percent("checks_failed").or_else(|| Some(1.0 - percent("checks")?));
    values.push(
        failed_checks.map(|share| MetricValue::failure_percentage("failed checks", share.max(0.0))),
    );
    Ok(build_parsed_output(values, percent("http_req_failed")))
}

fn parse_locust(text: &str) -> Result<ParsedBenchmarkOutput> {
    // Requests, failures, average, and requests per second.
    let totals = r"^ +Aggregated +(\d+) +(\d+)\([\d.]+%\) +\| +(\d+) +\d+ +\d+ +\d+ +\| +([\d.]+)";
    let totals = capture_groups(text, totals).pop().unwrap_or_default();
    let column = |index: usize| parse_decimal(totals.get(index)?);
    let p95 = last_matched_number(text, r"^ +Aggregated(?: +\d+){5} +(\d+)(?: +\d+){6} *$");
    let values = [
        column(3).map(|rate| MetricValue::rate("req/s", rate)),
        column(2).map(|ms| MetricValue::latency("Avg", ms * US_PER_MS, MEDIAN_QUANTILE)),
        p95.map(|ms| MetricValue::latency("95%", ms * US_PER_MS, 0.95)),
    ];
    Ok(build_parsed_output(
        values,
        column(1).zip(column(0)).and_then(|(failed, total)| failed_fraction(failed, total)),
    ))
}

fn parse_go_test(text: &str) -> Result<ParsedBenchmarkOutput> {
    if let Some(failure) = capture_groups(text, r"^(--- FAIL: \S+|FAIL\b)").first() {
        bail!("go test reports “{}”", failure[0]);
    }
    let packages = capture_groups(text, "^pkg: ").len();
    let (mut package, mut sums) = ("", Vec::<(MetricValue, f64)>::new());
    for line in capture_groups(text, r"^pkg: (\S+)|^(Benchmark\S*?)(?:-\d+)?\s+\d+\s+(\S+ ns/op.*)")
    {
        if !line[0].is_empty() {
            package = line[0];
            continue;
        }
        let name = if packages > 1 { format!("{package}.{}", line[1]) } else { line[1].into() };
        let fields: Vec<&str> = line[2].split_whitespace().collect();
        for found in
            fields.as_chunks().0.iter().filter_map(|[v, unit]| parse_go_metric(&name, v, unit))
        {
            // With `-count`, a benchmark has several lines.
            match sums.iter_mut().find(|(sum, _)| sum.number == found.number) {
                Some((sum, count)) => (sum.value, *count) = (sum.value + found.value, *count + 1.0),
                None => sums.push((found, 1.0)),
            }
        }
    }
    let means =
        sums.into_iter().map(|(sum, count)| Some(MetricValue { value: sum.value / count, ..sum }));
    Ok(build_parsed_output(means, None))
}

/// One column of a Go benchmark. `MB/s` follows from the time, so it is left out.
fn parse_go_metric(benchmark: &str, value: &str, unit: &str) -> Option<MetricValue> {
    let (value, name) = (parse_decimal(value)?, format!("{benchmark} {unit}"));
    let time =
        unit.split(['/', '-']).find_map(time_unit_us).filter(|_| per_second_factor(unit).is_none());
    let found = match (unit, time, per_second_factor(unit)) {
        ("ns/op", Some(us), _) => MetricValue::new(benchmark, MetricUnit::Micros, value * us),
        ("MB/s", ..) => return None,
        (_, Some(us), _) => MetricValue::new(name, MetricUnit::Micros, value * us),
        (_, _, Some(factor)) => MetricValue::rate(name, value * factor),
        _ if unit.ends_with("/op") => MetricValue::new(name, MetricUnit::Plain, value),
        _ => return None,
    };
    let is_failure = ["err", "fail", "timeout"].iter().any(|word| unit.starts_with(word));
    Some(if is_failure { found.into_failure_metric() } else { found })
}
