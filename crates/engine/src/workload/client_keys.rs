//! A client's keys of the named pools: it captures them from responses, and lends each to one
//! request at a time, so that a read never races with the delete of its key.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use fwit_plan::protocol::{KeySelection, Operation, OperationKind};
use fwit_quantities::sample::RequestOutcome;
use fwit_stats::random::RandomStream;

use super::request_values::{PoolItem, RequestValues, SharedPoolItem};
use crate::consistency::history::{MAX_TRACKED_KEYS, may_have_taken_effect};
use crate::environment::{Clock, Transport, TransportResponse};
use crate::load::request_generator::GeneratedRequest;
use crate::run_state::SharedRunState;

/// The state of one client of a [dynamic](fwit_plan::protocol::Protocol::is_dynamic) protocol.
#[derive(Debug)]
pub(crate) struct ClientKeys {
    value_rng: RefCell<RandomStream>,
    item_rng: RefCell<RandomStream>,
    /// The oldest key comes first.
    pools: RefCell<BTreeMap<u8, VecDeque<SharedPoolItem>>>,
    /// An operation that had to wait for a key.
    deferred: Cell<Option<usize>>,
}

/// The operation to send, and its key.
#[derive(Debug)]
pub(crate) struct ReservedOperation {
    pub op: usize,
    item: Option<SharedPoolItem>,
    /// The operation that was picked, if `op` is sent first to get a key for it.
    pub sent_for: Option<usize>,
}

impl ClientKeys {
    pub fn new(seed: u64, client: u32) -> ClientKeys {
        let stream = |label| RefCell::new(RandomStream::new(seed, label, client.into()));
        ClientKeys {
            value_rng: stream("generated"),
            item_rng: stream("item"),
            pools: RefCell::default(),
            deferred: Cell::default(),
        }
    }

    /// Takes a key for the next operation. Without one, returns the operation that provides it.
    pub fn reserve<T, C>(
        &self,
        shared: &SharedRunState<T, C>,
        pick: impl FnOnce() -> usize,
    ) -> ReservedOperation {
        let op = self.deferred.take().unwrap_or_else(pick);
        let operation = &shared.protocol.operations()[op];
        let Some(pool) = operation.named_pool().filter(|_| !operation.fills_pool) else {
            return ReservedOperation { op, item: None, sent_for: None };
        };
        let mut pools = self.pools.borrow_mut();
        let items = pools.entry(pool).or_default();
        let index = self.item_rng.borrow_mut().uniform_below(items.len() as u32);
        match items.remove(index as usize) {
            Some(item) => ReservedOperation { op, item: Some(item), sent_for: None },
            None => ReservedOperation {
                op: shared.plan.key_provider(pool).unwrap_or(op),
                item: None,
                sent_for: Some(op),
            },
        }
    }

    /// Puts the reserved key into the request, and returns the request's other values.
    pub fn prepare<'a, T: Transport, C: Clock>(
        &'a self,
        shared: &'a SharedRunState<T, C>,
        reserved: &ReservedOperation,
        chosen: &mut GeneratedRequest,
    ) -> RequestValues<'a> {
        if let Some(item) = &reserved.item {
            chosen.key.clone_from(&item.borrow().key);
            chosen.version.clone_from(&item.borrow().version);
            remember_for_read_back(shared, &shared.protocol.operations()[reserved.op], item);
        }
        RequestValues::new(
            &shared.plan,
            &shared.session,
            &self.value_rng,
            shared.clock.unix_time_ms(),
            reserved.item.clone(),
        )
    }

    /// Captures the keys and values of a response from `node`, and returns the reserved key to its
    /// pool. Returns the keys that are new.
    ///
    /// # Errors
    /// A successful response lacks a value. The message names the place.
    pub fn complete<T: Transport, C: Clock>(
        &self,
        shared: &SharedRunState<T, C>,
        reserved: &ReservedOperation,
        (key, values): (&str, &RequestValues<'_>),
        (outcome, node): (RequestOutcome, u16),
        response: Option<&TransportResponse>,
    ) -> Result<Vec<String>, String> {
        let operation = &shared.protocol.operations()[reserved.op];
        let Some(pool) = operation.named_pool() else { return Ok(Vec::new()) };
        if let Some(item) = &reserved.item {
            let may_be_gone = outcome.is_success() && outcome != RequestOutcome::Conflict
                || may_have_taken_effect(outcome);
            if !(matches!(operation.key, KeySelection::Forget(_)) && may_be_gone) {
                self.add_item(pool, item.clone(), shared.plan.keys.known);
            }
        }
        let Some(response) = response.filter(|_| outcome == RequestOutcome::Ok) else {
            return Ok(Vec::new());
        };
        let captured = operation.capture(response.text.as_deref(), &response.headers)?;
        let version = shared.protocol.extract_version(reserved.op, response.text.as_deref());
        if let Some(item) = &reserved.item {
            let item = &mut *item.borrow_mut();
            item.captured.retain(|(name, _)| captured.values.iter().all(|(new, _)| new != name));
            item.captured.extend(captured.values);
            item.version = version.unwrap_or_else(|| std::mem::take(&mut item.version));
            return Ok(Vec::new());
        }
        let keys = match operation.key_source() {
            None => vec![key.to_string()],
            Some(place) if captured.keys.is_empty() && reserved.sent_for.is_some() => {
                return Err(format!(
                    "the list at {place} is empty, and other operations need an ID from it"
                ));
            }
            Some(_) => captured.keys,
        };
        let mut rows = values.rows.take();
        rows.retain(|(file, _)| operation.addresses_row_of(file));
        for key in &keys {
            let version = version.clone().unwrap_or_else(|| "0".into());
            let item = Rc::new(RefCell::new(PoolItem {
                key: key.clone(),
                version,
                captured: captured.values.clone(),
                rows: rows.clone(),
            }));
            remember_for_read_back(shared, operation, &item);
            if shared.plan.cleanup {
                shared.session.created.borrow_mut().record_item(
                    reserved.op,
                    operation,
                    &item,
                    node,
                    values.has_cell(key),
                );
            }
            // A list returns the same keys again.
            let is_known = || {
                self.pools
                    .borrow()
                    .get(&pool)
                    .is_some_and(|items| items.iter().any(|other| other.borrow().key == *key))
            };
            if operation.kind == OperationKind::Write || !is_known() {
                self.add_item(pool, item, shared.plan.keys.known);
            }
        }
        self.deferred.set(reserved.sent_for.or(self.deferred.get()));
        Ok(keys)
    }

    fn add_item(&self, pool: u8, item: SharedPoolItem, capacity: u32) {
        let mut pools = self.pools.borrow_mut();
        let items = pools.entry(pool).or_default();
        if items.len() >= capacity as usize {
            items.pop_front();
        }
        items.push_back(item);
    }
}

/// The verification needs the captured values of each key that was written.
fn remember_for_read_back<T, C>(
    shared: &SharedRunState<T, C>,
    operation: &Operation,
    item: &SharedPoolItem,
) {
    let mut items = shared.written_items.borrow_mut();
    let is_needed = shared.plan.verify
        && operation.kind == OperationKind::Write
        && items.len() < 2 * MAX_TRACKED_KEYS;
    if let Some(pool) = operation.key.pool().filter(|_| is_needed) {
        items.insert((pool, item.borrow().key.clone()), item.clone());
    }
}
