//! Links the values that a request has taken from an earlier response.
//!
//! A value comes from the first response that has it. One that the client has sent before is its
//! own, and stays literal.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use fwit_plan::protocol::edit::{is_literal_id, is_read, strip_query};
use fwit_plan::protocol::file::{CaptureSpec, OperationSpec, RequestSpec};
use fwit_plan::protocol::{HttpMethod, IdPosition, RequestEffect, percent_decode};
use fwit_plan::secret::{is_csrf_name, is_form_token_name, is_secret_name, letters_in_lower_case};
use serde_json::Value;

use super::list_items::{TypedTexts, WantedValue};
use super::patterns::{hidden_field, list_item_patterns, segment_after};
use super::preview_operation;
use crate::effect_guess::{guess_effect, may_change_record};
use crate::evidence::Evidence;
use crate::fields::{Field, FieldPlace, list_fields, replace_fields, sent_values};
use crate::id_names::{
    MIN_DISTINCTIVE_CHARS, WRAPPERS, is_absent_id, is_distinctive, is_id_or_key_name,
    is_own_id_name, is_path_of, is_record_id_name, referenced_noun,
};
use crate::imported_request::ImportedRequest;
use crate::json_values::JsonValue;
use crate::notes::Notes;
use crate::placeholders::{KEY_PLACEHOLDER, Placeholders, reference_marker};
use crate::recorded_response::RecordedResponse;
use crate::response_variables::{ResponseVariable, ValueOwner};

pub(crate) fn link_values(requests: &mut [ImportedRequest], notes: &mut Notes) {
    complete_places_of_variables(requests, notes);
    let mut linker = Linker::default();
    for index in 0..requests.len() {
        let Some((request, earlier)) = requests[..=index].split_last_mut() else { continue };
        let label = request.label_without_markers();
        linker.link_path(request, earlier);

        let path = request.path.clone();
        let id_fields = request.evidence.id_fields.clone();
        replace_fields(request, &mut |field| {
            let is_id = id_fields.contains_key(field.name);
            let marker = linker.link_field(field, &path, is_id, earlier);
            let marker = marker.or_else(|| linker.link_hidden_field(field, is_id, earlier));
            if marker.is_none() {
                notes.extend(describe_short_id(field, &label, earlier));
            }
            marker
        });
        linker.literals.extend(sent_values(request));
        linker.typed_texts.add(request, earlier);
    }
}

/// Decides where the variables of commands come from, if that depends on their use.
fn complete_places_of_variables(requests: &mut [ImportedRequest], notes: &mut Notes) {
    for index in 0..requests.len() {
        let Some((request, later)) = requests[index..].split_first_mut() else { continue };
        for variable in &mut request.outputs {
            let in_path =
                later.iter().find_map(|user| Some(user.path.split_once(&variable.marker)?.0));
            let collection =
                in_path.and_then(|before| before.strip_suffix('/')?.rsplit('/').next());
            let mut fields = later
                .iter()
                .filter(|user| {
                    user.body.as_ref().is_some_and(|body| body.contains(&variable.marker))
                })
                .flat_map(|user| list_fields(user, FieldPlace::Body));
            let csrf_field =
                fields.find(|(name, value)| is_csrf_name(name) && value.contains(&variable.marker));
            variable.place = Some(match (&variable.place, collection, csrf_field) {
                (Some(CaptureSpec::Header(name)), Some(collection), _) if name == "location" => {
                    segment_after(collection)
                }
                (None, _, Some((name, _))) => hidden_field(&name),
                (None, ..) if later.iter().all(|user| !user.contains(&variable.marker)) => continue,
                _ => variable.place(notes),
            });
        }
    }
}

/// An ID in a path.
struct Segment<'a> {
    /// The segment before it.
    collection: &'a str,
    id: &'a str,
    /// Whether the request updates or deletes the record.
    is_changed: bool,
}

/// A value that a request has sent.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SentValue {
    /// The collection in which a short ID is unique. Empty for a value that is unique anywhere.
    scope: String,
    text: String,
}

