//! Links operations through a pool, so that they use the keys that one of them gets in its
//! responses.

use std::ops::Range;

use serde_json::Value;

use crate::json::digits_of_placeholder;
use crate::protocol::file::{
    BLOBS_POOL, CaptureSpec, KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile, VALUES_POOL,
};
use crate::protocol::http_method::HttpMethod;
use crate::protocol::id_syntax::is_literal_id;
use crate::protocol::operation_kind::OperationKind;
use crate::protocol::path_parts::strip_query;
use crate::protocol::placeholder::is_identifier;
use crate::protocol::request_verbs::removes_item;
use crate::protocol::template_text::{KEY_NUMBER_PLACEHOLDER, KEY_PLACEHOLDER, mentions_key};

/// Makes an operation take its key from the response, and the operations on its items use these
/// keys. If no path begins like its own, these are all other operations that have a key.
pub fn take_key_from_response(file: &mut ProtocolFile, provider: usize, place: CaptureSpec) {
    let Some(pool) = make_key_provider(file, provider, place) else { return };
    link_item_operations(file, provider);
    if file.operations.iter().filter(|spec| spec.pool == pool).count() == 1 {
        let unlinked = file
            .operations
            .iter_mut()
            .filter(|spec| !spec.has_named_pool() && mentions_key(&spec.request.path));
        unlinked.for_each(|spec| use_pool(spec, &pool));
    }
}

/// Gives an operation `key_from` and a pool. Returns the pool's name.
pub fn make_key_provider(
    file: &mut ProtocolFile,
    provider: usize,
    place: CaptureSpec,
) -> Option<String> {
    let spec = file.operations.get(provider)?;
    let pool = if spec.fills_named_pool() {
        spec.pool.clone()
    } else {
        unused_pool_name(file, &spec.request.path)
    };
    let spec = file.operations.get_mut(provider)?;
    spec.key = if spec.kind == OperationKind::Read {
        KeySelectionSpec::Any
    } else {
        KeySelectionSpec::Fresh
    };
    spec.pool = pool.clone();
    spec.key_from = Some(place);
    Some(pool)
}

pub fn unused_pool_name(file: &ProtocolFile, path: &str) -> String {
    let last = strip_query(path).rsplit('/').find(|segment| is_identifier(segment));
    let base =
        last.filter(|name| ![VALUES_POOL, BLOBS_POOL, NO_POOL].contains(name)).unwrap_or("items");
    let mut names =
        std::iter::once(base.to_string()).chain((2..).map(|number| format!("{base}_{number}")));
    names.find(|name| file.operations.iter().all(|spec| spec.pool != *name)).unwrap_or_default()
}

/// How an operation on existing items selects its key.
pub fn known_key_selection(spec: &OperationSpec) -> KeySelectionSpec {
    if removes_item(spec) { KeySelectionSpec::Forget } else { KeySelectionSpec::Known }
}

/// Makes an operation use the keys of a pool.
pub fn use_pool(spec: &mut OperationSpec, pool: &str) {
    spec.key = known_key_selection(spec);
    spec.pool = pool.into();
    spec.request.path = spec.request.path.replace(KEY_NUMBER_PLACEHOLDER, KEY_PLACEHOLDER);
}

/// If an operation addresses one item of the collection that `provider` creates items in, the
/// range of its ID in the path. `/silence/1` also belongs to `/silences`.
pub fn item_id_in_path(provider: &OperationSpec, spec: &OperationSpec) -> Option<Range<usize>> {
    let collection =
        strip_query(&provider.request.path).trim_end_matches('/').trim_end_matches('s');
    let path = &spec.request.path;
    let rest = path.strip_prefix(collection)?.trim_start_matches('s').strip_prefix('/')?;
    let id = rest.split(['/', '?']).next()?;
    let is_key = [KEY_PLACEHOLDER, KEY_NUMBER_PLACEHOLDER].contains(&id);
    let is_example_id = is_literal_id(id) && !mentions_key(path);
    let is_id = is_key || is_example_id;
    let start = path.len() - rest.len();
    (is_id && !spec.has_named_pool()).then_some(start..start + id.len())
}

/// Makes the operations on the items of a provider's collection use its keys.
pub fn link_item_operations(file: &mut ProtocolFile, provider: usize) {
    let Some(provider) = file.operations.get(provider).cloned() else { return };
    for spec in &mut file.operations {
        let Some(id) = item_id_in_path(&provider, spec) else { continue };
        spec.request.path.replace_range(id, KEY_PLACEHOLDER);
        if let Some(id) = spec.request.body.as_mut().and_then(|body| body.get_mut("id")) {
            replace_id_by_key(id);
        }
        use_pool(spec, &provider.pool);
    }
}

/// Chooses an operation's key and pool again, after its request or the pools have changed.
pub fn update_key_selection(file: &mut ProtocolFile, operation: usize) {
    let providers: Vec<OperationSpec> =
        file.operations.iter().filter(|spec| spec.fills_named_pool()).cloned().collect();
    let Some(spec) = file.operations.get_mut(operation) else { return };
    let is_plain = matches!(
        spec.key,
        KeySelectionSpec::Any | KeySelectionSpec::Known | KeySelectionSpec::Forget
    );
    if !is_plain || spec.fills_named_pool() || spec.pool == BLOBS_POOL {
        return;
    }
    let has_key = spec.request.mentions_key();
    let has_captured_value =
        |provider: &OperationSpec| provider.capture.keys().any(|name| spec.request.mentions(name));
    let current = providers
        .iter()
        .find(|provider| provider.pool == spec.pool && (has_key || has_captured_value(provider)));
    spec.pool = if has_key { VALUES_POOL } else { NO_POOL }.into();
    let of_collection =
        providers.iter().find(|provider| has_key && item_id_in_path(provider, spec).is_some());
    let needs_existing_key = spec.kind == OperationKind::Read
        || spec.request.method == HttpMethod::Delete
        || spec.request.mentions("version");
    match of_collection.or(current) {
        Some(provider) => use_pool(spec, &provider.pool),
        None if has_key && needs_existing_key => use_pool(spec, VALUES_POOL),
        None => spec.key = KeySelectionSpec::Any,
    }
}

/// Another example ID in a body would address another record than the path does.
fn replace_id_by_key(id: &mut Value) {
    let is_number = id.is_number() || id.as_str().and_then(digits_of_placeholder).is_some();
    if is_number {
        *id = "${key|typed}".into();
    } else if id.is_string() {
        *id = KEY_PLACEHOLDER.into();
    }
}
