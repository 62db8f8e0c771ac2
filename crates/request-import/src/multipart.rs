//! Builds `multipart/form-data` bodies.

/// The boundary between parts.
pub(super) const MULTIPART_BOUNDARY: &str = "fwit-form-part";

/// A part of a form.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct MultipartField {
    pub name: String,
    pub text: String,
    pub file_name: Option<String>,
    /// If `None`, it is guessed from the file name.
    pub content_type: Option<String>,
}

pub(super) fn build_multipart_body(parts: &[MultipartField], boundary: &str) -> String {
    let mut out = String::new();
    for MultipartField { name, text, file_name: file, content_type: kind } in parts {
        out += &format!("--{boundary}\r\nContent-Disposition: form-data; name=\"{name}\"");
        if let Some(file) = file {
            out += &format!("; filename=\"{file}\"");
        }
        if let Some(kind) = kind.as_deref().or(file.as_deref().map(guess_content_type)) {
            out += &format!("\r\nContent-Type: {kind}");
        }
        out += &format!("\r\n\r\n{text}\r\n");
    }
    out + &format!("--{boundary}--\r\n")
}

pub(super) fn multipart_content_type() -> String {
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
        _ => "application/octet-stream",
    }
}
