//! Shortens a server's text for display, without its secrets.

/// Messages are taken from this many bytes at the beginning of a text.
const MAX_MASKED_BYTES: usize = 4 * 1024;

/// Removes the secrets from a server's text.
pub type MaskFn<'a> = &'a dyn Fn(&str) -> String;

/// The beginning of a server's text. It is masked first, because a part of a secret would not be
/// recognized.
pub fn masked_excerpt(text: &str, max_chars: usize, mask: MaskFn) -> String {
    truncate_to_one_line(&mask_beginning(text, mask), max_chars)
}

pub fn mask_beginning(text: &str, mask: MaskFn) -> String {
    mask(&text[..text.floor_char_boundary(MAX_MASKED_BYTES)])
}

pub(super) fn truncate_to_one_line(text: &str, max_chars: usize) -> String {
    let pieces = text.split_whitespace().flat_map(|word| [" ", word]).skip(1);
    pieces.flat_map(str::chars).take(max_chars).collect()
}
