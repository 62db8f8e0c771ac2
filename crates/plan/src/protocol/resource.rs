//! The kind of record that a path names: `notes` for `/api/notes/${id}/delete`.

use super::file::OperationSpec;
use super::path_parts::segments_with_actions;
use super::request_verbs::{REMOVING_ENDPOINTS, RequestEffect, UPDATING_ENDPOINTS, is_collection};
use super::template_text::mentions_any_placeholder;
use crate::secret::split_into_lowercase_words;

const SIGN_UP_WORDS: [&str; 4] = ["register", "registration", "registrations", "signup"];
const ACCOUNT_WORDS: [&str; 11] = [
    "account",
    "accounts",
    "customer",
    "customers",
    "me",
    "member",
    "members",
    "profile",
    "self",
    "user",
    "users",
];
/// Words that name no kind of record, besides the verbs that update or remove.
const IGNORED_WORDS: [&str; 6] = ["add", "create", "current", "html", "json", "new"];
/// Any other text after a dot may name a record, as in `/users.keys`.
const FILE_EXTENSIONS: [&str; 16] = [
    "action", "ashx", "asmx", "asp", "aspx", "cfm", "cgi", "do", "htm", "jsf", "jsp", "php", "pl",
    "py", "xhtml", "xml",
];

/// The words of one path segment. A path such as `/delete` has none.
#[derive(Default, PartialEq, Eq)]
pub(super) struct Resource(Vec<String>);

impl Resource {
    pub fn from_path(path: &str) -> Resource {
        Resource::list(path).pop().unwrap_or_default()
    }

    /// `POST /users/${id}/ban` changes a user.
    pub fn changed_by(spec: &OperationSpec) -> Resource {
        let path = &spec.request.path;
        let last = Resource::from_path(path);
        if last.is_account() || RequestEffect::from_spec(spec) != RequestEffect::Action {
            return last;
        }
        let mut segments = segments_with_actions(path);
        segments.pop();
        Resource::from_path(&segments.join("/"))
    }

    /// Parents come first.
    pub fn list(path: &str) -> Vec<Resource> {
        segments_with_actions(path).into_iter().filter_map(Resource::from_segment).collect()
    }

    fn from_segment(segment: &str) -> Option<Resource> {
        if mentions_any_placeholder(segment) {
            return None;
        }
        let ignored = [&IGNORED_WORDS[..], &REMOVING_ENDPOINTS, &UPDATING_ENDPOINTS].concat();
        let mut words = split_into_lowercase_words(strip_extension(segment));
        words.retain(|word| !word.is_empty() && !ignored.contains(&word.as_str()));
        (!words.is_empty()).then_some(Resource(words))
    }

    pub fn is_collection(&self) -> bool {
        self.0.last().is_some_and(|word| is_collection(word))
    }

    pub fn is_account(&self) -> bool {
        self.is_sign_up()
            || self.0.last().is_some_and(|word| ACCOUNT_WORDS.contains(&word.as_str()))
    }

    /// `/user_register` is one, but `/event_registration` is not.
    fn is_sign_up(&self) -> bool {
        let words = self.0.iter().map(String::as_str);
        let action = String::from_iter(words.filter(|word| !ACCOUNT_WORDS.contains(word)));
        SIGN_UP_WORDS.contains(&action.as_str())
    }

    /// Whether a write to it creates the records of `other`, as `/users` does for `/me`.
    pub fn creates(&self, other: &Resource) -> bool {
        let are_accounts = self.is_account() && other.is_account();
        self == other || are_accounts && (self.is_sign_up() || !other.is_collection())
    }
}

fn strip_extension(segment: &str) -> &str {
    match segment.rsplit_once('.') {
        Some((stem, extension))
            if FILE_EXTENSIONS.contains(&extension.to_ascii_lowercase().as_str()) =>
        {
            stem
        }
        _ => segment,
    }
}
