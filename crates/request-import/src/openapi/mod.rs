//! Imports OpenAPI documents (2.0 and 3.x): makes one request per operation, with examples for its
//! parameters. The last parameter of a path becomes the key. A body is the document's example, or
//! is made from its schema.

mod body;
mod collections;
mod parameter;
mod refs;
mod schema;
mod security;
mod selection;
mod server;

use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{HttpMethod, changes_selected_records, encode_query_value};
use fwit_plan::secret::is_secret_name;
use serde_json::Value;

use super::{
    ImportedRequest, RequestsAndNotes, VALUE_MARKER, VALUE_PLACEHOLDER, VARIABLE_MARKERS,
    escape_unintended_placeholders, last_path_segment, service_filter,
};
use crate::existing_records::CHANGES_SELECTED_RECORDS;
use crate::notes::Notes;
use crate::response_variables::reference_marker;
use crate::service_filter::LOGIN_ENDPOINTS;
use crate::urls::{is_path_of, referenced_noun};
use collections::Collection;
use parameter::{KeyParameter, has_location, is_required, parameter_name};
pub use selection::OperationChoice;
use selection::{DocumentedOperation, find_operations, select_operations};

/// The operations of a document, in its order.
pub(super) fn list_operations(document: &Value) -> Result<Vec<OperationChoice>, String> {
    Ok(find_operations(document, &mut Notes::default())?
        .into_iter()
        .map(|found| found.choice)
        .collect())
}

/// Reads the selected operations of a document.
pub(super) fn collect_openapi_requests(
    document: &Value,
    only: &[String],
) -> Result<RequestsAndNotes, String> {
    let mut requests = Vec::new();
    let mut notes = Notes::default();
    notes.extend(refs::external_ref_notes(document));
    let all = find_operations(document, &mut notes)?;
    let selected = select_operations(all, only, &mut notes)?;
    let collections = collections::find_collections(document, &selected);
    let mut examples = Vec::new();
    for DocumentedOperation { method, path, item, operation, .. } in selected {
        let created = collections.iter().find(|collection| collection.path == path);
        let is_parent =
            |collection: &&Collection| collections::item_parameter(collection.path, path).is_some();
        let depth = |collection: &Collection| collection.path.matches('{').count();
        let parents = collections.iter().filter(is_parent);
        let creates_items = created.is_some_and(|collection| collection.parameter.is_some());
        let keyed =
            parents.clone().max_by_key(|parent| parent.path.len()).filter(|_| !creates_items);
        let key = match keyed {
            Some(parent) => KeyParameter::At(depth(parent)),
            None if creates_items => KeyParameter::None,
            None => KeyParameter::LastIfSuitable,
        };
        let parents = parents
            .map(|parent| (depth(parent), reference_marker(&parent.reference_name) + "}"))
            .collect();
        let resolve = |text: &str| resolve_references(text, path, keyed, &collections);
        let parameters = parameter::merge_path_and_operation_parameters(
            document,
            item.get("parameters"),
            operation,
        );
        let servers = [operation.get("servers"), item.get("servers"), document.get("servers")];
        let (origin, base) = server::origin_and_base_path(document, servers, &mut notes);
        let mut headers = Vec::new();
        let mut text = None;
        if method.has_body()
            && let Some((body, kind)) =
                body::body_and_content_type(document, operation, &parameters, &mut notes)
        {
            headers.push(("Content-Type".to_string(), kind));
            text = Some(resolve(&escape_unintended_placeholders(&body)));
        }
        // The specification says to ignore parameters with these names.
        let ignored = |name: &str| {
            ["accept", "content-type"].iter().any(|known| name.eq_ignore_ascii_case(known))
        };
        headers.extend(
            parameters
                .iter()
                .filter(|p| has_location(p, "header") && is_required(p))
                .filter_map(|p| Some((parameter_name(p)?, parameter::example_text(document, p))))
                .filter(|(name, _)| !ignored(name))
                .map(|(name, text)| (name.to_string(), escape_unintended_placeholders(&text))),
        );
        let is_login =
            method == HttpMethod::Post && LOGIN_ENDPOINTS.contains(&last_path_segment(path));
        let login_token = is_login
            .then(|| collections::find_token_pointer(document, operation))
            .flatten()
            .map(CaptureSpec::Pointer);
        let name = operation.get("operationId").and_then(Value::as_str).unwrap_or_default();
        let filled_path = parameter::fill_path_and_query(
            document,
            path,
            &parameters,
            key,
            &parents,
            &mut examples,
        );
        // Without its optional filter, it may change all records.
        let changes_selection = method == HttpMethod::Post
            && keyed.is_none()
            && changes_selected_records(path, &body::field_names(document, operation, &parameters));
        let created = created.filter(|_| method == HttpMethod::Post);
        requests.push(ImportedRequest {
            method: Some(method),
            origin,
            path: format!("{base}{}", resolve(&filled_path)),
            risk: changes_selection.then_some(CHANGES_SELECTED_RECORDS),
            reference_name: created.map(|collection| collection.reference_name.clone()),
            headers,
            auth: security::operation_auth(document, operation, &mut notes),
            name: name.to_string(),
            id_place: created.map(|collection| CaptureSpec::Pointer(collection.id_pointer.clone())),
            token: login_token.filter(|_| text.as_deref().is_some_and(has_credentials)),
            body: text,
            is_generated: true,
            ..ImportedRequest::default()
        });
    }
    // Without requests that need its token, a login is an operation like any other.
    let needs_token = |request: &ImportedRequest| {
        request.token.is_none() && request.auth.as_ref().is_some_and(|auth| !auth.basic)
    };
    let login = requests
        .iter()
        .position(|request| request.token.is_some())
        .filter(|_| requests.iter().any(needs_token));
    for (_, request) in requests.iter_mut().enumerate().filter(|(index, _)| Some(*index) != login) {
        request.token = None;
    }
    examples.sort_unstable();
    examples.dedup();
    if !examples.is_empty() {
        notes.push(format!(
            "Replace these example values in the paths by your own: {}.",
            examples.join(", ")
        ));
    }
    Ok((service_filter::keep_main_service_requests(requests, &mut notes), notes))
}

/// Replaces the variable markers in a generated text of the operation at `path`. `keyed` is the
/// collection that supplies the operation's key.
fn resolve_references(
    text: &str,
    path: &str,
    keyed: Option<&Collection>,
    collections: &[Collection],
) -> String {
    let text = text.replace(VALUE_MARKER, VALUE_PLACEHOLDER);
    let mut parts = text.split(VARIABLE_MARKERS[0]);
    let mut out = parts.next().unwrap_or_default().to_string();
    for part in parts {
        let (marked, after) = part.split_once(VARIABLE_MARKERS[1]).unwrap_or((part, ""));
        let (field, encoder) = marked.split_at(marked.find('|').unwrap_or(marked.len()));
        let is_own_id = referenced_noun(field).is_some_and(|noun| is_path_of(&noun, path));
        let referenced = collections.iter().find(|collection| collection.is_referenced_by(field));
        let start = match referenced {
            _ if keyed.is_some_and(|collection| collection.is_referenced_by(field)) => {
                "${key".into()
            }
            _ if is_own_id && encoder.is_empty() => "${uuid".into(),
            Some(collection) => reference_marker(&collection.reference_name),
            None => reference_marker(&encode_query_value(field)),
        };
        out.extend([&start, encoder, "}", after]);
    }
    out
}

fn has_credentials(body: &str) -> bool {
    body.split(|c: char| !c.is_alphanumeric() && c != '_').any(is_secret_name)
}

#[cfg(test)]
mod tests;
