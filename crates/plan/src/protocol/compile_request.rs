//! Assembles a request from its compiled parts.

use super::compile_multipart::MULTIPART_BOUNDARY;
use super::compiler::ProtocolCompiler;
use super::file::{CaptureSpec, RequestSpec};
use super::request::RequestTemplate;

impl ProtocolCompiler {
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
        let mut headers = self.merge_headers(field_path, spec);
        let body = if spec.multipart.is_empty() {
            self.compile_single_body(&format!("{field_path}.body"), spec, &headers)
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

        let (templates, fixed): (Vec<_>, Vec<_>) =
            headers.into_iter().partition(|(_, value)| self.is_header_template(value));
        let header_templates = self.compile_header_templates(field_path, templates);
        let captured = self.captured_header_names(captures);
        let headers = self.header_sets.intern(fixed, captured);
        Some(RequestTemplate {
            method: spec.method,
            path: path?,
            body: body?,
            headers,
            header_templates,
        })
    }
}
