//! The tables that Locust prints. Runs are imported from its files instead.

use super::{Tool, ToolRun, US_PER_MS, failed_fraction};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::pattern::Pattern;
use crate::benchmark::text::Lines;
use crate::benchmark::units::parse_decimal;

pub(super) const LOCUST: Tool = Tool {
    name: "Locust",
    markers: &[&["# fails"]],
    signature: r".*# reqs # fails \|",
    starts: "",
    // It prints its tables again and again, and the last ones count.
    sections: ".",
    header: "",
    settings: r"Type Name |\[\d{4}-\d\d-\d\d ",
    details: r".* \d+ \d+\([\d.]+%\) \||.*( \d+){12}$",
    has_several_tests: false,
    may_be_list_items: false,
    read: |lines| Ok(read_locust(lines)),
};

fn read_locust(lines: &Lines<'_>) -> ToolRun {
    let last_row = |pattern| {
        let pattern = Pattern::new(pattern);
        let rows =
            lines.compared().read_fields(|line| Some((line.number, Some(pattern.groups(line)?))));
        rows.into_iter().next_back().unwrap_or_default()
    };
    let totals = last_row(r"Aggregated (\d+) (\d+)\([\d.]+%\) \| (\d+) \d+ \d+ \d+ \| ([\d.]+)");
    let [requests, failures, mean_ms, rate]: [Option<f64>; 4] =
        std::array::from_fn(|index| parse_decimal(totals.get(index)?));
    let p95 = last_row(r"Aggregated(?: \d+){5} (\d+)(?: \d+){6}$").pop().and_then(parse_decimal);
    ToolRun {
        values: vec![
            rate.map(|rate| MetricValue::rate("req/s", rate)),
            mean_ms.map(|ms| MetricValue::latency("Avg", ms * US_PER_MS, MEDIAN_QUANTILE)),
            p95.map(|ms| MetricValue::latency("95%", ms * US_PER_MS, 0.95)),
        ],
        failed_share: failures
            .zip(requests)
            .and_then(|(failed, total)| failed_fraction(failed, total)),
        ..ToolRun::default()
    }
}