#[derive(Default)]
struct Linker {
    /// The marker of each value that was sent, if it is linked.
    markers: BTreeMap<SentValue, Option<String>>,
    /// For each response and list in it, the index of the item that was used first.
    first_items: BTreeMap<(usize, String), String>,
    typed_texts: TypedTexts,
    /// The values that the requests so far have sent in their fields.
    literals: BTreeSet<String>,
    count: usize,
}

impl Linker {
    fn link_path(&mut self, request: &mut ImportedRequest, earlier: &mut [ImportedRequest]) {
        let operation = preview_operation(request);
        let changes_record = may_change_record(&operation, &request.evidence);
        let path = strip_query(&request.path);
        let mut segments = Vec::from_iter(path.split('/').map(String::from));
        let last_id = segments.iter().rposition(|segment| looks_like_id(segment));
        for index in 1..segments.len() {
            let segment = Segment {
                collection: &segments[index - 1],
                id: &percent_decode(&segments[index]),
                is_changed: changes_record && last_id.is_none_or(|last| index >= last),
            };
            let parent = segments[..index].join("/");
            if let Some(marker) = self.link_segment(&segment, &parent, earlier) {
                segments[index] = marker + "}";
            }
        }
        request.path = segments.join("/") + &request.path[path.len()..];
    }

    fn link_segment(
        &mut self,
        segment: &Segment<'_>,
        parent: &str,
        earlier: &mut [ImportedRequest],
    ) -> Option<String> {
        let has_placeholder = segment.id.has_placeholder() && segment.id != KEY_PLACEHOLDER;
        // A short segment after `/api` is a version or a name.
        let is_api_prefix = segment.collection == "api" && !is_distinctive(segment.id);
        if segment.id.is_empty() || has_placeholder || is_api_prefix {
            return None;
        }
        let scope = if is_distinctive(segment.id) { "" } else { segment.collection };
        let key = SentValue { scope: scope.to_owned(), text: segment.id.to_owned() };
        if let Some(known) = self.markers.get(&key) {
            // A link that was good enough for a read may be wrong for a delete.
            let is_safe = !segment.is_changed
                || earlier.iter().all(|request| request.response.is_none())
                || self
                    .find_segment(segment, earlier)
                    .or_else(|| guess_create(segment, parent, earlier, known.as_deref()))
                    .is_some();
            return known.clone().filter(|_| is_safe);
        }
        let source = self
            .find_segment(segment, earlier)
            .or_else(|| guess_create(segment, parent, earlier, None));
        let name = format!("{}_id", singular(segment.collection));
        let marker = source.map(|source| self.add_capture(earlier, source, &name));
        self.markers.insert(key, marker.clone());
        marker
    }

    fn link_field(
        &mut self,
        field: &Field<'_>,
        path: &str,
        is_id: bool,
        earlier: &mut [ImportedRequest],
    ) -> Option<String> {
        let is_token = is_secret_name(field.name) || is_form_token_name(field.name);
        let is_long = field.value.chars().count() >= MIN_DISTINCTIVE_CHARS;
        let is_unique = is_distinctive(field.value) || (is_token && is_long);
        if !is_unique {
            return self.find_linked_short_id(field).or_else(|| {
                // The parameters of JSON-RPC may have no names.
                let is_argument = field.name == "params" && is_literal_id(field.value);
                (is_id || is_argument || is_record_id_name(field.name))
                    .then(|| self.link_short_id(field, path, earlier))?
            });
        }
        // A form may replace its values, and its field is a surer place than any other text.
        let is_in_any_text = |source: Source| {
            matches!(source.place, CaptureSpec::Regex(_)) && source.owner == ValueOwner::OtherRecord
        };
        if !is_token
            && let Some(hidden) = find_hidden_field(field, earlier)
            && self.find_value(field, is_id, earlier).is_none_or(is_in_any_text)
        {
            let hidden = Source { owner: ValueOwner::OtherRecord, ..hidden };
            return Some(self.add_capture(earlier, hidden, field.name));
        }
        let key = SentValue { scope: String::new(), text: field.value.to_owned() };
        if let Some(known) = self.markers.get(&key) {
            return known.clone();
        }
        let source = self.find_value(field, is_id, earlier).or_else(|| guess_form(field, earlier));
        let is_authorization = field.name.eq_ignore_ascii_case("authorization");
        let name = if is_authorization { "token" } else { field.name };
        let marker = source.map(|source| self.add_capture(earlier, source, name));
        self.markers.insert(key, marker.clone());
        marker
    }

