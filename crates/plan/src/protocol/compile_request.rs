//! Compiles the path, headers and body of a request.

use std::collections::BTreeMap;

use serde_json::Value;

use super::capture::{LOCATION, SET_COOKIE};
use super::compile::ProtocolCompiler;
use super::encoding::{PlaceholderEncoding, encode_query_value, is_url_safe_char};
use super::file::{CaptureSpec, MultipartSpec, RequestSpec};
use super::headers::{header_problems, is_forbidden_header};
use super::json_text::with_json_encoders;
use super::placeholder::{Placeholder, TemplateVariable};
use super::request::{MAX_RENDERED_BYTES, RequestTemplate};
use super::template::TextTemplate;
use super::types::RequestHeaders;

/// Maximum length of a path or a body in the file.
const MAX_TEMPLATE_BYTES: usize = 65_536;
const FORM_CONTENT_TYPE: &str = "application/x-www-form-urlencoded";
/// Separates the parts of a `multipart` body. Data files must not contain it.
pub const MULTIPART_BOUNDARY: &str = "fwit-part-Zq8VnK3xWb7TfR1m";

impl ProtocolCompiler {
    /// The headers that all requests share, without those that have placeholders.
    pub(super) fn common_headers(&mut self) -> RequestHeaders {
        let mut headers = self.common.clone();
        headers.retain(|_, value| !self.is_header_template(value));
        self.intern_header_set(headers.into_iter().collect(), Vec::new())
    }

    fn is_header_template(&self, value: &str) -> bool {
        self.version >= 2 && value.contains("${")
    }

    pub(super) fn compile_path(&mut self, field_path: &str, text: &str) -> Option<TextTemplate> {
        if !text.starts_with('/') {
            self.add_problem(
                field_path,
                format!("“{text}” does not begin with /: write the path on the node"),
            );
        }
        let template = self.compile_text(field_path, text, PlaceholderEncoding::Url)?;
        // A browser encodes these characters, so the request's timings would have another URL.
        if let Some(c) =
            template.literal_segments().flat_map(str::chars).find(|c| !is_url_safe_char(*c))
        {
            let encoded = encode_query_value(c.encode_utf8(&mut [0; 4]));
            self.add_problem(
                field_path,
                format!("contains “{}”: write {encoded}", c.escape_default()),
            );
        }
        if text.split(['/', '?']).any(|part| part == "." || part == "..") {
            self.add_problem(
                field_path,
                "contains a . or .. segment, which browsers remove: leave it out",
            );
        }
        if template.uses_variable(TemplateVariable::ApiKey) {
            self.add_problem(
                field_path,
                "the API key is not allowed in a URL: name its header in “auth”",
            );
        }
        self.reject_whole_file(field_path, &template);
        Some(template)
    }

    fn compile_text(
        &mut self,
        field_path: &str,
        text: &str,
        default: PlaceholderEncoding,
    ) -> Option<TextTemplate> {
        let template = TextTemplate::parse_in_scope(text, default, &self.scope);
        self.check_template(field_path, text.len(), template)
    }

    fn check_template(
        &mut self,
        field_path: &str,
        source_bytes: usize,
        template: Result<TextTemplate, String>,
    ) -> Option<TextTemplate> {
        if source_bytes > MAX_TEMPLATE_BYTES {
            self.add_problem(field_path, format!("is longer than {MAX_TEMPLATE_BYTES} bytes: send a long body with ${{file(NAME)}}"));
        }
        let template = self.ok_or_report(field_path, template)?;
        if template.estimated_length(&|_| None) > MAX_RENDERED_BYTES {
            self.add_problem(
                field_path,
                "would be longer than 64 MiB: repeat fewer or shorter items",
            );
        }
        self.reject_misplaced_target_placeholder(field_path, &template);
        self.reject_misplaced_position_placeholder(field_path, &template);
        Some(template)
    }

    fn reject_whole_file(&mut self, field_path: &str, template: &TextTemplate) {
        if template.placeholders().iter().any(|(found, _)| matches!(found, Placeholder::File(_))) {
            self.add_problem(
                field_path,
                "a whole file can only be in a body: write ${FILE.COLUMN} for a cell",
            );
        }
    }

    fn reject_api_key_outside_login(
        &mut self,
        field_path: &str,
        template: &TextTemplate,
        part: &str,
    ) {
        let is_allowed = ["login.", "client_setup.", "client_teardown."]
            .iter()
            .any(|section| field_path.starts_with(section));
        if template.uses_variable(TemplateVariable::ApiKey) && !is_allowed {
            self.add_problem(
                field_path,
                format!("the API key is not allowed in {part}: name its header in “auth”"),
            );
        }
    }

