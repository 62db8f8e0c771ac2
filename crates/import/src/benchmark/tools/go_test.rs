//! The output of `go test -bench`.

use fwit_analysis::experiment::view::MetricUnit;

use super::{Tool, ToolRun};
use crate::benchmark::lines::{is_failure_term, is_throughput_term};
use crate::benchmark::metric::MetricValue;
use crate::benchmark::text::{Lines, Pattern, parse_decimal};
use crate::benchmark::units::{per_second_factor, time_unit_us};

pub(super) const GO_TEST: Tool = Tool {
    name: "go test",
    markers: &[" ns/op"],
    signature: r"Benchmark\S* \d+ [\d.]+ ns/op|goarch: ",
    starts: "",
    sections: ".",
    header: "",
    settings: r"(goos|goarch|pkg|cpu): |ok \S+ [\d.]+s|Benchmark\S*$|--- BENCH: ",
    details: "Benchmark",
    has_several_tests: false,
    read: read_go_test,
};

/// The package, the name and the columns of each result. What a benchmark logs comes between its
/// name and its result.
fn list_results<'a>(lines: &Lines<'a>) -> Vec<[&'a str; 3]> {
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
            results.push([package, name, found[0]]);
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
    let has_several_packages = lines.sections("pkg: ").1.len() > 1;
    // The suffix is the number of CPUs only if all names have it: with one CPU there is none.
    let suffix = results.first().and_then(|[_, name, _]| Some(&name[name.rfind('-')?..]));
    let suffix = suffix.filter(|suffix| {
        suffix[1..].parse::<u16>().is_ok()
            && results.iter().all(|[_, name, _]| name.ends_with(suffix))
    });
    let mut sums = Vec::<(MetricValue, bool, f64)>::new();
    for [package, name, columns] in &results {
        let name = suffix.and_then(|suffix| name.strip_suffix(suffix)).unwrap_or(name);
        let name = if has_several_packages { format!("{package}.{name}") } else { name.into() };
        let fields = Vec::from_iter(columns.split(' '));
        for (found, has_direction) in
            fields.as_chunks().0.iter().filter_map(|[value, unit]| parse_column(&name, value, unit))
        {
            // With `-count`, a benchmark has several lines.
            match sums.iter_mut().find(|(sum, ..)| sum.number == found.number) {
                Some((sum, _, count)) => {
                    sum.value = sum.value + found.value;
                    *count = *count + 1.0;
                }
                None => sums.push((found, has_direction, 1.0)),
            }
        }
    }
    let mut run = ToolRun::default();
    for (sum, has_direction, count) in sums {
        let mean = MetricValue { value: sum.value / count, ..sum };
        if has_direction { run.values.push(Some(mean)) } else { run.undirected.push(mean) }
    }
    Ok(run)
}

/// A column, and whether its direction is known. `MB/s` follows from the time, so it is left out.
fn parse_column(benchmark: &str, value: &str, unit: &str) -> Option<(MetricValue, bool)> {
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
        return Some((found.into_failure_metric(), true));
    }
    found.number.direction_assumed = time.is_none()
        && !["B/op", "allocs/op"].contains(&unit)
        && !(found.number.higher_is_better && is_throughput_term(unit));
    let has_direction = found.number.unit != MetricUnit::Plain || unit.ends_with("/op");
    Some((found, has_direction))
}
