//! Rewrites serde's error messages, which name Rust's types, in the terms of a file.

use super::suggestions::suggest_name;

/// Maximum length of a wrong value in a message.
const MAX_QUOTED_CHARS: usize = 60;

/// The message, and for an unknown field the valid names.
pub(super) fn describe_serde_error(text: &str) -> (String, Vec<String>) {
    if let Some((name, valid)) = parse_unknown_name(text, "unknown field `") {
        let message = format!("unknown field “{name}” ({})", suggest_name(name, &valid));
        return (message, valid.into_iter().map(String::from).collect());
    }
    if let Some((name, valid)) = parse_unknown_name(text, "unknown variant `") {
        return (format!("unknown value “{name}” ({})", suggest_name(name, &valid)), Vec::new());
    }
    let message =
        describe_mismatch(text).unwrap_or_else(|| text.replacen('`', "“", 1).replacen('`', "”", 1));
    (message, Vec::new())
}

/// The unknown name and the valid ones, if serde's message begins with `prefix`.
fn parse_unknown_name<'a>(text: &'a str, prefix: &str) -> Option<(&'a str, Vec<&'a str>)> {
    let (name, list) = text.strip_prefix(prefix)?.rsplit_once("`, expected ")?;
    let between_backticks = list.split('`').skip(1).step_by(2);
    Some((name, between_backticks.collect()))
}

/// `None` unless serde's message is about a wrong type, value or length.
fn describe_mismatch(text: &str) -> Option<String> {
    let split_after = |prefix: &str| text.strip_prefix(prefix)?.rsplit_once(", expected ");
    if let Some((length, expected)) = split_after("invalid length ") {
        return Some(format!("expected {}, not a list of {length}", describe_expected(expected)));
    }
    let (found, expected) =
        split_after("invalid type: ").or_else(|| split_after("invalid value: "))?;
    Some(format!("expected {}, not {}", describe_expected(expected), describe_found(found)))
}

fn describe_expected(expected: &str) -> &str {
    match expected {
        "u8" => "a whole number from 0 to 255",
        "u16" => "a whole number from 0 to 65,535",
        "u32" => "a whole number from 0 to 4,294,967,295",
        "u64" | "usize" => "a whole number from 0 up",
        "i32" | "i64" => "a whole number",
        "f32" | "f64" => "a number",
        "a boolean" => "true or false",
        "a string" | "a borrowed string" => "text in quotes",
        "a sequence" => "a list",
        "a map" => "an object",
        "variant identifier" => "a name",
        _ if expected.starts_with("struct ") => "an object",
        _ if expected.starts_with("enum ") => "a name",
        _ if expected.contains("tuple") => "a list of another length",
        other => other,
    }
}

fn describe_found(found: &str) -> String {
    match found {
        "map" => "an object".into(),
        "sequence" => "a list".into(),
        "unit variant" => "a name".into(),
        _ => match found.strip_prefix("string ") {
            Some(text) => {
                format!("the text {}", text.chars().take(MAX_QUOTED_CHARS).collect::<String>())
            }
            None => found.split('`').nth(1).unwrap_or(found).into(),
        },
    }
}