    /// `text_encoder` is the default encoder of a body that is given as text.
    pub(super) fn compile_body(
        &mut self,
        field_path: &str,
        body: Option<&Value>,
        text_encoder: PlaceholderEncoding,
    ) -> Option<TextTemplate> {
        let template = match body {
            None => TextTemplate::default(),
            // A body that consists of a file is never escaped.
            Some(Value::String(text)) if text.starts_with("${file(") && text.ends_with(")}") => {
                self.compile_text(field_path, text, PlaceholderEncoding::Raw)?
            }
            Some(Value::String(text)) => self.compile_text(field_path, text, text_encoder)?,
            Some(json) => {
                let template = TextTemplate::from_json(json, &self.scope);
                self.check_template(
                    field_path,
                    crate::json::to_compact_string(json).len(),
                    template,
                )?
            }
        };
        self.reject_api_key_outside_login(field_path, &template, "a body");
        Some(template)
    }

    pub(super) fn compile_request(
        &mut self,
        field_path: &str,
        spec: &RequestSpec,
    ) -> Option<RequestTemplate> {
        self.compile_capturing_request(field_path, spec, &[])
    }

    /// `captures`: the places in its responses from which values are taken.
    pub(super) fn compile_capturing_request(
        &mut self,
        field_path: &str,
        spec: &RequestSpec,
        captures: &[&CaptureSpec],
    ) -> Option<RequestTemplate> {
        let path = self.compile_path(&format!("{field_path}.path"), &spec.path);
        self.check_headers(&format!("{field_path}.headers"), &spec.headers);
        let mut headers = self.common.clone();
        headers.extend(spec.headers.clone());
        if let Some(content_type) = &spec.content_type {
            self.check_header(&format!("{field_path}.type"), "Content-Type", content_type);
            if spec.body.is_none() {
                self.add_problem(&format!("{field_path}.type"), "there is no body: leave it out");
            }
            headers.insert("Content-Type".into(), content_type.clone());
        }
        if self.version >= 3 && spec.has_untyped_json(&self.common) {
            headers.insert("Content-Type".into(), "application/json".into());
        }
        let body = if spec.multipart.is_empty() {
            let encoder = self.text_body_encoder(spec, &headers);
            // curl sends JSON as a form, unless it is told otherwise.
            let is_json = |text: &&str| {
                self.version >= 3
                    && self.escapes_text_bodies
                    && text.trim_start().starts_with(['{', '['])
                    && matches!(encoder, PlaceholderEncoding::Json | PlaceholderEncoding::Form)
            };
            let json_text = spec.body.as_ref().and_then(Value::as_str).filter(is_json);
            let json_text = json_text.map(|text| Value::String(with_json_encoders(text)));
            let body = json_text.as_ref().or(spec.body.as_ref());
            self.compile_body(&format!("{field_path}.body"), body, encoder)
        } else {
            headers.retain(|name, _| !name.eq_ignore_ascii_case("content-type"));
            headers.insert(
                "Content-Type".into(),
                format!("multipart/form-data; boundary={MULTIPART_BOUNDARY}"),
            );
            self.compile_multipart(&format!("{field_path}.multipart"), spec)
        };
        if (spec.body.is_some() || !spec.multipart.is_empty()) && !spec.method.has_body() {
            let text = format!("a browser sends no body with {}", spec.method.name());
            self.add_browser_problem(&format!("{field_path}.body"), &text);
        }
        let (templates, fixed): (Vec<_>, Vec<_>) =
            headers.into_iter().partition(|(_, value)| self.is_header_template(value));
        let mut header_templates = Vec::new();
        // Status requests and faults have no values to insert, so they are sent without these.
        for (name, value) in
            templates.into_iter().take(if self.scope.is_dynamic { usize::MAX } else { 0 })
        {
            let field_path = format!("{field_path}.headers.{name}");
            let Some(template) = self.compile_text(&field_path, &value, PlaceholderEncoding::Raw)
            else {
                continue;
            };
            self.reject_whole_file(&field_path, &template);
            self.reject_api_key_outside_login(&field_path, &template, "this header");
            header_templates.push((name, template));
        }
        let captured = captures.iter().filter_map(|place| match place {
            CaptureSpec::Header(name) => Some(name.clone()),
            CaptureSpec::Location(_) => Some(LOCATION.into()),
            CaptureSpec::Cookie(_) => Some(SET_COOKIE.into()),
            CaptureSpec::Pointer(_) | CaptureSpec::Regex(_) => None,
        });
        let mut captured = Vec::from_iter(captured);
        if self.keeps_cookies && !captured.iter().any(|name| name.eq_ignore_ascii_case(SET_COOKIE))
        {
            captured.push(SET_COOKIE.into());
        }
        let headers = self.intern_header_set(fixed, captured);
        Some(RequestTemplate {
            method: spec.method,
            path: path?,
            body: body?,
            headers,
            header_templates,
        })
    }

