//! Writes a plan as a person would: in YAML, in the manual's words, and without defaults.

use serde_json::{Map, Value, json};

use super::file::PlanFile;
use super::serialization::{parse_plan, to_plan_file};
use super::short_form::ShortForm;
use super::spellings::{Conversion, PLAN_SPELLINGS, Spelling, for_each_object};
use super::{Plan, PlanDraft};
use crate::{json, yaml};

/// Each field that may be a default costs one reading of the plan.
const MAX_SEARCHED_DEPTH: usize = 5;
const MAX_SEARCHED_ITEMS: usize = 16;

/// # Errors
/// The text would not read back as the same plan.
pub fn plan_to_yaml(plan: &Plan) -> Result<String, String> {
    let file = to_plan_file(plan);
    write_yaml(json!(file), &file)
}

/// `None` unless the short form can send the same load. It has its own title and node names.
pub fn plan_to_short_yaml(plan: &Plan) -> Option<String> {
    let file = to_plan_file(plan);
    let url = match &file.cluster.nodes[..] {
        [only] => json!(only.url),
        nodes => nodes.iter().map(|node| node.url.as_str()).collect(),
    };
    let mut rest = file.clone();
    let mut short = ShortForm::from_protocol(url, file.cluster.custom.as_ref()?)?;
    short.take_loads_of_flows(&mut rest);
    let mut fields = json!(short).as_object()?.clone();
    fields
        .extend(json!(rest).as_object()?.clone().into_iter().filter(|(name, _)| name != "cluster"));
    let expanded = parse_plan(&json::to_compact_string(&fields)).ok()?;
    write_yaml(fields.into(), &to_plan_file(&expanded)).ok()
}

/// With all fields, because only a valid plan shows which of them are defaults.
pub fn invalid_draft_to_yaml(draft: &PlanDraft) -> String {
    let mut root = json!(draft.to_plan_file(&mut Vec::new()));
    use_written_names(&mut root);
    to_yaml_text(&root)
}

/// `root` is a spelling of `file`.
fn write_yaml(mut root: Value, file: &PlanFile) -> Result<String, String> {
    let is_same = |json: &str| parse_plan(json).is_ok_and(|read| to_plan_file(&read) == *file);
    use_written_names(&mut root);
    remove_defaults(&mut root, "", &|root| is_same(&json::to_compact_string(root)));
    for node in
        root.pointer_mut("/cluster/nodes").and_then(Value::as_array_mut).into_iter().flatten()
    {
        if node.as_object().is_some_and(|node| node.len() == 1) {
            *node = node["url"].take();
        }
    }
    let text = to_yaml_text(&root);
    let reads_back = yaml::to_json_text(&text).is_ok_and(|json| is_same(&json));
    reads_back
        .then_some(text)
        .ok_or_else(|| "this plan has a value that only JSON keeps: leave out --yaml".into())
}

fn use_written_names(root: &mut Value) {
    for Spelling { object: parent, written, saved, conversion } in PLAN_SPELLINGS {
        let convert = |value: Value| match (conversion, value.as_f64()) {
            (Conversion::Negation, _) => (value == false).into(),
            (Conversion::Seconds, Some(s)) => format!("{s}s").into(),
            (Conversion::Milliseconds, Some(ms)) if ms % 1e3 == 0.0 => {
                format!("{}s", ms / 1e3).into()
            }
            (Conversion::Milliseconds, Some(ms)) => format!("{ms}ms").into(),
            (_, Some(number)) if number.fract() == 0.0 => (number as u64).into(),
            _ => value,
        };
        for_each_object(root, "", parent, &mut |object, _| {
            let rename = |(name, value)| {
                if name == saved { (written.into(), convert(value)) } else { (name, value) }
            };
            *object = std::mem::take(object).into_iter().map(rename).collect();
        });
    }
}

/// Removes each field below `pointer` without which the plan `is_same`.
fn remove_defaults(root: &mut Value, pointer: &str, is_same: &dyn Fn(&Value) -> bool) {
    let names =
        match root.pointer(pointer).filter(|_| pointer.matches('/').count() < MAX_SEARCHED_DEPTH) {
            Some(Value::Object(fields)) => fields.keys().cloned().collect(),
            Some(Value::Array(items)) => {
                (0..items.len().min(MAX_SEARCHED_ITEMS)).map(|i| i.to_string()).collect()
            }
            _ => Vec::new(),
        };
    let has_flows = root.pointer("/cluster/custom/flows").is_some();
    // The steps have no defaults. Without its version, an older fwit would not ask for a newer one.
    let is_kept = |name: &String| {
        pointer.is_empty() && ["steps", "flows"].contains(&name.as_str())
            || has_flows && name == "version"
    };
    for name in names.into_iter().filter(|name| !is_kept(name)) {
        let mut shorter = root.clone();
        let object = shorter.pointer_mut(pointer).and_then(Value::as_object_mut);
        if object.and_then(|object| object.shift_remove(&name)).is_some() && is_same(&shorter) {
            *root = shorter;
        } else {
            remove_defaults(root, &format!("{pointer}/{name}"), is_same);
        }
    }
}

/// A nested list or map of plain values takes one line if it is shorter.
const MAX_FLOW_CHARS: usize = 60;

/// Lays out JSON as YAML that is easy to read.
fn to_yaml_text(root: &Value) -> String {
    block_lines(root, 0).join("\n") + "\n"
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

    use super::super::{PLAN_PRESETS, SIM_PRESETS, preset_plan};
    use super::*;

    #[test]
    fn presets_are_written_in_the_manuals_words() {
        let names = PLAN_PRESETS.iter().map(|p| p.name).chain(SIM_PRESETS.iter().map(|p| p.name));
        for name in names {
            let text = plan_to_yaml(&preset_plan(name).unwrap()).unwrap();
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
            prop_assert_eq!(plan_to_yaml(&parse_plan(&file.to_string()).unwrap()).err(), None);
        }
    }
}
