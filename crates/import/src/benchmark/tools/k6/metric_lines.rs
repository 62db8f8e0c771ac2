//! Parses the values on a metric's line in k6's printed summary.

use std::collections::BTreeMap;

use crate::benchmark::field_values::parse_decimal;
use crate::benchmark::tools::US_PER_MS;
use crate::units::parse_go_duration_us;

/// The values after a metric's name, under their names in a summary file. Times are in ms.
pub(super) fn parse_values(text: &str) -> BTreeMap<String, f64> {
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
pub(super) fn is_readable(name: &str, text: &str, values: &BTreeMap<String, f64>) -> bool {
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
