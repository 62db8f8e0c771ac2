//! The summary that k6 prints, in its compact, full and legacy mode. It becomes the metrics of a
//! summary file, in which each scenario is a submetric.

use std::collections::BTreeMap;

use super::drafts::note_coarse_latencies;
use super::{Tool, ToolRun, US_PER_MS};
use crate::benchmark::line::Line;
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::pattern::Pattern;
use crate::benchmark::text::Lines;
use crate::benchmark::units::parse_decimal;
use crate::tools::k6_metric::{K6Metric, K6MetricMap};
use crate::tools::k6_summary::draft_from_metrics;
use crate::units::parse_go_duration_us;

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

/// Two decimals of a second, as k6 prints with `--summary-time-unit=s`.
const SECONDS_STEP_US: f64 = 10_000.0;

/// The legacy summary begins with the data, and its table continues with the requests. Later ones end
/// with the data. `rest` begins with the line in question.
pub(in crate::benchmark) fn is_after_k6_results(rest: &[Line]) -> bool {
    let is_data = |line: &Line| line.text.starts_with("data_received.");
    let [first, below @ ..] = rest else { return false };
    let mut table = below.iter().take_while(|line| line.text.contains("..:") && !is_data(line));
    is_data(first) && !table.any(|line| line.text.contains("_duration."))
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

/// The statistics that are compared, with their quantiles. Of each list, the first that a trend has
/// is used.
const TYPICAL_STATISTICS: &[(&str, f64)] = &[("med", MEDIAN_QUANTILE), ("avg", MEDIAN_QUANTILE)];
const TAIL_STATISTICS: &[(&str, f64)] = &[("p(95)", 0.95), ("p(99)", 0.99), ("p(90)", 0.9)];

/// `tag` is added to each name.
fn read_metrics<'a>(lines: &Lines<'a>, tag: &str, summary: &mut Summary<'a>) {
    let pattern = Pattern::new(r"(?:([✓✗]) )?(?:(\w+)|\{ (.*) \})\.+: (.*)");
    let mut parent = "";
    let fields = lines.read_fields(|line| {
        let [mark, name, own_tag, text] = pattern.groups(line)?[..] else { return None };
        parent = if name.is_empty() { parent } else { name };
        let name = if name.is_empty() {
            format!("{parent}{{{own_tag}}}{tag}")
        } else {
            format!("{name}{tag}")
        };
        let thresholds = Vec::from_iter(
            (!mark.is_empty()).then(|| ("(its thresholds)".into(), Some(mark == "✓"))),
        );
        let values = parse_values(text);
        let is_readable = is_readable(parent, text, &values);
        Some((name.clone(), is_readable.then_some((name, line, K6Metric { values, thresholds }))))
    });
    for (name, line, metric) in fields {
        summary.sources.insert(name.clone(), line);
        summary.metrics.insert(name, metric);
    }
}

fn read_thresholds(lines: &Lines<'_>, metrics: &mut K6MetricMap) {
    let pattern = Pattern::new(r"(\w+(?:\{.*\})?)$|(\{.*\})$|([✓✗]) '(.*)' ?(.*)");
    let mut parent = "";
    let mut tag = "";
    for found in lines.all.iter().filter_map(|line| pattern.groups(line)) {
        match found[..] {
            [name, "", "", "", _] => (parent, tag) = (name, ""),
            ["", own_tag, "", "", _] => tag = own_tag,
            [.., mark, expression, observed] => {
                let empty = K6Metric { values: BTreeMap::new(), thresholds: Vec::new() };
                let metric = metrics.entry(format!("{parent}{tag}")).or_insert(empty);
                parse_values(observed).into_iter().for_each(|(name, value)| {
                    metric.values.entry(name).or_insert(value);
                });
                metric.thresholds.push((expression.into(), Some(mark == "✓")));
            }
            _ => {}
        }
    }
}

/// The metrics of a printed summary.
#[derive(Default)]
struct Summary<'a> {
    metrics: K6MetricMap,
    /// The line of each metric.
    sources: BTreeMap<String, &'a Line>,
    scenarios: Vec<&'a str>,
}