    /// Captures a hidden field of a form by its name. A fixed ID, a text that the user has typed, and
    /// a field that names the request's method or procedure stay as they are.
    fn link_hidden_field(
        &mut self,
        field: &Field<'_>,
        is_id: bool,
        earlier: &mut [ImportedRequest],
    ) -> Option<String> {
        /// Leaves room for other captures within the limit of a protocol.
        const MAX_CAPTURES: usize = 3_000;
        let was_typed = self.literals.contains(field.value)
            && field.value.contains(char::is_alphabetic)
            && !is_secret_name(field.name);
        let is_skipped = field.place != FieldPlace::Body || field.value.is_empty() || is_id;
        if is_skipped || was_typed || self.count >= MAX_CAPTURES {
            return None;
        }
        let source = find_hidden_field(field, earlier).filter(|_| !decides_effect(field))?;
        let source = Source { owner: ValueOwner::OtherRecord, ..source };
        Some(self.add_capture(earlier, source, field.name))
    }

    /// A short ID may be in any response by chance. So it must be that of the item which shows what the
    /// recording has created, or be supplied under its own name, by a create or a hidden field.
    fn link_short_id(
        &mut self,
        field: &Field<'_>,
        path: &str,
        earlier: &mut [ImportedRequest],
    ) -> Option<String> {
        if is_absent_id(field.value) {
            return None;
        }
        let key = SentValue { scope: field.name.into(), text: field.value.into() };
        if let Some(known) = self.markers.get(&key) {
            return known.clone();
        }
        let wanted = WantedValue { text: field.value, label: field.name };
        let source = recent_responses(earlier)
            .find_map(|exchange| self.find_item(&wanted, exchange.index, earlier))
            .or_else(|| {
                recent_responses(earlier)
                    .find_map(|exchange| find_created_id(field, path, &exchange))
            })
            .or_else(|| {
                find_hidden_field(field, earlier)
                    .filter(|_| is_record_id_name(field.name) && is_literal_id(field.value))
            });
        let marker = source.map(|source| self.add_capture(earlier, source, field.name));
        self.markers.insert(key, marker.clone());
        marker
    }

    /// Looks in the response to the request with this index.
    fn find_item(
        &self,
        wanted: &WantedValue<'_>,
        index: usize,
        earlier: &[ImportedRequest],
    ) -> Option<Source> {
        let item = self.typed_texts.find_item(wanted, &earlier[..=index])?;
        Some(Source {
            index,
            place: item.place,
            owner: ValueOwner::ItemWith(item.unique_marker),
            is_new_id: item.write == index,
        })
    }

    fn find_segment(&self, segment: &Segment<'_>, earlier: &[ImportedRequest]) -> Option<Source> {
        let (fit, source) = find_first_segment(segment, earlier)?;
        let is_sure = fit == Fit::Record || fit == Fit::Value && is_distinctive(segment.id);
        let wanted = WantedValue {
            text: segment.id,
            label: if fit == Fit::Record { segment.collection } else { "" },
        };
        if is_sure
            && source.owner == ValueOwner::OtherRecord
            && let Some(item) = self.find_item(&wanted, source.index, earlier)
        {
            return Some(item);
        }
        // After a write, the first item of a list is not necessarily the new one.
        let is_by_position =
            source.owner == ValueOwner::OtherRecord && is_write(&earlier[source.index]);
        let is_reproducible = match (&source.place, &earlier[source.index].response) {
            (CaptureSpec::Regex(pattern), Some(response)) => {
                pattern.find(&response.body) == Some(segment.id)
            }
            _ => true,
        };
        let is_safe = is_sure && !is_by_position || !segment.is_changed;
        (is_safe && is_reproducible).then_some(source)
    }

