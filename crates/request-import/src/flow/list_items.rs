//! Finds the item of a list that shows what a recorded write has saved. Its position says nothing,
//! because other records may come before it in a run.

use std::collections::BTreeSet;

use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{RequestEffect, find_ids_of_items_with};
use fwit_plan::secret::{
    is_form_token_name, is_secret_name, mentions_password, split_into_lowercase_words,
};

use super::patterns::list_item_patterns;
use super::preview_operation;
use super::unique_names::{NAME_FIELDS, unique_marker};
use crate::fields::{FieldPlace, list_fields, sent_values};
use crate::id_names::{is_distinctive, is_own_id_name, is_record_id_name};
use crate::imported_request::ImportedRequest;
use crate::observation::MAX_FORM_DISTANCE;
use crate::placeholders::Placeholders;
use crate::recorded_response::RecordedResponse;

/// Bounds the time for a long recording: the latest texts that are looked for in a list.
const MAX_TEXTS: usize = 50;
/// A shorter part of a text is in most items.
const MIN_SEARCHED_BYTES: usize = 3;
const ID_IN_ANY_LINK: &str = r#"(?:href|action)=["'][^"']*?[/=]([0-9a-f-]{16,}|\d+)"#;

/// The texts that the user has typed into the writes so far.
#[derive(Default)]
pub(super) struct TypedTexts(Vec<TypedText>);

struct TypedText {
    /// The index of the write.
    write: usize,
    text: String,
    /// Whether its field names the record, so that it accepts a suffix.
    is_name: bool,
    /// Whether the write is no recognized update.
    may_create: bool,
}

/// A value that a later request has taken from a list.
pub(super) struct WantedValue<'a> {
    pub text: &'a str,
    /// What precedes it in its tag, such as the name of its parameter. It may be empty.
    pub label: &'a str,
}

pub(super) struct ItemCapture {
    pub place: CaptureSpec,
    /// The marker of the unique value that the item shows.
    pub unique_marker: String,
    /// The index of the write that has saved the item.
    pub write: usize,
}

impl TypedTexts {
    /// Call it for each request, after its values were linked.
    pub fn add(&mut self, request: &ImportedRequest, earlier: &[ImportedRequest]) {
        let effect = RequestEffect::of(&preview_operation(request));
        let fields = list_fields(request, FieldPlace::Body);
        let has_password = fields.iter().any(|(name, _)| {
            request.passwords.has_field(name) || is_secret_name(name) && mentions_password(name)
        });
        // A login keeps the name of its user.
        if effect == RequestEffect::Read || has_password {
            return;
        }
        for (name, text) in fields {
            let is_token = is_secret_name(&name) || is_form_token_name(&name);
            let was_offered = || {
                earlier
                    .iter()
                    .rev()
                    .take(MAX_FORM_DISTANCE)
                    .flat_map(|other| &other.response)
                    .any(|response| response.offers(&text))
            };
            if is_token
                || text.has_placeholder()
                || !text.contains(char::is_alphabetic)
                || was_offered()
            {
                continue;
            }
            let is_name = split_into_lowercase_words(&name)
                .last()
                .is_some_and(|word| NAME_FIELDS.contains(&word.as_str()));
            self.0.push(TypedText {
                write: earlier.len(),
                text,
                is_name,
                may_create: !effect.changes_record(),
            });
        }
    }

    /// `requests` end with the one whose response is searched.
    pub fn find_item(
        &self,
        wanted: &WantedValue<'_>,
        requests: &[ImportedRequest],
    ) -> Option<ItemCapture> {
        let response = requests.last()?.response.as_deref()?;
        let texts =
            self.0.iter().rev().filter(|typed| typed.write < requests.len()).take(MAX_TEXTS);
        let mut texts =
            Vec::from_iter(texts.filter(|typed| response.body.contains(typed.searched_part())));
        if texts.is_empty() {
            return None;
        }
        texts.sort_by_key(|typed| (!typed.may_create, !typed.is_name));

        let echoes = Vec::from_iter(texts.iter().map(|typed| typed.text.clone()));
        list_places(wanted, response, &echoes).into_iter().find_map(|place| {
            let typed = texts.iter().find(|typed| {
                typed.selects(wanted.text, &place, response)
                    && typed.is_of_item_itself(wanted, requests)
                    && !was_known(wanted, &place, &requests[..=typed.write])
            })?;
            Some(ItemCapture {
                place,
                write: typed.write,
                unique_marker: unique_marker(typed.write, &typed.text),
            })
        })
    }
}

impl TypedText {
    /// The longest part that no page escapes.
    fn searched_part(&self) -> &str {
        let parts = self.text.split(|c: char| !c.is_ascii_alphanumeric() && !" -_.@".contains(c));
        let longest = parts.map(str::trim).max_by_key(|part| part.len());
        longest.filter(|part| part.len() >= MIN_SEARCHED_BYTES).unwrap_or(&self.text)
    }

    /// A row may also link to its author or its category. So the value must be the row's only ID, or
    /// that of the link with the text, or have a name that the write or the list has too.
    fn is_of_item_itself(&self, wanted: &WantedValue<'_>, requests: &[ImportedRequest]) -> bool {
        let (write, list) = (&requests[self.write], &requests[requests.len() - 1]);
        let Some(page) = list.response.as_deref().filter(|page| page.json.is_empty()) else {
            return true;
        };
        let mut nouns = split_into_lowercase_words(wanted.label);
        nouns.retain(|word| !is_record_id_name(word));
        let context = [&write.path, &list.path]
            .into_iter()
            .chain(&page.final_path)
            .cloned()
            .chain(sent_values(write));
        let context = String::from_iter(context).to_ascii_lowercase();
        nouns.is_empty()
            || nouns.iter().any(|noun| context.contains(noun.trim_end_matches('s')))
            || self.selects(
                wanted.text,
                &CaptureSpec::Regex(ID_IN_ANY_LINK.to_owned().into()),
                page,
            )
    }

    /// A short name may be a part of other names too. With its UUID, it won't be.
    fn selects(&self, value: &str, place: &CaptureSpec, response: &RecordedResponse) -> bool {
        let found = find_ids_of_items_with(&[self.searched_part().into()], place, &response.body);
        let found = BTreeSet::from_iter(found.into_iter().flatten());
        found.contains(value) && (self.is_name || found.len() == 1)
    }
}

fn list_places(
    wanted: &WantedValue<'_>,
    response: &RecordedResponse,
    echoes: &[String],
) -> Vec<CaptureSpec> {
    if response.json.is_empty() {
        return list_item_patterns(&response.body, wanted.label, wanted.text, echoes);
    }
    let equal =
        response.json.iter().filter(|value| value.text == wanted.text && value.is_in_list());
    let ids = equal.filter(|value| is_distinctive(&value.text) || is_own_id_name(value.name()));
    ids.take(1).map(|value| CaptureSpec::Pointer(value.pointer_for_all_items())).collect()
}

/// Whether the write, which is the last of `requests`, has only changed a record with this value.
fn was_known(wanted: &WantedValue<'_>, place: &CaptureSpec, requests: &[ImportedRequest]) -> bool {
    let Some((write, earlier)) = requests.split_last() else { return false };
    let was_listed = |request: &ImportedRequest| match (place, &request.response) {
        (CaptureSpec::Regex(pattern), Some(response)) => {
            pattern.find_all(&response.body).any(|(value, _)| value == wanted.text)
        }
        _ => false,
    };
    write.evidence.sent_ids.iter().any(|id| id == wanted.text)
        || earlier.iter().rev().take(MAX_FORM_DISTANCE).any(was_listed)
}
