//! Normalizes a protocol for the script: bodies become strings, and every placeholder has an
//! explicit encoder.

use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::file::{ProtocolFile, RequestSpec};
use serde_json::Value;

use super::templates::{add_default_encoders, json_template};

const FORM_CONTENT_TYPE: &str = "application/x-www-form-urlencoded";
/// From this version of the protocol format on, a text body is escaped for its content type.
const TEXT_ESCAPING_VERSION: u32 = 2;
/// From this version on, a text body that looks like JSON is treated as JSON.
const JSON_DETECTION_VERSION: u32 = 3;

/// The parts of the protocol's file that the script uses, with all defaults written out.
pub(super) fn normalize_protocol(file: &ProtocolFile) -> ProtocolFile {
    let mut file = file.clone();
    file.notes = String::new();
    file.tested = String::new();
    file.spare_parameter = None;
    file.events = None;
    file.vitals = None;
    file.faults = Vec::new();
    for operation in &mut file.operations {
        operation.deleted_by = None;
        operation.cleanup = None;
        operation.local = false;
        if file.version >= JSON_DETECTION_VERSION {
            if operation.request.has_untyped_json(&file.headers) {
                operation.request.content_type = Some("application/json".into());
            }
            add_json_encoders(&mut operation.request);
        }
        let escapes_text =
            file.version >= TEXT_ESCAPING_VERSION && operation.kind != OperationKind::Publish;
        normalize_request(&mut operation.request, escapes_text);
    }
    if let Some(leader) = &mut file.leader {
        leader.redirected = None;
        leader.faults_when = None;
        normalize_request(&mut leader.request, false);
    }
    file
}

/// Also for JSON with the content type of a form, which is curl's default.
fn add_json_encoders(request: &mut RequestSpec) {
    let content_type = request.content_type.as_deref().unwrap_or_default();
    let may_be_json = content_type.contains("json") || content_type == FORM_CONTENT_TYPE;
    if let Some(Value::String(text)) = &mut request.body
        && may_be_json
        && text.trim_start().starts_with(['{', '['])
    {
        *text = fwit_plan::protocol::with_json_encoders(text);
    }
}

/// `escapes_text`: whether a text body is escaped according to its content type.
fn normalize_request(request: &mut RequestSpec, escapes_text: bool) {
    let content_type = request.content_type.clone().filter(|_| escapes_text).unwrap_or_default();
    let text_encoder =
        ["json", "xml"].into_iter().find(|kind| content_type.contains(kind)).unwrap_or("raw");
    request.path = add_default_encoders(&request.path, "url");
    request.body = request.body.take().map(|body| {
        Value::String(match body {
            Value::String(text) if request.content_type.as_deref() == Some(FORM_CONTENT_TYPE) => {
                add_default_encoders(&text, "form")
            }
            Value::String(text) => add_default_encoders(&text, text_encoder),
            json => json_template(&json),
        })
    });
}
