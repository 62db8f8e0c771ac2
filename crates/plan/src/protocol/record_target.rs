//! Finds the values by which a request selects its record.
//!
//! The name of a variable is the user's choice, and never matters. The role of a value follows from
//! the server's own names: the field that it is sent in, and the place that it was captured from.

use std::collections::BTreeSet;

use super::effect::{is_overwrite, names_deletion};
use super::file::{CaptureSpec, OperationSpec, ProtocolFile, RequestSpec};
use super::path_parts::{has_word, query_of, segments_with_actions, strip_query};
use super::placeholder::RUN_PLACEHOLDER;
use super::request_effect::RequestEffect;
use super::request_fields::{RequestField, list_fields, without_page_headers};
use super::template_text::{mentions_exactly, placeholder_names};
use crate::json::to_compact_string;
use crate::secret::{
    is_form_token_name, is_secret_header, is_secret_name, split_into_lowercase_words,
};

/// The last word in the name of a field that has an ID.
pub const ID_WORDS: [&str; 5] = ["id", "ids", "uuid", "guid", "pk"];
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
    /// Like `Other`, but an earlier write has sent or returned it.
    Written,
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
    names_session && has_word(strip_query(path), &["sessions"])
}

/// Whether a field has a CSRF token or a credential. One such as `issue_key` has an ID instead.
pub fn is_token_field(name: &str) -> bool {
    ValueRole::from_field_name(name) >= ValueRole::Credential
}

/// Whether a delete's path ends with its last value or a verb, and not with a part of that record.
pub(super) fn addresses_whole_record(request: &RequestSpec) -> bool {
    let Some((_, tail)) = strip_query(&request.path).rsplit_once('}') else { return true };
    match segments_with_actions(tail.trim_start_matches(|c| c != '/' && c != ':'))[..] {
        [] => true,
        [action] => split_into_lowercase_words(action).len() == 1 && names_deletion(action),
        _ => false,
    }
}

/// A value that a request can use.
#[derive(Clone, Copy)]
pub(super) struct KnownName<'a> {
    pub name: &'a str,
    /// `None` unless it is captured.
    pub place: Option<&'a CaptureSpec>,
    /// Whether an earlier write has sent or returned it.
    pub is_written: bool,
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
    is_overwrite: bool,
}

impl RecordTarget {
    pub fn new(spec: &OperationSpec, file: &ProtocolFile, known: &[KnownName<'_>]) -> RecordTarget {
        let request = &without_page_headers(&spec.request);
        let path = strip_query(&request.path);
        let is_known = |name: &&str| *name == "key" || known.iter().any(|it| it.name == *name);
        let in_path = Vec::from_iter(placeholder_names(path).filter(is_known).map(String::from));
        let rest = to_compact_string(&RequestSpec {
            path: query_of(&request.path).into(),
            ..request.clone()
        });
        let sent = BTreeSet::from_iter(placeholder_names(&rest));
        let fields = list_fields(request);

        let mut elsewhere = Vec::new();
        for value in known.iter().filter(|value| sent.contains(value.name)) {
            let own_fields = fields.iter().filter(|it| mentions_exactly(&it.value, value.name));
            let by_field = own_fields.map(|it| ValueRole::from_field(it, path, file.key_header()));
            let by_field = by_field.max().filter(|role| *role != ValueRole::Other);
            let role = match by_field.or(value.place.map(ValueRole::from_place)) {
                Some(ValueRole::Other) | None if value.is_written => ValueRole::Written,
                role => role.unwrap_or(ValueRole::Other),
            };
            elsewhere.push((value.name.to_owned(), role));
        }

        let has_key = sent.contains("key") || in_path.iter().any(|name| name == "key");
        let has_id = has_key
            || !in_path.is_empty()
            || elsewhere.iter().any(|(_, it)| *it <= ValueRole::Id && *it != ValueRole::Version);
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
        let is_overwrite = is_overwrite(request);
        RecordTarget { in_path, elsewhere, has_own_name, has_key, is_overwrite }
    }

    /// The values by which a delete addresses its record. The last one is the record's ID.
    pub fn address(&self) -> Vec<String> {
        if self.in_path.is_empty() {
            self.ids_in_fields(ValueRole::Other).cloned().collect()
        } else {
            self.in_path.clone()
        }
    }

    pub fn is_only_in_path(&self) -> bool {
        self.elsewhere.is_empty()
    }

    /// The values outside the path with the role that is most like an ID, from `lowest` up.
    fn ids_in_fields(&self, lowest: ValueRole) -> impl Iterator<Item = &String> {
        let best = self.elsewhere.iter().map(|(_, role)| *role).fold(lowest, Ord::max);
        self.elsewhere.iter().filter(move |(_, role)| *role == best).map(|(name, _)| name)
    }

    /// The values that name what a request with this effect changes. All others are only values.
    pub fn changed_ids(&self, effect: RequestEffect) -> Vec<&String> {
        let is_key_outside_path = self.has_key && self.in_path.iter().all(|name| name != "key");
        if !effect.changes_record() || self.has_own_name || is_key_outside_path {
            return Vec::new();
        }
        match self.in_path.last() {
            Some(name) if name == "key" => Vec::new(),
            Some(name) => vec![name],
            // The other fields of a PUT or a PATCH are the record's content.
            None if self.is_overwrite && effect == RequestEffect::Update => {
                self.ids_in_fields(ValueRole::Id).collect()
            }
            None => self.ids_in_fields(ValueRole::Other).collect(),
        }
    }
}

/// The named values that are in a path, or by which a request changes a record.
pub(super) fn list_id_names(file: &ProtocolFile) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for spec in file.all_as_operations() {
        let text = to_compact_string(&spec.request);
        let sent = BTreeSet::from_iter(placeholder_names(&text)).into_iter();
        let sent = sent.map(|name| KnownName { name, place: None, is_written: false });
        let target = RecordTarget::new(&spec, file, &Vec::from_iter(sent));
        let changed = target.changed_ids(RequestEffect::on_record(&spec));
        names.extend(changed.into_iter().chain(&target.in_path).cloned());
        names.extend(placeholder_names(&to_compact_string(&spec.cleanup)).map(String::from));
    }
    names
}
