//! The notation in which a row shows and accepts a place in a response.

use fwit_plan::protocol::file::CaptureSpec;

/// No header's name has a colon.
const REGEX_PREFIX: &str = "regex:";
const LOCATION_PREFIX: &str = "location:";
const COOKIE_PREFIX: &str = "cookie:";

pub(super) fn format_capture(place: &CaptureSpec) -> String {
    match place {
        CaptureSpec::Pointer(text) | CaptureSpec::Header(text) => text.clone(),
        CaptureSpec::Regex(pattern) => format!("{REGEX_PREFIX}{}", pattern.as_str()),
        CaptureSpec::Location(pattern) => format!("{LOCATION_PREFIX}{}", pattern.as_str()),
        CaptureSpec::Cookie(name) => format!("{COOKIE_PREFIX}{name}"),
    }
}

pub(super) fn parse_capture(text: &str) -> CaptureSpec {
    if let Some(pattern) = text.strip_prefix(REGEX_PREFIX) {
        return CaptureSpec::Regex(pattern.to_owned().into());
    }
    if let Some(pattern) = text.strip_prefix(LOCATION_PREFIX) {
        return CaptureSpec::Location(pattern.to_owned().into());
    }
    match text.strip_prefix(COOKIE_PREFIX) {
        Some(name) => CaptureSpec::Cookie(name.into()),
        None if text.is_empty() || text.starts_with('/') => CaptureSpec::Pointer(text.into()),
        None => CaptureSpec::Header(text.into()),
    }
}