    fn find_value(
        &self,
        field: &Field<'_>,
        is_id: bool,
        earlier: &[ImportedRequest],
    ) -> Option<Source> {
        let wanted = WantedValue { text: field.value, label: "" };
        recent_responses(earlier).find_map(|exchange| {
            let source = find_value_in(field.value, &exchange)
                .map(|place| Source::new(&exchange, place, field.value));
            // Each item's form may have the page's token.
            let is_of_response = source.as_ref().is_some_and(|source| {
                source.owner == ValueOwner::Response || is_csrf_name(field.name)
            });
            if is_of_response {
                return source;
            }
            // The item of an edited record has tokens too.
            let item = self.find_item(&wanted, exchange.index, earlier);
            item.map(|item| Source { is_new_id: item.is_new_id && is_id, ..item }).or(source)
        })
    }

    /// A field that names an ID which a path has had as a whole segment.
    fn find_linked_short_id(&self, field: &Field<'_>) -> Option<String> {
        let noun = referenced_noun(field.name);
        let is_named = |collection: &str| match &noun {
            Some(noun) => is_path_of(noun, collection),
            None => field.name.eq_ignore_ascii_case("id"),
        };
        let mut links = self
            .markers
            .iter()
            .filter(|(sent, _)| sent.text == field.value && is_named(&sent.scope));
        let (_, marker) = links.next()?;
        marker.clone().filter(|_| links.next().is_none())
    }

    fn add_capture(
        &mut self,
        earlier: &mut [ImportedRequest],
        Source { index, place, owner, is_new_id }: Source,
        name: &str,
    ) -> String {
        let source = &mut earlier[index];
        let place = match place {
            CaptureSpec::Pointer(pointer)
                if !is_write(source) && owner == ValueOwner::OtherRecord =>
            {
                CaptureSpec::Pointer(self.with_random_item(index, pointer))
            }
            place => place,
        };
        if let Some(known) = source
            .outputs
            .iter()
            .find(|output| output.place.as_ref() == Some(&place) && output.owner == owner)
        {
            return known.marker.clone();
        }
        source.evidence.returns_new_id |= is_new_id;
        self.count += 1;
        let marker = reference_marker(&format!("link-{}", self.count));
        source.outputs.push(ResponseVariable {
            name: name.into(),
            marker: marker.clone(),
            place: Some(place),
            owner,
        });
        marker
    }

    /// Users pick different items of a list. Further items keep their index, so that they differ.
    fn with_random_item(&mut self, response: usize, pointer: String) -> String {
        let mut steps = Vec::from_iter(pointer.split('/'));
        let Some(at) = steps.iter().position(|step| step.parse::<usize>().is_ok()) else {
            return pointer;
        };
        let first = self.first_items.entry((response, steps[..at].join("/")));
        if first.or_insert_with(|| steps[at].into()) == steps[at] {
            steps[at] = "*";
        }
        steps.join("/")
    }
}

/// A note for a short ID outside of a path, which an earlier write may have returned.
fn describe_short_id(
    field: &Field<'_>,
    label: &str,
    earlier: &[ImportedRequest],
) -> Option<String> {
    if !is_literal_id(field.value) || !is_id_or_key_name(field.name) || is_secret_name(field.name) {
        return None;
    }
    let (source, found) = recent_responses(earlier)
        .filter_map(|Exchange { request, response, .. }| {
            let is_id = |value: &&JsonValue| {
                value.pointer.rsplit('/').next().is_some_and(is_id_or_key_name)
            };
            Some((
                request,
                response.json.iter().filter(is_id).find(|value| value.text == field.value)?,
            ))
        })
        .last()?;
    Some(format!(
        "Not linked, because it may be equal by chance: {} = {} in {label}. If it comes from {} of {}, add a capture.",
        field.name,
        field.value,
        found.pointer,
        source.label_without_markers()
    ))
}

/// Where a value comes from.
struct Source {
    /// The index of the request whose response has it.
    index: usize,
    place: CaptureSpec,
    owner: ValueOwner,
    /// Whether it is the ID of an item that this very request has added to a list.
    is_new_id: bool,
}

