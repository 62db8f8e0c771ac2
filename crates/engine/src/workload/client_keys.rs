//! A client's keys of the named pools: it captures them from responses, and lends each to one
//! request at a time, so that a read never races with the delete of its key.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};

use fwit_plan::protocol::{KeySelection, OperationKind};
use fwit_quantities::sample::RequestOutcome;
use fwit_stats::random::RandomStream;

use super::request_values::RequestValues;
use crate::environment::{Clock, Transport};
use crate::identity::state::Identity;
use crate::load::request_generator::GeneratedRequest;
use crate::records::ledger::{Authorization, Change, Refusal};
use crate::records::{SharedPoolItem, WithheldOperation};
use crate::request::exchange::Exchange;
use crate::request::write_effect::may_have_taken_effect;
use crate::run_state::SharedRunState;

/// The state of one client of a [dynamic](fwit_plan::protocol::Protocol::is_dynamic) protocol.
#[derive(Debug)]
pub(crate) struct ClientKeys {
    value_rng: RefCell<RandomStream>,
    pools: ItemPools,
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
    /// Why the picked operation may not use the client's keys. `None` if the client has none.
    pub refusal: Option<Refusal>,
}

impl ReservedOperation {
    pub fn without_item(op: usize) -> ReservedOperation {
        ReservedOperation { op, item: None, sent_for: None, refusal: None }
    }

    pub fn item(&self) -> Option<SharedPoolItem> {
        self.item.clone()
    }

    pub fn with_item(op: usize, item: SharedPoolItem, _: Authorization) -> ReservedOperation {
        ReservedOperation { item: Some(item), ..ReservedOperation::without_item(op) }
    }
}

impl ClientKeys {
    pub fn new(seed: u64, client: u32) -> ClientKeys {
        let stream = |label| RefCell::new(RandomStream::new(seed, label, client.into()));
        ClientKeys {
            value_rng: stream("generated"),
            pools: ItemPools::new(stream("item")),
            deferred: Cell::default(),
        }
    }

    /// The operation that has waited for a key, and is sent next.
    pub fn take_deferred(&self) -> Option<usize> {
        self.deferred.take()
    }

    /// Takes a key for an operation. Without one that it may use, returns the operation that
    /// provides it.
    pub fn reserve<T, C>(&self, shared: &SharedRunState<T, C>, op: usize) -> ReservedOperation {
        let operation = &shared.protocol.operations()[op];
        let Some(pool) = operation.named_pool().filter(|_| !operation.fills_pool) else {
            return ReservedOperation::without_item(op);
        };
        let ledger = shared.session.ledger.borrow();
        let authorize = |item: &SharedPoolItem| {
            ledger.authorize(Change::Item { access: &operation.access, item: &item.borrow() })
        };
        let refusal = match self.pools.lend_item(pool, authorize) {
            Ok((item, authorization)) => {
                return ReservedOperation::with_item(op, item, authorization);
            }
            Err(refusal) => refusal,
        };
        let provider = shared.plan.key_provider(pool).unwrap_or(op);
        if let Some(refusal) = refusal.filter(|refusal| *refusal != Refusal::Undecided) {
            shared.session.withheld.count(WithheldOperation::new(op, provider, refusal));
        }
        ReservedOperation { op: provider, item: None, sent_for: Some(op), refusal }
    }

