//! Imports OpenAPI documents (2.0 and 3.x): makes one request per operation, with examples for its
//! parameters. The last parameter of a path becomes the key. A body is the document's example, or
//! is made from its schema.

mod body;
mod parameter;
mod refs;
mod schema;
mod security;
mod server;

use serde_json::Value;

use super::{
    RawRequest, RequestsAndNotes, VALUE_MARKER, VALUE_PLACEHOLDER, escape_placeholders,
    service_filter,
};
use crate::protocol::types::HttpMethod;
use parameter::{has_location, is_required, parameter_name};
use refs::resolve_ref;

/// One more than a protocol can have, so that the caller notices the excess.
const MAX_OPERATIONS_READ: usize = 65;

/// Reads all operations of a document.
pub(super) fn collect_openapi_requests(json: &Value) -> Result<RequestsAndNotes, String> {
    let paths = json.get("paths").and_then(Value::as_object);
    let paths = paths.ok_or("The OpenAPI document has no paths.")?;
    let (mut requests, mut notes) = (Vec::new(), refs::external_file_notes(json));
    'all: for (path, item) in paths {
        let Some(item) = resolve_ref(json, item).as_object() else { continue };
        for (method_name, operation) in item {
            let method =
                HttpMethod::ALL.into_iter().find(|m| m.name().eq_ignore_ascii_case(method_name));
            let Some(method) = method else {
                if ["options", "trace"].contains(&method_name.as_str()) {
                    notes.push(format!("{method_name} {path} was left out."));
                }
                continue;
            };
            if requests.len() >= MAX_OPERATIONS_READ {
                break 'all;
            }
            let parameters = parameter::merged_parameters(json, item.get("parameters"), operation);
            let servers = [operation.get("servers"), item.get("servers"), json.get("servers")];
            let (origin, base) = server::origin_and_base_path(json, servers, &mut notes);
            let mut headers = Vec::new();
            let mut text = None;
            if method.has_body()
                && let Some((body, kind)) =
                    body::body_and_content_type(json, operation, &parameters, &mut notes)
            {
                headers.push(("Content-Type".to_string(), kind));
                text = Some(escape_placeholders(&body).replace(VALUE_MARKER, VALUE_PLACEHOLDER));
            }
            // The specification says to ignore parameters with these names.
            let ignored = |name: &str| {
                ["accept", "content-type"].iter().any(|known| name.eq_ignore_ascii_case(known))
            };
            headers.extend(
                parameters
                    .iter()
                    .filter(|p| has_location(p, "header") && is_required(p))
                    .filter_map(|p| Some((parameter_name(p)?, parameter::example_text(json, p))))
                    .filter(|(name, _)| !ignored(name))
                    .map(|(name, text)| (name.to_string(), escape_placeholders(&text))),
            );
            let name = operation.get("operationId").and_then(Value::as_str).unwrap_or_default();
            requests.push(RawRequest {
                method: Some(method),
                origin,
                path: format!("{base}{}", parameter::fill_path_and_query(json, path, &parameters)),
                headers,
                body: text,
                auth: security::operation_auth(json, operation, &mut notes),
                name: name.to_string(),
            });
        }
    }
    Ok((service_filter::keep_main_service_requests(requests, &mut notes), notes))
}

#[cfg(test)]
mod tests;
