//! Selects series from the text format of Prometheus, and adds them up:
//! <https://prometheus.io/docs/instrumenting/exposition_formats/>. OpenMetrics has the same lines.

use std::str::FromStr;

/// A metric's name, and conditions on its labels: `name{a="x",b!="y"}`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetricSelector {
    name: String,
    /// Each with a label's name and its value as written, and whether the two must be equal.
    conditions: Vec<(String, String, bool)>,
}

/// The sum of the selected series.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct MetricReading {
    pub value: f64,
    /// Otherwise it is a gauge.
    pub is_counter: bool,
}

struct Label<'a> {
    name: &'a str,
    /// With its escapes, which a selector writes in the same way.
    value: &'a str,
    is_equal: bool,
}

/// Splits off the labels with which `text` may begin. `None` if they are malformed.
fn split_labels(text: &str) -> Option<(Vec<Label<'_>>, &str)> {
    let mut labels = Vec::new();
    let Some(mut rest) = text.trim_start().strip_prefix('{') else { return Some((labels, text)) };
    loop {
        rest = rest.trim_start_matches([' ', ',']);
        if let Some(rest) = rest.strip_prefix('}') {
            return Some((labels, rest));
        }
        let (name, after) = rest.split_once('=')?;
        let quoted = after.trim_start().strip_prefix('"')?;
        let mut is_escaped = false;
        let (end, _) = quoted.char_indices().find(|(_, character)| {
            let is_end = *character == '"' && !is_escaped;
            is_escaped = *character == '\\' && !is_escaped;
            is_end
        })?;
        let negated = name.strip_suffix('!');
        let name = negated.unwrap_or(name).trim();
        labels.push(Label { name, value: &quoted[..end], is_equal: negated.is_none() });
        rest = &quoted[end + 1..];
    }
}

/// Splits off the metric's name with which `text` begins.
fn split_name(text: &str) -> (&str, &str) {
    text.split_at(text.find(['{', ' ', '\t']).unwrap_or(text.len()))
}

impl FromStr for MetricSelector {
    type Err = String;

    fn from_str(text: &str) -> Result<MetricSelector, String> {
        let (name, rest) = split_name(text.trim());
        let is_name = !name.is_empty() && !name.contains(['(', '[', '"', '=']);
        let Some((labels, _)) = split_labels(rest).filter(|(_, rest)| is_name && rest.is_empty())
        else {
            return Err(format!(
                "“{text}” is not a metric's name with optional labels. Write name{{label=\"value\"}} or \
                 name{{label!=\"value\"}}, without functions and regular expressions"
            ));
        };
        let conditions = labels.iter().map(|it| (it.name.into(), it.value.into(), it.is_equal));
        Ok(MetricSelector { name: name.into(), conditions: conditions.collect() })
    }
}

impl MetricSelector {
    /// `None` if `text` has no such series.
    pub fn read(&self, text: &str) -> Option<MetricReading> {
        /// Those of counters by convention, and of the parts of histograms and summaries.
        const COUNTER_SUFFIXES: [&str; 4] = ["_total", "_sum", "_count", "_bucket"];
        let mut is_counter = COUNTER_SUFFIXES.iter().any(|suffix| self.name.ends_with(suffix));
        let mut sum = None;
        for line in text.lines() {
            if let Some(rest) = line.strip_prefix(&self.name) {
                let value = self.value_after_name(rest);
                sum = value.map(|value| sum.unwrap_or(0.0) + value).or(sum);
            } else if let Some(declaration) = line.strip_prefix("# TYPE ") {
                match declaration.strip_prefix(&self.name).map(str::trim_end) {
                    Some(" counter") => is_counter = true,
                    Some(" gauge") => is_counter = false,
                    _ => {}
                }
            }
        }
        Some(MetricReading { value: sum?, is_counter })
    }

    /// `None` for a line of another metric or of other labels.
    fn value_after_name(&self, text: &str) -> Option<f64> {
        let (labels, rest) = split_labels(text).filter(|_| split_name(text).0.is_empty())?;
        // As in PromQL, a missing label is empty.
        let value_of =
            |name: &str| labels.iter().find(|it| it.name == name).map_or("", |it| it.value);
        let mut conditions = self.conditions.iter();
        let is_selected =
            conditions.all(|(name, value, is_equal)| (value_of(name) == value) == *is_equal);
        let value: f64 = rest.split_whitespace().next()?.parse().ok()?;
        (is_selected && value.is_finite()).then_some(value)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const TEXT: &str = "# HELP memory bytes\n# TYPE memory gauge\nmemory{a=\"x} 9\",b=\"\\\"\"} 1e3\n\
        memory{a=\"y\"} 24 1700000000\nmemory_total 7\n# TYPE sent counter\nsent 1.25\n\
        # TYPE keys_total gauge\nkeys_total -3\ntasks NaN\nlong{";

    #[test]
    fn selected_series_are_added_up() {
        for (selector, expected) in [
            ("memory", Some((1_024.0, false))),
            (r#"memory{a="y"}"#, Some((24.0, false))),
            (r#"memory{ a != "y", b="\"" }"#, Some((1e3, false))),
            (r#"memory{b=""}"#, Some((24.0, false))),
            (r#"memory{a="z"}"#, None),
            ("memory_total", Some((7.0, true))),
            ("sent", Some((1.25, true))),
            ("keys_total", Some((-3.0, false))),
            ("mem", None),
            ("tasks", None),
            ("long", None),
        ] {
            let found = selector.parse::<MetricSelector>().unwrap().read(TEXT);
            assert_eq!(found.map(|it| (it.value, it.is_counter)), expected, "{selector}");
        }
    }

    #[test]
    fn queries_are_refused() {
        for text in
            ["", "rate(sent[1m])", r#"sent{a=~"x.*"}"#, "sent{a=x}", "sent / memory", "sent{"]
        {
            assert!(text.parse::<MetricSelector>().is_err(), "{text}");
        }
    }

    proptest! {
        #[test]
        fn any_label_value_is_found(value in r#"[ab{}",=é \\]{0,8}"#) {
            let written = value.replace('\\', r"\\").replace('"', "\\\"");
            let text = format!("m{{l=\"{written}\"}} 2\nm{{l=\"{written}z\"}} 5\nm{value}");
            let selector: MetricSelector = format!("m{{l=\"{written}\"}}").parse().unwrap();
            prop_assert_eq!(selector.read(&text).map(|it| it.value), Some(2.0));
        }
    }
}
