//! Reads the records in a request's JSON body.

use fwit_plan::protocol::file::OperationSpec;
use serde_json::{Map, Value};

use crate::placeholders::Placeholders;

/// Fields by which an upsert may find a record.
pub(crate) const IDENTIFYING_FIELDS: [&str; 11] =
    ["_id", "code", "email", "id", "key", "name", "sku", "slug", "uid", "username", "uuid"];

/// The records in a JSON body: the body itself or the items of a list, also within a wrapper such
/// as `{"user": …}`.
pub(crate) fn records_in_body(body: &mut Value) -> Vec<&mut Map<String, Value>> {
    match body {
        Value::Array(items) => items.iter_mut().filter_map(Value::as_object_mut).collect(),
        Value::Object(members) => match members.values().next() {
            Some(Value::Object(_) | Value::Array(_)) if members.len() == 1 => {
                members.values_mut().flat_map(records_in_body).collect()
            }
            // The `id` of JSON-RPC is that of the request.
            _ if members.contains_key("jsonrpc") => Vec::new(),
            _ => vec![members],
        },
        _ => Vec::new(),
    }
}

pub(crate) fn record_fields(
    spec: &mut OperationSpec,
) -> impl Iterator<Item = (&String, &mut Value)> {
    spec.request.body.iter_mut().flat_map(records_in_body).flatten()
}

pub(crate) fn literal_text(value: &Value) -> Option<String> {
    match value {
        Value::Number(number) => Some(number.to_string()),
        _ => value
            .as_str()
            .filter(|text| !text.is_empty() && !text.has_placeholder())
            .map(Into::into),
    }
}