    /// Puts the reserved key into the request, and returns the request's other values.
    pub fn prepare<'a, T: Transport, C: Clock>(
        &'a self,
        shared: &'a SharedRunState<T, C>,
        identity: &'a Identity,
        reserved: &ReservedOperation,
        chosen: &mut GeneratedRequest,
    ) -> RequestValues<'a> {
        if let Some(item) = &reserved.item {
            item.borrow().key.unmasked().clone_into(&mut chosen.key);
            chosen.tracked_key.clone_from(&item.borrow().tracked_key);
            chosen.version.clone_from(&item.borrow().version);
        }
        self.values(shared, identity, reserved.item.clone())
    }

    pub fn values<'a, T: Transport, C: Clock>(
        &'a self,
        shared: &'a SharedRunState<T, C>,
        identity: &'a Identity,
        item: Option<SharedPoolItem>,
    ) -> RequestValues<'a> {
        let unix_time_ms = shared.clock.unix_time_ms();
        RequestValues::new(
            &shared.plan,
            &shared.session,
            identity,
            &self.value_rng,
            unix_time_ms,
            item,
        )
    }

    /// Returns the reserved key to its pool, and adds the response's new items. The request has
    /// failed if it was sent to get an item, and returned none.
    pub fn complete<T, C>(
        &self,
        shared: &SharedRunState<T, C>,
        reserved: &ReservedOperation,
        exchange: &mut Exchange,
        new_items: &[SharedPoolItem],
    ) {
        let operation = &shared.protocol.operations()[reserved.op];
        let outcome = exchange.outcome;
        let Some(pool) = operation.named_pool() else { return };
        if let Some(item) = &reserved.item {
            let of_record = exchange.proven_outcome();
            let is_gone = matches!(of_record, RequestOutcome::Ok | RequestOutcome::NotFound);
            let may_be_gone = matches!(operation.key, KeySelection::Forget(_))
                && (is_gone || may_have_taken_effect(of_record));
            if !may_be_gone {
                self.pools.add_item(pool, item.clone(), shared.plan.keys.known);
            }
        }
        for item in new_items {
            // A list returns the same keys again.
            if operation.kind == OperationKind::Write
                || !self.pools.has_key(pool, item.borrow().key.unmasked())
            {
                self.pools.add_item(pool, item.clone(), shared.plan.keys.known);
            }
        }
        if outcome == RequestOutcome::Ok && reserved.sent_for.is_some() {
            match operation.key_source().filter(|_| new_items.is_empty()) {
                Some(_) if exchange.is_unproven && operation.kind == OperationKind::Write => {}
                Some(place) => exchange.reject_response(format!(
                    "the list at {place} is empty, and other operations need an ID from it"
                )),
                None if reserved.refusal.is_some_and(|refusal| refusal != Refusal::Undecided) => {}
                None => self.deferred.set(reserved.sent_for),
            }
        }
    }

    /// Adds the items of unmeasured creates, so that the load uses and deletes them too.
    pub fn adopt_items(&self, items: Vec<SharedPoolItem>, capacity: u32) {
        for item in items {
            let pool = item.borrow().id.pool;
            if let Some(pool) = pool {
                self.pools.add_item(pool, item, capacity);
            }
        }
    }
}

/// How many of its newest items a client considers if it may not use the one that it has drawn.
const MAX_ALTERNATIVE_ITEMS: usize = 16;

/// A client's items, by pool. An item that is lent out is in no pool.
///
/// The oldest item of a pool comes first.
#[derive(Debug)]
struct ItemPools {
    item_rng: RefCell<RandomStream>,
    pools: RefCell<BTreeMap<u8, VecDeque<SharedPoolItem>>>,
}

impl ItemPools {
    fn new(item_rng: RefCell<RandomStream>) -> ItemPools {
        ItemPools { item_rng, pools: RefCell::default() }
    }

    /// Takes a random item out of a pool, or else one of the newest that may be used. The error has
    /// the refusal of the newest item, or `None` if the pool is empty.
    fn lend_item(
        &self,
        pool: u8,
        authorize: impl Fn(&SharedPoolItem) -> Result<Authorization, Refusal>,
    ) -> Result<(SharedPoolItem, Authorization), Option<Refusal>> {
        let mut pools = self.pools.borrow_mut();
        let items = pools.entry(pool).or_default();
        let drawn = self.item_rng.borrow_mut().uniform_below(items.len() as u32) as usize;
        let newest = (0..items.len()).rev().take(MAX_ALTERNATIVE_ITEMS);
        let mut candidates = [drawn].into_iter().chain(newest);
        let allowed =
            candidates.find_map(|index| Some((index, authorize(items.get(index)?).ok()?)));
        let lent =
            allowed.and_then(|(index, authorization)| Some((items.remove(index)?, authorization)));
        lent.ok_or_else(|| authorize(items.back()?).err())
    }

    fn has_key(&self, pool: u8, key: &str) -> bool {
        let pools = self.pools.borrow();
        pools
            .get(&pool)
            .is_some_and(|items| items.iter().any(|item| item.borrow().key.unmasked() == key))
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
