//! Lays out a plan's document as YAML that is easy to read.

use serde_json::{Map, Value};

use super::PlanDocument;
use crate::{json, yaml};

/// A nested list or map of plain values takes one line if it is shorter.
const MAX_FLOW_CHARS: usize = 60;

impl PlanDocument {
    pub fn to_yaml(&self) -> String {
        block_lines(self.json(), 0).join("\n") + "\n"
    }
}

fn scalar_text(text: &str) -> String {
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '/')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || " _-./:".contains(c))
        && !text.ends_with([' ', ':'])
        && !text.contains(": ")
        && text.parse::<f64>().is_err()
        && yaml::parse_plain_scalar(text).is_string()
        && yaml::to_json_number(text).is_none()
        // YAML 1.1, which other programs still read, has more booleans, numbers and dates.
        && !["yes", "no", "on", "off"].iter().any(|word| text.eq_ignore_ascii_case(word))
        && !text.chars().all(|c| c.is_ascii_digit() || "_:-".contains(c));
    if is_plain { text.into() } else { json::to_compact_string(&text) }
}

fn flow_text(value: &Value) -> String {
    let field =
        |(name, value): (&String, &Value)| format!("{}: {}", scalar_text(name), flow_text(value));
    match value {
        // Reading gives a number such as `1.10` its placeholder again.
        Value::String(text) => match json::digits_of_placeholder(text) {
            Some(digits) if json::keep_digits_of_body(digits) != digits => digits.into(),
            _ => scalar_text(text),
        },
        Value::Array(items) => {
            format!("[{}]", Vec::from_iter(items.iter().map(flow_text)).join(", "))
        }
        Value::Object(fields) => {
            format!("{{{}}}", Vec::from_iter(fields.iter().map(field)).join(", "))
        }
        scalar => scalar.to_string(),
    }
}

fn takes_one_line(value: &Value, depth: usize) -> bool {
    let is_empty =
        value.as_array().is_some_and(Vec::is_empty) || value.as_object().is_some_and(Map::is_empty);
    let is_scalar = !value.is_array() && !value.is_object();
    is_scalar || is_empty || (depth > 1 && flow_text(value).len() <= MAX_FLOW_CHARS)
}

fn block_lines(value: &Value, depth: usize) -> Vec<String> {
    let indented = |line: String| format!("  {line}");
    let mut lines = Vec::new();
    match value {
        Value::Object(fields) if !takes_one_line(value, depth) => {
            for (name, value) in fields {
                if takes_one_line(value, depth + 1) {
                    lines.push(format!("{}: {}", scalar_text(name), flow_text(value)));
                } else {
                    lines.push(format!("{}:", scalar_text(name)));
                    // Even a short step has a line for each field, so that people can add one.
                    let is_short_form = depth == 0 && (name == "steps" || name == "flows");
                    let is_flow = depth == 0 && value.get("steps").is_some();
                    let depth = if is_short_form || is_flow { 0 } else { depth + 1 };
                    lines.extend(block_lines(value, depth).into_iter().map(indented));
                }
            }
        }
        Value::Array(items) if !takes_one_line(value, depth) => {
            for item in items {
                let mut item = block_lines(item, depth + 1).into_iter();
                lines.extend(item.next().map(|first| format!("- {first}")));
                lines.extend(item.map(indented));
            }
        }
        _ => lines.push(flow_text(value)),
    }
    lines
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::serialization::parse_plan;
    use super::super::{PLAN_PRESETS, SIM_PRESETS, preset_plan};
    use super::*;

    #[test]
    fn presets_are_written_in_the_manuals_words() {
        let names = PLAN_PRESETS.iter().map(|p| p.name).chain(SIM_PRESETS.iter().map(|p| p.name));
        for name in names {
            let text = preset_plan(name).unwrap().to_document().to_yaml();
            for word in ["entities", "dialect", "lanes", "duration_s:", "format:", "seed: 1\n"] {
                assert!(!text.contains(word), "{text}");
            }
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(40))]
        #[test]
        fn any_text_of_a_body_reads_back(text in "[-a1 .:#,&*!|>'\"{}\\[\\]\n\té\u{85}\u{2028}]{0,9}") {
            let request = serde_json::json!({ "method": "POST", "path": "/a", "body": { &text: [&text, 1.5, {}] } });
            let operation = serde_json::json!({ "name": "a", "kind": "write", "key": "any", "pool": "none", "request": request });
            let custom = serde_json::json!({ "title": "t", "operations": [operation] });
            let file = serde_json::json!({ "cluster": { "protocol": "custom", "nodes": ["http://a:1"], "custom": custom } });
            let plan = parse_plan(&file.to_string()).unwrap();
            let read = parse_plan(&yaml::to_json_text(&plan.to_document().to_yaml()).unwrap());
            prop_assert_eq!(read, Ok(plan));
        }
    }
}
