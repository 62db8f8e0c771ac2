//! Reads the default output of well-known benchmark programs.
//!
//! Each reader takes the throughput, the central and the tail latency, and the failures. It leaves
//! out settings such as the duration. Names are those that the program prints.

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use fwit_report::experiment::view::MetricUnit;
use regex_lite::Regex;

use super::units::{duration, parse_number, rate_factor, time_unit};
use super::{MEDIAN, NumberValue, PeriodOutput};

const MS: f64 = 1e3;
const SECOND: f64 = 1e6;

struct Tool {
    name: &'static str,
    /// A regular expression that only this program's output matches.
    signature: &'static str,
    /// Whether the signature appears once per run of the program.
    is_once: bool,
    read: fn(&str) -> Result<PeriodOutput>,
}

const TOOLS: [Tool; 8] = [
    Tool {
        name: "pgbench",
        signature: "^number of transactions actually processed:",
        is_once: true,
        read: pgbench,
    },
    Tool { name: "sysbench", signature: "^Threads fairness:", is_once: true, read: sysbench },
    Tool {
        name: "redis-benchmark",
        signature: r#"^ +\d+ requests completed in |^\S.*: [\d.]+ requests per second, p50=|^"test","rps""#,
        is_once: false,
        read: redis_benchmark,
    },
    Tool {
        name: "hey",
        signature: r"^Details \(average, fastest, slowest\):",
        is_once: true,
        read: hey,
    },
    Tool {
        name: "ApacheBench",
        signature: r"^Complete requests: +\d",
        is_once: true,
        read: apache_bench,
    },
    Tool { name: "k6", signature: r"^\W*iteration_duration\.*: +avg=", is_once: true, read: k6 },
    Tool { name: "Locust", signature: r"# reqs +# fails +\|", is_once: false, read: locust },
    Tool {
        name: "go test",
        signature: r"^Benchmark\S*\s+\d+\s+[\d.]+ ns/op",
        is_once: false,
        read: go_test,
    },
];

/// The results in the output of a known program; `None` for any other output.
///
/// # Errors
/// When the program reports that it failed.
pub(super) fn read(text: &str) -> Result<Option<PeriodOutput>> {
    let mut known = TOOLS.iter().map(|tool| (tool, matches(text, tool.signature).len()));
    let Some((tool, count)) = known.find(|(_, count)| *count > 0) else { return Ok(None) };
    let mut output = (tool.read)(text)?;
    // Of several runs, the last one counts.
    let mut names = BTreeSet::new();
    let values = std::mem::take(&mut output.values);
    let all = values.len();
    output.values =
        values.into_iter().rev().filter(|v| names.insert(v.number.name.clone())).collect();
    output.values.reverse();
    output.tool = Some(tool.name.into());
    if tool.is_once && count > 1 || output.values.len() < all {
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

/// The groups of each match, without the whole match. `^` and `$` are the ends of lines.
fn matches<'t>(text: &'t str, pattern: &str) -> Vec<Vec<&'t str>> {
    // The patterns are constants, which the tests use.
    let Ok(regex) = Regex::new(&format!("(?m){pattern}")) else { return Vec::new() };
    let groups = |found: regex_lite::Captures<'t>| {
        found.iter().skip(1).map(|group| group.map_or("", |group| group.as_str())).collect()
    };
    regex.captures_iter(text).map(groups).collect()
}

/// These programs never separate thousands, so a comma is a decimal separator.
fn number(text: &str) -> Option<f64> {
    Some(parse_number(&text.replace(',', "."))?.0)
}

/// The number in the first group of the last match.
fn last(text: &str, pattern: &str) -> Option<f64> {
    number(matches(text, pattern).last()?.first()?)
}

fn share(failed: f64, all: f64) -> Option<f64> {
    (all > 0.0).then(|| (failed / all).clamp(0.0, 1.0))
}

fn output(
    values: impl IntoIterator<Item = Option<NumberValue>>,
    failed_share: Option<f64>,
) -> PeriodOutput {
    let values = values.into_iter().flatten().collect();
    PeriodOutput { values, failed_share, ..PeriodOutput::default() }
}

fn pgbench(text: &str) -> Result<PeriodOutput> {
    let processed = last(text, r"^number of transactions actually processed: (\d+)");
    let failed = last(text, r"^number of failed transactions: (\d+)").unwrap_or_default();
    let values = [
        last(text, r"^tps = (\S+)").map(|tps| NumberValue::rate("tps", tps)),
        last(text, r"^latency average ?[=:] (\S+) ms")
            .map(|ms| NumberValue::latency("latency average", ms * MS, MEDIAN)),
    ];
    Ok(output(values, share(failed, failed + processed.unwrap_or_default())))
}

