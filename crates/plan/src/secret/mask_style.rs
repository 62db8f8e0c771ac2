//! The texts that stand for secrets in results and links.

use std::ops::Range;

use crate::digest::sha256_hex;

/// Stands for the whole value of a header.
pub const HEADER_MASK: &str = "left out";

const MARKED_MASK_START: &str = "left-out-";
const COPY_MASK_END: &str = "-copy";
const FINGERPRINT_CHARS: usize = 8;

/// Eight hexadecimal digits that tell long random values apart, and are too few to identify one.
/// A password must never get one, because guesses could be checked against it.
pub fn fingerprint(value: &str) -> String {
    String::from_iter(sha256_hex(value.as_bytes()).chars().take(FINGERPRINT_CHARS))
}

/// All masks but that of a header are valid in a URL and in any body, so the plan stays valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MaskStyle {
    /// The whole value of a header that is named like a credential.
    Header,
    /// A field that is named like a credential, or a part of such a field or header.
    Field,
    /// A value that only looks like a secret, and so may be a setting.
    Fingerprint,
}

impl MaskStyle {
    /// `left-out` for the first secret of a name, then `left-out-2` and so on.
    pub(super) fn numbered_mask(self, number: usize) -> String {
        let separator = if self == MaskStyle::Header { ' ' } else { '-' };
        match number {
            1 => format!("left{separator}out"),
            _ => format!("left{separator}out{separator}{number}"),
        }
    }
}

/// `left-out-9f86d081`.
pub(super) fn fingerprint_mask(value: &str) -> String {
    format!("{MARKED_MASK_START}{}", fingerprint(value))
}

/// A text that has a long random value is replaced by the mask with its fingerprint.
pub fn mask_if_random(text: &str) -> String {
    let mut words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"+/-_.".contains(c));
    if words.any(super::names::is_random_literal) { fingerprint_mask(text) } else { text.into() }
}

/// `left-out-1-copy`, for a credential outside its own header or field.
pub(super) fn copy_mask(number: usize) -> String {
    format!("{MARKED_MASK_START}{number}{COPY_MASK_END}")
}

/// The masks with a fingerprint, and those of copies. Each stands for one value in the whole plan,
/// and is recognized anywhere in a text.
pub(super) fn find_marked_masks(text: &str) -> impl Iterator<Item = Range<usize>> {
    text.match_indices(MARKED_MASK_START).filter_map(|(start, _)| {
        let mark_start = start + MARKED_MASK_START.len();
        let mark = &text[mark_start..];
        let digits = mark.bytes().take_while(u8::is_ascii_digit).count();
        let length = match mark.get(..FINGERPRINT_CHARS) {
            Some(hex) if is_fingerprint(hex) => FINGERPRINT_CHARS,
            _ if digits > 0 && mark[digits..].starts_with(COPY_MASK_END) => {
                digits + COPY_MASK_END.len()
            }
            _ => return None,
        };
        Some(start..mark_start + length)
    })
}

fn is_fingerprint(text: &str) -> bool {
    text.len() == FINGERPRINT_CHARS && text.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'))
}

pub(crate) fn is_marked_mask(text: &str) -> bool {
    find_marked_masks(text).next() == Some(0..text.len())
}

/// What distinguishes a mask from the first one of its name: a number or a fingerprint.
pub(super) fn mark_of_mask(text: &str) -> Option<&str> {
    let mark = text.get(MARKED_MASK_START.len()..)?;
    Some(mark.strip_suffix(COPY_MASK_END).unwrap_or(mark)).filter(|mark| *mark != "1")
}

pub(crate) fn is_mask(text: &str) -> bool {
    let is_numbered = |style: MaskStyle| {
        style.numbered_mask(mark_of_mask(text).and_then(|mark| mark.parse().ok()).unwrap_or(1))
            == text
    };
    text.starts_with("left")
        && (is_numbered(MaskStyle::Header) || is_numbered(MaskStyle::Field) || is_marked_mask(text))
}
