//! Tells by the verbs in a request whether it updates or deletes something.

use super::file::{KeySelectionSpec, OperationSpec, RequestSpec};
use super::http_method::HttpMethod;
use super::operation_kind::OperationKind;
use super::path_parts::{last_segment, query_of, strip_query};
use super::request_fields::edit_body_fields;
use super::template_text::{KEY_PLACEHOLDER_START, PLACEHOLDER_START};
use crate::secret::fields::edit_query_fields;
use crate::secret::split_into_lowercase_words;

/// Final path segments of requests that remove an item without the method DELETE.
pub(super) const REMOVING_ENDPOINTS: [&str; 4] = ["delete", "destroy", "remove", "revoke"];
/// Final path segments of requests that change an item with POST.
pub(super) const UPDATING_ENDPOINTS: [&str; 8] =
    ["archive", "cancel", "close", "deactivate", "disable", "edit", "rename", "update"];
/// The verbs of SQL that remove data, and are no usual endpoints.
const REMOVING_SQL_VERBS: [&str; 2] = ["drop", "truncate"];
/// The fields, parameters and headers in which RPC protocols name the procedure.
const CALL_FIELDS: [&str; 8] =
    ["action", "cmd", "command", "method", "op", "operation", "soapaction", "x-amz-target"];

/// Whether a path has a word such as `login` or `sign_out`.
pub fn is_login_or_logout_path(path: &str) -> bool {
    let letters = strip_query(path).to_ascii_lowercase().replace(['_', '-'], "");
    let words = ["login", "logon", "signin", "logout", "logoff", "signout", "session", "sessions"];
    letters.split(|c: char| !c.is_ascii_alphabetic()).any(|word| words.contains(&word))
}

/// Whether a word of the path's last segment begins with one of these verbs.
pub(super) fn ends_with_action(path: &str, verbs: &[&str]) -> bool {
    let last = strip_query(path).rsplit(['/', ':']).find(|segment| !segment.is_empty());
    last.unwrap_or_default().split(['_', '-', '.']).any(|word| {
        verbs.iter().any(|verb| word.to_ascii_lowercase().starts_with(verb) && !word.ends_with('s'))
    })
}

pub(super) fn is_delete_request(spec: &OperationSpec) -> bool {
    spec.key == KeySelectionSpec::Forget
        || spec.request.method == HttpMethod::Delete
        || (spec.kind == OperationKind::Write
            && ends_with_action(&spec.request.path, &REMOVING_ENDPOINTS))
}

/// Whether an operation removes the item that it addresses. One that removes something below the
/// item's path, such as `DELETE /users/${key}/sessions`, only updates the item.
pub fn removes_item(spec: &OperationSpec) -> bool {
    let path = strip_query(&spec.request.path).trim_end_matches('/');
    let id_placeholder =
        if spec.request.mentions_key() { KEY_PLACEHOLDER_START } else { PLACEHOLDER_START };
    let below_item = path.rsplit_once(id_placeholder).and_then(|(_, rest)| rest.split_once('/'));
    let is_removal =
        |endpoint| spec.kind == OperationKind::Write && REMOVING_ENDPOINTS.contains(&endpoint);
    match below_item {
        Some((_, endpoint)) => is_removal(endpoint),
        None => spec.request.method == HttpMethod::Delete || is_removal(last_segment(path)),
    }
}

/// Whether a request names an update or a delete outside its path, as RPC, GraphQL and SQL do.
pub(super) fn is_changing_call(request: &RequestSpec) -> bool {
    let mut is_changing = false;
    let mut inspect = |name: &str, value: &mut String| {
        let Some(called) = called_name(&name.to_ascii_lowercase(), value) else { return };
        let words = split_into_lowercase_words(called);
        let mut verbs =
            REMOVING_ENDPOINTS.iter().chain(&UPDATING_ENDPOINTS).chain(&REMOVING_SQL_VERBS);
        is_changing |= verbs.any(|verb| words.iter().any(|word| word == verb));
    };
    // Fields can only be visited mutably.
    let mut request = request.clone();
    edit_body_fields(&mut request, &mut inspect);
    edit_query_fields(query_of(&request.path), &mut inspect);
    request.headers.iter_mut().for_each(|(name, value)| inspect(name, value));
    is_changing
}

/// The part of a field's value that names a call: a GraphQL mutation, the first word of a statement,
/// or a procedure. `name` is in lower case.
fn called_name<'a>(name: &str, value: &'a str) -> Option<&'a str> {
    let first_word = value.split_whitespace().next().unwrap_or_default();
    match name {
        "query" if first_word.starts_with("mutation") => value.split('{').nth(1)?.split('(').next(),
        "query" | "sql" | "statement" | "stmt" => Some(first_word),
        _ => CALL_FIELDS.contains(&name).then_some(value),
    }
}
