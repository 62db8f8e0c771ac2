//! A compiled request: templates for its path, headers and body.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use super::Protocol;
use super::encoding::{PlaceholderEncoding, escape_header_value, escape_path};
use super::headers::{encode_basic_credentials, plain_basic_credentials};
use super::http_method::HttpMethod;
use super::placeholder::{Placeholder, TemplateVariable};
use super::template::{TemplateValues, TextTemplate};

/// Maximum length of a rendered path, header or body, without whole files.
pub const MAX_RENDERED_MIB: u64 = 64;
pub(super) const MAX_RENDERED_BYTES: u64 = MAX_RENDERED_MIB * 1024 * 1024;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct RequestTemplate {
    pub method: HttpMethod,
    pub path: TextTemplate,
    /// The name of the value with which the path begins, if it does not begin with `/`.
    pub url_name: Option<String>,
    pub body: TextTemplate,
    /// The headers without placeholders.
    pub headers: RequestHeaders,
    pub header_templates: Vec<(String, TextTemplate)>,
    /// For [`RequestHeaders::paths_on_node`].
    pub paths_on_node: Vec<(String, TextTemplate)>,
}

impl RequestTemplate {
    pub fn render(&self, values: &TemplateValues) -> ProtocolRequest<'_> {
        if values.dynamic.is_some() {
            return self.render_dynamic(values);
        }
        ProtocolRequest {
            method: self.method,
            path: self.path.render(values),
            body: self.body.render(values),
            binary_body: None,
            headers: Cow::Borrowed(&self.headers),
            safe: false,
        }
    }

    /// Values from files and responses may contain any character, whatever their encoder is.
    fn render_dynamic(&self, values: &TemplateValues) -> ProtocolRequest<'_> {
        let mut headers = Cow::Borrowed(&self.headers);
        for (name, template) in &self.header_templates {
            let value = template.render(values);
            let value = match plain_basic_credentials(name, &value) {
                Some(pair) => encode_basic_credentials(pair),
                None => escape_header_value(value).into_owned(),
            };
            headers = Cow::Owned(headers.with_header(name, value));
        }
        for (name, path) in &self.paths_on_node {
            headers
                .to_mut()
                .paths_on_node
                .push((name.clone(), escape_path(path.render(values)).into()));
        }
        let mut path = self.path.render(values);
        if let Some(fragment) = self.url_name.as_ref().and_then(|_| path.find('#')) {
            path.to_mut().truncate(fragment);
        }
        let path = escape_path(path);
        let (body, binary_body) = match self.body.is_binary() {
            true => (Cow::Borrowed(""), Some(self.body.render_bytes(values))),
            false => (self.body.render(values), None),
        };
        ProtocolRequest { method: self.method, path, body, binary_body, headers, safe: false }
    }

    /// Renders a read-only request that has no placeholders to fill.
    pub fn render_read_only(&self) -> ProtocolRequest<'_> {
        ProtocolRequest { safe: true, ..self.render(&TemplateValues::default()) }
    }

    /// The templates of its headers and its path.
    fn head_templates(&self) -> impl Iterator<Item = &TextTemplate> {
        self.header_templates
            .iter()
            .chain(&self.paths_on_node)
            .map(|(_, template)| template)
            .chain([&self.path])
    }

    /// The data files whose cells are in its headers or its path.
    pub fn files_in_head(&self) -> Vec<String> {
        let placeholders = self.head_templates().flat_map(TextTemplate::placeholders);
        let files = placeholders.filter_map(|(found, _)| match found {
            Placeholder::Column { file, .. } => Some(file.clone()),
            _ => None,
        });
        Vec::from_iter(BTreeSet::from_iter(files))
    }

    /// The placeholders of all its parts, with their encoders.
    pub fn placeholders(&self) -> impl Iterator<Item = (&Placeholder, PlaceholderEncoding)> {
        self.head_templates().chain([&self.body]).flat_map(TextTemplate::placeholders)
    }

    pub fn uses_variable(&self, variable: TemplateVariable) -> bool {
        self.placeholders().any(|(found, _)| *found == Placeholder::Variable(variable))
    }
}

