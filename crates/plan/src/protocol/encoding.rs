//! Escapes a value for its place in a request: a path, a form, JSON, XML or a header.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::{AsciiSet, CONTROLS, NON_ALPHANUMERIC, utf8_percent_encode};

// Each set has the ASCII characters to escape. All other characters of Unicode are escaped too.
const STRICT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');
const RESERVED: &AsciiSet = &STRICT.remove(b'.').remove(b'~');
const FORM: &AsciiSet = &STRICT.remove(b'.').remove(b'*').remove(b' ');
/// What a URL parser would escape in a path or a query (WHATWG URL).
const PATH: &AsciiSet = &CONTROLS
    .add(b' ')
    .add(b'"')
    .add(b'#')
    .add(b'<')
    .add(b'>')
    .add(b'\\')
    .add(b'^')
    .add(b'`')
    .add(b'{')
    .add(b'|')
    .add(b'}');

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

const ENCODER_NAMES: [(&str, PlaceholderEncoding); 10] = [
    ("raw", PlaceholderEncoding::Raw),
    ("url", PlaceholderEncoding::Url),
    ("url_strict", PlaceholderEncoding::UrlStrict),
    ("form", PlaceholderEncoding::Form),
    ("json", PlaceholderEncoding::Json),
    ("base64", PlaceholderEncoding::Base64),
    ("sql", PlaceholderEncoding::Sql),
    ("xml", PlaceholderEncoding::Xml),
    ("typed", PlaceholderEncoding::Typed),
    ("number", PlaceholderEncoding::Number),
];

impl PlaceholderEncoding {
    pub(super) fn name(self) -> &'static str {
        ENCODER_NAMES.iter().find(|(_, known)| *known == self).map_or("raw", |(name, _)| name)
    }
}

pub(super) fn parse_encoding(name: &str) -> Result<PlaceholderEncoding, String> {
    let found = ENCODER_NAMES.iter().find(|(known, _)| *known == name);
    found.map(|(_, encoding)| *encoding).ok_or_else(|| {
        format!(
            "“{name}” is not an encoder: choose raw, url, url_strict, form, json, base64, sql, \
             xml, typed or number"
        )
    })
}

pub(super) fn append_encoded(text: &str, encoding: PlaceholderEncoding, out: &mut String) {
    match encoding {
        PlaceholderEncoding::Raw => out.push_str(text),
        PlaceholderEncoding::Url => out.extend(utf8_percent_encode(text, RESERVED)),
        PlaceholderEncoding::UrlStrict => out.extend(utf8_percent_encode(text, STRICT)),
        PlaceholderEncoding::Form => out.push_str(&encode_form_value(text)),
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
        PlaceholderEncoding::Sql => out.push_str(&text.replace('\'', "''")),
    }
}

/// Whether a URL parser leaves this character unchanged in a path or a query.
pub fn is_url_safe_char(c: char) -> bool {
    escape_path(Cow::Borrowed(c.encode_utf8(&mut [0; 4]))).len() == c.len_utf8()
}

/// Percent-encodes a query value (RFC 3986: all but the unreserved characters).
pub fn encode_query_value(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).collect()
}

/// Encodes a field of a form: a space is `+`.
pub fn encode_form_value(text: &str) -> String {
    String::from_iter(utf8_percent_encode(text, FORM)).replace(' ', "+")
}

/// Placeholders are encoded when they get their values.
pub fn encode_form_template(template: &str) -> String {
    let mut parts = template.split("${");
    let mut encoded = encode_form_value(parts.next().unwrap_or_default());
    for part in parts {
        let (placeholder, literal) = part.split_at(part.find('}').map_or(part.len(), |at| at + 1));
        encoded.extend(["${", placeholder, &encode_form_value(literal)]);
    }
    encoded
}

/// Percent-encodes the characters of a rendered path that a URL can't contain.
pub(super) fn escape_path(path: Cow<'_, str>) -> Cow<'_, str> {
    escape(path, PATH)
}

/// Percent-encodes control characters and those outside ASCII, so that a value can't end its
/// header, and browsers and the CLI send the same bytes.
pub(super) fn escape_header_value(value: Cow<'_, str>) -> Cow<'_, str> {
    escape(value, CONTROLS)
}

/// Copies the text only if it changes. Each escape makes it longer.
fn escape<'a>(text: Cow<'a, str>, set: &'static AsciiSet) -> Cow<'a, str> {
    let escaped = Cow::from(utf8_percent_encode(&text, set));
    if escaped.len() == text.len() { text } else { Cow::Owned(escaped.into_owned()) }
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
