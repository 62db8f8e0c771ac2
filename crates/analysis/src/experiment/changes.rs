//! A variant's changes as text, one per line: a field's path and its value, `load.entities = 50`.

use serde_json::Value;

/// Formats a change as `path = value`.
pub(super) fn format_change(path: &str, value: &Value) -> String {
    let whole = value.as_f64().filter(|n| n.fract() == 0.0 && n.abs() < 1e15);
    match whole {
        Some(whole) => format!("{path} = {whole}"),
        None => format!("{path} = {}", fwit_plan::json::to_compact_string(value)),
    }
}

pub(super) fn non_empty_lines(changes: &str) -> impl Iterator<Item = &str> {
    changes.lines().map(str::trim).filter(|line| !line.is_empty())
}

/// Path and value of a line, if it is a change.
pub(super) fn parse_change(line: &str) -> Option<(&str, &str)> {
    let (path, value) = line.split_once('=')?;
    let (path, value) = (path.trim(), value.trim());
    (!path.is_empty()).then_some((path, value))
}

/// A value as shown in a form field: text without its quotation marks.
pub(super) fn unquote_value(value: &str) -> String {
    match fwit_plan::json::parse_json(value.as_bytes()) {
        Ok(Value::String(text)) => text,
        _ => value.to_string(),
    }
}

/// A value as in the file: if it is not valid JSON, it becomes a string.
pub(super) fn parse_json_or_string(value: &str) -> Value {
    fwit_plan::json::parse_json(value.as_bytes()).unwrap_or_else(|_| Value::String(value.into()))
}

/// The new value of a path. If several lines change it, the last one is used.
pub(super) fn get_changed_value(changes: &str, path: &str) -> Option<String> {
    let of_path = |line| parse_change(line).filter(|(line_path, _)| *line_path == path);
    non_empty_lines(changes).filter_map(of_path).last().map(|(_, value)| unquote_value(value))
}

/// The changes with a new value for a path, or without that path if the value is empty.
pub(super) fn with_changed_value(changes: &str, path: &str, value: &str) -> String {
    let value = value.trim();
    let new = (!value.is_empty()).then(|| format!("{path} = {value}"));
    let is_old = |line: &str| parse_change(line).is_some_and(|(line_path, _)| line_path == path);
    let mut list: Vec<String> = non_empty_lines(changes).map(ToString::to_string).collect();
    let index = list.iter().position(|line| is_old(line)).unwrap_or(list.len());
    list.retain(|line| !is_old(line));
    if let Some(new) = new {
        list.insert(index, new);
    }
    list.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn setting_a_value_preserves_order_and_other_lines() {
        let changes = "cluster.sim = {\"a\": 1}\n\n load.entities = 5\nno change\nmix.get=2";
        assert_eq!(get_changed_value(changes, "mix.get").as_deref(), Some("2"));
        assert_eq!(get_changed_value(changes, "mix.set"), None);
        assert_eq!(
            with_changed_value(changes, "load.entities", " 7 "),
            "cluster.sim = {\"a\": 1}\nload.entities = 7\nno change\nmix.get=2"
        );
        assert_eq!(
            with_changed_value(changes, "load.entities", " "),
            "cluster.sim = {\"a\": 1}\nno change\nmix.get=2"
        );
        assert_eq!(with_changed_value("", "load.think_ms", "2,5"), "load.think_ms = 2,5");
        let twice = "a = 1\nb = 2\na = 3";
        assert_eq!(
            (get_changed_value(twice, "a").as_deref(), with_changed_value(twice, "a", "4")),
            (Some("3"), "a = 4\nb = 2".into())
        );
        assert_eq!(
            get_changed_value("load.arrivals = \"constant\"", "load.arrivals").as_deref(),
            Some("constant")
        );
    }

    #[test]
    fn formats_whole_numbers_without_decimals() {
        assert_eq!(format_change("a", &10.0.into()), "a = 10");
        assert_eq!(format_change("a", &2.5.into()), "a = 2.5");
        assert_eq!(format_change("a", &"x".into()), "a = \"x\"");
    }
}
