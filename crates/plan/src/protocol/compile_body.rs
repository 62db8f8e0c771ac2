//! Compiles the body of a request, with the encoders that its content type needs.

use std::collections::BTreeMap;

use serde_json::Value;

use super::compiler::ProtocolCompiler;
use super::encoding::PlaceholderEncoding;
use super::file::RequestSpec;
use super::format_version::INFERRED_JSON_VERSION;
use super::json_text::with_json_encoders;
use super::template::TextTemplate;
use super::template_text::is_whole_file;

const FORM_CONTENT_TYPE: &str = "application/x-www-form-urlencoded";

impl ProtocolCompiler {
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
    pub(super) fn compile_single_body(
        &mut self,
        field_path: &str,
        spec: &RequestSpec,
        headers: &BTreeMap<String, String>,
    ) -> Option<TextTemplate> {
        let encoder = self.text_body_encoder(spec, headers);
        // curl sends JSON as a form, unless it is told otherwise.
        let may_be_json = self.version() >= INFERRED_JSON_VERSION
            && self.context().escapes_text_bodies
            && matches!(encoder, PlaceholderEncoding::Json | PlaceholderEncoding::Form);
        match &spec.body {
            Some(Value::String(text))
                if may_be_json && text.trim_start().starts_with(['{', '[']) =>
            {
                let body = Value::String(with_json_encoders(text));
                self.compile_body(field_path, Some(&body), encoder)
            }
            body => self.compile_body(field_path, body.as_ref(), encoder),
        }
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
            _ if !self.context().escapes_text_bodies => PlaceholderEncoding::Raw,
            kind if kind.starts_with(FORM_CONTENT_TYPE) => PlaceholderEncoding::Form,
            kind if kind.contains("json") => PlaceholderEncoding::Json,
            kind if kind.contains("xml") => PlaceholderEncoding::Xml,
            _ => PlaceholderEncoding::Raw,
        }
    }
}
