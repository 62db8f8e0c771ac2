//! Texts with places for a key, a value and a version: `/get?key=${key}`. `${$}` is a plain `$`.
//!
//! A template is parsed once, when its protocol is compiled. Filling it only copies pieces.
//! May not enter: what a text is for.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

/// What is inserted at a place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Variable {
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
pub enum Encoder {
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
pub struct Filling<'a> {
    pub key: &'a str,
    pub value: &'a str,
    pub version: &'a str,
    pub position: &'a str,
    pub api_key: &'a str,
    pub target: &'a str,
}

impl Filling<'_> {
    fn text_of(&self, variable: Variable) -> &str {
        match variable {
            Variable::Key => self.key,
            Variable::Value => self.value,
            Variable::Version => self.version,
            Variable::Position => self.position,
            Variable::ApiKey => self.api_key,
            Variable::Target => self.target,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Piece {
    Text(String),
    Place(Variable, Encoder),
}

/// A text with places to fill.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Template {
    pieces: Vec<Piece>,
    /// Length of its texts, bytes.
    length: usize,
}

impl Template {
    /// Parses a template. `default` is the encoder for places that have none (`${key}`).
    ///
    /// # Errors
    /// A place is not closed, or has an unknown name. The error is a full sentence.
    pub fn parse(text: &str, default: Encoder) -> Result<Template, String> {
        let mut template = Template::default();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once("${") {
            let Some((place, after)) = after.split_once('}') else {
                let start: String = after.chars().take(20).collect();
                return Err(format!("“${{{start}” is not closed: write ${{key}}"));
            };
            template.push_text(before);
            let (name, encoder) = match place.split_once('|') {
                Some((name, encoder)) => (name.trim(), read_encoder(encoder.trim())?),
                None => (place.trim(), default),
            };
            rest = after;
            if name == "$" {
                template.push_text("$");
                continue;
            }
            template.pieces.push(Piece::Place(read_variable(name)?, encoder));
        }
        template.push_text(rest);
        Ok(template)
    }

    fn push_text(&mut self, text: &str) {
        self.length += text.len();
        match self.pieces.last_mut() {
            _ if text.is_empty() => {}
            Some(Piece::Text(before)) => before.push_str(text),
            _ => self.pieces.push(Piece::Text(text.to_string())),
        }
    }

    /// The texts between its places.
    pub fn texts(&self) -> impl Iterator<Item = &str> {
        self.pieces.iter().filter_map(|piece| match piece {
            Piece::Text(text) => Some(text.as_str()),
            Piece::Place(..) => None,
        })
    }

    /// Its text, if it has no places.
    pub fn literal(&self) -> Option<&str> {
        match self.pieces.as_slice() {
            [] => Some(""),
            [Piece::Text(text)] => Some(text),
            _ => None,
        }
    }

    /// Whether it has a place for this variable.
    pub fn uses(&self, variable: Variable) -> bool {
        self.pieces.iter().any(|piece| matches!(piece, Piece::Place(v, _) if *v == variable))
    }

    /// Whether it has any place.
    pub fn has_places(&self) -> bool {
        self.pieces.iter().any(|piece| matches!(piece, Piece::Place(..)))
    }

    /// The text with its places filled. Without places, nothing is copied.
    pub fn fill(&self, filling: &Filling) -> Cow<'_, str> {
        if let Some(text) = self.literal() {
            return Cow::Borrowed(text);
        }
        let places = self.pieces.iter().map(|piece| match piece {
            Piece::Text(_) => 0,
            Piece::Place(variable, Encoder::Base64) => filling.text_of(*variable).len() * 4 / 3 + 4,
            Piece::Place(variable, _) => filling.text_of(*variable).len(),
        });
        let mut out = String::with_capacity(self.length + places.sum::<usize>());
        for piece in &self.pieces {
            match piece {
                Piece::Text(text) => out.push_str(text),
                Piece::Place(variable, encoder) => {
                    encode(filling.text_of(*variable), *encoder, &mut out);
                }
            }
        }
        Cow::Owned(out)
    }
}

fn read_variable(name: &str) -> Result<Variable, String> {
    Ok(match name {
        "key" => Variable::Key,
        "value" => Variable::Value,
        "version" => Variable::Version,
        "position" => Variable::Position,
        "api_key" => Variable::ApiKey,
        "target" => Variable::Target,
        _ => {
            return Err(format!(
                "“{name}” is not known: a place is key, value, version, (in an event stream's \
                 path) api_key, (where its listener goes on) position or (in a fault) target"
            ));
        }
    })
}

