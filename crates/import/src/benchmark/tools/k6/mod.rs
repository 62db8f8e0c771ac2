//! The summary that k6 prints, in its compact, full and legacy mode. It becomes the metrics of a
//! summary file, in which each scenario is a submetric.

mod metric_lines;
mod summary;

use self::summary::Summary;
use super::drafts::note_coarse_latencies;
use super::{Tool, ToolRun};
use crate::benchmark::line::Line;
use crate::benchmark::metric::MetricValue;
use crate::benchmark::text::Lines;
use crate::tools::k6_summary::draft_from_metrics;

pub(in crate::benchmark) const K6: Tool = Tool {
    name: "k6",
    markers: &[&["iteration_duration.."], &["http_req_duration.."], &["execution: local"]],
    signature: r"\W*(iteration_duration|http_req_duration)\.+: \S+=",
    starts: r"execution: local|█ (THRESHOLDS|TOTAL RESULTS)|\W*(checks|data_received)\.+: ",
    sections: "█ SCENARIO:|↳ GROUP:",
    header: "",
    settings: r"(execution|script|output|scenarios): |\* \S+: |running \(|\S+ (. )?\[.*\] |Init |Run |█ |↳ GROUP|\W*(vus|vus_max|checks_total|checks_succeeded)\.+: ",
    details: r"\W*[^.]+\.{2,}: |\{.*\}|[✓✗↳] |time=",
    has_several_tests: false,
    may_be_list_items: false,
    read: |lines| Ok(read_k6(lines)),
};

/// The indentation of the metrics in the legacy summary.
const LEGACY_INDENT: usize = 5;
/// Two decimals of a second, as k6 prints with `--summary-time-unit=s`.
const SECONDS_STEP_US: f64 = 10_000.0;

/// The legacy summary begins with the data. Later ones end with it.
pub(in crate::benchmark) fn is_after_k6_results(line: &Line) -> bool {
    line.text.starts_with("data_received.") && line.indent != LEGACY_INDENT
}

fn read_k6(lines: &Lines<'_>) -> ToolRun {
    let summary = Summary::read(lines);
    let mut values = vec![summary.compared_rate("http_reqs"), summary.compared_rate("iterations")];
    values.extend(summary.compared_latencies());
    let failed_checks = summary
        .compared_value("checks_failed", "rate")
        .or_else(|| Some(1.0 - summary.compared_value("checks", "rate")?));
    values.push(
        failed_checks.map(|share| MetricValue::failure_percentage("failed checks", share.max(0.0))),
    );
    values.push(summary.compared_rate("dropped_iterations").map(MetricValue::into_failure_metric));
    let failed_share =
        summary.compared_value("http_req_failed", "rate").map(|share| share.min(1.0));

    let mut draft = draft_from_metrics("output", &summary.metrics).ok();
    if let Some(draft) = &mut draft {
        if let Some(share) = failed_checks.filter(|share| *share > 0.0) {
            draft.add_uncounted_failures(
                "failed checks",
                format!("{:.2} % of the script's checks failed.", 100.0 * share),
            );
        }
        if lines.has(r".*http_req_duration\.+: .*=0\.0\ds") {
            note_coarse_latencies(draft, SECONDS_STEP_US);
        }
    }
    ToolRun { values, failed_share, drafts: Vec::from_iter(draft), ..ToolRun::default() }
}
