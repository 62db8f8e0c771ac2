//! Classifies the content types of request bodies.

pub(super) const JSON_TYPE: &str = "application/json";
pub(super) const FORM_TYPE: &str = "application/x-www-form-urlencoded";
pub(super) const MULTIPART_TYPE: &str = "multipart/form-data";

/// In the order of preference: JSON first, then forms, then types whose body the user has to write.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum BodyFormat {
    Json,
    /// Such as `application/merge-patch+json`.
    OtherJson,
    /// Any type is accepted.
    Wildcard,
    Form,
    Multipart,
    Other,
}

pub(super) fn body_format(content_type: &str) -> BodyFormat {
    match content_type {
        JSON_TYPE => BodyFormat::Json,
        _ if is_json_content_type(content_type) => BodyFormat::OtherJson,
        _ if content_type.contains('*') || content_type.is_empty() => BodyFormat::Wildcard,
        FORM_TYPE => BodyFormat::Form,
        _ if content_type.starts_with(MULTIPART_TYPE) => BodyFormat::Multipart,
        _ => BodyFormat::Other,
    }
}

fn is_json_content_type(content_type: &str) -> bool {
    let content_type = content_type.split(';').next().unwrap_or_default().trim();
    content_type.ends_with("/json") || content_type.ends_with("+json")
}
