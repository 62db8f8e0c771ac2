//! Thresholds: `get.service.p95 < 50ms`, `errors < 0.1%`, `rate > 200/s`, `events.lost = 0`,
//! `health = healthy`.
//!
//! The form is `[abort:] [OPERATION.]MEASURE.STATISTIC SIGN VALUE`. The operation may be `all`, or
//! be left out. With `abort:`, the run ends when the threshold is not met.

use fwit_quantities::sample::Measure;
use fwit_quantities::units::decimal;

/// One condition on a run.
#[derive(Clone, Debug, PartialEq)]
pub struct Threshold {
    /// The text, without white space around it.
    pub text: String,
    /// Whether the run ends when the condition is not met.
    pub abort: bool,
    /// The operation that it applies to; `None` for all.
    pub op: Option<String>,
    /// The metric that is compared with the limit.
    pub metric: Metric,
    /// The comparison.
    pub sign: Sign,
    /// The limit: µs, a share (0 to 1), a count, answers per second, or 0, 1, 2 for healthy,
    /// doubtful, client-limited.
    pub limit: f64,
}

/// A metric that a threshold checks.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Metric {
    /// A latency, µs.
    Latency(Measure, Stat),
    /// Failed requests as a share of all that were not cancelled.
    Errors,
    /// Answers per second.
    Rate,
    /// The health of the measurement.
    Health,
    /// Acknowledged events that a subscriber did not receive, summed over all subscribers.
    LostEvents,
    /// The same as a share of all events that the subscribers should have received.
    LostEventShare,
}

impl Metric {
    pub fn is_about_events(self) -> bool {
        matches!(self, Metric::LostEvents | Metric::LostEventShare)
    }
}

/// A statistic of a latency.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Stat {
    /// One of the percentiles in the tables, 0 to 1.
    Percentile(f64),
    Mean,
    /// The largest.
    Max,
}

/// How value and limit are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    Less,
    AtMost,
    More,
    AtLeast,
    Equal,
}

impl Sign {
    /// Whether `value SIGN limit` is true.
    pub fn holds(self, value: f64, limit: f64) -> bool {
        match self {
            Sign::Less => value < limit,
            Sign::AtMost => value <= limit,
            Sign::More => value > limit,
            Sign::AtLeast => value >= limit,
            Sign::Equal => value == limit,
        }
    }
}

/// An invalid threshold, with the position (in characters) and the reason.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("“{text}”, at character {}: {what}", at + 1)]
pub struct ThresholdError {
    /// The whole text.
    pub text: String,
    /// Number of characters before the error.
    pub at: usize,
    /// What is wrong and what to write instead.
    pub what: String,
}

const LOST_EVENTS: &str = "events.lost";
/// Names of the health verdicts, best first.
const VERDICTS: [&str; 3] = ["healthy", "doubtful", "client-limited"];
/// The percentiles that thresholds may use.
const PERCENTILES: [(&str, f64); 5] =
    [("p50", 0.5), ("p90", 0.9), ("p95", 0.95), ("p99", 0.99), ("p99.9", 0.999)];

/// Parses a threshold. `ops`: the protocol's operations.
pub fn parse(text: &str, ops: &[&str]) -> Result<Threshold, ThresholdError> {
    let text = text.trim();
    let wrong = |part: &str, what: String| {
        // Every part is a slice of the text.
        let bytes = (part.as_ptr() as usize).saturating_sub(text.as_ptr() as usize).min(text.len());
        let at = text.char_indices().take_while(|(i, _)| *i < bytes).count();
        ThresholdError { text: text.into(), at, what }
    };
    let (abort, rest) = match text.strip_prefix("abort:") {
        Some(rest) => (true, rest.trim_start()),
        None => (false, text),
    };
    let signs = [
        ("<=", Sign::AtMost),
        (">=", Sign::AtLeast),
        ("<", Sign::Less),
        (">", Sign::More),
        ("=", Sign::Equal),
    ];
    let Some(at) = rest.find(['<', '>', '=']) else {
        return Err(wrong(
            &rest[rest.len()..],
            "there is no comparison: write <, >, <=, >= or =".into(),
        ));
    };
    let (left, right) = (rest[..at].trim(), &rest[at..]);
    let (mark, sign) =
        signs.into_iter().find(|(m, _)| right.starts_with(m)).unwrap_or(("=", Sign::Equal));
    let value = right[mark.len()..].trim();
    // `==` is accepted too.
    let value = if mark == "=" { value.strip_prefix('=').unwrap_or(value).trim() } else { value };
    let (op, metric) = subject(left, ops).map_err(|(part, why)| wrong(part, why))?;
    if abort && metric.is_about_events() {
        let why = "an event is only known to be lost after the load: remove “abort:”";
        return Err(wrong(text, why.into()));
    }
    let metric = match metric {
        Metric::LostEvents if value.ends_with('%') => Metric::LostEventShare,
        metric => metric,
    };
    let limit = limit(metric, value).map_err(|why| wrong(value, why))?;
    Ok(Threshold { text: text.to_string(), abort, op, metric, sign, limit })
}

