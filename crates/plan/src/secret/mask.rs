//! Finds known secrets in a text, however a server has escaped them.

use std::collections::HashMap;
use std::fmt;
use std::ops::Range;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use memchr::memmem;

/// Shorter user names and passwords are masked only as a pair.
pub(super) const MIN_KEY_PART_BYTES: usize = 3;
/// Servers truncate long values. A beginning of this length is masked too.
const MIN_PREFIX_BYTES: usize = 16;
/// Nested escapes that are undone, such as those of a URL in JSON that is quoted in JSON.
const MAX_ESCAPE_DEPTH: u32 = 3;

/// A set of secrets, for a [`Redactor`](super::Redactor). Matching ignores ASCII case.
#[derive(Clone, Default)]
pub struct SecretMask {
    /// The unescaped forms of all secrets, in lower case.
    patterns: Vec<Vec<u8>>,
    /// The same for secrets that come and go, by their first bytes. There may be thousands.
    indexed: HashMap<[u8; MIN_DISTINCTIVE_BYTES], Vec<Vec<u8>>>,
}

impl fmt::Debug for SecretMask {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SecretMask").finish_non_exhaustive()
    }
}

impl SecretMask {
    pub fn new<'a>(secrets: impl IntoIterator<Item = &'a str>) -> SecretMask {
        SecretMask::default().with_secrets(secrets)
    }

    #[must_use]
    pub fn with_secrets<'a>(&self, secrets: impl IntoIterator<Item = &'a str>) -> SecretMask {
        let mut patterns = self.patterns.clone();
        patterns.extend(secrets.into_iter().flat_map(secret_forms));
        patterns.iter_mut().for_each(|pattern| pattern.make_ascii_lowercase());
        patterns.retain(|pattern| !pattern.is_empty());
        patterns.sort_unstable();
        patterns.dedup();
        SecretMask { patterns, indexed: self.indexed.clone() }
    }

    /// Adds one of many secrets, unless it is so short that it would match by chance.
    pub fn insert(&mut self, secret: &str) {
        for (start, pattern) in indexed_patterns(secret) {
            self.indexed.entry(start).or_default().push(pattern);
        }
    }

    /// Undoes one call of [`SecretMask::insert`].
    pub fn remove(&mut self, secret: &str) {
        for (start, pattern) in indexed_patterns(secret) {
            let Some(patterns) = self.indexed.get_mut(&start) else { continue };
            if let Some(index) = patterns.iter().position(|other| *other == pattern) {
                patterns.swap_remove(index);
            }
            if patterns.is_empty() {
                self.indexed.remove(&start);
            }
        }
    }

    pub fn for_api_key(key: Option<&str>) -> SecretMask {
        let parts =
            key.and_then(|key| key.split_once(':')).into_iter().flat_map(|(user, password)| {
                // A key for signatures continues with `SECRET:REGION:SESSION_TOKEN`, and that of a
                // login may end with a client secret.
                let of_signature = password.splitn(3, ':').step_by(2);
                let of_login = password.rsplit_once(':').into_iter().flat_map(<[&str; 2]>::from);
                [user, password].into_iter().chain(of_signature).chain(of_login)
            });
        SecretMask::new(parts.filter(|part| part.len() >= MIN_KEY_PART_BYTES).chain(key))
    }

    pub(super) fn find_in(&self, bytes: &[u8]) -> Vec<Range<usize>> {
        self.find_ranges(bytes, MAX_ESCAPE_DEPTH)
    }

    pub fn is_found_in(&self, bytes: &[u8]) -> bool {
        !self.find_in(bytes).is_empty()
    }

    /// The length of the longest indexed secret, or of its long beginning, that a text begins with.
    fn indexed_match_length(&self, text: &[u8]) -> Option<usize> {
        let matched = |pattern: &Vec<u8>| {
            let length = common_prefix_length(pattern, text);
            (length >= pattern.len().min(MIN_PREFIX_BYTES)).then_some(length)
        };
        self.indexed.get(text.first_chunk()?)?.iter().filter_map(matched).max()
    }

    /// Each kind of escape is undone separately, because a secret may itself look like an escape.
    fn find_ranges(&self, text: &[u8], depth: u32) -> Vec<Range<usize>> {
        let mut ranges = Vec::new();
        if self.patterns.is_empty() && self.indexed.is_empty() {
            return ranges;
        }
        let lower = text.to_ascii_lowercase();
        for pattern in &self.patterns {
            find_pattern(pattern, &lower, &mut ranges);
        }
        if !self.indexed.is_empty() {
            ranges.extend((0..lower.len()).filter_map(|start| {
                Some(start..start + self.indexed_match_length(&lower[start..])?)
            }));
        }
        for (marker, decode) in
            DECODERS.iter().filter(|(marker, _)| depth > 0 && text.contains(marker))
        {
            let (decoded, offsets) = unescape(text, *marker, *decode);
            if decoded.len() < text.len() {
                let found = self.find_ranges(&decoded, depth - 1).into_iter();
                ranges.extend(found.map(|range| offsets[range.start]..offsets[range.end]));
            }
        }
        ranges
    }
}

