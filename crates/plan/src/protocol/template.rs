//! Text templates with placeholders for a key, a value and a version: `/get?key=${key}`. `${$}` is
//! a literal `$`.
//!
//! A template is parsed once, when its protocol is compiled. Rendering only copies its segments.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

/// What a placeholder stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TemplateVariable {
    /// The key; for events, the topic.
    Key,
    /// The value; for events, their JSON text.
    Value,
    /// The key's version, as the client last saw it.
    Version,
    /// The last position seen in an event stream; only for resuming.
    Position,
    /// The ID of another node; only in requests of faults.
    Target,
    /// The API key; only in the text added to the path of an event stream.
    ApiKey,
}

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
}

/// The values to insert.
#[derive(Clone, Copy, Debug, Default)]
pub struct TemplateValues<'a> {
    pub key: &'a str,
    pub value: &'a str,
    pub version: &'a str,
    pub position: &'a str,
    pub api_key: &'a str,
    pub target: &'a str,
}

impl TemplateValues<'_> {
    fn value_of(&self, variable: TemplateVariable) -> &str {
        match variable {
            TemplateVariable::Key => self.key,
            TemplateVariable::Value => self.value,
            TemplateVariable::Version => self.version,
            TemplateVariable::Position => self.position,
            TemplateVariable::ApiKey => self.api_key,
            TemplateVariable::Target => self.target,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum TemplateSegment {
    Text(String),
    Placeholder(TemplateVariable, PlaceholderEncoding),
}

/// A text with placeholders.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TextTemplate {
    segments: Vec<TemplateSegment>,
    /// Total length of its literal segments, bytes.
    literal_length: usize,
}

impl TextTemplate {
    /// Parses a template. `default` is the encoder for places that have none (`${key}`).
    ///
    /// # Errors
    /// A placeholder is not closed, or has an unknown name. The error is a full sentence.
    pub fn parse(text: &str, default: PlaceholderEncoding) -> Result<TextTemplate, String> {
        let mut template = TextTemplate::default();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once("${") {
            let Some((placeholder, after)) = after.split_once('}') else {
                let start: String = after.chars().take(20).collect();
                return Err(format!("“${{{start}” is not closed: write ${{key}}"));
            };
            template.push_text(before);
            let (name, encoder) = match placeholder.split_once('|') {
                Some((name, encoder)) => (name.trim(), parse_encoding(encoder.trim())?),
                None => (placeholder.trim(), default),
            };
            rest = after;
            if name == "$" {
                template.push_text("$");
                continue;
            }
            template.segments.push(TemplateSegment::Placeholder(parse_variable(name)?, encoder));
        }
        template.push_text(rest);
        Ok(template)
    }

    fn push_text(&mut self, text: &str) {
        self.literal_length += text.len();
        match self.segments.last_mut() {
            _ if text.is_empty() => {}
            Some(TemplateSegment::Text(before)) => before.push_str(text),
            _ => self.segments.push(TemplateSegment::Text(text.to_string())),
        }
    }

    /// The text between its placeholders.
    pub fn literal_segments(&self) -> impl Iterator<Item = &str> {
        self.segments.iter().filter_map(|segment| match segment {
            TemplateSegment::Text(text) => Some(text.as_str()),
            TemplateSegment::Placeholder(..) => None,
        })
    }

    /// Its text, if it has no placeholders.
    pub fn as_literal(&self) -> Option<&str> {
        match self.segments.as_slice() {
            [] => Some(""),
            [TemplateSegment::Text(text)] => Some(text),
            _ => None,
        }
    }

    pub fn uses_variable(&self, variable: TemplateVariable) -> bool {
        self.segments
            .iter()
            .any(|segment| matches!(segment, TemplateSegment::Placeholder(v, _) if *v == variable))
    }

    pub fn has_placeholders(&self) -> bool {
        self.segments.iter().any(|segment| matches!(segment, TemplateSegment::Placeholder(..)))
    }

    /// Substitutes the placeholders. Without any, nothing is copied.
    pub fn render(&self, values: &TemplateValues) -> Cow<'_, str> {
        if let Some(text) = self.as_literal() {
            return Cow::Borrowed(text);
        }
        let placeholder_lengths = self.segments.iter().map(|segment| match segment {
            TemplateSegment::Text(_) => 0,
            TemplateSegment::Placeholder(variable, PlaceholderEncoding::Base64) => {
                values.value_of(*variable).len() * 4 / 3 + 4
            }
            TemplateSegment::Placeholder(variable, _) => values.value_of(*variable).len(),
        });
        let mut out =
            String::with_capacity(self.literal_length + placeholder_lengths.sum::<usize>());
        for segment in &self.segments {
            match segment {
                TemplateSegment::Text(text) => out.push_str(text),
                TemplateSegment::Placeholder(variable, encoder) => {
                    append_encoded(values.value_of(*variable), *encoder, &mut out);
                }
            }
        }
        Cow::Owned(out)
    }
}