impl Source {
    fn new(exchange: &Exchange<'_>, place: CaptureSpec, value: &str) -> Source {
        let Exchange { index, request, response } = *exchange;
        let is_named_by_redirect = response
            .final_path
            .as_ref()
            .is_none_or(|path| strip_query(path).split('/').any(|segment| segment == value));
        let is_reference = matches!(place, CaptureSpec::Pointer(_))
            && referenced_noun(place.server_name()).is_some()
            && has_own_id(response);
        let is_own = match IdPosition::find(&place, &response.body) {
            IdPosition::Header => true,
            IdPosition::Body => is_named_by_redirect && !is_reference,
            IdPosition::OnlyItem => response.final_path.is_none(),
            IdPosition::List => false,
        };
        let owner = if is_own && is_write(request) {
            ValueOwner::Response
        } else {
            ValueOwner::OtherRecord
        };
        Source { index, place, owner, is_new_id: false }
    }
}

fn has_own_id(response: &RecordedResponse) -> bool {
    response.json.iter().any(|value| ["/id", "/data/id"].contains(&value.pointer.as_str()))
}

/// A request with its recorded response.
struct Exchange<'a> {
    index: usize,
    request: &'a ImportedRequest,
    response: &'a RecordedResponse,
}

/// Bounds the time for a long recording: the responses that are searched for a new value.
const MAX_EARLIER_RESPONSES: usize = 100;

/// The requests whose responses are searched, the oldest first.
fn recent_responses(earlier: &[ImportedRequest]) -> impl Iterator<Item = Exchange<'_>> {
    let recent: Range<usize> = earlier.len().saturating_sub(MAX_EARLIER_RESPONSES)..earlier.len();
    recent.filter_map(|index| {
        let request = &earlier[index];
        Some(Exchange { index, request, response: request.response.as_deref()? })
    })
}

fn is_write(request: &ImportedRequest) -> bool {
    !is_read(request.method_or_default(), &request.path)
}

fn find_first_segment(segment: &Segment<'_>, earlier: &[ImportedRequest]) -> Option<(Fit, Source)> {
    let found = recent_responses(earlier).filter_map(|exchange| {
        let Exchange { request, response, .. } = exchange;
        let (fit, place) = find_segment_in(segment, request, response)?;
        // A write may only repeat a name that the client has chosen.
        let is_echo = is_write(request)
            && !is_literal_id(segment.id)
            && sent_values(request).iter().any(|sent| sent == segment.id);
        (!is_echo).then_some((fit, exchange, place))
    });
    // A long ID is the same record wherever it appears, so only its first appearance counts.
    let is_short = !is_distinctive(segment.id);
    let (fit, exchange, place) =
        found.min_by_key(|(fit, exchange, _)| (is_short && *fit == Fit::Value, exchange.index))?;
    let mut source = Source::new(&exchange, place, segment.id);
    if fit == Fit::Reference {
        source.owner = ValueOwner::OtherRecord;
    }
    Some((fit, source))
}

fn find_segment_in(
    segment: &Segment<'_>,
    request: &ImportedRequest,
    response: &RecordedResponse,
) -> Option<(Fit, CaptureSpec)> {
    let Segment { collection, id, .. } = *segment;
    let equal = response.json.iter().filter(|value| value.text == id);
    let in_json =
        equal.filter_map(|value| Some((fit_of(value, segment, request, response)?, value)));
    if let Some((fit, value)) = in_json.min_by_key(|(fit, _)| *fit) {
        return Some((fit, CaptureSpec::Pointer(value.pointer.clone())));
    }
    if !looks_like_id(id) {
        return None;
    }
    let prefix = format!("{collection}/");
    let in_link = || {
        let text = response.body.contains(&format!("{prefix}{id}")).then_some(response)?;
        let sent = sent_values(request);
        // In a list, no pattern may have this ID as its first match.
        text.find_in_text(&prefix, id, &sent)
            .or_else(|| list_item_patterns(&text.body, &prefix, id, &sent).into_iter().next())
    };
    if let Some(place) = response.find_in_location(collection, id).or_else(in_link) {
        return Some((Fit::Record, place));
    }
    let elsewhere = || response.find_in_headers(id).or_else(|| response.find_in_text("", id, &[]));
    is_distinctive(id).then(elsewhere).flatten().map(|place| (Fit::Value, place))
}

