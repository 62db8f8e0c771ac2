//! Reads the text format of Prometheus:
//! <https://prometheus.io/docs/instrumenting/exposition_formats/>. Gauges and counters in
//! OpenMetrics have the same format.

use fwit_plan::protocol::DEFAULT_SERVER_METRIC_NAMES;

use super::ServerMetricValues;

/// Reads the metrics with these names from a node's text. Values with the same name and different
/// labels are added up. `None` if the text has none of the names.
pub fn parse_prometheus_metrics(
    text: &str,
    names: &[&str; DEFAULT_SERVER_METRIC_NAMES.len()],
) -> Option<ServerMetricValues> {
    let mut found = [f64::NAN; DEFAULT_SERVER_METRIC_NAMES.len()];
    for line in text.lines() {
        let end = line.find(['{', ' ', '\t']).unwrap_or(line.len());
        let (name, rest) = line.split_at(end);
        let Some(index) = names.iter().position(|candidate| *candidate == name) else { continue };
        // The value is after the labels, whose text can contain any character.
        let rest = if rest.starts_with('{') { skip_labels(rest) } else { rest };
        let value = rest.split_whitespace().next().and_then(|v| v.parse::<f64>().ok());
        if let Some(value) = value.filter(|v| v.is_finite() && *v >= 0.0) {
            found[index] = if found[index].is_nan() { value } else { found[index] + value };
        }
    }
    found.iter().any(|v| !v.is_nan()).then_some(found)
}

fn skip_labels(text: &str) -> &str {
    let mut quoted = false;
    let mut escaped = false;
    for (i, c) in text.char_indices() {
        match c {
            _ if escaped => escaped = false,
            '\\' if quoted => escaped = true,
            '"' => quoted = !quoted,
            '}' if !quoted => return &text[i + 1..],
            _ => {}
        }
    }
    ""
}
