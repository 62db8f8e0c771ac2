//! Lays out JSON as YAML that is easy to read.

use serde_json::{Map, Value};

use crate::{json, yaml};

/// A nested list or map of plain values takes one line if it is shorter.
const MAX_FLOW_CHARS: usize = 60;

pub(super) fn to_yaml_text(root: &Value) -> String {
    block_lines(root, 0).join("\n") + "\n"
}

fn scalar_text(text: &str) -> String {
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '/')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || " _-./:".contains(c))
        && !text.ends_with([' ', ':'])
        && !text.contains(": ")
        && text.parse::<f64>().is_err()
        && yaml::parse_plain_scalar(text).is_string();
    if is_plain { text.into() } else { json::to_compact_string(&text) }
}

fn flow_text(value: &Value) -> String {
    let field =
        |(name, value): (&String, &Value)| format!("{}: {}", scalar_text(name), flow_text(value));
    match value {
        Value::String(text) => scalar_text(text),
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
                    lines.extend(block_lines(value, depth + 1).into_iter().map(indented));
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
