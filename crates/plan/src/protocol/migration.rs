//! Migrates a protocol of an earlier version when it is read. No other code knows those versions.
//!
//! Versions 1 and 2 sent some bodies and headers differently. The migration writes that out, so that
//! the requests stay the same. Versions 3 to 6 only added fields.

mod removed_switches;

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use self::removed_switches::read_without_removed_switches;
use super::encoding::PlaceholderEncoding;
use super::features::{
    has_expectations, has_flows, has_short_unique_value, tests_header_or_size,
    uses_node_placeholder,
};
use super::file::{
    CaptureSpec, FORM_CONTENT_TYPE, PROTOCOL_FORMAT_VERSION, ProtocolFile, RequestSpec,
};
use super::http_method::HttpMethod;
use super::operation_kind::OperationKind;
use super::placeholder::{RUN_PLACEHOLDER, parse_dynamic};
use super::template::parse_repetition;
use super::template_text::{PLACEHOLDER_START, placeholder_names};
use super::text_body::TextBodyEncoding;

/// What a browser sends if a body has no content type.
const PLAIN_TEXT: &str = "text/plain;charset=UTF-8";
const MAX_VERSION_1_OPERATIONS: usize = 64;

impl<'de> Deserialize<'de> for ProtocolFile {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ProtocolFile, D::Error> {
        let (file, has_removed_switch) = read_without_removed_switches(deserializer)?;
        let mut file = migrate(file, has_removed_switch);
        // A declared effect overrides the kind.
        for spec in &mut file.operations {
            if let Some(effect) = spec.effect {
                spec.declare_effect(effect);
            }
        }
        Ok(file)
    }
}

impl Serialize for ProtocolFile {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        ProtocolFile::serialize(self, serializer)
    }
}

/// An unknown version stays, so that compiling reports it.
fn migrate(mut file: ProtocolFile, has_removed_switch: bool) -> ProtocolFile {
    // A protocol that used a later feature was treated as one of that version.
    if matches!(file.version, 1 | 2) && !has_removed_switch && !has_feature_after_version_3(&file) {
        let is_version_1 = file.version == 1 && !needs_version_2(&file);
        write_out_requests(&mut file, is_version_1);
    }
    if (1..PROTOCOL_FORMAT_VERSION).contains(&file.version) {
        file.version = PROTOCOL_FORMAT_VERSION;
    }
    file
}

fn write_out_requests(file: &mut ProtocolFile, is_version_1: bool) {
    let shared_headers = file.headers.clone();
    if is_version_1 {
        escape_placeholders(&mut file.headers);
    }
    for (request, escapes_text) in list_requests(file) {
        if request.has_untyped_json(&shared_headers) {
            request.content_type = Some(PLAIN_TEXT.into());
        }
        if escapes_text {
            write_out_encoders(request, &shared_headers, is_version_1);
        }
        if is_version_1 {
            escape_placeholders(&mut request.headers);
            request.body.iter_mut().for_each(escape_repeat_members);
        }
    }
}

/// Each request, and whether its text body is escaped for its content type.
fn list_requests(file: &mut ProtocolFile) -> Vec<(&mut RequestSpec, bool)> {
    let mut requests = Vec::new();
    for spec in &mut file.operations {
        requests.push((&mut spec.request, spec.kind != OperationKind::Publish));
        requests.extend(spec.cleanup.as_mut().map(|request| (request, true)));
    }
    let steps = file.setup.iter_mut().chain(&mut file.teardown);
    requests.extend(steps.map(|step| (&mut step.request, true)));
    requests.extend(file.login.as_mut().map(|login| (&mut login.request, true)));
    if let Some(leader) = &mut file.leader {
        requests.push((&mut leader.request, false));
        requests.extend(leader.redirected.as_mut().map(|request| (request, false)));
    }
    for fault in &mut file.faults {
        requests.push((&mut fault.request, false));
        requests.extend(fault.undo.as_mut().map(|request| (request, false)));
    }
    requests
}

/// In version 1, headers had no placeholders.
fn escape_placeholders(headers: &mut BTreeMap<String, String>) {
    for value in headers.values_mut() {
        *value = value.replace(PLACEHOLDER_START, "${$}{");
    }
}

/// In version 1, a member `$repeat` was plain data.
fn escape_repeat_members(body: &mut Value) {
    match body {
        Value::Array(items) => items.iter_mut().for_each(escape_repeat_members),
        Value::Object(members) => {
            let escape = |(name, mut value): (String, Value)| {
                escape_repeat_members(&mut value);
                (if name == "$repeat" { "${$}repeat".into() } else { name }, value)
            };
            *members = std::mem::take(members).into_iter().map(escape).collect();
        }
        _ => {}
    }
}

/// Gives a placeholder of a text body its former encoder, if today's would change what is sent.
/// Version 1 escaped only forms, and version 2 never made a placeholder a whole JSON value.
fn write_out_encoders(
    request: &mut RequestSpec,
    shared_headers: &BTreeMap<String, String>,
    is_version_1: bool,
) {
    let encoding = TextBodyEncoding::for_content_type(request.content_type_among(shared_headers));
    let is_raw = is_version_1 && request.content_type.as_deref() != Some(FORM_CONTENT_TYPE);
    let former = if is_raw { PlaceholderEncoding::Raw } else { encoding.default };
    let Some(Value::String(text)) = &mut request.body else { return };

    let today = encoding.apply_json_encoders(text);
    let mut parts = text.split(PLACEHOLDER_START).zip(today.split(PLACEHOLDER_START));
    let mut migrated = parts.next().map(|(start, _)| start.to_owned()).unwrap_or_default();
    for (part, part_today) in parts {
        migrated += PLACEHOLDER_START;
        let encoder_today = part_today.split('}').next().and_then(|inner| inner.split_once('|'));
        let encoder_today = encoder_today.map_or(encoding.default.name(), |(_, encoder)| encoder);
        match part.split_once('}') {
            Some((name, rest)) if is_sent_differently(name, former.name(), encoder_today) => {
                migrated.extend([name, "|", former.name(), "}", rest]);
            }
            _ => migrated += part,
        }
    }
    *text = migrated;
}

fn is_sent_differently(placeholder: &str, former_encoder: &str, encoder: &str) -> bool {
    match placeholder.trim() {
        name if name == "$" || name.contains('|') || name.starts_with("file(") => false,
        // They have no character that needs escaping.
        "key" | "value" => encoder == PlaceholderEncoding::Typed.name(),
        _ => encoder != former_encoder,
    }
}

fn has_feature_after_version_3(file: &ProtocolFile) -> bool {
    needs_version_4(file) || needs_version_5(file) || needs_version_6(file)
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

fn needs_version_5(file: &ProtocolFile) -> bool {
    file.steps().any(|step| step.changes_listed_records)
        || file.operations.iter().any(|spec| !spec.find_by.is_empty())
        || file.flows.values().flatten().any(|step| !step.is_enabled() || step.reason().is_some())
}

fn needs_version_6(file: &ProtocolFile) -> bool {
    let mut think_times =
        file.flows.values().flatten().filter_map(|step| step.options()?.think.as_ref()?.as_str());
    has_expectations(file)
        || has_short_unique_value(file)
        || uses_node_placeholder(file)
        || think_times.any(|text| text.contains(".."))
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
