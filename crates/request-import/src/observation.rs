//! Collects the [`Evidence`] about each request from the responses, before any value is linked.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use fwit_plan::protocol::edit::{is_literal_id, strip_query};
use fwit_plan::protocol::{HttpMethod, is_token_field};
use fwit_plan::secret::{is_form_token_name, letters_in_lower_case};
use fwit_plan::url_parts::split_origin_and_path;

use crate::evidence::{Certainty, Evidence};
use crate::fields::{FieldPlace, list_fields, list_query_and_body_fields};
use crate::id_names::{
    WRAPPERS, is_absent_id, is_collection, is_distinctive, is_fixed_id, is_id_or_key_name,
    is_own_id_name, is_path_of, is_record_id_name, list_segments,
};
use crate::imported_request::ImportedRequest;
use crate::json_values::JsonValue;
use crate::placeholders::Placeholders;
use crate::recorded_response::RecordedResponse;
use crate::urls::last_path_segment;

/// A form or a list is among this many responses before the request that uses it.
pub(crate) const MAX_FORM_DISTANCE: usize = 20;
/// Parameters whose numbers select no record.
const PAGING_NAMES: [&str; 10] =
    ["count", "limit", "offset", "page", "paged", "pagesize", "perpage", "size", "v", "version"];
/// The digits of a Unix time in seconds and in milliseconds.
const TIMESTAMP_DIGITS: [usize; 2] = [10, 13];

pub(crate) fn observe_requests(requests: &mut [ImportedRequest]) {
    // Some libraries add the token's header to every request.
    let all_have_token_header = requests.iter().any(|request| {
        !request.method_or_default().has_body()
            && has_token_at(request, FieldPlace::Header)
            && find_id_fields(request, &[]).values().all(|it| *it == Certainty::Possible)
            && list_path_ids(&request.path).is_empty()
    });
    let mut ids_of_creates = BTreeSet::new();
    for index in 0..requests.len() {
        let Some((request, earlier)) =
            requests[index.saturating_sub(MAX_FORM_DISTANCE)..=index].split_last_mut()
        else {
            continue;
        };
        let id_fields = find_id_fields(request, earlier);
        let mut ids = list_path_ids(&request.path);
        ids.extend(
            list_query_and_body_fields(request)
                .into_iter()
                .filter(|(name, _)| id_fields.contains_key(name)),
        );

        let is_redirected = is_redirected(request);
        let has_csrf_token = has_token_at(request, FieldPlace::Query)
            || !all_have_token_header && has_token_at(request, FieldPlace::Header);
        let may_show_form = request
            .response
            .as_ref()
            .is_none_or(|response| response.body.is_empty() || response.body.contains("<form"));
        let repeated = ids.iter().filter(|id| ids_of_creates.contains(*id));
        request.evidence = Evidence {
            id_fields,
            sent_ids: ids.iter().map(|(_, id)| id.clone()).collect(),
            repeated_ids: repeated.map(|(name, _)| name.clone()).collect(),
            has_csrf_token,
            is_redirected,
            may_ask_for_confirmation: may_show_form && !is_redirected && !has_csrf_token,
            returns_new_id: returns_new_id(request, &ids, earlier),
            ..request.evidence.clone()
        };
        if request.method_or_default() == HttpMethod::Post {
            ids_of_creates.extend(ids);
        }
    }
}

fn has_token_at(request: &ImportedRequest, place: FieldPlace) -> bool {
    list_fields(request, place)
        .iter()
        .any(|(name, value)| is_form_token_name(name) && !value.is_empty())
}

/// Each with the segment before it.
fn list_path_ids(path: &str) -> Vec<(String, String)> {
    let ids = list_segments(path).filter(|(collection, segment)| is_fixed_id(collection, segment));
    ids.map(|(collection, id)| (collection.into(), id.into())).collect()
}

fn find_id_fields(
    request: &ImportedRequest,
    earlier: &[ImportedRequest],
) -> BTreeMap<String, Certainty> {
    let mut found = BTreeMap::new();
    for place in [FieldPlace::Query, FieldPlace::Body] {
        for (name, value) in list_fields(request, place) {
            let is_option = |page: &Rc<RecordedResponse>| {
                page.inputs.iter().any(|input| input.kind == "select" && input.name == name)
            };
            if is_token_field(&name)
                || is_absent_id(&value)
                || earlier.iter().flat_map(|other| &other.response).any(is_option)
            {
                continue;
            }
            // A 1 in a link is a flag.
            let is_number = is_literal_id(&value)
                && (value != "1" || place == FieldPlace::Body)
                && !TIMESTAMP_DIGITS.contains(&value.len())
                && !PAGING_NAMES.contains(&letters_in_lower_case(&name).as_str());
            let is_in_link = place == FieldPlace::Query && request.response.is_some();
            let is_captured_key = is_id_or_key_name(&name) && value.has_marker();
            if is_record_id_name(&name)
                || is_captured_key
                || earlier.iter().any(|other| shows_record(other, &name, &value))
            {
                found.insert(name, Certainty::Certain);
            } else if is_number
                && (is_in_link
                    || earlier
                        .iter()
                        .flat_map(|other| &other.response)
                        .any(|page| has_hidden_number(page, &name, &value)))
            {
                found.insert(name, Certainty::Possible);
            }
        }
    }
    found
}

