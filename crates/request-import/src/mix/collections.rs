//! Connects the operations on single items to the create of their collection.

use fwit_plan::protocol::edit::{item_id_in_path, link_item_operations, make_key_provider};
use fwit_plan::protocol::file::{CaptureSpec, OperationSpec, ProtocolFile};
use fwit_plan::protocol::{HttpMethod, OperationKind};

use crate::notes::Notes;
use crate::placeholders::Placeholders;
use crate::urls::last_path_segment;

/// Where a POST creates items of a collection and other requests address one, takes the item's ID
/// from the response. `id_place` returns its place for an operation's name.
pub(super) fn connect_collections(
    file: &mut ProtocolFile,
    id_place: &dyn Fn(&str) -> Option<CaptureSpec>,
    notes: &mut Notes,
) {
    let mut candidates: Vec<usize> = (0..file.operations.len()).collect();
    // The items of a nested collection are also below the outer one.
    candidates.sort_by_key(|op| std::cmp::Reverse(file.operations[*op].request.path.len()));
    for provider in candidates {
        let spec = &file.operations[provider];
        // With a key in the request, the client names the item. `_doc` is Elasticsearch's.
        let creates = spec.request.method == HttpMethod::Post
            && spec.kind == OperationKind::Write
            && !spec.has_named_pool()
            && !spec.request.uses_key()
            && !last_path_segment(&spec.request.path).starts_with('_');
        if creates
            && file.operations.iter().any(|other| item_id_in_path(spec, other).is_some())
            && let Some(place) = id_place(&spec.name)
        {
            notes.push(format!(
                "Requests for one item use the ID that {} returns. fwit expects it at {place}: change “key_from” if it is elsewhere.",
                spec.request.label()
            ));
            make_key_provider(file, provider, place);
            link_item_operations(file, provider);
        }
        share_pool_with_equal_creates(file, provider);
    }
    // Requests that differed only in their IDs are equal now.
    let operations = std::mem::take(&mut file.operations);
    for spec in operations {
        if !spec.has_named_pool()
            || file.operations.iter().all(|other| other.request != spec.request)
        {
            file.operations.push(spec);
        }
    }
}

/// Creates that differ only in their bodies return their IDs alike.
fn share_pool_with_equal_creates(file: &mut ProtocolFile, provider: usize) {
    let create = file.operations[provider].clone();
    if create.kind != OperationKind::Write || create.key_from.is_none() {
        return;
    }
    let is_equal = |spec: &&mut OperationSpec| {
        (spec.kind, spec.request.method, &spec.request.path)
            == (create.kind, create.request.method, &create.request.path)
            && !spec.has_named_pool()
            && !spec.request.uses_key()
    };
    for spec in file.operations.iter_mut().filter(is_equal) {
        spec.key = create.key;
        spec.pool = create.pool.clone();
        spec.key_from = create.key_from.clone();
        spec.capture = create.capture.clone();
    }
}
