//! Parses the left side of a threshold, which names what is measured.

use fwit_quantities::sample::Measure;
use fwit_quantities::units::parse_decimal;

use super::{LatencyStatistic, ThresholdMetric};

const LOST_EVENTS: &str = "events.lost";
/// The percentiles that thresholds may use.
const PERCENTILES: [(&str, f64); 5] =
    [("p50", 0.5), ("p90", 0.9), ("p95", 0.95), ("p99", 0.99), ("p99.9", 0.999)];

/// A name that begins with one of these is not reported as an unknown operation.
const KEYWORDS: [&str; 9] =
    ["all", "cluster", "service", "wait", "response", "first_byte", "errors", "rate", "health"];

/// `get.cluster.p95` for `get.p95`. k6's `p(95)`, `avg` and `med` are accepted too.
pub(super) fn expand_latency_shorthand(text: &str, ops: &[&str]) -> Option<String> {
    let is_operation = |name: &str| {
        name == "all" || ops.contains(&name) && Measure::ALL.iter().all(|m| m.name() != name)
    };
    let (op, statistic) = match text.split_once('.') {
        Some((op, rest)) if is_operation(op) => (format!("{op}."), rest),
        _ => (String::new(), text),
    };
    let statistic = match statistic {
        "avg" => "mean".into(),
        "med" | "median" => "p50".into(),
        other => other.replace(['(', ')'], ""),
    };
    let is_percentile =
        statistic.strip_prefix('p').is_some_and(|rest| parse_decimal(rest).is_some());
    (is_percentile || statistic == "mean" || statistic == "max")
        .then(|| format!("{op}cluster.{statistic}"))
}

/// Parses the metric: `get.service.p95`, `errors`. Returns the operation, `None` for all, and the
/// metric.
pub fn parse_operation_and_metric<'t>(
    text: &'t str,
    ops: &[&str],
) -> Result<(Option<String>, ThresholdMetric), (&'t str, String)> {
    if text == LOST_EVENTS {
        return Ok((None, ThresholdMetric::LostEvents));
    }
    if let Some(full) = expand_latency_shorthand(text, ops) {
        return parse_operation_and_metric(&full, ops).map_err(|(_, reason)| (text, reason));
    }
    let (op, metric_text) = match text.split_once('.') {
        Some((first, rest)) if ops.contains(&first) => (Some(first.to_string()), rest),
        Some(("all", rest)) => (None, rest),
        _ => (None, text),
    };
    let metric = parse_metric(metric_text).map_err(|reason| {
        let known = text.split('.').next().unwrap_or_default();
        if op.is_none() && text.contains('.') && !KEYWORDS.contains(&known) {
            (text, format!("“{known}” is not an operation; there are: {}", ops.join(", ")))
        } else {
            (metric_text, reason)
        }
    })?;
    if matches!(metric, ThresholdMetric::Health | ThresholdMetric::Outage) && op.is_some() {
        return Err((
            text,
            format!("{metric_text} applies to the whole run: leave the operation out"),
        ));
    }
    Ok((op, metric))
}

fn parse_metric(text: &str) -> Result<ThresholdMetric, String> {
    match text {
        "errors" => return Ok(ThresholdMetric::Errors),
        "rate" => return Ok(ThresholdMetric::Rate),
        "health" => return Ok(ThresholdMetric::Health),
        "outage" => return Ok(ThresholdMetric::Outage),
        _ => {}
    }
    let (measure, stat) = text.split_once('.').unwrap_or((text, ""));
    let Some(measure) = Measure::ALL.into_iter().find(|m| m.name() == measure) else {
        return Err(format!(
            "“{text}” is not known: write p95 (or service.p95, wait.p95, response.p95, first_byte.p95), errors, rate, outage, events.lost or health, as in p95 < 200ms, errors < 1% or rate > 100"
        ));
    };
    let stat = match stat {
        "mean" => LatencyStatistic::Mean,
        "max" => LatencyStatistic::Max,
        name => match PERCENTILES.iter().find(|(p, _)| *p == name) {
            Some((_, p)) => LatencyStatistic::Percentile(*p),
            None => {
                return Err(format!(
                    "“{name}” is not known: choose p50, p90, p95, p99, p99.9, mean or max"
                ));
            }
        },
    };
    Ok(ThresholdMetric::Latency(measure, stat))
}
