//! Parses a whole threshold. An error has the position of the part that is wrong.

use super::limit::parse_limit;
use super::metric::{expand_latency_shorthand, parse_operation_and_metric};
use super::{ComparisonOperator, Threshold, ThresholdMetric};

/// An invalid threshold, with the position (in characters) and the reason.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("“{text}”, at character {}: {message}", position + 1)]
pub struct ThresholdError {
    /// The whole text.
    pub text: String,
    /// Number of characters before the error.
    pub position: usize,
    /// What is wrong and what to write instead.
    pub message: String,
}

/// `<=` and `>=` come first, because they begin like `<` and `>`.
const OPERATORS: [(&str, ComparisonOperator); 5] = [
    ("<=", ComparisonOperator::AtMost),
    (">=", ComparisonOperator::AtLeast),
    ("<", ComparisonOperator::Less),
    (">", ComparisonOperator::More),
    ("=", ComparisonOperator::Equal),
];

/// Parses a threshold. `ops`: the protocol's operations.
pub fn parse_threshold(text: &str, ops: &[&str]) -> Result<Threshold, ThresholdError> {
    let text = text.trim();
    let error_at = |part: &str, message: String| {
        // Every part is a slice of the text.
        let bytes = (part.as_ptr() as usize).saturating_sub(text.as_ptr() as usize).min(text.len());
        let at = text.char_indices().take_while(|(i, _)| *i < bytes).count();
        ThresholdError { text: text.into(), position: at, message }
    };
    let (abort, rest) = match text.strip_prefix("abort:") {
        Some(rest) => (true, rest.trim_start()),
        None => (false, text),
    };
    let Some(Comparison { left, operator, value }) = split_comparison(rest) else {
        let reason = "there is no comparison: write <, >, <=, >= or =";
        return Err(error_at(&rest[rest.len()..], reason.into()));
    };

    let (op, metric) =
        parse_operation_and_metric(left, ops).map_err(|(part, reason)| error_at(part, reason))?;
    if abort && metric.is_event_metric() {
        let reason = "an event is only known to be lost after the load: remove “abort:”";
        return Err(error_at(text, reason.into()));
    }
    let metric = match metric {
        ThresholdMetric::LostEvents if value.ends_with('%') => ThresholdMetric::LostEventShare,
        metric => metric,
    };
    let limit = parse_limit(metric, value).map_err(|reason| error_at(value, reason))?;

    // Files and reports have the full name of the metric.
    let text = match expand_latency_shorthand(left, ops) {
        Some(full) => text.replacen(left, &full, 1),
        _ => text.to_string(),
    };
    Ok(Threshold { text, abort, op, metric, operator, limit })
}

/// The parts of `get.p95 < 50ms`. Its texts are slices of the threshold's.
struct Comparison<'t> {
    left: &'t str,
    operator: ComparisonOperator,
    value: &'t str,
}

fn split_comparison(text: &str) -> Option<Comparison<'_>> {
    let (left, right) = text.split_at(text.find(['<', '>', '='])?);
    let (operator, value) = OPERATORS
        .into_iter()
        .find_map(|(sign, operator)| Some((operator, right.strip_prefix(sign)?.trim())))?;
    // `==` is accepted too.
    let value = match operator {
        ComparisonOperator::Equal => value.strip_prefix('=').unwrap_or(value).trim(),
        _ => value,
    };
    Some(Comparison { left: left.trim(), operator, value })
}

#[cfg(test)]
mod tests {
    use fwit_quantities::sample::Measure;
    use proptest::prelude::*;

    use super::super::LatencyStatistic;
    use super::*;

    const OPS: [&str; 2] = ["get", "set"];

    #[test]
    fn parses_valid_thresholds() {
        let p95 = ThresholdMetric::Latency(Measure::Service, LatencyStatistic::Percentile(0.95));
        for (text, op, metric, sign, limit, abort) in [
            ("get.service.p95 < 50ms", Some("get"), p95, ComparisonOperator::Less, 50_000.0, false),
            ("service.p95<=1.5s", None, p95, ComparisonOperator::AtMost, 1_500_000.0, false),
            (
                "abort: errors < 5%",
                None,
                ThresholdMetric::Errors,
                ComparisonOperator::Less,
                0.05,
                true,
            ),
            (
                " all.errors = 0 ",
                None,
                ThresholdMetric::Errors,
                ComparisonOperator::Equal,
                0.0,
                false,
            ),
            (
                "get.errors < 1%",
                Some("get"),
                ThresholdMetric::Errors,
                ComparisonOperator::Less,
                0.01,
                false,
            ),
            (
                "events.lost <= 3",
                None,
                ThresholdMetric::LostEvents,
                ComparisonOperator::AtMost,
                3.0,
                false,
            ),
            (
                "events.lost < 1%",
                None,
                ThresholdMetric::LostEventShare,
                ComparisonOperator::Less,
                0.01,
                false,
            ),
            ("rate > 200/s", None, ThresholdMetric::Rate, ComparisonOperator::More, 200.0, false),
            (
                "health == healthy",
                None,
                ThresholdMetric::Health,
                ComparisonOperator::Equal,
                0.0,
                false,
            ),
            (
                "set.response.max >= 7 µs",
                Some("set"),
                ThresholdMetric::Latency(Measure::Response, LatencyStatistic::Max),
                ComparisonOperator::AtLeast,
                7.0,
                false,
            ),
        ] {
            let t = parse_threshold(text, &OPS).unwrap();
            let expected = (text.trim(), op, metric, sign, limit, abort);
            assert_eq!(
                (t.text.as_str(), t.op.as_deref(), t.metric, t.operator, t.limit, t.abort),
                expected
            );
        }
    }

    #[test]
    fn errors_report_reason_and_position() {
        for (text, at, part) in [
            ("errors 5%", 9, "no comparison"),
            ("fly.service.p95 < 1ms", 0, "“fly” is not an operation"),
            ("get.service.p94 < 1ms", 4, "“p94”"),
            ("get.speed < 1ms", 4, "“speed”"),
            ("service.p50 < 50", 14, "not a time"),
            ("errors < 5", 9, "not a share"),
            ("events.lost < few", 14, "not a count"),
            ("abort: events.lost = 0", 0, "remove “abort:”"),
            ("rate > fast", 7, "not a rate"),
            ("health = fine", 9, "not a verdict"),
            ("get.health = healthy", 0, "whole run"),
            ("abort: wait.p50 < x", 18, "not a time"),
        ] {
            let error = parse_threshold(text, &OPS).unwrap_err();
            assert!(error.position == at && error.message.contains(part), "{text}: {error:?}");
        }
    }

    proptest! {
        #[test]
        fn parses_arbitrary_text_without_panic(text in "[\\PC]{0,40}", tail in "[a-z.]{0,9}[<>=]{0,2}[0-9a-zµ%/.]{0,6}") {
            let _ = (parse_threshold(&text, &OPS), parse_threshold(&tail, &OPS));
        }
    }
}
