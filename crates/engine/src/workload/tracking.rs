//! Records what an operation has changed, for the verification, the pools and the cleanup.

use std::cell::RefCell;
use std::rc::Rc;

use fwit_plan::protocol::{
    CapturedValues, CleanupRule, CreateTraits, Operation, OperationKind, ValueText,
};

use fwit_plan::secret::looks_like_token;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::workload::RemainingReason;

use super::labels::ResultLabels;
use super::returned_ids::ReturnedIds;
use super::session::WrittenRecord;
use crate::consistency::history::{MAX_TRACKED_KEYS, WriteInProgress};
use crate::consistency::linearizability::TimedOperation;
use crate::environment::{Clock, Transport};
use crate::load::request_generator::{GeneratedRequest, UNKNOWN_VERSION};
use crate::records::ledger::CompletedCreate;
use crate::records::{ItemId, ItemOrigin, PoolItem, SharedPoolItem};
use crate::request::exchange::{Exchange, OperationRequest};
use crate::request::unmeasured::RetryPolicy;
use crate::request::write_effect::may_have_taken_effect;
use crate::run_state::SharedRunState;

#[derive(Debug)]
pub(crate) struct WriteTracker<'a, T, C> {
    run: &'a SharedRunState<T, C>,
}

impl<'a, T: Transport, C: Clock> WriteTracker<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        WriteTracker { run }
    }

    /// A trial sends each request once.
    pub fn may_repeat_create(&self, op: usize) -> bool {
        !self.run.session.is_trial() && self.run.workload.record_policies[op].may_be_repeated
    }

    fn is_cleaned_up(&self, op: usize) -> bool {
        self.run.workload.record_policies[op].is_cleaned_up
    }

    /// Call it before the request is sent, because its response may never arrive.
    pub fn record_operation_start(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        write: TimedOperation,
    ) -> Option<WriteInProgress> {
        let operation = request.operation;
        if let Some(item) = request.item() {
            self.remember_for_read_back(operation, item);
            if operation.is_delete() {
                self.run.session.ledger.borrow_mut().record_delete_start(&item.borrow().id);
            }
        }
        if self.is_cleaned_up(chosen.op) {
            self.run.session.created.borrow_mut().record_write_start(
                chosen.op,
                operation,
                &chosen.key,
                write.node,
            );
        }
        match operation.key_source() {
            None => self.run.recording.history.borrow_mut().record_write_start(
                operation,
                chosen.history_key(),
                &chosen.value,
                write,
            ),
            Some(_) => None,
        }
    }

    /// Returns the items that the response adds to a pool. If it lacks a value to capture, or is an
    /// unexpected miss, the request has failed.
    pub fn record_operation_end(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        write: TimedOperation,
        exchange: &mut Exchange,
    ) -> Vec<SharedPoolItem> {
        if let Err(problem) = &exchange.captured {
            exchange.reject_response(problem.clone());
        } else if self.run.is_unexpected_miss(request, exchange) {
            exchange.reject_miss();
        }
        let operation = request.operation;
        let items = match operation.named_pool() {
            Some(_) => self.record_items(chosen, request, write, exchange),
            None => Vec::new(),
        };
        if self.is_cleaned_up(chosen.op) {
            let mut created = self.run.session.created.borrow_mut();
            let (outcome, status) = (exchange.write_outcome(), exchange.status());
            created.record_write_end(chosen.op, operation, &chosen.key, outcome, status);
            if exchange.proven_outcome() == RequestOutcome::Ok {
                created.record_deleted(self.run.protocol.operations(), chosen.op, &chosen.key);
            }
        } else if let Some(reason) = self.find_reason_to_remain(chosen.op, exchange) {
            self.run.session.created.borrow_mut().count_write(chosen.op, reason);
        }
        items
    }

    /// For a write that no cleanup covers: why it is known to leave something, unless the ledger has
    /// its records.
    fn find_reason_to_remain(&self, op: usize, exchange: &Exchange) -> Option<RemainingReason> {
        let write = &self.run.protocol.operations()[op];
        if write.cleanup == CleanupRule::CreatesNothing
            || exchange.proven_outcome() != RequestOutcome::Ok
        {
            return None;
        }
        if write.has_generated_key {
            return Some(RemainingReason::NotCleanedUp);
        }
        // A record that refers to a captured ID may be deleted with that one.
        let may_go_with_parent = || {
            !write.pass_names.is_empty()
                && self.run.protocol.operations().iter().any(Operation::is_delete)
        };
        (exchange.status() == 201 && !self.remembers_items_of(op) && !may_go_with_parent())
            .then_some(RemainingReason::CreatedWithoutDelete)
    }

    /// Whether the ledger has the records of a create, because a request may change or delete them.
    fn remembers_items_of(&self, op: usize) -> bool {
        let create = &self.run.protocol.operations()[op];
        let has_delete = matches!(create.cleanup, CleanupRule::DeleteWith(_));
        create.fills_pool && (has_delete || self.run.workload.record_policies[op].has_changed_items)
    }

    /// Records the result of an operation with a named pool, and returns the new items.
    fn record_items(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        write: TimedOperation,
        exchange: &Exchange,
    ) -> Vec<SharedPoolItem> {
        let operation = request.operation;
        let mut created = self.run.session.ledger.borrow_mut();
        // A list may be on another page, but the ID in the address of a login page is none.
        let outcome = if operation.fills_pool && operation.kind == OperationKind::Read {
            exchange.outcome
        } else {
            exchange.proven_outcome()
        };
        let items = match outcome {
            RequestOutcome::Ok => self.store_captured_values(chosen, request, exchange),
            _ => Vec::new(),
        };
        if let Some(item) = request.item().filter(|_| operation.is_delete()) {
            created.record_delete_end(&item.borrow().id, outcome);
            let is_checked = self.run.plan.asks_for_cleanup();
            if operation.is_guessed_delete && is_checked && outcome == RequestOutcome::Ok {
                let mut written = self.run.session.created.borrow_mut();
                written.count_write(chosen.op, RemainingReason::GuessedDelete);
            }
        }
        if operation.fills_pool && operation.kind == OperationKind::Write {
            // Other records say nothing about what this write has created.
            let own = Vec::from_iter(
                items.iter().filter(|item| item.borrow().origin != ItemOrigin::Foreign).cloned(),
            );
            if own.is_empty()
                && !items.is_empty()
                && self.is_cleaned_up(chosen.op)
                && matches!(operation.cleanup, CleanupRule::DeleteWith(_))
            {
                self.run
                    .session
                    .created
                    .borrow_mut()
                    .count_write(chosen.op, RemainingReason::NotProvenNew);
            }
            for item in own.iter().filter(|_| self.remembers_items_of(chosen.op)) {
                if !created.try_insert(chosen.op, exchange.node, item)
                    && self.is_cleaned_up(chosen.op)
                {
                    self.run
                        .session
                        .created
                        .borrow_mut()
                        .count_write(chosen.op, RemainingReason::KeyLimit);
                }
            }
            let create = CompletedCreate {
                operation: request.operation,
                repeats: request.repeats.as_ref(),
                filled_columns: request
                    .values
                    .as_ref()
                    .map(|values| values.filled_columns.get())
                    .unwrap_or_default(),
                status: exchange.status(),
                is_refusal: exchange.is_refusal(),
                may_be_repeated: self.may_repeat_create(chosen.op),
            };
            created.record_create(chosen.op, &create, &own);
        }
        // A repetition that returns the same record has written the same value again.
        for item in
            items.iter().filter(|item| request.repeats.is_none() || !item.borrow().is_duplicate)
        {
            self.remember_for_read_back(operation, item);
            if operation.key_source().is_some() {
                self.run.recording.history.borrow_mut().record_created_key(
                    operation,
                    (item.borrow().history_key(), &chosen.value),
                    write,
                    self.run.clock.now(),
                );
            }
        }
        items
    }

    /// The verification needs the captured values of each key that was written.
    fn remember_for_read_back(&self, operation: &Operation, item: &SharedPoolItem) {
        let mut items = self.run.workload.written_items.borrow_mut();
        let is_needed = self.run.plan.switches.verify
            && operation.kind == OperationKind::Write
            && items.len() < 2 * MAX_TRACKED_KEYS;
        if let Some(pool) = operation.key.pool().filter(|_| is_needed) {
            items.insert((pool, item.borrow().history_key().into()), item.clone());
        }
    }

    /// Updates the item that the request addressed. Without one, returns new items.
    fn store_captured_values(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> Vec<SharedPoolItem> {
        let (Ok(captured), Some(values)) = (&exchange.captured, &request.values) else {
            return Vec::new();
        };
        let version =
            self.run.protocol.extract_version(chosen.op, exchange.unmasked_success_text());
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
            keys = &keys[keys.len().saturating_sub(self.run.plan.keys.known as usize)..];
        }

        let mut rows = values.rows.borrow().clone();
        rows.retain(|(file, _)| operation.addresses_row_of(file));
        let parents = parent_ids(operation, &all_values);
        let captured_id = id_from_captures(operation, captured);
        let tenant = tenant_of_new_record(request, exchange.status(), &rows);
        let is_foreign = find_foreign_ids(chosen, request, exchange, keys);
        let new_item = |(key, is_foreign): (&String, bool)| {
            let text = captured_id.as_ref().unwrap_or(key).clone();
            PoolItem {
                key: key.as_str().into(),
                tracked_key: tenant.as_ref().map(|tenant| format!("{key}\n{tenant}")),
                origin: match item_origin(&text, chosen, request, exchange.status()) {
                    ItemOrigin::Returned { .. } if is_foreign => ItemOrigin::Foreign,
                    origin => origin,
                },
                id: ItemId {
                    pool: operation.named_pool(),
                    owner: request.identity.index(),
                    text,
                    parents: parents.clone(),
                    rows: rows.clone(),
                },
                is_duplicate: false,
                is_private: values.has_cell(key) || is_token(operation, key),
                version: version.clone().unwrap_or_else(|| UNKNOWN_VERSION.into()),
                captured: all_values.clone(),
                cookies: values.cookies.clone(),
                rows: if values.is_in_pass() { values.rows.borrow().clone() } else { rows.clone() },
            }
        };
        keys.iter().zip(is_foreign).map(|key| Rc::new(RefCell::new(new_item(key)))).collect()
    }

    /// Sends and records an operation outside the load. Also returns the new items.
    pub async fn send_unmeasured_operation(
        &self,
        chosen: &GeneratedRequest,
        request: &OperationRequest<'_>,
        node: u16,
        policy: RetryPolicy,
    ) -> (Exchange, Vec<SharedPoolItem>) {
        let write = TimedOperation::write(chosen.op as u8, node, 0, self.run.clock.now());
        let started = self.record_operation_start(chosen, request, write);
        let mut exchange = self.run.send_unmeasured(request, node, policy).await;
        let items = self.record_operation_end(chosen, request, write, &mut exchange);
        self.record_in_journal(request, &chosen.key, &exchange, &items);
        if started.is_some() {
            let mut history = self.run.recording.history.borrow_mut();
            let outcome = exchange.write_outcome();
            history.record_write_end(
                request.operation,
                chosen.history_key(),
                started,
                outcome,
                exchange.node,
                self.run.clock.now(),
            );
            if outcome == RequestOutcome::Ok {
                history.value_locations.record_write(chosen.history_key(), &chosen.value);
            }
        }
        (exchange, items)
    }

    /// Adds each write of a trial to its journal.
    pub fn record_in_journal(
        &self,
        request: &OperationRequest<'_>,
        key: &str,
        exchange: &Exchange,
        new_items: &[SharedPoolItem],
    ) {
        let operation = request.operation;
        let Some(mut journal) =
            self.run.session.journal_mut().filter(|_| operation.kind == OperationKind::Write)
        else {
            return;
        };
        *journal.sent.entry(operation.name.clone()).or_default() += 1;
        let outcome = exchange.proven_outcome();
        let pool = operation.named_pool();
        if operation.is_delete() || self.run.protocol.is_cleanup_request(operation) {
            if matches!(outcome, RequestOutcome::Ok | RequestOutcome::NotFound) {
                journal.records.retain(|record| !record.has_id(pool, key));
            }
            return;
        }

        let is_update = request.item().is_some();
        let may_be_stored = outcome == RequestOutcome::Ok || may_have_taken_effect(outcome);
        if is_update || !may_be_stored {
            return;
        }

        let mut keys = Vec::from_iter(new_items.iter().map(|item| {
            let item = item.borrow();
            let may_be_old = item.is_duplicate || item.origin == ItemOrigin::Foreign;
            let doubt = if may_be_old { " (may have existed before)" } else { "" };
            (
                item.key.unmasked().to_owned(),
                ResultLabels::new(self.run).label_for_item(&item) + doubt,
            )
        }));
        if keys.is_empty() && operation.sends_key() && operation.key_source().is_none() {
            keys.push((key.into(), self.run.session.redactor().redact(&key.into())));
        }
        if keys.is_empty() {
            *journal.without_key.entry(operation.name.clone()).or_default() += 1;
        }
        for (key, label) in keys {
            if let Some(known) = journal.records.iter_mut().find(|record| record.has_id(pool, &key))
            {
                known.label = label;
            } else {
                journal.records.push(WrittenRecord {
                    op: operation.name.clone(),
                    label,
                    pool,
                    key,
                });
            }
        }
    }
}

