//! Undoes the escapes in which a server may quote a secret.

/// Returns the bytes that the escape at the start of a text stands for, and the escape's length.
type EscapeDecoder = fn(&[u8]) -> Option<(Vec<u8>, usize)>;

/// Each kind of escape, by its first byte.
pub(super) const DECODERS: [(u8, EscapeDecoder); 3] =
    [(b'\\', decode_backslash_escape), (b'%', decode_percent_escape), (b'&', decode_entity)];

/// Returns the decoded bytes, and the offset in `text` of each and of their end.
pub(super) fn unescape(text: &[u8], marker: u8, decode: EscapeDecoder) -> (Vec<u8>, Vec<usize>) {
    let mut decoded = Vec::new();
    let mut offsets = Vec::new();
    let mut at = 0;
    while let Some(&byte) = text.get(at) {
        let escape = if byte == marker { decode(&text[at..]) } else { None };
        let (bytes, length) =
            escape.as_ref().map_or((&text[at..=at], 1), |(bytes, length)| (bytes, *length));
        decoded.extend_from_slice(bytes);
        offsets.resize(decoded.len(), at);
        at += length;
    }
    offsets.push(at);
    (decoded, offsets)
}

fn parse_code(digits: &[u8], radix: u32) -> Option<u32> {
    u32::from_str_radix(str::from_utf8(digits).ok()?, radix).ok()
}

fn decode_percent_escape(text: &[u8]) -> Option<(Vec<u8>, usize)> {
    Some((vec![parse_code(text.get(1..3)?, 16)? as u8], 3))
}

/// The escapes of JSON and of string literals.
fn decode_backslash_escape(text: &[u8]) -> Option<(Vec<u8>, usize)> {
    let unit = |at: usize| Some(parse_code(text.get(at..at + 4)?, 16)? as u16);
    Some(match *text.get(1)? {
        b'u' => {
            let c = char::decode_utf16([unit(2)?, unit(8).unwrap_or_default()]).next()?.ok()?;
            (c.to_string().into(), 6 * c.len_utf16())
        }
        b'x' => (decode_percent_escape(&text[1..])?.0, 4),
        b'n' => (vec![b'\n'], 2),
        b'r' => (vec![b'\r'], 2),
        b't' => (vec![b'\t'], 2),
        other => (vec![other], 2),
    })
}

/// The character references of XML.
fn decode_entity(text: &[u8]) -> Option<(Vec<u8>, usize)> {
    let end = text.iter().take("&#x0010ffff;".len()).position(|byte| *byte == b';')?;
    let c = match &text[1..end] {
        b"amp" => '&',
        b"lt" => '<',
        b"gt" => '>',
        b"quot" => '"',
        b"apos" => '\'',
        [b'#', b'x' | b'X', digits @ ..] => char::from_u32(parse_code(digits, 16)?)?,
        [b'#', digits @ ..] => char::from_u32(parse_code(digits, 10)?)?,
        _ => return None,
    };
    Some((c.to_string().into(), end + 1))
}