/// Without a recorded body, an item of a collection is taken to be the one that was just created.
/// The create must have no capture yet, or only the one with `marker`.
fn guess_create(
    segment: &Segment<'_>,
    parent: &str,
    earlier: &[ImportedRequest],
    marker: Option<&str>,
) -> Option<Source> {
    if !is_literal_id(segment.id) && segment.id != KEY_PLACEHOLDER {
        return None;
    }
    let index = earlier.iter().rposition(|create| {
        let is_unknown = create
            .response
            .as_ref()
            .is_none_or(|response| response.body.is_empty() && response.location().is_none());
        is_unknown
            && create.method_or_default() == HttpMethod::Post
            && strip_query(&create.path).trim_end_matches('/') == parent
            && create.outputs.iter().all(|output| Some(output.marker.as_str()) == marker)
            && sent_values(create).iter().all(|sent| sent != segment.id)
    })?;
    Some(Source {
        index,
        place: CaptureSpec::Pointer("/id".into()),
        owner: ValueOwner::Response,
        is_new_id: false,
    })
}

/// Final path segments that follow the name of a collection.
const ACTIONS: [&str; 5] = ["add", "create", "list", "new", "search"];

/// How surely a value in a response is the ID that a path uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    /// The response lists or returns a record of that collection.
    Record,
    /// It refers to one, as the `user_id` of a new note does.
    Reference,
    /// Only the value is the same.
    Value,
}

/// `None` if the value is no ID.
fn fit_of(
    value: &JsonValue,
    segment: &Segment<'_>,
    request: &ImportedRequest,
    response: &RecordedResponse,
) -> Option<Fit> {
    let steps = value.pointer.split('/').skip(1);
    let steps = Vec::from_iter(
        steps.filter(|step| step.parse::<usize>().is_err() && !WRAPPERS.contains(step)),
    );
    let (name, parents) = steps.split_last().unwrap_or((&"id", &[]));
    let is_plain_id = is_own_id_name(name);
    let own_collection = collection_of(&request.path);
    if !is_plain_id && !is_id_or_key_name(name) {
        // A create may have any name for its ID, such as `itemNo`. A small number may be a count.
        let is_of_create = is_write(request)
            && parents.is_empty()
            && own_collection == letters_in_lower_case(segment.collection);
        let is_only_candidate = !has_own_id(response)
            || letters_in_lower_case(name).starts_with(&singular(&own_collection));
        if is_of_create && is_only_candidate && segment.id.parse::<u8>().is_err() {
            return Some(Fit::Record);
        }
        return is_distinctive(segment.id).then_some(Fit::Reference);
    }
    let noun = referenced_noun(name).or(parents.last().map(|parent| letters_in_lower_case(parent)));
    let names_collection = |noun: &str| {
        is_path_of(&singular(noun), segment.collection) || is_path_of(noun, segment.collection)
    };
    Some(match noun {
        None if names_collection(&own_collection) => Fit::Record,
        None => Fit::Value,
        Some(noun)
            if has_own_id(response) && is_write(request) && !is_path_of(&noun, &own_collection) =>
        {
            Fit::Reference
        }
        Some(noun) if names_collection(&noun) => Fit::Record,
        Some(_) => Fit::Value,
    })
}

/// `notes` for `/users/5/notes/add`.
fn collection_of(path: &str) -> String {
    let mut segments = strip_query(path).trim_end_matches(".json").rsplit('/');
    let is_name = |segment: &&str| {
        !segment.is_empty()
            && !ACTIONS.contains(segment)
            && !looks_like_id(segment)
            && !segment.has_placeholder()
    };
    letters_in_lower_case(segments.find(is_name).unwrap_or_default())
}