impl<'a> Summary<'a> {
    fn read(lines: &Lines<'a>) -> Summary<'a> {
        let mut summary = Summary::default();
        // The legacy summary has its groups first, and they have no metrics.
        let has_sections = lines.has("█ (TOTAL RESULTS|SCENARIO:)");
        let (totals, sections) = lines.sections(if has_sections { "█ |↳ GROUP:" } else { "" });
        read_metrics(&totals, "", &mut summary);
        for section in &sections {
            let heading = heading_of(section);
            if let Some((_, name)) = heading.split_once("SCENARIO: ") {
                read_metrics(section, &format!("{{scenario:{name}}}"), &mut summary);
                summary.scenarios.push(name);
            } else if heading.ends_with("TOTAL RESULTS") {
                read_metrics(section, "", &mut summary);
            }
        }
        if let Some(section) =
            sections.iter().find(|section| heading_of(section).ends_with("THRESHOLDS"))
        {
            read_thresholds(section, &mut summary.metrics);
        }
        summary
    }

    /// A statistic of a metric. Marks the metric's line as compared.
    fn compared_value(&self, name: &str, statistic: &str) -> Option<f64> {
        let value = self.metrics.get(name)?.first_value_named(&[statistic])?;
        self.sources.get(name)?.is_compared.set(true);
        Some(value)
    }

    fn compared_rate(&self, name: &str) -> Option<MetricValue> {
        Some(MetricValue::rate(name, self.compared_value(name, "rate")?))
    }

    /// The typical and the tail latency of each trend, and of each scenario if there are several.
    fn compared_latencies(&self) -> Vec<Option<MetricValue>> {
        let has_requests = self.metrics.keys().any(|name| name.ends_with("_req_duration"));
        let mut values = Vec::new();
        for name in self.metrics.keys() {
            // The phases of a request are parts of its duration, and an iteration includes the sleeps.
            let is_phase = name.starts_with("http_req_") && name != "http_req_duration";
            let is_iteration = name == "iteration_duration" && has_requests;
            let is_submetric = name.contains('{');
            if !is_phase && !is_iteration && !is_submetric {
                values.extend(self.latencies_of_trend(name, name));
            }
        }
        if self.scenarios.len() > 1 {
            for scenario in &self.scenarios {
                let name = format!("http_req_duration{{scenario:{scenario}}}");
                values.extend(
                    self.latencies_of_trend(&name, &format!("{scenario}: http_req_duration")),
                );
            }
        }
        values
    }

    fn latencies_of_trend(&self, name: &str, label: &str) -> [Option<MetricValue>; 2] {
        [TYPICAL_STATISTICS, TAIL_STATISTICS].map(|statistics| {
            statistics.iter().find_map(|(statistic, quantile)| {
                let us = self.compared_value(name, statistic)? * US_PER_MS;
                Some(MetricValue::latency(format!("{label} {statistic}"), us, *quantile))
            })
        })
    }
}

fn heading_of<'a>(section: &Lines<'a>) -> &'a str {
    section.all.first().copied().map_or("", |line| line.text.as_str())
}

/// The values after a metric's name, under their names in a summary file. Times are in ms.
fn parse_values(text: &str) -> BTreeMap<String, f64> {
    let words = Vec::from_iter(text.split(' ').filter(|word| !["✓", "✗"].contains(word)));
    let mut values = BTreeMap::from_iter(words.iter().filter_map(|word| {
        let (name, value) = word.split_once('=')?;
        let ms = parse_go_duration_us(value).filter(|us| *us > 0.0).map(|us| us / US_PER_MS);
        // A trend without units is no time.
        let is_count = name == "count" || !words[0].contains('=');
        Some((name.to_string(), if is_count { parse_decimal(value)? } else { ms? }))
    }));
    let named: &[(&str, &str, f64)] = &match words[..] {
        [percent, count, ..] if let Some(percent) = percent.strip_suffix('%') => {
            [("rate", percent, 0.01), ("passes", count, 1.0)]
        }
        [count, rate] if let Some(rate) = rate.strip_suffix("/s") => {
            [("count", count, 1.0), ("rate", rate, 1.0)]
        }
        _ => return values,
    };
    values.extend(
        named.iter().filter_map(|(name, text, factor)| {
            Some(((*name).into(), parse_decimal(text)? * factor))
        }),
    );
    values
}

/// Whether a metric from which the run is made has all of its values.
fn is_readable(name: &str, text: &str, values: &BTreeMap<String, f64>) -> bool {
    match name {
        "http_reqs" | "dropped_iterations" | "http_req_failed" | "checks" | "checks_failed" => {
            values.contains_key("rate") && values.len() == 2
                || !text.contains(' ') && text.ends_with('%')
        }
        "http_req_duration" => {
            text.split(' ').filter_map(|word| word.split_once('=')).all(|(name, value)| {
                values.contains_key(name) || parse_go_duration_us(value).is_some()
            })
        }
        _ => true,
    }
}