fn read_encoder(name: &str) -> Result<Encoder, String> {
    Ok(match name {
        "raw" => Encoder::Raw,
        "url" => Encoder::Url,
        "url_strict" => Encoder::UrlStrict,
        "form" => Encoder::Form,
        "json" => Encoder::Json,
        "base64" => Encoder::Base64,
        "sql" => Encoder::Sql,
        "number" => Encoder::Number,
        _ => {
            return Err(format!(
                "“{name}” is no encoder: choose raw, url, url_strict, form, json, \
                 base64, sql or number"
            ));
        }
    })
}

fn encode(text: &str, encoder: Encoder, out: &mut String) {
    match encoder {
        Encoder::Raw => out.push_str(text),
        Encoder::Url => percent(text, b"-._~", out),
        Encoder::UrlStrict => percent(text, b"-_", out),
        Encoder::Form => {
            for (i, word) in text.split(' ').enumerate() {
                if i > 0 {
                    out.push('+');
                }
                percent(word, b"-._*", out);
            }
        }
        Encoder::Json => {
            // Keys and values are letters and digits, so nearly all texts need no escapes.
            if text.bytes().all(|b| b >= b' ' && b != b'"' && b != b'\\') {
                out.push_str(text);
            } else {
                let json = crate::json::write(text);
                out.push_str(json.get(1..json.len() - 1).unwrap_or_default());
            }
        }
        Encoder::Base64 => STANDARD.encode_string(text, out),
        Encoder::Number => {
            let digits = text.trim_end_matches(|c: char| c.is_ascii_digit()).len();
            let digits = text.get(digits..).unwrap_or_default().trim_start_matches('0');
            out.push_str(if digits.is_empty() { "0" } else { digits });
        }
        Encoder::Sql => {
            for (i, part) in text.split('\'').enumerate() {
                if i > 0 {
                    out.push_str("''");
                }
                out.push_str(part);
            }
        }
    }
}

/// Percent-encodes all bytes except letters, digits and those in `plain`.
fn percent(text: &str, plain: &[u8], out: &mut String) {
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || plain.contains(&byte) {
            out.push(char::from(byte));
        } else {
            out.push('%');
            out.push(char::from(b"0123456789ABCDEF"[usize::from(byte >> 4)]));
            out.push(char::from(b"0123456789ABCDEF"[usize::from(byte & 15)]));
        }
    }
}

/// Whether a URL parser leaves this character unchanged in a path or a query (WHATWG URL).
pub fn is_of_urls(c: char) -> bool {
    c.is_ascii_graphic() && !"\"#<>\\^`{|}".contains(c)
}

/// Percent-encodes a query value (RFC 3986: all but the unreserved characters).
pub fn encode_query(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    percent(text, b"-._~", &mut out);
    out
}

/// Encodes a field of a form: a space is `+`.
pub(super) fn encode_form(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    encode(text, Encoder::Form, &mut out);
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fill(template: &str, key: &str) -> String {
        let filling = Filling { key, ..Filling::default() };
        Template::parse(template, Encoder::Raw).unwrap().fill(&filling).into_owned()
    }

    #[test]
    fn places_are_encoded() {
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
            assert_eq!(fill(&format!("<${{key|{encoder}}}>"), key), format!("<{text}>"));
        }
        assert_eq!(fill("/items/${key|number}", "stress-key-0480"), "/items/480");
        assert_eq!(fill("{\"a\": 1} $ {key} ${ key }", "k"), "{\"a\": 1} $ {key} k");
        assert_eq!(encode_query("a-b_c.d~é &"), "a-b_c.d~%C3%A9%20%26");
    }

    #[test]
    fn what_is_no_template_says_why() {
        let error = |text| Template::parse(text, Encoder::Raw).unwrap_err();
        assert!(error("a ${key").contains("not closed"));
        assert!(error("${kee}").contains("“kee” is not known"));
        assert!(error("${key|b64}").contains("“b64” is no encoder"));
    }

    #[test]
    fn a_template_without_places_is_its_text() {
        let read = |text| Template::parse(text, Encoder::Raw).unwrap();
        assert_eq!((read("").literal(), read("/a").literal()), (Some(""), Some("/a")));
        assert_eq!(read("Dear ${$}{name}").literal(), Some("Dear ${name}"));
        assert!(read("${value}").literal().is_none() && read("${value}").uses(Variable::Value));
    }
}