pub(super) fn update_item(item: &mut PoolItem, captured: &CapturedValues, version: Option<String>) {
    item.captured.retain(|(name, _)| captured.values.iter().all(|(new, _)| new != name));
    item.captured.extend_from_slice(&captured.values);
    if let Some(version) = version {
        item.version = version;
    }
}

fn latest_value<'a>(values: &'a [(String, ValueText)], name: &str) -> Option<&'a String> {
    values.iter().rfind(|(other, _)| other == name).map(|(_, value)| &value.text)
}

/// The values besides its own ID by which a delete addresses a record.
fn parent_ids(operation: &Operation, values: &[(String, ValueText)]) -> Vec<String> {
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
    ids.map(|(_, value)| value.text.clone()).reduce(|path, id| path + "/" + &id)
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
    let OperationRequest { operation, values, .. } = request;
    let Some(values) = values.as_ref().filter(|_| operation.kind == OperationKind::Write) else {
        return ItemOrigin::Listed;
    };
    if values.unique_values.borrow().iter().chain([&chosen.key]).any(|value| id.contains(value)) {
        return ItemOrigin::Generated;
    }
    ItemOrigin::Returned {
        op: chosen.op,
        has_status_201: status == 201,
        filled_columns: if operation.create.always_creates {
            0
        } else {
            values.filled_columns.get()
        },
        is_literal_or_cell: values.has_cell(id) || operation.has_literal(id),
    }
}

