//! Derives from the operations of a pool how to judge the IDs that each of them returns.

use super::Operation;
use super::encoding::PlaceholderEncoding;
use super::file::OperationSpec;
use super::operation::CreateTraits;
use super::path_parts::last_segment;
use super::placeholder::Placeholder;
use super::template::TextTemplate;
use super::template_text::KEY_PLACEHOLDER_START;
use super::value_source::{is_supplied, supplies_id};

pub(super) fn assign_create_traits(specs: &[OperationSpec], operations: &mut [Operation]) {
    for (op, spec) in specs.iter().enumerate().take(operations.len()) {
        let pool = || specs.iter().zip(&*operations).filter(|(other, _)| other.pool == spec.pool);
        let traits = CreateTraits {
            always_creates: spec.always_creates,
            has_supplied_values: operations[op].request.placeholders().any(|(found, encoder)| {
                is_supplied(found) || encoder == PlaceholderEncoding::Number
            }),
            supplies_id: supplies_id(spec),
            id_captures: pool().flat_map(|(_, other)| captures_deleted_by(other, spec)).collect(),
            id_name: None,
            read: None,
            collections: pool().filter_map(|(other, _)| segment_before_key(other)).collect(),
        };
        operations[op].create = traits;
    }
}

/// The captures of `create` by which an operation deletes an item, if it does so without the key.
fn captures_deleted_by(operation: &Operation, create: &OperationSpec) -> Vec<String> {
    if !operation.is_delete() || operation.sends_key() {
        return Vec::new();
    }
    let templates = [&operation.request.path, &operation.request.body].into_iter();
    let names =
        templates.flat_map(TextTemplate::placeholders).filter_map(|(found, _)| match found {
            Placeholder::Named(name) if create.capture.contains_key(name) => Some(name.clone()),
            _ => None,
        });
    names.collect()
}

/// `items` for the path `/items/${key}`.
fn segment_before_key(spec: &OperationSpec) -> Option<String> {
    let (before, _) = spec.request.path.split_once(&format!("/{KEY_PLACEHOLDER_START}"))?;
    Some(last_segment(before).into())
}
