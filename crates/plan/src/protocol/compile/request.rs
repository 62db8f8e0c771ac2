//! Compiles a request's path, headers and body into templates.

use std::collections::BTreeMap;

use serde_json::Value;

use super::ProtocolCompiler;
use crate::protocol::capture::{LOCATION, SET_COOKIE};
use crate::protocol::encoding::{PlaceholderEncoding, encode_query_value, is_url_safe_char};
use crate::protocol::file::{CaptureSpec, FORM_CONTENT_TYPE, MultipartSpec, RequestSpec};
use crate::protocol::headers::{header_problems, is_forbidden_header, path_on_node};
use crate::protocol::json_lookup::with_json_encoders;
use crate::protocol::placeholder::{Placeholder, TemplateVariable};
use crate::protocol::request::{
    MAX_RENDERED_BYTES, MAX_RENDERED_MIB, RequestHeaders, RequestTemplate,
};
use crate::protocol::template::TextTemplate;
use crate::protocol::template_text::{
    PLACEHOLDER_START, is_whole_file, mentions_any_placeholder, placeholder_names,
};
use crate::protocol::text_body::TextBodyEncoding;

/// Separates the parts of a `multipart` body. Data files must not contain it.
pub const MULTIPART_BOUNDARY: &str = "fwit-part-Zq8VnK3xWb7TfR1m";

/// Maximum length of a path or a body in the file.
const MAX_TEMPLATE_BYTES: usize = 65_536;

impl ProtocolCompiler {
    pub(crate) fn compile_request(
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
        let url_name = self.find_url_name(&spec.path);
        let path_field = format!("{field_path}.path");
        let path = match (url_name, spec.path.split_once('}')) {
            (Some(name), Some((_, rest))) => {
                self.compile_url(&path_field, &format!("${{{name}|raw}}{rest}"))
            }
            _ => self.compile_path(&path_field, &spec.path),
        };
        let mut headers = self.merge_headers(field_path, spec);
        let body = if spec.multipart.is_empty() {
            self.compile_single_body(&format!("{field_path}.body"), spec)
        } else {
            headers.retain(|name, _| !name.eq_ignore_ascii_case("content-type"));
            let content_type = format!("multipart/form-data; boundary={MULTIPART_BOUNDARY}");
            headers.insert("Content-Type".into(), content_type);
            self.compile_multipart(&format!("{field_path}.multipart"), spec)
        };
        if (spec.body.is_some() || !spec.multipart.is_empty()) && !spec.method.has_body() {
            let text = format!("a browser sends no body with {}", spec.method.name());
            self.add_browser_problem(&format!("{field_path}.body"), &text);
        }

        let paths = headers.iter().filter_map(|(name, value)| {
            Some((name.clone(), self.path_on_node(name, value)?.into()))
        });
        let paths_on_node = self.compile_header_templates(field_path, paths.collect());
        headers.retain(|name, value| self.path_on_node(name, value).is_none());
        let (templates, fixed): (Vec<_>, Vec<_>) =
            headers.into_iter().partition(|(_, value)| mentions_any_placeholder(value));
        let header_templates = self.compile_header_templates(field_path, templates);
        let captured = self.captured_header_names(captures);
        let headers = self.header_sets.intern(fixed, captured);
        Some(RequestTemplate {
            method: spec.method,
            path: path?,
            url_name: url_name.map(String::from),
            body: body?,
            headers,
            header_templates,
            paths_on_node,
        })
    }

