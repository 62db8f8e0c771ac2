//! Which version of the protocol format a file needs.

use serde_json::Value;

use super::CUSTOM_PROTOCOL;
use super::features::{has_flows, tests_header_or_size};
use super::file::{CaptureSpec, ProtocolFile, RequestSpec};
use super::http_method::HttpMethod;
use super::placeholder::{RUN_PLACEHOLDER, parse_dynamic};
use super::template::parse_repetition;
use super::template_text::placeholder_names;

/// The first version with generated values, data files, logins and placeholders in headers.
pub(super) const DYNAMIC_VALUES_VERSION: u32 = 2;
/// The first version that adds the content type and the encoders of a JSON body by itself.
pub(super) const INFERRED_JSON_VERSION: u32 = 3;
/// The first version in which `typed` reads decimal commas.
pub(super) const DECIMAL_COMMA_VERSION: u32 = 3;
/// The first version with flows, and with state for each client.
pub(crate) const FLOWS_VERSION: u32 = 4;

/// Version 1 allows this many operations.
const MAX_VERSION_1_OPERATIONS: usize = 64;

/// The file's version, raised to the one that its features need.
pub(super) fn required_version(name: &str, file: &ProtocolFile) -> u32 {
    // No plan contains a built-in protocol, and another version would change its requests.
    if needs_version_4(file) && name == CUSTOM_PROTOCOL {
        file.version.max(FLOWS_VERSION)
    } else if needs_version_2(file) {
        file.version.max(DYNAMIC_VALUES_VERSION)
    } else {
        file.version
    }
}

/// Whether a protocol has anything that version 1 lacks. Only version 2 has placeholders in
/// headers, so `${key}` in a header of version 1 stays text.
fn needs_version_2(file: &ProtocolFile) -> bool {
    let has_key_in_stream_header = file
        .events
        .as_ref()
        .is_some_and(|events| events.accepts_key_header || events.http_with_key);
    file.login.is_some()
        || file.auth.as_ref().is_some_and(|auth| auth.sigv4)
        || has_key_in_stream_header
        || !file.setup.is_empty()
        || !file.teardown.is_empty()
        || file.operations.len() > MAX_VERSION_1_OPERATIONS
        || file.operations.iter().any(|spec| spec.has_named_pool() || spec.deleted_by.is_some())
        || file.headers.values().any(|text| has_dynamic_placeholder(text))
        || file.requests().any(request_needs_version_2)
}

fn request_needs_version_2(request: &RequestSpec) -> bool {
    let mut head = request.headers.values().chain([&request.path]);
    request.method == HttpMethod::Options
        || !request.multipart.is_empty()
        || head.any(|text| has_dynamic_placeholder(text))
        || request.body.as_ref().is_some_and(is_dynamic_body)
}

/// Whether a protocol has anything that version 3 lacks.
fn needs_version_4(file: &ProtocolFile) -> bool {
    let of_operations =
        file.operations.iter().flat_map(|spec| spec.key_from.iter().chain(spec.capture.values()));
    let of_steps = file.steps().flat_map(|step| step.capture.values());
    let mut captures =
        of_operations.chain(of_steps).chain(file.login.iter().flat_map(|login| &login.token));
    file.has_client_state()
        || has_flows(file)
        || tests_header_or_size(file)
        || file.steps().any(|step| step.at.is_some())
        || file.login.as_ref().is_some_and(|login| !login.response_rules.is_empty())
        || captures.any(|place| !matches!(place, CaptureSpec::Pointer(_) | CaptureSpec::Header(_)))
}

fn is_dynamic_body(body: &Value) -> bool {
    match body {
        Value::String(text) => has_dynamic_placeholder(text),
        Value::Array(items) => items.iter().any(is_dynamic_body),
        Value::Object(members) => {
            parse_repetition(members).is_some()
                || members
                    .iter()
                    .any(|(name, value)| has_dynamic_placeholder(name) || is_dynamic_body(value))
        }
        _ => false,
    }
}

fn has_dynamic_placeholder(text: &str) -> bool {
    placeholder_names(text).any(|name| name == RUN_PLACEHOLDER || parse_dynamic(name).is_some())
}
