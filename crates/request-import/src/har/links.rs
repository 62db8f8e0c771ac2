//! Connects the requests of a recording to the earlier responses whose values they use.

use fwit_plan::json::text_of_value;
use fwit_plan::protocol::edit::{is_literal_id, strip_query};
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{HttpMethod, is_identifier, percent_decode};
use serde_json::Value;

use super::MAX_LATER_REQUESTS;
use super::login::find_login;
use super::response_values::{ResponseValue, ResponseValues};
use crate::id_names::{is_id_or_key_name, is_path_of, referenced_noun};
use crate::imported_request::ImportedRequest;
use crate::lenient_json::parse_lenient_json;
use crate::placeholders::KEY_PLACEHOLDER;
use crate::reference_markers::reference_marker;

/// `responses` has one entry per request. Returns the login, which is removed from the requests.
pub(super) fn connect_responses(
    requests: &mut Vec<ImportedRequest>,
    responses: &[ResponseValues],
) -> Option<ImportedRequest> {
    let login = find_login(requests, responses);
    for (index, values) in responses.iter().enumerate() {
        let Some((request, later)) = requests[index..].split_first_mut() else { continue };
        let later = later.split_at_mut(later.len().min(MAX_LATER_REQUESTS)).0;
        if request.method == Some(HttpMethod::Post) {
            request.id_place = link_items(request, values, later);
            link_references(request, values, later);
        }
    }
    if let Some(login) = &login {
        requests.retain(|request| (&request.origin, &request.path) != (&login.origin, &login.path));
    }
    login
}

/// Marks the fields of later bodies that have the ID of a create's record, such as `boardId`.
fn link_references(
    create: &mut ImportedRequest,
    values: &ResponseValues,
    later: &mut [ImportedRequest],
) {
    let is_id = |place: &CaptureSpec| matches!(place, CaptureSpec::Pointer(pointer) if pointer.ends_with("/id"));
    let returned = values.iter().find(|ResponseValue { place, .. }| {
        create.id_place.as_ref().map_or(is_id(place), |known| known == place)
    });
    let Some(ResponseValue { place, text: id }) = returned else { return };
    for body in later
        .iter_mut()
        .filter_map(|request| request.body.as_mut())
        .filter(|body| body.contains(id))
    {
        let Some(Value::Object(mut fields)) = parse_lenient_json(body) else { continue };
        let reference = fields.iter_mut().find_map(|(name, value)| {
            let noun = referenced_noun(name).filter(|noun| is_path_of(noun, &create.path))?;
            (text_of_value(value).0 == *id).then_some((format!("{noun}_id"), value))
        });
        let Some((name, value)) = reference.filter(|(name, _)| is_identifier(name)) else {
            continue;
        };
        let encoder = if value.as_str() == Some(id) { "" } else { "|typed" };
        *value = format!("{}{encoder}}}", reference_marker(&name)).into();
        *body = fwit_plan::json::to_compact_string(&fields);
        create.reference_name = Some(name);
        create.id_place = Some(place.clone());
    }
}

/// Where a create's response has the ID by which later requests address its item.
fn link_items(
    create: &ImportedRequest,
    values: &ResponseValues,
    later: &mut [ImportedRequest],
) -> Option<CaptureSpec> {
    let collection = format!("{}/", strip_query(&create.path).trim_end_matches('/'));
    let names_id = |place: &CaptureSpec| matches!(place, CaptureSpec::Pointer(pointer) if pointer.rsplit('/').next().is_some_and(is_id_or_key_name));
    let mut found = None;
    for request in later {
        let Some(id) =
            request.path.strip_prefix(&collection).and_then(|rest| rest.split(['/', '?']).next())
        else {
            continue;
        };
        let decoded = percent_decode(id);
        // A name that the client has chosen is no returned ID.
        let is_own =
            create.body.as_ref().is_some_and(|body| body.contains(&format!("\"{decoded}\"")));
        let places = values.iter().filter(|value| {
            !is_own && !id.is_empty() && (value.text == id || value.text == decoded)
        });
        let Some(ResponseValue { place, .. }) = places.min_by_key(|value| !names_id(&value.place))
        else {
            continue;
        };
        found.get_or_insert(place.clone());
        if !is_literal_id(id) {
            request
                .path
                .replace_range(collection.len()..collection.len() + id.len(), KEY_PLACEHOLDER);
        }
    }
    found
}
