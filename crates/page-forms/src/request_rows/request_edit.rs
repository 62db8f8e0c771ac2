//! Applies the text of a row's field to its request.

use fwit_plan::json::parse_json;
use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::file::RequestSpec;
use serde_json::Value;

use super::{ID_IN_PATH, RowEdit};

pub(super) fn edit_request(request: &mut RequestSpec, edit: RowEdit) {
    match edit {
        RowEdit::Method(name) => {
            if let Some(method) = HttpMethod::ALL.into_iter().find(|method| method.name() == name) {
                request.method = method;
            }
        }
        RowEdit::Path(path) => {
            request.path = path.trim().replace("${id}", ID_IN_PATH).replace(ID_IN_PATH, "${key}");
        }
        RowEdit::Body(text) => set_body(request, text),
        RowEdit::Headers(text) => set_headers(request, &text),
        _ => {}
    }
}

/// Only a request with a body has a content type. JSON gets one by default.
fn set_body(request: &mut RequestSpec, text: String) {
    match parse_json::<Value>(text.as_bytes()) {
        Ok(json) if json.is_object() || json.is_array() => {
            request.body = Some(json);
            request.content_type.get_or_insert_with(|| "application/json".to_string());
        }
        _ if text.is_empty() => {
            request.body = None;
            request.content_type = None;
        }
        _ => request.body = Some(Value::String(text)),
    }
}

/// `text` has one `Name: value` per line. The content type of a body is kept apart from the others.
fn set_headers(request: &mut RequestSpec, text: &str) {
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    let pairs = lines.map(|line| line.split_once(':').unwrap_or((line, "")));
    request.headers =
        pairs.map(|(name, value)| (name.trim().into(), value.trim().into())).collect();

    let type_name =
        request.headers.keys().find(|name| name.eq_ignore_ascii_case("content-type")).cloned();
    request.content_type = match type_name {
        Some(name) if request.body.is_some() => request.headers.remove(&name),
        _ => None,
    };
}
