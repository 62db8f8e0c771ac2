//! Finds the values by which a request selects its record.
//!
//! The name of a variable is the user's choice, and never matters. The role of a value follows from
//! the server's own names: the field that it is sent in, and the place that it was captured from.

use std::collections::BTreeSet;

use super::file::{CaptureSpec, OperationSpec, ProtocolFile, RequestSpec};
use super::path_parts::{query_of, strip_query};
use super::placeholder::{RUN_PLACEHOLDER, is_identifier, is_reserved_name};
use super::request_fields::{RequestField, list_fields, without_page_headers};
use super::request_verbs::{
    ID_WORDS, RequestEffect, effect_of_call, has_any_word, names_updated_record,
};
use super::template_text::{mentions_exactly, placeholder_names};
use crate::json::to_compact_string;
use crate::secret::{
    is_form_token_name, is_secret_header, is_secret_name, split_into_lowercase_words,
};

/// Words in the names of fields that accompany an ID without selecting a record.
const VERSION_WORDS: [&str; 6] = ["etag", "match", "rev", "revision", "sha", "version"];
/// Words before `key` that make it a credential. Others, as in `issue_key`, make it an ID.
const CREDENTIAL_KEY_WORDS: [&str; 5] = ["access", "api", "auth", "secret", "session"];
/// Words in a path at which a credential is itself the record.
const CREDENTIAL_PATH_WORDS: [&str; 7] =
    ["key", "keys", "revoke", "secrets", "sessions", "token", "tokens"];

/// What a value outside the path is for. Of several roles, the last one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ValueRole {
    Other,
    Version,
    /// In a field such as `note_id`.
    Reference,
    /// In a field such as `id`.
    Id,
    /// A credential in the query or the body.
    Credential,
    /// A CSRF token, or a credential in a header. It never identifies a record.
    Token,
}

impl ValueRole {
    fn from_field_name(name: &str) -> ValueRole {
        let words = split_into_lowercase_words(name);
        let words = Vec::from_iter(words.iter().map(String::as_str));
        match words[..] {
            _ if is_form_token_name(name) => ValueRole::Token,
            [.., kind, "key"] if !CREDENTIAL_KEY_WORDS.contains(&kind) => ValueRole::Reference,
            _ if is_secret_name(name) => ValueRole::Credential,
            _ if words.iter().any(|word| VERSION_WORDS.contains(word)) => ValueRole::Version,
            [word] if ID_WORDS.contains(&word) => ValueRole::Id,
            [.., word] if ID_WORDS.contains(&word) => ValueRole::Reference,
            _ => ValueRole::Other,
        }
    }

    fn from_field(field: &RequestField, path: &str, key_header: Option<&str>) -> ValueRole {
        let is_key_header = key_header.is_some_and(|name| name.eq_ignore_ascii_case(&field.name));
        if field.is_header && (is_key_header || is_secret_header(&field.name)) {
            return ValueRole::Token;
        }
        if names_item_of_sessions(&field.name, path) {
            return ValueRole::Reference;
        }
        ValueRole::from_field_name(&field.name)
    }

    /// The role of a value whose field says nothing.
    fn from_place(place: &CaptureSpec) -> ValueRole {
        if matches!(place, CaptureSpec::Cookie(_)) {
            return ValueRole::Token;
        }
        match ValueRole::from_field_name(place.server_name()) {
            ValueRole::Id | ValueRole::Reference => ValueRole::Other,
            role => role,
        }
    }
}

/// A field such as `session_id` has a credential, except at a collection of sessions. There it
/// selects one of them, which may be another user's, or a conference's.
fn names_item_of_sessions(field: &str, path: &str) -> bool {
    let words = split_into_lowercase_words(field);
    let names_session = match Vec::from_iter(words.iter().map(String::as_str))[..] {
        ["session" | "sessionid"] => true,
        ["session", word] => word != "key" && !is_secret_name(word),
        _ => false,
    };
    names_session && has_any_word(strip_query(path), &["sessions"])
}

/// Whether a field has a CSRF token or a credential. One such as `issue_key` has an ID instead.
pub fn is_token_field(name: &str) -> bool {
    ValueRole::from_field_name(name) >= ValueRole::Credential
}

/// Such as `id` or `note_id`.
pub(super) fn is_id_field(name: &str) -> bool {
    matches!(ValueRole::from_field_name(name), ValueRole::Id | ValueRole::Reference)
}

/// Such as `id`. One such as `note_id` may have the ID of another record.
pub(super) fn is_own_id_field(name: &str) -> bool {
    ValueRole::from_field_name(name) == ValueRole::Id
}

/// The placeholders that a request sends as CSRF tokens or credentials, and not in its path.
/// A placeholder is listed once for each such use.
pub(super) fn token_placeholders(request: &RequestSpec, key_header: Option<&str>) -> Vec<String> {
    let path = strip_query(&request.path);
    let fields = list_fields(request);
    let is_token = |field: &&RequestField| {
        ValueRole::from_field(field, path, key_header) >= ValueRole::Credential
    };
    let names = fields.iter().filter(is_token).flat_map(|field| placeholder_names(&field.value));
    names.filter(|name| !mentions_exactly(path, name)).map(String::from).collect()
}

/// Those of [`token_placeholders`] that are variables, and no cells or generated values.
pub(super) fn token_names(request: &RequestSpec) -> Vec<String> {
    let mut names = token_placeholders(request, None);
    names.retain(|name| is_identifier(name) && !is_reserved_name(name));
    names
}

/// The named values of a request that may select a record.
pub(super) struct RecordTarget {
    /// Before the query, in their order. `key` counts too.
    in_path: Vec<String>,
    /// In the order in which they became known.
    elsewhere: Vec<(String, ValueRole)>,
    /// The path ends with a name of its own, such as a UUID or a cell, so its IDs are parents.
    has_own_name: bool,
    /// It sends a key of its pool.
    has_key: bool,
    is_call: bool,
}

