//! Links the values that a request has taken from an earlier response.
//!
//! A value comes from the first response that has it. One that the client has sent before is its
//! own, and stays literal.

use std::collections::BTreeMap;
use std::ops::Range;

use fwit_plan::protocol::edit::{is_literal_id, strip_query};
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{
    HttpMethod, OperationKind, existing_records_addressed_by, percent_decode,
};
use fwit_plan::secret::{is_csrf_name, is_secret_name};

use super::draft::{
    Field, FieldPlace, complete_places_of_variables, hidden_field, list_fields, replace_fields,
};
use super::preview_operation;
use crate::id_names::{is_id_or_key_name, is_path_of, letters_in_lower_case, referenced_noun};
use crate::imported_request::ImportedRequest;
use crate::json_values::JsonValue;
use crate::notes::Notes;
use crate::placeholders::{KEY_PLACEHOLDER, Placeholders, reference_marker};
use crate::recorded_response::RecordedResponse;
use crate::response_variables::ResponseVariable;
use crate::search_endpoints::is_read;

pub(super) fn link_values(requests: &mut [ImportedRequest], notes: &mut Notes) {
    complete_places_of_variables(requests, notes);
    let mut linker = Linker::default();
    for index in 0..requests.len() {
        let Some((request, earlier)) = requests[..=index].split_last_mut() else { continue };
        linker.link_path(request, earlier);
        let label = request.label();
        replace_fields(request, &mut |field| {
            let marker = linker.link_field(field, earlier);
            if marker.is_none() {
                notes.extend(describe_short_id(field, &label, earlier));
            }
            marker
        });
        if changes_recorded_record(request, earlier) {
            request.risk =
                Some("writes to a fixed ID that an earlier response has, which is a real record");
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
    count: usize,
}

impl Linker {
    fn link_path(&mut self, request: &mut ImportedRequest, earlier: &mut [ImportedRequest]) {
        let operation = preview_operation(request);
        let changes_record = existing_records_addressed_by(&operation).is_some();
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
                || find_segment(segment, earlier)
                    .or_else(|| guess_create(segment, parent, earlier, known.as_deref()))
                    .is_some();
            return known.clone().filter(|_| is_safe);
        }
        let source =
            find_segment(segment, earlier).or_else(|| guess_create(segment, parent, earlier, None));
        let name = format!("{}_id", singular(segment.collection));
        let marker = source.map(|source| self.add_capture(earlier, source, &name));
        self.markers.insert(key, marker.clone());
        marker
    }

    fn link_field(&mut self, field: &Field<'_>, earlier: &mut [ImportedRequest]) -> Option<String> {
        let is_token = is_secret_name(field.name) || is_csrf_name(field.name);
        let is_long = field.value.chars().count() >= MIN_DISTINCTIVE_CHARS;
        let is_unique = is_distinctive(field.value) || (is_token && is_long);
        if !is_unique {
            return self.find_linked_short_id(field);
        }
        let key = SentValue { scope: String::new(), text: field.value.to_owned() };
        if let Some(known) = self.markers.get(&key) {
            return known.clone();
        }
        let source = find_value(field.value, earlier).or_else(|| guess_form(field, earlier));
        let is_authorization = field.name.eq_ignore_ascii_case("authorization");
        let name = if is_authorization { "token" } else { field.name };
        let marker = source.map(|source| self.add_capture(earlier, source, name));
        self.markers.insert(key, marker.clone());
        marker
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
        Source { index, place }: Source,
        name: &str,
    ) -> String {
        let source = &mut earlier[index];
        let place = match place {
            CaptureSpec::Pointer(pointer) if !is_write(source) => {
                CaptureSpec::Pointer(self.with_random_item(index, pointer))
            }
            place => place,
        };
        if let Some(known) =
            source.outputs.iter().find(|output| output.place.as_ref() == Some(&place))
        {
            return known.marker.clone();
        }
        self.count += 1;
        let marker = reference_marker(&format!("link-{}", self.count));
        source.outputs.push(ResponseVariable {
            name: name.into(),
            marker: marker.clone(),
            place: Some(place),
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

/// Whether a write still has a literal `id` that a response has shown, whatever the write is called.
fn changes_recorded_record(request: &ImportedRequest, earlier: &[ImportedRequest]) -> bool {
    let fields = list_fields(request, FieldPlace::Body);
    let was_returned = |id: &str| {
        let mut values = recent_responses(earlier).flat_map(|exchange| &exchange.response.json);
        values.any(|value| value.text == id && value.pointer.ends_with("/id"))
    };
    // The `id` of JSON-RPC is that of the request, and a path with a link names its record itself.
    let has_other_target =
        fields.iter().any(|(name, _)| name == "jsonrpc") || request.path.has_placeholder();
    let kind = || preview_operation(request).kind;
    !has_other_target
        && fields.iter().any(|(name, value)| name == "id" && was_returned(value))
        && kind() == OperationKind::Write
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
        source.label()
    ))
}

/// Where a value comes from.
struct Source {
    /// The index of the request whose response has it.
    index: usize,
    place: CaptureSpec,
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

fn sent_values(request: &ImportedRequest) -> Vec<String> {
    let fields = [FieldPlace::Query, FieldPlace::Body].map(|place| list_fields(request, place));
    fields.into_iter().flatten().map(|(_, value)| value).collect()
}

fn is_write(request: &ImportedRequest) -> bool {
    !is_read(request.method_or_default(), &request.path)
}

fn find_segment(segment: &Segment<'_>, earlier: &[ImportedRequest]) -> Option<Source> {
    let found = recent_responses(earlier).filter_map(|Exchange { index, request, response }| {
        let (fit, place) = find_segment_in(segment, request, response)?;
        // A write may only repeat a name that the client has chosen.
        let is_echo = is_write(request)
            && !is_literal_id(segment.id)
            && sent_values(request).iter().any(|sent| sent == segment.id);
        (!is_echo).then_some((fit, index, place))
    });
    // A long ID is the same record wherever it appears, so only its first appearance counts.
    let is_short = !is_distinctive(segment.id);
    let (fit, index, place) =
        found.min_by_key(|(fit, index, _)| (is_short && *fit == Fit::Value, *index))?;
    let is_sure = match fit {
        Fit::Record => true,
        Fit::Reference => false,
        Fit::Value => !is_short,
    };
    (is_sure || !segment.is_changed).then_some(Source { index, place })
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
        text.find_in_text(&prefix, id, &sent_values(request))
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
    Some(Source { index, place: CaptureSpec::Pointer("/id".into()) })
}

/// Members of a response that only enclose its records.
const WRAPPERS: [&str; 11] = [
    "content", "data", "hits", "item", "items", "list", "records", "result", "results", "rows",
    "value",
];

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
    let is_plain_id = ["id", "_id", "uuid", "uid", "key", "slug", "number"].contains(name);
    if !is_plain_id && !is_id_or_key_name(name) {
        return is_distinctive(segment.id).then_some(Fit::Reference);
    }
    let own_collection = collection_of(&request.path);
    let noun = referenced_noun(name).or(parents.last().map(|parent| letters_in_lower_case(parent)));
    let names_collection = |noun: &str| {
        is_path_of(&singular(noun), segment.collection) || is_path_of(noun, segment.collection)
    };
    let has_own_id =
        response.json.iter().any(|other| ["/id", "/data/id"].contains(&other.pointer.as_str()));
    Some(match noun {
        None if names_collection(&own_collection) => Fit::Record,
        None => Fit::Value,
        Some(noun) if has_own_id && is_write(request) && !is_path_of(&noun, &own_collection) => {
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

/// A shorter value may be in a response by chance.
const MIN_DISTINCTIVE_CHARS: usize = 8;

fn is_distinctive(value: &str) -> bool {
    value.chars().count() >= MIN_DISTINCTIVE_CHARS
        && value.contains(|c: char| c.is_ascii_digit())
        && !value.contains(char::is_whitespace)
}

fn looks_like_id(segment: &str) -> bool {
    is_literal_id(segment) || (is_distinctive(segment) && !segment.has_placeholder())
}

fn find_value(value: &str, earlier: &[ImportedRequest]) -> Option<Source> {
    recent_responses(earlier).find_map(|Exchange { index, request, response }| {
        let in_json = response.json.iter().find(|found| found.text == value);
        let in_text = || {
            let text = response.body.contains(value).then_some(response)?;
            text.find_in_text("", value, &sent_values(request))
        };
        let place = in_json.map(|found| CaptureSpec::Pointer(found.pointer.clone()));
        let place = place.or_else(|| response.find_in_headers(value)).or_else(in_text)?;
        Some(Source { index, place })
    })
}

/// Without recorded pages, a form's CSRF token is taken to be a hidden field of the last page.
fn guess_form(field: &Field<'_>, earlier: &[ImportedRequest]) -> Option<Source> {
    let Exchange { index, response: page, .. } =
        recent_responses(earlier).filter(|exchange| exchange.response.is_page).last()?;
    let is_guess =
        field.place == FieldPlace::Body && is_csrf_name(field.name) && page.body.is_empty();
    is_guess.then(|| Source { index, place: hidden_field(field.name) })
}
