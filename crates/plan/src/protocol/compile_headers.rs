//! Compiles the headers of a request.

use std::collections::BTreeMap;

use super::capture::{LOCATION, SET_COOKIE};
use super::compiler::ProtocolCompiler;
use super::encoding::PlaceholderEncoding;
use super::file::{CaptureSpec, RequestSpec};
use super::format_version::{DYNAMIC_VALUES_VERSION, INFERRED_JSON_VERSION};
use super::headers::{header_problems, is_forbidden_header};
use super::request_headers::RequestHeaders;
use super::template::TextTemplate;
use super::template_text::mentions_any_placeholder;

impl ProtocolCompiler {
    /// The headers that all requests share, without those that have placeholders.
    pub(super) fn common_headers(&mut self) -> RequestHeaders {
        let mut headers = self.context().shared_headers.clone();
        headers.retain(|_, value| !self.is_header_template(value));
        self.header_sets.intern(headers.into_iter().collect(), Vec::new())
    }

    pub(super) fn is_header_template(&self, value: &str) -> bool {
        self.version() >= DYNAMIC_VALUES_VERSION && mentions_any_placeholder(value)
    }

    /// The shared headers, the request's own, and its content type. Later ones take precedence.
    pub(super) fn merge_headers(
        &mut self,
        field_path: &str,
        spec: &RequestSpec,
    ) -> BTreeMap<String, String> {
        self.check_headers(&format!("{field_path}.headers"), &spec.headers);
        let mut headers = self.context().shared_headers.clone();
        headers.extend(spec.headers.clone());
        if let Some(content_type) = &spec.content_type {
            self.check_header(&format!("{field_path}.type"), "Content-Type", content_type);
            if spec.body.is_none() {
                self.add_problem(&format!("{field_path}.type"), "there is no body: leave it out");
            }
            headers.insert("Content-Type".into(), content_type.clone());
        }
        if self.version() >= INFERRED_JSON_VERSION
            && spec.has_untyped_json(&self.context().shared_headers)
        {
            headers.insert("Content-Type".into(), "application/json".into());
        }
        headers
    }

    pub(super) fn compile_header_templates(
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
    pub(super) fn captured_header_names(&self, captures: &[&CaptureSpec]) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for place in captures {
            match place {
                CaptureSpec::Header(name) => names.push(name.clone()),
                CaptureSpec::Location(_) => names.push(LOCATION.into()),
                CaptureSpec::Cookie(_) => names.push(SET_COOKIE.into()),
                CaptureSpec::Pointer(_) | CaptureSpec::Regex(_) => {}
            }
        }
        if self.keeps_cookies() && !names.iter().any(|name| name.eq_ignore_ascii_case(SET_COOKIE)) {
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
