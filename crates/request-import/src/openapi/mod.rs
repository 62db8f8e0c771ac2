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

use std::collections::BTreeMap;

use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{HttpMethod, changes_selected_records, encode_query_value};
use fwit_plan::secret::is_secret_name;
use serde_json::Value;

use super::{
    ImportedRequest, RequestsAndNotes, VALUE_MARKER, VALUE_PLACEHOLDER, VARIABLE_END,
    VARIABLE_START, escape_unintended_placeholders, last_path_segment, service_filter,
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
    let mut notes = Notes::default();
    notes.extend(refs::external_ref_notes(document));
    let all = find_operations(document, &mut notes)?;
    let selected = select_operations(all, only, &mut notes)?;
    let collections = collections::find_collections(document, &selected);

    let mut requests = Vec::new();
    let mut examples = Vec::new();
    for operation in &selected {
        requests.push(build_request(document, operation, &collections, &mut examples, &mut notes));
    }
    keep_one_login(&mut requests);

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

/// How a path relates to the document's collections.
struct PathRelations<'c> {
    /// The collection that has this path.
    own: Option<&'c Collection<'c>>,
    /// The collection that supplies the key.
    keyed: Option<&'c Collection<'c>>,
    key: KeyParameter,
    /// The placeholders for the IDs of enclosing items, by the index of their path parameter.
    parent_ids: BTreeMap<usize, String>,
}

impl<'c> PathRelations<'c> {
    fn new(path: &str, all: &'c [Collection<'c>]) -> PathRelations<'c> {
        let own = all.iter().find(|collection| collection.path == path);
        let parents = Vec::from_iter(
            all.iter()
                .filter(|collection| collections::item_parameter(collection.path, path).is_some()),
        );
        let depth = |collection: &Collection| collection.path.matches('{').count();
        let creates_items = own.is_some_and(|collection| collection.parameter.is_some());
        let innermost_parent = parents.iter().copied().max_by_key(|parent| parent.path.len());
        let (keyed, key) = match innermost_parent {
            _ if creates_items => (None, KeyParameter::None),
            Some(parent) => (Some(parent), KeyParameter::At(depth(parent))),
            None => (None, KeyParameter::LastIfSuitable),
        };
        let parent_ids = parents
            .into_iter()
            .map(|parent| (depth(parent), reference_marker(&parent.reference_name) + "}"))
            .collect();
        PathRelations { own, keyed, key, parent_ids }
    }
}

/// Adds the example values that the request's path has to `examples`.
fn build_request(
    document: &Value,
    documented: &DocumentedOperation<'_>,
    collections: &[Collection<'_>],
    examples: &mut Vec<String>,
    notes: &mut Notes,
) -> ImportedRequest {
    let DocumentedOperation { method, path, item, operation, .. } = *documented;
    let PathRelations { own, keyed, key, parent_ids } = PathRelations::new(path, collections);
    let resolve = |text: &str| resolve_references(text, path, keyed, collections);
    let parameters =
        parameter::merge_path_and_operation_parameters(document, item.get("parameters"), operation);

    let servers = [operation.get("servers"), item.get("servers"), document.get("servers")];
    let (origin, base) = server::origin_and_base_path(document, servers, notes);
    let filled_path =
        parameter::fill_path_and_query(document, path, &parameters, key, &parent_ids, examples);

    let mut headers = Vec::new();
    let mut body = None;
    if method.has_body()
        && let Some((text, content_type)) =
            body::body_and_content_type(document, operation, &parameters, notes)
    {
        headers.push(("Content-Type".to_string(), content_type));
        body = Some(resolve(&escape_unintended_placeholders(&text)));
    }
    headers.extend(required_headers(document, &parameters));

    let is_post = method == HttpMethod::Post;
    let is_login = is_post
        && LOGIN_ENDPOINTS.contains(&last_path_segment(path))
        && body.as_deref().is_some_and(has_credentials);
    let token_pointer =
        if is_login { collections::find_token_pointer(document, operation) } else { None };
    // Without its optional filter, it may change all records.
    let changes_selection = is_post
        && keyed.is_none()
        && changes_selected_records(path, &body::field_names(document, operation, &parameters));
    let created = own.filter(|_| is_post);
    ImportedRequest {
        method: Some(method),
        origin,
        path: format!("{base}{}", resolve(&filled_path)),
        risk: changes_selection.then_some(CHANGES_SELECTED_RECORDS),
        reference_name: created.map(|collection| collection.reference_name.clone()),
        headers,
        auth: security::operation_auth(document, operation, notes),
        name: operation.get("operationId").and_then(Value::as_str).unwrap_or_default().to_string(),
        id_place: created.map(|collection| CaptureSpec::Pointer(collection.id_pointer.clone())),
        token: token_pointer.map(CaptureSpec::Pointer),
        body,
        is_generated: true,
        ..ImportedRequest::default()
    }
}

/// The required header parameters, with example values.
fn required_headers(document: &Value, parameters: &[&Value]) -> Vec<(String, String)> {
    let mut headers = Vec::new();
    for header in parameters.iter().filter(|p| has_location(p, "header") && is_required(p)) {
        let Some(name) = parameter_name(header) else { continue };
        // The specification says to ignore parameters with these names.
        if !["accept", "content-type"].iter().any(|ignored| name.eq_ignore_ascii_case(ignored)) {
            let example = parameter::example_text(document, header);
            headers.push((name.to_string(), escape_unintended_placeholders(&example)));
        }
    }
    headers
}

/// Only the first login stays one. Without requests that need its token, it too is an operation
/// like any other.
fn keep_one_login(requests: &mut [ImportedRequest]) {
    let is_token_needed = requests.iter().any(|request| {
        request.token.is_none() && request.auth.as_ref().is_some_and(|auth| !auth.basic)
    });
    let mut logins = requests.iter_mut().filter(|request| request.token.is_some());
    if is_token_needed {
        logins.next();
    }
    for request in logins {
        request.token = None;
    }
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
    let mut parts = text.split(VARIABLE_START);
    let mut out = parts.next().unwrap_or_default().to_string();
    for part in parts {
        let (marked, after) = part.split_once(VARIABLE_END).unwrap_or((part, ""));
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