/// A request's headers, as far as the protocol sets them. If there is a body but no content type,
/// `text/plain;charset=UTF-8` is sent, as by a browser.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequestHeaders {
    /// Identifies the set among those of its protocol. The empty set is 0. `None` if its
    /// values differ between requests, so that transports must not cache it.
    pub index: Option<u16>,
    /// Names and values.
    pub list: Vec<(String, String)>,
    /// Whether a browser sends these headers to another origin without a preflight (Fetch standard:
    /// CORS-safelisted request headers).
    pub simple: bool,
    /// The response headers that are captured, which the transport must return.
    pub captured: Vec<String>,
    /// The names of the headers with the sender's key and cookies. They take precedence over the
    /// headers that a transport adds to every request.
    pub credentials: Vec<String>,
    /// The names of further headers, and what follows the node's origin in their values.
    pub paths_on_node: Vec<(String, String)>,
    /// The request does not go to a node, so nothing may add a key, a token or a cookie.
    pub is_anonymous: bool,
}

impl RequestHeaders {
    /// `index`: the set's number among those of its protocol.
    pub fn new(index: Option<u16>, list: Vec<(String, String)>) -> RequestHeaders {
        let safe = |(name, value): &(String, String)| match name.to_ascii_lowercase().as_str() {
            "accept" | "accept-language" | "content-language" => true,
            "content-type" => {
                let kind = value.split(';').next().unwrap_or_default().trim();
                let kinds =
                    ["text/plain", "multipart/form-data", "application/x-www-form-urlencoded"];
                kinds.contains(&kind)
            }
            _ => false,
        };
        let simple = list.iter().all(safe);
        RequestHeaders { index, list, simple, ..RequestHeaders::default() }
    }

    /// Whether it has `Connection: close`.
    pub fn closes_connection(&self) -> bool {
        self.list.iter().any(|(name, value)| is_connection_close(name, value))
    }

    /// The set with one more header, which replaces one of the same name.
    pub fn with_header(&self, name: &str, value: String) -> RequestHeaders {
        let mut list = self.list.clone();
        list.retain(|(other, _)| !other.eq_ignore_ascii_case(name));
        list.push((name.into(), value));
        let captured = self.captured.clone();
        let credentials = self.credentials.clone();
        let paths_on_node = self.paths_on_node.clone();
        let is_anonymous = self.is_anonymous;
        let plain = RequestHeaders::new(None, list);
        RequestHeaders { captured, credentials, paths_on_node, is_anonymous, ..plain }
    }

    /// Like [`RequestHeaders::with_header`], for one of its `credentials`.
    pub fn with_credential(&self, name: &str, value: String) -> RequestHeaders {
        let mut headers = self.with_header(name, value);
        headers.credentials.push(name.into());
        headers
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        let (_, value) = self.list.iter().find(|(other, _)| other.eq_ignore_ascii_case(name))?;
        Some(value)
    }
}

pub(super) fn is_connection_close(name: &str, value: &str) -> bool {
    name.eq_ignore_ascii_case("connection")
        && value.split(',').any(|option| option.trim().eq_ignore_ascii_case("close"))
}

static NO_HEADERS: LazyLock<RequestHeaders> =
    LazyLock::new(|| RequestHeaders::new(Some(0), Vec::new()));

/// The request for an operation, without the node that it goes to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProtocolRequest<'a> {
    pub method: HttpMethod,
    /// Path and query, relative to the node's base URL.
    pub path: Cow<'a, str>,
    /// Body text, empty for none.
    pub body: Cow<'a, str>,
    /// The body instead of `body`, if it contains a file.
    pub binary_body: Option<Arc<[u8]>>,
    pub headers: Cow<'a, RequestHeaders>,
    /// It changes nothing, so it may be sent again if its connection breaks off.
    pub safe: bool,
}

