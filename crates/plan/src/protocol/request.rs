//! A compiled request: templates for its path, headers and body.

use std::borrow::Cow;
use std::collections::BTreeSet;

use super::encoding::{PlaceholderEncoding, escape_header_value, escape_path};
use super::exchange::ProtocolRequest;
use super::http_method::HttpMethod;
use super::placeholder::{Placeholder, TemplateVariable};
use super::request_headers::RequestHeaders;
use super::template::{TemplateValues, TextTemplate};

/// Maximum length of a rendered path, header or body, without whole files.
pub const MAX_RENDERED_MIB: u64 = 64;
pub(super) const MAX_RENDERED_BYTES: u64 = MAX_RENDERED_MIB * 1024 * 1024;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct RequestTemplate {
    pub method: HttpMethod,
    pub path: TextTemplate,
    pub body: TextTemplate,
    /// The headers without placeholders.
    pub headers: RequestHeaders,
    pub header_templates: Vec<(String, TextTemplate)>,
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
            let value = escape_header_value(template.render(values)).into_owned();
            headers = Cow::Owned(headers.with_header(name, value));
        }
        let path = escape_path(self.path.render(values));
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
    pub fn head_templates(&self) -> impl Iterator<Item = &TextTemplate> {
        self.header_templates.iter().map(|(_, template)| template).chain([&self.path])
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