/// Parses the metric: `get.service.p95`, `errors`. Returns the operation, `None` for all, and the
/// metric.
pub fn subject<'t>(
    text: &'t str,
    ops: &[&str],
) -> Result<(Option<String>, Metric), (&'t str, String)> {
    if text == LOST_EVENTS {
        return Ok((None, Metric::LostEvents));
    }
    let (op, what) = match text.split_once('.') {
        Some((first, rest)) if ops.contains(&first) => (Some(first.to_string()), rest),
        Some(("all", rest)) => (None, rest),
        _ => (None, text),
    };
    let metric = metric(what).map_err(|why| {
        let known = text.split('.').next().unwrap_or_default();
        let names = ["all", "cluster", "service", "wait", "response", "errors", "rate", "health"];
        if op.is_none() && text.contains('.') && !names.contains(&known) {
            (text, format!("“{known}” is not an operation; there are: {}", ops.join(", ")))
        } else {
            (what, why)
        }
    })?;
    if metric == Metric::Health && op.is_some() {
        return Err((text, "health is of the whole run: leave the operation out".into()));
    }
    Ok((op, metric))
}

fn metric(what: &str) -> Result<Metric, String> {
    match what {
        "errors" => return Ok(Metric::Errors),
        "rate" => return Ok(Metric::Rate),
        "health" => return Ok(Metric::Health),
        _ => {}
    }
    let (measure, stat) = what.split_once('.').unwrap_or((what, ""));
    let Some(measure) = Measure::ALL.into_iter().find(|m| m.name() == measure) else {
        return Err(format!(
            "“{what}” is not known: write cluster.p95 (or service, wait, response, first_byte), errors, rate, events.lost or health"
        ));
    };
    let stat = match stat {
        "mean" => Stat::Mean,
        "max" => Stat::Max,
        name => match PERCENTILES.iter().find(|(p, _)| *p == name) {
            Some((_, p)) => Stat::Percentile(*p),
            None => {
                return Err(format!(
                    "“{name}” is not known: choose p50, p90, p95, p99, p99.9, mean or max"
                ));
            }
        },
    };
    Ok(Metric::Latency(measure, stat))
}

fn limit(metric: Metric, text: &str) -> Result<f64, String> {
    let number = |text: &str| decimal(text).filter(|n| *n >= 0.0);
    match metric {
        Metric::Latency(..) => {
            let units = [("ms", 1e3), ("µs", 1.0), ("us", 1.0), ("s", 1e6)];
            let found = units
                .iter()
                .find_map(|(unit, factor)| Some(number(text.strip_suffix(unit)?)? * factor));
            found.ok_or_else(|| {
                format!("“{text}” is not a time: write a number and µs, ms or s, such as 50ms")
            })
        }
        Metric::LostEvents => number(text).ok_or_else(|| {
            format!("“{text}” is not a count or a share: write a number, such as 0 or 0.1%")
        }),
        Metric::Errors | Metric::LostEventShare => match text.strip_suffix('%') {
            Some(percent) => number(percent).map(|n| n / 100.0),
            // Without a unit, the number may be a count or a share. Only 0 is the same as both.
            None => number(text).filter(|n| *n == 0.0),
        }
        .ok_or_else(|| format!("“{text}” is not a share: write a number and %, such as 0.1%")),
        Metric::Rate => number(text.strip_suffix("/s").unwrap_or(text))
            .ok_or_else(|| format!("“{text}” is not a rate: write a number and /s, such as 200/s")),
        Metric::Health => VERDICTS
            .iter()
            .position(|v| *v == text)
            .map(|i| i as f64)
            .ok_or_else(|| format!("“{text}” is not a verdict: choose {}", VERDICTS.join(", "))),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const OPS: [&str; 2] = ["get", "set"];

    #[test]
    fn thresholds_are_read() {
        let p95 = Metric::Latency(Measure::Service, Stat::Percentile(0.95));
        for (text, op, metric, sign, limit, abort) in [
            ("get.service.p95 < 50ms", Some("get"), p95, Sign::Less, 50_000.0, false),
            ("service.p95<=1.5s", None, p95, Sign::AtMost, 1_500_000.0, false),
            ("abort: errors < 5%", None, Metric::Errors, Sign::Less, 0.05, true),
            (" all.errors = 0 ", None, Metric::Errors, Sign::Equal, 0.0, false),
            ("get.errors < 1%", Some("get"), Metric::Errors, Sign::Less, 0.01, false),
            ("events.lost <= 3", None, Metric::LostEvents, Sign::AtMost, 3.0, false),
            ("events.lost < 1%", None, Metric::LostEventShare, Sign::Less, 0.01, false),
            ("rate > 200/s", None, Metric::Rate, Sign::More, 200.0, false),
            ("health == healthy", None, Metric::Health, Sign::Equal, 0.0, false),
            (
                "set.response.max >= 7 µs",
                Some("set"),
                Metric::Latency(Measure::Response, Stat::Max),
                Sign::AtLeast,
                7.0,
                false,
            ),
        ] {
            let t = parse(text, &OPS).unwrap();
            let wanted = (text.trim(), op, metric, sign, limit, abort);
            assert_eq!(
                (t.text.as_str(), t.op.as_deref(), t.metric, t.sign, t.limit, t.abort),
                wanted
            );
        }
    }

    #[test]
    fn what_is_wrong_is_named_with_its_place() {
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
            let error = parse(text, &OPS).unwrap_err();
            assert!(error.at == at && error.what.contains(part), "{text}: {error:?}");
        }
    }

    proptest! {
        #[test]
        fn any_text_is_read_or_refused(text in "[\\PC]{0,40}", tail in "[a-z.]{0,9}[<>=]{0,2}[0-9a-zµ%/.]{0,6}") {
            let _ = (parse(&text, &OPS), parse(&tail, &OPS));
        }
    }
}
