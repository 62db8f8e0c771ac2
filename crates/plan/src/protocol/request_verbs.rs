//! Tells by the verbs in a request whether it updates or deletes something.

use serde_json::Value;

use super::encoding::percent_decode;
use super::file::{KeySelectionSpec, OperationSpec, RequestSpec};
use super::http_method::HttpMethod;
use super::operation_kind::OperationKind;
use super::path_parts::{last_segment, query_of, segments_with_actions, strip_query};
use super::request_fields::list_fields;
use super::template_text::{KEY_PLACEHOLDER_START, PLACEHOLDER_START, mentions_any_placeholder};
use crate::secret::{letters_in_lower_case, split_into_lowercase_words};

/// Final path segments of requests that remove an item without the method DELETE.
pub(super) const REMOVING_ENDPOINTS: [&str; 4] = ["delete", "destroy", "remove", "revoke"];
/// Final path segments of requests that change an item with POST.
pub(super) const UPDATING_ENDPOINTS: [&str; 8] =
    ["archive", "cancel", "close", "deactivate", "disable", "edit", "rename", "update"];
/// Further verbs that remove data. Some of them are also the names of collections.
const OTHER_REMOVING_VERBS: [&str; 4] = ["drop", "purge", "trash", "truncate"];
/// The last word in the name of a field that has an ID.
pub const ID_WORDS: [&str; 5] = ["id", "ids", "uuid", "guid", "pk"];

/// Without `-` and `_`.
pub const LOGOUT_WORDS: [&str; 5] = ["endsession", "logoff", "logout", "revokeself", "signout"];
/// The fields, parameters and headers in which RPC protocols name the procedure.
pub(super) const CALL_FIELDS: [&str; 11] = [
    "_method",
    "do",
    "x-http-method-override",
    "action",
    "cmd",
    "command",
    "method",
    "op",
    "operation",
    "soapaction",
    "x-amz-target",
];

/// What a request does to the record that it addresses, in ascending order of risk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum RequestEffect {
    #[default]
    Read,
    /// A write that shows no sign of changing a record, such as a create.
    Write,
    /// A write with a verb that fwit does not know: `POST /orders/${id}/pay`.
    Action,
    Update,
    Delete,
}

impl RequestEffect {
    pub fn from_spec(spec: &OperationSpec) -> RequestEffect {
        let of_call = effect_of_call(&spec.request);
        if is_plain_delete(spec)
            || has_removing_verb(spec)
            || of_call == Some(RequestEffect::Delete)
        {
            return RequestEffect::Delete;
        }
        if spec.always_creates {
            return RequestEffect::Write;
        }
        match of_call {
            Some(effect) => effect,
            None if spec.kind == OperationKind::Read => RequestEffect::Read,
            None => effect_of_write(spec),
        }
    }
}

fn effect_of_write(spec: &OperationSpec) -> RequestEffect {
    let path = &spec.request.path;
    if is_overwrite(&spec.request) || ends_with_action(path, &UPDATING_ENDPOINTS) {
        return RequestEffect::Update;
    }
    let segments = segments_with_actions(path);
    let id_count = segments.iter().filter(|segment| may_be_id(segment)).count();
    match segments[..] {
        _ if spec.fills_named_pool() => RequestEffect::Write,
        [.., id] if may_be_id(id) && id_count == 1 => RequestEffect::Update,
        // `POST /carts/5/products/7` may only relate two records.
        [.., id] if may_be_id(id) => RequestEffect::Action,
        [.., id, verb] if may_be_id(id) && !is_collection(verb) => RequestEffect::Action,
        // The ID is in the query or the body.
        [.., verb] if spec.has_named_pool() && !is_collection(verb) => RequestEffect::Action,
        [] if spec.has_named_pool() => RequestEffect::Action,
        _ => RequestEffect::Write,
    }
}

/// Whether it is a read that would change no record even as a write. `GET /account/close` would.
pub(super) fn is_plain_read(spec: &OperationSpec) -> bool {
    let as_write = OperationSpec { kind: OperationKind::Write, ..spec.clone() };
    let path = &spec.request.path;
    let has_verb = names_removal(path) || has_any_word(path, &UPDATING_ENDPOINTS);
    spec.kind == OperationKind::Read
        && !has_verb
        && RequestEffect::from_spec(&as_write) == RequestEffect::Write
}

