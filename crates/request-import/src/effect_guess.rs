//! Guesses what an imported request does, by its words and its recorded response. A guess that
//! differs from the default is written into the plan, where the user can correct it.

use fwit_plan::protocol::file::{OperationSpec, VALUES_POOL};
use fwit_plan::protocol::{RequestEffect, list_action_names};
use fwit_plan::secret::split_into_lowercase_words;

use crate::evidence::{Evidence, RequestSource};
use crate::id_names::{is_collection, is_fixed_id, list_segments};
use crate::placeholders::Placeholders;

const UPDATING_VERBS: [&str; 8] =
    ["archive", "cancel", "close", "deactivate", "disable", "edit", "rename", "update"];
const READING_VERBS: [&str; 10] = [
    "autocomplete",
    "count",
    "fetch",
    "find",
    "get",
    "list",
    "lookup",
    "query",
    "search",
    "suggest",
];

pub(crate) fn guess_effect(spec: &OperationSpec, evidence: &Evidence) -> RequestEffect {
    let default = RequestEffect::of(spec);
    if default != RequestEffect::Create || spec.effect.is_some() || spec.fills_named_pool() {
        return default;
    }
    let actions = list_action_names(&spec.request);
    let has_updating_verb = |action: &String| {
        split_into_lowercase_words(action).iter().any(|word| UPDATING_VERBS.contains(&&**word))
    };
    // As in `notes.list` and `getNotes`.
    let begins_with_reading_verb = |action: &String| {
        let words = split_into_lowercase_words(action.rsplit('.').next().unwrap_or_default());
        words.first().is_some_and(|word| READING_VERBS.contains(&word.as_str()))
    };
    let ids = Vec::from_iter(list_segments(&spec.request.path).map(is_id));
    // With two IDs, as in `/carts/5/products/7`, it may only relate two records.
    let ends_with_only_id =
        ids.iter().position(|is_id| *is_id).is_some_and(|at| at + 1 == ids.len());
    let shows_new_id = evidence.source == RequestSource::Recording && evidence.returns_new_id;

    if actions.iter().any(has_updating_verb) || ends_with_only_id && !shows_new_id {
        RequestEffect::Update
    } else if actions.last().is_some_and(begins_with_reading_verb)
        && !shows_new_id
        && !spec.request.contains("mutation")
    {
        RequestEffect::Read
    } else {
        RequestEffect::Create
    }
}

/// Writes the guess into the operation if it is not the default.
pub(crate) fn declare_guessed_effect(spec: &mut OperationSpec, evidence: &Evidence) {
    let guess = guess_effect(spec, evidence);
    // A write to one of fwit's own keys needs no guard.
    let is_needless = guess == RequestEffect::Update && spec.pool == VALUES_POOL;
    if guess != RequestEffect::of(spec) && !is_needless {
        spec.declare_effect(guess);
    }
}

/// Whether it is an update or a delete, or a write such as `POST /users/5/ban`. One such as
/// `POST /users/5/notes` only adds a note.
pub(crate) fn may_change_record(spec: &OperationSpec, evidence: &Evidence) -> bool {
    let effect = guess_effect(spec, evidence);
    let is_action = match Vec::from_iter(list_segments(&spec.request.path))[..] {
        [.., last] if is_id(last) => true,
        [.., id, (_, verb)] => is_id(id) && !is_collection(verb),
        _ => false,
    };
    effect.changes_record()
        || effect == RequestEffect::Create && is_action && !spec.fills_named_pool()
}

fn is_id((collection, segment): (&str, &str)) -> bool {
    segment.has_placeholder() || is_fixed_id(collection, segment)
}