impl RecordTarget {
    /// `known` has the name of each value, and the place of those that are captured.
    pub fn new(
        spec: &OperationSpec,
        file: &ProtocolFile,
        known: &[(&str, Option<&CaptureSpec>)],
    ) -> RecordTarget {
        let request = &without_page_headers(&spec.request);
        let path = strip_query(&request.path);
        let is_known = |name: &&str| *name == "key" || known.iter().any(|(other, _)| other == name);
        let in_path = Vec::from_iter(placeholder_names(path).filter(is_known).map(String::from));

        let rest = to_compact_string(&RequestSpec {
            path: query_of(&request.path).into(),
            ..request.clone()
        });
        let sent = BTreeSet::from_iter(placeholder_names(&rest));
        let fields = list_fields(request);
        let key_header = file.key_header();
        let role_of = |field: &RequestField| match ValueRole::from_field(field, path, key_header) {
            ValueRole::Reference if names_updated_record(&field.name, path) => ValueRole::Id,
            role => role,
        };
        let mut elsewhere = Vec::new();
        for (name, place) in known.iter().filter(|(name, _)| sent.contains(name)) {
            let own_fields = fields.iter().filter(|field| mentions_exactly(&field.value, name));
            let by_field = own_fields.map(role_of).max();
            let role = by_field
                .filter(|role| *role != ValueRole::Other)
                .or(place.map(ValueRole::from_place));
            elsewhere.push((name.to_string(), role.unwrap_or(ValueRole::Other)));
        }

        let has_key = sent.contains("key") || in_path.iter().any(|name| name == "key");
        let has_id = has_key
            || !in_path.is_empty()
            || elsewhere.iter().any(|(_, role)| {
                matches!(role, ValueRole::Other | ValueRole::Reference | ValueRole::Id)
            });
        let manages_credentials = split_into_lowercase_words(path)
            .iter()
            .any(|word| CREDENTIAL_PATH_WORDS.contains(&word.as_str()));
        elsewhere.retain(|(_, role)| match role {
            ValueRole::Token => false,
            ValueRole::Version => !has_id,
            ValueRole::Credential => !has_id && manages_credentials,
            _ => true,
        });
        let has_own_name = mentions_exactly(path, RUN_PLACEHOLDER)
            || placeholder_names(path).last().is_some_and(|name| !is_known(&name));
        RecordTarget {
            in_path,
            elsewhere,
            has_own_name,
            has_key,
            is_call: effect_of_call(request).is_some(),
        }
    }

    /// The values by which a delete addresses its record. The last one is the record's ID.
    pub fn address(&self) -> Vec<String> {
        if self.in_path.is_empty() {
            self.others().cloned().collect()
        } else {
            self.in_path.clone()
        }
    }

    pub fn is_only_in_path(&self) -> bool {
        self.elsewhere.is_empty()
    }

    /// All values but those of parents in the path.
    pub fn possible_ids(&self) -> impl Iterator<Item = &String> {
        self.in_path.last().into_iter().chain(self.others())
    }

    fn others(&self) -> impl Iterator<Item = &String> {
        self.elsewhere.iter().map(|(name, _)| name)
    }

    /// The values that name what a request with this effect changes. An update's other values are
    /// only its content.
    pub fn changed_ids(&self, effect: RequestEffect) -> Vec<&String> {
        let is_key_outside_path = self.has_key && self.in_path.iter().all(|name| name != "key");
        if effect < RequestEffect::Action || self.has_own_name || is_key_outside_path {
            return Vec::new();
        }
        let is_delete = effect == RequestEffect::Delete;
        let has_path_id = !self.in_path.is_empty();
        let is_changed = |role: ValueRole| match role {
            _ if has_path_id => is_delete && !self.has_key && role == ValueRole::Id,
            ValueRole::Id => true,
            ValueRole::Reference => is_delete || self.is_call,
            _ => is_delete,
        };
        let others =
            self.elsewhere.iter().filter(|(_, role)| is_changed(*role)).map(|(name, _)| name);
        self.in_path.last().filter(|name| *name != "key").into_iter().chain(others).collect()
    }
}

/// The named values that are in a path, or by which a request changes a record.
pub(super) fn list_id_names(file: &ProtocolFile) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for spec in file.all_as_operations() {
        let text = to_compact_string(&spec.request);
        let sent = Vec::from_iter(
            BTreeSet::from_iter(placeholder_names(&text)).into_iter().map(|name| (name, None)),
        );
        let target = RecordTarget::new(&spec, file, &sent);
        names.extend(
            target
                .changed_ids(RequestEffect::from_spec(&spec))
                .into_iter()
                .chain(&target.in_path)
                .cloned(),
        );
        names.extend(placeholder_names(&to_compact_string(&spec.cleanup)).map(String::from));
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_field_has_an_id_only_at_a_collection_of_sessions() {
        for (path, is_id) in [
            ("/sessions?session_id=${value}", true),
            ("/sessions/delete?sessionName=${value}", true),
            ("/sessions?token=${value}", true),
            ("/sessions?session_id=${value}&reason=${text}", true),
            ("/sessions?session_token=${value}&id=${id}", false),
            ("/cart?session_id=${value}", false),
        ] {
            let delete = serde_json::json!({ "name": "a", "kind": "write", "request": { "method": "DELETE", "path": path } });
            let file = serde_json::json!({ "title": "T", "operations": [delete] });
            let ids = list_id_names(&serde_json::from_value(file).unwrap());
            assert_eq!(ids.contains("value"), is_id, "{path}");
        }
    }
}
