//! Translates the spellings of booleans.

/// No spelling of a boolean is longer.
const MAX_BOOLEAN_BYTES: usize = 20;

/// Converts a boolean from Python or a localized spreadsheet to `true` or `false`.
pub(super) fn normalize_boolean(text: &str) -> Option<&'static str> {
    const TRUE_SPELLINGS: [&str; 18] = [
        "TRUE",
        "WAHR",
        "VRAI",
        "VERO",
        "VERDADERO",
        "VERDADEIRO",
        "WAAR",
        "PRAWDA",
        "PRAVDA",
        "ИСТИНА",
        "ІСТИНА",
        "IGAZ",
        "DOĞRU",
        "SANT",
        "SANN",
        "SAND",
        "TOSI",
        "ADEVĂRAT",
    ];
    const FALSE_SPELLINGS: [&str; 16] = [
        "FALSE",
        "FALSCH",
        "FAUX",
        "FALSO",
        "ONWAAR",
        "FAŁSZ",
        "NEPRAVDA",
        "ЛОЖЬ",
        "ХИБНІСТЬ",
        "HAMIS",
        "YANLIŞ",
        "FALSKT",
        "USANN",
        "FALSK",
        "EPÄTOSI",
        "FALS",
    ];
    let is_word = text.len() <= MAX_BOOLEAN_BYTES && text.starts_with(char::is_alphabetic);
    if !is_word || matches!(text, "true" | "false") {
        return None;
    }
    let text = text.to_uppercase();
    if TRUE_SPELLINGS.contains(&text.as_str()) {
        Some("true")
    } else if FALSE_SPELLINGS.contains(&text.as_str()) {
        Some("false")
    } else {
        None
    }
}
