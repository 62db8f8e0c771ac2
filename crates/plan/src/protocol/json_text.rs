//! Chooses the encoders of the placeholders in a body that is JSON, but written as text.

/// Gives each placeholder without an encoder one: `typed` if it stands for a whole value,
/// and otherwise `json`. A text that is one placeholder is the whole document.
pub fn with_json_encoders(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    let mut is_in_string = false;
    let mut is_escaped = false;
    while let Some((before, (name, after))) =
        rest.split_once("${").and_then(|(before, rest)| Some((before, rest.split_once('}')?)))
    {
        for c in before.chars() {
            is_in_string ^= c == '"' && !is_escaped;
            is_escaped = c == '\\' && !is_escaped;
        }
        out += before;
        let is_whole_value = !is_in_string
            && out.trim_end().ends_with([':', '[', ','])
            && after.trim_start().starts_with([',', ']', '}']);
        let encoder = match name.trim() {
            name if name == "$" || name.contains('|') => "",
            _ if out.trim().is_empty() && after.trim().is_empty() => "|raw",
            _ if is_in_string => "|json",
            name if name.starts_with("file(") => "|raw",
            _ if is_whole_value => "|typed",
            _ => "|json",
        };
        out.extend(["${", name, encoder, "}"]);
        rest = after;
        is_escaped = false;
    }
    out + rest
}