impl<'a> ProtocolRequest<'a> {
    /// A GET request without a body or headers.
    pub fn get(path: impl Into<Cow<'a, str>>) -> ProtocolRequest<'a> {
        let body = Cow::Borrowed("");
        ProtocolRequest {
            method: HttpMethod::Get,
            path: path.into(),
            body,
            binary_body: None,
            headers: Cow::Borrowed(&NO_HEADERS),
            safe: true,
        }
    }

    /// The same request with other headers.
    pub fn with_headers<'b>(&'b self, headers: &'b RequestHeaders) -> ProtocolRequest<'b> {
        ProtocolRequest {
            method: self.method,
            path: Cow::Borrowed(&self.path),
            body: Cow::Borrowed(&self.body),
            binary_body: self.binary_body.clone(),
            headers: Cow::Borrowed(headers),
            safe: self.safe,
        }
    }

    pub fn body_bytes(&self) -> &[u8] {
        self.binary_body.as_deref().unwrap_or(self.body.as_bytes())
    }

    /// Whether a browser sends this request to another origin without a CORS preflight, if no other
    /// header is added (Fetch standard).
    pub fn is_cors_simple(&self) -> bool {
        matches!(self.method, HttpMethod::Get | HttpMethod::Post | HttpMethod::Head)
            && self.headers.simple
    }
}

/// The parts of a response that a protocol needs.
#[derive(Clone, Copy, Debug)]
pub struct ProtocolResponse<'a> {
    /// HTTP status.
    pub status: u16,
    /// Bytes of the body.
    pub bytes: u64,
    /// The body's text, if its status is among [`super::Protocol::statuses_needing_text`].
    pub text: Option<&'a str>,
    /// The headers that the request captures, or that its rules test.
    pub headers: &'a [(String, String)],
}

/// Numbers the distinct sets of headers of a protocol, so that transports can cache them.
///
/// Each set is at the position of its [`RequestHeaders::index`]. The empty one is first.
pub(super) struct HeaderSets(Vec<RequestHeaders>);

impl Default for HeaderSets {
    fn default() -> HeaderSets {
        HeaderSets(vec![RequestHeaders::new(Some(0), Vec::new())])
    }
}

impl HeaderSets {
    /// `captured` are the response headers that the transport must return.
    pub fn intern(&mut self, list: Vec<(String, String)>, captured: Vec<String>) -> RequestHeaders {
        if let Some(known) = self.0.iter().find(|set| set.list == list && set.captured == captured)
        {
            return known.clone();
        }
        let index = self.0.len() as u16;
        let set = RequestHeaders { captured, ..RequestHeaders::new(Some(index), list) };
        self.0.push(set.clone());
        set
    }
}

impl Protocol {
    /// The name of a request that would be longer than the limit, with values of this
    /// size and the mean size of each file's column.
    pub(crate) fn find_oversized_request(
        &self,
        value_bytes: u32,
        cell_bytes: &dyn Fn(&str, &str) -> Option<u64>,
    ) -> Option<&str> {
        let length_of = |placeholder: &Placeholder| match placeholder {
            Placeholder::Variable(TemplateVariable::Value) => Some(value_bytes.into()),
            Placeholder::Column { file, column } => cell_bytes(file, column),
            _ => None,
        };
        let is_oversized = |request: &RequestTemplate| {
            request
                .head_templates()
                .chain([&request.body])
                .any(|template| template.estimated_length(&length_of) > MAX_RENDERED_BYTES)
        };
        self.dynamic_requests().find(|(_, request)| is_oversized(request)).map(|(name, _)| name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_requests_that_need_no_preflight() {
        let with =
            |name: &str, value: &str| RequestHeaders::new(None, vec![(name.into(), value.into())]);
        let simple = |method, headers: &RequestHeaders| {
            ProtocolRequest { method, headers: Cow::Borrowed(headers), ..ProtocolRequest::get("/") }
                .is_cors_simple()
        };
        assert!(ProtocolRequest::get("/").is_cors_simple());
        assert!(simple(HttpMethod::Post, &with("Content-Type", "text/plain; charset=UTF-8")));
        assert!(simple(HttpMethod::Head, &with("accept", "a/b")));
        for headers in [with("content-type", "application/json"), with("X-A", "b")] {
            assert!(!simple(HttpMethod::Post, &headers), "{headers:?}");
        }
        for method in [HttpMethod::Put, HttpMethod::Delete, HttpMethod::Patch] {
            assert!(!simple(method, &RequestHeaders::new(None, Vec::new())));
        }
    }
}
