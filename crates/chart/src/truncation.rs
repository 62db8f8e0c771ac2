//! Shortens labels to a width.

use crate::scene::{MeasureText, TextSize};

/// Truncates the text with an ellipsis if it is wider than `max_width` pixels.
pub(crate) fn truncate_to_width(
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
pub(crate) fn truncate_middle(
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
pub(crate) fn truncate_distinctly<'a>(
    text: &str,
    others: impl IntoIterator<Item = &'a str>,
    size: TextSize,
    max_width: f64,
    measure: MeasureText<'_>,
) -> String {
    let truncate = |text: &str| truncate_middle(text, size, max_width, measure);
    let short = truncate(text);
    let is_lookalike = |other: &&str| short != text && *other != text && truncate(other) == short;
    let Some(other) = others.into_iter().find(is_lookalike) else { return short };
    match first_differing_word(text, other) {
        Some(start) => truncate_to_width(&format!("…{}", &text[start..]), size, max_width, measure),
        None => truncate_to_width(text, size, max_width, measure),
    }
}

/// The names without the words that all begin with, if `fit` says that the whole ones are too wide.
pub(crate) fn drop_common_start(names: Vec<&str>, fit: impl Fn(&[&str]) -> bool) -> Vec<&str> {
    let [first, others @ ..] = &names[..] else { return names };
    let starts = others.iter().map(|other| first_differing_word(first, other).unwrap_or_default());
    match starts.min().filter(|start| !fit(&names) && names.iter().all(|it| it.len() > *start)) {
        Some(start) => names.iter().map(|name| &name[start..]).collect(),
        None => names,
    }
}

/// The byte offset of the word in which `text` begins to differ from `other`. `None` if that is the
/// first word.
fn first_differing_word(text: &str, other: &str) -> Option<usize> {
    let mut word_start = None;
    for ((offset, own_char), other_char) in text.char_indices().zip(other.chars()) {
        if own_char != other_char {
            break;
        }
        if own_char.is_ascii() && !own_char.is_alphanumeric() {
            word_start = Some(offset + 1);
        }
    }
    word_start
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::estimate_text_width;

    #[test]
    fn truncates_text_to_max_width() {
        let cut =
            truncate_to_width("latency of a request", TextSize::Small, 60.0, &estimate_text_width);
        assert!(cut.ends_with('…') && estimate_text_width(&cut, TextSize::Small) <= 60.0);
        assert_eq!(truncate_to_width("latency", TextSize::Small, 1.0, &estimate_text_width), "");
        let measured = std::cell::Cell::new(0);
        let counting = |text: &str, size| {
            measured.set(measured.get() + text.len());
            estimate_text_width(text, size)
        };
        let long = truncate_to_width(&"i".repeat(100_000), TextSize::Small, 60.0, &counting);
        assert!(long.ends_with('…') && measured.get() < 110_000, "{}", measured.get());
    }

    #[test]
    fn names_lose_their_common_start_only_if_they_do_not_fit() {
        let names = vec!["pool size 10", "pool size 100", "pool size 40"];
        assert_eq!(drop_common_start(names.clone(), |_| false), ["10", "100", "40"]);
        assert_eq!(drop_common_start(names.clone(), |_| true), names);
        assert_eq!(drop_common_start(vec!["pool 1", "cache 1"], |_| false), ["pool 1", "cache 1"]);
    }

    #[test]
    fn truncated_names_stay_distinct() {
        let names = ["release 10 with the new pool", "release 40 with the new pool"];
        let measure = |text: &str, _| text.chars().count() as f64 * 6.0;
        let short = |name| truncate_distinctly(name, names, TextSize::Small, 60.0, &measure);
        assert!(short(names[0]).starts_with("…10 with") && short(names[1]).starts_with("…40 with"));
        assert_eq!(short("another long name"), "anot… name");
    }
}
