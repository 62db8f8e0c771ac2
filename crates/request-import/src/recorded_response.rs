//! A response in a recording.

use fwit_plan::html_inputs::{HtmlInput, list_inputs};

use crate::json_values::{JsonValue, list_json_values};

#[derive(Clone, Debug, Default)]
pub(crate) struct RecordedResponse {
    /// After redirects, that of the last response. 0 if it was not recorded.
    pub status: u64,
    /// That of the first response, if it was a redirect.
    pub redirect_status: Option<u64>,
    /// Those of all hops, in order.
    pub headers: Vec<(String, String)>,
    /// Empty if it was not recorded.
    pub body: String,
    pub json: Vec<JsonValue>,
    pub inputs: Vec<HtmlInput>,
    pub is_page: bool,
    /// The path that the redirects have led to.
    pub final_path: Option<String>,
    pub span: Option<TimeSpan>,
}

impl RecordedResponse {
    pub fn with_body(self, body: String) -> RecordedResponse {
        RecordedResponse {
            json: list_json_values(&body),
            inputs: list_inputs(&body).collect(),
            body,
            ..self
        }
    }

    /// Whether it has this value for a form or a script to send, so that nobody had to type it.
    pub fn offers(&self, value: &str) -> bool {
        ['"', '\''].iter().any(|quote| self.body.contains(&format!("value={quote}{value}{quote}")))
            || self.json.iter().any(|found| found.text == value)
    }

    pub fn has_failed(&self) -> bool {
        self.status >= 400
    }

    pub fn location(&self) -> Option<&str> {
        self.header_values("location").next()
    }

    /// The names and values of the cookies that it sets.
    pub fn cookies(&self) -> impl Iterator<Item = (&str, &str)> {
        let pairs = self.header_values("set-cookie").flat_map(str::lines);
        let pairs = pairs.filter_map(|cookie| cookie.split(';').next()?.split_once('='));
        pairs.map(|(name, value)| (name.trim(), value.trim().trim_matches('"')))
    }

    fn header_values<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let named = self.headers.iter().filter(move |(other, _)| other.eq_ignore_ascii_case(name));
        named.map(|(_, value)| value.as_str())
    }

    pub fn is_redirect(&self) -> bool {
        [301, 302, 303, 307, 308].contains(&self.status)
    }
}

/// From the start of a request to the end of its response, in Unix milliseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TimeSpan {
    pub start_ms: f64,
    pub end_ms: f64,
}
