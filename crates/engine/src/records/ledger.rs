//! Decides whether a request may update or delete its record.
//!
//! A captured value is foreign unless the ledger finds that the run has created its record. The
//! load, flows, trials, cleanup and both teardowns ask [`Ledger::authorize`], and need its result to
//! build their request. docs/reference/records.md describes the rules for users.

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use fwit_plan::protocol::{
    Operation, RecordAccess, RecordGuard, RequestEffect, SetupId, TeardownStep,
};
use fwit_quantities::sample::RequestOutcome;

use super::receipt::{IdSource, Receipt, Setups, WriteEffect};
use super::{ColumnSet, ItemId, ItemOrigin, MAX_CREATED_KEYS, PoolItem, SharedPoolItem};
use crate::request::write_effect::may_have_taken_effect;

/// Allows one request. Only the ledger can construct it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Authorization(());

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// Another create will decide.
    Undecided,
    NotProvenNew,
    /// Its ID is from a list, a read, or the page after a redirect.
    Foreign,
    ExistedBefore,
    /// The plan or a data file has chosen its ID.
    NamedByUser,
    /// A write of the setup was refused, perhaps because the record existed.
    SetupRefused,
    /// It may have been deleted, and its number given to another record.
    MayBeReused,
}

/// A request that may change a record, with what is known about that record.
#[derive(Clone, Copy)]
pub(crate) enum Change<'a> {
    /// An operation addresses an item of its pool.
    Item {
        access: &'a RecordAccess,
        item: &'a PoolItem,
    },
    /// A step addresses the capture `name` of an earlier step, which may have returned an item.
    Capture {
        access: &'a RecordAccess,
        name: &'a str,
        receipt: Option<&'a Receipt>,
        item: Option<&'a PoolItem>,
    },
    /// An operation addresses a capture of a setup.
    SetupCapture {
        access: &'a RecordAccess,
        id: &'a SetupId,
        setups: Setups<'a>,
    },
    Teardown {
        step: &'a TeardownStep,
        setups: Setups<'a>,
    },
    /// It was created only to detect an upsert, so no consent covers it.
    AdditionalItem(&'a PoolItem),
    CleanupItem {
        item: &'a PoolItem,
        must_exist: bool,
    },
    /// `existed` is `None` if the counter was never read.
    CleanupCounter {
        existed: Option<bool>,
    },
    /// A key with one of fwit's own names.
    CleanupKey,
}

/// After this many failed repetitions, no more are sent.
const MAX_FAILED_REPETITIONS: u32 = 10;

/// This many refusals of a duplicate count as evidence. One refusal may have another cause.
pub(crate) const MIN_REFUSALS: u32 = 3;

/// The items that a run has created, with the evidence that they are new.
///
/// A create request may be an upsert, which returns an existing record. So its IDs count as new
/// only with status 201, or after a second request has shown that the server does not return the
/// same ID again.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    /// Those that exist, if the plan changes such items.
    items: HashMap<ItemId, CreatedItem>,
    evidence: BTreeMap<usize, CreateEvidence>,
    has_several_owners: bool,
    /// The operations whose repetition is in flight.
    repeating: Vec<usize>,
}

impl Ledger {
    pub fn authorize(&self, change: Change<'_>) -> Result<Authorization, Refusal> {
        let decision = match change {
            Change::Item { access, item } => self.decide_item(access.guard, item),
            Change::Capture { access, name, receipt, item } => {
                self.decide_capture(access.guard, name, receipt, item)
            }
            Change::SetupCapture { access, id, setups } => {
                decide_setup_id(access.guard, id, setups)
            }
            Change::Teardown { step, setups } => decide_teardown(step, setups),
            Change::AdditionalItem(item) => self.prove_new(item),
            Change::CleanupItem { item, must_exist } => self.decide_cleanup(item, must_exist),
            Change::CleanupCounter { existed: Some(false) } | Change::CleanupKey => Ok(()),
            Change::CleanupCounter { existed: Some(true) } => Err(Refusal::ExistedBefore),
            Change::CleanupCounter { existed: None } => Err(Refusal::NotProvenNew),
        };
        decision.map(Authorization)
    }