/// For each key of a write's response, whether it is from a list or from the page after a redirect.
fn find_foreign_ids(
    chosen: &GeneratedRequest,
    request: &OperationRequest<'_>,
    exchange: &Exchange,
    keys: &[String],
) -> Vec<bool> {
    let operation = request.operation;
    if operation.kind != OperationKind::Write {
        return vec![true; keys.len()];
    }
    let ids = ReturnedIds::from_operation(request, exchange).with_unique_value(&chosen.key);
    let CreateTraits { id_name, id_captures, .. } = &operation.create;
    if let Some(place) = operation.key_source().filter(|_| id_captures.is_empty()) {
        let source_of = ids.sources_at(place);
        return keys.iter().map(|key| source_of(key).is_foreign()).collect();
    }
    // A delete addresses the record by captured values instead of the key.
    let names = id_name.as_ref().map_or(id_captures.as_slice(), std::slice::from_ref);
    let is_foreign = ids
        .to_receipt()
        .sources
        .iter()
        .any(|(name, source)| names.contains(name) && source.is_foreign());
    vec![is_foreign; keys.len()]
}

/// Whether a record's key is a credential, by the server's name for it.
fn is_token(operation: &Operation, key: &str) -> bool {
    let of_flow = operation.create.id_name.as_ref().and_then(|name| operation.capture_place(name));
    of_flow
        .or(operation.key_source())
        .is_some_and(|place| looks_like_token(place.server_name(), key))
}
