//! Applies the links of a recording to a mix, whose requests get their IDs from pools and from the setup.

use fwit_plan::protocol::edit::{is_literal_id, strip_query};
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{HttpMethod, is_identifier};

use crate::fields::{FieldPlace, list_fields, replace_fields};
use crate::flow::link_values;
use crate::id_names::{is_path_of, referenced_noun};
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::placeholders::{KEY_PLACEHOLDER, reference_marker};
use crate::response_variables::ValueOwner;

/// Bounds the time for a long recording. The requests of a mix repeat.
const MAX_LINKED_REQUESTS: usize = 5_000;

pub(crate) fn link_created_records(requests: &mut [ImportedRequest]) {
    let mut linked = Vec::from_iter(requests.iter().take(MAX_LINKED_REQUESTS).cloned());
    // Only a create fills a pool.
    for request in linked.iter_mut().filter(|request| request.method != Some(HttpMethod::Post)) {
        request.response = None;
    }
    link_values(&mut linked, &mut Notes::default());

    for (index, create) in linked.iter().enumerate() {
        let is_recorded = create
            .response
            .as_ref()
            .is_some_and(|response| !response.body.is_empty() || response.location().is_some());
        for output in create
            .outputs
            .iter()
            .filter(|output| is_recorded && output.owner == ValueOwner::Response)
        {
            let place = match &output.place {
                Some(place @ CaptureSpec::Pointer(_)) => place.clone(),
                Some(CaptureSpec::Location(_)) => CaptureSpec::Header("Location".into()),
                _ => continue,
            };
            for (later, user) in linked
                .iter()
                .enumerate()
                .skip(index + 1)
                .filter(|(_, user)| user.contains(&output.marker))
            {
                let Ok([raw_create, raw]) = requests.get_disjoint_mut([index, later]) else {
                    continue;
                };
                if raw_create.id_place.as_ref().is_some_and(|known| *known != place) {
                    break;
                }
                let is_item = user.path.starts_with(&(collection_of(create) + &output.marker));
                if is_item {
                    replace_item_id(raw, collection_of(create).matches('/').count());
                }
                let reference = replace_reference(raw, user, create, &output.marker);
                if is_item || reference.is_some() {
                    raw_create.id_place = Some(place.clone());
                }
                raw_create.reference_name = reference.or(raw_create.reference_name.take());
            }
        }
    }
}

fn collection_of(create: &ImportedRequest) -> String {
    format!("{}/", strip_query(&create.path).trim_end_matches('/'))
}

/// The mix recognizes numbers and UUIDs by itself.
fn replace_item_id(request: &mut ImportedRequest, segment: usize) {
    let path = strip_query(&request.path);
    let segments = path.split('/').enumerate().map(|(index, id)| {
        if index == segment && !is_literal_id(id) { KEY_PLACEHOLDER } else { id }
    });
    request.path = Vec::from_iter(segments).join("/") + &request.path[path.len()..];
}

/// Marks the field of a body, such as `boardId`, that has the marker in its `linked` copy. Returns the
/// name of the reference.
fn replace_reference(
    request: &mut ImportedRequest,
    linked: &ImportedRequest,
    create: &ImportedRequest,
    marker: &str,
) -> Option<String> {
    let fields = list_fields(linked, FieldPlace::Body);
    let (field, _) = fields.iter().find(|(_, value)| value.starts_with(marker))?;
    let name = referenced_noun(field).filter(|noun| is_path_of(noun, &create.path))? + "_id";
    if !is_identifier(&name) || fields.iter().filter(|(other, _)| other == field).count() > 1 {
        return None;
    }
    replace_fields(request, &mut |found| {
        (found.place == FieldPlace::Body && found.name == field).then(|| reference_marker(&name))
    });
    Some(name)
}
