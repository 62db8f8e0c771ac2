//! Replaces an ID that the client has chosen by the key, so that the requests use new records.

use fwit_plan::protocol::edit::{strip_query, unused_pool_name, use_pool};
use fwit_plan::protocol::file::{KeySelectionSpec, OperationSpec, ProtocolFile};
use fwit_plan::protocol::{HttpMethod, OperationKind};

use crate::body_records::{IDENTIFYING_FIELDS, literal_text, record_fields};
use crate::id_names::{is_id_or_key_name, letters_in_lower_case};
use crate::notes::Notes;
use crate::placeholders::KEY_PLACEHOLDER;

/// Where a create has an ID in its body, and a path has the same one, uses `${key}` in both.
pub(super) fn replace_client_chosen_ids(file: &mut ProtocolFile, notes: &mut Notes) {
    for create in 0..file.operations.len() {
        let mut spec = file.operations[create].clone();
        if spec.kind != OperationKind::Write
            || spec.has_named_pool()
            || ![HttpMethod::Post, HttpMethod::Put].contains(&spec.request.method)
        {
            continue;
        }
        let Some(ClientChosenId { field, id, collection }) =
            find_client_chosen_id(&mut spec, &file.operations)
        else {
            continue;
        };
        let pool = unused_pool_name(file, &collection);
        for (op, spec) in file.operations.iter_mut().enumerate() {
            match path_with_key(spec, &collection, &id) {
                Some(path) => spec.request.path = path,
                None if op == create => {}
                None => continue,
            }
            let ids = record_fields(spec).filter(|(name, value)| {
                **name == field && literal_text(value).as_ref() == Some(&id)
            });
            ids.for_each(|(_, value)| *value = KEY_PLACEHOLDER.into());
            use_pool(spec, &pool);
        }
        file.operations[create].key = KeySelectionSpec::Fresh;
        notes.push(format!("“{id}” became ${{key}} in the field “{field}” and in the paths, so that the requests use new records. Keys are text, not numbers."));
    }
}

/// An ID that a create has in its body, and another request in its path.
struct ClientChosenId {
    field: String,
    id: String,
    /// The path below which the record is addressed.
    collection: String,
}

fn find_client_chosen_id(
    create: &mut OperationSpec,
    operations: &[OperationSpec],
) -> Option<ClientChosenId> {
    let path = strip_query(&create.request.path).trim_end_matches('/').to_string();
    for (name, value) in record_fields(create) {
        let may_be_id = value.is_string()
            || is_id_or_key_name(name)
            || IDENTIFYING_FIELDS.contains(&name.as_str());
        let Some(id) = literal_text(value).filter(|_| may_be_id) else { continue };
        let collection = path.strip_suffix(&format!("/{id}")).unwrap_or(&path);
        if collection.is_empty() || (!value.is_string() && names_other_record(name, collection)) {
            continue;
        }
        let is_addressed =
            operations.iter().any(|other| path_with_key(other, collection, &id).is_some());
        // If a POST creates the collection's records, a request with the ID in its path is an update.
        let is_update = collection != path
            && operations.iter().any(|other| {
                other.request.method == HttpMethod::Post
                    && other.request.path.trim_end_matches('/') == collection
            });
        if is_addressed && !is_update {
            return Some(ClientChosenId { field: name.clone(), id, collection: collection.into() });
        }
    }
    None
}

/// `userId` in a new post is not the post's ID, even if both are 1.
fn names_other_record(field: &str, collection: &str) -> bool {
    letters_in_lower_case(field).strip_suffix("id").is_some_and(|owner| {
        // The start of `uid` or `uuid` is no noun.
        owner.len() > 2 && !letters_in_lower_case(collection).contains(owner)
    })
}

/// An operation's path with `${key}` in place of this ID of a collection, if it has that.
fn path_with_key(spec: &OperationSpec, collection: &str, id: &str) -> Option<String> {
    let rest = spec.request.path.strip_prefix(collection)?.strip_prefix('/')?.strip_prefix(id)?;
    (!spec.has_named_pool() && (rest.is_empty() || rest.starts_with(['/', '?'])))
        .then(|| format!("{collection}/${{key}}{rest}"))
}
