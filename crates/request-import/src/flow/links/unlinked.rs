//! Checks the IDs that stay literal although an earlier response has them.

use fwit_plan::protocol::OperationKind;
use fwit_plan::protocol::edit::is_literal_id;
use fwit_plan::secret::is_secret_name;

use super::earlier::{Exchange, recent_responses};
use crate::flow::fields::{Field, FieldPlace, list_fields};
use crate::flow::operation::preview_operation;
use crate::id_names::is_id_or_key_name;
use crate::imported_request::ImportedRequest;
use crate::json_values::JsonValue;
use crate::placeholders::Placeholders;

/// Whether a write still has a literal `id` that a response has shown, whatever the write is called.
pub(super) fn changes_recorded_record(
    request: &ImportedRequest,
    earlier: &[ImportedRequest],
) -> bool {
    let fields = list_fields(request, FieldPlace::Body);
    let was_returned = |id: &str| {
        let mut values = recent_responses(earlier).flat_map(|exchange| &exchange.response.json);
        values.any(|value| value.text == id && value.pointer.ends_with("/id"))
    };
    // The `id` of JSON-RPC is that of the request, and a path with a link names its record itself.
    let has_other_target =
        fields.iter().any(|(name, _)| name == "jsonrpc") || request.path.has_placeholder();
    let kind = || preview_operation(request).kind;
    !has_other_target
        && fields.iter().any(|(name, value)| name == "id" && was_returned(value))
        && kind() == OperationKind::Write
}

/// A note for a short ID outside of a path, which an earlier write may have returned.
pub(super) fn describe_short_id(
    field: &Field<'_>,
    label: &str,
    earlier: &[ImportedRequest],
) -> Option<String> {
    if !is_literal_id(field.value) || !is_id_or_key_name(field.name) || is_secret_name(field.name) {
        return None;
    }
    let (source, found) = recent_responses(earlier)
        .filter_map(|Exchange { request, response, .. }| {
            let is_id = |value: &&JsonValue| {
                value.pointer.rsplit('/').next().is_some_and(is_id_or_key_name)
            };
            Some((
                request,
                response.json.iter().filter(is_id).find(|value| value.text == field.value)?,
            ))
        })
        .last()?;
    Some(format!(
        "Not linked, because it may be equal by chance: {} = {} in {label}. If it comes from {} of {}, add a capture.",
        field.name,
        field.value,
        found.pointer,
        source.label()
    ))
}
