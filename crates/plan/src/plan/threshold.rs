//! Thresholds: `get.service.p95 < 50ms`, `errors < 0.1%`, `rate > 200/s`, `events.lost = 0`,
//! `outage < 2s`, `spread < 1.5`, `health = healthy`.
//!
//! The form is `[abort:] [OPERATION.]MEASURE.STATISTIC SIGN VALUE`. The operation may be `all`, or
//! be left out, and so may the measure `cluster`. With `abort:`, the run ends when the threshold is
//! not met.

use fwit_quantities::sample::Measure;
use fwit_quantities::statistic::{Statistic, ValueUnit};
use fwit_quantities::units::parse_decimal;

/// One condition on a run.
#[derive(Clone, Debug, PartialEq)]
pub struct Threshold {
    /// The text, without white space around it.
    pub text: String,
    /// Whether the run ends when the condition is not met.
    pub abort: bool,
    /// The operation that it applies to; `None` for all.
    pub op: Option<String>,
    pub statistic: Statistic,
    /// Which time a latency is of.
    pub measure: Measure,
    pub operator: ComparisonOperator,
    /// In the unit of the statistic.
    pub limit: f64,
}

/// How value and limit are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ComparisonOperator {
    Less,
    AtMost,
    More,
    AtLeast,
    Equal,
}

impl ComparisonOperator {
    /// Evaluates `value OPERATOR limit`.
    pub fn is_satisfied(self, value: f64, limit: f64) -> bool {
        match self {
            ComparisonOperator::Less => value < limit,
            ComparisonOperator::AtMost => value <= limit,
            ComparisonOperator::More => value > limit,
            ComparisonOperator::AtLeast => value >= limit,
            ComparisonOperator::Equal => value == limit,
        }
    }
}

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

    let NamedMetric { op, statistic, measure } =
        parse_operation_and_metric(left, ops).map_err(|(part, reason)| error_at(part, reason))?;
    if abort && statistic.is_of_events() {
        let reason = "an event is only known to be lost after the load: remove “abort:”";
        return Err(error_at(text, reason.into()));
    }
    if abort && statistic == Statistic::Spread {
        let reason = "the spread is only decided after the load: remove “abort:”";
        return Err(error_at(text, reason.into()));
    }
    let statistic = match statistic {
        Statistic::LostEvents if value.ends_with('%') => Statistic::LostEventShare,
        statistic => statistic,
    };
    let limit = parse_limit(statistic, value).map_err(|reason| error_at(value, reason))?;

    // Files and reports have the full name of the metric.
    let text = match expand_latency_shorthand(left, ops) {
        Some(full) => text.replacen(left, &full, 1),
        _ => text.to_string(),
    };
    Ok(Threshold { text, abort, op, statistic, measure, operator, limit })
}

impl Threshold {
    /// `None` unless it limits a latency.
    pub fn latency_measure(&self) -> Option<Measure> {
        self.statistic.is_latency().then_some(self.measure)
    }