    fn decide_item(&self, guard: RecordGuard, item: &PoolItem) -> Result<(), Refusal> {
        match (guard, item.origin) {
            (RecordGuard::AnyId, _) | (RecordGuard::NoListedId, ItemOrigin::Returned { .. }) => {
                Ok(())
            }
            _ => self.prove_new(item),
        }
    }

    fn decide_capture(
        &self,
        guard: RecordGuard,
        name: &str,
        receipt: Option<&Receipt>,
        item: Option<&PoolItem>,
    ) -> Result<(), Refusal> {
        if guard == RecordGuard::AnyId {
            return Ok(());
        }
        let receipt = receipt.ok_or(Refusal::Foreign)?;
        let source = receipt.source_of(name);
        match item.filter(|_| receipt.is_write) {
            _ if guard == RecordGuard::NoListedId && !receipt.has_listed(name) => Ok(()),
            _ if source.is_foreign() => Err(Refusal::Foreign),
            Some(item) => self.prove_new(item),
            None if source == IdSource::ItemWithUniqueValue => Ok(()),
            None if receipt.effect == WriteEffect::Created => Ok(()),
            None => Err(Refusal::NotProvenNew),
        }
    }

    fn decide_cleanup(&self, item: &PoolItem, must_exist: bool) -> Result<(), Refusal> {
        if matches!(item.origin, ItemOrigin::Returned { is_literal_or_cell: true, .. }) {
            return Err(Refusal::NamedByUser);
        }
        if !must_exist && item.has_reusable_id() {
            return Err(Refusal::MayBeReused);
        }
        self.prove_new(item)
    }

    fn prove_new(&self, item: &PoolItem) -> Result<(), Refusal> {
        let (op, has_status_201, filled_columns) = match item.origin {
            ItemOrigin::Listed | ItemOrigin::Foreign => return Err(Refusal::Foreign),
            ItemOrigin::Generated => return Ok(()),
            ItemOrigin::Returned { op, has_status_201, filled_columns, .. } => {
                (op, has_status_201, filled_columns)
            }
        };
        let evidence = self.evidence.get(&op).ok_or(Refusal::Undecided)?;
        // An upsert may respond with 201 for new records, and with 200 for others.
        let may_have_existed = match has_status_201 {
            true => evidence.has_duplicate_with_201,
            false => evidence.has_duplicate || evidence.has_status_201,
        };
        // Some servers respond to a duplicate with 500.
        let relies_on_status = has_status_201
            && evidence.has_distinct_ids
            && evidence.failed_repetitions >= MIN_REFUSALS;
        // Some upserts always respond with 201, and a data file may name any number of real records.
        let is_created = has_status_201 && filled_columns == 0;
        let has_untested_column = filled_columns & !evidence.tested_columns != 0;
        if item.is_duplicate || may_have_existed {
            Err(Refusal::NotProvenNew)
        } else if evidence.always_creates
            || is_created
            || evidence.is_tested && !has_untested_column
            || relies_on_status
        {
            Ok(())
        } else if evidence.can_grow && evidence.failed_repetitions < MAX_FAILED_REPETITIONS {
            Err(Refusal::Undecided)
        } else {
            Err(Refusal::NotProvenNew)
        }
    }

    /// Whether an operation has returned one ID twice, or responds with 201 only to some of its creates.
    pub fn has_seen_upsert(&self, op: usize) -> bool {
        let is_upsert =
            |it: &CreateEvidence| it.has_duplicate || it.has_status_201 && it.has_other_status;
        self.evidence.get(&op).is_some_and(is_upsert)
    }

    /// Whether another create would show if the item is new.
    pub fn is_undecided(&self, item: &PoolItem) -> bool {
        self.prove_new(item) == Err(Refusal::Undecided)
    }

    /// Returns `false` if there are too many to remember it.
    pub fn try_insert(&mut self, op: usize, node: u16, item: &SharedPoolItem) -> bool {
        let id = item.borrow().id.clone();
        if let Some(known) = self.items.get(&id).filter(|known| !known.may_be_deleted()) {
            known.item.borrow_mut().is_duplicate = true;
            item.borrow_mut().is_duplicate = true;
        } else if self.items.len() < MAX_CREATED_KEYS {
            self.items
                .insert(id, CreatedItem { item: item.clone(), op, node, deletion: Deletion::None });
        } else {
            return false;
        }
        true
    }

