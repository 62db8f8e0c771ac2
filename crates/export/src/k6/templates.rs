//! Writes templates as the script reads them: as text in which each placeholder has an encoder.

use fwit_plan::json;
use serde_json::Value;

/// The text of a JSON body. A value that is one number or one typed placeholder has no quotes.
pub(super) fn json_template(body: &Value) -> String {
    let join = |items: Vec<String>| items.join(",");
    match body {
        Value::Array(items) => format!("[{}]", join(items.iter().map(json_template).collect())),
        Value::Object(members) => {
            let member = |(name, value): (&String, &Value)| {
                format!("{}:{}", json_string_template(name), json_template(value))
            };
            format!("{{{}}}", join(members.iter().map(member).collect()))
        }
        Value::String(text) => match json::digits_of_placeholder(text) {
            Some(digits) => digits.into(),
            None if is_unquoted_placeholder(text) => add_default_encoders(text, "raw"),
            None => json_string_template(text),
        },
        scalar => json::to_compact_string(scalar),
    }
}

/// Whether a text is a single placeholder that is a number or typed.
fn is_unquoted_placeholder(text: &str) -> bool {
    let inner = text.strip_prefix("${").and_then(|rest| rest.strip_suffix('}'));
    let Some(inner) = inner.filter(|inner| !inner.contains('}')).map(str::trim) else {
        return false;
    };
    let is_number = !inner.contains('|')
        && ["int(", "float(", "now_"].iter().any(|name| inner.starts_with(name));
    is_number || inner.ends_with("typed")
}

/// A JSON string whose text is escaped, but not its placeholders.
fn json_string_template(text: &str) -> String {
    let escape = |text: &str| {
        let quoted = json::to_compact_string(text);
        quoted[1..quoted.len() - 1].to_string()
    };
    let mut parts = text.split("${");
    let start = escape(parts.next().unwrap_or_default());
    let escaped = parts.fold(start, |out, part| {
        let (placeholder, rest) = part.split_once('}').unwrap_or((part, ""));
        format!("{out}${{{placeholder}}}{}", escape(rest))
    });
    format!("\"{}\"", add_default_encoders(&escaped, "json"))
}

/// Adds the default encoder to placeholders that have none: `${key}` becomes `${key|url}`.
pub(super) fn add_default_encoders(text: &str, default: &str) -> String {
    let mut parts = text.split("${");
    let mut out = parts.next().unwrap_or_default().to_string();
    for part in parts {
        let (placeholder, rest) = part.split_once('}').unwrap_or((part, ""));
        let (name, encoder) = placeholder.split_once('|').unwrap_or((placeholder, default));
        out.push_str(&format!("${{{}|{}}}{rest}", name.trim(), encoder.trim()));
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholders_get_default_encoder() {
        assert_eq!(
            add_default_encoders("/${key}/${ value | sql }?$", "url"),
            "/${key|url}/${value|sql}?$"
        );
    }
}