/// Whether a JSON response has a record with this ID. A short one must be of the field's collection.
fn shows_record(request: &ImportedRequest, field: &str, id: &str) -> bool {
    let may_be_meant =
        is_distinctive(id) || is_path_of(&letters_in_lower_case(field), &request.path);
    let mut values = request.response.iter().flat_map(|response| &response.json);
    may_be_meant && values.any(|value| value.text == id && is_own_id_name(value.name()))
}

/// A 1 is usually a flag, unless other inputs of that name have higher numbers.
fn has_hidden_number(page: &RecordedResponse, name: &str, number: &str) -> bool {
    let inputs = page.inputs.iter().filter(|input| {
        input.name == name && ["hidden", "checkbox"].contains(&input.kind.as_str())
    });
    let values = Vec::from_iter(inputs.map(|input| input.value.as_str()));
    values.contains(&number) && values.iter().any(|value| !["", "0", "1"].contains(value))
}

fn is_redirected(request: &ImportedRequest) -> bool {
    let Some(response) = &request.response else { return false };
    // A permanent redirect only names the page's address.
    if [301, 308].contains(&response.redirect_status.unwrap_or(response.status)) {
        return false;
    }
    let location = response.location().filter(|_| response.is_redirect());
    let Some(target) = location.or(response.final_path.as_deref()) else { return false };
    let without_slash = |path: &str| path.replacen("/?", "?", 1).trim_end_matches('/').to_owned();
    without_slash(path_of(target)) != without_slash(&request.path)
}

fn path_of(location: &str) -> &str {
    split_origin_and_path(location)
        .filter(|_| !location.starts_with('/'))
        .map_or(location, |(_, path)| path)
}

/// `sent` has the request's IDs, with the names of their fields or collections.
fn returns_new_id(
    request: &ImportedRequest,
    sent: &[(String, String)],
    earlier: &[ImportedRequest],
) -> bool {
    let Some(response) = &request.response else {
        return seems_to_create(request);
    };
    let is_created = response.status == 201;
    // In a new database, the order 1 may be for the product 1.
    let was_sent = |id: &str| {
        sent.iter().any(|(name, other)| other == id && (!is_created || is_own_id_name(name)))
    };
    let was_seen = |text: &str| {
        earlier.iter().any(|other| {
            other.path.contains(text)
                || other.response.as_ref().is_some_and(|seen| seen.body.contains(text))
        })
    };

    if let Some((collection, id)) =
        response.location().and_then(|url| list_path_ids(path_of(url)).pop())
    {
        return !was_sent(&id) && (is_created || !was_seen(&format!("{collection}/{id}")));
    }
    if response.final_path.is_some() || response.body.is_empty() {
        return is_created && sent.iter().all(|(name, _)| !is_own_id_name(name));
    }
    let is_old = |id: &str| was_sent(id) || is_distinctive(id) && was_seen(id);
    let ids = Vec::from_iter(response.json.iter().filter(|value| is_id_of_response(value)));
    match ids.iter().find(|value| is_own_id_name(value.name())) {
        Some(own) => !is_old(&own.text),
        None => {
            !ids.is_empty() && ids.iter().all(|id| !is_old(&id.text))
                || is_created && ids.iter().any(|id| !is_old(&id.text))
        }
    }
}

/// A command shows no response. Below an ID, a collection may be a part of that record, as the
/// labels of an issue are.
fn seems_to_create(command: &ImportedRequest) -> bool {
    let mut places = command.outputs.iter().flat_map(|output| &output.place);
    let captures_id = places.any(|place| {
        let name = place.server_name();
        is_own_id_name(name) || is_record_id_name(name) || name == "location"
    });
    let path = strip_query(&command.path).trim_end_matches('/');
    let is_below_id = path.has_placeholder() || !list_path_ids(path).is_empty();
    captures_id || is_collection(last_path_segment(path)) && !is_below_id
}

/// Whether it is an ID of the record that a response returns, perhaps within a wrapper.
fn is_id_of_response(value: &JsonValue) -> bool {
    /// As in GraphQL's `/createNote/note/id`.
    const MAX_DEPTH: usize = 3;
    let depth = value.pointer.split('/').skip(1).filter(|step| !WRAPPERS.contains(step)).count();
    is_record_id_name(value.name()) && !value.is_in_list() && depth <= MAX_DEPTH
}
