//! Finds a known secret where a plan repeats it outside its own header or field.

use std::ops::Range;

use serde_json::Value;

use super::mask::quotable_parts;
use super::mask_style::find_marked_masks;
use super::names::{blank_placeholders, choice_options};
use crate::protocol::{encode_query_value, percent_decode};

/// The members whose texts are sent, expected or shown. The others have names and keywords, which
/// the plan needs as they are.
const FREE_TEXT_MEMBERS: [&str; 15] = [
    "path",
    "path_with_key",
    "headers",
    "body",
    "json",
    "form",
    "send",
    "multipart",
    "set",
    "expect",
    "when",
    "regex",
    "location",
    "title",
    "notes",
];

/// A shorter secret would match by chance.
const MIN_SECRET_BYTES: usize = 6;
/// A shorter secret may be an ordinary word or number, or a part of one.
const MIN_UNMISTAKABLE_BYTES: usize = 12;

/// Receives the name of a place, such as `expect`, and may change a text in it.
type TextEditor<'a> = &'a mut dyn FnMut(&str, &mut String);

/// Visits the texts of a plan, run or experiment that can have a copy of a secret.
pub(super) fn edit_free_texts(json: &mut Value, edit: TextEditor) {
    edit_within(None, json, edit);
}

/// Whether a step of the short form has its path under this name.
pub(super) fn is_method(name: &str) -> bool {
    ["get", "post", "put", "patch", "delete", "head", "options"].contains(&name)
}

fn edit_within(place: Option<&str>, json: &mut Value, edit: TextEditor) {
    match (json, place) {
        (Value::String(text), Some(place)) => edit(place, text),
        (Value::Array(items), _) => {
            items.iter_mut().for_each(|item| edit_within(place, item, edit));
        }
        (Value::Object(members), _) => {
            for (name, value) in members {
                // A variant's change has a path as its name.
                let own = || name.split('.').find(|part| FREE_TEXT_MEMBERS.contains(part));
                // The places of the short form have the names that they get in the long one.
                let own = || match own() {
                    Some("json" | "form") => Some("body"),
                    None if is_method(name) && value.is_string() => Some("path"),
                    own => own,
                };
                edit_within(place.or_else(own), value, edit);
            }
        }
        _ => {}
    }
}

/// The texts by which secrets are recognized, the longest first.
#[derive(Default)]
pub(super) struct KnownSecrets(Vec<String>);

impl KnownSecrets {
    pub fn new<'a>(secrets: impl IntoIterator<Item = &'a str>) -> KnownSecrets {
        let parts = secrets.into_iter().flat_map(quotable_parts);
        let mut forms = Vec::from_iter(parts.flat_map(|part| {
            [encode_query_value(&part), percent_decode(&part), part.replace("${", "${$}{")]
        }));
        forms.retain(|form| form.len() >= MIN_SECRET_BYTES);
        forms.sort_by(|a, b| b.len().cmp(&a.len()).then(a.cmp(b)));
        forms.dedup();
        KnownSecrets(forms)
    }

    /// The ranges of their copies in a text, in order and without overlaps.
    pub fn find_in(&self, text: &str) -> Vec<Range<usize>> {
        let mut copies = Vec::<Range<usize>>::new();
        for secret in &self.0 {
            for range in text.match_indices(secret).map(|(at, _)| at..at + secret.len()) {
                let overlaps =
                    |other: Range<usize>| other.start < range.end && range.start < other.end;
                if is_copy(text, &range)
                    && !copies.iter().cloned().chain(find_marked_masks(text)).any(overlaps)
                {
                    copies.push(range);
                }
            }
        }
        copies.sort_by_key(|range| range.start);
        copies
    }
}

/// A password such as `secret` is no copy in `/v1/secret/data`, where its mask would reveal it.
fn is_copy(text: &str, range: &Range<usize>) -> bool {
    let found = &text[range.clone()];
    let is_literal = blank_placeholders(text).get(range.clone()) == Some(found);
    let is_option = || choice_options(text).contains(range);
    let stands_alone = || match found.chars().all(char::is_alphabetic) {
        true => found == text || is_option(),
        false => {
            !text[..range.start].ends_with(char::is_alphanumeric)
                && !text[range.end..].starts_with(char::is_alphanumeric)
        }
    };
    (is_literal || is_option()) && (found.len() >= MIN_UNMISTAKABLE_BYTES || stands_alone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_secret_is_not_found_within_other_words() {
        let known = KnownSecrets::new(["Bearer t0ken/with+signs", "secret", "123456", "short"]);
        for (text, copies) in [
            (
                "id=t0ken%2Fwith%2Bsigns&xt0ken/with+signs",
                &["t0ken%2Fwith%2Bsigns", "t0ken/with+signs"][..],
            ),
            ("Bearer t0ken/with+signs", &["Bearer t0ken/with+signs"]),
            ("secret", &["secret"]),
            ("${choice(a,secret)}", &["secret"]),
            ("pin 123456.", &["123456"]),
            ("/v1/secret/01234567/${int(1,123456)}", &[]),
            ("short", &[]),
        ] {
            let found = known.find_in(text).into_iter().map(|range| &text[range]);
            assert_eq!(Vec::from_iter(found), copies, "{text}");
        }
    }
}
