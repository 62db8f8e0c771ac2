//! Builds `multipart/form-data` bodies.

use fwit_plan::protocol::with_json_encoders;

use crate::placeholders::{VALUE_MARKER, escape_unknown_placeholders};

const UNKNOWN_TYPE: &str = "application/octet-stream";
/// The boundary between parts.
pub(crate) const MULTIPART_BOUNDARY: &str = "fwit-form-part";

/// A part of a form.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MultipartField {
    pub name: String,
    pub text: String,
    pub file_name: Option<String>,
    /// If `None`, it is guessed from the file name.
    pub content_type: Option<String>,
}

pub(crate) fn build_multipart_body(parts: &[MultipartField], boundary: &str) -> String {
    build_parts(parts, boundary, "form-data")
}

pub(crate) fn build_parts(parts: &[MultipartField], boundary: &str, disposition: &str) -> String {
    let escape = |name: &str| name.replace('"', "%22").replace('\r', "%0D").replace('\n', "%0A");
    let mut out = String::new();
    for MultipartField { name, text, file_name: file, content_type: kind } in parts {
        out += &format!(
            "--{boundary}\r\nContent-Disposition: {disposition}; name=\"{}\"",
            escape(name)
        );
        if let Some(file) = file {
            out += &format!("; filename=\"{}\"", escape(file));
        }
        let is_file = text == VALUE_MARKER || text.starts_with("${file(");
        let guess =
            file.as_deref().map(guess_content_type).filter(|kind| is_file || *kind != UNKNOWN_TYPE);
        if let Some(kind) = kind.as_deref().or(guess) {
            out += &format!("\r\nContent-Type: {kind}");
        }
        let text = match kind {
            Some(kind) if kind.contains("json") => {
                with_json_encoders(&escape_unknown_placeholders(text))
            }
            _ => text.clone(),
        };
        out += &format!("\r\n\r\n{text}\r\n");
    }
    out + &format!("--{boundary}--\r\n")
}

pub(crate) fn multipart_content_type() -> String {
    format!("multipart/form-data; boundary={MULTIPART_BOUNDARY}")
}

/// The content type that curl guesses from a file's name.
fn guess_content_type(file_name: &str) -> &'static str {
    let extension = file_name.rsplit('.').next().unwrap_or_default().to_ascii_lowercase();
    match extension.as_str() {
        "gif" => "image/gif",
        "jpg" | "jpeg" => "image/jpeg",
        "png" => "image/png",
        "svg" => "image/svg+xml",
        "txt" => "text/plain",
        "htm" | "html" => "text/html",
        "pdf" => "application/pdf",
        "xml" => "application/xml",
        _ => UNKNOWN_TYPE,
    }
}