    /// The name of the captured or fixed value with which a path begins, where that is allowed.
    fn find_url_name<'a>(&self, path: &'a str) -> Option<&'a str> {
        let name =
            placeholder_names(path).next().filter(|_| path.starts_with(PLACEHOLDER_START))?;
        let is_named = matches!(Placeholder::from_name(name), Placeholder::Named(_));
        (is_named && self.context().allows_captured_urls).then_some(name)
    }

    pub(super) fn compile_path(&mut self, field_path: &str, text: &str) -> Option<TextTemplate> {
        if !text.starts_with('/') {
            self.add_problem(
                field_path,
                format!("“{text}” does not begin with /: write the path on the node"),
            );
        }
        self.compile_url(field_path, text)
    }

    /// Compiles a path or a URL, which a browser must send unchanged.
    fn compile_url(&mut self, field_path: &str, text: &str) -> Option<TextTemplate> {
        let template = self.compile_text(field_path, text, PlaceholderEncoding::Url)?;
        // A browser encodes these characters, so the request's timings would have another URL.
        if let Some(c) =
            template.literal_segments().flat_map(str::chars).find(|c| !is_url_safe_char(*c))
        {
            let encoded = encode_query_value(c.encode_utf8(&mut [0; 4]));
            self.add_problem(
                field_path,
                format!("contains “{}”: write {encoded}", c.escape_debug()),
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

    /// The headers that all requests share, without those that have placeholders.
    pub(super) fn common_headers(&mut self) -> RequestHeaders {
        let mut headers = self.context().shared_headers.clone();
        headers.retain(|_, value| !mentions_any_placeholder(value));
        self.header_sets.intern(headers.into_iter().collect(), Vec::new())
    }

    fn path_on_node<'a>(&self, name: &str, value: &'a str) -> Option<&'a str> {
        path_on_node(name, value).filter(|_| self.has_node_placeholder)
    }

    /// The shared headers, the request's own, and its content type. Later ones take precedence.
    fn merge_headers(&mut self, field_path: &str, spec: &RequestSpec) -> BTreeMap<String, String> {
        self.check_headers(&format!("{field_path}.headers"), &spec.headers);
        let mut headers = self.context().shared_headers.clone();
        headers
            .retain(|shared, _| spec.headers.keys().all(|own| !own.eq_ignore_ascii_case(shared)));
        headers.extend(spec.headers.clone());
        if let Some(content_type) = &spec.content_type {
            self.check_header(&format!("{field_path}.type"), "Content-Type", content_type);
            if spec.body.is_none() {
                self.add_problem(&format!("{field_path}.type"), "there is no body: leave it out");
            }
            headers.insert("Content-Type".into(), content_type.clone());
        }
        if spec.has_untyped_json(&self.context().shared_headers) {
            headers.insert("Content-Type".into(), "application/json".into());
        }
        headers
    }

    fn compile_header_templates(
        &mut self,
        field_path: &str,
        headers: Vec<(String, String)>,
    ) -> Vec<(String, TextTemplate)> {
        // Status requests and faults have no values to insert, so they are sent without these.
        if !self.context().placeholders.is_dynamic {
            return Vec::new();
        }
        let mut templates = Vec::new();
        for (name, value) in headers {
            let field_path = format!("{field_path}.headers.{name}");
            let Some(template) = self.compile_text(&field_path, &value, PlaceholderEncoding::Raw)
            else {
                continue;
            };
            self.reject_whole_file(&field_path, &template);
            self.reject_misplaced_api_key(&field_path, &template, "this header");
            templates.push((name, template));
        }
        templates
    }

    /// The response headers that the transport must return.
    fn captured_header_names(&self, captures: &[&CaptureSpec]) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for place in captures {
            match place {
                CaptureSpec::Header(name) => names.push(name.clone()),
                CaptureSpec::Location(_) => names.push(LOCATION.into()),
                CaptureSpec::Cookie(_) => names.push(SET_COOKIE.into()),
                CaptureSpec::Regex(_) => names.push("Content-Type".into()),
                CaptureSpec::Pointer(_) => {}
            }
        }
        if self.context().keeps_cookies
            && !names.iter().any(|name| name.eq_ignore_ascii_case(SET_COOKIE))
        {
            names.push(SET_COOKIE.into());
        }
        names
    }

    pub(super) fn check_headers(&mut self, field_path: &str, headers: &BTreeMap<String, String>) {
        for (name, value) in headers {
            self.check_header(&format!("{field_path}.{name}"), name, value);
        }
    }

    /// Adds the problems of a header.
    pub(crate) fn check_header(&mut self, field_path: &str, name: &str, value: &str) {
        for problem in header_problems(name, value) {
            self.add_problem(field_path, problem);
        }
        if is_forbidden_header(&name.to_ascii_lowercase())
            && self.path_on_node(name, value).is_none()
        {
            self.add_browser_problem(
                field_path,
                &format!("browsers do not allow a page to set “{name}”"),
            );
        }
    }

    /// Compiles a `multipart/form-data` body.
    fn compile_multipart(&mut self, field_path: &str, spec: &RequestSpec) -> Option<TextTemplate> {
        if spec.body.is_some() {
            self.add_problem(field_path, "can't be used with “body”: choose one");
        }
        let mut text = String::new();
        for (i, part) in spec.multipart.iter().enumerate() {
            let labels = [Some(&part.name), part.filename.as_ref(), part.content_type.as_ref()];
            if labels.into_iter().flatten().any(|label| label.contains(['"', '\r', '\n'])) {
                self.add_problem(
                    &format!("{field_path}.{i}"),
                    "its name, filename and type can't contain quotes or line breaks",
                );
            }
            text += &part_template(part);
        }
        let body = Value::String(format!("{text}--{MULTIPART_BOUNDARY}--\r\n"));
        self.compile_body(field_path, Some(&body), PlaceholderEncoding::Raw)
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
            Some(Value::String(text)) if is_whole_file(text) => {
                self.compile_text(field_path, text, PlaceholderEncoding::Raw)?
            }
            Some(Value::String(text)) => self.compile_text(field_path, text, text_encoder)?,
            Some(json) => {
                let template = TextTemplate::from_json(json, &self.context().placeholders);
                self.check_template(
                    field_path,
                    crate::json::to_compact_string(json).len(),
                    template,
                )?
            }
        };
        self.reject_misplaced_api_key(field_path, &template, "a body");
        Some(template)
    }

    /// Compiles a body that is not multipart, with the encoders that its content type needs.
    fn compile_single_body(
        &mut self,
        field_path: &str,
        spec: &RequestSpec,
    ) -> Option<TextTemplate> {
        let content_type = spec.content_type_among(&self.context().shared_headers);
        let encoding = TextBodyEncoding::for_content_type(content_type);
        match &spec.body {
            Some(Value::String(text)) if self.context().escapes_text_bodies => {
                let body = Value::from(encoding.apply_json_encoders(text));
                self.compile_body(field_path, Some(&body), encoding.default)
            }
            body if spec.content_type.as_deref() == Some(FORM_CONTENT_TYPE) => {
                self.compile_body(field_path, body.as_ref(), PlaceholderEncoding::Form)
            }
            body => self.compile_body(field_path, body.as_ref(), PlaceholderEncoding::Raw),
        }
    }

    fn compile_text(
        &mut self,
        field_path: &str,
        text: &str,
        default: PlaceholderEncoding,
    ) -> Option<TextTemplate> {
        let template = TextTemplate::parse_in_scope(text, default, &self.context().placeholders);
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
            let text = format!(
                "would be longer than {MAX_RENDERED_MIB} MiB: repeat fewer or shorter items"
            );
            self.add_problem(field_path, text);
        }
        if self.is_misplaced(TemplateVariable::Target, &template) {
            self.add_problem(field_path, "${target} is for a fault's request only");
        }
        if self.is_misplaced(TemplateVariable::Position, &template) {
            self.add_problem(field_path, "${position} is for “resume” of events only");
        }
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

    fn reject_misplaced_api_key(&mut self, field_path: &str, template: &TextTemplate, part: &str) {
        if self.is_misplaced(TemplateVariable::ApiKey, template) {
            self.add_problem(
                field_path,
                format!("the API key is not allowed in {part}: name its header in “auth”"),
            );
        }
    }

    pub(super) fn reject_key_placeholders(&mut self, field_path: &str, request: &RequestTemplate) {
        if [TemplateVariable::Key, TemplateVariable::Value, TemplateVariable::Version]
            .into_iter()
            .any(|v| request.uses_variable(v))
        {
            self.add_problem(field_path, "only operations have a key, a value and a version. For a name that is new in each run, write ${run}");
        }
    }

    fn is_misplaced(&self, variable: TemplateVariable, template: &TextTemplate) -> bool {
        template.uses_variable(variable) && self.context().special_variable != Some(variable)
    }
}

/// One part of a multipart body, with the boundary before it.
fn part_template(part: &MultipartSpec) -> String {
    let MultipartSpec { name, value, filename, content_type } = part;
    let mut head = format!("Content-Disposition: form-data; name=\"{}\"", with_url_encoder(name));
    if let Some(filename) = filename {
        head += &format!("; filename=\"{}\"", with_url_encoder(filename));
    }
    if let Some(content_type) = content_type {
        head += &format!("\r\nContent-Type: {}", with_url_encoder(content_type));
    }
    let is_json = content_type.as_ref().is_some_and(|kind| kind.contains("json"));
    let value = if is_json { with_json_encoders(value) } else { value.clone() };
    format!("--{MULTIPART_BOUNDARY}\r\n{head}\r\n\r\n{value}\r\n")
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