/// Whether an operation changes an item of a named pool. A POST to `/users/${key}/notes` only adds
/// a note.
pub fn changes_pool_item(spec: &OperationSpec) -> bool {
    spec.has_named_pool()
        && !spec.fills_named_pool()
        && RequestEffect::from_spec(spec) >= RequestEffect::Action
}

pub(super) fn is_overwrite(request: &RequestSpec) -> bool {
    matches!(request.method, HttpMethod::Put | HttpMethod::Patch)
        && last_segment(&request.path).trim_start_matches('_') != "create"
}

pub fn is_collection(segment: &str) -> bool {
    segment.ends_with('s') && segment != "status"
}

pub(super) fn may_be_id(segment: &str) -> bool {
    mentions_any_placeholder(segment) || is_literal_id(segment) || is_random_id(segment)
}

pub(super) fn has_any_word(text: &str, words: &[&str]) -> bool {
    split_into_lowercase_words(text).iter().any(|word| words.contains(&word.as_str()))
}

fn names_removal(text: &str) -> bool {
    has_any_word(text, &REMOVING_ENDPOINTS) || has_any_word(text, &OTHER_REMOVING_VERBS)
}

/// Finds `/notes/5/trash`, `/delete/5`, `/notes:batchDelete` and `/notes?delete=5`. A read also
/// needs an ID, because `GET /trash` only shows a page.
fn has_removing_verb(spec: &OperationSpec) -> bool {
    let path = &spec.request.path;
    let segments = segments_with_actions(path);
    let parameters =
        || query_of(path).split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let action = segments.iter().rfind(|segment| !may_be_id(segment));
    let follows_id = matches!(segments[..], [.., id, last] if may_be_id(id) && !may_be_id(last));
    // `GET /trash/5` shows an item of a collection.
    let may_be_noun = spec.kind == OperationKind::Read && !follows_id;
    let is_verb = |action: &&str| {
        if may_be_noun { has_any_word(action, &REMOVING_ENDPOINTS) } else { names_removal(action) }
    };
    let has_verb = action.is_some_and(is_verb)
        || parameters().any(|(name, value)| {
            REMOVING_ENDPOINTS.contains(&name) && !["0", "false"].contains(&value)
        });
    let has_id = segments.iter().any(|segment| may_be_id(segment))
        || parameters().any(|(_, value)| may_be_id(value));
    has_verb && (has_id || spec.kind != OperationKind::Read)
}

fn has_word(text: &str, words: &[&str]) -> bool {
    let letters = letters_in_lower_case(text);
    letters.split(|c: char| !c.is_ascii_alphabetic()).any(|word| words.contains(&word))
}

pub fn is_login_path(path: &str) -> bool {
    has_word(strip_query(path), &["login", "logon", "signin"])
}

/// Whether it names a logout outside its path, as `action=logout` does.
pub(super) fn calls_logout(request: &RequestSpec) -> bool {
    list_fields(request).iter().any(|field| {
        called_name(&field.name.to_ascii_lowercase(), &field.value).is_some_and(is_logout_path)
    })
}

pub(super) fn is_logout_path(path: &str) -> bool {
    has_word(path, &LOGOUT_WORDS)
}

/// Whether a request to it may begin or end a session.
pub(super) fn is_session_path(path: &str) -> bool {
    let path = strip_query(path);
    is_login_path(path) || is_logout_path(path) || has_word(path, &["session", "sessions"])
}

/// Whether a word of the path's last segment begins with one of these verbs.
pub(super) fn ends_with_action(path: &str, verbs: &[&str]) -> bool {
    let last = strip_query(path).rsplit(['/', ':']).find(|segment| !segment.is_empty());
    last.unwrap_or_default().split(['_', '-', '.']).any(|word| {
        verbs.iter().any(|verb| word.to_ascii_lowercase().starts_with(verb) && !word.ends_with('s'))
    })
}

