//! Imports the results of the thresholds in a k6 summary.

use fwit_analysis::run::view::ThresholdResult;

use super::k6_metric::{K6Metric, K6MetricMap};
use crate::draft::RunDraft;
use crate::truncation::truncate_to_line;

const MAX_THRESHOLDS: usize = 200;

pub(super) fn add_thresholds(draft: &mut RunDraft, metrics: &K6MetricMap) {
    for (name, metric) in metrics {
        for (expression, pass) in &metric.thresholds {
            if draft.thresholds.len() >= MAX_THRESHOLDS {
                draft.warn(format!("It has more than {MAX_THRESHOLDS} thresholds."));
                return;
            }
            let value = threshold_observed_value(metric, expression);
            let time = metric.values.keys().any(|name| name == "avg" || name.starts_with("p("));
            let value_text = match (value, *pass) {
                (Some((_, ms)), _) if time => format!("{ms:.2} ms"),
                (Some(("rate", share)), _) if !metric.values.contains_key("count") => {
                    format!("{:.2} %", share * 100.0)
                }
                (Some(("rate", rate)), _) => format!("{rate:.1}/s"),
                (Some((_, n)), _) => format!("{n}"),
                (None, Some(true)) => "held".to_string(),
                (None, Some(false)) => "crossed".to_string(),
                (None, None) => "this file does not say".to_string(),
            };
            draft.thresholds.push(ThresholdResult {
                text: truncate_to_line(&format!("{name} {expression}")),
                value: value.map(|(_, value)| value),
                value_text,
                pass: *pass,
                stopped: false,
            });
        }
    }
}

/// The value that an expression (`p(95)<500`) compares, and its name.
fn threshold_observed_value<'a>(metric: &K6Metric, expression: &'a str) -> Option<(&'a str, f64)> {
    let name = expression.split(['<', '>', '=', '!']).next()?.trim();
    let value = match name {
        // The older shape calls a rate's value `value`.
        "rate" => metric.first_value_named(&["rate", "value"]),
        _ => metric.first_value_named(&[name]),
    };
    value.filter(|v| v.is_finite()).map(|v| (name, v))
}
