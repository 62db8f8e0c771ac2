//! Parses a threshold's limit, whose unit depends on the metric.

use fwit_quantities::units::parse_decimal;

use super::ThresholdMetric;

/// Names of the health verdicts, best first.
const HEALTH_LEVELS: [&str; 3] = ["healthy", "doubtful", "client-limited"];

pub(super) fn parse_limit(metric: ThresholdMetric, text: &str) -> Result<f64, String> {
    let number = |text: &str| parse_decimal(text).filter(|n| *n >= 0.0);
    match metric {
        ThresholdMetric::Latency(..) | ThresholdMetric::Outage => {
            let units = [("ms", 1e3), ("µs", 1.0), ("us", 1.0), ("s", 1e6)];
            let found = units
                .iter()
                .find_map(|(unit, factor)| Some(number(text.strip_suffix(unit)?)? * factor));
            found.ok_or_else(|| {
                format!("“{text}” is not a time: write a number and µs, ms or s, such as 50ms")
            })
        }
        ThresholdMetric::LostEvents => number(text).ok_or_else(|| {
            format!("“{text}” is not a count or a share: write a number, such as 0 or 0.1%")
        }),
        ThresholdMetric::Errors | ThresholdMetric::LostEventShare => match text.strip_suffix('%') {
            Some(percent) => number(percent).map(|n| n / 100.0),
            // Without a unit, the number may be a count or a share. Only 0 is the same as both.
            None => number(text).filter(|n| *n == 0.0),
        }
        .ok_or_else(|| format!("“{text}” is not a share: write a number and %, such as 0.1%")),
        ThresholdMetric::Rate => number(text.strip_suffix("/s").unwrap_or(text))
            .ok_or_else(|| format!("“{text}” is not a rate: write a number and /s, such as 200/s")),
        ThresholdMetric::Health => {
            HEALTH_LEVELS.iter().position(|v| *v == text).map(|i| i as f64).ok_or_else(|| {
                format!("“{text}” is not a verdict: choose {}", HEALTH_LEVELS.join(", "))
            })
        }
    }
}
