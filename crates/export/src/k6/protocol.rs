//! Normalizes a protocol for the script: bodies become strings, and every placeholder has an
//! explicit encoder.

use fwit_plan::json;
use fwit_plan::protocol::file::{ProtocolFile, RequestSpec};
use serde_json::Value;

const FORM_CONTENT_TYPE: &str = "application/x-www-form-urlencoded";

/// The parts of the protocol's file that the script uses, with all defaults written out.
pub(super) fn normalize_protocol(file: &ProtocolFile) -> ProtocolFile {
    let mut file = file.clone();
    (file.notes, file.tested, file.spare_parameter) = (String::new(), String::new(), None);
    (file.events, file.vitals, file.faults) = (None, None, Vec::new());
    for operation in &mut file.operations {
        normalize_request(&mut operation.request);
    }
    if let Some(leader) = &mut file.leader {
        leader.redirected = None;
        normalize_request(&mut leader.request);
    }
    file
}

fn normalize_request(request: &mut RequestSpec) {
    request.path = add_default_encoders(&request.path, "url");
    request.body = request.body.take().map(|body| {
        Value::String(match body {
            Value::String(text) if request.content_type.as_deref() == Some(FORM_CONTENT_TYPE) => {
                add_default_encoders(&text, "form")
            }
            Value::String(text) => add_default_encoders(&text, "raw"),
            json => add_default_encoders(&json::to_compact_string(&json), "json"),
        })
    });
}

/// Adds the default encoder to placeholders that have none: `${key}` becomes `${key|url}`.
fn add_default_encoders(text: &str, default: &str) -> String {
    let mut parts = text.split("${");
    let mut out = parts.next().unwrap_or_default().to_string();
    for part in parts {
        let (placeholder, rest) = part.split_once('}').unwrap_or((part, ""));
        let (name, encoder) = placeholder.split_once('|').unwrap_or((placeholder, default));
        out.push_str(&format!("${{{}|{}}}{rest}", name.trim(), encoder.trim()));
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholders_get_default_encoder() {
        assert_eq!(
            add_default_encoders("/${key}/${ value | sql }?$", "url"),
            "/${key|url}/${value|sql}?$"
        );
    }
}
