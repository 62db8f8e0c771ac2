//! Links the values that a request has taken from an earlier response.
//!
//! A value comes from the first response that has it. One that the client has sent before is its
//! own, and stays literal.

mod distinctive;
mod earlier;
mod field_source;
mod fit;
mod path_source;
mod unlinked;

use std::collections::BTreeMap;

use fwit_plan::protocol::edit::strip_query;
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{existing_records_addressed_by, percent_decode};
use fwit_plan::secret::{is_csrf_name, is_secret_name};

use self::distinctive::{MIN_DISTINCTIVE_CHARS, is_distinctive, looks_like_id};
use self::earlier::{Source, is_write};
use self::field_source::{find_value, guess_form};
use self::fit::singular;
use self::path_source::{find_segment, guess_create};
use self::unlinked::{changes_recorded_record, describe_short_id};
use super::fields::{Field, replace_fields};
use super::operation::preview_operation;
use super::variable_places::complete_places_of_variables;
use crate::id_names::{is_path_of, referenced_noun};
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::placeholders::{KEY_PLACEHOLDER, Placeholders};
use crate::reference_markers::reference_marker;
use crate::response_variables::ResponseVariable;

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