/// Whether a field has the ID of what an endpoint updates, as `note_id` has for `/notes/edit`.
pub(super) fn names_updated_record(field: &str, path: &str) -> bool {
    let [.., noun, last] = &split_into_lowercase_words(field)[..] else { return false };
    let path_words = split_into_lowercase_words(strip_query(path));
    let is_noun = |word: &String| matches!(word.strip_prefix(noun), Some("" | "s" | "es"));
    ID_WORDS.contains(&last.as_str())
        && !mentions_any_placeholder(strip_query(path))
        && ends_with_action(path, &UPDATING_ENDPOINTS)
        && path_words.iter().any(is_noun)
}

/// Whether it is a delete by its key, its method or its endpoint.
pub(super) fn is_plain_delete(spec: &OperationSpec) -> bool {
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

/// The update or delete that a request names outside its path, as RPC, GraphQL, SQL and `_method` do.
pub(super) fn effect_of_call(request: &RequestSpec) -> Option<RequestEffect> {
    let mut effect = None;
    for field in list_fields(request) {
        let name = field.name.to_ascii_lowercase();
        let Some(called) = called_name(&name, &field.value) else { continue };
        let overrides_method = ["_method", "x-http-method-override"].contains(&name.as_str());
        if names_removal(called) {
            return Some(RequestEffect::Delete);
        }
        if has_any_word(called, &UPDATING_ENDPOINTS)
            || overrides_method && has_any_word(called, &["put", "patch"])
        {
            effect = Some(RequestEffect::Update);
        }
    }
    effect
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

/// Fields and parameters that select records by their content.
pub(super) const FILTER_FIELDS: [&str; 7] =
    ["criteria", "filter", "filters", "q", "query", "selector", "where"];

/// Words in the final path segment of a POST that only reads the records that it selects.
const READING_WORDS: [&str; 20] = [
    "aggregate",
    "autocomplete",
    "count",
    "export",
    "fetch",
    "filter",
    "find",
    "get",
    "graphql",
    "list",
    "lookup",
    "mget",
    "query",
    "read",
    "recommend",
    "retrieve",
    "scroll",
    "select",
    "stats",
    "suggest",
];

/// Whether a path has a word such as `search` or `batchGet`.
pub fn has_reading_verb(path: &str) -> bool {
    let segments = segments_with_actions(path);
    // `suspend_by_query` is no query.
    let words = split_into_lowercase_words(segments.last().unwrap_or(&""));
    let mut action = words.iter().take_while(|word| *word != "by");
    action.any(|word| READING_WORDS.contains(&word.as_str()))
        || segments.iter().any(|segment| segment.to_ascii_lowercase().ends_with("search"))
}

/// Whether a POST with these parameters and top-level fields changes the records that a query, a
/// filter or a list of IDs selects. `POST /users/suspend` does, but a create or a search does not.
pub fn changes_selected_records(path: &str, names: &[String]) -> bool {
    let segments = segments_with_actions(path);
    let Some((last, parents)) = segments.split_last() else { return false };
    if has_reading_verb(path) {
        return false;
    }

    let is_item = |segment: &str| is_literal_id(segment) || segment.contains('{');
    let mut below_last_item = parents.iter().rev().take_while(|segment| !is_item(segment));
    let is_below_collection = below_last_item.any(|segment| segment.ends_with('s'));
    let has_ids = names
        .iter()
        .any(|name| split_into_lowercase_words(name).last().is_some_and(|word| word == "ids"));
    let has_filter =
        names.iter().any(|name| FILTER_FIELDS.contains(&name.to_ascii_lowercase().as_str()));
    let selects_in_collection = is_below_collection && (has_ids || has_filter);
    let is_action_on_ids = has_ids && !last.ends_with('s');
    selects_in_collection || is_action_on_ids
}

/// The [`top_level_names`]. A repeated `id` also counts as `ids`, and a query without a body as
/// `filter`.
pub(super) fn selector_names(request: &RequestSpec) -> Vec<String> {
    let mut names = top_level_names(request);
    if request.body.is_none() && !names.is_empty() {
        names.push("filter".into());
    }
    if names.iter().filter(|name| *name == "id").count() > 1 {
        names.push("ids".into());
    }
    names
}

/// The names of a request's query parameters and top-level fields. A body that is a list of values
/// counts as `ids`.
pub(super) fn top_level_names(request: &RequestSpec) -> Vec<String> {
    let form_names = |form: &str| -> Vec<String> {
        let names =
            form.split('&').filter_map(|pair| Some(percent_decode(pair.split_once('=')?.0)));
        names.map(|name| name.split('[').next().unwrap_or_default().to_string()).collect()
    };
    let mut names = form_names(query_of(&request.path));
    let parsed = request
        .body
        .as_ref()
        .and_then(Value::as_str)
        .and_then(|text| crate::json::parse_json::<Value>(text.as_bytes()).ok());
    match parsed.as_ref().or(request.body.as_ref()) {
        Some(Value::Object(members)) => names.extend(members.keys().cloned()),
        Some(Value::Array(items)) if !items.iter().any(Value::is_object) => {
            names.push("ids".into());
        }
        Some(Value::String(form)) => names.extend(form_names(form)),
        _ => {}
    }
    names
}

/// A shorter hexadecimal text may be a word, such as `facade`.
const MIN_HEX_ID_CHARS: usize = 16;
/// Shorter names, such as `v1beta2`, mix letters and digits too.
const MIN_RANDOM_ID_CHARS: usize = 10;

/// Whether a path segment looks like one item's ID: a number, a UUID, or a long hexadecimal text.
pub fn is_literal_id(segment: &str) -> bool {
    let is_number = !segment.is_empty() && segment.bytes().all(|byte| byte.is_ascii_digit());
    let is_hex = segment.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-');
    is_number || (is_hex && segment.len() >= MIN_HEX_ID_CHARS)
}

/// Whether a segment is an ID of random letters and digits, such as `cus_9s6XKzkNRiz8i3`.
pub fn is_random_id(segment: &str) -> bool {
    let tail = segment.rsplit(['_', '-']).next().unwrap_or_default();
    let numbers =
        tail.split(|c: char| !c.is_ascii_digit()).filter(|digits| !digits.is_empty()).count();
    let capitals = tail.bytes().filter(u8::is_ascii_uppercase).count();
    // Words in camel case have at most one number, and capitals are up to a third of them.
    tail.len() >= MIN_RANDOM_ID_CHARS
        && tail.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && (numbers >= 2 || 3 * capitals > tail.len())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::RequestEffect::{Action, Delete, Read, Update, Write};
    use super::*;

    #[test]
    fn recognizes_updates_and_deletes_in_each_form() {
        for (request, body, expected) in [
            ("DELETE /notes/${id}", "", Delete),
            ("POST /notes/${id}/trash", "", Delete),
            ("POST /notes:batchDelete", "", Delete),
            ("POST /notes/${id}", "_method=DELETE", Delete),
            ("POST /graphql", r#"{"query": "mutation { deleteNote(id: 5) }"}"#, Delete),
            ("GET /notes/${id}/delete", "", Delete),
            ("GET /notes/delete/5", "", Delete),
            ("GET /delete.php?id=5", "", Delete),
            ("GET /notes?delete=${id}", "", Delete),
            ("GET /post.php?post=9&action=trash", "", Delete),
            ("PATCH /notes/${id}", "", Update),
            ("POST /notes/${id}", "", Update),
            ("POST /notes/${id}/tags", "_method=put", Update),
            ("POST /notes/${id}/edit", "", Update),
            ("POST /orders/${id}/pay", "", Action),
            ("POST /notes/${id}/comments", "", Write),
            ("POST /orders", "product=${id}", Write),
            ("GET /trash", "", Read),
            ("GET /trash/${id}", "", Read),
            ("GET /notes/${id}/trash", "", Delete),
            ("GET /notes/${id}/edit", "", Read),
            ("GET /notes/${delete_id}?deleted=1", "", Read),
        ] {
            let (method, path) = request.split_once(' ').unwrap();
            let kind = if method == "GET" { "read" } else { "write" };
            let spec = json!({ "name": "a", "kind": kind, "request": { "method": method, "path": path, "body": body } });
            assert_eq!(
                RequestEffect::from_spec(&serde_json::from_value(spec).unwrap()),
                expected,
                "{request}"
            );
        }
    }
}
