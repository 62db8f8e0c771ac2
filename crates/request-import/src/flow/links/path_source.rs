//! Finds the response from which an ID in a path comes.

use fwit_plan::protocol::HttpMethod;
use fwit_plan::protocol::edit::{is_literal_id, strip_query};
use fwit_plan::protocol::file::CaptureSpec;

use super::Segment;
use super::distinctive::{is_distinctive, looks_like_id};
use super::earlier::{Exchange, Source, is_write, recent_responses, sent_values};
use super::fit::{Fit, fit_of};
use crate::imported_request::ImportedRequest;
use crate::placeholders::KEY_PLACEHOLDER;
use crate::recorded_response::RecordedResponse;

pub(super) fn find_segment(segment: &Segment<'_>, earlier: &[ImportedRequest]) -> Option<Source> {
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
pub(super) fn guess_create(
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
