//! The output of `go test -bench`.

use fwit_analysis::experiment::view::MetricUnit;

use super::{Tool, ToolRun};
use crate::benchmark::metric::MetricValue;
use crate::benchmark::pattern::Pattern;
use crate::benchmark::terms::{is_failure_term, is_throughput_term};
use crate::benchmark::text::Lines;
use crate::benchmark::units::{parse_decimal, per_second_factor, time_unit_us};

pub(super) const GO_TEST: Tool = Tool {
    name: "go test",
    markers: &[&[" ns/op"]],
    signature: r"Benchmark\S* \d+ [\d.]+ ns/op|goarch: ",
    starts: "",
    sections: ".",
    header: "",
    settings: r"(goos|goarch|pkg|cpu): |ok \S+ [\d.]+s|Benchmark\S*$|--- BENCH: ",
    details: "Benchmark",
    has_several_tests: false,
    may_be_list_items: false,
    read: read_go_test,
};

/// One line of results.
struct BenchmarkResult<'a> {
    package: &'a str,
    name: &'a str,
    /// Values and units in turn: `52 ns/op 3 allocs/op`.
    columns: &'a str,
}

struct Column {
    metric: MetricValue,
    /// Whether it is known if higher is better.
    has_direction: bool,
}

/// With `-count`, a benchmark has several lines, whose values are averaged.
struct ColumnSum {
    sum: Column,
    count: f64,
}

/// What a benchmark logs comes between its name and its result.
fn list_results<'a>(lines: &Lines<'a>) -> Vec<BenchmarkResult<'a>> {
    let [package_line, name_line, result] = [
        r"pkg: (\S+)",
        r"(Benchmark[^a-z ]\S*|Benchmark)(?: |$)",
        r"(?:.*? )?\d+ ([\d.]+ ns/op.*)",
    ]
    .map(Pattern::new);
    let mut package = "";
    let mut name = "";
    let mut results = Vec::new();
    for line in &lines.all {
        package = package_line.groups(line).map_or(package, |found| found[0]);
        name = name_line.groups(line).map_or(name, |found| found[0]);
        if let Some(found) = result.groups(line).filter(|_| !name.is_empty()) {
            line.is_compared.set(true);
            results.push(BenchmarkResult { package, name, columns: found[0] });
        }
    }
    results
}

fn read_go_test(lines: &Lines<'_>) -> Result<ToolRun, String> {
    let failure = Pattern::new(r"--- FAIL: \S+|FAIL\b");
    if let Some((failure, _)) = lines.all.iter().find_map(|line| failure.split(line)) {
        return Err(format!("go test reports “{failure}”"));
    }
    let results = list_results(lines);
    let (_, packages) = lines.sections("pkg: ");
    let mut run = ToolRun::default();
    for ColumnSum { sum, count } in sum_columns(&results, packages.len() > 1) {
        let mean = MetricValue { value: sum.metric.value / count, ..sum.metric };
        if sum.has_direction {
            run.values.push(Some(mean));
        } else {
            run.undirected.push(mean);
        }
    }
    Ok(run)
}

/// A suffix such as `-8` is the number of CPUs only if all names have it: with one CPU there is none.
fn find_cpu_suffix<'a>(results: &[BenchmarkResult<'a>]) -> Option<&'a str> {
    let first = results.first()?.name;
    let suffix = &first[first.rfind('-')?..];
    let is_number = suffix[1..].parse::<u16>().is_ok();
    (is_number && results.iter().all(|result| result.name.ends_with(suffix))).then_some(suffix)
}

fn sum_columns(results: &[BenchmarkResult<'_>], has_several_packages: bool) -> Vec<ColumnSum> {
    let cpu_suffix = find_cpu_suffix(results).unwrap_or_default();
    let mut sums = Vec::<ColumnSum>::new();
    for result in results {
        let name = result.name.strip_suffix(cpu_suffix).unwrap_or(result.name);
        let name =
            if has_several_packages { format!("{}.{name}", result.package) } else { name.into() };
        let fields = Vec::from_iter(result.columns.split(' '));
        let (pairs, _) = fields.as_chunks::<2>();
        for [value, unit] in pairs {
            let Some(column) = parse_column(&name, value, unit) else { continue };
            match sums.iter_mut().find(|known| known.sum.metric.number == column.metric.number) {
                Some(known) => {
                    known.sum.metric.value += column.metric.value;
                    known.count += 1.0;
                }
                None => sums.push(ColumnSum { sum: column, count: 1.0 }),
            }
        }
    }
    sums
}

/// `MB/s` follows from the time, so it is left out.
fn parse_column(benchmark: &str, value: &str, unit: &str) -> Option<Column> {
    let value = parse_decimal(value)?;
    let name = format!("{benchmark} {unit}");
    let time =
        unit.split(['/', '-']).find_map(time_unit_us).filter(|_| per_second_factor(unit).is_none());
    let mut found = match (unit, time, per_second_factor(unit)) {
        ("ns/op", Some(us), _) => MetricValue::new(benchmark, MetricUnit::Micros, value * us),
        ("MB/s", ..) => return None,
        (_, Some(us), _) => MetricValue::new(name, MetricUnit::Micros, value * us),
        (_, _, Some(factor)) => MetricValue::rate(name, value * factor),
        _ => MetricValue::new(name, MetricUnit::Plain, value),
    };
    if time.is_none() && is_failure_term(unit) {
        return Some(Column { metric: found.into_failure_metric(), has_direction: true });
    }
    found.number.direction_assumed = time.is_none()
        && !["B/op", "allocs/op"].contains(&unit)
        && !(found.number.higher_is_better && is_throughput_term(unit));
    let has_direction = found.number.unit != MetricUnit::Plain || unit.ends_with("/op");
    Some(Column { metric: found, has_direction })
}