fn singular(collection: &str) -> String {
    match collection.strip_suffix("ies") {
        _ if collection.is_empty() || collection.has_placeholder() => "item".into(),
        Some(stem) => format!("{stem}y"),
        None => collection.strip_suffix('s').unwrap_or(collection).into(),
    }
}

fn looks_like_id(segment: &str) -> bool {
    is_literal_id(segment) || (is_distinctive(segment) && !segment.has_placeholder())
}

fn find_value_in(value: &str, exchange: &Exchange<'_>) -> Option<CaptureSpec> {
    let Exchange { request, response, .. } = *exchange;
    let in_json = response.json.iter().find(|found| found.text == value);
    let in_text =
        || response.find_in_text("", response.find_spelling(value)?, &sent_values(request));
    let place = in_json.map(|found| CaptureSpec::Pointer(found.pointer.clone()));
    place.or_else(|| response.find_in_headers(value)).or_else(in_text)
}

/// Finds a field's short ID in the response to a create. `path` is that of the field's request.
fn find_created_id(field: &Field<'_>, path: &str, exchange: &Exchange<'_>) -> Option<Source> {
    let Exchange { request, response, .. } = *exchange;
    if request.method_or_default() != HttpMethod::Post
        || request.evidence.sent_ids.iter().any(|id| id == field.value) && response.status != 201
    {
        return None;
    }
    let collection = collection_of(&request.path);
    let names_collection = referenced_noun(field.name).map_or_else(
        || letters_in_lower_case(path).contains(&singular(&collection)),
        |noun| is_path_of(&noun, &collection),
    );
    // With RPC and GraphQL, all requests have one path, which names no collection.
    let is_call = strip_query(path) == strip_query(&request.path);
    let is_meant = |value: &&JsonValue| {
        if is_call && is_own_id_name(value.name()) && value.pointer != "/id" {
            return value.text == field.value && !value.is_in_list();
        }
        let is_of_record = value.pointer.rsplit('/').skip(1).all(|parent| {
            parent.is_empty() || WRAPPERS.contains(&parent) || is_path_of(parent, &collection)
        });
        let has_name = if is_own_id_name(value.name()) {
            names_collection
        } else {
            letters_in_lower_case(value.name()) == letters_in_lower_case(field.name)
        };
        value.text == field.value && is_of_record && has_name
    };
    let in_json = response
        .json
        .iter()
        .find(is_meant)
        .map(|value| CaptureSpec::Pointer(value.pointer.clone()));
    let place = in_json
        .or_else(|| {
            response.find_in_location(&collection, field.value).filter(|_| names_collection)
        })
        .or_else(|| response.find_parameter(field.name, field.value))?;
    let source = Source::new(exchange, place, field.value);
    (source.owner == ValueOwner::Response).then_some(source)
}

/// Such as `_method=delete` or `action=delete`.
fn decides_effect(field: &Field<'_>) -> bool {
    let body = Some(Value::from_iter([(field.name, field.value)]));
    let request = RequestSpec { body, ..RequestSpec::new(HttpMethod::Post, "/") };
    let spec = OperationSpec::without_key(String::new(), request);
    guess_effect(&spec, &Evidence::default()) != RequestEffect::Create
}

/// In the latest page that has it.
fn find_hidden_field(field: &Field<'_>, earlier: &[ImportedRequest]) -> Option<Source> {
    let (exchange, place) = recent_responses(earlier)
        .filter_map(|exchange| {
            let place = exchange.response.find_hidden_field(field.name, field.value)?;
            Some((exchange, place))
        })
        .last()?;
    Some(Source::new(&exchange, place, field.value))
}

/// Without recorded pages, a form's CSRF token is taken to be a hidden field of the last page.
fn guess_form(field: &Field<'_>, earlier: &[ImportedRequest]) -> Option<Source> {
    let Exchange { index, response: page, .. } =
        recent_responses(earlier).filter(|exchange| exchange.response.is_page).last()?;
    let is_guess =
        field.place == FieldPlace::Body && is_csrf_name(field.name) && page.body.is_empty();
    is_guess.then(|| Source {
        index,
        place: hidden_field(field.name),
        owner: ValueOwner::Response,
        is_new_id: false,
    })
}