    /// Forgets the items of some operations, but keeps the evidence, by which the cleanup decides
    /// about them.
    pub fn take_items(&mut self, is_taken: impl Fn(usize) -> bool) -> Vec<CreatedItem> {
        self.items.extract_if(|_, known| is_taken(known.op)).map(|(_, known)| known).collect()
    }

    /// The items that no delete of their own is known to have removed, and whether each is proven new.
    pub fn existing_items(&self) -> impl Iterator<Item = (&CreatedItem, bool)> {
        let existing = self.items.values().filter(|known| known.deletion != Deletion::NotFound);
        existing.map(|known| (known, self.prove_new(&known.item.borrow()).is_ok()))
    }

    /// Sets the number of identities that create items.
    pub fn set_owner_count(&mut self, count: u32) {
        self.has_several_owners = count > 1;
    }

    pub fn begin_repetition(&mut self, op: usize) {
        self.repeating.push(op);
    }

    pub fn end_repetition(&mut self, op: usize) {
        self.repeating.retain(|other| *other != op);
    }

    pub fn is_repeating(&self, op: usize) -> bool {
        self.repeating.contains(&op)
    }

    pub fn has_repetition_in_flight(&self) -> bool {
        !self.repeating.is_empty()
    }

    pub fn record_delete_start(&mut self, id: &ItemId) {
        if let Some(known) = self.items.get_mut(id) {
            known.deletion = Deletion::Unknown;
        }
    }

    pub fn record_delete_end(&mut self, id: &ItemId, outcome: RequestOutcome) {
        let Some(known) = self.items.get_mut(id).filter(|known| known.may_be_deleted()) else {
            return;
        };
        match outcome {
            RequestOutcome::Ok => drop(self.items.remove(id)),
            RequestOutcome::NotFound => known.deletion = Deletion::NotFound,
            _ if may_have_taken_effect(outcome) => {}
            _ => known.deletion = Deletion::None,
        }
    }

    /// The operations with items about which another create would decide.
    pub fn undecided_operations(&self) -> Vec<usize> {
        let has_undecided_item = |op: &usize| {
            self.items
                .values()
                .any(|known| known.op == *op && self.is_undecided(&known.item.borrow()))
        };
        self.evidence.keys().copied().filter(has_undecided_item).collect()
    }

    /// Call it after the response's items were inserted.
    pub fn record_create(
        &mut self,
        op: usize,
        create: &CompletedCreate<'_>,
        items: &[SharedPoolItem],
    ) {
        let exists = |item: &SharedPoolItem| {
            self.items
                .get(&item.borrow().id)
                .is_some_and(|known| !known.may_be_deleted() && Rc::ptr_eq(&known.item, item))
        };
        let is_valid_repetition = create.repeats.is_some_and(exists);
        let needs_repetition = self.needs_repetition(create.operation);
        let evidence = self.evidence.entry(op).or_default();
        evidence.always_creates = create.operation.create.always_creates;
        evidence.can_grow = create.may_be_repeated || !needs_repetition;
        let is_equivalent = is_valid_repetition || evidence.successes > 0 && !needs_repetition;
        // An upsert may refuse a write that changes nothing, so a refusal alone proves no creation.
        let is_proving_refusal = create.is_refusal && evidence.has_status_201;
        if let Some(first) = items.first().map(|item| item.borrow()) {
            if evidence.successes == 0 {
                evidence.first_id.clone_from(&first.id.text);
            }
            let has_duplicate = !create.operation.create.always_creates
                && items.iter().any(|item| item.borrow().is_duplicate);
            let has_status_201 = create.status == 201 && !create.operation.create.always_creates;
            evidence.successes += 1;
            evidence.has_distinct_ids |= evidence.first_id != first.id.text;
            evidence.has_status_201 |= has_status_201;
            evidence.has_other_status |= create.status != 201;
            evidence.has_duplicate |= has_duplicate;
            evidence.has_duplicate_with_201 |= has_duplicate && has_status_201;
            evidence.is_tested |= is_equivalent;
        } else if is_equivalent && is_proving_refusal {
            evidence.refusals += 1;
            evidence.is_tested |= evidence.refusals >= MIN_REFUSALS;
        }
        let is_useful = is_equivalent && (!items.is_empty() || is_proving_refusal);
        if is_useful {
            evidence.tested_columns |= create.filled_columns;
        }
        evidence.failed_repetitions += u32::from(create.repeats.is_some() && !is_useful);
    }

