//! Compiles a `multipart/form-data` body.

use serde_json::Value;

use super::compiler::ProtocolCompiler;
use super::encoding::PlaceholderEncoding;
use super::file::{MultipartSpec, RequestSpec};
use super::json_text::with_json_encoders;
use super::template::TextTemplate;

/// Separates the parts of a `multipart` body. Data files must not contain it.
pub const MULTIPART_BOUNDARY: &str = "fwit-part-Zq8VnK3xWb7TfR1m";

impl ProtocolCompiler {
    pub(super) fn compile_multipart(
        &mut self,
        field_path: &str,
        spec: &RequestSpec,
    ) -> Option<TextTemplate> {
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
