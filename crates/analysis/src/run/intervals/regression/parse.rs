//! Parses a rule against a baseline.

use fwit_plan::plan::threshold::{LatencyStatistic, ThresholdMetric, parse_operation_and_metric};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::parse_decimal;

use super::{BaselineRule, RuleMetric};

const SIGNS: [char; 3] = ['+', '-', '−'];

/// Parses a rule for these operations: `[OPERATION.]MEASURE.PERCENTILE +N %`, or `rate -N %`.
pub fn parse_baseline_rule(text: &str, ops: &[&str]) -> Result<BaselineRule, String> {
    let text = text.trim();
    let error = |reason: &str| format!("“{text}”: {reason}");
    // An operation's name may have hyphens, but a metric has none.
    let metric_start = text.rfind(".p").or(text.rfind("rate")).unwrap_or_default();
    let Some(sign_offset) = text[metric_start..].find(SIGNS) else {
        return Err(error("write how much worse it may be, such as “get.cluster.p95 +5 %”"));
    };
    let (subject, change) = text.split_at(metric_start + sign_offset);
    let subject = subject.trim();
    let (op, metric) =
        parse_operation_and_metric(subject, ops).map_err(|(_, reason)| error(&reason))?;
    let metric = to_rule_metric(metric).map_err(error)?;
    let limit = parse_limit(subject, metric, change).map_err(|reason| error(&reason))?;
    Ok(BaselineRule { text: text.into(), op, metric, limit })
}

/// The error says why no rule can apply to the metric, and what to write instead.
fn to_rule_metric(metric: ThresholdMetric) -> Result<RuleMetric, &'static str> {
    match metric {
        ThresholdMetric::Rate => Ok(RuleMetric::Rate),
        ThresholdMetric::Latency(Measure::Wait, _) => {
            Err("wait times are not recorded per second: choose cluster or response")
        }
        ThresholdMetric::Latency(measure, LatencyStatistic::Percentile(p)) => {
            Ok(RuleMetric::Percentile(measure, p))
        }
        ThresholdMetric::Latency(..) => {
            Err("a mean and a maximum have no confidence interval: choose a percentile")
        }
        ThresholdMetric::Errors => {
            Err("errors need no baseline: write a threshold into the plan, such as “errors < 1%”")
        }
        ThresholdMetric::LostEvents | ThresholdMetric::LostEventShare => {
            Err("write a threshold into the plan, such as “events.lost = 0”")
        }
        ThresholdMetric::Outage => Err("write a threshold into the plan, such as “outage < 2s”"),
        ThresholdMetric::Health => Err("health has no confidence interval: write a threshold"),
    }
}

/// Converts a `change` such as `+5 %` to a ratio. `subject` is the text before it.
fn parse_limit(subject: &str, metric: RuleMetric, change: &str) -> Result<f64, String> {
    let falls = !change.starts_with('+');
    let number = change.trim_start_matches(SIGNS).trim();
    if metric == RuleMetric::Rate && !falls {
        return Err(format!("more is better: write “{subject} -{number}”"));
    }
    if metric != RuleMetric::Rate && falls {
        return Err(format!("less is better: write “{subject} +{number}”"));
    }
    let percent = number.strip_suffix('%').and_then(|digits| parse_decimal(digits.trim()));
    match percent.map(|percent| percent / 100.0) {
        Some(share) if falls && (0.0..1.0).contains(&share) => Ok(1.0 - share),
        Some(share) if !falls && share >= 0.0 => Ok(1.0 + share),
        _ => Err("the change is not a number of %, such as +5 %".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OPS: [&str; 2] = ["get", "set"];

    #[test]
    fn parses_rules_and_rejects_invalid_ones_with_advice() {
        let rule = parse_baseline_rule(" get.service.p95 +5 % ", &OPS).unwrap();
        assert_eq!((rule.text.as_str(), rule.op.as_deref()), ("get.service.p95 +5 %", Some("get")));
        assert_eq!(rule.metric, RuleMetric::Percentile(Measure::Service, 0.95));
        assert!((rule.limit - 1.05).abs() < 1e-9);
        assert!((parse_baseline_rule("rate −10%", &OPS).unwrap().limit - 0.9).abs() < 1e-9);
        for (text, expected) in [
            ("get.service.p95", "+5 %"),
            ("get.service.p95 +5", "+5 %"),
            ("rate -100 %", "+5 %"),
            ("rate +5 %", "write “rate -5 %”"),
            ("get.cluster.p95 -5 %", "write “get.cluster.p95 +5 %”"),
            ("fly.cluster.p50 +1 %", "“fly” is not an operation"),
            ("wait.p50 +1 %", "choose cluster"),
            ("cluster.max +1 %", "choose a percentile"),
            ("errors +1 %", "threshold"),
        ] {
            let error = parse_baseline_rule(text, &OPS).unwrap_err();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }

    #[test]
    fn a_rule_can_name_an_operation_with_a_hyphen() {
        for (text, limit) in [("get-user.p95 +5%", 1.05), ("get-user.rate -50%", 0.5)] {
            let rule = parse_baseline_rule(text, &["get-user"]).unwrap();
            assert_eq!((rule.op.as_deref(), rule.limit), (Some("get-user"), limit));
        }
    }
}
