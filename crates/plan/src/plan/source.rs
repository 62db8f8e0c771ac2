//! Recognizes the plans and experiments that people write, in JSON with comments or in YAML, and
//! converts them to plain JSON. Each value stays on its line, so errors name the line of the
//! source.

use crate::{json, yaml};

/// A file is searched for YAML keys only up to here.
const MAX_YAML_HEAD_LINES: usize = 2_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WrittenKind {
    Plan,
    /// A plan with `url`, and `steps`, `flows` or `protocol`.
    ShortPlan,
    Experiment,
}

/// The text without comments, if it is meant to be a JSON object.
fn as_plain_json(text: &[u8]) -> Option<Vec<u8>> {
    Some(json::blank_comments_and_trailing_commas(text)).filter(|plain| {
        plain.trim_ascii_start().starts_with(b"{") && read_flow_yaml(text).is_none()
    })
}

/// YAML may begin with a brace too, but then usually has a key without quotes.
fn read_flow_yaml(text: &[u8]) -> Option<serde_json::Value> {
    let first = text.trim_ascii_start().strip_prefix(b"{")?.trim_ascii_start().first()?;
    first.is_ascii_alphabetic().then(|| yaml::yaml_to_json(&String::from_utf8_lossy(text)).ok())?
}

/// The kind of a file, by the top-level keys at its beginning. A plan whose fields are in the wrong
/// place is recognized too, so that its reader can say where they belong.
pub fn detect_written_kind(head: &[u8]) -> Option<WrittenKind> {
    let plain = as_plain_json(head);
    let keys = plain.as_deref().map_or_else(|| top_level_yaml_keys(head), json::top_level_keys);
    let flow = read_flow_yaml(head).unwrap_or_default();
    let has_any = |names: &[&str]| {
        names.iter().any(|name| keys.contains(&name.as_bytes()) || flow.get(name).is_some())
    };
    let has_settings = has_any(&["load", "protocol", "clients", "duration", "thresholds"]);
    if has_any(&["plan", "operations"]) {
        None
    } else if has_any(&["base"]) && has_any(&["arms", "variants", "design", "format"]) {
        Some(WrittenKind::Experiment)
    } else if has_any(&["steps", "flows"]) && (has_settings || has_any(&["url", "nodes"]))
        || has_any(&["url"]) && has_any(&["protocol"]) && !has_any(&["cluster"])
    {
        Some(WrittenKind::ShortPlan)
    } else if has_any(&["cluster"]) || has_any(&["nodes", "load"]) && has_settings {
        Some(WrittenKind::Plan)
    } else {
        None
    }
}

/// Why [`detect_written_kind`] finds no plan in a text. It is a clause, and quotes no value.
pub fn explain_missing_plan(text: &str) -> String {
    const MAX_NAMED_FIELDS: usize = 5;
    if text.lines().map(str::trim).all(|line| line.is_empty() || line.starts_with('#')) {
        return "it is empty, or has only comments".into();
    }
    if let Some(index) =
        text.lines().position(|line| line.starts_with("```") || line.starts_with("~~~"))
    {
        return format!(
            "line {} is a Markdown code fence. Keep only what is between the fences",
            index + 1
        );
    }
    let json = match to_plain_json(text.as_bytes()) {
        Ok(json) => json,
        Err(error) => return format!("it is neither JSON nor YAML: {error}"),
    };
    let keys = json::top_level_keys(&json).into_iter().take(MAX_NAMED_FIELDS);
    let names = Vec::from_iter(keys.map(|key| format!("`{:.40}`", String::from_utf8_lossy(key))));
    let found = if names.is_empty() {
        "it has no fields".into()
    } else {
        format!("it begins with {}", names.join(", "))
    };
    format!("a plan has the fields `url` and `steps`, or `cluster` and `load`, but {found}")
}

fn top_level_yaml_keys(head: &[u8]) -> Vec<&[u8]> {
    let lines = head.split(|byte| *byte == b'\n').take(MAX_YAML_HEAD_LINES);
    let mut lines = lines
        .filter(|line| {
            !matches!(line.trim_ascii(), [] | [b'#' | b'%', ..] | [b'-', b'-', b'-', ..])
        })
        .peekable();
    let indent_of = |line: &[u8]| line.len() - line.trim_ascii_start().len();
    let indent = lines.peek().map(|line| indent_of(line));
    // A line without a key ends the search, because a log may quote a plan.
    let top_level = lines.filter(|line| Some(indent_of(line)) == indent).map(<[u8]>::trim_ascii);
    let entries = top_level.filter(|line| !matches!(line, [b'-' | b']' | b'}', ..]));
    entries
        .map_while(|line| match line[..memchr::memchr(b':', line)?].trim_ascii() {
            [b'"' | b'\'', key @ .., _] => Some(key),
            key => Some(key).filter(|key| !key.contains(&b' ')),
        })
        .collect()
}

/// # Errors
/// The text is invalid YAML. The message has the line.
pub fn to_plain_json(text: &[u8]) -> Result<Vec<u8>, String> {
    match as_plain_json(text).map(String::from_utf8) {
        Some(Ok(plain)) => Ok(json::keep_digits_in_bodies(&plain).as_bytes().to_vec()),
        Some(Err(invalid)) => Ok(invalid.into_bytes()),
        None => yaml::to_json_text(&String::from_utf8_lossy(text)).map(String::into_bytes),
    }
}
