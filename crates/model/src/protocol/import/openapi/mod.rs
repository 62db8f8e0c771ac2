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

use super::{Found, OWN_VALUE, Raw, VALUE, literal, service};
use crate::protocol::words::Method;
use parameter::{is_in, is_required, name};
use refs::resolved;

/// Most operations that are read.
const READ_MAX: usize = 65;

/// Reads all operations of a document.
pub(super) fn read(json: &Value) -> Result<Found, String> {
    let paths = json.get("paths").and_then(Value::as_object);
    let paths = paths.ok_or("The OpenAPI document has no paths.")?;
    let (mut requests, mut notes) = (Vec::new(), refs::missing(json));
    'all: for (path, item) in paths {
        let Some(item) = resolved(json, item).as_object() else { continue };
        for (word, operation) in item {
            let method = Method::ALL.into_iter().find(|m| m.name().eq_ignore_ascii_case(word));
            let Some(method) = method else {
                if ["options", "trace"].contains(&word.as_str()) {
                    notes.push(format!("{word} {path} was left out."));
                }
                continue;
            };
            if requests.len() >= READ_MAX {
                break 'all;
            }
            let parameters = parameter::all(json, item.get("parameters"), operation);
            let servers = [operation.get("servers"), item.get("servers"), json.get("servers")];
            let (origin, base) = server::chosen(json, servers, &mut notes);
            let mut headers = Vec::new();
            let mut text = None;
            if method.has_body()
                && let Some((body, kind)) =
                    body::text_and_type(json, operation, &parameters, &mut notes)
            {
                headers.push(("Content-Type".to_string(), kind));
                text = Some(literal(&body).replace(OWN_VALUE, VALUE));
            }
            // The specification says to ignore parameters with these names.
            let ignored = |name: &str| {
                ["accept", "content-type"].iter().any(|known| name.eq_ignore_ascii_case(known))
            };
            headers.extend(
                parameters
                    .iter()
                    .filter(|p| is_in(p, "header") && is_required(p))
                    .filter_map(|p| Some((name(p)?, parameter::example(json, p))))
                    .filter(|(name, _)| !ignored(name))
                    .map(|(name, text)| (name.to_string(), literal(&text))),
            );
            let name = operation.get("operationId").and_then(Value::as_str).unwrap_or_default();
            requests.push(Raw {
                method: Some(method),
                origin,
                path: format!("{base}{}", parameter::filled(json, path, &parameters)),
                headers,
                body: text,
                auth: security::auth(json, operation, &mut notes),
                name: name.to_string(),
            });
        }
    }
    Ok((service::of_one(requests, &mut notes), notes))
}

#[cfg(test)]
mod tests;
