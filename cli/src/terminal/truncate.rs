//! Shortens texts to a display width.

use textwrap::core::display_width;

/// Truncates text to a display width, with an ellipsis.
pub fn truncate_to_width(text: &str, width: usize) -> String {
    if display_width(text) <= width {
        return text.to_string();
    }
    let mut out = String::new();
    for c in text.chars() {
        out.push(c);
        if display_width(&out) >= width {
            out.pop();
            break;
        }
    }
    out + "…"
}

/// Truncates one of several texts. If another one would then look the same, the text that they
/// share is removed from its beginning.
pub fn truncate_distinctly<'a>(
    text: &str,
    all: impl Iterator<Item = &'a str>,
    width: usize,
) -> String {
    let short = truncate_to_width(text, width);
    if short == text {
        return short;
    }
    let similar = all.filter(|other| *other != text && truncate_to_width(other, width) == short);
    let shared_bytes = |other: &str| {
        text.chars()
            .zip(other.chars())
            .take_while(|(a, b)| a == b)
            .map(|(a, _)| a.len_utf8())
            .sum::<usize>()
    };
    let Some(shared) = similar.map(shared_bytes).max() else { return short };
    let word_start =
        text[..shared].rfind([' ', '/', ':', '-', '_', '?', '=']).map_or(0, |at| at + 1);
    // The first character that differs must fit between two ellipses.
    let start =
        if display_width(&text[word_start..shared]) + 3 <= width { word_start } else { shared };
    truncate_to_width(&format!("…{}", &text[start..]), width)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn truncated_texts_stay_distinct() {
        let texts =
            ["GET http://host:9001/health", "GET http://host:9002/health", "a long heading"];
        assert_eq!(
            texts.map(|text| truncate_distinctly(text, texts.into_iter(), 12)),
            ["…9001/health", "…9002/health", "a long head…"]
        );
        let texts = ["solonsmarthttp", "solonsmartjetty", "solonsmartjdkhttp", "solonvertx"];
        assert_eq!(
            texts.map(|text| truncate_distinctly(text, texts.into_iter(), 5)),
            ["…http", "…etty", "…dkh…", "…ver…"]
        );
    }
}
