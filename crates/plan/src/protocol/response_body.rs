//! A response as several rules read it, so that its JSON is parsed at most once.

use serde_json::Value;

use super::exchange::ProtocolResponse;

/// A response body whose JSON is parsed lazily.
#[derive(Debug)]
pub struct ResponseBody<'a> {
    bytes: u64,
    text: Option<&'a str>,
    json: Option<Option<Value>>,
    headers: &'a [(String, String)],
}

impl<'a> ResponseBody<'a> {
    /// `bytes`: the body's size; `text`: the body's text, if it was read.
    pub fn new(bytes: u64, text: Option<&'a str>) -> ResponseBody<'a> {
        ResponseBody { bytes, text, json: None, headers: &[] }
    }

    pub fn of_response(response: &ProtocolResponse<'a>) -> ResponseBody<'a> {
        ResponseBody {
            headers: response.headers,
            ..ResponseBody::new(response.bytes, response.text)
        }
    }

    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    pub fn header(&self, name: &str) -> Option<&'a str> {
        let (_, value) = self.headers.iter().find(|(other, _)| other.eq_ignore_ascii_case(name))?;
        Some(value)
    }

    /// Whether [`ResponseBody::json`] has been called, so that it costs nothing.
    pub fn is_parsed(&self) -> bool {
        self.json.is_some()
    }

    /// The body's text, if it was read.
    pub fn text(&self) -> Option<&'a str> {
        self.text
    }

    /// The body's JSON, parsed once. `None` if the body is not JSON.
    pub fn json(&mut self) -> Option<&Value> {
        let text = self.text;
        self.json
            .get_or_insert_with(|| text.and_then(|t| crate::json::parse_json(t.as_bytes()).ok()))
            .as_ref()
    }
}