/// Adds the ranges at which a text in lower case has the pattern, or a long beginning of it.
fn find_pattern(pattern: &[u8], text: &[u8], ranges: &mut Vec<Range<usize>>) {
    let is_in_word = |at: usize| text.get(at).is_some_and(u8::is_ascii_alphanumeric);
    let prefix = pattern.get(..MIN_PREFIX_BYTES).unwrap_or(pattern);
    let mut from = 0;
    while let Some(start) = memmem::find(&text[from..], prefix).map(|at| from + at) {
        let length = common_prefix_length(pattern, &text[start..]);
        let begins_in_word = start > 0 && is_in_word(start - 1);
        let is_word = !begins_in_word && !is_in_word(start + length);
        if is_word || length >= MIN_DISTINCTIVE_BYTES {
            ranges.push(start..start + length);
        }
        // A whole match may begin inside a partial one.
        from = start + if length == pattern.len() { length } else { 1 };
    }
}

fn common_prefix_length(a: &[u8], b: &[u8]) -> usize {
    a.iter().zip(b).take_while(|(a, b)| a == b).count()
}

fn indexed_patterns(secret: &str) -> impl Iterator<Item = ([u8; MIN_DISTINCTIVE_BYTES], Vec<u8>)> {
    let mut forms = secret_forms(secret);
    forms.iter_mut().for_each(|form| form.make_ascii_lowercase());
    forms.sort_unstable();
    forms.dedup();
    forms.into_iter().filter_map(|form| Some((*form.first_chunk()?, form)))
}

/// A shorter secret would match by chance, so it is not searched for in Base64 or within words.
const MIN_DISTINCTIVE_BYTES: usize = 6;

/// What a server may quote of a header or field: its whole value, a token without its scheme, the
/// value of a cookie or parameter, or the password of HTTP Basic.
pub fn quotable_parts(value: &str) -> Vec<String> {
    let (scheme, token) = value.split_once(' ').unwrap_or_default();
    let values = value.split([';', ',']).filter_map(|pair| Some(pair.split_once('=')?.1));
    let values = values.map(|text| text.trim_matches('"')).filter(|text| text.len() > 3);
    let basic = STANDARD.decode(token).ok().filter(|_| scheme.eq_ignore_ascii_case("basic"));
    let basic = basic.and_then(|bytes| String::from_utf8(bytes).ok());
    let password = basic.as_deref().and_then(|pair| Some(pair.split_once(':')?.1));
    [value, token].into_iter().chain(values).chain(password).map(String::from).collect()
}

/// The forms that undoing escapes does not turn back into the secret.
fn secret_forms(secret: &str) -> Vec<Vec<u8>> {
    let secret = secret.trim();
    let mut forms: Vec<Vec<u8>> = vec![
        secret.into(),
        secret.replace(' ', "+").into(),
        secret.replace('\'', "''").into(),
        secret.replace('"', "\"\"").into(),
    ];
    // Frameworks percent-encode a cookie's value, and applications quote it decoded.
    for (marker, decode) in DECODERS.iter().filter(|(marker, _)| *marker == b'%') {
        let (decoded, _) = unescape(secret.as_bytes(), *marker, *decode);
        if (MIN_DISTINCTIVE_BYTES..secret.len()).contains(&decoded.len()) {
            forms.push(decoded);
        }
    }
    if !secret.is_ascii() {
        // Headers have no defined encoding, so a server may confuse UTF-8 and Latin-1.
        let latin1: Vec<u8> = secret.chars().map(|c| c as u8).collect();
        forms.push(secret.bytes().map(char::from).collect::<String>().into());
        forms.extend([String::from_utf8_lossy(&latin1).into_owned().into(), latin1]);
    }
    // Base64 encodes groups of three bytes, and the secret may begin at any of them.
    for offset in (0..3).filter(|_| secret.len() >= MIN_DISTINCTIVE_BYTES) {
        let bytes = [&[0; 2][..offset], secret.as_bytes()].concat();
        for text in [STANDARD_NO_PAD.encode(&bytes), URL_SAFE_NO_PAD.encode(&bytes)] {
            // A character encodes six bits, so the first and the last ones may depend on the text
            // around the secret.
            forms.extend(text.get((offset * 8).div_ceil(6)..bytes.len() * 8 / 6).map(Into::into));
        }
    }
    forms
}

