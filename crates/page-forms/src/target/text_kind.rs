//! Guesses what kind of text is in the box. It is not parsed, so that a half-typed command or
//! document is not taken for addresses.

/// Whether a text is a HAR file or an OpenAPI document.
pub fn is_document(text: &str) -> bool {
    let has_key = |key: &str| {
        let in_json = text.trim_start().starts_with('{') && text.contains(&format!("\"{key}\""));
        in_json || text.lines().any(|line| line.starts_with(&format!("{key}: ")))
    };
    ["log", "openapi", "swagger"].into_iter().any(has_key)
}

/// Whether a text has requests, and not only addresses.
pub fn has_requests(text: &str) -> bool {
    let is_command = |word: &str| {
        let program = word.rsplit(['(', '`', '"']).find(|part| !part.is_empty());
        program.is_some_and(|name| name == "curl" || name.ends_with("bin/curl"))
            || ["curl.exe", "Invoke-", "fetch("].iter().any(|start| word.starts_with(start))
    };
    is_document(text) || text.split_whitespace().any(is_command)
}
