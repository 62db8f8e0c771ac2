//! Finds the token and the IDs that the later requests of a recording took from its responses.

use fwit_plan::json::{parse_keeping_digits, text_of_value};
use fwit_plan::protocol::edit::{is_literal_id, strip_query};
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{HttpMethod, is_identifier, percent_decode};
use fwit_plan::secret::is_secret_name;
use serde_json::Value;

use crate::ImportedRequest;
use crate::auth::auth_spec_from_header;
use crate::lenient_json::parse_lenient_json;
use crate::response_variables::reference_marker;
use crate::urls::{is_id_or_key_name, is_path_of, referenced_noun};

/// Maximum depth of the objects in a response that are searched.
const MAX_DEPTH: usize = 3;
/// A shorter value may be in a response by chance.
const MIN_TOKEN_BYTES: usize = 8;
/// Bounds the time for a long recording: the requests that are searched after each response.
const MAX_LATER_REQUESTS: usize = 500;

/// The values in a recorded response, with their places. The outer ones come first.
pub(super) type ResponseValues = Vec<(CaptureSpec, String)>;

pub(super) fn list_response_values(text: &str, headers: &[(&str, &str)]) -> ResponseValues {
    let json = parse_keeping_digits(text).unwrap_or_default();
    let mut values = Vec::new();
    let mut level = vec![(String::new(), &json)];
    for _ in 0..MAX_DEPTH {
        let objects =
            level.iter().filter_map(|(pointer, value)| Some((pointer, value.as_object()?)));
        let members = objects.flat_map(|(pointer, members)| {
            members.iter().map(move |(name, value)| {
                (format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1")), value)
            })
        });
        level = members.collect();
        let scalars =
            level.iter().filter(|(_, value)| matches!(value, Value::String(_) | Value::Number(_)));
        values.extend(scalars.map(|(pointer, value)| {
            (CaptureSpec::Pointer(pointer.clone()), text_of_value(value).0.into())
        }));
    }
    for (name, value) in headers {
        let is_location = name.eq_ignore_ascii_case("location");
        let separator = if is_location { '/' } else { ' ' };
        let last =
            strip_query(value).trim_end_matches('/').rsplit(separator).next().unwrap_or_default();
        if is_location || is_secret_name(name) {
            values.push((CaptureSpec::Header((*name).into()), last.into()));
        }
    }
    values
}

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

/// The first request whose response has the token of later ones, with its `token` set.
pub(super) fn find_login(
    requests: &[ImportedRequest],
    responses: &[ResponseValues],
) -> Option<ImportedRequest> {
    requests.iter().zip(responses).enumerate().find_map(|(index, (request, values))| {
        // A request that has a token itself renews it.
        let has_token = request.headers.iter().any(|(_, value)| value.starts_with("Bearer "));
        if request.method != Some(HttpMethod::Post) || has_token {
            return None;
        }
        let later = &requests[index + 1..requests.len().min(index + 1 + MAX_LATER_REQUESTS)];
        Some(ImportedRequest { token: Some(find_token(values, later)?), ..request.clone() })
    })
}

fn find_token(values: &ResponseValues, later: &[ImportedRequest]) -> Option<CaptureSpec> {
    let headers = later.iter().flat_map(|request| &request.headers);
    headers
        .filter(|(name, _)| is_secret_name(name) && !name.to_ascii_lowercase().contains("srf"))
        .find_map(|(name, value)| {
            let token = value.strip_prefix(&auth_spec_from_header(name, value).prefix)?;
            let found =
                values.iter().find(|(_, value)| value == token && token.len() >= MIN_TOKEN_BYTES);
            found.map(|(place, _)| place.clone())
        })
}

/// Marks the fields of later bodies that have the ID of a create's record, such as `boardId`.
fn link_references(
    create: &mut ImportedRequest,
    values: &ResponseValues,
    later: &mut [ImportedRequest],
) {
    let is_id = |place: &CaptureSpec| matches!(place, CaptureSpec::Pointer(pointer) if pointer.ends_with("/id"));
    let returned = values
        .iter()
        .find(|(place, _)| create.id_place.as_ref().map_or(is_id(place), |known| known == place));
    let Some((place, id)) = returned else { return };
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
        let places = values
            .iter()
            .filter(|(_, value)| !is_own && !id.is_empty() && (value == id || *value == decoded));
        let Some((place, _)) = places.min_by_key(|(place, _)| !names_id(place)) else { continue };
        found.get_or_insert(place.clone());
        if !is_literal_id(id) {
            request.path.replace_range(collection.len()..collection.len() + id.len(), "${key}");
        }
    }
    found
}
