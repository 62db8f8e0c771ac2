//! The metrics of k6's printed summary, collected from its sections.

use std::collections::BTreeMap;

use super::metric_lines::{is_readable, parse_values};
use crate::benchmark::line::Line;
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::pattern::Pattern;
use crate::benchmark::text::Lines;
use crate::benchmark::tools::US_PER_MS;
use crate::tools::k6_metric::{K6Metric, K6MetricMap};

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
pub(super) struct Summary<'a> {
    pub metrics: K6MetricMap,
    /// The line of each metric.
    sources: BTreeMap<String, &'a Line>,
    scenarios: Vec<&'a str>,
}

impl<'a> Summary<'a> {
    pub(super) fn read(lines: &Lines<'a>) -> Summary<'a> {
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
    pub(super) fn compared_value(&self, name: &str, statistic: &str) -> Option<f64> {
        let value = self.metrics.get(name)?.first_value_named(&[statistic])?;
        self.sources.get(name)?.is_compared.set(true);
        Some(value)
    }

    pub(super) fn compared_rate(&self, name: &str) -> Option<MetricValue> {
        Some(MetricValue::rate(name, self.compared_value(name, "rate")?))
    }

    /// The typical and the tail latency of each trend, and of each scenario if there are several.
    pub(super) fn compared_latencies(&self) -> Vec<Option<MetricValue>> {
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