/// Returns the bytes that the escape at the start of a text stands for, and the escape's length.
type EscapeDecoder = fn(&[u8]) -> Option<(Vec<u8>, usize)>;

/// Each kind of escape, by its first byte.
const DECODERS: [(u8, EscapeDecoder); 3] =
    [(b'\\', decode_backslash_escape), (b'%', decode_percent_escape), (b'&', decode_entity)];

/// Returns the decoded bytes, and the offset in `text` of each and of their end.
fn unescape(text: &[u8], marker: u8, decode: EscapeDecoder) -> (Vec<u8>, Vec<usize>) {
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

#[cfg(test)]
mod tests {
    use base64::Engine;

    use base64::engine::general_purpose::{STANDARD, URL_SAFE};
    use proptest::prelude::*;

    use super::*;
    use crate::secret::Redactor;

    impl SecretMask {
        fn apply(&self, text: &str) -> String {
            Redactor::default().with_mask(self.clone()).redact(&text.into())
        }
    }

    fn escape(text: &str, style: u8) -> String {
        let escape_char = |c: char| match style {
            _ if c.is_ascii_alphanumeric() => c.to_string(),
            0 => c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")).collect(),
            1 => c.to_string().bytes().map(|byte| format!("%{byte:02X}")).collect(),
            2 => format!("&#{};", u32::from(c)),
            3 => c.to_string().replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;"),
            _ => c.to_string().replace('\\', "\\\\").replace('"', "\\\"").replace('/', "\\/"),
        };
        text.chars().map(escape_char).collect()
    }

    proptest! {
        #[test]
        fn masks_a_secret_in_nested_escapes(
            secret in "k[ -~é😀]{5,30}z", styles in prop::collection::vec(0..5_u8, 0..=3),
        ) {
            let quoted = styles.iter().fold(secret.clone(), |text, style| escape(&text, *style));
            prop_assert_eq!(SecretMask::new([&*secret]).apply(&format!("a {quoted} b")), "a … b");
        }

        #[test]
        fn masks_a_secret_within_base64(secret in "[!-~]{6,40}", before in "[ -~]{0,9}") {
            for encoded in [STANDARD, URL_SAFE].map(|engine| engine.encode(format!("{before}{secret}@"))) {
                let masked = SecretMask::new([&*secret]).apply(&encoded);
                prop_assert!(masked.chars().count() <= encoded.len() - secret.len(), "{}", masked);
            }
        }

        #[test]
        fn other_text_is_unchanged(text in r"[\\%&#;ux0-9a-fé]{0,40}") {
            prop_assert_eq!(SecretMask::new(["", " ", "password"]).apply(&text), text);
        }
    }

    #[test]
    fn masks_short_truncated_and_misdecoded_secrets() {
        for (secret, text, expected) in [
            ("test", "latest: test-1", "latest: …-1"),
            ("0123456789abcdefghijk", "got 0123456789abcdefg...", "got …..."),
            ("café au lait", "cafÃ© au lait, caf%C3%A9+au+lait", "…, …"),
        ] {
            assert_eq!(SecretMask::new([secret]).apply(text), expected);
        }
    }

    #[test]
    fn a_percent_encoded_secret_is_also_masked_decoded() {
        let mut mask = SecretMask::new(["s%3Afixed.sig%2B1"]);
        mask.insert("s%3Aof-a-client.sig");
        assert_eq!(
            mask.apply("no session s:fixed.sig+1 or s:of-a-client.sig"),
            "no session … or …"
        );
    }
}