fn parse_variable(name: &str) -> Result<TemplateVariable, String> {
    Ok(match name {
        "key" => TemplateVariable::Key,
        "value" => TemplateVariable::Value,
        "version" => TemplateVariable::Version,
        "position" => TemplateVariable::Position,
        "api_key" => TemplateVariable::ApiKey,
        "target" => TemplateVariable::Target,
        _ => {
            return Err(format!(
                "“{name}” is not known: a placeholder is key, value, version, (in an event \
                 stream's path) api_key, (where a subscriber resumes) position or (in a fault) \
                 target"
            ));
        }
    })
}

fn parse_encoding(name: &str) -> Result<PlaceholderEncoding, String> {
    Ok(match name {
        "raw" => PlaceholderEncoding::Raw,
        "url" => PlaceholderEncoding::Url,
        "url_strict" => PlaceholderEncoding::UrlStrict,
        "form" => PlaceholderEncoding::Form,
        "json" => PlaceholderEncoding::Json,
        "base64" => PlaceholderEncoding::Base64,
        "sql" => PlaceholderEncoding::Sql,
        "number" => PlaceholderEncoding::Number,
        _ => {
            return Err(format!(
                "“{name}” is not an encoder: choose raw, url, url_strict, form, json, base64, sql \
                 or number"
            ));
        }
    })
}

fn append_encoded(text: &str, encoding: PlaceholderEncoding, out: &mut String) {
    match encoding {
        PlaceholderEncoding::Raw => out.push_str(text),
        PlaceholderEncoding::Url => append_percent_encoded(text, b"-._~", out),
        PlaceholderEncoding::UrlStrict => append_percent_encoded(text, b"-_", out),
        PlaceholderEncoding::Form => {
            for (i, word) in text.split(' ').enumerate() {
                if i > 0 {
                    out.push('+');
                }
                append_percent_encoded(word, b"-._*", out);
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

/// Percent-encodes all bytes except letters, digits and those in `unescaped_bytes`.
fn append_percent_encoded(text: &str, unescaped_bytes: &[u8], out: &mut String) {
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || unescaped_bytes.contains(&byte) {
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
    append_percent_encoded(text, b"-._~", &mut out);
    out
}

/// Encodes a field of a form: a space is `+`.
pub(super) fn encode_form_value(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    append_encoded(text, PlaceholderEncoding::Form, &mut out);
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render_with_key(template: &str, key: &str) -> String {
        let values = TemplateValues { key, ..TemplateValues::default() };
        TextTemplate::parse(template, PlaceholderEncoding::Raw)
            .unwrap()
            .render(&values)
            .into_owned()
    }

    #[test]
    fn placeholders_are_encoded() {
        let key = "a b.c'd\"é/";
        for (encoder, text) in [
            ("raw", key),
            ("url", "a%20b.c%27d%22%C3%A9%2F"),
            ("url_strict", "a%20b%2Ec%27d%22%C3%A9%2F"),
            ("form", "a+b.c%27d%22%C3%A9%2F"),
            ("json", "a b.c'd\\\"é/"),
            ("base64", "YSBiLmMnZCLDqS8="),
            ("sql", "a b.c''d\"é/"),
            ("number", "0"),
        ] {
            assert_eq!(render_with_key(&format!("<${{key|{encoder}}}>"), key), format!("<{text}>"));
        }
        assert_eq!(render_with_key("/items/${key|number}", "stress-key-0480"), "/items/480");
        assert_eq!(render_with_key("{\"a\": 1} $ {key} ${ key }", "k"), "{\"a\": 1} $ {key} k");
        assert_eq!(encode_query_value("a-b_c.d~é &"), "a-b_c.d~%C3%A9%20%26");
    }

    #[test]
    fn invalid_templates_have_specific_errors() {
        let error = |text| TextTemplate::parse(text, PlaceholderEncoding::Raw).unwrap_err();
        assert!(error("a ${key").contains("not closed"));
        assert!(error("${kee}").contains("“kee” is not known"));
        assert!(error("${key|b64}").contains("“b64” is not an encoder"));
    }

    #[test]
    fn template_without_placeholders_is_literal() {
        let read = |text| TextTemplate::parse(text, PlaceholderEncoding::Raw).unwrap();
        assert_eq!((read("").as_literal(), read("/a").as_literal()), (Some(""), Some("/a")));
        assert_eq!(read("Dear ${$}{name}").as_literal(), Some("Dear ${name}"));
        assert!(
            read("${value}").as_literal().is_none()
                && read("${value}").uses_variable(TemplateVariable::Value)
        );
    }
}
