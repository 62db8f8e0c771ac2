//! Escapes a value for its place in a request: a path, a form, JSON, XML or a header.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

/// How an inserted value is encoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlaceholderEncoding {
    /// Not encoded.
    Raw,
    /// Percent-encoded: all but RFC 3986's unreserved characters.
    Url,
    /// Percent-encoded: all but letters, digits, `-` and `_`. For servers that read `.` in a path.
    UrlStrict,
    /// As in a form (`application/x-www-form-urlencoded`): a space is `+`.
    Form,
    /// Within a JSON string.
    Json,
    /// Base64 (RFC 4648, with padding).
    Base64,
    /// Within an SQL string: quotes are doubled.
    Sql,
    /// The digits at the end of the text, for APIs whose keys are numbers; `0` if there are none.
    Number,
    /// Within the text or an attribute of an XML element.
    Xml,
    /// A whole JSON value: the text itself if it is valid JSON, otherwise a string in quotes.
    Typed,
}

pub(super) fn parse_encoding(name: &str) -> Result<PlaceholderEncoding, String> {
    Ok(match name {
        "raw" => PlaceholderEncoding::Raw,
        "url" => PlaceholderEncoding::Url,
        "url_strict" => PlaceholderEncoding::UrlStrict,
        "form" => PlaceholderEncoding::Form,
        "json" => PlaceholderEncoding::Json,
        "base64" => PlaceholderEncoding::Base64,
        "sql" => PlaceholderEncoding::Sql,
        "number" => PlaceholderEncoding::Number,
        "xml" => PlaceholderEncoding::Xml,
        "typed" => PlaceholderEncoding::Typed,
        _ => {
            return Err(format!(
                "“{name}” is not an encoder: choose raw, url, url_strict, form, json, base64, sql, \
                 xml, typed or number"
            ));
        }
    })
}

pub(super) fn append_encoded(text: &str, encoding: PlaceholderEncoding, out: &mut String) {
    match encoding {
        PlaceholderEncoding::Raw => out.push_str(text),
        PlaceholderEncoding::Url => append_percent_encoded(text, b".~", out),
        PlaceholderEncoding::UrlStrict => append_percent_encoded(text, b"", out),
        PlaceholderEncoding::Form => {
            for (i, word) in text.split(' ').enumerate() {
                if i > 0 {
                    out.push('+');
                }
                append_percent_encoded(word, b".*", out);
            }
        }
        PlaceholderEncoding::Json => {
            // Keys and values are letters and digits, so nearly all texts need no escapes.
            if text.bytes().all(|b| b >= b' ' && b != b'"' && b != b'\\') {
                out.push_str(text);
            } else {
                let json = crate::json::to_compact_string(text);
                out.push_str(json.get(1..json.len() - 1).unwrap_or_default());
            }
        }
        PlaceholderEncoding::Base64 => STANDARD.encode_string(text, out),
        PlaceholderEncoding::Xml => {
            for c in text.chars() {
                match c {
                    '&' | '<' | '>' | '"' | '\'' => out.push_str(&format!("&#{};", u32::from(c))),
                    c => out.push(c),
                }
            }
        }
        PlaceholderEncoding::Typed => {
            match crate::json::parse_json::<serde_json::Value>(text.as_bytes()) {
                Ok(_) => out.push_str(text.trim()),
                Err(_) => out.push_str(&crate::json::to_compact_string(text)),
            }
        }
        PlaceholderEncoding::Number => {
            let digits = text.trim_end_matches(|c: char| c.is_ascii_digit()).len();
            let digits = text.get(digits..).unwrap_or_default().trim_start_matches('0');
            out.push_str(if digits.is_empty() { "0" } else { digits });
        }
        PlaceholderEncoding::Sql => {
            for (i, part) in text.split('\'').enumerate() {
                if i > 0 {
                    out.push_str("''");
                }
                out.push_str(part);
            }
        }
    }
}

/// Percent-encodes all bytes except letters, digits, `-`, `_` and those in `also_unescaped`.
fn append_percent_encoded(text: &str, also_unescaped: &[u8], out: &mut String) {
    let is_plain =
        |byte: &u8| matches!(byte, b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_');
    // Generated keys need no escapes.
    let plain_length = text.as_bytes().iter().position(|byte| !is_plain(byte));
    let (plain, rest) = text.split_at(plain_length.unwrap_or(text.len()));
    out.push_str(plain);
    for byte in rest.bytes() {
        if is_plain(&byte) || also_unescaped.contains(&byte) {
            out.push(char::from(byte));
        } else {
            out.push('%');
            out.push(char::from(b"0123456789ABCDEF"[usize::from(byte >> 4)]));
            out.push(char::from(b"0123456789ABCDEF"[usize::from(byte & 15)]));
        }
    }
}

/// Whether a URL parser leaves this character unchanged in a path or a query (WHATWG URL).
pub fn is_url_safe_char(c: char) -> bool {
    c.is_ascii_graphic() && !"\"#<>\\^`{|}".contains(c)
}

/// Percent-encodes a query value (RFC 3986: all but the unreserved characters).
pub fn encode_query_value(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    append_percent_encoded(text, b".~", &mut out);
    out
}

/// Encodes a field of a form: a space is `+`.
pub fn encode_form_value(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    append_encoded(text, PlaceholderEncoding::Form, &mut out);
    out
}

/// Percent-encodes the characters of a rendered path that a URL can't contain.
pub(super) fn escape_path(path: Cow<'_, str>) -> Cow<'_, str> {
    percent_encode_unless(path, is_url_safe_char)
}

/// Percent-encodes control characters and those outside ASCII, so that a value can't end its
/// header, and browsers and the CLI send the same bytes.
pub(super) fn escape_header_value(value: Cow<'_, str>) -> Cow<'_, str> {
    percent_encode_unless(value, |c| c == ' ' || c.is_ascii_graphic())
}

fn percent_encode_unless(text: Cow<'_, str>, is_allowed: fn(char) -> bool) -> Cow<'_, str> {
    if text.chars().all(is_allowed) {
        return text;
    }
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match is_allowed(c) {
            true => out.push(c),
            false => append_percent_encoded(c.encode_utf8(&mut [0; 4]), b"", &mut out),
        }
    }
    Cow::Owned(out)
}

/// Decodes `%41` to `A`. Invalid escapes stay as they are.
pub fn percent_decode(text: &str) -> String {
    percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Whether a value would not stay a segment of a path: `/items/..` and `/items/` name something
/// other than an item.
pub fn is_unsafe_path_segment(value: &str) -> bool {
    matches!(value, "" | "." | "..")
}
