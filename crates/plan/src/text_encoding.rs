//! Decodes the text of a file from any editor or tool.

use std::borrow::Cow;

/// Invalid UTF-16, with the byte offset of the error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("it is marked as UTF-16, but is invalid from byte {0}")]
pub struct InvalidUtf16Error(pub usize);

/// Converts a file to UTF-8 without a byte order mark. Text with the byte order mark of UTF-16,
/// which some editors save, is converted.
pub fn to_utf8_without_bom(bytes: &[u8]) -> Result<Cow<'_, [u8]>, InvalidUtf16Error> {
    if let Some(rest) = bytes.strip_prefix(&[0xef, 0xbb, 0xbf]) {
        return Ok(rest.into());
    }
    let (rest, unit): (_, fn([u8; 2]) -> u16) =
        if let Some(rest) = bytes.strip_prefix(&[0xff, 0xfe]) {
            (rest, u16::from_le_bytes)
        } else if let Some(rest) = bytes.strip_prefix(&[0xfe, 0xff]) {
            (rest, u16::from_be_bytes)
        } else {
            return Ok(bytes.into());
        };
    let mut text = String::with_capacity(rest.len() / 2);
    let mut at = 2;
    let (pairs, odd) = rest.as_chunks::<2>();
    for letter in char::decode_utf16(pairs.iter().map(|pair| unit(*pair))) {
        let letter = letter.map_err(|_| InvalidUtf16Error(at))?;
        at += 2 * letter.len_utf16();
        text.push(letter);
    }
    if odd.is_empty() { Ok(text.into_bytes().into()) } else { Err(InvalidUtf16Error(at)) }
}

/// Windows-1252 from 0x80 to 0x9f. All other characters are the same as in Latin-1.
const WINDOWS_1252_HIGH: [char; 32] = [
    '€', '\u{81}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{8d}', 'Ž', '\u{8f}',
    '\u{90}', '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\u{9d}', 'ž', 'Ÿ',
];

pub fn decode_windows_1252(byte: u8) -> char {
    WINDOWS_1252_HIGH.get(usize::from(byte).wrapping_sub(0x80)).copied().unwrap_or(char::from(byte))
}

/// The text of a file in UTF-8, in UTF-16 with a byte order mark, or otherwise in Windows-1252.
/// Its lines end with LF or CRLF.
pub fn decode_text_file(bytes: &[u8]) -> Result<Cow<'_, str>, InvalidUtf16Error> {
    Ok(with_line_feeds(match to_utf8_without_bom(bytes)? {
        Cow::Borrowed(bytes) => match str::from_utf8(bytes) {
            Ok(text) => text.into(),
            Err(_) => bytes.iter().copied().map(decode_windows_1252).collect::<String>().into(),
        },
        Cow::Owned(bytes) => String::from_utf8(bytes).unwrap_or_default().into(),
    }))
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
    fn strips_bom_and_decodes_utf16() {
        let text = "{\"name\":\"日本 🙂\"}";
        assert_eq!(to_utf8_without_bom(text.as_bytes()).unwrap(), text.as_bytes());
        let marked = format!("\u{feff}{text}");
        assert_eq!(to_utf8_without_bom(marked.as_bytes()).unwrap(), text.as_bytes());
        for file in [
            encode_utf16_with_bom(text, [0xff, 0xfe], u16::to_le_bytes),
            encode_utf16_with_bom(text, [0xfe, 0xff], u16::to_be_bytes),
        ] {
            assert_eq!(to_utf8_without_bom(&file).unwrap(), text.as_bytes());
            assert_eq!(
                to_utf8_without_bom(&file[..file.len() - 1]),
                Err(InvalidUtf16Error(file.len() - 2))
            );
        }
        // One half of a surrogate pair.
        assert_eq!(
            to_utf8_without_bom(&[0xff, 0xfe, 0x3d, 0xd8, 0x41, 0x00]),
            Err(InvalidUtf16Error(2))
        );
        assert!(to_utf8_without_bom(&[]).unwrap().is_empty());
    }
}