fn sysbench(text: &str) -> Result<PeriodOutput> {
    let rate = |name: &str, pattern: &str| Some(NumberValue::rate(name, last(text, pattern)?));
    let events = || {
        let seconds =
            last(text, r"^ +(?:total time|time elapsed): +([\d.]+)s").filter(|s| *s > 0.0)?;
        Some(NumberValue::rate(
            "events per second",
            last(text, r"total number of events: +(\d+)")? / seconds,
        ))
    };
    let transactions = rate("transactions", r"^ +transactions: +\d+ +\(([\d.]+) per sec");
    let tail = matches(text, r"^ +((\d+)th percentile): +([\d.]+)").pop().and_then(|found| {
        Some(NumberValue::latency(found[0], number(found[2])? * MS, number(found[1])? / 100.0))
    });
    // sysbench retries these transactions, so they are compared, but do not fail the period.
    let errors = rate("ignored errors", r"^ +ignored errors: +\d+ +\(([\d.]+) per sec");
    let values = [
        transactions.or_else(events),
        rate("queries", r"^ +queries: +\d+ +\(([\d.]+) per sec"),
        rate("reads/s", r"^ +reads/s: +([\d.]+)"),
        rate("writes/s", r"^ +writes/s: +([\d.]+)"),
        rate("fsyncs/s", r"^ +fsyncs/s: +([\d.]+)"),
        last(text, r"^ +avg: +([\d.]+)").map(|ms| NumberValue::latency("avg", ms * MS, MEDIAN)),
        tail,
        errors.map(NumberValue::into_failures),
    ];
    Ok(output(values, None))
}

fn redis_benchmark(text: &str) -> Result<PeriodOutput> {
    if let Some(error) = matches(text, "^(Error from server)").first() {
        bail!("redis-benchmark reports “{}”", error[0]);
    }
    // Each format has the test's name, its rate, and its median in ms.
    let formats = [
        r#"^"([^"]+)","([\d.]+)","[\d.]+","[\d.]+","([\d.]+)""#,
        r"^(\S.*): ([\d.]+) requests per second, p50=([\d.]+) msec",
        r"^====== (.+) ======$(?s:.*?)throughput summary: ([\d.]+) .*\n.*\n.*\n +\S+ +\S+ +([\d.]+)",
        r"^====== (.+) ======$(?s:.*?)^([\d.]+) requests per second()",
    ];
    let tests = formats.iter().map(|format| matches(text, format)).find(|tests| !tests.is_empty());
    let values = tests.unwrap_or_default().into_iter().flat_map(|test| {
        let median = |ms| NumberValue::latency(format!("{} p50", test[0]), ms * MS, MEDIAN);
        [number(test[1]).map(|rate| NumberValue::rate(test[0], rate)), number(test[2]).map(median)]
    });
    Ok(output(values, None))
}

fn hey(text: &str) -> Result<PeriodOutput> {
    let text = text.rsplit_once("Summary:").map_or(text, |(_, last_run)| last_run);
    let (mut failed, mut all) = (0.0, 0.0);
    for status in matches(text, r"^ +\[(\d{3})\]\s+(\d+) responses") {
        let count = number(status[1]).unwrap_or_default();
        all += count;
        failed += if status[0] >= "400" { count } else { 0.0 };
    }
    let (_, errors) = text.split_once("Error distribution:").unwrap_or_default();
    let errors: f64 = matches(errors, r"^ +\[(\d+)\]").iter().filter_map(|e| number(e[0])).sum();
    let latency =
        |name, pattern, p| Some(NumberValue::latency(name, last(text, pattern)? * SECOND, p));
    let values = [
        last(text, r"^ +Requests/sec:\s+(\S+)").map(|rate| NumberValue::rate("Requests/sec", rate)),
        latency("Average", r"^ +Average:\s+(\S+) secs", MEDIAN),
        latency("95%", r"^ +95%+ in (\S+) secs", 0.95),
    ];
    Ok(output(values, share(failed + errors, all + errors)))
}

fn apache_bench(text: &str) -> Result<PeriodOutput> {
    let text = text.rfind("Complete requests:").map_or(text, |last_run| &text[last_run..]);
    let count = |pattern| last(text, pattern).unwrap_or_default();
    // ApacheBench counts a body as failed if its length differs from that of the first one.
    let failed = count(r"^Failed requests: +(\d+)") - count(r"^ +\(Connect: .*Length: (\d+)")
        + count(r"^Non-2xx responses: +(\d+)")
        + count(r"^Write errors: +(\d+)");
    let latency = |name, pattern, p| Some(NumberValue::latency(name, last(text, pattern)? * MS, p));
    let values = [
        last(text, r"^Requests per second: +(\S+)")
            .map(|r| NumberValue::rate("Requests per second", r)),
        latency("Time per request", r"^Time per request: +(\S+) \[ms\] \(mean\)", MEDIAN),
        latency("95%", r"^ +95% +(\d+)", 0.95),
    ];
    Ok(output(values, share(failed, count(r"^Complete requests: +(\d+)"))))
}

