//! Recognizes the ways in which a command names curl.

/// Whether a token names curl, possibly with a directory, or as a container image with a version.
pub(crate) fn is_curl_program(word: &str) -> bool {
    // Makefiles have `@` before commands.
    let name = word.trim_start_matches('@').rsplit(['/', '\\']).next().unwrap_or_default();
    let name = match name.split_once([':', '@']) {
        Some((name, version)) if word.contains('/') && !version.is_empty() => name,
        _ => name,
    };
    name.eq_ignore_ascii_case("curl") || name.eq_ignore_ascii_case("curl.exe")
}
