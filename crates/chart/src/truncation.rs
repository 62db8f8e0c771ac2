//! Shortens labels to a width.

use super::scene::{MeasureText, TextSize};

/// Truncates the text with an ellipsis if it is wider than `max_width` pixels.
pub fn truncate_to_width(
    text: &str,
    size: TextSize,
    max_width: f64,
    measure: MeasureText<'_>,
) -> String {
    if measure(text, size) <= max_width {
        return text.to_owned();
    }
    // Every character is at least a pixel wide, which bounds how much of a very long text is
    // measured.
    let mut chars: Vec<char> = text.chars().take(max_width.max(0.0) as usize + 1).collect();
    while chars.pop().is_some() {
        let cut: String = chars.iter().collect::<String>().trim_end().to_owned() + "…";
        if measure(&cut, size) <= max_width {
            return if chars.is_empty() { String::new() } else { cut };
        }
    }
    String::new()
}

/// Like [`truncate_to_width`], with the ellipsis in the middle. Long names often differ at the end.
pub fn truncate_middle(
    text: &str,
    size: TextSize,
    max_width: f64,
    measure: MeasureText<'_>,
) -> String {
    if measure(text, size) <= max_width {
        return text.to_owned();
    }
    let chars = Vec::from_iter(text.chars());
    // No character of a name is narrower than three pixels.
    let longest = chars.len().min((max_width / 3.0) as usize);
    let shortened = |kept: usize| {
        let start = &chars[..kept / 2];
        let end = &chars[chars.len() - kept.div_ceil(2)..];
        format!("{}…{}", String::from_iter(start), String::from_iter(end))
    };
    let mut candidates = (1..longest).rev().map(shortened);
    candidates.find(|text| measure(text, size) <= max_width).unwrap_or_default()
}

/// Like [`truncate_middle`]. If that would make it look like one of the others, it begins with the
/// first word in which they differ.
pub fn truncate_distinctly<'a>(
    text: &str,
    others: impl IntoIterator<Item = &'a str>,
    (size, max_width): (TextSize, f64),
    measure: MeasureText<'_>,
) -> String {
    let truncate = |text: &str| truncate_middle(text, size, max_width, measure);
    let short = truncate(text);
    let is_lookalike = |other: &&str| short != text && *other != text && truncate(other) == short;
    let Some(other) = others.into_iter().find(is_lookalike) else { return short };
    let pairs = text.char_indices().zip(other.chars());
    let common = pairs.take_while(|((_, own), other)| own == other);
    let separators = common.filter(|(_, c)| c.is_ascii() && !c.is_alphanumeric());
    match separators.last() {
        Some(((at, _), _)) => {
            truncate_to_width(&format!("…{}", &text[at + 1..]), size, max_width, measure)
        }
        None => truncate_to_width(text, size, max_width, measure),
    }
}