    /// Whether only a request with the same values, from the same identity, can reveal an upsert.
    pub fn needs_repetition(&self, operation: &Operation) -> bool {
        let has_own_values = operation.create.has_supplied_values || self.has_several_owners;
        has_own_values && !operation.create.always_creates
    }
}

/// A setup is never repeated, so its one response must decide.
fn decide_setup_id(guard: RecordGuard, id: &SetupId, setups: Setups<'_>) -> Result<(), Refusal> {
    if guard == RecordGuard::AnyId {
        return Ok(());
    }
    let receipt = setups.receipt_for(id).ok_or(Refusal::NotProvenNew)?;
    match receipt.source_of(&id.name) {
        _ if guard == RecordGuard::NoListedId && !receipt.has_listed(&id.name) => Ok(()),
        source if source.is_foreign() => Err(Refusal::Foreign),
        _ if receipt.effect == WriteEffect::FoundExisting => Err(Refusal::ExistedBefore),
        _ if setups.has_created(id) => Ok(()),
        _ if let Some(updated) = &id.updated_id => decide_setup_id(guard, updated, setups),
        _ if id.is_from_update => Err(Refusal::NamedByUser),
        IdSource::ItemWithUniqueValue => Ok(()),
        IdSource::OnlyItem => Err(Refusal::Foreign),
        _ if receipt.has_unique_value => Ok(()),
        _ => Err(Refusal::NotProvenNew),
    }
}

fn decide_teardown(step: &TeardownStep, setups: Setups<'_>) -> Result<(), Refusal> {
    let RecordAccess { effect, guard, setup_ids } = &step.operation.access;
    setup_ids.iter().try_for_each(|id| decide_setup_id(*guard, id, setups))?;

    let setup = setups.undone_by(step);
    let is_of_run = !setup_ids.is_empty()
        || step.has_name_of_run
        || step.create_by_path.is_some_and(|create| setup.has_created(create));
    let is_exempt = *guard == RecordGuard::AnyId || *effect == RequestEffect::Logout;
    if is_exempt || is_of_run || !setup.has_refused_write() {
        Ok(())
    } else {
        Err(Refusal::SetupRefused)
    }
}

/// What the responses to one create operation have shown.
#[derive(Debug, Default)]
struct CreateEvidence {
    always_creates: bool,
    /// Whether an equivalent second request can be sent.
    can_grow: bool,
    first_id: String,
    successes: u64,
    has_distinct_ids: bool,
    has_status_201: bool,
    has_other_status: bool,
    has_duplicate: bool,
    has_duplicate_with_201: bool,
    /// An equivalent second request has succeeded, or was refused after status 201.
    is_tested: bool,
    /// The columns that were not empty in such requests.
    tested_columns: ColumnSet,
    refusals: u32,
    failed_repetitions: u32,
}

#[derive(Debug)]
pub(crate) struct CreatedItem {
    pub item: SharedPoolItem,
    pub op: usize,
    pub node: u16,
    pub deletion: Deletion,
}

impl CreatedItem {
    /// If so, the server may assign the ID again.
    fn may_be_deleted(&self) -> bool {
        self.deletion != Deletion::None
    }
}

/// What the load's deletes of an item have done, short of deleting it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Deletion {
    None,
    NotFound,
    /// One is in flight, or had no clear response.
    Unknown,
}

/// What a create request and its response show about upserts.
pub(crate) struct CompletedCreate<'a> {
    pub operation: &'a Operation,
    /// The item whose create it repeats.
    pub repeats: Option<&'a SharedPoolItem>,
    pub filled_columns: ColumnSet,
    pub status: u16,
    pub is_refusal: bool,
    pub may_be_repeated: bool,
}