    /// The same threshold on a rate, with another limit in requests per second.
    pub(super) fn with_rate_limit(&self, limit: f64) -> Threshold {
        let value = split_comparison(&self.text).map_or("", |comparison| comparison.value);
        let text = format!("{}{limit}/s", self.text.strip_suffix(value).unwrap_or_default());
        Threshold { text, limit, ..self.clone() }
    }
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

const LOST_EVENTS: &str = "events.lost";
/// What may follow a measure.
const LATENCY_STATISTICS: [Statistic; 7] = [
    Statistic::P50,
    Statistic::P90,
    Statistic::P95,
    Statistic::P99,
    Statistic::P999,
    Statistic::Mean,
    Statistic::Max,
];
/// What needs no measure.
const OTHER_STATISTICS: [Statistic; 5] = [
    Statistic::ERRORS,
    Statistic::Throughput,
    Statistic::Health,
    Statistic::OUTAGE,
    Statistic::Spread,
];

/// As thresholds and rules spell it.
pub fn threshold_name(statistic: Statistic) -> String {
    if statistic == Statistic::Throughput { "rate".into() } else { statistic.name() }
}

/// A name that begins with one of these is not reported as an unknown operation.
const KEYWORDS: [&str; 9] =
    ["all", "cluster", "service", "wait", "response", "first_byte", "errors", "rate", "health"];

/// `get.cluster.p95` for `get.p95`. k6's `p(95)`, `avg` and `med` are accepted too.
fn expand_latency_shorthand(text: &str, ops: &[&str]) -> Option<String> {
    // The expansion of `p95` must not be expanded again.
    let is_operation =
        |name: &str| name == "all" || ops.contains(&name) && name != Measure::Cluster.name();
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

/// What `get.service.p95` or `errors` names.
#[derive(Debug)]
pub struct NamedMetric {
    /// `None` for all.
    pub op: Option<String>,
    pub statistic: Statistic,
    pub measure: Measure,
}

/// An error has the part of `text` that is wrong.
pub fn parse_operation_and_metric<'t>(
    text: &'t str,
    ops: &[&str],
) -> Result<NamedMetric, (&'t str, String)> {
    if text == LOST_EVENTS {
        return Ok(NamedMetric {
            op: None,
            statistic: Statistic::LostEvents,
            measure: Measure::Cluster,
        });
    }
    if let Some(full) = expand_latency_shorthand(text, ops) {
        return parse_operation_and_metric(&full, ops).map_err(|(_, reason)| (text, reason));
    }
    let (op, metric_text) = match text.split_once('.') {
        Some((first, rest)) if ops.contains(&first) => (Some(first.to_string()), rest),
        Some(("all", rest)) => (None, rest),
        _ => (None, text),
    };
    let (statistic, measure) = parse_metric(metric_text).map_err(|reason| {
        let known = text.split('.').next().unwrap_or_default();
        if op.is_none() && text.contains('.') && !KEYWORDS.contains(&known) {
            (text, format!("“{known}” is not an operation; there are: {}", ops.join(", ")))
        } else {
            (metric_text, reason)
        }
    })?;
    if matches!(statistic, Statistic::Health | Statistic::OUTAGE) && op.is_some() {
        return Err((
            text,
            format!("{metric_text} applies to the whole run: leave the operation out"),
        ));
    }
    Ok(NamedMetric { op, statistic, measure })
}

fn parse_metric(text: &str) -> Result<(Statistic, Measure), String> {
    let find = |known: &[Statistic], name: &str| {
        known.iter().copied().find(|statistic| threshold_name(*statistic) == name)
    };
    if let Some(statistic) = find(&OTHER_STATISTICS, text) {
        return Ok((statistic, Measure::Cluster));
    }
    let (measure, stat) = text.split_once('.').unwrap_or((text, ""));
    let Some(measure) = Measure::ALL.into_iter().find(|m| m.name() == measure) else {
        return Err(format!(
            "“{text}” is not known: write p95 (or service.p95, wait.p95, response.p95, first_byte.p95), errors, rate, spread, outage, events.lost or health, as in p95 < 200ms, errors < 1% or rate > 100"
        ));
    };
    let statistic = find(&LATENCY_STATISTICS, stat).ok_or_else(|| {
        format!("“{stat}” is not known: choose p50, p90, p95, p99, p99.9, mean or max")
    })?;
    Ok((statistic, measure))
}

/// Names of the health verdicts, best first.
const HEALTH_LEVELS: [&str; 3] = ["healthy", "doubtful", "client-limited"];

/// Parses a threshold's limit, whose unit depends on the metric.
fn parse_limit(statistic: Statistic, text: &str) -> Result<f64, String> {
    let number = |text: &str| parse_decimal(text).filter(|n| *n >= 0.0);
    match statistic.unit() {
        _ if statistic == Statistic::Spread => {
            number(text.trim_end_matches(['x', '×'])).filter(|ratio| *ratio >= 1.0).ok_or_else(
                || format!("“{text}” is not a spread: write a ratio of 1 or more, such as 1.5"),
            )
        }
        _ if statistic == Statistic::Health => {
            HEALTH_LEVELS.iter().position(|v| *v == text).map(|i| i as f64).ok_or_else(|| {
                format!("“{text}” is not a verdict: choose {}", HEALTH_LEVELS.join(", "))
            })
        }
        ValueUnit::Micros => {
            let units = [("ms", 1e3), ("µs", 1.0), ("us", 1.0), ("s", 1e6)];
            let found = units
                .iter()
                .find_map(|(unit, factor)| Some(number(text.strip_suffix(unit)?)? * factor));
            found.ok_or_else(|| {
                format!("“{text}” is not a time: write a number and µs, ms or s, such as 50ms")
            })
        }
        ValueUnit::Count => number(text).ok_or_else(|| {
            format!("“{text}” is not a count or a share: write a number, such as 0 or 0.1%")
        }),
        ValueUnit::Share => match text.strip_suffix('%') {
            Some(percent) => number(percent).map(|n| n / 100.0),
            // Without a unit, the number may be a count or a share. Only 0 is the same as both.
            None => number(text).filter(|n| *n == 0.0),
        }
        .ok_or_else(|| format!("“{text}” is not a share: write a number and %, such as 0.1%")),
        ValueUnit::PerSecond => number(text.strip_suffix("/s").unwrap_or(text))
            .ok_or_else(|| format!("“{text}” is not a rate: write a number and /s, such as 200/s")),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const OPS: [&str; 2] = ["get", "set"];

    #[test]
    fn parses_valid_thresholds() {
        let p95 = Statistic::P95;
        for (text, op, metric, sign, limit, abort) in [
            ("get.service.p95 < 50ms", Some("get"), p95, ComparisonOperator::Less, 50_000.0, false),
            ("service.p95<=1.5s", None, p95, ComparisonOperator::AtMost, 1_500_000.0, false),
            ("abort: errors < 5%", None, Statistic::ERRORS, ComparisonOperator::Less, 0.05, true),
            (" all.errors = 0 ", None, Statistic::ERRORS, ComparisonOperator::Equal, 0.0, false),
            (
                "get.errors < 1%",
                Some("get"),
                Statistic::ERRORS,
                ComparisonOperator::Less,
                0.01,
                false,
            ),
            (
                "events.lost <= 3",
                None,
                Statistic::LostEvents,
                ComparisonOperator::AtMost,
                3.0,
                false,
            ),
            (
                "events.lost < 1%",
                None,
                Statistic::LostEventShare,
                ComparisonOperator::Less,
                0.01,
                false,
            ),
            ("rate > 200/s", None, Statistic::Throughput, ComparisonOperator::More, 200.0, false),
            ("health == healthy", None, Statistic::Health, ComparisonOperator::Equal, 0.0, false),
            (
                "set.response.max >= 7 µs",
                Some("set"),
                Statistic::Max,
                ComparisonOperator::AtLeast,
                7.0,
                false,
            ),
        ] {
            let t = parse_threshold(text, &OPS).unwrap();
            let expected = (text.trim(), op, metric, sign, limit, abort);
            assert_eq!(
                (t.text.as_str(), t.op.as_deref(), t.statistic, t.operator, t.limit, t.abort),
                expected
            );
            assert!(t.latency_measure().is_none_or(|measure| text.contains(measure.name())));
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
