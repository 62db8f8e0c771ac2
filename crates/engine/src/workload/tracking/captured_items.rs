//! Turns the values that a response has returned into items of a named pool.

use std::cell::RefCell;
use std::rc::Rc;

use fwit_plan::protocol::{CapturedValues, Operation, OperationKind, percent_decode};

use crate::environment::{Clock, Transport};
use crate::load::request_generator::{GeneratedRequest, UNKNOWN_VERSION};
use crate::request::exchange::Exchange;
use crate::request::operation_request::OperationRequest;
use crate::run_state::SharedRunState;
use crate::workload::pool_item::{ItemId, ItemOrigin, PoolItem, SharedPoolItem};

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Updates the item that the request addressed. Without one, returns new items.
    pub(super) fn store_captured_values(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> Vec<SharedPoolItem> {
        let (Ok(captured), Some(values)) = (&exchange.captured, &request.values) else {
            return Vec::new();
        };
        let version = self.protocol.extract_version(chosen.op, exchange.success_text());
        if let Some(item) = request.item() {
            update_item(&mut item.borrow_mut(), captured, version);
            return Vec::new();
        }

        let operation = request.operation;
        let all_values = [values.pass_values(), captured.values.clone()].concat();
        let mut keys = match (&operation.create.id_name, operation.key_source()) {
            (Some(name), _) => {
                latest_value(&all_values, name).map(std::slice::from_ref).unwrap_or_default()
            }
            (None, Some(_)) => &captured.keys,
            (None, None) => std::slice::from_ref(&chosen.key),
        };
        if operation.kind == OperationKind::Read {
            // Of a list, a client remembers only the last keys.
            keys = &keys[keys.len().saturating_sub(self.plan.keys.known as usize)..];
        }

        let mut rows = values.rows.borrow().clone();
        rows.retain(|(file, _)| operation.addresses_row_of(file));
        let parents = parent_ids(operation, &all_values);
        let captured_id = id_from_captures(operation, captured);
        let tenant = tenant_of_new_record(request, exchange.status(), &rows);
        let new_item = |key: &String| {
            let text = captured_id.as_ref().unwrap_or(key).clone();
            PoolItem {
                key: key.clone(),
                tracked_key: tenant.as_ref().map(|tenant| format!("{key}\n{tenant}")),
                origin: item_origin(&text, chosen, request, exchange.status()),
                id: ItemId {
                    pool: operation.named_pool(),
                    owner: request.identity.index(),
                    text,
                    parents: parents.clone(),
                    rows: rows.clone(),
                },
                is_duplicate: false,
                is_cell: values.has_cell(key),
                version: version.clone().unwrap_or_else(|| UNKNOWN_VERSION.into()),
                captured: all_values.clone(),
                rows: if values.is_in_pass() { values.rows.borrow().clone() } else { rows.clone() },
            }
        };
        keys.iter().map(|key| Rc::new(RefCell::new(new_item(key)))).collect()
    }
}

fn update_item(item: &mut PoolItem, captured: &CapturedValues, version: Option<String>) {
    item.captured.retain(|(name, _)| captured.values.iter().all(|(new, _)| new != name));
    item.captured.extend_from_slice(&captured.values);
    if let Some(version) = version {
        item.version = version;
    }
}

fn latest_value<'a>(values: &'a [(String, String)], name: &str) -> Option<&'a String> {
    values.iter().rfind(|(other, _)| other == name).map(|(_, value)| value)
}

/// The values besides its own ID by which a delete addresses a record.
fn parent_ids(operation: &Operation, values: &[(String, String)]) -> Vec<String> {
    let Some(id_name) = &operation.create.id_name else { return Vec::new() };
    let names = operation.create.id_captures.iter().filter(|name| *name != id_name);
    names.filter_map(|name| latest_value(values, name)).cloned().collect()
}

/// The captured values by which a delete addresses a record, if none of them is named as its ID.
fn id_from_captures(operation: &Operation, captured: &CapturedValues) -> Option<String> {
    if operation.create.id_name.is_some() {
        return None;
    }
    let ids =
        captured.values.iter().filter(|(name, _)| operation.create.id_captures.contains(name));
    ids.map(|(_, value)| value.clone()).reduce(|path, id| path + "/" + &id)
}

/// Each user may have IDs of its own, so a new record can have the ID of another user's. `None` if
/// the record may not be new: equal IDs then stand for one record.
fn tenant_of_new_record(
    request: &OperationRequest<'_>,
    status: u16,
    rows: &[(String, usize)],
) -> Option<String> {
    let OperationRequest { operation, identity, .. } = request;
    let is_new = status == 201 || operation.create.always_creates;
    let has_tenant = identity.client.is_some() || !rows.is_empty();
    (is_new && has_tenant && operation.key_source().is_some())
        .then(|| format!("{} {rows:?}", identity.index()))
}

fn item_origin(
    id: &str,
    chosen: &GeneratedRequest,
    request: &OperationRequest<'_>,
    status: u16,
) -> ItemOrigin {
    let OperationRequest { operation, http, values, .. } = request;
    let Some(values) = values.as_ref().filter(|_| operation.kind == OperationKind::Write) else {
        return ItemOrigin::Listed;
    };
    if values.unique_values.borrow().iter().chain([&chosen.key]).any(|value| id.contains(value)) {
        return ItemOrigin::Generated;
    }
    let is_in_request = || {
        values.has_cell(id)
            || [&percent_decode(&http.path), &*http.body].iter().any(|text| {
                text.split(|c: char| !c.is_alphanumeric() && !id.contains(c)).any(|word| word == id)
            })
    };
    ItemOrigin::Returned {
        op: chosen.op,
        has_status_201: status == 201,
        filled_columns: if operation.create.always_creates {
            0
        } else {
            values.filled_columns.get()
        },
        is_supplied: operation.create.supplies_id && is_in_request(),
        is_literal_or_cell: values.has_cell(id) || operation.has_literal(id),
    }
}
