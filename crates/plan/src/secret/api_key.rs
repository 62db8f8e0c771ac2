//! Checks an API key as the user has typed it.

/// Why an API key can't be sent in a header; `None` if it can.
pub fn invalid_api_key_message(key: &str) -> Option<String> {
    let invalid_char = key.chars().find(|c| c.is_control() || u32::from(*c) > 0xff)?;
    let description = match invalid_char {
        '\n' | '\r' => "a line break".to_string(),
        c if c.is_control() => format!("a control character (U+{:04X})", u32::from(c)),
        c => format!("“{c}” (U+{:04X})", u32::from(c)),
    };
    Some(format!(
        "contains {description}, which is not allowed in an HTTP header. Check that it \
         was copied whole"
    ))
}
