//! Decodes the text of a file: UTF-8, or UTF-16 with a byte order mark.

use std::borrow::Cow;

pub const UTF8_BOM: &[u8] = "\u{feff}".as_bytes();

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("its encoding is not UTF-8 or UTF-16 (see line {line}). Save the file as UTF-8")]
pub struct EncodingError {
    pub line: usize,
}

/// Converts UTF-16, and removes a byte order mark. What is invalid becomes invalid UTF-8, so the
/// caller decides whether that is an error.
pub fn to_utf8_without_bom(bytes: &[u8]) -> Cow<'_, [u8]> {
    let (rest, unit): (_, fn([u8; 2]) -> u16) = match bytes {
        [0xff, 0xfe, rest @ ..] => (rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => (rest, u16::from_be_bytes),
        _ => return bytes.strip_prefix(UTF8_BOM).unwrap_or(bytes).into(),
    };
    let (pairs, odd) = rest.as_chunks();
    let mut text = Vec::with_capacity(pairs.len());
    for letter in char::decode_utf16(pairs.iter().map(|pair| unit(*pair))) {
        match letter.map_err(|error| error.unpaired_surrogate()) {
            Ok(letter) => text.extend(letter.encode_utf8(&mut [0; 4]).bytes()),
            Err(half) => {
                text.extend([0xed, 0x80 | (half >> 6) as u8 & 0x3f, 0x80 | half as u8 & 0x3f]);
            }
        }
    }
    text.extend(odd.iter().map(|_| 0xff));
    text.into()
}

/// The text of a plan or a data file. Its lines end with LF or CRLF.
///
/// # Errors
/// If it has another encoding, in which its characters would be sent wrongly.
pub fn decode_text_file(bytes: &[u8]) -> Result<String, EncodingError> {
    let error_after =
        |valid: &[u8]| EncodingError { line: 1 + memchr::memchr_iter(b'\n', valid).count() };
    let text = String::from_utf8(to_utf8_without_bom(bytes).into())
        .map_err(|error| error_after(&error.as_bytes()[..error.utf8_error().valid_up_to()]))?;
    // UTF-32, and UTF-16 without its mark, decode as text with NUL characters.
    match text.split_once('\0') {
        Some((valid, _)) => Err(error_after(valid.as_bytes())),
        None => Ok(with_line_feeds(text.into()).into()),
    }
}

/// Whether the lines of a text, or of its beginning, end with CR alone, as on the classic Mac OS.
pub fn has_cr_line_ends(text: &[u8]) -> bool {
    let lines = text.trim_ascii_end();
    !lines.contains(&b'\n') && lines.contains(&b'\r')
}

pub fn with_line_feeds(text: Cow<'_, str>) -> Cow<'_, str> {
    if has_cr_line_ends(text.as_bytes()) { text.replace('\r', "\n").into() } else { text }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encode_utf16_with_bom(text: &str, mark: [u8; 2], unit: fn(u16) -> [u8; 2]) -> Vec<u8> {
        mark.into_iter().chain(text.encode_utf16().flat_map(unit)).collect()
    }

    #[test]
    fn decodes_utf8_and_utf16_and_names_the_line_of_anything_else() {
        let text = "{\n\"name\":\"日本 🙂\"}";
        let marked = format!("\u{feff}{text}");
        let utf16 = [
            encode_utf16_with_bom(text, [0xff, 0xfe], u16::to_le_bytes),
            encode_utf16_with_bom(text, [0xfe, 0xff], u16::to_be_bytes),
        ];
        for file in [text.as_bytes(), marked.as_bytes(), &utf16[0], &utf16[1]] {
            assert_eq!(decode_text_file(file).as_deref(), Ok(text));
        }
        let half_of_a_pair = [0xff, 0xfe, b'\n', 0, 0x3d, 0xd8, b'A', 0];
        for file in
            [&b"name\nZo\xeb"[..], b"\n\0a\0", &utf16[0][..utf16[0].len() - 1], &half_of_a_pair]
        {
            assert_eq!(decode_text_file(file), Err(EncodingError { line: 2 }));
        }
    }
}