    /// The default encoder of a text body, by its content type. Version 1 knows only forms.
    fn text_body_encoder(
        &self,
        spec: &RequestSpec,
        headers: &BTreeMap<String, String>,
    ) -> PlaceholderEncoding {
        let content_type =
            headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
        match content_type.map_or("", |(_, value)| value) {
            _ if spec.content_type.as_deref() == Some(FORM_CONTENT_TYPE) => {
                PlaceholderEncoding::Form
            }
            _ if !self.escapes_text_bodies => PlaceholderEncoding::Raw,
            kind if kind.starts_with(FORM_CONTENT_TYPE) => PlaceholderEncoding::Form,
            kind if kind.contains("json") => PlaceholderEncoding::Json,
            kind if kind.contains("xml") => PlaceholderEncoding::Xml,
            _ => PlaceholderEncoding::Raw,
        }
    }

    fn compile_multipart(&mut self, field_path: &str, spec: &RequestSpec) -> Option<TextTemplate> {
        if spec.body.is_some() {
            self.add_problem(field_path, "can't be used with “body”: choose one");
        }
        let mut text = String::new();
        for (i, MultipartSpec { name, value, filename, content_type }) in
            spec.multipart.iter().enumerate()
        {
            let labels = [Some(name), filename.as_ref(), content_type.as_ref()];
            if labels.into_iter().flatten().any(|label| label.contains(['"', '\r', '\n'])) {
                self.add_problem(
                    &format!("{field_path}.{i}"),
                    "its name, filename and type can't contain quotes or line breaks",
                );
            }
            text += &format!(
                "--{MULTIPART_BOUNDARY}\r\nContent-Disposition: form-data; name=\"{}\"",
                with_url_encoder(name)
            );
            text.extend(
                filename.iter().map(|name| format!("; filename=\"{}\"", with_url_encoder(name))),
            );
            text.extend(
                content_type
                    .iter()
                    .map(|kind| format!("\r\nContent-Type: {}", with_url_encoder(kind))),
            );
            let is_json = content_type.as_ref().is_some_and(|kind| kind.contains("json"));
            let value = if is_json { with_json_encoders(value) } else { value.clone() };
            text += &format!("\r\n\r\n{value}\r\n");
        }
        let body = Value::String(format!("{text}--{MULTIPART_BOUNDARY}--\r\n"));
        self.compile_body(field_path, Some(&body), PlaceholderEncoding::Raw)
    }

    pub(super) fn intern_header_set(
        &mut self,
        list: Vec<(String, String)>,
        captured: Vec<String>,
    ) -> RequestHeaders {
        if let Some(known) =
            self.headers.iter().find(|set| set.list == list && set.captured == captured)
        {
            return known.clone();
        }
        let set = RequestHeaders {
            captured,
            ..RequestHeaders::new(Some(self.headers.len() as u16), list)
        };
        self.headers.push(set.clone());
        set
    }

    pub(super) fn check_headers(&mut self, field_path: &str, headers: &BTreeMap<String, String>) {
        for (name, value) in headers {
            self.check_header(&format!("{field_path}.{name}"), name, value);
        }
    }

    /// Adds the problems of a header.
    pub(super) fn check_header(&mut self, field_path: &str, name: &str, value: &str) {
        for problem in header_problems(name, value) {
            self.add_problem(field_path, problem);
        }
        if is_forbidden_header(&name.to_ascii_lowercase()) {
            self.add_browser_problem(
                field_path,
                &format!("browsers do not allow a page to set “{name}”"),
            );
        }
    }
}

/// Makes `url` the encoder of a text's placeholders, so that no value can end a part's header.
fn with_url_encoder(text: &str) -> String {
    let mut parts = text.split("${");
    let start = parts.next().unwrap_or_default().to_string();
    parts.fold(start, |out, part| match part.split_once('}') {
        Some((name, rest)) if !name.contains('|') => format!("{out}${{{name}|url}}{rest}"),
        _ => format!("{out}${{{part}"),
    })
}