fn k6(text: &str) -> Result<PeriodOutput> {
    let mut values = Vec::new();
    for name in ["http_reqs", "iterations"] {
        let rate = last(text, &format!(r"^\W*{name}\.*: +\d+ +([\d.]+)/s"));
        values.push(rate.map(|rate| NumberValue::rate(name, rate)));
    }
    let time = |text: &str| {
        let (value, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.')?);
        duration(number(value)?, unit)
    };
    let mut trends = matches(text, r"^\W*(\w+)\.*: +avg=.*?med=(\S+)(?:.*?p\(95\)=(\S+))?");
    // The phases of a request are parts of its duration, and an iteration includes the sleeps.
    trends.retain(|trend| trend[0] == "http_req_duration" || !trend[0].starts_with("http_req_"));
    if trends.iter().any(|trend| trend[0].ends_with("_req_duration")) {
        trends.retain(|trend| trend[0] != "iteration_duration");
    }
    for trend in trends {
        for (statistic, text, p) in [("med", trend[1], MEDIAN), ("p(95)", trend[2], 0.95)] {
            let name = format!("{} {statistic}", trend[0]);
            values.push(time(text).map(|us| NumberValue::latency(name, us, p)));
        }
    }
    let percent = |name: &str| Some(last(text, &format!(r"^\W*{name}\.*: +([\d.]+)%"))? / 100.0);
    let failed_checks = percent("checks_failed").or_else(|| Some(1.0 - percent("checks")?));
    values.push(
        failed_checks.map(|share| NumberValue::failure_share("failed checks", share.max(0.0))),
    );
    Ok(output(values, percent("http_req_failed")))
}

fn locust(text: &str) -> Result<PeriodOutput> {
    // Requests, failures, average, and requests per second.
    let totals = r"^ +Aggregated +(\d+) +(\d+)\([\d.]+%\) +\| +(\d+) +\d+ +\d+ +\d+ +\| +([\d.]+)";
    let totals = matches(text, totals).pop().unwrap_or_default();
    let column = |index: usize| number(totals.get(index)?);
    let p95 = last(text, r"^ +Aggregated(?: +\d+){5} +(\d+)(?: +\d+){6} *$");
    let values = [
        column(3).map(|rate| NumberValue::rate("req/s", rate)),
        column(2).map(|ms| NumberValue::latency("Avg", ms * MS, MEDIAN)),
        p95.map(|ms| NumberValue::latency("95%", ms * MS, 0.95)),
    ];
    Ok(output(values, column(1).zip(column(0)).and_then(|(failed, all)| share(failed, all))))
}

fn go_test(text: &str) -> Result<PeriodOutput> {
    if let Some(failure) = matches(text, r"^(--- FAIL: \S+|FAIL\b)").first() {
        bail!("go test reports “{}”", failure[0]);
    }
    let packages = matches(text, "^pkg: ").len();
    let (mut package, mut sums) = ("", Vec::<(NumberValue, f64)>::new());
    for line in matches(text, r"^pkg: (\S+)|^(Benchmark\S*?)(?:-\d+)?\s+\d+\s+(\S+ ns/op.*)") {
        if !line[0].is_empty() {
            package = line[0];
            continue;
        }
        let name = if packages > 1 { format!("{package}.{}", line[1]) } else { line[1].into() };
        let fields: Vec<&str> = line[2].split_whitespace().collect();
        for found in fields.as_chunks().0.iter().filter_map(|[v, unit]| go_metric(&name, v, unit)) {
            // With `-count`, a benchmark has several lines.
            match sums.iter_mut().find(|(sum, _)| sum.number == found.number) {
                Some((sum, count)) => (sum.value, *count) = (sum.value + found.value, *count + 1.0),
                None => sums.push((found, 1.0)),
            }
        }
    }
    let means =
        sums.into_iter().map(|(sum, count)| Some(NumberValue { value: sum.value / count, ..sum }));
    Ok(output(means, None))
}

/// One column of a Go benchmark. `MB/s` follows from the time, so it is left out.
fn go_metric(benchmark: &str, value: &str, unit: &str) -> Option<NumberValue> {
    let (value, name) = (number(value)?, format!("{benchmark} {unit}"));
    let time = unit.split(['/', '-']).find_map(time_unit).filter(|_| rate_factor(unit).is_none());
    let found = match (unit, time, rate_factor(unit)) {
        ("ns/op", Some(us), _) => NumberValue::new(benchmark, MetricUnit::Micros, value * us),
        ("MB/s", ..) => return None,
        (_, Some(us), _) => NumberValue::new(name, MetricUnit::Micros, value * us),
        (_, _, Some(factor)) => NumberValue::rate(name, value * factor),
        _ if unit.ends_with("/op") => NumberValue::new(name, MetricUnit::Plain, value),
        _ => return None,
    };
    let is_failure = ["err", "fail", "timeout"].iter().any(|word| unit.starts_with(word));
    Some(if is_failure { found.into_failures() } else { found })
}
